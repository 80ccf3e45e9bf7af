package source

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/deadline"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

const (
	upkeepEvery = 3 * time.Second
	// upkeepTimeout keeps one base from holding up the others.
	upkeepTimeout = 30 * time.Second
	// pendingFor is how long an alias stays pending. By then every request that read the visitor before the link has ended, and so have its
	// writes.
	pendingFor = time.Minute
	// purgeTextsEvery is how often the texts of deleted aliases and expired parked messages are removed from the dictionaries.
	purgeTextsEvery = time.Hour
	// upkeepPageSize is how many contacts of a system base one query returns.
	upkeepPageSize = 1000
)

// Upkeep is the background work of sources, and runs until ctx ends. On every node it retries the merges of that node's unfinished
// requests. While the node leads the catalog, it also tends the bases that are due.
func (w *Writer) Upkeep(ctx context.Context) {
	var finishing sync.WaitGroup
	defer finishing.Wait()
	finishing.Go(func() {
		for wait.For(ctx, upkeepEvery) == nil {
			_ = w.finishRequests(ctx) // the catalog's leader logs merges that fail
		}
	})
	w.node.WhileLeadingCatalog(ctx, func(ctx context.Context) {
		var last string
		var erasures map[schema.BaseID]erasureRetry
		for wait.For(ctx, upkeepEvery) == nil {
			erasures = w.finishAbandonedErasures(ctx, erasures)
			err := w.tendDue(ctx)
			if err != nil && ctx.Err() == nil && err.Error() != last {
				w.cfg.Logger.Warn("visitors could not be merged or removed, and are tried again", "err", err)
			}
			// Remember the error, so that a lasting failure is logged once.
			last = ""
			if err != nil {
				last = err.Error()
			}
		}
	})
}

// tendDue is Tend for the bases that have changed or have a deadline. The purge of texts concerns all.
func (w *Writer) tendDue(ctx context.Context) (err error) {
	if w.lastPurgePeriod.Load() != w.Now()/purgeTextsEvery.Milliseconds() {
		return w.Tend(ctx)
	}
	w.node.VisitDueSources(func(base *schema.Schema) int64 {
		pending, failed := w.tendBase(ctx, base, false, false)
		err = errors.Join(err, failed)
		if pending || failed != nil {
			return deadline.Now
		}
		return w.nextExpiry(base)
	})
	return errors.Join(err, w.finishRequests(ctx))
}

// nextExpiry returns when to look for silent visitors again, in ms. They stay at most a hundredth longer than they should.
func (w *Writer) nextExpiry(base *schema.Schema) int64 {
	next := int64(deadline.Never)
	for _, src := range w.node.Catalog().Sources(base.Base) {
		if kept := visitorRetention(src); kept > 0 && !src.Paused {
			next = min(next, w.Now()+kept/100)
		}
	}
	return next
}

// Tend does one round of maintenance for all bases: it finishes the merges of pending aliases, stores the records whose contacts have
// appeared, and deletes expired visitors. Several nodes may run it at once.
func (w *Writer) Tend(ctx context.Context) (err error) {
	cat := w.node.Catalog()
	period := w.Now() / purgeTextsEvery.Milliseconds()
	purgeTexts := w.lastPurgePeriod.Swap(period) != period
	for _, base := range cat.Bases() {
		if catalog.IsActive(base) && cat.HadSource(base.Base) {
			_, failed := w.tendBase(ctx, base, purgeTexts, true)
			err = errors.Join(err, failed)
		}
	}
	return errors.Join(err, w.finishRequests(ctx))
}

// tendBase says whether the base has had pending aliases or waiting records, which need another round. allWaiting is as in tendWaiting.
func (w *Writer) tendBase(ctx context.Context, base *schema.Schema, purgeTexts, allWaiting bool) (pending bool, _ error) {
	systemBase := w.node.Catalog().Annex(base.Base)
	if systemBase == nil { // dropped meanwhile
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, upkeepTimeout)
	defer cancel()
	unordered := w.keepOrderOfAll(ctx, base)
	pending, unmerged := w.finishMerges(ctx, base, systemBase)
	waits, unstored := w.tendWaiting(ctx, base, systemBase, allWaiting)
	pending = pending || waits
	failed := errors.Join(unordered, unmerged, unstored, w.expire(ctx, base, systemBase))
	if purgeTexts {
		failed = errors.Join(failed, w.node.ForgetTexts(ctx, systemBase))
	}
	if failed != nil {
		return pending, fmt.Errorf("base %s: %w", base.Name, failed)
	}
	return pending, nil
}

