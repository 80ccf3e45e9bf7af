package intake

import (
	"context"

	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
)

// beginFollowing has the rows of a request that is no COPY follow merges and erasures, by the same rule.
func (in *upload) beginFollowing(ctx context.Context, req *Request) error {
	if req.ReusesIDs || req.Lookup || req.Copy != nil {
		return nil
	}
	sch, err := in.node.Schema(in.base)
	if err != nil {
		return err
	}
	if req.ConfirmsFollowing {
		in.total.ReuseIDs = new(false)
	}
	horizon := node.RecentHorizon(ctx, in.node, sch)
	in.oldIDs = diff.FollowOldIDs(req.Target, horizon, in.ask, req.Effects.DryRun, func(ctx context.Context, ids *change.Strings) (map[string]identity.Past, error) {
		return identity.Of(in.node, sch).RecentPasts(ctx, horizon, ids)
	})
	return nil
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
