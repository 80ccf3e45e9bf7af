package guard

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// Events go to another contact in a merge, or one by one. Those that still wait for a trigger must then wait for that contact: a
// visitor's cart is not forgotten at the login. They keep their keys and their due instants. Each step may be repeated.
//
//  1. A merge retires the source. From then on its events are neither sent nor held back.
//  2. WaitingOf says which events the trigger has read. A Departure brings the others, and marks all as leaving.
//  3. InheritEvents gives them to the target. That comes before the events themselves are copied, and an operation keeps them
//     waiting until then.
//  4. The source discards its own once it has lost the events.
//
// Without Settings.Identity there is no Departure, and the target inherits what WaitingOf lists.

// retiredMark follows the number in Ledger.deleted while a row's contact is the source of a merge, and is not deleted yet.
const retiredMark = valueMask

// Waiting is what one trigger has of a contact's events in a ledger.
type Waiting struct {
	// Events are in the order of their arrival. Those that are parked or may have reached the receiver are left out.
	Events   []Transition
	Pending  int  // with those that are left out
	Identity bool // see Settings

	nextNumber uint64
	early      numberSet
}

// Unread says that the event with a number of the feed had not arrived.
func (w *Waiting) Unread(number uint64) bool { return number >= w.nextNumber && !w.early.has(number) }

// WaitingOf returns the events of a contact that wait for a trigger.
func (l *Ledger) WaitingOf(trigger uint64, id string, row uint32) (w Waiting) {
	l.mu.Lock()
	defer l.mu.Unlock()
	q := l.queues[trigger]
	if q == nil {
		return w
	}
	w.Identity = q.Identity
	for _, it := range q.itemsOf(id, row) {
		w.Pending++
		if it.attempt == nil && !it.parked {
			w.Events = append(w.Events, it.Transition)
		}
	}
	w.nextNumber = q.nextNumber
	w.early = maps.Clone(q.early)
	return w
}

// itemsOf returns the items of a contact that can go to another, in the order of their arrival.
func (q *queue) itemsOf(id string, row uint32) (found []*item) {
	candidates := q.all
	if !q.Rules.OnEvent {
		candidates = func(yield func(*item) bool) {
			if it := q.latest[id]; it != nil && (it.leaving || q.followsMerges()) {
				yield(it)
			}
		}
	}
	for it := range candidates {
		// An attempt that was recorded for a merge is disowned, and its item still has to be sent.
		if (it.Row == row || q.Identity && it.Row == noRow) && it.Contact == id {
			found = append(found, it)
		}
	}
	slices.SortFunc(found, byArrival)
	return found
}

// Departure says that events of a contact are about to go to another. It needs Settings.Identity. Its fields travel between nodes.
type Departure struct {
	Trigger uint64
	Contact string
	All     bool      // all events go, as in a merge
	Serials []uint64  // or else these
	Unread  []Arrival // those among them that the trigger has not read yet
}

// Includes says whether an event of the contact goes.
func (d *Departure) Includes(t *Transition) bool {
	return d.All || slices.Contains(d.Serials, serialOf(t))
}

// leave marks the items of a departure as leaving, except those that are in a request. It discards the contact's items that have left.
func (c applier) leave(d *Departure) {
	q := c.queues[d.Trigger]
	row, exists := c.shard.Row(d.Contact)
	if q == nil || !q.Identity || !exists {
		return
	}
	c.admitAll(q, &Step{Arrivals: d.Unread, Early: true})
	for _, it := range q.itemsOf(d.Contact, row) {
		if c.hasLeft(q, it) {
			c.discard(q, it)
			continue
		}
		if !d.Includes(&it.Transition) || it.offered() {
			continue
		}
		it.leaving = true
		if it.parked && q.Rules.OnEvent { // the sender takes it out of the catalog
			c.shard.WakeSender(q.Segment, Transition{Contact: d.Contact, Row: row, Event: it.Event})
		}
		if it.taken() {
			c.countTowardsRate(q, it)
			q.requeue(it)
		}
	}
}

// hasLeft says that the event of an item has gone to another contact by itself. Those of a merge go when their contact is deleted.
func (c applier) hasLeft(q *queue, it *item) bool {
	return it.leaving && q.Rules.OnEvent && !c.awaitsMerge(q, it) && !c.isStored(q, it)
}

// Leaving returns the events that a departure has marked, in the order of their arrival, and whether it has had to leave some out.
func (l *Ledger) Leaving(d *Departure, row uint32) (events []Transition, incomplete bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	q := l.queues[d.Trigger]
	if q == nil {
		return nil, false
	}
	for _, it := range q.itemsOf(d.Contact, row) {
		switch {
		case !d.Includes(&it.Transition):
		case it.leaving:
			events = append(events, it.Transition)
		default:
			incomplete = true
		}
	}
	return events, incomplete
}

// markRetired makes a row's transitions so far those of a deleted contact. It keeps them waiting only if some trigger follows merges,
// since the logs from before that rule must replay without such a mark.
func (c applier) markRetired(row uint32) {
	marks := []uint64{c.shard.NextNumber()}
	for _, q := range c.queues {
		if q.followsMerges() {
			marks = append(marks, retiredMark)
			break
		}
	}
	c.deleted.set(row, marks, 0)
}

func (l *Ledger) isRetired(row uint32) bool {
	page, from, to := l.deleted.span(row)
	return from < to && page[to-1]&valueMask == retiredMark
}

