package trigger

import (
	"context"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/storage/schema"
)

// An erasure ends all senders of its base, since they may have read the erased ids. That must repeat nobody else's mail. So a request
// under way goes on to its answer, and the next sender inherits what the receiver has accepted of an unfinished batch.

// erasedGrace is how long a request about an erased contact may go on.
const erasedGrace = 2 * time.Second

// flight is a request under way.
type flight struct {
	transitions []catalog.Transition
	cutOff      context.CancelFunc
}

// attempt sends a request once. Every revision cuts it off, except that of an erasure or of a campaign's correction.
func (s *sender) attempt(r *request) error {
	ctx, cancel := context.WithCancel(s.requests)
	defer cancel()
	s.status.update(func(st *Status) { st.flight = &flight{r.transitions, cancel} })
	defer s.status.update(func(st *Status) { st.flight = nil })
	way := s.routeOf(&r.transitions[0])
	if way.producer != nil {
		return way.producer.Produce(ctx, r.message.records)
	}
	return r.message.outcome(r.message.explain(s.poster.Post(ctx, r.message.post), way.trigger))
}

// skipAccepted notes as delivered the transitions that an earlier sender has delivered without saving that, and returns the others.
func (s *sender) skipAccepted(b *batch, part []catalog.Transition) (rest []catalog.Transition) {
	for _, tr := range part {
		if s.timers.accepted[tr.Key] {
			s.noteDelivered(b, tr)
		} else {
			rest = append(rest, tr)
		}
	}
	return rest
}

func (s *sender) noteDelivered(b *batch, transitions ...catalog.Transition) {
	for _, tr := range transitions {
		b.delivered = append(b.delivered, tr.Key)
		if !tr.Guarded { // or else its ledger knows
			s.timers.accepted[tr.Key] = true
		}
	}
	s.status.update(func(st *Status) { st.Delivered += uint64(len(transitions)) })
}

// forgetAccepted is called when the outcome of a batch is saved, or will be even after a revision.
func (s *sender) forgetAccepted(b *batch) {
	for _, key := range b.delivered {
		delete(s.timers.accepted, key)
	}
}

// AwaitErasure returns when no sender of a base's triggers will write the ids of some contacts anywhere, ctx has ended, or saveTimeout
// has passed. The erasure must have revised the triggers.
func (d *Dispatcher) AwaitErasure(ctx context.Context, base schema.BaseID, contacts []string) {
	ctx, cancel := context.WithTimeout(ctx, saveTimeout) // the trigger may be dropped meanwhile
	defer cancel()
	begin := time.Now()
	erased := func(tr catalog.Transition) bool { return slices.Contains(contacts, tr.Contact) }
	d.await(ctx, base, func(t *catalog.Trigger, st Status) bool {
		switch {
		case st.revision >= t.Revision:
			return true
		case st.flight == nil:
		case !slices.ContainsFunc(st.flight.transitions, erased):
			return true // after the answer the sender checks its revision before it writes any id
		case time.Since(begin) > erasedGrace:
			st.flight.cutOff()
		}
		return false
	})
}
