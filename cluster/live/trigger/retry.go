package trigger

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/transport/broker"
	"github.com/musterdb/muster/cluster/webhook"
)

var backOff = wait.BackOff{First: 250 * time.Millisecond, Longest: time.Minute}

const (
	// rejectedAttempts is how often a single transition is sent whose content the receiver rejects.
	rejectedAttempts = 3

	// After an outage, what is parked is tried this long after the last attempt; sooner if it blocks a new transition.
	probeEvery     = time.Minute
	probeHeldEvery = time.Second

	blockedByParked = "an earlier transition of the contact is parked"
)

// timers outlive a sender, so that erasures neither delay parking and probes nor end a Retry-After. One sender uses them at a time.
type timers struct {
	retryUntil  time.Time // when the request under way is given up; zero if there is none
	retryAfter  time.Time // before which the receiver has asked for no request
	parkedTried time.Time
	hasResent   bool

	accepted map[string]bool // the keys of the delivered transitions of batches whose outcome is not saved

	blame
}

// batch is a set of transitions whose outcome is saved together. It is one request, unless the receiver rejects that.
type batch struct {
	transitions []catalog.Transition
	from        string   // the position before it, if it was just read
	after       Position // the position after it
	inOutbox    bool     // the catalog's outbox has its transitions
	resent      bool     // it is parked already, and gets one attempt
	probe       bool     // it is resent without a sign that the receiver is back
	ofSuspect   bool     // it is a probe of one contact; see blame
	divided     bool     // a request of it was too much for a receiver that may accept its parts
	skipped     int      // transitions of erased contacts; such a batch has no others

	// The outcome:
	delivered []string // the keys of the transitions that the receiver has accepted
	withdrawn []string // the keys of those that guards have deferred or held back
	parked    []catalog.Transition
	gaveUp    bool // something was parked because of an outage, not because of its content
}

// statusOf returns the HTTP status of a failure, 0 if there was no answer.
func statusOf(err error) int {
	var answer *webhook.StatusError
	if errors.As(err, &answer) {
		return answer.Status
	}
	return 0
}

// rejected says whether the request's content is to blame for a failure. A 500 or a 403 is mostly about the receiver, so it counts only for a batch
// that has been retried and parked before, and not for a probe.
func (b *batch) rejected(failure error) bool {
	switch statusOf(failure) {
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity:
		return true
	case http.StatusInternalServerError, http.StatusForbidden:
		return b.resent && !b.probe
	}
	produced, ok := errors.AsType[*broker.ProduceError](failure)
	_, contactRefused := errors.AsType[contactRefusedError](failure)
	return ok && produced.Rejected || contactRefused || errors.Is(failure, ErrTooLarge)
}

// send delivers or parks a part of a batch. It halves what is rejected, so that only the transitions at fault are parked.
func (s *sender) send(ctx context.Context, b *batch, part []catalog.Transition) error {
	if err := s.dropSuperseded(ctx, b, part); err != nil {
		return err
	}
	// This comes before every request, also between two halves: the first half may have parked a contact of the second.
	part = s.parkBlocked(b, s.skipAccepted(b, part))
	if len(part) == 0 {
		return nil
	}
	if first, rest := s.firstRequest(part); len(rest) > 0 {
		if err := s.send(ctx, b, first); err != nil {
			return err
		}
		return s.send(ctx, b, rest)
	}
	last, err := s.post(ctx, b, part)
	if err != nil {
		return err
	}
	s.timers.retryUntil = time.Time{}
	if err := s.conclude(ctx, b, last.sent, last.failure); err != nil || len(last.untried) == 0 {
		return err
	}
	b.divided = b.divided || s.timers.justAccepted
	return s.send(ctx, b, last.untried)
}

// conclude acts on the last answer to a request.
func (s *sender) conclude(ctx context.Context, b *batch, part []catalog.Transition, failure error) error {
	if unfit, ok := errors.AsType[*unfitError](failure); ok {
		rest, err := s.setAside(ctx, b, part, unfit)
		if err != nil {
			return err
		}
		s.status.update(func(st *Status) { st.Failing = false })
		return s.send(ctx, b, rest)
	}
	_, passedOver := errors.AsType[passedOverError](failure)
	switch {
	case len(part) == 0: // the guards have withdrawn all
	case failure == nil:
		s.noteDelivered(b, part...)
	case b.rejected(failure) && len(part) > 1, passedOver && len(contactsOf(part)) > 1:
		b.divided = true
		if err := s.send(ctx, b, part[:len(part)/2]); err != nil {
			return err
		}
		return s.send(ctx, b, part[len(part)/2:])
	default:
		s.parkFailed(b, part, failure)
	}
	s.status.update(func(st *Status) { st.Failing = false })
	return nil
}

