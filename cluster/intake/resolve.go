package intake

import (
	"context"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/identity"
	"github.com/musterdb/muster/cluster/intake/diff"
)

// beginFollowing gives a batch that asks for it the rule of COPY for merged and erased ids.
func (in *upload) beginFollowing(ctx context.Context, req *Request) error {
	if !req.FollowsIDs || req.Copy != nil || in.node.Catalog().ClusterVersion() < catalog.VersionOfRedirectedBatches {
		return nil
	}
	sch, err := in.store.Schema(in.base)
	if err != nil {
		return err
	}
	in.total.ReuseIDs = new(false)
	in.oldIDs, err = diff.BeginOldIDs(ctx, in.stmt, sch, &diff.Options{}, in.ask, req.Effects.DryRun)
	return err
}

// resolving returns the context under which the rows of a request follow the merges and erasures that happen while it runs.
func (in *upload) resolving(ctx context.Context, req *Request) (context.Context, error) {
	sch, err := in.node.Schema(req.Base)
	if err != nil || req.Lookup {
		return ctx, err
	}
	registry := identity.Of(in.node, sch)
	policy := identity.FillGaps
	if req.By != "" {
		policy = identity.NewestWins
	}
	if req.Copy != nil || in.oldIDs != nil {
		return registry.ResolvedAt(ctx, in.oldIDs.Horizon(), policy), nil
	}
	return registry.Resolving(ctx, policy), nil
}
