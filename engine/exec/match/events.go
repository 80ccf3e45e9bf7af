package match

import (
	"cmp"
	"math"
	"slices"

	"github.com/musterdb/muster/storage/change"
)

// Candidates are the stored events that some rows may be. Rows of one contact with the same id, or in the same minute,
// share a group of them.
type Candidates struct {
	// These have an element for each row.
	Group []int32 // the index of its group; NoGroup if nothing is stored that it may be
	// Twin says that an event of its group has its instant and its values, and is no other row's twin. Such an event is left
	// out of Times and Classes, for the row tells both. So the answer to rows that are all stored has no events.
	Twin     []bool
	Distance []uint8  // in how many columns it differs from the most similar event of its group, 255 at most
	Column   []uint16 // the first of these columns
	Class    []uint64 // the class of that event

	// These have an element for each group.
	ByID []bool  // its events were found by their id, not by their minute
	Ends []int32 // its events end here, and begin where those of the group before end

	// These have an element for each stored event.
	Times []int64 // ms
	// Classes are the same for the events of a group that have the same values. With Spec.Hashes they are content hashes.
	// Otherwise they are numbers within the group, which tell nothing of the values.
	Classes []uint64
}

// NoGroup is the group of a row without candidates.
const NoGroup = -1

// Events returns the range of a group's events in Times and Classes.
func (c *Candidates) Events(group int32) (from, to int32) {
	if group > 0 {
		from = c.Ends[group-1]
	}
	return from, c.Ends[group]
}

// NoCandidates returns the candidates of so many rows if nothing is stored.
func NoCandidates(rows int) Candidates {
	return Candidates{
		Group: slices.Repeat([]int32{NoGroup}, rows), Twin: make([]bool, rows),
		Distance: make([]uint8, rows), Column: make([]uint16, rows), Class: make([]uint64, rows),
	}
}

// Insert adds what one shard has found. rows has the number in c of each of the shard's rows.
func (c *Candidates) Insert(shard *Candidates, rows []uint32) {
	groupsBefore, eventsBefore := int32(len(c.Ends)), int32(len(c.Times))
	for i, group := range shard.Group {
		if group == NoGroup {
			continue
		}
		row := rows[i]
		c.Group[row] = groupsBefore + group
		c.Twin[row] = shard.Twin[i]
		c.Distance[row] = shard.Distance[i]
		c.Column[row] = shard.Column[i]
		c.Class[row] = shard.Class[i]
	}
	for _, end := range shard.Ends {
		c.Ends = append(c.Ends, eventsBefore+end)
	}
	c.ByID = append(c.ByID, shard.ByID...)
	c.Times = append(c.Times, shard.Times...)
	c.Classes = append(c.Classes, shard.Classes...)
}

// rowBytes is what a row takes while it is compared, without its cells.
const rowBytes = 96

// events finds the candidates of the rows of some parts. contacts has the shard row of each, or NoContact.
func (s Shard) events(spec *Spec, parts []*change.Track, contacts []uint32) (_ Candidates, outOfScope int64, err error) {
	if err := s.Memory.Take(len(contacts) * rowBytes); err != nil {
		return Candidates{}, 0, err
	}
	m := &matcher{search: search{Shard: s, event: spec.Event}, spec: spec, keyOfRow: make([]int32, len(contacts))}
	m.timeOfRow = make([]int64, 0, len(contacts))
	for _, part := range parts {
		m.timeOfRow = append(m.timeOfRow, part.Times...)
	}
	if err := m.findHits(parts, contacts); err != nil {
		return Candidates{}, 0, err
	}
	if m.stored, err = m.cells(spec); err != nil {
		return Candidates{}, 0, err
	}
	if m.rows, err = m.cellsOfRows(parts); err != nil {
		return Candidates{}, 0, err
	}
	found := m.candidates()
	return found, m.outOfScope, nil
}

// matcher is one call of Shard.events.
type matcher struct {
	search
	spec *Spec

	keys      int32   // how many there are
	idKeys    int32   // the keys with lower numbers are ids, the others minutes
	keyOfRow  []int32 // noKey for a row without a contact
	timeOfRow []int64
	rows      cellTable
	stored    cellTable // by hit
	// takenAt has for each hit the least distance of a row whose nearest event it is; 0 if there is none.
	takenAt    []uint8
	outOfScope int64 // rows
}

const noKey = -1

// eachRow calls f with each row's number among those of all parts, and with its place in its part.
func eachRow(parts []*change.Track, f func(row int, part *change.Track, i int)) {
	row := 0
	for _, part := range parts {
		for i := range part.Rows() {
			f(row, part, i)
			row++
		}
	}
}

