package history

import (
	"context"
	"errors"
	"slices"

	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/schema"
)

// timeline is what a feed says of one segment from an instant on, in the feed's order. It has rows and no ids, so an erasure
// leaves nothing in it to remove.
type timeline struct {
	entries []entry
	loaded  bool
	since   int64  // ms
	next    uint64 // the number at which reading goes on
	settled int    // the entries from this index on are deletions without a number; a reader from next gives them again
}

type entry struct {
	stamp int64
	row   uint32
	kind  entryKind
}

const entryBytes = 16

type entryKind uint8

const (
	entered entryKind = iota
	left
	deleted // the earlier entries of the row are not those of whoever has it next
)

// update makes the timeline reach from an instant to the end of the feed. It fails with feed.ErrExpired if the feed does not
// reach back that far, even where the timeline does: an answer must not depend on earlier queries.
func (t *timeline) update(ctx context.Context, f *feed.Feed, segment schema.SegmentID, from int64) error {
	for f.CompleteSince(segment) <= from {
		first := f.First(segment)
		resumed := t.loaded
		err := t.readOn(ctx, f, segment, from)
		switch {
		case err == nil && f.CompleteSince(segment) <= from:
			return nil
		case err != nil && (!errors.Is(err, feed.ErrExpired) || !resumed && first == f.First(segment)):
			return err
		}
		// Something has expired during the read, or since the timeline was last extended. Start afresh, if the feed still reaches far enough.
		*t = timeline{}
	}
	return feed.ErrExpired
}

// readOn appends the feed's new records to the timeline. It starts a new timeline if this one does not reach back to the instant from.
func (t *timeline) readOn(ctx context.Context, f *feed.Feed, segment schema.SegmentID, from int64) (err error) {
	var r *feed.Reader
	if t.loaded && t.since <= from {
		r, err = f.Read(t.next, segment)
	} else {
		r, err = f.ReadSince(from, segment)
		if err == nil {
			*t = timeline{loaded: true, since: from, next: r.Number()}
		}
	}
	if err != nil {
		return err
	}
	t.entries = t.entries[:t.settled]
	return read(ctx, r, f.Next(), func(record *feed.Record) {
		if kind, ok := kindOf(record, segment); ok {
			t.entries = append(t.entries, entry{record.Stamp, record.Row, kind})
		}
		if n := len(record.Moves); n > 0 {
			t.next = record.Number + uint64(n)
			t.settled = len(t.entries)
		}
	})
}

// kindOf returns what a record means for a segment, and false if it means nothing.
func kindOf(record *feed.Record, segment schema.SegmentID) (entryKind, bool) {
	if record.Deleted {
		return deleted, true
	}
	// Moves are sorted by segment, and an exit sorts directly before an entry.
	i, found := slices.BinarySearch(record.Moves, transition.MoveOf(segment, false))
	if found {
		return left, true
	}
	return entered, i < len(record.Moves) && record.Moves[i].Segment() == segment
}

// withEntry returns the rows of the contacts that have an entry of a kind in a window.
func (t *timeline) withEntry(kind entryKind, from, to int64) (rows rowSet) {
	for _, e := range t.entries {
		if e.kind == deleted || e.kind == kind && from <= e.stamp && e.stamp <= to {
			rows.put(e.row, e.kind != deleted)
		}
	}
	return rows
}

// stayed turns the members of now into those who were members throughout a window and at the instant before it.
func (t *timeline) stayed(rows rowSet, from, to int64) rowSet {
	// Undo the transitions after the window, which gives the members at its end.
	for _, e := range slices.Backward(t.entries) {
		if e.stamp > to {
			rows.put(e.row, e.kind == left)
		}
	}
	// Of those, drop whoever moved within the window, and every row whose contact was deleted since it began.
	for _, e := range t.entries {
		if from <= e.stamp && (e.stamp <= to || e.kind == deleted) {
			rows.put(e.row, false)
		}
	}
	return rows
}

// rowSet has a bit for each row, and grows as they are set.
type rowSet []uint64

func (s *rowSet) put(row uint32, member bool) {
	word, bit := int(row>>6), uint64(1)<<(row&63)
	if member {
		*s = append(*s, make([]uint64, max(0, word+1-len(*s)))...)
		(*s)[word] |= bit
	} else if word < len(*s) {
		(*s)[word] &^= bit
	}
}
