package node

import (
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// estimateUsageCall returns the figure by which a group's leader checks a base's quota.
const estimateUsageCall groupCall[schema.BaseID, int64] = "estimate-usage"

// CheckRoom implements delivery.Host. The grace and the reserve of small writes do not count, since an opt-out may come in a batch.
func (h host) CheckRoom(ctx context.Context, base schema.BaseID) error {
	sch := h.n.cat.BaseByID(base)
	if sch == nil {
		return nil
	}
	if err := h.n.member.CheckRoom(groupsOfBase(sch)); err != nil || sch.Options.Quota == 0 {
		return err
	}
	used, err := h.highestUsage(ctx, sch)
	if err == nil && used >= sch.Options.Quota {
		return quotaError(sch, used)
	}
	return err
}

// highestUsage asks each node that leads groups of a base, because each estimates from the shards that it has.
func (h host) highestUsage(ctx context.Context, sch *schema.Schema) (int64, error) {
	byLeader := map[string]groupID{}
	for _, id := range groupsOfBase(sch) {
		byLeader[h.n.member.LeaderOf(id)] = id
	}
	estimates := make([]int64, len(byLeader))
	err := forGroups(slices.Collect(maps.Values(byLeader)), func(i int, id groupID) (err error) {
		estimates[i], err = estimateUsageCall.Call(ctx, h.n.router, id, sch.Base)
		return err
	})
	return slices.Max(estimates), err
}

func (h host) estimateUsageHere(_ context.Context, _ *dataGroup, base schema.BaseID) (int64, error) {
	sch := h.n.cat.BaseByID(base)
	if sch == nil {
		return 0, nil
	}
	return h.n.EstimatedUsage(sch), nil
}
