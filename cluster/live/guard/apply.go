package guard

import (
	"cmp"
	"container/heap"
	"reflect"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/guardrules"
	"github.com/musterdb/muster/engine/incremental/transition"
)

// step applies a sender's step. The order of its parts is part of the log's meaning.
func (c applier) step(s *Step) {
	if s.Open != nil {
		c.open(s)
	}
	q := c.queues[s.Trigger]
	// Fencing: a step of a former sender, or one that the log has twice, changes nothing.
	if q == nil || q.sender != s.Sender || s.Number <= q.step {
		return
	}
	q.step = s.Number
	q.failure = ""
	if q.Rules.Channel != "" && s.ChannelKeep > 0 {
		c.retain(q, c.channel(q.Rules.Channel), s.ChannelKeep)
	}
	for i, channel := range q.Rules.ChannelsOfSteps() {
		if i < len(s.StepKeeps) && s.StepKeeps[i] > 0 {
			c.retain(q, c.channel(channel), s.StepKeeps[i])
		}
	}
	// Outcomes come first: a refusal takes a mail back, which may let another transition pass below.
	for _, key := range s.Settled {
		if s.Outcome == Accepted {
			c.noteAccepted(q, key)
		}
		switch it := q.taken[key]; {
		case it == nil:
		case s.Outcome == Withdrawn:
			c.withdraw(q, it)
		default:
			c.settle(q, it, s.Outcome)
		}
	}
	if s.SetsParked {
		c.setParked(q, s.Parked)
	}
	// Arrivals come before the offer, so that nothing is offered which one of them overtakes.
	c.admitAll(q, s)
	q.markOvertaken(s.Overtaken)
	c.reject(q, s.Unmet, Condition)
	c.reject(q, s.Missing, Deleted)
	for _, b := range s.Barred {
		c.reject(q, []Key{b.Key}, b.Reason)
	}
	c.offer(q, s)
	c.claims.apply(&s.Addresses)
}

// open hands a trigger over to a new sender, if the step names the current sender as its predecessor.
func (c applier) open(s *Step) {
	q := c.queues[s.Trigger]
	if q == nil && s.Open.Previous == 0 {
		q = newQueue()
		if c.queues == nil {
			c.queues = map[uint64]*queue{}
		}
		c.queues[s.Trigger] = q
	}
	// This is a compare-and-swap, so a delayed opening cannot undo a later one.
	if q == nil || q.sender != s.Open.Previous {
		return
	}
	q.sender = s.Sender
	q.step = 0

	// Nobody will report the outcome of the former sender's requests. They may have arrived, so their mails stay counted.
	for _, it := range q.takenWhere((*item).offered) {
		it.attempt = new(it.attempt.unanswered(it.attempt.at))
	}
	// The rewind precedes the new settings: it compares with the old epoch, and leaves fewer items to revise.
	if s.Open.Epoch != q.Epoch {
		c.rewind(q)
	}
	if s.Open.Identity && !q.Identity {
		c.upgrade(q)
	}
	s.Open.Identity = q.Identity
	revised := !reflect.DeepEqual(s.Open.Settings, q.Settings)
	q.Settings = s.Open.Settings
	// Without once and every the old retention stays, and with it the mails, in case the option comes back.
	if q.Rules.Retention() > 0 {
		c.retain(q, &q.mails, q.Rules.Retention())
	}
	if revised {
		c.revise(q)
	}
}

// retain sets for how long mails are kept. Expired ones are dropped lazily, so which of them are left is chance. They go before a
// longer retention could make them count again, which treats all contacts alike.
func (c applier) retain(q *queue, m *mails, retention int64) {
	if q.EvenExpiry && retention > m.retention {
		m.forgetExpired(c.now)
	}
	m.retention = retention
}

// revise applies new settings to the pending items.
func (c applier) revise(q *queue) {
	for _, it := range slices.SortedFunc(q.all, byArrival) {
		switch {
		case it.parked: // the new settings judge it when it is retried
		case q.omits(it):
			c.dropOmitted(q, it)
		case q.omitsCause(it):
			c.holdBack(q, it, Cause, 0)
		}
	}
	// Deferrals under the old rules are void: every item starts again from its delay.
	for _, it := range q.waiting {
		it.ready = q.Rules.ReadyAt(&it.Transition)
		it.waitsFor = Delay
	}
	heap.Init(&q.waiting)
}

// rewind holds back all pending items, because RESUME … FROM has moved the sender's position. Parked items stay, but count as
// overtaken: the new position may skip the transitions that overtake them.
func (c applier) rewind(q *queue) {
	for _, it := range slices.SortedFunc(q.all, byArrival) {
		if it.parked {
			it.overtaken = true
		} else {
			c.holdBack(q, it, Resumed, 0)
		}
	}
	// The new position may lie before the old one, so numbers that have arrived already must be admitted again.
	q.nextNumber = 0
	q.early = nil
	q.page = 0
	q.finished = nil
	q.latest = map[string]*item{}
}

// setParked makes the parked items exactly those with some keys, as the catalog has them.
func (c applier) setParked(q *queue, keys []Key) {
	parked := make(map[Key]bool, len(keys))
	for _, key := range keys {
		parked[key] = true
	}
	for _, it := range q.takenWhere(func(it *item) bool { return it.parked != parked[it.Key] }) {
		if it.parked { // the catalog no longer has it: the user has dropped it
			c.leaveToCatalog(q, it)
			continue
		}
		// An item that is still unsettled was never posted: it was parked because an earlier one of its contact is.
		c.settle(q, it, Refused)
		c.countTowardsRate(q, it)
		it.parked = true
	}
}