// finishMerges merges the visitors of all pending aliases, and clears the pending mark once it is older than pendingFor (rule 3 in
// alias.go). It says whether there were any.
func (w *Writer) finishMerges(ctx context.Context, base, systemBase *schema.Schema) (found bool, _ error) {
	// Read the clock before merging. The mark may be cleared only by a merge that began after pendingFor was over, since until then a
	// racing request may still write to the visitor.
	pendingCutoff := w.Now() - pendingFor.Milliseconds()
	var mergeErr error
	for after := ""; ; {
		text := fmt.Sprintf("SELECT id, pending FROM contacts WHERE pending IS NOT NULL AND id > $1 ORDER BY id LIMIT %d", upkeepPageSize)
		rows, err := w.query(ctx, systemBase, text, textValue(after))
		if err != nil || len(rows) == 0 {
			return found, errors.Join(mergeErr, err)
		}
		found = true
		failed, err := w.mergeLinked(ctx, base, systemBase, firstColumn(rows))
		if err != nil {
			return found, err
		}
		var u upsertBuilder
		for i, r := range rows {
			if i < len(failed) && failed[i] != nil {
				mergeErr = failed[i]
				// After a transient failure the alias stays pending. A merge that can never succeed, as with too many events, is given up.
				if dataErrorReason(mergeErr) == "" {
					continue
				}
			}
			if r[1].I < pendingCutoff {
				u.begin(r[0].S)
				u.rows.Put(uint32(attrPending), instantType, change.OpNull, schema.Value{})
			}
		}
		// Update only: an alias that was erased since the SELECT must not come back.
		if err := w.applyUpserts(ctx, systemBase, &u, true); err != nil || len(rows) < upkeepPageSize {
			return found, errors.Join(mergeErr, err)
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

// expire deletes the unlinked visitors that have been silent for longer than the option anonymous, and the rows of the system base that
// only held parked messages which are gone.
func (w *Writer) expire(ctx context.Context, base, systemBase *schema.Schema) error {
	for _, src := range w.node.Catalog().Sources(base.Base) {
		// A paused source receives nothing, so its visitors only seem silent.
		if kept := visitorRetention(src); kept > 0 && !src.Paused {
			// The attribute seen lags by up to the refresh interval.
			silentSince := instantValue(w.Now() - kept - seenRefreshInterval(src))
			if err := w.deleteWhere(ctx, []*schema.Schema{base, systemBase}, "owner IS NULL AND source = $1 AND seen < $2", intValue(src.ID), silentSince); err != nil {
				return err
			}
		}
	}
	return w.deleteWhere(ctx, []*schema.Schema{systemBase}, "owner IS NULL AND seen IS NULL AND DID NOT parked")
}

// deleteWhere deletes the ids that match a condition in the system base from each of bases, in order. The system base must be the last: it
// is how a later round finds the ids again if this one fails halfway.
//
// A visitor may return at any moment, and must not lose its new events. There are no locks, so the deletion is optimistic. It relies on a
// request writing to the system base before it writes to the base.
func (w *Writer) deleteWhere(ctx context.Context, bases []*schema.Schema, where string, values ...schema.Value) error {
	systemBase := bases[len(bases)-1]
	text := fmt.Sprintf("SELECT id FROM contacts WHERE %s ORDER BY id LIMIT %d", where, upkeepPageSize)
	for {
		rows, err := w.query(ctx, systemBase, text, values...)
		if err != nil || len(rows) == 0 {
			return err
		}
		// 1. Take a hash of each candidate's state in each base.
		ids := firstColumn(rows)
		hashes := make([]map[string]uint64, len(bases))
		for i, sch := range bases {
			hashes[i], err = w.node.Hashes(ctx, sch, ids)
			if err != nil {
				return err
			}
		}
		// 2. Evaluate the condition again. A visitor that returned before its hash was taken no longer matches.
		still, err := w.query(ctx, systemBase, text, values...)
		if err != nil {
			return err
		}
		// 3. Delete on the condition that the hash is the same. That protects a visitor that has returned since.
		ids = firstColumn(still)
		for i, sch := range bases {
			if err := w.deleteUnchanged(ctx, sch, ids, hashes[i]); err != nil {
				if known, ok := errors.AsType[*diag.Error](err); ok && known.Code == diag.Conflict {
					return nil // a visitor has returned; the others in its group are left to the next round
				}
				return err
			}
		}
		if len(rows) < upkeepPageSize {
			return nil
		}
	}
}

// deleteUnchanged deletes the contacts that still have the given hashes. It skips ids without a hash. A changed contact is a conflict.
func (w *Writer) deleteUnchanged(ctx context.Context, sch *schema.Schema, ids []string, hashes map[string]uint64) error {
	var parts []change.Part
	for _, id := range ids {
		if hashes[id] != 0 {
			part := deletion(id)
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