// parkFailed parks the transitions of a request, and notes when they are to be retried without a statement.
func (s *sender) parkFailed(b *batch, part []catalog.Transition, failure error) {
	s.park(b, explainedText(failure), part...)
	if !b.probe {
		s.logger().Warn("a trigger parks transitions", "transitions", len(part), "err", errorText(failure))
	}
	switch _, passedOver := errors.AsType[passedOverError](failure); {
	case b.ofSuspect:
		b.gaveUp = !b.rejected(failure)
	case passedOver, b.rejected(failure):
		s.noteFailedAlone(b, part[0].Contact, failure)
	default:
		b.gaveUp = true
		s.retryParked = true
		s.timers.parkedTried = time.Now()
	}
}

// parkBlocked parks the transitions whose contacts have an earlier one parked, and returns the others.
func (s *sender) parkBlocked(b *batch, part []catalog.Transition) (free []catalog.Transition) {
	for _, tr := range part {
		if !s.parkedContacts[tr.Contact] {
			free = append(free, tr)
			continue
		}
		s.park(b, blockedByParked, tr)
		if !b.resent {
			s.newlyBlocked = true
		}
	}
	return free
}

// park notes transitions as parked in a batch's outcome. The caller saves that.
func (s *sender) park(b *batch, why string, transitions ...catalog.Transition) {
	for _, tr := range transitions {
		tr.Error = why
		s.parkedContacts[tr.Contact] = true
		b.parked = append(b.parked, tr)
	}
}

// lastAttempt is how a request has ended.
type lastAttempt struct {
	sent    []catalog.Transition // what the guards have left in it
	failure error                // nil if it was accepted
	untried []catalog.Transition // the rest of the request, if the attempt had only a sample
}

// post retries one request until it is given up, or until it or a sample of it is accepted. An error ends the sender.
func (s *sender) post(ctx context.Context, b *batch, part []catalog.Transition) (lastAttempt, error) {
	s.status.update(func(st *Status) { st.GivenUp = false })
	r := &request{transitions: part}
	var untried []catalog.Transition
	if s.timers.retryUntil.IsZero() && !b.resent {
		s.timers.retryUntil = time.Now().Add(time.Duration(s.trigger.Retry) * time.Millisecond)
	}
	deadline := s.timers.retryUntil
	for attempt := 1; ; attempt++ {
		err := s.prepare(ctx, b, r)
		part = r.transitions
		if _, unfit := errors.AsType[*unfitError](err); unfit || errors.Is(err, ErrTooLarge) {
			return lastAttempt{part, err, untried}, nil
		}
		if err != nil || len(part) == 0 {
			return lastAttempt{untried: untried}, err
		}
		failure := s.attempt(r)
		s.timers.noteAnswer(failure)
		// The ledgers hear of every attempt before anything else happens, even if the sender is ending: a refusal takes a mail back.
		if err := s.gate.settle(ctx, part, failure); err != nil || failure == nil {
			return lastAttempt{sent: part, untried: untried}, err
		}
		if s.isReceiverGone(b, failure) {
			return lastAttempt{}, failure
		}
		if ctx.Err() != nil {
			return lastAttempt{}, ctx.Err()
		}
		s.noteFailure(failure)
		s.delayAfter(b, failure)
		// A sample that has failed goes to the end, so the next one is of another contact.
		part = slices.Concat(untried, part)
		if b.resent || time.Until(deadline) <= 0 {
			return lastAttempt{sent: part, failure: failure}, nil
		}
		if final, err := s.giveUpEarly(ctx, b, part, failure, attempt); final != nil || err != nil {
			return lastAttempt{sent: part, failure: final}, err
		}
		if len(untried) > 0 || attempt >= rejectedAttempts && mayBeOfMember(statusOf(failure)) && len(contactsOf(part)) > 1 {
			r = &request{}
			r.transitions, untried = sampleOf(part)
		}
		// The back-off ends at the deadline, for one last attempt. A longer Retry-After is obeyed all the same.
		delay := min(backOff.After(attempt-1), time.Until(deadline))
		s.notBefore = time.Now().Add(max(time.Until(s.notBefore), delay))
	}
}

// delayAfter sets the earliest time of the request after one that the receiver has refused.
func (s *sender) delayAfter(b *batch, failure error) {
	answer, answered := errors.AsType[*webhook.StatusError](failure)
	if !answered {
		return
	}
	s.timers.retryAfter = time.Now().Add(answer.RetryAfter)
	s.notBefore = s.timers.retryAfter
	if !b.resent {
		s.notBefore = time.Now().Add(max(answer.RetryAfter, s.timers.pause()))
	}
}

