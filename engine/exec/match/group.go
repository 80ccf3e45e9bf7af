package match

import (
	"cmp"
	"math"
	"slices"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// These keep a contact with thousands of events at one instant from costing the square of that.
const (
	// smallGroup is up to how many events of a group an equal one is sought one by one, and how many may be twins.
	smallGroup = 32
	// nearestAmong is among how many the most similar one is sought. The longest invoices have about a thousand lines.
	nearestAmong = 2048
)

// eventGroup is the stored events of one key. A place is an index in events.
type eventGroup struct {
	*matcher
	events     []int32  // hits
	identified bool     // they were found by an id or a key
	classes    []uint64 // by place; see Candidates
	isTwin     [smallGroup]bool
	byDigest   map[uint64]int // the place of the first event with these values; nil of a small group
	unequal    []int32        // memory for the rows that equal no event
}

// reset begins the group of some hits.
func (g *eventGroup) reset(hits []int32, identified bool) {
	*g = eventGroup{matcher: g.matcher, events: hits, identified: identified, classes: g.classes[:0], unequal: g.unequal[:0]}
	// The numbers of classes must be the same in each call, however the blocks were split or merged in between.
	if len(hits) > 1 {
		slices.SortStableFunc(hits, func(a, b int32) int { return cmp.Compare(g.timeOf(a), g.timeOf(b)) })
	}
	if len(hits) > smallGroup {
		g.byDigest = make(map[uint64]int, len(hits))
		for place, h := range slices.Backward(hits) {
			g.byDigest[g.stored.digest(int(h))] = place
		}
	}
	for place, h := range hits {
		switch {
		case g.hashes != nil:
			g.classes = append(g.classes, g.hashes[h])
		case place == 0:
			g.classes = append(g.classes, 0)
		default:
			first, _ := g.firstEqual(&g.stored, h)
			g.classes = append(g.classes, uint64(first))
		}
	}
}

// answerRows adds the group and its rows to the answer.
func (g *eventGroup) answerRows(rows []int32) {
	out, details := &g.answer.Candidates, &g.answer.Details
	// Equal rows come first, so that the others seek among the events that are left.
	for _, row := range rows {
		place, isEqual := g.firstEqual(&g.rows, row)
		if !isEqual {
			g.unequal = append(g.unequal, row)
			continue
		}
		out.Twin[row] = g.takeTwin(row, place)
		g.assign(row, place)
	}
	for _, row := range g.unequal {
		if place, found := g.nearest(row); found {
			g.noteDifference(row, g.events[place])
			g.assign(row, place)
		}
	}
	for place, h := range g.events {
		if place >= smallGroup || !g.isTwin[place] {
			out.Times = append(out.Times, g.timeOf(h))
			out.Classes = append(out.Classes, g.classes[place])
			details.Unlabelled = append(details.Unlabelled, g.unlabelled[h])
		}
	}
	out.ByID = append(out.ByID, g.identified)
	out.Ends = append(out.Ends, int32(len(out.Times)))
}

// assign gives a row its group, and the class of the event at a place.
func (g *eventGroup) assign(row int32, place int) {
	out := &g.answer.Candidates
	out.Group[row] = int32(len(out.Ends))
	out.Class[row] = g.classes[place]
	if g.shows && row == 0 {
		g.show(g.hits[g.events[place]])
	}
}

func (g *eventGroup) show(event hit) {
	var memory tile.PropReader
	g.answer.Shown = make([]schema.Value, len(g.spec.Columns))
	for c, col := range g.spec.Columns {
		if values := g.property(g.event, event.block, col.ID, &memory); values != nil {
			g.answer.Shown[c] = values.Value(int(event.index)).Clone() // a text lies in the shard's memory
		}
	}
}

// firstEqual returns the place of the first event that has the values of element i of a table.
func (g *eventGroup) firstEqual(table *cellTable, i int32) (place int, ok bool) {
	if g.byDigest != nil {
		place, ok = g.byDigest[table.digest(int(i))]
		return place, ok
	}
	cells := table.of(int(i))
	place = slices.IndexFunc(g.events, func(h int32) bool { return slices.Equal(g.stored.of(int(h)), cells) })
	return place, place >= 0
}

// takeTwin looks among the first events of the group for one at a row's instant that is no twin yet. first is the place of the
// first event with the row's values.
func (g *eventGroup) takeTwin(row int32, first int) bool {
	for place, h := range g.events[:min(len(g.events), smallGroup)] {
		if !g.isTwin[place] && g.classes[place] == g.classes[first] && g.timeOf(h) == g.timeOfRow[row] {
			g.isTwin[place] = true
			g.hasEqual[h] = true
			return true
		}
	}
	if g.timeOf(g.events[first]) == g.timeOfRow[row] {
		g.hasEqual[g.events[first]] = true
	}
	return false
}

// What makes an event a worse counterpart than any other that only differs in more columns.
const (
	otherInstantCost = 2 * (math.MaxUint8 + 1)
	hasEqualCost     = 2 * otherInstantCost
)

// nearest returns the place of the event that is most similar to a row, among the first of the group. Of equally similar ones it
// prefers one that no row before has taken: an export with a row number differs from all its events, and its rows are told
// apart by their other values. Nothing is found if all events have another event id than the row.
func (g *eventGroup) nearest(row int32) (place int, found bool) {
	cells, best := g.rows.of(int(row)), math.MaxInt
	for at, h := range g.events[:min(len(g.events), nearestAmong)] {
		stored := g.stored.of(int(h))
		if g.haveOtherIDs(cells, stored) {
			continue
		}
		differing := distance(cells, stored)
		cost := 2 * int(differing)
		if taken := g.takenAt[h]; taken > 0 && taken <= differing {
			cost++
		}
		if g.timeOf(h) != g.timeOfRow[row] {
			cost += otherInstantCost
		}
		if g.hasEqual[h] {
			cost += hasEqualCost
		}
		if cost < best {
			best, place = cost, at
		}
	}
	return place, best < math.MaxInt
}

func (g *eventGroup) haveOtherIDs(row, stored []uint64) bool {
	id := len(g.spec.Columns)
	return g.spec.CompareIDs && !g.identified && row[id] != nullCell && stored[id] != nullCell && row[id] != stored[id]
}

// distance counts the cells that differ, up to 255.
func distance(row, stored []uint64) uint8 {
	differing := 0
	for c := range row {
		if row[c] != stored[c] {
			differing++
		}
	}
	return uint8(min(differing, math.MaxUint8))
}

// noteDifference says in the answer how a row differs from its most similar event.
func (g *eventGroup) noteDifference(row, h int32) {
	out, details := &g.answer.Candidates, &g.answer.Details
	if details.Differing == nil {
		details.Differing = make([]ColumnSet, len(out.Group))
		details.Added = make([]ColumnSet, len(out.Group))
	}
	cells, stored := g.rows.of(int(row)), g.stored.of(int(h))
	for c := range slices.Backward(cells) {
		if cells[c] == stored[c] {
			continue
		}
		out.Column[row] = uint16(c)
		details.Differing[row] |= SetOf(c)
		if stored[c] == nullCell {
			details.Added[row] |= SetOf(c)
		}
	}
	out.Distance[row] = distance(cells, stored)
	if g.takenAt[h] == 0 || out.Distance[row] < g.takenAt[h] {
		g.takenAt[h] = out.Distance[row]
	}
}
