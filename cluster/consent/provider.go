package consent

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/intake/source/preset"
	"github.com/musterdb/muster/engine/scalar"
)

// What a source with a preset needs of the choices that it has reported before.

// FollowMove gives a contact what a source has reported about their new address there: the standing refusals, and the opt-ins since the
// move.
func (r Record) FollowMove(ctx context.Context, src *catalog.Source, contact, address string, movedAt int64) error {
	if err := r.node.SyncCatalog(ctx); err != nil {
		return err
	}
	ofSource := FromProvider(src, preset.Choice{Address: address})
	stored := r.table(cmp.Or(src.Options["channel"], commonTable)).Choices(ofSource.At.Key)
	standing := stored.Standing(scalar.Email)
	var reports []Report
	for _, c := range stored.All {
		counts := slices.Contains(standing, c) && c.Kind != tables.Block && c.Stay == 0 || c.IsOptIn() && c.Time >= movedAt
		if counts && c.Origin == src.Name {
			c.Medium = scalar.Email
			reports = append(reports, Report{Choice: c, Channels: ofSource.Channels, Contact: contact})
		}
	}
	_, err := r.Store(ctx, reports)
	return err
}