// giveUpEarly returns the failure with which a request ends after so many attempts, or nil if it is to be repeated.
func (s *sender) giveUpEarly(ctx context.Context, b *batch, part []catalog.Transition, failure error, attempts int) (final, _ error) {
	enough := attempts >= s.timers.attemptsPerContact()
	// A rejected request of several transitions is not repeated, since the caller halves it.
	if b.rejected(failure) && (len(part) > 1 || enough) {
		return failure, nil
	}
	// The outage of a step's receiver must not stop the steps on other channels. What is parked for it is resent when it is back.
	if enough && s.isOfStepChannel(&part[0]) && !mayBeOfMember(statusOf(failure)) && statusOf(failure) != http.StatusTooManyRequests {
		if waiting, err := s.othersWait(ctx, part[0].Contact); waiting || err != nil {
			return failure, err
		}
	}
	switch several := len(contactsOf(part)) > 1; {
	case !mayBeOfMember(statusOf(failure)):
		return nil, nil
	case several && b.divided && !s.timers.isOutage(), !several && b.divided && enough:
		return passedOverError{failure}, nil
	case several, !enough:
		return nil, nil
	}
	if waiting, err := s.othersWait(ctx, part[0].Contact); !waiting {
		return nil, err
	}
	return passedOverError{failure}, nil
}

// request is transitions with their message, whose fields stay the same from one attempt to the next.
type request struct {
	transitions []catalog.Transition
	message     *message // nil until it is made
	fieldOwners []string // the contacts whose fields are in the message
}

// prepare builds a request's message, and returns when an attempt may begin.
func (s *sender) prepare(ctx context.Context, b *batch, r *request) (err error) {
	if s.trigger.OnEvent != nil || s.checksRecipients() {
		return s.gate.prepareAfresh(ctx, b, r)
	}
	for len(r.transitions) > 0 {
		if r.message == nil {
			r.fieldOwners = s.fieldOwners(r.transitions)
			r.message, err = s.message(ctx, b.from, r.transitions, r.fieldOwners)
			if err != nil {
				return err
			}
		}
		if err := s.awaitTurn(ctx); err != nil {
			return err
		}
		// The guards come last, after all that takes time, so that their decision is fresh when the request leaves.
		cleared, err := s.gate.recheck(ctx, b, r.transitions)
		if err != nil || slices.Equal(s.fieldOwners(cleared), r.fieldOwners) {
			return err
		}
		// They have withdrawn a transition, or found that a contact is deleted. The message must be built again.
		*r = request{transitions: cleared}
	}
	return nil
}

// awaitTurn returns nil when the next request may begin.
func (s *sender) awaitTurn(ctx context.Context) error {
	if time.Now().Before(s.notBefore) {
		s.status.update(func(st *Status) { st.Failing = st.Failing || s.timers.isOutage() })
		// The wait may be long, so the progress so far is saved first.
		if err := s.flush(ctx); err != nil {
			return err
		}
		if err := wait.For(ctx, time.Until(s.notBefore)); err != nil {
			return err
		}
	}
	if s.holdOf(ctx, s.trigger.Base) != "" {
		return errOnHold
	}
	if s.current(s.trigger) == nil { // PAUSE has answered, perhaps before ctx ends
		return catalog.ErrRevised
	}
	return ctx.Err()
}

// probeIfDue resends what is parked to find out whether an outage is over, for when no new batch shows that.
func (s *sender) probeIfDue(ctx context.Context) error {
	s.stopRetriesIfDone()
	if err := s.retrySuspects(ctx); err != nil {
		return err
	}
	since := time.Since(s.timers.parkedTried)
	due := since >= probeEvery || s.newlyBlocked && since >= probeHeldEvery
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
	// No contact is blocked at first. Each that fails again blocks its later transitions anew.
	s.parkedContacts = map[string]bool{}
	s.retryParked = false
	s.newlyBlocked = false
	s.timers.parkedTried = time.Now()
	s.timers.hasResent = true
	rest := t.Parked
	for done := false; !done; {
		n := countFitting(rest, min(s.batchSize(), cmp.Or(t.Rules().Rate.Count, t.Batch)), contactOf)
		b := &batch{resent: true, probe: probe}
		if err := s.send(ctx, b, rest[:n]); err != nil {
			return err
		}
		p := b.progressOfResend(rest[:n])
		rest = rest[n:]
		done = len(rest) == 0 || b.gaveUp
		if done {
			// What was not tried stays parked, and goes on blocking its contacts.
			maps.Copy(s.parkedContacts, contactsOf(rest))
		}
		p.ResendDone = done
		if err := s.save(ctx, p, s.position); err != nil {
			return err
		}
		s.forgetAccepted(b)
	}
	return s.gate.followParked(ctx)
}

func (b *batch) progressOfResend(tried []catalog.Transition) catalog.Progress {
	return catalog.Progress{Unpark: slices.Concat(b.delivered, b.withdrawn), Delivered: b.deliveredWithoutGuards(tried), Park: b.parked}
}

// deliveredWithoutGuards counts the delivered transitions of a batch that no ledger has counted.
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
