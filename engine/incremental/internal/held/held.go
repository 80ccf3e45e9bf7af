// Package held owns the transitions of a shard that were derived and may not be recorded yet. A transition waits for two things:
//
//   - for the end of all operations that have touched its contact, because the states on the way through a load or a merge are
//     nobody's real ones;
//   - in a segment that compares contacts with each other, for boundaries that were found after the contact's last write, because
//     older ones may give an answer that no statement would.
//
// A transition that undoes a waiting one takes that away, so at most one waits for a contact and segment. The recorded members are
// therefore the derived ones with the waiting rows flipped. The package neither derives nor records (engine/incremental).
package held

import (
	"maps"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/rowset"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/schema"
)

// Moves are the waiting transitions of a shard. The zero value has none.
type Moves struct {
	operations []*operation // the oldest first
	lanes      map[schema.SegmentID][]lane

	round   uint64     // of finding boundaries; 0 if none is under way
	written rowset.Set // since it began
}

type operation struct {
	id     uint64
	origin transition.Origin
	stamp  int64 // of its last command, ms
	rows   rowset.Set
}

// Kind is what the waiting transitions of one segment can differ in.
type Kind struct {
	Move   transition.Move
	Origin transition.Origin
	// Unconfirmed says that it waits for boundaries.
	Unconfirmed bool
}

// lane is the rows with one kind of waiting transition. It is never empty.
type lane struct {
	Kind
	rows rowset.Set
}

func (m *Moves) find(id uint64) int {
	return slices.IndexFunc(m.operations, func(o *operation) bool { return o.id == id })
}

// Open begins an operation or goes on with it, and returns its rows, to which the caller adds.
func (m *Moves) Open(op transition.Operation, stamp int64) rowset.Set {
	i := m.find(op.ID)
	if i < 0 {
		i, m.operations = len(m.operations), append(m.operations, &operation{id: op.ID, rows: rowset.Set{}})
	}
	o := m.operations[i]
	o.origin, o.stamp = op.Origin(), stamp
	return o.rows
}

// End forgets an operation. It returns its rows, to be given to Release, and its origin.
func (m *Moves) End(id uint64) (rows rowset.Set, origin transition.Origin) {
	if i := m.find(id); i >= 0 {
		rows, origin = m.operations[i].rows, m.operations[i].origin
		m.operations = slices.Delete(m.operations, i, i+1)
	}
	return rows, origin
}

// Stamps returns the stamp of the last command of each open operation, by its id.
func (m *Moves) Stamps() (stamps map[uint64]int64) {
	for _, o := range m.operations {
		if stamps == nil {
			stamps = map[uint64]int64{}
		}
		stamps[o.id] = o.stamp
	}
	return stamps
}

// Holder returns the origin of the oldest open operation that has touched a row.
func (m *Moves) Holder(row uint32) (_ transition.Origin, found bool) {
	for _, o := range m.operations {
		if o.rows.Has(row) {
			return o.origin, true
		}
	}
	return 0, false
}

// Put has a transition wait, or takes away the one that it undoes.
func (m *Moves) Put(row uint32, k Kind) {
	id := k.Move.Segment()
	for _, l := range m.lanes[id] {
		if l.Move == k.Move.Opposite() && l.rows.Remove(row) {
			m.dropEmpty(id)
			return
		}
	}
	m.lane(k).Add(row)
}

// lane returns the rows of a kind, to which the caller must add.
func (m *Moves) lane(k Kind) rowset.Set {
	id := k.Move.Segment()
	for _, l := range m.lanes[id] {
		if l.Kind == k {
			return l.rows
		}
	}
	if m.lanes == nil {
		m.lanes = map[schema.SegmentID][]lane{}
	}
	rows := rowset.Set{}
	m.lanes[id] = append(m.lanes[id], lane{k, rows})
	return rows
}

func (m *Moves) dropEmpty(id schema.SegmentID) {
	if left := slices.DeleteFunc(m.lanes[id], func(l lane) bool { return len(l.rows) == 0 }); len(left) > 0 {
		m.lanes[id] = left
	} else {
		delete(m.lanes, id)
	}
}

// Delete forgets a contact. Given its moves out of the segments that it fits, it returns those out of the segments in which it was
// recorded, in the same memory.
func (m *Moves) Delete(row uint32, leaving []transition.Move) []transition.Move {
	for _, o := range m.operations {
		o.rows.Remove(row)
	}
	for id, lanes := range m.lanes {
		i := slices.IndexFunc(lanes, func(l lane) bool { return l.rows.Remove(row) })
		if i < 0 {
			continue
		}
		left := transition.MoveOf(id, false)
		if at, fits := slices.BinarySearch(leaving, left); fits {
			leaving = slices.Delete(leaving, at, at+1)
		} else {
			leaving = slices.Insert(leaving, at, left)
		}
		m.dropEmpty(id)
	}
	return leaving
}

// Forget drops what waits in a segment that is no longer live.
func (m *Moves) Forget(id schema.SegmentID) { delete(m.lanes, id) }

