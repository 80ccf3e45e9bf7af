package intake

import (
	"context"

	"github.com/musterdb/muster/cluster/identity"
)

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
	if req.Copy != nil {
		return registry.ResolvedAt(ctx, in.oldIDs.Horizon(), policy), nil
	}
	return registry.Resolving(ctx, policy), nil
}
