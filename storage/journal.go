package storage

import (
	"math"
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// A shard counts its commits and notes, for each chunk, at which of them its contacts, each column and the events of
// each type last changed, and which rows the last ones touched. What was computed from a chunk holds as long as none of
// what it was computed from has changed, and afterwards has to be computed anew for the touched rows only.
//
// None of it is part of the state: replicas and images do not have it in common.

// journalShare is the share of a chunk's rows that its journal holds: beyond it computing a chunk anew is as good.
const journalShare = 64

// minJournal is the least number of rows that a journal holds.
const minJournal = 16

// journal is the rows of a chunk that were touched last.
type journal struct {
	ring []uint64 // commit << 16 | row; as many as a power of two
	n    uint64   // entries ever written
	lost uint64   // rows touched up to this commit may be missing
	// stamps has the low bits of the commit that last touched each row, however many there were. It is nil until a RowIndex asks, which a
	// load would otherwise make read whole chunks again after each of its blocks.
	stamps      *[schema.ChunkRows]uint16
	stampsSince uint64
}

func (j *journal) stamp(commit uint64, row uint32) {
	if j.stamps != nil {
		j.stamps[uint16(row)] = uint16(commit)
	}
}

// stampedSince is since by the stamps, which it begins to keep if need be. They miss what touchAll has done.
func (j *journal) stampedSince(commit, now uint64, rows []uint64) bool {
	if j.stamps == nil {
		j.stamps = new([schema.ChunkRows]uint16)
		j.stampsSince = now
	}
	if commit < j.stampsSince || now-commit > math.MaxUint16 {
		return false
	}
	for row, stamp := range j.stamps[:64*len(rows)] {
		if stamp-uint16(commit)-1 < uint16(now-commit) {
			rows[row>>6] |= 1 << (row & 63)
		}
	}
	return true
}

// note adds a row of a chunk that has so many rows.
func (j *journal) note(commit uint64, row uint16, rows int) {
	entry := commit<<16 | uint64(row)
	size := uint64(len(j.ring))
	if size > 0 && j.n > 0 && j.ring[(j.n-1)&(size-1)] == entry {
		return
	}
	if size == 0 || int(size) < schema.ChunkRows/journalShare && int(size)*journalShare*2 <= rows {
		j.grow(commit, rows)
		size = uint64(len(j.ring))
	}
	at := &j.ring[j.n&(size-1)]
	if j.n >= size {
		j.lost = *at >> 16
	}
	*at = entry
	j.n++
}

// grow makes the ring fit so many rows. It forgets what it holds, which happens a dozen times in a chunk's life.
func (j *journal) grow(commit uint64, rows int) {
	size := max(len(j.ring), minJournal)
	for size < schema.ChunkRows/journalShare && size*journalShare*2 <= rows {
		size *= 2
	}
	if len(j.ring) > 0 {
		j.forget(commit)
	}
	j.ring = make([]uint64, size)
}

// forget says that any row may have been touched.
func (j *journal) forget(commit uint64) { j.n, j.lost = 0, commit }

// since sets the bits of the rows that were touched after a commit; false if some of them may be missing.
func (j *journal) since(commit uint64, rows []uint64) bool {
	if j.lost > commit {
		return false
	}
	size := uint64(len(j.ring))
	for n := j.n; n > 0 && j.n-n < size; n-- {
		entry := j.ring[(n-1)&(size-1)]
		if entry>>16 <= commit {
			break
		}
		row := uint16(entry)
		rows[row>>6] |= 1 << (row & 63)
	}
	return true
}

// eventMarks is the commits at which the events of one type last changed, by chunk.
type eventMarks struct {
	id schema.EventID
	at []uint64
}

// mark notes a commit for chunk c.
func mark(at []uint64, c int, commit uint64) []uint64 {
	for len(at) <= c {
		at = append(at, 0)
	}
	at[c] = commit
	return at
}

func markAt(at []uint64, c int) uint64 {
	if c < len(at) {
		return at[c]
	}
	return 0
}

// touch notes that the commit at hand changes something of a row.
func (s *Shard) touch(row uint32) {
	c := int(row >> 16)
	j := s.journal(c)
	j.stamp(s.commit, row)
	j.note(s.commit, uint16(row), min(s.rows-c*schema.ChunkRows, schema.ChunkRows))
}

// touchRows is touch of each row. Rows of one chunk that follow each other, and are more than its journal holds, are not noted.
func (s *Shard) touchRows(rows []uint32) {
	for len(rows) > 0 {
		chunk, n := rows[0]>>16, 1
		for n < len(rows) && rows[n]>>16 == chunk {
			n++
		}
		if n > schema.ChunkRows/journalShare {
			j := s.journal(int(chunk))
			j.forget(s.commit)
			for i := 0; i < n && j.stamps != nil; i++ {
				j.stamp(s.commit, rows[i])
			}
		} else {
			for _, row := range rows[:n] {
				s.touch(row)
			}
		}
		rows = rows[n:]
	}
}

// journal returns the journal of a chunk, to be written.
func (s *Shard) journal(c int) *journal {
	for len(s.journals) <= c {
		s.journals = append(s.journals, journal{})
	}
	return &s.journals[c]
}

// touchEvents notes that the commit at hand changes events of a type of these rows.
func (s *Shard) touchEvents(event schema.EventID, rows []uint32) {
	m := s.marksOf(event)
	c, isOverrun := -1, false
	for _, row := range rows {
		if int(row>>16) != c {
			c = int(row >> 16)
			m.at = mark(m.at, c, s.commit)
			j := s.journal(c)
			isOverrun = j.lost == s.commit && j.stamps == nil // the commit has touched more rows than the journal holds
		}
		if !isOverrun {
			s.touch(row)
		}
	}
}

// touchAll notes that the commit at hand changes events of a type of any rows of a chunk.
func (s *Shard) touchAll(event schema.EventID, c int) {
	m := s.marksOf(event)
	m.at = mark(m.at, c, s.commit)
	s.journal(c).forget(s.commit)
}

func (s *Shard) marksOf(event schema.EventID) *eventMarks {
	k, ok := s.findMarks(event)
	if !ok {
		s.marks = slices.Insert(s.marks, k, eventMarks{id: event})
	}
	return &s.marks[k]
}

func (v *View) findMarks(event schema.EventID) (int, bool) {
	return slices.BinarySearchFunc(v.marks, event, func(m eventMarks, id schema.EventID) int { return int(m.id) - int(id) })
}

// Commit returns the number of the commit that made this view. It counts those of this process.
func (v *View) Commit() uint64 { return v.commit }

// Changed returns the number of the last commit that changed, in chunk c, which contacts there are, or the values of one
// of the attributes, or the events of one of the types. Two views for which it is the same hold the same of them.
func (v *View) Changed(c int, attrs []schema.AttrID, events []schema.EventID) uint64 {
	last := v.live[c].changed
	for _, a := range attrs {
		if k, ok := v.findColumn(a); ok {
			last = max(last, markAt(v.cols[k].changed, c))
		} else if k, ok := v.findRoster(a); ok && c < len(v.rosters[k].parts) {
			last = max(last, v.rosters[k].parts[c].changed)
		}
	}
	for _, e := range events {
		if k, ok := v.findMarks(e); ok {
			last = max(last, markAt(v.marks[k].at, c))
		}
	}
	return last
}

// Touched sets the bits of the rows of chunk c that commits after the given one touched, and maybe of others. It
// returns false if it does not know them all: there were too many, or the view is a pin's.
func (v *View) Touched(c int, since uint64, rows []uint64) bool {
	if since >= v.commit {
		return true
	}
	return c < len(v.journals) && v.journals[c].since(since, rows)
}
