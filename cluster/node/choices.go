package node

import (
	"context"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// What the record of choices needs of a node. That lies above it, since it must know who was merged into whom.

// WriteObserver is told of the writes and erasures that go through a node. Its error fails them.
type WriteObserver interface {
	// BeforeWrite may return a function that runs once the write has succeeded, before it is acknowledged.
	BeforeWrite(ctx context.Context, sch *schema.Schema, parts []change.Part, isLoad bool) (after func() error, _ error)
	BeforeErasure(ctx context.Context, sch *schema.Schema, ids [][]byte) error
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
	err = after()
	if err != nil && ctx.Err() == nil {
		err = diag.New(diag.Unavailable, diag.Span{}, "the rows are written, but what they say about consent could not be recorded (%s)", refusal(err).Msg).
			WithHint("send the write again, under the same idempotency key if it has one").Because(diag.OutcomeUnknown)
	}
	return done, err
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

type addressesRequest struct {
	Address string // the name of an attribute or a named value
	Keys    []int64
}

// foundAddresses has a key and an id for each contact.
type foundAddresses struct {
	Keys []int64
	IDs  []string
}

var addressesInspection = inspection[addressesRequest, foundAddresses]{"addresses", readAddresses}

func readAddresses(_ context.Context, in inspected, q addressesRequest) (found foundAddresses, _ error) {
	sch := in.n.newest(in.schema)
	address, err := channelplan.BindAddress(&schema.Segment{Address: q.Address}, sch, bind.Options{Clock: in.n.Clock(sch), Tables: in.n.Tables(sch)})
	if err == nil && !address.IsStored {
		err = catalog.ErrStale
	}
	for _, g := range in.groups {
		if shard := g.sm.Shard(sch.Base); shard != nil && err == nil {
			_, err = shard.FindRecipients(address.Text, address.Env, q.Keys, func(key int64, v *storage.View, row uint32) {
				found.Keys = append(found.Keys, key)
				found.IDs = append(found.IDs, string(v.ID(row)))
			})
		}
	}
	return found, err
}

// HoldersOfAddresses returns the ids of the contacts by the keys of their addresses, which an attribute or a named value of attributes has.
// Each shard keeps an index from then on, with at most 64 holders of an address. It needs catalog.VersionOfChoices.
func HoldersOfAddresses(ctx context.Context, n *Node, sch *schema.Schema, address string, keys []int64) (map[int64][]string, error) {
	fragments, err := addressesInspection.read(ctx, n, groupsOfBase(sch), sch, addressesRequest{address, keys})
	holders := make(map[int64][]string, len(keys))
	for _, found := range fragments {
		for i, key := range found.Keys {
			holders[key] = append(holders[key], found.IDs[i])
		}
	}
	return holders, err
}
