package trigger

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/guard"
)

// A status does not say who is at fault: one receiver throttles with 400, and another answers 500 for a single member. Only the answers
// about other contacts tell. So a contact who fails alone is parked, which lets the others pass, and stays a suspect, who is retried
// between later batches. If the others fail too, the receiver is at fault, and the sender slows down until it accepts a request.
//
// A request with several contacts that keeps failing is retried with a sample: one contact, and another each time. So an outage costs no
// further requests, and parks nobody early. Once a sample is accepted, the rest is sent, and halved if it fails again.

const (
	// outageAfter is how many contacts must fail in a row before the receiver is blamed.
	outageAfter = 3
	// outageStep is by how much each further one lengthens the pause after a request. It does not double, since a list may really have many
	// bad members in a row.
	outageStep = 250 * time.Millisecond
	// maxStrikes is how often a rejection must directly follow an accepted request to be final. A single one may be where throttling begins.
	maxStrikes = 2
	// maxPeeked bounds how far a sender reads ahead for another contact.
	maxPeeked = 1000
)

// blame is what the last answers say about the receiver and its members. It is kept in memory only: after a restart all that is parked is
// tried again anyway.
type blame struct {
	failedInRow  int    // contacts, since the last accepted request
	firstFailed  string // the first of them
	justAccepted bool   // the last request was

	suspects      []suspect // in the order in which they are retried
	retryAt       time.Time
	failedRetries int
}

// suspect is a parked contact who may not be at fault.
type suspect struct {
	contact string
	until   time.Time // when the trigger's retry has passed
	strikes int       // failures directly after an accepted request
}

func (b *blame) noteAnswer(failure error) {
	b.justAccepted = failure == nil
	if failure == nil {
		b.failedInRow = 0
	}
}

func (b *blame) isOutage() bool { return b.failedInRow >= outageAfter }

// pause returns how long to wait after a failed request, because others have failed before it.
func (b *blame) pause() time.Duration {
	return min(time.Duration(max(0, b.failedInRow+1-outageAfter))*outageStep, backOff.Longest)
}

// attemptsPerContact returns how often a contact is tried before the next one is.
func (b *blame) attemptsPerContact() int {
	if b.isOutage() {
		return 1
	}
	return rejectedAttempts
}

func (b *blame) addSuspect(contact string, until time.Time) {
	b.suspects = slices.DeleteFunc(b.suspects, func(s suspect) bool { return s.contact == contact })
	b.suspects = slices.Insert(b.suspects, 0, suspect{contact: contact, until: until})
}

// takeSuspect removes and returns a suspect who is to be retried now.
func (b *blame) takeSuspect() (suspect, bool) {
	i := slices.IndexFunc(b.suspects, func(s suspect) bool { return b.justAccepted && s.strikes == 0 })
	if len(b.suspects) == 0 || i < 0 && time.Now().Before(b.retryAt) {
		return suspect{}, false
	}
	i = max(i, 0)
	taken := b.suspects[i]
	b.suspects = slices.Delete(b.suspects, i, i+1)
	return taken, true
}

// passedOverError is a failure that would be retried, if other contacts did not wait behind it.
type passedOverError struct{ error }

func (e passedOverError) Unwrap() error { return e.error }

// mayBeOfMember says whether a status that is usually about the receiver may be about one contact of a request.
func mayBeOfMember(status int) bool {
	switch status {
	case http.StatusUnauthorized, http.StatusRequestTimeout, http.StatusTooManyRequests:
		return false
	}
	return status >= http.StatusBadRequest && status <= http.StatusInternalServerError
}

// sampleOf divides transitions into those of the first contact and the others.
func sampleOf(part []catalog.Transition) (sample, others []catalog.Transition) {
	for _, tr := range part {
		if tr.Contact == part[0].Contact {
			sample = append(sample, tr)
		} else {
			others = append(others, tr)
		}
	}
	return sample, others
}

// isReceiverGone says whether a failure is a 410 that is not about a single member.
func (s *sender) isReceiverGone(b *batch, failure error) bool {
	_, ofContact := errors.AsType[contactRefusedError](failure)
	return statusOf(failure) == http.StatusGone && (!ofContact || !b.resent && s.timers.isOutage())
}

