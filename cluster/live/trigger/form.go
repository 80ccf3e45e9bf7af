package trigger

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/live/trigger/requestform"
	"github.com/musterdb/muster/query/bind"
)

// This file has what a sender does differently for a trigger whose requests have a form of their own (cluster/live/trigger/requestform).

// batchSize returns how many transitions have their outcome saved together. Where each is a request, a batch is one too: a pause
// or a failure in the middle of a batch repeats all of it, and such receivers know no keys.
func (s *sender) batchSize() int {
	if s.form != nil && (s.trigger.Entered && s.form.For(true).Single() || s.trigger.Left && s.form.For(false).Single()) {
		return 1
	}
	return s.trigger.Batch
}

// unfitError says which transitions cannot be put into a request, by their keys, and why.
type unfitError struct {
	lacking map[string]string // a required value is null, so there is nobody to tell the other system of; these are skipped
	invalid map[string]string // these are parked
}

func (e *unfitError) Error() string {
	reasons := slices.AppendSeq(slices.Collect(maps.Values(e.lacking)), maps.Values(e.invalid))
	return slices.Min(reasons)
}

// applyForm turns the usual request for the transitions of a body into that of the trigger's form.
func (s *sender) applyForm(m *message, b *body) error {
	transitions := b.Data.Transitions
	template := s.form.For(transitions[0].Transition != Direction(false))
	unfit := &unfitError{lacking: map[string]string{}, invalid: map[string]string{}}
	values := make([]requestform.Values, len(transitions))
	for i, tr := range transitions {
		v, failed, err := b.valuesOf(tr)
		if err != nil {
			return err
		}
		values[i] = v
		// A value that could not be computed is null too, but the contact has one.
		if name := firstUsed(template, failed); name != "" {
			unfit.invalid[tr.Key] = fieldFailure(name, failed[name])
		} else if name := template.Lacking(v); name != "" {
			unfit.lacking[tr.Key] = fmt.Sprintf("the request needs %s, which is null or empty", name)
		}
	}
	if len(unfit.lacking)+len(unfit.invalid) > 0 {
		return unfit
	}
	r, err := template.Build(values, m.post.Body)
	if errors.Is(err, requestform.ErrTooLarge) {
		return ErrTooLarge
	}
	if err != nil { // only a template for one transition has values outside the body
		unfit.invalid[transitions[0].Key] = err.Error()
		return unfit
	}
	m.template = template
	m.path = r.Path
	m.post.Method = r.Method
	m.post.Body = r.Body
	m.post.URL, err = requestform.JoinURL(m.post.URL, r.Path)
	return err
}

// valuesOf returns what a template can name of a transition, and why some of its fields could not be computed.
func (b *body) valuesOf(tr bodyTransition) (values requestform.Values, failed map[string]string, _ error) {
	fields := tr.Fields
	tr.Fields = nil
	own, err := json.Marshal(record{b.Data.Base, b.Data.Trigger, b.Data.Segment, b.Data.Event, tr})
	if err != nil {
		return nil, nil, err
	}
	values = requestform.Values{}
	if fields != nil {
		err = json.Unmarshal(fields, &values)
	}
	// The transition's own values come last: a trigger on events without fields has all properties, whatever they are called.
	values["initial"] = json.RawMessage("false")
	values["test"] = json.RawMessage("false")
	if err == nil {
		err = json.Unmarshal(own, &values)
	}
	if reasons := values[bind.FieldErrors]; err == nil && reasons != nil {
		err = json.Unmarshal(reasons, &failed)
	}
	return values, failed, err
}

// checkFields returns an *unfitError if some transitions have a field that could not be computed.
func (b *body) checkFields() error {
	unfit := &unfitError{invalid: map[string]string{}}
	for _, tr := range b.Data.Transitions {
		if !bytes.Contains(tr.Fields, []byte(bind.FieldErrors)) { // which spares nearly all the decoding
			continue
		}
		_, failed, err := b.valuesOf(tr)
		if err != nil {
			return err
		}
		if names := slices.Sorted(maps.Keys(failed)); len(names) > 0 {
			unfit.invalid[tr.Key] = fieldFailure(names[0], failed[names[0]])
		}
	}
	if len(unfit.invalid) > 0 {
		return unfit
	}
	return nil
}

