package source

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

const (
	// An erasure that is still in the catalog's journal after erasureGrace is taken to be cut off. Finishing one that runs does no harm.
	erasureGrace        = time.Minute
	longestErasurePause = time.Hour
)

// FinishErasures erases the contacts that an erasure by a condition has deleted before it was cut off.
func (w *Writer) FinishErasures(ctx context.Context, sch *schema.Schema) error {
	unfinished, err := w.node.UnfinishedErasures(ctx, sch)
	if err != nil {
		return err
	}
	return w.eraseDeleted(ctx, sch, unfinished)
}

// eraseLateLinks repeats the erasure of users to whom a login has linked a device while they were erased. Merging the visitor would bring
// them back. loggedIn has the time of each user's newest login, in ms.
func (w *Writer) eraseLateLinks(ctx context.Context, sch *schema.Schema, loggedIn map[string]int64) error {
	erased, err := w.node.Deletions(ctx, sch, slices.Collect(maps.Keys(loggedIn)))
	if err != nil {
		return err
	}
	maps.DeleteFunc(erased, func(id string, d node.Deletion) bool { return !d.Lasting || d.Returned || loggedIn[id] > d.At })
	return w.eraseDeleted(ctx, sch, slices.Sorted(maps.Keys(erased)))
}

func (w *Writer) eraseDeleted(ctx context.Context, sch *schema.Schema, ids []string) error {
	for round := range slices.Chunk(ids, write.MaxDeletedIDs) {
		forgotten, err := w.Forget(ctx, sch, round, w.node.TombstoneOf(sch, true))
		if err != nil {
			return err
		}
		if err := w.Erase(ctx, sch, forgotten, false); err != nil {
			return err
		}
	}
	return nil
}

// erasureRetry is when a base's journal is looked at next, in ms.
type erasureRetry struct {
	at    int64
	pause time.Duration
}

// finishAbandonedErasures calls FinishErasures for the bases that are due in before, and returns the same for the next call.
func (w *Writer) finishAbandonedErasures(ctx context.Context, before map[schema.BaseID]erasureRetry) map[schema.BaseID]erasureRetry {
	next := map[schema.BaseID]erasureRetry{}
	for _, sch := range w.node.BasesWithErasures() {
		retry, known := before[sch.Base]
		if known && w.Now() < retry.at {
			next[sch.Base] = retry
			continue
		}
		pause := erasureGrace
		if known {
			if err := w.FinishErasures(ctx, sch); err != nil && ctx.Err() == nil {
				w.cfg.Logger.Warn("an erasure could not be finished, and is tried again", "base", sch.Name, "err", err)
				pause = min(2*retry.pause, longestErasurePause)
			}
		}
		next[sch.Base] = erasureRetry{w.Now() + pause.Milliseconds(), pause}
	}
	return next
}
