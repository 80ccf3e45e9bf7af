package match

import (
	"cmp"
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
	ByID []bool  // its events were found by their id or key, not by their minute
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

// events finds the candidates of the rows of a question. contacts has the shard row of each, or NoContact.
func (s Shard) events(q *Question, contacts []uint32) (Answer, error) {
	m, err := s.match(&q.Spec, q.Events, contacts)
	if err != nil {
		return Answer{}, err
	}
	m.shows = q.Show
	m.answer.HasDecimals = m.hasDecimals
	m.answerAll()
	return m.answer, nil
}

// match finds the stored events that some rows may be, and reads the cells of both.
func (s Shard) match(spec *Spec, parts []*change.Track, contacts []uint32) (_ *matcher, err error) {
	if err := s.Memory.Take(len(contacts) * rowBytes); err != nil {
		return nil, err
	}
	m := &matcher{search: search{Shard: s, event: spec.Event, lookup: spec.Lookup}, spec: spec}
	m.keyOfRow = slices.Repeat([]int32{noKey}, len(contacts))
	m.timeOfRow = make([]int64, 0, len(contacts))
	for _, part := range parts {
		m.timeOfRow = append(m.timeOfRow, part.Times...)
	}
	if m.rows, err = m.cellsOfRows(parts); err != nil {
		return nil, err
	}
	if err := m.findHits(parts, contacts); err != nil {
		return nil, err
	}
	m.stored, err = m.cells(spec)
	return m, err
}

// matcher is one call of Shard.match.
type matcher struct {
	search
	spec  *Spec
	shows bool // see Question.Show

	keys      int32   // how many there are
	idKeys    int32   // the keys with lower numbers are ids or declared keys, the others minutes
	keyOfRow  []int32 // noKey for a row without a contact
	timeOfRow []int64
	rows      cellTable

	// These are by hit.
	stored     cellTable
	hashes     []uint64 // nil without Spec.Hashes
	unlabelled []bool
	hasEqual   []bool  // a row has its instant and its values
	takenAt    []uint8 // the least distance of a row whose nearest event it is; 0 if there is none

	// These are the memory of splitByScope.
	scopes     []scopedRows
	scopedHits []int32

	answer Answer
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
	if m.spec.ByID || m.spec.ByKey {
		identities := newKeyTable(0, len(contacts))
		eachRow(parts, func(row int, part *change.Track, i int) {
			identity := m.spec.IdentityOf(part, i, m.rows.of(row))
			if contacts[row] != NoContact && (identity != 0 || m.spec.ByKey) {
				m.keyOfRow[row] = identities.add(key{contacts[row], identity})
			}
		})
		m.idKeys = identities.end()
		m.keys = m.idKeys
		m.decimalIDs = m.spec.decimalIDs(parts, contacts)
		if err := m.byIdentity(identities, m.spec); err != nil || m.spec.ByKey {
			return err
		}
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
			m.keyOfRow[row] = minutes.add(key{contact, m.lookup.MinuteOf(m.timeOfRow[row])})
		}
	}
	m.keys = minutes.end()
	return m.byMinute(minutes, m.spec.ByID)
}

// cellsOfRows returns the cells of all rows. A column that a part lacks is null.
func (m *matcher) cellsOfRows(parts []*change.Track) (cellTable, error) {
	table, err := newCellTable(m.Shard, m.spec, len(m.keyOfRow))
	if err != nil {
		return table, err
	}
	first := 0
	for _, part := range parts {
		m.spec.FillCells(table.cells[first*table.width:], part, m.Zone)
		first += part.Rows()
	}
	return table, nil
}

// answerAll makes the answer, key by key.
func (m *matcher) answerAll() {
	n := len(m.keyOfRow)
	m.answer.Candidates = NoCandidates(n)
	m.answer.Candidates.ByID = make([]bool, 0, m.keys)
	m.answer.Candidates.Ends = make([]int32, 0, m.keys)
	m.unlabelled = make([]bool, len(m.hits))
	m.hasEqual = make([]bool, len(m.hits))
	m.takenAt = make([]uint8, len(m.hits))
	if m.spec.Hashes {
		m.hashes = m.contentHashes()
	}
	hitsOf := groupByKey(m.keys, len(m.hits), func(i int) int32 { return m.hits[i].key })
	rowsOf := groupByKey(m.keys, n, func(i int) int32 { return m.keyOfRow[i] })
	scoped := slices.ContainsFunc(m.spec.Columns, func(c Column) bool { return c.Scope })

	group := eventGroup{matcher: m}
	for k := range m.keys {
		hits, rows := hitsOf.at(k), rowsOf.at(k)
		identified := k < m.idKeys
		// A contact has one event with each ID, whichever source it came from.
		if !scoped || len(hits) == 0 || identified && !m.spec.ByKey {
			group.answerKey(rows, hits, identified)
			continue
		}
		for _, one := range m.splitByScope(rows, hits) {
			if len(one.hits) == 0 {
				m.answer.Count += int64(len(one.rows))
			}
			group.answerKey(one.rows, one.hits, identified)
		}
	}
}

// answerKey makes one group of some rows and their stored events, if there are any.
func (g *eventGroup) answerKey(rows, hits []int32, identified bool) {
	if len(hits) == 0 {
		return
	}
	if !identified {
		g.setAside(rows, hits)
	}
	g.reset(hits, identified)
	g.answerRows(rows)
}

// scopedRows is the rows of one key that have the same scope, and the stored events in that scope.
type scopedRows struct{ rows, hits []int32 }

// splitByScope divides the rows and the hits of one key. An event without a value is in every scope. The result is valid until the
// next call.
func (m *matcher) splitByScope(rows, hits []int32) []scopedRows {
	scopeOf := func(row int32) uint64 { return m.spec.ScopeOf(m.rows.of(int(row))) }
	slices.SortStableFunc(rows, func(a, b int32) int { return cmp.Compare(scopeOf(a), scopeOf(b)) })
	m.scopes = m.scopes[:0]
	m.scopedHits = m.scopedHits[:0]
	for len(rows) > 0 {
		end := 1
		for end < len(rows) && scopeOf(rows[end]) == scopeOf(rows[0]) {
			end++
		}
		first := len(m.scopedHits)
		for _, h := range hits {
			if m.checkScope(rows[0], h) {
				m.scopedHits = append(m.scopedHits, h)
			}
		}
		m.scopes = append(m.scopes, scopedRows{rows[:end], m.scopedHits[first:]})
		rows = rows[end:]
	}
	return m.scopes
}

func (m *matcher) timeOf(h int32) int64 { return m.hits[h].time }

// checkScope says whether a stored event has the row's value, or none, in each column of the scope. It notes if it has none.
func (m *matcher) checkScope(row, h int32) bool {
	for c, col := range m.spec.Columns {
		stored := m.stored.of(int(h))[c]
		if !col.Scope || stored == m.rows.of(int(row))[c] {
			continue
		}
		if stored != nullCell {
			return false
		}
		m.unlabelled[h] = true
	}
	return true
}

// setAside makes some rows and stored events equal in the columns that are not to be compared.
func (m *matcher) setAside(rows, hits []int32) {
	for c := range m.spec.Columns {
		if !m.spec.Columns[c].Aside {
			continue
		}
		for _, row := range rows {
			m.rows.of(int(row))[c] = nullCell
		}
		for _, h := range hits {
			m.stored.of(int(h))[c] = nullCell
		}
	}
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