// findHits gives each row its key, and finds the stored events of the keys.
func (m *matcher) findHits(parts []*change.Track, contacts []uint32) error {
	for row := range m.keyOfRow {
		m.keyOfRow[row] = noKey
	}
	if m.spec.ByID {
		ids := newKeyTable(0, len(contacts))
		eachRow(parts, func(row int, part *change.Track, i int) {
			if contacts[row] != NoContact && part.EventIDs != nil && part.EventIDs[i] != 0 {
				m.keyOfRow[row] = ids.add(key{contacts[row], part.EventIDs[i]})
			}
		})
		if err := m.byID(ids); err != nil {
			return err
		}
		m.idKeys = ids.end()
	}
	found := make([]bool, m.idKeys)
	for _, h := range m.hits {
		found[h.key] = true
	}

	// A row whose id is not stored may still be an event that was stored before the files had ids.
	minutes := newKeyTable(m.idKeys, len(contacts))
	for row, contact := range contacts {
		hasHit := m.keyOfRow[row] != noKey && found[m.keyOfRow[row]]
		if contact != NoContact && !hasHit {
			m.keyOfRow[row] = minutes.add(key{contact, uint64(m.timeOfRow[row] / Minute)})
		}
	}
	m.keys = minutes.end()
	return m.byMinute(minutes, m.spec.ByID)
}

// cellsOfRows returns the cells of all rows. A column that a part lacks is null.
func (m *matcher) cellsOfRows(parts []*change.Track) (cellTable, error) {
	if len(m.hits) == 0 {
		return cellTable{}, nil
	}
	table, err := newCellTable(m.Shard, m.spec, len(m.keyOfRow))
	if err != nil {
		return table, err
	}
	first := 0
	for _, part := range parts {
		for c := range part.Props {
			col := &part.Props[c]
			h := hasher{typ: m.spec.Columns[col.ID].Type, zone: m.Zone}
			for i := range part.Rows() {
				table.of(first + i)[col.ID] = h.ofRow(col, i)
			}
		}
		if m.spec.CompareIDs {
			for i, id := range part.EventIDs {
				table.of(first + i)[len(m.spec.Columns)] = idCell(id)
			}
		}
		first += part.Rows()
	}
	return table, nil
}

// candidates makes the answer, key by key.
func (m *matcher) candidates() Candidates {
	n := len(m.keyOfRow)
	out := NoCandidates(n)
	out.ByID, out.Ends = make([]bool, 0, m.keys), make([]int32, 0, m.keys)
	m.takenAt = make([]uint8, len(m.hits))
	var hashes []uint64
	if m.spec.Hashes {
		hashes = m.contentHashes()
	}
	hitsOf := groupByKey(m.keys, len(m.hits), func(i int) int32 { return m.hits[i].key })
	rowsOf := groupByKey(m.keys, n, func(i int) int32 { return m.keyOfRow[i] })
	scoped := slices.ContainsFunc(m.spec.Columns, func(c Column) bool { return c.Scope })

	var classes []uint64 // of one group
	for k := range m.keys {
		hits, rows := hitsOf.at(k), rowsOf.at(k)
		if scoped && k >= m.idKeys && len(hits) > 0 {
			hits = slices.DeleteFunc(hits, func(h int32) bool { return !m.inScope(rows[0], h) })
			if len(hits) == 0 {
				m.outOfScope += int64(len(rows))
			}
		}
		if len(hits) == 0 {
			continue
		}
		// The numbers of classes must be the same in each call, however the blocks were split or merged in between.
		if len(hits) > 1 {
			slices.SortStableFunc(hits, func(a, b int32) int { return cmp.Compare(m.timeOf(a), m.timeOf(b)) })
		}

		group := eventGroup{matcher: m, hits: hits}
		group.index()
		classes = classes[:0]
		for place, h := range hits {
			switch {
			case hashes != nil:
				classes = append(classes, hashes[h])
			case place == 0:
				classes = append(classes, 0)
			default:
				first, _ := group.firstEqual(&m.stored, h)
				classes = append(classes, uint64(first))
			}
		}
		for _, row := range rows {
			place, isEqual := group.firstEqual(&m.rows, row)
			if isEqual {
				out.Twin[row] = group.takeTwin(row, classes, classes[place])
			} else {
				place, out.Distance[row], out.Column[row] = group.nearest(row)
			}
			out.Group[row] = int32(len(out.Ends))
			out.Class[row] = classes[place]
		}
		for place, h := range hits {
			if place >= smallGroup || !group.isTwin[place] {
				out.Times = append(out.Times, m.timeOf(h))
				out.Classes = append(out.Classes, classes[place])
			}
		}
		out.ByID = append(out.ByID, k < m.idKeys)
		out.Ends = append(out.Ends, int32(len(out.Times)))
	}
	return out
}