func fieldFailure(name, why string) string {
	return fmt.Sprintf("the field %s cannot be computed: %s", name, why)
}

func firstUsed(template *requestform.Template, fields map[string]string) string {
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if template.Uses(name) {
			return name
		}
	}
	return ""
}

// setAside parks or skips the transitions that cannot be put into a request, and returns the others.
func (s *sender) setAside(ctx context.Context, b *batch, part []catalog.Transition, unfit *unfitError) (rest []catalog.Transition, _ error) {
	var skipped []catalog.Transition
	for _, tr := range part {
		switch {
		case unfit.invalid[tr.Key] != "":
			s.park(b, errorText(errors.New(unfit.invalid[tr.Key])), tr)
		case unfit.lacking[tr.Key] != "":
			skipped = append(skipped, tr)
			b.withdrawn = append(b.withdrawn, tr.Key)
		default:
			rest = append(rest, tr)
		}
	}
	s.status.update(func(st *Status) {
		st.Error = errorText(fmt.Errorf("a transition was not sent: %w", unfit))
		st.Reason = ""
		st.ErrorAt = time.Now()
	})
	s.unsaved.Skipped += uint64(len(skipped))
	return rest, s.gate.withdraw(ctx, skipped)
}

// withdraw tells the ledgers that some transitions will never be posted. g may be nil.
func (g *gate) withdraw(ctx context.Context, part []catalog.Transition) error {
	if g == nil {
		return nil
	}
	steps := shardSteps{}
	for i := range part {
		if tr := &part[i]; tr.Guarded {
			step := steps.of(g.ledgers.ShardOf(tr.Contact))
			step.Settled = append(step.Settled, ledgerKey(tr))
			step.Outcome = guard.Withdrawn
			delete(g.offered, offerOf(tr))
		}
	}
	_, err := g.exchange(ctx, steps)
	return err
}

// dropSuperseded skips what is parked of a member who is about to be deleted at the receiver. The result there is the same, and a member
// whom the receiver will not add must still be removed.
func (s *sender) dropSuperseded(ctx context.Context, b *batch, part []catalog.Transition) error {
	deletesMembers := s.form != nil && s.form.For(false).AddressesContacts() && strings.EqualFold(s.trigger.Request["left_method"], http.MethodDelete)
	if !deletesMembers || b.resent || len(b.parked) > 0 || len(part) != 1 || part[0].Entered || !s.parkedContacts[part[0].Contact] {
		return nil
	}
	parked, err := s.parkedOf(part[0].Contact)
	if err != nil {
		return err
	}
	p := catalog.Progress{Skipped: uint64(len(parked))}
	for _, tr := range parked {
		p.Unpark = append(p.Unpark, tr.Key)
	}
	if err := s.save(ctx, p, s.position); err != nil {
		return err
	}
	delete(s.parkedContacts, part[0].Contact)
	return s.gate.followParked(ctx)
}

// contactRefusedError is an answer which says that the receiver has no place for the contact that the URL names.
type contactRefusedError struct{ error }

func (e contactRefusedError) Unwrap() error { return e.error }

// outcome returns what the answer to a message means under its form.
func (m *message) outcome(failure error) error {
	if m.template == nil {
		return failure
	}
	switch status := statusOf(failure); {
	case m.template.Accepts(status):
		return nil
	case !m.template.AddressesContacts():
	case status == http.StatusNotFound, status == http.StatusMethodNotAllowed, status == http.StatusConflict, status == http.StatusGone:
		// Retrying would keep all other contacts waiting for this one.
		return contactRefusedError{failure}
	}
	return failure
}
