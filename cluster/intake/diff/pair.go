package diff

import (
	"cmp"
	"context"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
)

// keyPartitions is into how many parts the entries of a load are split. One part is in memory at a time.
const keyPartitions = 256

// pairing is what a load of events knows while it pairs its held rows with stored events.
type pairing struct {
	victims *spill // by held block: the stored events that its rows replace; nil unless the load replaces
	listing        // of the range that is replaced

	ofGroup    []entry // memory for the stored events of one group
	pairedByID bool
	rough      roughEvidence
	// firstOf has the first row in the file with each verdict for which columns differ.
	firstOf map[verdict]entry
}

func (p *pairing) close() {
	p.victims.close()
	p.listing.close()
}

// pairAll gives each held row its verdict, and each stored event of a range that is replaced.
func (e *events) pairAll(ctx context.Context) error {
	e.firstOf = map[verdict]entry{}
	if e.Options.Replaces() {
		e.victims = newSpill(len(e.held.blocks))
	}
	if !e.Options.replaceRange.Empty() {
		e.claims = newSpill(keyPartitions)
	}
	if err := e.askRest(ctx); err != nil {
		return err
	}
	if err := eachGroup(ctx, e.entries, e.memory, e.pairGroup); err != nil {
		return err
	}
	e.entries.close()
	if e.claims == nil {
		return nil
	}
	return e.pairRange(ctx)
}

// eachGroup calls f with the entries of each contact and at. They come by kind, and those of one kind in the order in which
// they were added. f may reorder them.
func eachGroup(ctx context.Context, s *spill, memory *reserve.Budget, f func(group []entry) error) error {
	var entries, group []entry
	var slots, next []int32 // a hash table of the first entry of each group, and the chains from there
	for number := range s.partitions {
		n := s.partitions[number].entries
		if n == 0 {
			continue
		}
		// One contact may have nearly all entries at one instant, so a group may be as large as the partition.
		needed := n * (2*entryMemory + 5*4)
		if err := cmp.Or(ctx.Err(), memory.Take(needed)); err != nil {
			return err
		}
		var err error
		if entries, err = s.read(entries[:0], number); err != nil {
			return err
		}

		const none = -1
		size := 2 << bits.Len(uint(n))
		slots = slices.Grow(slots[:0], size)[:size]
		next = slices.Grow(next[:0], n)[:n]
		for i := range slots {
			slots[i] = none
		}
		for i := n - 1; i >= 0; i-- { // backwards, so that each chain runs forwards
			e := &entries[i]
			hash := e.hash()
			at := int(hash^hash>>29) & (size - 1)
			for slots[at] != none && (entries[slots[at]].contact != e.contact || entries[slots[at]].at != e.at) {
				at = (at + 1) & (size - 1)
			}
			next[i] = slots[at]
			slots[at] = int32(i)
		}

		for _, first := range slots {
			if first == none {
				continue
			}
			if next[first] == none { // as most are
				if err := f(entries[first : first+1 : first+1]); err != nil {
					return err
				}
				continue
			}
			group = group[:0]
			for i := first; i != none; i = next[i] {
				group = append(group, entries[i])
			}
			slices.SortStableFunc(group, func(a, b entry) int { return cmp.Compare(a.kind, b.kind) })
			if err := f(group); err != nil {
				return err
			}
		}
		memory.Give(needed)
	}
	return nil
}

// splitGroup parts the entries of a group by their kind.
func splitGroup(group []entry) (stored, rows []entry) {
	n := 0
	for n < len(group) && group[n].kind == storedEvent {
		n++
	}
	return group[:n], group[n:]
}

// A rule says which rows and stored events are counterparts.
type rule struct {
	verdict verdict
	values  values
	// The times must be equal after that of the row, or of the stored event, is cut to a multiple of so many ms.
	// 0 for both takes any time.
	rowUnit, storedUnit int64
}

// values says what a rule asks of them.
type values int

const (
	equalValues   values = iota
	nearestValues        // no other stored event is more similar to the row
	anyValues
)

func (r rule) rough() bool { return r.rowUnit != r.storedUnit }

const second = 1000

// The rules in the order in which they are applied. Each pairs what those before it have left.
var (
	exactRule = rule{alreadyIn, equalValues, 1, 1}

	// A file that a spreadsheet has saved has lost its seconds. It may come before the original or after it.
	roughRules = []rule{
		{roughlyIn, equalValues, 1, second}, {roughlyIn, equalValues, 1, match.Minute}, {roughlyIn, equalValues, second, 1}, {roughlyIn, equalValues, match.Minute, 1},
	}
	rulesByMinute = slices.Concat([]rule{exactRule, {differs, nearestValues, 1, 1}, {differs, anyValues, 1, 1}}, roughRules, []rule{
		{roughlyDiffers, anyValues, 1, second}, {roughlyDiffers, anyValues, 1, match.Minute}, {roughlyDiffers, anyValues, second, 1}, {roughlyDiffers, anyValues, match.Minute, 1},
	})
	rulesByID = []rule{exactRule, {differs, anyValues, 0, 0}}
)

