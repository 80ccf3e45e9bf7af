package trigger

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/broker"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/webhook"
)

var backOff = wait.BackOff{First: 250 * time.Millisecond, Longest: time.Minute}

const (
	// rejectedAttempts is how often a single transition is sent whose content the receiver rejects.
	rejectedAttempts = 3

	// After an outage, what is parked is tried this long after the last attempt; sooner if a new transition waits behind it.
	probeEvery     = time.Minute
	probeHeldEvery = time.Second

	heldBack = "an earlier transition of the contact is parked"
)

// timers outlive a sender, so that erasures put off neither parking nor probes. One sender uses them at a time.
type timers struct {
	retryUntil  time.Time // when the request under way is given up; zero if there is none
	parkedTried time.Time
}

// batch is transitions whose outcome is saved together. It is one request, unless the receiver rejects that.
type batch struct {
	transitions []catalog.Transition
	from        string // the position before it, if it was just read
	after       Position
	inOutbox    bool
	resent      bool // it is parked already, and gets one attempt
	probe       bool // resent without a sign that the receiver is back
	skipped     int  // transitions of erased contacts; such a batch has no others

	delivered []string // keys
	withdrawn []string // keys of those that guards have put off or held back
	parked    []catalog.Transition
	gaveUp    bool // for a failure that is not the content's
}

// statusOf returns the HTTP status of a failure, 0 if there was no answer.
func statusOf(err error) int {
	var answer *webhook.StatusError
	if errors.As(err, &answer) {
		return answer.Status
	}
	return 0
}

// rejected says whether a failure is put down to what the request held. A 500 mostly passes with time, so it counts only for
// what has been retried and parked before, and not for a probe.
func (b *batch) rejected(failure error) bool {
	switch statusOf(failure) {
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity:
		return true
	case http.StatusInternalServerError:
		return b.resent && !b.probe
	}
	produced, ok := errors.AsType[*broker.ProduceError](failure)
	return ok && produced.Rejected || errors.Is(failure, ErrTooLarge)
}

// send delivers or parks a part of a batch. It halves what is rejected, so that only the transitions at fault are parked.
func (s *sender) send(ctx context.Context, b *batch, part []catalog.Transition) error {
	part = slices.DeleteFunc(slices.Clone(part), func(tr catalog.Transition) bool {
		if s.held[tr.Contact] {
			s.park(b, heldBack, tr)
			s.newlyHeld = s.newlyHeld || !b.resent
		}
		return s.held[tr.Contact]
	})
	if len(part) == 0 {
		return nil
	}
	part, failure, err := s.post(ctx, b, part)
	if err != nil {
		return err
	}
	s.timers.retryUntil = time.Time{}
	switch {
	case len(part) == 0:
	case failure == nil:
		for _, tr := range part {
			b.delivered = append(b.delivered, tr.Key)
		}
		s.status.update(func(st *Status) { st.Delivered += uint64(len(part)) })
	case b.rejected(failure) && len(part) > 1:
		if err := s.send(ctx, b, part[:len(part)/2]); err != nil {
			return err
		}
		return s.send(ctx, b, part[len(part)/2:])
	default:
		s.park(b, errorText(failure), part...)
		if !b.probe {
			s.logger().Warn("a trigger parks transitions", "transitions", len(part), "err", errorText(failure))
		}
		if !b.rejected(failure) {
			b.gaveUp = true
			s.retryParked = true
			s.timers.parkedTried = time.Now()
		}
	}
	s.status.update(func(st *Status) { st.Failing = false })
	return nil
}

func (s *sender) park(b *batch, why string, transitions ...catalog.Transition) {
	for _, tr := range transitions {
		tr.Error = why
		s.held[tr.Contact] = true
		b.parked = append(b.parked, tr)
	}
}

