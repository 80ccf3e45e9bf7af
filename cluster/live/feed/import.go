package feed

import (
	"maps"
	"math"
	"slices"

	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// A base that is restored into a running cluster gets new feeds. Each is opened on a Successor of the old ones, and then imports their
// records under new rows and numbers.

// FirstImported is the number of the first imported transition. It is not 0, so that a position can lie before it and be expired.
const FirstImported = 1

// Successor returns an empty feed that knows what some others have lost. Daily counts cannot be split by contact, so of the successors
// of a feed exactly one takes them.
func Successor(sources []*Feed, takesCounts bool) *Checkpoint {
	c := &Checkpoint{counts: newCounts(nil)}
	c.tail = block{first: FirstImported, newest: math.MinInt64}
	c.completeSince = math.MinInt64
	c.importedSince = map[schema.SegmentID]int64{}
	for _, f := range sources {
		common, others := f.Reach()
		c.completeSince = max(c.completeSince, common)
		for s, since := range others {
			c.importedSince[s] = max(c.importedSince[s], since)
		}
		// Thinning drops the segments without an entry, so each gets one.
		for s := range f.Checkpoint().counts.segments() {
			var days []DayCount
			if takesCounts {
				days = f.Days(s, math.MinInt64)
			}
			c.counts.past[s] = c.counts.past[s].plus(days)
		}
	}
	return c
}

// plus returns the sums of the days and those of another shard.
func (past pastDays) plus(days []DayCount) (sums pastDays) {
	for _, d := range days {
		past.encoded = d.append(past.encoded)
	}
	all := past.from(math.MinInt64, DayCount{})
	for _, d := range all[max(0, len(all)-KeptDays):] {
		sums = pastDays{sums.n + 1, d.append(sums.encoded)}
	}
	return sums
}

func (c *contents) encodeImported(e *section.Encoder) {
	e.Uint(uint64(len(c.importedSince)))
	for _, s := range slices.Sorted(maps.Keys(c.importedSince)) {
		e.Uint(uint64(s))
		e.Int(c.importedSince[s])
	}
}

func (f *Feed) decodeImported(d *section.Decoder) {
	f.bySegment = true // the records come before the definitions, which would turn this on
	f.importedSince = map[schema.SegmentID]int64{}
	for range d.Count(d.Left()) {
		s := schema.SegmentID(d.Uint32())
		f.importedSince[s] = d.Int()
	}
}

// Batch encodes records for Import. The zero value is empty.
type Batch struct {
	Encoded []byte
	end     cursor
}

// Add appends a record.
func (b *Batch) Add(c *transition.Contact) { b.Encoded = b.end.encode(b.Encoded, c) }

// Import adds the records of a Batch. The daily counts have them already.
func (f *Feed) Import(encoded []byte) error {
	var r Record
	for at := (cursor{}); at.offset < len(encoded); {
		if err := at.decode(encoded, &r); err != nil {
			return err
		}
		f.addCounting(&r.Contact, nil)
	}
	return nil
}
