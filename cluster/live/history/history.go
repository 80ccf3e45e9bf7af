// Package history answers queries about the recorded transitions of one shard: who entered, left or stayed in a live segment
// (cache.go), what happened to one contact (contact.go), and how many members a segment has (totals.go). It knows no other shard, and
// does not wait for transitions that are due; cluster/node does both.
//
// ENTERED, LEFT and FOR take these steps:
//
//  1. [Covers] checks that the feed still has the query's window.
//  2. For FOR, a snapshot gives the members of now. The first members of a segment have no transitions, so the feed cannot tell them.
//  3. The segment's cached timeline is extended to the end of the feed, and scanned.
//
// Invariants:
//
//   - An answer is exact or an error. It never depends on what is cached: if the feed has dropped a part of the window, the query fails
//     even though a timeline still has it.
//   - Transitions before the deletion of a contact never count for whoever gets its row or its id.
//   - The cache holds rows and no ids, so an erasure need not visit it.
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

// read calls f with a reader's records up to the number end, and closes the reader. Without that end, a fast writer could keep the
// reader going for ever.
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
