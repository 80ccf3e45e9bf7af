package delivery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/live/eventref"
	"github.com/musterdb/muster/cluster/live/fields"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/live/trigger"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Recipients checks some transitions against the channels of their steps, the hold-out and the steps' conditions. The first of these
// that bars one is its reason, so only those are held out who could have got the mail.
func (h senderHost) Recipients(ctx context.Context, t *catalog.Trigger, part []catalog.Transition) ([]trigger.Recipient, error) {
	recipients := make([]trigger.Recipient, len(part))
	// Each check overrules those before it. That of the channel comes last, and so is the freshest.
	type check func(context.Context, *catalog.Trigger, []catalog.Transition, []trigger.Recipient) error
	for _, check := range []check{h.checkUndoneMerges, h.checkSteps, h.checkHoldout, h.checkChannels} {
		if err := check(ctx, t, part, recipients); err != nil {
			return nil, err
		}
	}
	return recipients, nil
}

// Reachable implements trigger.Host.
func (h senderHost) Reachable(ctx context.Context, t *catalog.Trigger, part []catalog.Transition) ([]trigger.Recipient, error) {
	recipients := make([]trigger.Recipient, len(part))
	return recipients, h.checkChannels(ctx, t, part, recipients)
}

// barUnless bars a recipient unless the last of some values is true.
func barUnless(r *trigger.Recipient, v fields.Values, why guard.Reason) {
	if failure := cmp.Or(v.Errors...); failure != "" {
		r.Barred = guard.Failed
		r.Error = failure
	} else if v.Values[len(v.Values)-1].I == 0 {
		r.Barred = why
	}
}

// checkChannels checks each transition against the channel of its step, if that is declared.
func (h senderHost) checkChannels(ctx context.Context, t *catalog.Trigger, part []catalog.Transition, recipients []trigger.Recipient) error {
	for channel, indexes := range placesBy(part, t.DeclaredChannelAt) {
		onChannel := pick(recipients, indexes)
		if err := h.checkChannel(ctx, t, channel, pick(part, indexes), onChannel); err != nil {
			return err
		}
		for k, i := range indexes {
			recipients[i] = onChannel[k]
		}
	}
	return nil
}

// placesBy groups the indexes of some transitions by a text that their steps have. It leaves out those for which that is empty.
func placesBy(part []catalog.Transition, ofStep func(step uint8) string) map[string][]int {
	places := map[string][]int{}
	for i := range part {
		if text := ofStep(part[i].Step); text != "" {
			places[text] = append(places[text], i)
		}
	}
	return places
}

func pick[T any](all []T, indexes []int) []T {
	picked := make([]T, len(indexes))
	for k, i := range indexes {
		picked[k] = all[i]
	}
	return picked
}

// checkChannel evaluates the address and the consent of a channel as it is declared now.
func (h senderHost) checkChannel(ctx context.Context, t *catalog.Trigger, channel string, part []catalog.Transition, recipients []trigger.Recipient) error {
	all, err := h.computeItems(ctx, t, part, func(sch *schema.Schema) ([]ast.Item, error) {
		ch, declared := sch.Channel(channel)
		if !declared {
			return nil, catalog.ErrRevised
		}
		return bind.AddressAndConsent(ch)
	})
	for i, v := range all {
		r := &recipients[i]
		r.Contact = part[i].Contact
		r.Channel = channel
		r.Address = strings.TrimSpace(v.Values[0].S)
		barUnless(r, v, guard.NoConsent)
		if r.Address == "" && v.Errors == nil {
			r.Barred = guard.NoAddress
		}
	}
	if err != nil {
		return err
	}
	return h.checkRefusals(ctx, t, channel, recipients)
}