// Segments returns those in which something waits, ascending.
func (m *Moves) Segments() []schema.SegmentID { return slices.Sorted(maps.Keys(m.lanes)) }

// Release takes out what no longer waits among some rows. It calls give in the order of rows and segments, and done after each
// 64 rows.
func (m *Moves) Release(rows rowset.Set, give func(row uint32, k Kind), done func()) {
	segments := m.Segments()
	var lanes []lane
	for _, id := range segments {
		lanes = append(lanes, m.lanes[id]...)
	}
	lanes = slices.DeleteFunc(lanes, func(l lane) bool { return l.Unconfirmed })
	var kinds [64][]Kind
	for _, word := range rows.Words() {
		free := rows[word]
		for _, o := range m.operations {
			free &^= o.rows[word]
		}
		for _, l := range lanes {
			for i := range scan.BitsOf(l.rows.Take(word, free)) {
				kinds[i] = append(kinds[i], l.Kind)
			}
		}
		for i := range scan.BitsOf(free) {
			for _, k := range kinds[i] {
				give(word<<6|uint32(i), k)
			}
			kinds[i] = kinds[i][:0]
		}
		done()
	}
	for _, id := range segments {
		m.dropEmpty(id)
	}
}

// BeginRound says that boundaries are about to be found. They will not know of the writes from here on.
func (m *Moves) BeginRound(round uint64) { m.round, m.written = round, rowset.Set{} }

// Written returns the rows that were written to since the round began, to which the caller adds; nil outside of a round.
func (m *Moves) Written() rowset.Set { return m.written }

// EndRound confirms what waits in segments that got the boundaries of a round. It returns the rows to be given to Release.
func (m *Moves) EndRound(round uint64, segments []schema.SegmentID) rowset.Set {
	if round != m.round { // another leader has begun one
		return nil
	}
	written := m.written
	m.round, m.written = 0, nil
	return m.Confirm(segments, written)
}

// Confirm ends the wait for boundaries in some segments, but for some rows. It returns the rows to be given to Release.
func (m *Moves) Confirm(segments []schema.SegmentID, but rowset.Set) rowset.Set {
	confirmed := rowset.Set{}
	for _, id := range segments {
		for _, l := range m.lanes[id] {
			if !l.Unconfirmed {
				continue
			}
			to := m.lane(Kind{Move: l.Move, Origin: l.Origin})
			for word := range l.rows {
				if rows := l.rows.Take(word, ^but[word]); rows != 0 {
					to[word] |= rows
					confirmed[word] |= rows
				}
			}
		}
		m.dropEmpty(id)
	}
	return confirmed
}

// Unconfirmed returns the segments in which something waits for boundaries, in no order.
func (m *Moves) Unconfirmed() (segments []schema.SegmentID) {
	for id, lanes := range m.lanes {
		if slices.ContainsFunc(lanes, func(l lane) bool { return l.Unconfirmed }) {
			segments = append(segments, id)
		}
	}
	return segments
}

// Has says whether a transition of a row waits in a segment.
func (m *Moves) Has(row uint32, id schema.SegmentID) bool {
	return slices.ContainsFunc(m.lanes[id], func(l lane) bool { return l.rows.Has(row) })
}

// Count returns how many transitions wait in a segment.
func (m *Moves) Count(id schema.SegmentID) (n int64) {
	for _, l := range m.lanes[id] {
		for _, rows := range l.rows {
			n += int64(bits.OnesCount64(rows))
		}
	}
	return n
}

// Flip turns the derived members of a segment in a chunk into the recorded ones.
func (m *Moves) Flip(id schema.SegmentID, chunk int, members []uint64) {
	first := uint32(chunk * schema.ChunkRows / 64)
	for _, l := range m.lanes[id] {
		for i := range members {
			members[i] ^= l.rows[first+uint32(i)]
		}
	}
}

// Clone returns a copy that shares nothing.
func (m *Moves) Clone() *Moves {
	c := &Moves{round: m.round, written: maps.Clone(m.written), lanes: make(map[schema.SegmentID][]lane, len(m.lanes))}
	for _, o := range m.operations {
		c.operations = append(c.operations, &operation{o.id, o.origin, o.stamp, maps.Clone(o.rows)})
	}
	for id, lanes := range m.lanes {
		for _, l := range lanes {
			c.lanes[id] = append(c.lanes[id], lane{l.Kind, maps.Clone(l.rows)})
		}
	}
	return c
}

// Absorb adds what waits for some contacts of another shard. A round that is under way there is given up, as at a change of leader.
func (m *Moves) Absorb(from *Moves, rowOf rowset.Mapping) {
	for _, o := range from.operations {
		rows := m.Open(transition.Operation{ID: o.id, Cause: o.origin.Cause(), Silent: o.origin.Silent()}, o.stamp)
		for row := range o.rows.Mapped(rowOf) {
			rows.Add(row)
		}
	}
	for _, lanes := range from.lanes {
		for _, l := range lanes {
			for row := range l.rows.Mapped(rowOf) {
				m.lane(l.Kind).Add(row)
			}
		}
	}
}