func (m *matcher) timeOf(h int32) int64 { return m.hits[h].time }

// inScope says whether a stored event has the row's value, or none, in each column of the scope.
func (m *matcher) inScope(row, h int32) bool {
	for c, col := range m.spec.Columns {
		stored := m.stored.of(int(h))[c]
		if col.Scope && stored != nullCell && stored != m.rows.of(int(row))[c] {
			return false
		}
	}
	return true
}

// These keep a contact with thousands of events at one instant from costing the square of that.
const (
	// smallGroup is up to how many events of a group an equal one is sought one by one, and how many may be twins.
	smallGroup = 32
	// nearestAmong is among how many the most similar one is sought. The longest invoices have about a thousand lines.
	nearestAmong = 2048
)

// eventGroup is the stored events of one key.
type eventGroup struct {
	*matcher
	hits     []int32
	isTwin   [smallGroup]bool
	byDigest map[uint64]int // the place in hits of the first event with these values; nil of a small group
}

func (g *eventGroup) index() {
	if len(g.hits) <= smallGroup {
		return
	}
	g.byDigest = make(map[uint64]int, len(g.hits))
	for place, h := range slices.Backward(g.hits) {
		g.byDigest[g.stored.digest(int(h))] = place
	}
}

// firstEqual returns the place of the first event that has the values of element i of a table.
func (g *eventGroup) firstEqual(table *cellTable, i int32) (place int, ok bool) {
	if g.byDigest != nil {
		place, ok = g.byDigest[table.digest(int(i))]
		return place, ok
	}
	cells := table.of(int(i))
	place = slices.IndexFunc(g.hits, func(h int32) bool { return slices.Equal(g.stored.of(int(h)), cells) })
	return place, place >= 0
}

// takeTwin looks among the first events of the group for one of a class, at a row's instant, that is no twin yet.
func (g *eventGroup) takeTwin(row int32, classes []uint64, class uint64) bool {
	for place, h := range g.hits[:min(len(g.hits), smallGroup)] {
		if !g.isTwin[place] && classes[place] == class && g.timeOf(h) == g.timeOfRow[row] {
			g.isTwin[place] = true
			return true
		}
	}
	return false
}

// nearest returns the place of the event that is most similar to a row, among the first of the group, and how the two differ.
// It prefers one at the row's instant. Of equally similar ones it prefers one that no row before has taken: an export with a row
// number differs from all its events, and its rows are told apart by their other values.
func (g *eventGroup) nearest(row int32) (place int, distance uint8, column uint16) {
	cells, best := g.rows.of(int(row)), math.MaxInt
	for at, h := range g.hits[:min(len(g.hits), nearestAmong)] {
		differing, first := 0, 0
		for c, stored := range slices.Backward(g.stored.of(int(h))) {
			if stored != cells[c] {
				differing++
				first = c
			}
		}
		differing = min(differing, math.MaxUint8)
		cost := 2 * differing
		if taken := int(g.takenAt[h]); taken > 0 && taken <= differing {
			cost++
		}
		if g.timeOf(h) != g.timeOfRow[row] {
			cost += 2 * (math.MaxUint8 + 1)
		}
		if cost < best {
			best, place, distance, column = cost, at, uint8(differing), uint16(first)
		}
	}
	if taken := &g.takenAt[g.hits[place]]; *taken == 0 || distance < *taken {
		*taken = distance
	}
	return place, distance, column
}

// grouping has the indexes of some elements by their keys, in their order.
type grouping struct {
	starts  []int32
	indexes []int32
}

// groupByKey sorts n elements by counting. Those with noKey are left out.
func groupByKey(keys int32, n int, keyOf func(i int) int32) grouping {
	g := grouping{starts: make([]int32, keys+2), indexes: make([]int32, n)}
	for i := range n {
		if k := keyOf(i); k != noKey {
			g.starts[k+2]++
		}
	}
	for k := 2; k < len(g.starts); k++ {
		g.starts[k] += g.starts[k-1]
	}
	// While it is filled, starts[k+1] runs from the start of key k to its end, which is the start of the next.
	for i := range n {
		if k := keyOf(i); k != noKey {
			g.indexes[g.starts[k+1]] = int32(i)
			g.starts[k+1]++
		}
	}
	return g
}

func (g grouping) at(k int32) []int32 { return g.indexes[g.starts[k]:g.starts[k+1]] }
