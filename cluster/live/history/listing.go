package history

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"

	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// Listed is a row of names.TransitionsTable.
type Listed struct {
	Transition
	Contact string
}

// Selection says which transitions to list.
type Selection struct {
	Segments []schema.SegmentID // live ones
	Contact  string             // empty for all
	Until    int64              // ms, inclusive
}

// maxListed bounds the rows of one shard, which are held before they are charged to the statement.
const maxListed = 2_000_000

var errTooMany = diag.New(diag.Limit, diag.Span{}, "the statement reads more than %d transitions of one group", maxListed).
	WithHint("add WHERE segment = 'name' or contact = 'id'; SHOW HISTORY OF SEGMENT has the counts by day")

// List returns the transitions that are kept of the contacts that exist. Those of one contact and segment are in their order.
func (s Shard) List(ctx context.Context, sch *schema.Schema, sel Selection) (rows []Listed, err error) {
	rows, err = s.list(ctx, sch, sel)
	// A compaction has replaced a block during the read. The retries block it.
	for i := 1; i < attempts && errors.Is(err, feed.ErrExpired); i++ {
		s.Feed.Undisturbed(func() { rows, err = s.list(ctx, sch, sel) })
	}
	return rows, err
}

func (s Shard) list(ctx context.Context, sch *schema.Schema, sel Selection) (rows []Listed, _ error) {
	// A reader begins where all its segments are complete, so those that have lost equally much are read together.
	byFirst := map[uint64][]schema.SegmentID{}
	for _, id := range sel.Segments {
		first := s.Feed.First(id)
		byFirst[first] = append(byFirst[first], id)
	}
	liveSince := liveSinceOf(sch)
	for _, first := range slices.Sorted(maps.Keys(byFirst)) {
		l := lister{liveSince: map[schema.SegmentID]int64{}, until: sel.Until, room: maxListed - len(rows), deletedAt: map[uint32]int{}}
		for _, id := range byFirst[first] {
			l.liveSince[id] = liveSince[id]
		}
		if err := s.visit(ctx, sel.Contact, first, byFirst[first], l.add); err != nil {
			return nil, err
		}
		if len(l.listed) > l.room {
			return nil, errTooMany
		}
		for i, row := range l.rows {
			if i >= l.deletedAt[row] {
				rows = append(rows, l.listed[i])
			}
		}
	}
	return rows, nil
}

// visit calls use with the records from a number on, of all contacts or of one.
func (s Shard) visit(ctx context.Context, contact string, first uint64, segments []schema.SegmentID, use func(*feed.Record)) error {
	if contact != "" {
		return s.Feed.RecordsOf(ctx, []byte(contact), math.MinInt64, use)
	}
	r, err := s.Feed.Read(first, segments...)
	if err != nil {
		return err
	}
	return read(ctx, r, s.Feed.Next(), use)
}

// lister collects the transitions of some segments.
type lister struct {
	liveSince map[schema.SegmentID]int64
	until     int64
	room      int

	listed    []Listed
	rows      []uint32       // of each of listed
	deletedAt map[uint32]int // by row: what was listed before this index is of a contact that is gone
}

func (l *lister) add(record *feed.Record) {
	if record.Deleted {
		l.deletedAt[record.Row] = len(l.listed)
		return
	}
	isErased := len(record.ID) == 0
	if isErased || record.Stamp > l.until || len(l.listed) > l.room {
		return
	}
	for i, m := range record.Moves {
		if since, isWanted := l.liveSince[m.Segment()]; isWanted && record.Stamp >= since {
			t := Transition{m, record.Stamp, record.DueOf(i), transition.OriginOf(record.Cause, record.Silent)}
			l.listed = append(l.listed, Listed{t, string(record.ID)})
			l.rows = append(l.rows, record.Row)
		}
	}
}