// post sends one request until it is accepted or given up; failure is then that of the last attempt, and sent is what guards have left
// in it. err ends the sender.
func (s *sender) post(ctx context.Context, b *batch, part []catalog.Transition) (sent []catalog.Transition, failure, err error) {
	r := &request{transitions: part}
	if s.timers.retryUntil.IsZero() && !b.resent {
		s.timers.retryUntil = time.Now().Add(time.Duration(s.trigger.Retry) * time.Millisecond)
	}
	deadline := s.timers.retryUntil
	for attempt := 1; ; attempt++ {
		err := s.prepare(ctx, b, r)
		part = r.transitions
		if errors.Is(err, ErrTooLarge) {
			return part, err, nil
		}
		if err != nil || len(part) == 0 {
			return nil, nil, err
		}
		failure = s.attempt(ctx, r.message)
		if err := s.gate.settle(ctx, part, failure); err != nil || failure == nil {
			return part, nil, err
		}
		if ctx.Err() != nil || statusOf(failure) == http.StatusGone {
			return nil, nil, failure
		}
		s.noteFailure(failure)
		var answer *webhook.StatusError
		if errors.As(failure, &answer) {
			s.notBefore = time.Now().Add(answer.RetryAfter)
		}
		if b.resent || time.Until(deadline) <= 0 || b.rejected(failure) && (len(part) > 1 || attempt >= rejectedAttempts) {
			return part, failure, nil
		}
		s.notBefore = time.Now().Add(max(time.Until(s.notBefore), min(backOff.After(attempt-1), time.Until(deadline))))
	}
}

// request is transitions with their message, whose fields stay the same from one attempt to the next.
type request struct {
	transitions []catalog.Transition
	message     *message // nil until it is made
	owners      []string // of the fields in the message
}

// prepare returns when an attempt may begin. Guards have the last word, and may take transitions out of the request,
// or find that a contact is deleted.
func (s *sender) prepare(ctx context.Context, b *batch, r *request) (err error) {
	for len(r.transitions) > 0 {
		if r.message == nil {
			r.owners = s.owners(r.transitions)
			r.message, err = s.message(ctx, b.from, r.transitions)
			if err != nil {
				return err
			}
		}
		if err := s.awaitTurn(ctx); err != nil {
			return err
		}
		cleared, err := s.gate.clear(ctx, b, r.transitions)
		if err != nil || slices.Equal(s.owners(cleared), r.owners) {
			return err
		}
		*r = request{transitions: cleared}
	}
	return nil
}

// awaitTurn returns nil when the next request may begin.
func (s *sender) awaitTurn(ctx context.Context) error {
	if time.Now().Before(s.notBefore) {
		if err := s.flush(ctx); err != nil {
			return err
		}
		if err := wait.For(ctx, time.Until(s.notBefore)); err != nil {
			return err
		}
	}
	if s.current(s.trigger) == nil { // PAUSE has answered, perhaps before ctx ends
		return catalog.ErrRevised
	}
	return ctx.Err()
}

// probeIfDue finds out whether an outage is over when no new batch does.
func (s *sender) probeIfDue(ctx context.Context) error {
	since := time.Since(s.timers.parkedTried)
	due := since >= probeEvery || s.newlyHeld && since >= probeHeldEvery
	if !due || !s.retryParked || s.trigger.Paused || time.Now().Before(s.notBefore) {
		return nil
	}
	return s.resend(ctx, true)
}

// resend tries each parked transition once, the oldest first, as long as the receiver is there.
func (s *sender) resend(ctx context.Context, probe bool) error {
	t := s.current(s.trigger)
	if t == nil {
		return catalog.ErrRevised
	}
	s.held = map[string]bool{}
	s.retryParked = false
	s.newlyHeld = false
	s.timers.parkedTried = time.Now()
	for rest, done := t.Parked, false; !done; {
		n := fitting(rest, min(t.Batch, cmp.Or(t.Rules().Rate.Count, t.Batch)), contactOf)
		b := &batch{resent: true, probe: probe}
		if err := s.send(ctx, b, rest[:n]); err != nil {
			return err
		}
		p := catalog.Progress{Unpark: slices.Concat(b.delivered, b.withdrawn), Delivered: b.deliveredWithoutGuards(rest[:n]), Park: b.parked}
		rest = rest[n:]
		done = len(rest) == 0 || b.gaveUp
		if done {
			maps.Copy(s.held, contactsOf(rest))
		}
		p.ResendDone = done
		if err := s.save(ctx, p, s.position); err != nil {
			return err
		}
	}
	return s.gate.followParked(ctx)
}

// deliveredWithoutGuards counts among the transitions of a batch those that no ledger has counted.
func (b *batch) deliveredWithoutGuards(transitions []catalog.Transition) uint64 {
	n := len(b.delivered)
	for _, tr := range transitions {
		if tr.Guarded && slices.Contains(b.delivered, tr.Key) {
			n--
		}
	}
	return uint64(n)
}

func contactsOf(transitions []catalog.Transition) map[string]bool {
	contacts := map[string]bool{}
	for _, tr := range transitions {
		contacts[tr.Contact] = true
	}
	return contacts
}
