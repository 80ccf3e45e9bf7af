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
	upkeepWithin = 30 * time.Second
	// pendingFor is how long an alias stays pending. A request that has not seen it has ended long before, and so have its writes.
	pendingFor = time.Minute
	// forgetEvery is how often the texts of deleted aliases and of expired parked messages are taken out of the dictionaries.
	forgetEvery = time.Hour
	// tendedAtOnce is how many contacts of an annex one step looks at.
	tendedAtOnce = 1000
)

// Upkeep runs Tend whenever this node leads the catalog and a base has an annex, until ctx ends.
// On every node it finishes the requests that wait for merges.
func (w *Writer) Upkeep(ctx context.Context) {
	var finishing sync.WaitGroup
	defer finishing.Wait()
	finishing.Go(func() {
		for w.awaitAnnex(ctx); wait.For(ctx, upkeepEvery) == nil; w.awaitAnnex(ctx) {
			_ = w.finishRequests(ctx) // the catalog's leader logs merges that fail
		}
	})
	w.node.WhileLeadingCatalog(ctx, func(ctx context.Context) {
		var last string
		for w.awaitAnnex(ctx); wait.For(ctx, upkeepEvery) == nil; w.awaitAnnex(ctx) {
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
func (w *Writer) awaitAnnex(ctx context.Context) {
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
	cat, period := w.node.Catalog(), w.Now()/forgetEvery.Milliseconds()
	forgets := w.tendedIn.Swap(period) != period
	for _, annex := range cat.Bases() {
		if !catalog.IsAnnex(annex.Name) {
			continue
		}
		if base := cat.BaseByID(catalog.AnnexOf(annex.Name)); base != nil {
			ctx, cancel := context.WithTimeout(ctx, upkeepWithin)
			failed := errors.Join(w.keepOrderOfAll(ctx, base), w.finishMerges(ctx, base, annex), w.expire(ctx, base, annex))
			if forgets {
				failed = errors.Join(failed, w.node.ForgetTexts(ctx, annex))
			}
			if failed != nil {
				err = errors.Join(err, fmt.Errorf("base %s: %w", base.Name, failed))
			}
			cancel()
		}
	}
	return errors.Join(err, w.finishRequests(ctx))
}

func (w *Writer) finishMerges(ctx context.Context, base, annex *schema.Schema) error {
	// The clock is read first: an alias is settled only by a look that came after its time was over.
	settled := w.Now() - pendingFor.Milliseconds()
	var stuck error
	for after := ""; ; {
		text := fmt.Sprintf("SELECT id, pending FROM contacts WHERE pending IS NOT NULL AND id > $1 ORDER BY id LIMIT %d", tendedAtOnce)
		rows, err := w.ask(ctx, annex, text, textValue(after))
		if err != nil || len(rows) == 0 {
			return errors.Join(stuck, err)
		}
		failed, err := w.mergeLinked(ctx, base, annex, firstTexts(rows))
		if err != nil {
			return err
		}
		var u upserts
		for i, r := range rows {
			if i < len(failed) && failed[i] != nil {
				if stuck = failed[i]; misfit(stuck) == "" {
					continue
				}
				// No repetition helps, as with too many events. The error names no contact.
			}
			if r[1].I < settled {
				u.begin(r[0].S)
				u.rows.Put(uint32(catalog.AnnexPending), instantType, change.OpNull, schema.Value{})
			}
		}
		if err := w.write(ctx, annex, &u, true); err != nil || len(rows) < tendedAtOnce {
			return errors.Join(stuck, err)
		}
		after = rows[len(rows)-1][0].S
	}
}

func firstTexts(rows [][]schema.Value) []string {
	texts := make([]string, len(rows))
	for i, r := range rows {
		texts[i] = r[0].S
	}
	return texts
}

// expire removes silent visitors, and the ids that the annex had only for parked messages.
func (w *Writer) expire(ctx context.Context, base, annex *schema.Schema) error {
	for _, src := range w.node.Catalog().Sources(base.Base) {
		if kept := visitorsKeptFor(src); kept > 0 && !src.Paused { // nobody can be seen by a source that is paused
			silentSince := instantValue(w.Now() - kept - seenEvery(src))
			if err := w.remove(ctx, []*schema.Schema{base, annex}, "owner IS NULL AND source = $1 AND seen < $2", intValue(src.ID), silentSince); err != nil {
				return err
			}
		}
	}
	return w.remove(ctx, []*schema.Schema{annex}, "owner IS NULL AND seen IS NULL AND DID NOT parked")
}

// remove deletes from some bases, in their order, the ids that fit a condition in the last of them, which is the annex.
//
// A visitor may come back at any moment, and writes to the annex before it writes to the base. So all its contacts are read, then the
// condition is asked again, and each is deleted only if it is still as it was read.
func (w *Writer) remove(ctx context.Context, bases []*schema.Schema, where string, values ...schema.Value) error {
	annex, text := bases[len(bases)-1], fmt.Sprintf("SELECT id FROM contacts WHERE %s ORDER BY id LIMIT %d", where, tendedAtOnce)
	for {
		rows, err := w.ask(ctx, annex, text, values...)
		if err != nil || len(rows) == 0 {
			return err
		}
		ids, hashes := firstTexts(rows), make([]map[string]uint64, len(bases))
		for i, sch := range bases {
			if hashes[i], err = w.node.Hashes(ctx, sch, ids); err != nil {
				return err
			}
		}
		still, err := w.ask(ctx, annex, text, values...)
		if err != nil {
			return err
		}
		ids = firstTexts(still)
		for i, sch := range bases {
			if err := w.deleteUnchanged(ctx, sch, ids, hashes[i]); err != nil {
				if known, ok := errors.AsType[*diag.Error](err); ok && known.Code == diag.Conflict {
					return nil // somebody came back; the others of the group are left to the next round
				}
				return err
			}
		}
		if len(rows) < tendedAtOnce {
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
