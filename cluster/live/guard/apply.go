package guard

import (
	"container/heap"
	"reflect"
	"slices"

	"github.com/musterdb/muster/engine/incremental/transition"
)

// step applies what a sender says.
func (c change) step(s *Step) {
	if s.Open != nil {
		c.open(s)
	}
	q := c.queues[s.Trigger]
	if q == nil || q.sender != s.Sender || s.Number <= q.step {
		return
	}
	q.step = s.Number
	if q.Rules.Channel != "" && s.ChannelKeep > 0 {
		c.channel(q.Rules.Channel).keep = s.ChannelKeep
	}
	for _, key := range s.Settled {
		if it := q.taken[key]; it != nil {
			c.settle(q, it, s.Outcome)
		}
	}
	if s.SetsParked {
		c.setParked(q, s.Parked)
	}
	c.admitAll(q, s)
	c.offer(q, s)
}

// open gives a trigger to a new sender. Nobody knows what has become of the attempts that the last one left unsettled.
func (c change) open(s *Step) {
	q := c.queues[s.Trigger]
	if q == nil && s.Open.Previous == 0 {
		q = newQueue()
		if c.queues == nil {
			c.queues = map[uint64]*queue{}
		}
		c.queues[s.Trigger] = q
	}
	if q == nil || q.sender != s.Open.Previous {
		return
	}
	q.sender = s.Sender
	q.step = 0
	for _, it := range q.takenWhere((*item).offered) {
		it.attempt = &attempt{uncertain: true, at: it.attempt.at, channel: it.attempt.channel}
	}
	if s.Open.Epoch != q.Epoch {
		c.rewind(q)
	}
	revised := !reflect.DeepEqual(s.Open.Settings, q.Settings)
	q.Settings = s.Open.Settings
	if q.Rules.memory() > 0 { // else the mails so far stay, in case the option comes back
		q.mails.keep = q.Rules.memory()
	}
	if revised {
		c.revise(q)
	}
}

// revise applies new settings to what waits.
func (c change) revise(q *queue) {
	for _, it := range slices.SortedFunc(q.all, byArrival) {
		switch {
		case it.parked: // until it is tried again
		case q.omits(it):
			c.giveUp(q, it)
		case q.omitsCause(it):
			c.holdBack(q, it, Cause, 0)
		}
	}
	for _, it := range q.waiting {
		it.ready = q.Rules.ready(&it.Transition)
		it.waitsFor = Delay
	}
	heap.Init(&q.waiting)
}

// rewind gives up what waits. What is parked stays, but transitions that overtake it may be passed over.
func (c change) rewind(q *queue) {
	for _, it := range slices.SortedFunc(q.all, byArrival) {
		if it.parked {
			it.overtaken = true
		} else {
			c.holdBack(q, it, Resumed, 0)
		}
	}
	q.through = 0
	q.page = 0
	q.latest = map[string]*item{}
}

func (c change) setParked(q *queue, keys []Key) {
	parked := make(map[Key]bool, len(keys))
	for _, key := range keys {
		parked[key] = true
	}
	for _, it := range q.takenWhere(func(it *item) bool { return it.parked != parked[it.Key] }) {
		if it.parked {
			c.giveUp(q, it)
			continue
		}
		c.settle(q, it, Refused) // if it is unsettled, it was parked behind another without an attempt
		c.countTowardsRate(q, it)
		it.parked = true
	}
}

func (c change) admitAll(q *queue, s *Step) {
	if s.Page != 0 {
		if s.Page == q.page {
			return
		}
		q.page = s.Page
	}
	for i := range s.Arrivals {
		a := &s.Arrivals[i]
		if s.Page == 0 {
			if a.Number < q.through {
				continue
			}
			q.through = a.Number + 1
		}
		c.admit(q, a)
	}
}

func (c change) admit(q *queue, a *Arrival) {
	if a.Cause == transition.Delete && !a.Entered && a.Row < AnyRow && !c.gone(&a.Transition) { // the ledger was empty at the deletion
		c.deleted.set(a.Row, []uint64{a.Number + 1}, 0)
	}
	if before := q.latest[a.Contact]; before != nil {
		delete(q.latest, a.Contact)
		before.overtaken = true
		if q.Rules.Checks() && !before.taken() {
			c.holdBack(q, before, Overtaken, 0)
		}
	}
	switch replayed := q.taken[a.Key]; {
	case a.Kind == Unwanted:
	case replayed != nil:
		replayed.overtaken = false
		q.latest[a.Contact] = replayed
	case a.Kind == OtherCause:
		q.note(Held{Transition: a.Transition, Reason: Cause, Since: c.now})
	default:
		q.arrived++
		it := &item{Transition: c.locate(a.Transition), order: q.arrived, ready: q.Rules.ready(&a.Transition), waitsFor: Delay}
		heap.Push(&q.waiting, it)
		q.latest[it.Contact] = it
		if q.needsContact(it) && c.gone(&it.Transition) {
			c.holdBack(q, it, Deleted, 0)
		}
	}
}

// locate gives a transition the row and the number by which gone tells, now and later, whether its contact is still there.
func (c change) locate(t Transition) Transition {
	switch row, exists := c.shard.Row(t.Contact); {
	case !exists || row != t.Row && t.Row != AnyRow:
		t.Row = noRow
	case t.Initial || t.Row == AnyRow:
		t.Row = row
		t.Number = c.firstNumber(row)
	}
	return t
}
