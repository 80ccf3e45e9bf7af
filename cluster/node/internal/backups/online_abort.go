package backups

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// isRestoringCall asks a node whether it still runs the restore of a base.
const isRestoringCall rpc.NodeCall[schema.BaseID, bool] = "is-restoring"

// onlineTurn lets a node run one online restore at a time, which bounds the memory that they take.
type onlineTurn struct{ base atomic.Int64 } // 0 while none runs

// unknownBase stands for the base of a restore that has not learnt its id yet, though the catalog may have it.
const unknownBase = -1

func (t *onlineTurn) begin() error {
	if !t.base.CompareAndSwap(0, unknownBase) {
		return diag.New(diag.Unavailable, diag.Span{}, "this node is restoring another base").WithHint("try again when that has ended").Because(diag.Busy)
	}
	return nil
}

func (t *onlineTurn) set(base schema.BaseID) { t.base.Store(int64(base)) }

func (t *onlineTurn) end() { t.base.Store(0) }

func (t *onlineTurn) fills(base schema.BaseID) bool {
	running := t.base.Load()
	return running == unknownBase || running == int64(base)
}

// abort does nothing to a base that was published.
func (rs *Restorer) abort(ctx context.Context, base schema.BaseID) error {
	return rs.host.ProposeCatalog(ctx, &catalog.Command{Op: catalog.OpAbortRestore, Base: base, Restore: &catalog.RestoreChange{}})
}

// cleanUp frees the base that a restore has replaced, or else what it has copied.
func (rs *Restorer) cleanUp(base schema.BaseID) {
	ctx := rs.cfg.Running
	if err := errors.Join(rs.abort(ctx, base), rs.PurgeLeftovers(ctx)); err != nil {
		rs.cfg.Logger.Warn("what a restore has left behind could not be removed yet; it is tried again", "err", err)
	}
}

// AbortAbandoned ends the restores whose nodes no longer run them, or do not answer.
func (rs *Restorer) AbortAbandoned(ctx context.Context) error {
	for _, r := range rs.cat.Restores() {
		if rs.isRunning(ctx, r) {
			continue
		}
		if err := rs.abort(ctx, r.Base); err != nil {
			return err
		}
	}
	return nil
}

func (rs *Restorer) isRunning(ctx context.Context, r *catalog.Restoring) bool {
	if r.Node == rs.id || !rs.marker.InCluster() {
		return rs.online.fills(r.Base)
	}
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	running, _ := isRestoringCall.Call(ctx, rs.router, r.Node, r.Base)
	return running
}

// PurgeLeftovers removes abandoned restores and replaced bases from all disks. They may have any contact that is being erased.
func (rs *Restorer) PurgeLeftovers(ctx context.Context) error {
	err := rs.AbortAbandoned(ctx)
	if err != nil || !slices.ContainsFunc(rs.cat.Unpurged(), func(d catalog.DroppedBase) bool { return d.IsCopy }) {
		return err
	}
	return rs.host.PurgeDropped(ctx)
}
