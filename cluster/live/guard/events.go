package guard

import (
	"maps"

	"github.com/musterdb/muster/cluster/live/eventref"
)

// A trigger on events differs from one on a segment in three things:
//
//   - Its items do not overtake each other. Each is sent if the trigger's condition holds for it.
//   - The ledger cannot evaluate that condition. So Take only nominates items: they are taken, but not offered, and count as no mail.
//     The sender evaluates the condition, and names each in Retry, Unmet or Missing. It does so again before every further attempt.
//   - Events are due in another order than the feed's. While memory is short, the sender reads ahead of its position and lets only
//     those arrive that are due. The ledger notes their numbers, and drops them when they arrive again in their turn.

// nominate takes a waiting item if only the condition and its contact's mails could still keep it, and says whether it did.
func (o *offerRound) nominate(q *queue, it *item) bool {
	holder := q.taken[it.Key]
	if holder != nil && !q.Identity || o.hasLeft(q, it) {
		o.discard(q, it)
		return false
	}
	if !o.awaitsCondition(q, it) {
		return o.examine(q, it) // which defers it or holds it back
	}
	q.detach(it)
	// Keys are made of the events' ids, and an id comes again after its event was deleted. Only one item with a key can be taken.
	switch {
	case holder == nil:
	case !holder.parked: // the sender judges that one first
		o.deferred = append(o.deferred, it)
		return false
	case !q.Rules.OnEvent || o.isStored(q, holder):
		it.ready = o.now + outcomeWait
		it.waitsFor = Turn
		o.deferred = append(o.deferred, it)
		return false
	default:
		o.holdBack(q, holder, Deleted, 0)
	}
	q.taken[it.Key] = it
	return true
}

// awaitsCondition says whether the fate of a waiting item depends on the trigger's condition now.
func (c applier) awaitsCondition(q *queue, it *item) bool {
	reason, _ := c.decideByState(q, it)
	if reason == Resumed {
		_, mayCount := c.lostMailAt(q, it)
		return mayCount
	}
	return reason == none
}

// isStored says whether the contact of an item has its event.
func (c applier) isStored(q *queue, it *item) bool {
	row, exists := c.shard.Row(it.Contact)
	return exists && c.shard.HasEvent(row, q.Segment, it.Event)
}

// isReplay says whether an event that arrives with the key of a taken item is that item's, and not a later one with its id.
func (q *queue) isReplay(it *item, a *Arrival) bool {
	return !q.Identity || it.Event == a.Event || it.Number == a.Number && it.At == a.At
}

// migrate gives a serial to a reference from before Settings.Identity, and to its event.
func (c applier) migrate(q *queue, t *Transition) {
	if !q.Identity || t.Event == "" || serialOf(t) != 0 {
		return
	}
	t.Event = string(eventref.Ref(t.Event).Migrated(t.Contact))
	if row, exists := c.shard.Row(t.Contact); exists && row == t.Row {
		c.shard.Migrated(q.Segment, t)
	}
}

func serialOf(t *Transition) uint64 { return eventref.Ref(t.Event).Serial() }

// nominated returns the items whose condition the sender must evaluate before they can be offered.
func (q *queue) nominated() (all []Transition) {
	if !q.nominates() {
		return nil
	}
	for _, it := range q.takenWhere(func(it *item) bool { return !it.parked }) {
		all = append(all, it.Transition)
	}
	return all
}

// reject holds back taken items that the sender has found unfit.
func (c applier) reject(q *queue, keys []Key, why Reason) {
	for _, key := range keys {
		it := q.taken[key]
		if it == nil {
			continue
		}
		if why == HeldOut && it.attempt != nil && !it.attempt.uncertain {
			c.recordHeldOut(q, it, it.attempt.values)
		}
		c.settle(q, it, Refused) // an offer that is still open was never posted
		switch {
		case !q.Identity:
			c.holdBack(q, it, why, 0)
		case it.parked && why == Deleted && c.isStored(q, it):
			// The sender has the catalog's reference, which is older than the item's.
			q.requeue(it)
		case c.skips(q, it):
			c.holdBack(q, it, Resumed, 0)
		default:
			c.holdBack(q, it, why, 0)
		}
	}
}

// numberSet is a set of numbers of the feed. Its values are the bits of the 64 numbers from 64 times the key on.
type numberSet map[uint64]uint64

func (s numberSet) has(number uint64) bool { return s[number/64]>>(number%64)&1 != 0 }

// isNew says whether the arrival with a number has not come before, and notes that it has come now.
func (q *queue) isNew(number uint64, early bool) bool {
	if number < q.nextNumber {
		return false
	}
	known := q.early.has(number)
	if !early {
		q.nextNumber = number + 1
		return !known
	}
	if q.early == nil {
		q.early = numberSet{}
	}
	q.early[number/64] |= 1 << (number % 64)
	return !known
}

// forgetPassed forgets the early arrivals that nextNumber has passed.
func (q *queue) forgetPassed() {
	maps.DeleteFunc(q.early, func(word, _ uint64) bool { return word < q.nextNumber/64 })
}
