package consent

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/intake/source/preset"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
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

// Lifted is a channel on which a refusal does not stand.
type Lifted struct {
	Channel *schema.Segment
	ByName  bool // a later SUBSCRIBE has named the contact, so it was no housemate's
}

// WhereLifted returns the channels on which something has lifted a source's unsubscribe. Store must have got the report.
func (r Record) WhereLifted(report *Report) (all []Lifted) {
	if report.Kind != tables.Unsubscribe || report.Contact == "" || !r.hasPersons() {
		return nil
	}
	channels := r.schema().Channels
	for i := range channels {
		s := r.table(channels[i].Name).Standing(scalar.Recipient{Person: personKey(report.Contact), Address: report.At})
		s.Medium = report.Medium
		stands := slices.ContainsFunc(s.Refusals(), func(c tables.Choice) bool { return c.Kind == tables.Unsubscribe })
		if stands || !report.isFor(channels[i].Name) {
			continue
		}
		byName := slices.ContainsFunc(s.Person.All, func(c tables.Choice) bool {
			return c.Kind == tables.Subscribe && c.Person != 0 && c.Time > report.Time
		})
		all = append(all, Lifted{&channels[i], byName})
	}
	return all
}
