package api

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// foreseesLifts says whether a dry run counts the withdrawn consents that its rows would lift. That tells who has withdrawn, so the caller
// must be able to read all channels.
func (s *Session) foreseesLifts(sch *schema.Schema) bool {
	p := s.policy(sch)
	isMasked := func(ch schema.Segment) bool { return p.Mask.Segment(ch.ID) }
	return p.Roles.Has(auth.Read) && !slices.ContainsFunc(sch.Channels, isMasked) && consent.Of(s.node, sch).MayLift()
}

// storeOfRows returns where the dry run of a load or a batch writes.
func (o *operation) storeOfRows() node.Store {
	if !o.session.foreseesLifts(o.sch) {
		return o.store
	}
	return liftCounter{o.store, consent.Of(o.session.node, o.sch)}
}

// liftCounter is the store of a dry run that also counts lifts, as the node's observer does in a real write.
type liftCounter struct {
	node.Store
	record consent.Record
}

func (c liftCounter) Write(ctx context.Context, sch *schema.Schema, ch *change.Change, batch node.Batch) (node.Written, error) {
	if err := c.record.ForeseeLifts(ctx, ch.Parts); err != nil {
		return node.Written{}, err
	}
	return c.Store.Write(ctx, sch, ch, batch)
}
