package feed

import (
	"cmp"
	"encoding/binary"
	"maps"
	"slices"

	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// KeptDays is how many daily counts a segment keeps. Days without a transition do not count, so that a clock that jumps
// ahead drops nothing.
const KeptDays = 400

// denseMoves bounds the moves that are counted in an array; ids of segments are small in all but very old bases.
const denseMoves = 1 << 15

// DayCount is the transitions of one segment on one local day.
type DayCount struct {
	Day           int64 // as calendar.Zone.DayOf counts
	Entered, Left uint64
}

// Days returns the counts of a segment from a day on, ascending. Days without a transition are left out.
func (f *Feed) Days(segment schema.SegmentID, from int64) []DayCount {
	return f.Totals(segment, from).Days
}

// from decodes the days from one on, and merges the current day into them.
func (past pastDays) from(from int64, current DayCount) []DayCount {
	var days []DayCount
	add := func(d DayCount) {
		if d.Day < from || d.Entered+d.Left == 0 {
			return
		}
		i, found := slices.BinarySearchFunc(days, d.Day, func(d DayCount, day int64) int { return cmp.Compare(d.Day, day) })
		if !found { // it is found where the clock was set back
			days = slices.Insert(days, i, DayCount{Day: d.Day})
		}
		days[i].Entered += d.Entered
		days[i].Left += d.Left
	}
	for in := (varints{b: past.encoded}); in.at < len(in.b) && !in.failed; {
		add(in.dayCount())
	}
	add(current)
	return days
}

// Forget drops the daily counts of a segment that is no longer live.
func (f *Feed) Forget(segment schema.SegmentID) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.counts.past, segment)
	f.counts.members.forget(segment)
	for _, m := range []transition.Move{transition.MoveOf(segment, false), transition.MoveOf(segment, true)} {
		delete(f.counts.sparse, m)
		if m < transition.Move(len(f.counts.dense)) {
			f.counts.dense[m] = 0
		}
	}
}

// counts are the daily counts of all segments.
type counts struct {
	zone     *calendar.Zone
	day      int64    // of the last transition
	dayStamp int64    // a stamp known to lie in day, or 0
	dense    []uint64 // of day, by move
	sparse   map[transition.Move]uint64
	past     map[schema.SegmentID]pastDays
	members  memberCounts
}

// pastDays are the counts of a segment's earlier days, as varints: a thousand segments have 400,000 in each shard.
type pastDays struct {
	n       int
	encoded []byte // appended to, never changed
}

func (d DayCount) append(dst []byte) []byte {
	return binary.AppendUvarint(binary.AppendUvarint(binary.AppendVarint(dst, d.Day), d.Entered), d.Left)
}

func (v *varints) dayCount() DayCount { return DayCount{v.signed(), v.next(), v.next()} }

func newCounts(zone *calendar.Zone) counts {
	return counts{zone: zone, sparse: map[transition.Move]uint64{}, past: map[schema.SegmentID]pastDays{}, members: newMemberCounts()}
}

func (c *counts) clone() counts {
	return counts{day: c.day, dense: slices.Clone(c.dense), sparse: maps.Clone(c.sparse), past: maps.Clone(c.past)}
}

func (c *counts) add(stamp int64, moves []transition.Move) {
	if stamp != c.dayStamp || stamp == 0 {
		if day := c.zone.DayOf(stamp); day != c.day {
			c.endDay()
			c.day = day
		}
		c.dayStamp = stamp
	}
	for _, m := range moves {
		if m < transition.Move(len(c.dense)) {
			c.dense[m]++
		} else {
			c.increase(m, 1)
		}
	}
}

func (c *counts) increase(m transition.Move, by uint64) {
	if m >= denseMoves {
		c.sparse[m] += by
		return
	}
	c.dense = append(c.dense, make([]uint64, max(int(m)+1-len(c.dense), 0))...)
	c.dense[m] += by
}

func (c *counts) of(m transition.Move) uint64 {
	if m < transition.Move(len(c.dense)) {
		return c.dense[m]
	}
	return c.sparse[m]
}

func (c *counts) current(s schema.SegmentID) DayCount {
	return DayCount{c.day, c.of(transition.MoveOf(s, true)), c.of(transition.MoveOf(s, false))}
}

// moved returns the segments that have transitions on the current day, ascending.
func (c *counts) moved() (segments []schema.SegmentID) {
	for m, n := range c.dense {
		if n > 0 {
			segments = append(segments, transition.Move(m).Segment())
		}
	}
	for _, m := range slices.Sorted(maps.Keys(c.sparse)) {
		segments = append(segments, m.Segment())
	}
	return slices.Compact(segments)
}

// segments returns those that have had a transition and were not forgotten.
func (c *counts) segments() map[schema.SegmentID]bool {
	all := make(map[schema.SegmentID]bool, len(c.past))
	for _, s := range slices.AppendSeq(c.moved(), maps.Keys(c.past)) {
		all[s] = true
	}
	return all
}

// endDay moves the counts of the current day to the past, and drops each segment's oldest day beyond KeptDays.
func (c *counts) endDay() {
	for _, s := range c.moved() {
		p := c.past[s]
		d := c.current(s)
		p.encoded = d.append(p.encoded)
		p.n++
		if p.n > KeptDays {
			oldest := varints{b: p.encoded}
			oldest.dayCount()
			p = pastDays{KeptDays, p.encoded[oldest.at:]}
		}
		c.past[s] = p
		c.members.ended[s] += d.Net()
	}
	clear(c.dense)
	clear(c.sparse)
}
