package source

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

const (
	upkeepEvery = 3 * time.Second
	// upkeepWithin keeps one base from holding up the others.
	upkeepTimeout = 30 * time.Second
	// pendingFor is how long an alias stays pending. A request that has not seen it has ended long before, and so have its writes.
	pendingFor = time.Minute
	// forgetEvery is how often the texts of deleted aliases and of expired parked messages are taken out of the dictionaries.
	purgeTextsEvery = time.Hour
	// tendedAtOnce is how many contacts of an annex one step looks at.
	upkeepPageSize = 1000
)

// Upkeep runs Tend whenever this node leads the catalog and a base has an annex, until ctx ends.
// On every node it finishes the requests that wait for merges.
func (w *Writer) Upkeep(ctx context.Context) {
	var finishing sync.WaitGroup
	defer finishing.Wait()
	finishing.Go(func() {
		for w.awaitSystemBase(ctx); wait.For(ctx, upkeepEvery) == nil; w.awaitSystemBase(ctx) {
			_ = w.finishRequests(ctx) // the catalog's leader logs merges that fail
		}
	})
	w.node.WhileLeadingCatalog(ctx, func(ctx context.Context) {
		var last string
		for w.awaitSystemBase(ctx); wait.For(ctx, upkeepEvery) == nil; w.awaitSystemBase(ctx) {
			err := w.Tend(ctx)
			if err != nil && ctx.Err() == nil && err.Error() != last {
				w.cfg.Logger.Warn("visitors could not be merged or removed, and are tried again", "err", err)
			}
			if last = ""; err != nil {
				last = err.Error()
			}
		}
	})
}

// awaitAnnex returns when some base has an annex, or ctx has ended. One whose sources were dropped may still have merges to finish.
func (w *Writer) awaitSystemBase(ctx context.Context) {
	for cat := w.node.Catalog(); ctx.Err() == nil; {
		revised := cat.SourcesRevised() // before the look, so that no change falls between the two
		if slices.ContainsFunc(cat.Bases(), func(sch *schema.Schema) bool { return catalog.IsAnnex(sch.Name) }) {
			return
		}
		select {
		case <-revised:
		case <-ctx.Done():
		}
	}
}

// Tend finishes the merges of pending aliases, and removes the visitors that their sources no longer keep. It is safe on several nodes at once.
func (w *Writer) Tend(ctx context.Context) (err error) {
	cat, period := w.node.Catalog(), w.Now()/purgeTextsEvery.Milliseconds()
	purgeTexts := w.lastPurgePeriod.Swap(period) != period
	for _, systemBase := range cat.Bases() {
		if !catalog.IsAnnex(systemBase.Name) {
			continue
		}
		if base := cat.BaseByID(catalog.AnnexOf(systemBase.Name)); base != nil {
			ctx, cancel := context.WithTimeout(ctx, upkeepTimeout)
			failed := errors.Join(w.keepOrderOfAll(ctx, base), w.finishMerges(ctx, base, systemBase), w.expire(ctx, base, systemBase))
			if purgeTexts {
				failed = errors.Join(failed, w.node.ForgetTexts(ctx, systemBase))
			}
			if failed != nil {
				err = errors.Join(err, fmt.Errorf("base %s: %w", base.Name, failed))
			}
			cancel()
		}
	}
	return errors.Join(err, w.finishRequests(ctx))
}

func (w *Writer) finishMerges(ctx context.Context, base, systemBase *schema.Schema) error {
	// The clock is read first: an alias is settled only by a look that came after its time was over.
	pendingCutoff := w.Now() - pendingFor.Milliseconds()
	var mergeErr error
	for after := ""; ; {
		text := fmt.Sprintf("SELECT id, pending FROM contacts WHERE pending IS NOT NULL AND id > $1 ORDER BY id LIMIT %d", upkeepPageSize)
		rows, err := w.query(ctx, systemBase, text, textValue(after))
		if err != nil || len(rows) == 0 {
			return errors.Join(mergeErr, err)
		}
		failed, err := w.mergeLinked(ctx, base, systemBase, firstColumn(rows))
		if err != nil {
			return err
		}
		var u upsertBuilder
		for i, r := range rows {
			if i < len(failed) && failed[i] != nil {
				if mergeErr = failed[i]; dataErrorReason(mergeErr) == "" {
					continue
				}
				// No repetition helps, as with too many events. The error names no contact.
			}
			if r[1].I < pendingCutoff {
				u.begin(r[0].S)
				u.rows.Put(uint32(catalog.AnnexPending), instantType, change.OpNull, schema.Value{})
			}
		}
		if err := w.applyUpserts(ctx, systemBase, &u, true); err != nil || len(rows) < upkeepPageSize {
			return errors.Join(mergeErr, err)
		}
		after = rows[len(rows)-1][0].S
	}
}

func firstColumn(rows [][]schema.Value) []string {
	texts := make([]string, len(rows))
	for i, r := range rows {
		texts[i] = r[0].S
	}
	return texts
}

// expire removes silent visitors, and the ids that the annex had only for parked messages.
func (w *Writer) expire(ctx context.Context, base, systemBase *schema.Schema) error {
	for _, src := range w.node.Catalog().Sources(base.Base) {
		if kept := visitorRetention(src); kept > 0 && !src.Paused { // nobody can be seen by a source that is paused
			silentSince := instantValue(w.Now() - kept - seenRefreshInterval(src))
			if err := w.deleteWhere(ctx, []*schema.Schema{base, systemBase}, "owner IS NULL AND source = $1 AND seen < $2", intValue(src.ID), silentSince); err != nil {
				return err
			}
		}
	}
	return w.deleteWhere(ctx, []*schema.Schema{systemBase}, "owner IS NULL AND seen IS NULL AND DID NOT parked")
}

// remove deletes from some bases, in their order, the ids that fit a condition in the last of them, which is the annex.
//
// A visitor may come back at any moment, and writes to the annex before it writes to the base. So all its contacts are read, then the
// condition is asked again, and each is deleted only if it is still as it was read.
func (w *Writer) deleteWhere(ctx context.Context, bases []*schema.Schema, where string, values ...schema.Value) error {
	systemBase, text := bases[len(bases)-1], fmt.Sprintf("SELECT id FROM contacts WHERE %s ORDER BY id LIMIT %d", where, upkeepPageSize)
	for {
		rows, err := w.query(ctx, systemBase, text, values...)
		if err != nil || len(rows) == 0 {
			return err
		}
		ids, hashes := firstColumn(rows), make([]map[string]uint64, len(bases))
		for i, sch := range bases {
			if hashes[i], err = w.node.Hashes(ctx, sch, ids); err != nil {
				return err
			}
		}
		still, err := w.query(ctx, systemBase, text, values...)
		if err != nil {
			return err
		}
		ids = firstColumn(still)
		for i, sch := range bases {
			if err := w.deleteUnchanged(ctx, sch, ids, hashes[i]); err != nil {
				if known, ok := errors.AsType[*diag.Error](err); ok && known.Code == diag.Conflict {
					return nil // somebody came back; the others of the group are left to the next round
				}
				return err
			}
		}
		if len(rows) < upkeepPageSize {
			return nil
		}
	}
}

func (w *Writer) deleteUnchanged(ctx context.Context, sch *schema.Schema, ids []string, hashes map[string]uint64) error {
	var parts []change.Part
	for _, id := range ids {
		if part := deletion(id); hashes[id] != 0 {
			part.IfHash = hashes[id]
			parts = append(parts, part)
		}
	}
	if len(parts) == 0 {
		return nil
	}
	_, err := w.apply(ctx, sch, parts...)
	return err
}
