package node

import (
	"context"
	"errors"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node/internal/backups"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// What the record of choices needs of a node. That lies above it, since it must know who was merged into whom.

// WriteObserver is told of the writes and erasures that go through a node. Its error fails them.
type WriteObserver interface {
	// BeforeWrite may return a function that runs once the write has succeeded, before it is acknowledged.
	BeforeWrite(ctx context.Context, sch *schema.Schema, parts []change.Part, isLoad bool) (after func() error, _ error)
	BeforeErasure(ctx context.Context, sch *schema.Schema, ids [][]byte) error
	// CompareConsents finds the noes that a restore would undo.
	CompareConsents(ctx context.Context, present, restored *schema.Schema, inBackup func(name string) *tables.Table) (ConsentChanges, error)
	// FollowAddresses finds what the restored addresses mean for the refusals since the backup. It changes nothing.
	FollowAddresses(ctx context.Context, restored *schema.Schema, inBackup func(name string) *tables.Table) ([]AddressChanges, error)
}

// ConsentChanges is the result of WriteObserver.CompareConsents.
type ConsentChanges = backups.ConsentChanges

func (h host) CompareConsents(ctx context.Context, present, restored *schema.Schema, inBackup func(name string) *tables.Table) (ConsentChanges, error) {
	o := h.n.observer.Load()
	if o == nil {
		return ConsentChanges{}, errors.New("this node records no choices")
	}
	return (*o).CompareConsents(ctx, present, restored, inBackup)
}

// AddressChanges is the result of WriteObserver.FollowAddresses for one channel.
type AddressChanges = backups.AddressChanges

func (h host) FollowAddresses(ctx context.Context, restored *schema.Schema, inBackup func(name string) *tables.Table) ([]AddressChanges, error) {
	o, err := h.restoreObserver()
	if err != nil {
		return nil, err
	}
	return o.FollowAddresses(ctx, restored, inBackup)
}

// restoreObserver also serves a node that is still starting.
func (h host) restoreObserver() (WriteObserver, error) {
	if o := h.n.observer.Load(); o != nil {
		return *o, nil
	}
	if h.n.cfg.RestoreObserver == nil {
		return nil, errors.New("this node records no choices")
	}
	return h.n.cfg.RestoreObserver(h.n), nil
}

// ObserveWrites sets the observer of a node.
func ObserveWrites(n *Node, o WriteObserver) { n.observer.Store(&o) }

// observed runs a write between the two calls of the node's observer.
func observed[T any](ctx context.Context, n *Node, sch *schema.Schema, parts []change.Part, isLoad bool, write func() (T, error)) (done T, err error) {
	var after func() error
	if o := n.observer.Load(); o != nil && !sch.Options.Frozen {
		after, err = (*o).BeforeWrite(ctx, sch, parts, isLoad)
		if err != nil {
			return done, n.explainReplaced(ctx, sch, err)
		}
	}
	done, err = write()
	if err != nil || after == nil {
		return done, err
	}
	return done, unrecordedConsent(ctx, after())
}

// unrecordedConsent explains a failure of an observer after a write. err may be nil.
func unrecordedConsent(ctx context.Context, err error) error {
	if err == nil || ctx.Err() != nil {
		return err
	}
	return diag.New(diag.Unavailable, diag.Span{}, "the rows are written, but what they say about consent could not be recorded (%s)", refusal(err).Msg).
		WithHint("send the write again, under the same idempotency key if it has one").Because(diag.OutcomeUnknown)
}

// OutsideOperation returns a context whose changes take effect at once. They keep the cause of the operation, and stay silent if that is.
func OutsideOperation(ctx context.Context) context.Context {
	op, _ := ctx.Value(operationKey{}).(live.Operation)
	return WithOperation(ctx, live.Operation{Cause: op.Cause, Silent: op.Silent})
}

// LockUpgrade lets one goroutine of a node at a time upgrade the data of a base.
func LockUpgrade(n *Node, base schema.BaseID) (unlock func()) {
	n.upgrading.Lock(base)
	return func() { n.upgrading.Unlock(base) }
}