// pairGroup pairs the rows of one contact and minute, or of one id, with their stored events.
func (e *events) pairGroup(group []entry) (err error) {
	if !slices.ContainsFunc(group, func(row entry) bool { return !row.twin || row.answer != group[0].answer }) {
		for i := range group { // each row has a twin of its own
			if err := e.pair(alreadyIn, &group[i], &group[i], len(group)); err != nil {
				return err
			}
		}
		return nil
	}
	stored, rows := e.storedAndRows(group)
	byID, storedAtFirst := rows[0].kind == rowByID, len(stored)
	rules := rulesByMinute
	if byID {
		rules = rulesByID
	}
	for _, r := range rules {
		if len(rows) == 0 || len(stored) == 0 {
			break
		}
		if r.rough() && e.Options.replaceRange.Has(rows[0].time) {
			break // the range is to have the file's own times
		}
		rows, stored, err = r.apply(rows, stored, func(row, event *entry) error { return e.pair(r.verdict, row, event, storedAtFirst) })
		if err != nil {
			return err
		}
	}

	// A contact has one event with each id: the stored one, or else that of the first row.
	if byID {
		if storedAtFirst == 0 {
			rows = rows[1:]
		}
		for _, row := range rows {
			*e.held.verdict(row.place) |= repeatsID
		}
	}
	return nil
}

// storedAndRows parts a group. It takes the stored events from the first answer that has them, twins included.
func (p *pairing) storedAndRows(group []entry) (stored, rows []entry) {
	_, rows = splitGroup(group)
	p.ofGroup = p.ofGroup[:0]
	for _, e := range group {
		if e.answer == rows[0].answer && (e.kind == storedEvent || e.twin) {
			p.ofGroup = append(p.ofGroup, e)
		}
	}
	return p.ofGroup, rows
}

// apply calls pair with the counterparts by a rule, and returns the entries that are left. Of several rows that could have the
// same counterpart the most similar gets it, and of those the first in the file.
func (r rule) apply(rows, stored []entry, pair func(row, event *entry) error) (rowsLeft, storedLeft []entry, err error) {
	compare := func(a *entry, aUnit int64, b *entry, bUnit int64) int {
		order := 0
		if aUnit > 0 {
			order = cmp.Compare(a.time-a.time%aUnit, b.time-b.time%bUnit)
		}
		if order == 0 && r.values == equalValues {
			order = cmp.Compare(a.distance, b.distance) // stored events have distance 0
		}
		if order == 0 && r.values != anyValues {
			order = cmp.Compare(a.class, b.class)
		}
		return order
	}
	slices.SortFunc(rows, func(a, b entry) int {
		return cmp.Or(compare(&a, r.rowUnit, &b, r.rowUnit), cmp.Compare(a.distance, b.distance), cmp.Compare(a.place, b.place))
	})
	slices.SortStableFunc(stored, func(a, b entry) int { return compare(&a, r.storedUnit, &b, r.storedUnit) })

	rowsLeft, storedLeft = rows[:0], stored[:0]
	for len(rows) > 0 && len(stored) > 0 {
		switch order := compare(&rows[0], r.rowUnit, &stored[0], r.storedUnit); {
		case order < 0:
			rowsLeft = append(rowsLeft, rows[0])
			rows = rows[1:]
		case order > 0:
			storedLeft = append(storedLeft, stored[0])
			stored = stored[1:]
		default:
			if err := pair(&rows[0], &stored[0]); err != nil {
				return nil, nil, err
			}
			rows, stored = rows[1:], stored[1:]
		}
	}
	return append(rowsLeft, rows...), append(storedLeft, stored...), nil
}

// pair records that a row has a counterpart. sharing is how many stored events its group has.
func (e *events) pair(v verdict, row, event *entry, sharing int) error {
	byID, inRange := row.kind == rowByID, e.Options.replaceRange
	e.pairedByID = e.pairedByID || byID
	if v == differs && (byID && e.Options.replaceByID || inRange.Has(row.time) || inRange.Has(event.time)) {
		if byID && sharing > 1 {
			return e.ambiguousID(row, sharing)
		}
		v = replaces
		if err := e.victims.add(row.place.block(), &entry{place: row.place, time: event.time, class: event.class}); err != nil {
			return err
		}
	}
	*e.held.verdict(row.place) |= v

	if v == roughlyIn || v == roughlyDiffers {
		e.rough.add(row, event)
	}
	if v == differs || v == roughlyDiffers {
		if first, ok := e.firstOf[v]; !ok || row.place < first.place {
			e.firstOf[v] = *row
		}
	}
	if inRange.Has(event.time) {
		return e.claim(event)
	}
	return nil
}

// ambiguousID refuses to replace one of several events with the same id, such as the lines of an order. A shard would drop the
// replacement for the others' sake.
func (e *events) ambiguousID(row *entry, sharing int) error {
	line, err := e.held.line(row.place)
	if err != nil {
		return err
	}
	target := phrase.Name(e.Stmt.Target.Name)
	return diag.New(diag.Conflict, diag.Span{}, "line %d is to replace an event, but %d stored events of its contact have its id; nothing was changed", line, sharing).
		WithHint("the ID of %s does not tell its events apart: take it away with ALTER EVENT %[1]s DROP ID %s, and replace a range of time", target, phrase.Name(e.idName))
}
