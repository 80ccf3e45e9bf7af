package consent

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// What a source with a preset needs of the choices that it has reported before.

// Stay is the time for which a provider knows a person under another address than their contacts have.
type Stay struct {
	Address      int64 // the Key of a scalar.Address
	Since, Until int64 // ms
	Contacts     []string
}

// Includes counts both ends, since providers give whole seconds.
func (s Stay) Includes(time int64) bool { return s.Since <= time && time <= s.Until }

// Copies returns what a choice about the address means for the contacts. A refusal counts even if it is from before the stay.
func (s Stay) Copies(c tables.Choice, channels []string) (copies []Report) {
	switch {
	case c.IsOptIn() && s.Includes(c.Time):
		c.Kind = tables.OptIn // a sign-up would end the bounces of another address
	case !c.Refuses(), c.IsOfAddress(), c.Time > s.Until:
		return nil
	}
	c.Medium = scalar.Email
	c.IsAdopted = false
	for _, contact := range s.Contacts {
		copies = append(copies, Report{Choice: c, Channels: channels, Contact: contact})
	}
	return copies
}

// FollowMove gives the contacts of a stay the opt-ins and the standing refusals that a source has reported about its address.
func (r Record) FollowMove(ctx context.Context, src *catalog.Source, stay Stay) error {
	if err := r.node.SyncCatalog(ctx); err != nil {
		return err
	}
	channels := r.FromProvider(src, preset.Choice{}).Channels
	stored := r.table(cmp.Or(src.Options["channel"], commonTable)).Choices(stay.Address)
	standing := stored.Standing(scalar.Email)
	var reports []Report
	for _, c := range stored.All {
		counts := c.Stay == 0 && (slices.Contains(standing, c) || c.IsOptIn())
		if counts && c.Origin == src.Name {
			reports = append(reports, stay.Copies(c, channels)...)
		}
	}
	_, err := r.Store(ctx, reports)
	return err
}

// CameLater says whether a provider's report repeats a refusal that was recorded before a contact had its address.
func (r Record) CameLater(report *Report, contact string) bool {
	if !report.Refuses() || report.IsOfAddress() || r.needsUpgrade() {
		return false
	}
	name := commonTable
	if len(report.Channels) > 0 {
		name = report.Channels[0]
	}
	table := r.table(name)
	isRepeat := slices.ContainsFunc(table.Choices(report.At.Key).All, report.isStoredAs)
	return isRepeat && !slices.ContainsFunc(table.Choices(personKey(contact)).All, report.isStoredAs)
}

// Lifted is a channel on which a refusal does not stand.
type Lifted struct {
	Channel *schema.Segment
	ByName  bool // a later SUBSCRIBE has named the contact, so it was no housemate's
}

// WhereLifted returns the channels on which something has lifted a source's unsubscribe. Store must have got the report.
func (r Record) WhereLifted(report *Report) (all []Lifted) {
	if report.Kind != tables.Unsubscribe || report.Contact == "" {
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