// awaitsMerge says that an item may follow its contact, who is being merged into another.
func (c applier) awaitsMerge(q *queue, it *item) bool {
	if !q.followsMerges() || it.overtaken && !q.Rules.OnEvent {
		return false
	}
	if q.Identity && it.Row == noRow { // see itemsOf
		row, exists := c.shard.Row(it.Contact)
		return exists && c.isRetired(row)
	}
	return it.Row != noRow && c.isRetired(it.Row) && c.contactDeleted(&it.Transition)
}

// inheritEvents has events that waited for another contact wait for the one with an id.
func (c applier) inheritEvents(id string, trigger uint64, events []Transition) {
	q := c.queues[trigger]
	row, exists := c.shard.Row(id)
	if q == nil || !exists {
		return
	}
	type mail struct {
		key    Key
		serial uint64
	}
	// The command may be applied twice.
	has := map[mail]bool{}
	for _, it := range q.itemsOf(id, row) {
		if c.hasLeft(q, it) { // its event may be coming back
			c.discard(q, it)
			continue
		}
		has[mail{it.Key, serialOf(&it.Transition)}] = !c.contactDeleted(&it.Transition) || q.Identity && c.awaitsMerge(q, it)
	}
	var last *item
	for _, t := range events {
		if has[mail{t.Key, serialOf(&t)}] || c.hasTakenOver(q, row, &t) {
			continue
		}
		has[mail{t.Key, serialOf(&t)}] = true
		t.Contact = id
		t.Row = AnyRow
		t = c.locate(t)
		q.forgetMissing(&t)
		// The target keeps its own event with that id, and a repeat fires nothing.
		if c.shard.Repeats(row, q.Segment, t.Event) {
			q.recordHeld(Held{Transition: t, Reason: Deleted, Since: c.now})
			continue
		}
		if c.yieldsToOwnFlow(q, &t) {
			continue
		}
		q.arrived++
		last = &item{Transition: t, order: q.arrived, ready: q.Rules.ReadyAt(&t), waitsFor: Delay}
		q.add(last)
	}
	if last != nil {
		c.shard.WakeSender(q.Segment, last.Transition)
	}
}

// yieldsToOwnFlow leaves a contact one flow under once. It holds back whichever is behind, and says whether that is the inherited step.
func (c applier) yieldsToOwnFlow(q *queue, t *Transition) bool {
	if !q.FollowsMerges || !q.Rules.Once || t.Step == 0 {
		return false
	}
	if q.hasHeldBack(t) {
		return true
	}
	for _, own := range q.itemsOf(t.Contact, t.Row) {
		switch {
		case own.Step == 0, own.leaving, c.contactDeleted(&own.Transition):
		case own.Step >= t.Step, own.taken():
			q.recordHeld(Held{Transition: *t, Reason: Once, Since: c.now})
			return true
		default:
			c.holdBack(q, own, Once, 0)
		}
	}
	return false
}

// hasHeldBack says that an earlier pass of a merge has ended an inherited transition.
func (q *queue) hasHeldBack(t *Transition) bool {
	return slices.ContainsFunc(q.recentHeld, func(h Held) bool { return h.Key == t.Key && h.Contact == t.Contact })
}

// hasTakenOver says that a row has an event already, and so has had its item.
func (c applier) hasTakenOver(q *queue, row uint32, t *Transition) bool {
	if serialOf(t) == 0 {
		return c.shard.Repeats(row, q.Segment, t.Event)
	}
	return c.shard.HasEvent(row, q.Segment, t.Event)
}

// forgetMissing takes back that an inherited event was held back as deleted, so that a merge which is repeated counts it once. The
// event may only have been missing because the merge had stopped for longer than its operation lasts.
func (q *queue) forgetMissing(t *Transition) {
	missing := q.asHeld(*t)
	i := slices.IndexFunc(q.recentHeld, func(h Held) bool { return h.Reason == Deleted && h.Transition == missing })
	if q.Identity && i >= 0 {
		q.recentHeld = slices.Delete(q.recentHeld, i, i+1)
		q.held[Deleted]--
	}
}

// discardInherited removes the waiting items of a merge's source that is being deleted. Those that the target has inherited
// do not count as held back.
func (c applier) discardInherited(id string, row uint32) {
	if !c.isRetired(row) {
		return
	}
	for _, q := range c.queues {
		for _, it := range q.itemsOf(id, row) {
			switch {
			case it.taken():
			case it.leaving || !q.Identity:
				c.discard(q, it)
			default:
				c.holdBack(q, it, Deleted, 0)
			}
		}
	}
}

// eventShard is the part of Shard that triggers on events need. feed is a schema.EventID.FeedID.
type eventShard interface {
	// HasEvent says whether a row has the event with the serial of a reference.
	HasEvent(row uint32, feed schema.SegmentID, ref string) bool
	// Migrated gives the serial of a reference that was just migrated to its event, before the command ends.
	Migrated(feed schema.SegmentID, t *Transition)
	// Repeats says that a row has an event with the id of a reference, and that no second one would be stored.
	Repeats(row uint32, feed schema.SegmentID, ref string) bool
	// WakeSender adds an event to the feed that no trigger sends. A sender reads a ledger again only when it has news for it.
	WakeSender(feed schema.SegmentID, t Transition)
}