// admitAll admits the arrivals of a step, except those that the ledger has had before.
func (c applier) admitAll(q *queue, s *Step) {
	// Listed members have no numbers in the feed, so a repeated page is recognised as a whole.
	if s.Page != 0 {
		if s.Page == q.page {
			return
		}
		q.page = s.Page
	}
	for i := range s.Arrivals {
		if a := &s.Arrivals[i]; s.Page != 0 || q.isNew(a.Number, s.Early) {
			c.admit(q, a, s.Early)
		}
	}
	if len(s.Arrivals) > 0 && !s.Early {
		q.forgetPassed()
	}
}

// admit records one new transition: it overtakes the contact's previous one, and is queued if the trigger wants it.
func (c applier) admit(q *queue, a *Arrival, early bool) {
	// A shard does not report deletions to an empty ledger. Such a deletion is learnt here, from the transition that it caused.
	isDeletion := a.Cause == transition.Delete && !a.Entered && a.Row < AnyRow
	if isDeletion && !c.contactDeleted(&a.Transition) {
		c.deleted.set(a.Row, []uint64{a.Number + 1}, 0)
	}
	// Unwanted transitions overtake too: that is how a trigger on ENTERED learns that the contact has left again.
	if previous := q.latest[a.Contact]; previous != nil {
		if previous.outlasts(a) {
			return
		}
		c.overtake(q, previous, q.whyOvertaken(previous, a.Kind))
	}
	if q.restartsFlow(a) {
		q.fired++
		q.recordHeld(Held{Transition: a.Transition, Reason: Overtaken, Since: c.now})
		return
	}
	q.finished.set(a.Row, nil, 0)
	switch replayed := q.taken[a.Key]; {
	case a.Kind == Unwanted, reasonsOfLeaving[a.Kind] != none:
	case replayed != nil && q.Rules.OnEvent && q.isReplay(replayed, a):
		replayed.overtaken = false
	case replayed != nil && !q.Rules.OnEvent:
		// A rewind has brought a parked transition again. It keeps its item, which is the contact's latest once more.
		replayed.overtaken = false
		q.latest[a.Contact] = replayed
	case a.Kind == OtherCause:
		q.fired++
		q.recordHeld(Held{Transition: a.Transition, Reason: Cause, Since: c.now})
	case a.Kind == NoDue:
		q.fired++
		q.recordHeld(Held{Transition: a.Transition, Reason: Failed, Since: c.now})
	default:
		q.fired++
		q.arrived++
		it := &item{Transition: c.locate(a.Transition), order: q.arrived, ready: q.Rules.ReadyAt(&a.Transition), waitsFor: Delay, early: early}
		c.migrate(q, &it.Transition)
		q.add(it)
		c.resumeAttempt(q, it)
		if q.needsContact(it) && c.contactDeleted(&it.Transition) && !c.awaitsMerge(q, it) {
			c.holdBack(q, it, Deleted, 0)
		}
	}
}

// reasonsOfLeaving has the reason for what some kinds of arrivals overtake. It tells more than Overtaken would.
var reasonsOfLeaving = map[ArrivalKind]Reason{
	guardrules.LeftWithoutAddress: NoAddress,
	guardrules.LeftWithoutConsent: NoConsent,
	guardrules.LeftRefusing:       Refusal,
}

// whyOvertaken returns the reason of an item that an arrival of a kind overtakes. The kind speaks of the trigger's channel, so it says
// nothing about a step on another.
func (q *queue) whyOvertaken(it *item, kind ArrivalKind) Reason {
	if q.channelOf(it) != q.Rules.Channel {
		return Overtaken
	}
	return cmp.Or(reasonsOfLeaving[kind], Overtaken)
}

// KindOfLeaving returns the kind of the unwanted arrival of a contact who has left, and whom the channel bars for a reason or for none.
func KindOfLeaving(barred Reason) ArrivalKind {
	for kind, reason := range reasonsOfLeaving {
		if reason == barred {
			return kind
		}
	}
	return Unwanted
}

// overtake notes that an item is no longer its contact's latest. why is the reason, if that holds it back.
func (c applier) overtake(q *queue, it *item, why Reason) {
	delete(q.latest, it.Contact)
	it.overtaken = true
	if q.Rules.Checks() && !it.taken() {
		c.holdBack(q, it, why, 0)
	}
}

// markOvertaken does for some offered items what the arrival of their successors will do later.
func (q *queue) markOvertaken(keys []Key) {
	for _, key := range keys {
		if it := q.taken[key]; it != nil && !it.overtaken {
			it.overtaken = true
			delete(q.latest, it.Contact)
		}
	}
}

// locate sets the row and the number by which contactDeleted tells, now and later, whether a transition's contact still exists.
func (c applier) locate(t Transition) Transition {
	switch row, exists := c.shard.Row(t.Contact); {
	case !exists || row != t.Row && t.Row != AnyRow:
		// The contact is deleted, or its id now belongs to a new contact in another row.
		t.Row = noRow
	case t.Initial || t.Row == AnyRow:
		// Such a transition has no number of its own. It is about the contact who has the id now.
		t.Row = row
		t.Number = c.firstNumber(row)
	}
	return t
}