// checkRefusals goes by the facts and the present contacts, since the channel's cache may lag behind a write that was cut off.
func (h senderHost) checkRefusals(ctx context.Context, t *catalog.Trigger, channel string, recipients []trigger.Recipient) error {
	sch := h.d.cat.BaseByID(t.Base)
	if sch == nil {
		return catalog.ErrRevised
	}
	addressed := make([]scalar.Recipient, len(recipients))
	for i, r := range recipients {
		addressed[i] = scalar.RecipientOf(r.Contact, r.Address)
	}
	refusals, err := h.d.host.Refusals(ctx, sch, channel, addressed)
	for i, some := range refusals {
		// A contact without consent is barred for that, and its withdrawal would only say so again.
		isTelling := func(f tables.Fact) bool {
			return recipients[i].Barred != guard.NoConsent || f.Kind != tables.Withdrawal
		}
		if recipients[i].Address != "" && slices.ContainsFunc(some, isTelling) {
			recipients[i].Barred = guard.Refusal
		}
	}
	return err
}

// checkHoldout draws with a condition that users can write too. It draws only at the entry, since a merge may change the id later.
func (h senderHost) checkHoldout(ctx context.Context, t *catalog.Trigger, part []catalog.Transition, recipients []trigger.Recipient) error {
	if t.Rules().Holdout == 0 {
		return nil
	}
	all, err := h.computeCondition(ctx, t, part, fmt.Sprintf("bucket(%s) >= %d", lex.Quote(t.Name, '\''), t.Guards.Holdout))
	for i, v := range all {
		if part[i].Step == 0 {
			barUnless(&recipients[i], v, guard.HeldOut)
		}
	}
	return err
}

// checkSteps evaluates the condition of each step for the transitions that are at it.
func (h senderHost) checkSteps(ctx context.Context, t *catalog.Trigger, part []catalog.Transition, recipients []trigger.Recipient) error {
	compute := h.computeCondition
	if t.OnEvent != nil {
		compute = h.computeEventCondition
	}
	for condition, indexes := range placesBy(part, t.StepCondition) {
		all, err := compute(ctx, t, pick(part, indexes), condition)
		if err != nil {
			return err
		}
		for k, v := range all {
			barUnless(&recipients[indexes[k]], v, guard.StepCondition)
		}
	}
	return nil
}

func (h senderHost) computeCondition(ctx context.Context, t *catalog.Trigger, part []catalog.Transition, condition string) ([]fields.Values, error) {
	return h.computeItems(ctx, t, part, func(*schema.Schema) ([]ast.Item, error) {
		x, err := parse.Condition(condition)
		return []ast.Item{{X: x}}, err
	})
}

func (h senderHost) computeEventCondition(ctx context.Context, t *catalog.Trigger, part []catalog.Transition, condition string) ([]fields.Values, error) {
	events := make([]eventref.Owned, len(part))
	for i := range part {
		events[i] = eventref.Owned{Contact: part[i].Contact, Ref: eventref.Ref(part[i].Event), Row: part[i].Row}
	}
	return triggerEvents{d: h.d, trigger: t}.compute(ctx, events, t.OnEvent.WithCondition(condition).Condition)
}

// computeItems evaluates a select list for the contacts of some transitions.
func (h senderHost) computeItems(ctx context.Context, t *catalog.Trigger, part []catalog.Transition, itemsOf func(*schema.Schema) ([]ast.Item, error)) ([]fields.Values, error) {
	contacts := make([]string, len(part))
	rows := make(map[string]uint32, len(part))
	for i := range part {
		contacts[i] = part[i].Contact
		rows[part[i].Contact] = part[i].Row
	}
	all, err := h.d.host.ComputeFields(ctx, t.Base, contacts, rows, func(sch *schema.Schema) (*plan.Query, error) {
		if err := h.d.refuseRewritten(t); err != nil {
			return nil, err
		}
		items, err := itemsOf(sch)
		if err != nil {
			return nil, err
		}
		return bind.Fields(items, sch, bind.Options{Clock: h.d.host.Clock(sch), Tables: h.d.cat.Tables(sch)})
	})
	if errors.Is(err, fields.ErrTooLarge) {
		return nil, trigger.ErrTooLarge
	}
	return all, err
}
