package history

import (
	"context"
	"errors"

	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// attempts is how often a read is tried while the feed keeps dropping what it is about to read.
const attempts = 5

// Totals returns the members of a segment and its daily counts from a day on. The segment is evaluated the first time only: the
// feed follows its size from then on.
func (s Shard) Totals(ctx context.Context, segment schema.SegmentID, from int64) (t feed.Totals, err error) {
	for range attempts {
		t = s.Feed.Totals(segment, from)
		if t.Counted {
			return t, nil
		}
		t.Members, err = s.count(ctx, segment, t)
		if !errors.Is(err, feed.ErrExpired) {
			break
		}
	}
	return t, err
}

// count returns the size of a segment at the moment of some totals: the members of a later snapshot, less the growth in between.
func (s Shard) count(ctx context.Context, segment schema.SegmentID, at feed.Totals) (members int64, err error) {
	snapshot, end, err := s.Snapshot()
	if err != nil {
		return 0, err
	}
	defer snapshot.Release()
	grown, err := s.growth(ctx, segment, at.Number, end)
	if err != nil {
		return 0, err
	}
	rows, live, err := snapshot.Rows(ctx, segment)
	if err != nil || !live {
		return 0, err
	}
	members = int64(kernel.Count(rows)) - grown
	s.Feed.SetMembers(segment, at, members)
	return members, nil
}

// growth returns entered − left of the transitions from one number up to another.
func (s Shard) growth(ctx context.Context, segment schema.SegmentID, from, end uint64) (net int64, err error) {
	if from == end {
		return 0, nil
	}
	r, err := s.Feed.Read(from, segment)
	if err != nil {
		return 0, err
	}
	err = read(ctx, r, end, func(record *feed.Record) {
		for _, m := range record.Moves {
			switch {
			case m.Segment() != segment:
			case m.Entered():
				net++
			default:
				net--
			}
		}
	})
	return net, err
}
