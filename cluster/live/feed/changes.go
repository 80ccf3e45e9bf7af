package feed

import (
	"math"
	"time"

	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/schema"
)

// The changes of rows (cluster/live/changes) are records with one move, into a segment that is schema.SegmentID.OfChanges. They are kept
// by time, beside the bytes of Config.Keep. Older ones compete for those as the transitions of a segment do.

// Changes is some records of one table that have no ids.
type Changes struct {
	Table schema.SegmentID
	Rows  []uint32
	Refs  []byte // one after the other
	Ends  []int  // of each in Refs
}

// AddChanges is Add of each.
func (f *Feed) AddChanges(all *Changes, stamp int64, cause transition.Cause) {
	if len(all.Rows) > 0 && f.addChanges(all, stamp, cause) {
		f.clearBacklog()
	}
}

func (f *Feed) addChanges(all *Changes, stamp int64, cause transition.Cause) (backlog bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return false
	}
	f.unflushed = true
	c := transition.Contact{Stamp: stamp, Cause: cause, Moves: []transition.Move{transition.MoveOf(all.Table, true)}}
	f.counts.add(stamp, nil)
	f.counts.increase(c.Moves[0], uint64(len(all.Rows)))
	f.recent.note(c.Moves, f.end.number+uint64(len(all.Rows)))
	begin := 0
	for i, row := range all.Rows {
		c.Row, c.Event = row, all.Refs[begin:all.Ends[i]]
		begin = all.Ends[i]
		f.tail.records = f.end.encode(f.tail.records, &c)
		backlog = f.grewTail(stamp) || backlog
	}
	return backlog
}

// blocksAtOnce returns how many sealed blocks wait to be written together. A load of changes fills a block in about the time that
// it takes to open and close a file.
func (f *Feed) blocksAtOnce() int {
	if f.keepChanges != 0 && f.fileBytes >= backgroundBytes {
		return 8
	}
	return 1
}

// KeepChanges says for how long changes are kept at least. With 0, thinning drops them all.
func (f *Feed) KeepChanges(period time.Duration) {
	f.mu.Lock()
	var ended map[schema.SegmentID]bool
	if period == 0 && f.keepChanges != 0 {
		ended = f.counts.segments()
	}
	f.keepChanges = period
	f.mu.Unlock()
	for s := range ended {
		if s.OfChanges() {
			f.Forget(s)
		}
	}
}

// changesKeptSince returns the instant from which on no change may be dropped. The caller holds mu.
func (f *Feed) changesKeptSince() int64 {
	if f.keepChanges == 0 {
		return math.MaxInt64
	}
	newest := f.tail.newest
	if len(f.blocks) > 0 {
		newest = max(newest, f.blocks[len(f.blocks)-1].newest)
	}
	return max(newest, 0) - f.keepChanges.Milliseconds()
}

// reaches says whether a file has a record from an instant on.
func (t *thinFile) reaches(instant int64) bool {
	for i := range t.blocks {
		if t.blocks[i].newest >= instant {
			return true
		}
	}
	return false
}

// tableOfChange returns the segment of a record of changes, and 0 of another record.
func tableOfChange(r *Record) schema.SegmentID {
	if len(r.Moves) == 1 && r.Moves[0].Segment().OfChanges() {
		return r.Moves[0].Segment()
	}
	return 0
}

// IsChange says whether the record is of a change of rows.
func (r *Record) IsChange() bool { return tableOfChange(r) != 0 }
