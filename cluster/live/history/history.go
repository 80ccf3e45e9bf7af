// Package history answers questions about the recorded transitions of one shard: who entered, left or stayed in a live segment,
// what happened to one contact, and how many members a segment has. It reads the shard's feed, and evaluates a segment only where
// transitions cannot tell. It knows no other shard, and does not wait for transitions that are due (cluster/node).
package history

import (
	"context"

	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/storage/schema"
)

// Shard is what is known of the live segments in one shard.
type Shard struct {
	Feed *feed.Feed
	// Snapshot returns the members of now, and the number of transitions that add up to them.
	Snapshot func() (Snapshot, uint64, error)
}

// Snapshot is the members of a shard's live segments at one moment.
type Snapshot interface {
	// Rows returns a bit for each row, set for the members; the caller may change them. live is false of a segment that has not
	// reached the shard yet, or is gone.
	Rows(ctx context.Context, segment schema.SegmentID) (rows []uint64, live bool, err error)
	Release()
}

// checkEvery is how many records are read between two looks at the context: about a millisecond.
const checkEvery = 8192

// read calls f with the records of a reader whose transitions come before a number, and closes it. The end keeps a fast writer
// from holding the reader for ever.
func read(ctx context.Context, r *feed.Reader, end uint64, f func(*feed.Record)) error {
	defer r.Close()
	for i := 0; ; i++ {
		if i%checkEvery == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		record, err := r.Next()
		if record == nil || record.Number+uint64(len(record.Moves)) > end {
			return err
		}
		f(record)
	}
}
