package feed

import "github.com/musterdb/muster/storage/schema"

// Totals are the size and the daily counts of one segment at one moment.
type Totals struct {
	Days   []DayCount // as Feed.Days returns them
	Number uint64     // the transitions before it are counted; it is beyond Next while a command is applied
	// Members is how many contacts are in the segment, if Counted. A segment's first members have no transitions, so the feed knows
	// this only after SetMembers, until it is closed.
	Members int64
	Counted bool
	// Undecided is for how many contacts the segment cannot be evaluated, and HeldBack how many of its transitions wait to be recorded.
	// The feed knows neither; its caller fills them in.
	Undecided, HeldBack int64

	net       int64 // entered − left, from some moment on
	forgotten int   // memberCounts.forgotten at that moment
}

// memberCounts tracks the sizes of segments. It is a cache of this replica, and no part of a checkpoint.
type memberCounts struct {
	ended     map[schema.SegmentID]int64 // entered − left of the days that ended since Open
	offset    map[schema.SegmentID]int64 // members − Totals.net
	forgotten int                        // calls of Forget
}

func newMemberCounts() memberCounts {
	return memberCounts{ended: map[schema.SegmentID]int64{}, offset: map[schema.SegmentID]int64{}}
}

func (m *memberCounts) forget(segment schema.SegmentID) {
	delete(m.ended, segment)
	delete(m.offset, segment)
	m.forgotten++
}

// Net returns by how many members the segment grew on the day.
func (d DayCount) Net() int64 { return int64(d.Entered - d.Left) }

// Totals returns the counts of a segment, with its days from one on.
func (f *Feed) Totals(segment schema.SegmentID, from int64) Totals {
	f.mu.Lock()
	m := &f.counts.members
	past := f.counts.past[segment]
	current := f.counts.current(segment)
	t := Totals{Number: f.end.number, net: m.ended[segment] + current.Net(), forgotten: m.forgotten}
	if offset, ok := m.offset[segment]; ok {
		t.Members = offset + t.net
		t.Counted = true
	}
	f.mu.Unlock()
	t.Days = past.from(from, current)
	return t
}

// SetMembers says how many members a segment had at the moment of some totals. It is ignored if the segment may have ended since.
func (f *Feed) SetMembers(segment schema.SegmentID, at Totals, members int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if m := &f.counts.members; m.forgotten == at.forgotten {
		m.offset[segment] = members - at.net
	}
}