// othersWait says whether another contact could be sent, if one were not in the way.
func (s *sender) othersWait(ctx context.Context, contact string) (bool, error) {
	if g := s.gate; g != nil {
		now := g.ledgers.Clock()
		isReady := func(r guard.Report) bool { return r.Ready > 0 || r.Taken == 0 && r.Next <= now }
		return len(g.offered) > 0 || slices.ContainsFunc(g.reports, isReady), nil
	}
	if len(s.queue) < maxPeeked {
		more, _, err := s.stream.Poll(ctx, maxPeeked-len(s.queue))
		if err != nil {
			return false, err
		}
		s.queue = append(s.queue, more...)
	}
	return len(s.queue) >= maxPeeked || slices.ContainsFunc(s.queue, func(tr Transition) bool { return tr.Contact != contact && s.wants(&tr) }), nil
}

// noteFailedAlone takes note of a contact who was parked before the trigger's retry had passed.
func (s *sender) noteFailedAlone(b *batch, contact string, failure error) {
	_, passedOver := errors.AsType[passedOverError](failure)
	if statusOf(failure) == 0 {
		return
	}
	t := s.timers
	until := time.Now().Add(time.Duration(s.trigger.Retry) * time.Millisecond)
	if b.resent {
		if b.probe { // nothing has shown that the receiver is back
			t.addSuspect(contact, until)
		}
		return
	}
	t.failedInRow++
	switch t.failedInRow {
	case 1:
		t.firstFailed = contact
		t.failedRetries = 0
		t.retryAt = time.Now().Add(probeHeldEvery)
		// A receiver of the usual form was written for triggers, so its one rejection is believed.
		if !passedOver && s.form == nil {
			return
		}
	case 2:
		t.addSuspect(t.firstFailed, until)
	}
	t.addSuspect(contact, until)
}

// retrySuspects tries the suspects whose turn it is.
func (s *sender) retrySuspects(ctx context.Context) error {
	for !s.trigger.Paused && !time.Now().Before(s.notBefore) {
		who, due := s.timers.takeSuspect()
		if !due {
			break
		}
		if err := s.retrySuspect(ctx, who); err != nil {
			return err
		}
	}
	return nil
}

func (s *sender) retrySuspect(ctx context.Context, who suspect) error {
	t := s.timers
	if time.Now().After(who.until) {
		// As after any outage that has outlasted retry, all that is parked is resent when it ends.
		s.retryParked = s.retryParked || t.isOutage()
		return nil
	}
	if t.justAccepted {
		who.strikes++
	}
	b, err := s.resendContact(ctx, who.contact)
	if err != nil {
		return err
	}
	if len(b.parked) == 0 {
		t.retryAt = time.Time{}
		return nil
	}
	t.justAccepted = false // also if no request could be made
	t.retryAt = time.Now().Add(backOff.After(t.failedRetries))
	t.failedRetries++
	if b.gaveUp || who.strikes < maxStrikes {
		t.suspects = append(t.suspects, who)
	}
	return nil
}

// resendContact tries the parked transitions of one contact in their order, and returns the last batch.
func (s *sender) resendContact(ctx context.Context, contact string) (*batch, error) {
	parked, err := s.parkedOf(contact)
	if err != nil {
		return nil, err
	}
	delete(s.parkedContacts, contact)
	b := &batch{}
	for ; len(parked) > 0 && len(b.parked) == 0; parked = parked[1:] {
		b = &batch{resent: true, probe: true, ofSuspect: true}
		if err := s.send(ctx, b, parked[:1]); err != nil {
			return nil, err
		}
		if err := s.save(ctx, b.progressOfResend(parked[:1]), s.position); err != nil {
			return nil, err
		}
		s.forgetAccepted(b)
	}
	return b, s.gate.followParked(ctx)
}

func (s *sender) parkedOf(contact string) (parked []catalog.Transition, _ error) {
	t := s.current(s.trigger)
	if t == nil {
		return nil, catalog.ErrRevised
	}
	for _, tr := range t.Parked {
		if tr.Contact == contact {
			parked = append(parked, tr)
		}
	}
	return parked, nil
}
