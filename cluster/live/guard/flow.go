package guard

import (
	"crypto/sha256"
)

// A flow is a trigger with later steps. A contact who is in it has one item, that of their next step. The command that ends a step adds
// the next one, so no crash or pause can part them, and nobody gets a later step without the first.
//
// The item keeps the transition or the event with which the flow began. So whatever would have stopped the first step ends the flow: the
// contact leaves the segment, the trigger's condition no longer holds, or the event is deleted.

// maxLaterSteps keeps a step's number within the last byte of an encoded transition.
const maxLaterSteps = 30

// advance adds the step after an item that ends at an instant, if there is one.
func (c applier) advance(q *queue, it *item, at int64) {
	if it.overtaken || it.leaving {
		return
	}
	if int(it.Step) >= len(q.Rules.Steps) {
		if !c.contactDeleted(&it.Transition) || c.isRetired(it.Row) {
			q.markFinished(it.Row)
		}
		return
	}
	next := it.Transition
	next.Step++
	next.Due = at
	// The key follows from that of the first step, and so is as stable through replays and restores.
	sum := sha256.Sum256(it.Key[:])
	next.Key = Key(sum[:])
	if q.taken[next.Key] != nil { // it is parked, and a replay has sent the step before it again
		return
	}
	q.fired++
	q.arrived++
	q.add(&item{Transition: next, order: q.arrived, ready: q.Rules.ReadyAt(&next), waitsFor: Delay, inherited: it.inherited})
}

// skipsOnlyItsStep says whether a flow goes on after a later step was held back for a reason. If all steps are on one channel, a contact
// whom it no longer reaches has left the flow. Otherwise the next step may be on a channel that does.
func (q *queue) skipsOnlyItsStep(why Reason) bool {
	if why == NoAddress || why == NoConsent || why == Refusal {
		return len(q.Rules.StepChannels) > 0
	}
	return why == StepCondition || why == Cap || why == Expired
}

// recordHeldOut stores that the contact of an item would have got the first step now, but for the hold-out.
func (c applier) recordHeldOut(q *queue, it *item, values string) {
	if it.Step > 0 {
		return
	}
	// once and every must treat both groups alike, or they could not be compared. The key differs from that of the offer, which is taken back.
	if q.Rules.Retention() > 0 {
		q.mails.add(it.Row, c.now, packMail(c.now, Key{^it.Key[0], ^it.Key[1]}))
	}
	if q.Rules.RecordHoldout != "" {
		c.shard.Record(Mail{Transition: it.Transition, SentAt: c.now, RecordAs: q.Rules.RecordHoldout, Trigger: q.Name, Channel: q.Rules.Channel, Segment: q.Segment, Values: values, IsOfFlow: true})
	}
}
