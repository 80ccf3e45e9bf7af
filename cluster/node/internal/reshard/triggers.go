package reshard

import (
	"cmp"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/guardrules"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/live/watch"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Trigger is a trigger of the new base, which still has the position that it had in the old one.
type Trigger struct {
	*catalog.Trigger
	OldID uint64
}

// reader follows one trigger while the feeds are renumbered.
type reader struct {
	Trigger
	position watch.Position // in the old base
	saved    cut            // at the position
	arrived  cut            // behind what the ledgers have, which may be further on
	// expired says that there is no exact way on. The new position is then one that RESUME refuses.
	expired bool
}

// cut divides the transitions of a segment into those that were read and the rest. It has the number of the first unread one in each
// source and in each target. The latter is 0 until one is found.
type cut struct{ sources, targets [schema.Groups]uint64 }

// note takes the transitions of the segment in their new order. It returns false if a read one follows an unread one.
func (c *cut) note(via *route, old, number uint64) bool {
	firstUnread := &c.targets[via.to.index]
	if old < c.sources[via.from.index] {
		return *firstUnread == 0
	}
	*firstUnread = cmp.Or(*firstUnread, number)
	return true
}

func (c *cut) numberIn(t *target) uint64 { return cmp.Or(c.targets[t.index], t.nextNumber) }

func (c *Copy) readersOf(triggers []Trigger) (readers []*reader, _ error) {
	for _, t := range triggers {
		position, err := watch.ParsePosition(t.Position)
		if err != nil {
			return nil, err
		}
		// A listing goes by shard and row, and each ledger has had its share of a page or not.
		hasPage := t.Guarding != nil && len(t.Outbox) > 0
		if position.Listing() && c.From.Options.Spread != c.To.Options.Spread || hasPage && c.merges() {
			return nil, NeedsSameSpread("the trigger %s was listing its members", phrase.Name(t.Name))
		}
		r := &reader{Trigger: t, position: position}
		for _, s := range c.sources {
			number, reached := position.NumberIn(s.index)
			r.expired = r.expired || reached && number < s.live.Feed().First(t.Segment)
			r.saved.sources[s.index] = number
			r.arrived.sources[s.index] = max(number, s.live.Guards().NextNumber(t.OldID))
		}
		readers = append(readers, r)
	}
	return readers, nil
}

// note takes a transition of the trigger's segment, with its old row and its two numbers.
func (r *reader) note(via *route, row uint32, old, number uint64) error {
	inOrder := r.saved.note(via, old, number) && r.arrived.note(via, old, number)
	if !inOrder && !r.expired {
		return NeedsSameSpread("the trigger %s was catching up", phrase.Name(r.Name))
	}
	// A listing tells by the row whether a transition is of a member that it has sent, and a deleted contact loses its place among the rows.
	if old >= r.saved.sources[via.from.index] && r.position.HasJustListed(via.from.index, row, r.Segment) {
		_, exists := via.Row(row)
		r.expired = r.expired || !exists
	}
	return nil
}

// translate changes all in a trigger that has rows or numbers.
func (c *Copy) translate(r *reader) {
	var numbers []uint64
	rank := func(uint32) (uint32, bool) { return 0, false }
	for _, t := range c.targets {
		if _, reached := r.position.NumberIn(t.index); r.position.Listing() && !reached {
			break
		}
		numbers = append(numbers, r.saved.numberIn(t))
		if len(t.routes) > 0 {
			rank = t.routes[0].rank
		}
	}
	if r.expired {
		clear(numbers)
	}
	r.Position = r.position.Imported(c.To.Base, numbers, rank).String()
	r.SkipEnds = c.skipEndsOf(r)
	for i := range r.Outbox {
		c.translateArrival(&r.Outbox[i])
	}
}

func (c *Copy) skipEndsOf(r *reader) []guardrules.SkipEnd {
	if len(r.SkipEnds) == 0 {
		return nil
	}
	ends := make([]guardrules.SkipEnd, len(c.targets))
	for _, s := range c.sources {
		for _, via := range s.routes {
			number, _ := via.Number(uint64(r.SkipEnd(s.index)) - 1)
			ends[via.to.index] = max(ends[via.to.index], guardrules.SkipEnd(number+1))
		}
	}
	return ends
}

func (c *Copy) translateArrival(tr *catalog.Transition) {
	if !tr.Guarded {
		return
	}
	for _, s := range c.sources {
		if s.index == change.GroupOf([]byte(tr.Contact), c.From.Options.Spread) {
			via := s.routes[s.routeOfID([]byte(tr.Contact))]
			tr.Arrival.Row = via.rowOfRecord(tr.Arrival.Row)
			tr.Arrival.Number, _ = via.Number(tr.Arrival.Number)
		}
	}
}

// mappedTo is called after translate.
func (r *reader) mappedTo(t *target) guard.MappedTrigger {
	return guard.MappedTrigger{
		ID:         r.ID,
		NextNumber: r.arrived.numberIn(t),
		SkipEnd:    r.SkipEnd(t.index),
		OldPage:    guard.PageAt(r.position.String(), r.Rewound),
		NewPage:    guard.PageAt(r.Position, r.Rewound),
	}
}
