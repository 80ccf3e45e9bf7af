package consent

import (
	"context"
	"iter"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/reach"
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
	rules := r.facts().On(src.Options["channel"])
	var reports []Report
	for f := range rules.Facts(stay.Address) {
		if f.Origin == src.Name && (f.IsOptIn() || f.Refuses() && rules.StandsAtAddress(f, nil)) {
			reports = append(reports, stay.Copies(f.Choice(0), channels)...)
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
	facts := r.facts()
	has := func(key int64) bool {
		return slices.ContainsFunc(facts.Record(key), func(f tables.Fact) bool {
			return !f.Is(tables.TakesBack) && (f.Channel == "" || report.isFor(f.Channel)) && report.isStoredAs(f.Choice(0))
		})
	}
	return has(report.At.Key) && !slices.ContainsFunc(facts.PresentKin(personKey(contact)), has)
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
	channels, facts, person := r.schema().Channels, r.facts(), personKey(report.Contact)
	isUnsubscribe := func(f tables.Fact) bool { return f.Kind == tables.Unsubscribe }
	for i := range channels {
		rules := facts.On(channels[i].Name)
		if !report.isFor(channels[i].Name) || slices.ContainsFunc(append(rules.Against(person, report.Medium), rules.Closing(report.At.Key, nil)...), isUnsubscribe) {
			continue
		}
		byName := false
		for f := range rules.Facts(person) {
			byName = byName || f.Kind == tables.Subscribe && !f.Is(tables.Guessed) && f.Time > report.Time
		}
		all = append(all, Lifted{&channels[i], byName})
	}
	return all
}

// LatestLifter returns the last SUBSCRIBE, opt-in or end of a block that concerns a recipient on a channel, or the zero Choice.
func (r Record) LatestLifter(channel string, to scalar.Recipient) (latest tables.Choice) {
	facts := r.facts()
	rules := facts.On(channel)
	for _, key := range append([]int64{to.Address.Key, to.Address.Spelled}, facts.PresentKin(to.Person)...) {
		for f := range rules.Facts(key) {
			if f.Lifts() && f.Time > latest.Time && (key > 0 || reach.Covers(f, to.Address.Medium)) {
				latest = f.Choice(key)
			}
		}
	}
	return latest
}

// closeComputedAddresses serves a channel whose address is computed from one attribute. A shop's opt-out is recorded under the shop's
// address, which need not be the one that the channel makes of it. So it is recorded again where the channel would mail the contacts
// that have one of some addresses in the attribute.
func (d *draft) closeComputedAddresses(v *view, addresses iter.Seq[int64]) error {
	attrs := v.addressAttributes()
	if _, isComputed := v.boundTo.Value(v.definition.Address); !isComputed || len(attrs) != 1 || attrs[0].T.Kind != schema.KindText {
		return nil
	}
	var shops []string
	for _, src := range d.node.Catalog().Sources(d.base.Base) {
		if p := presetOf(src); p != nil && p.HasCustomers() {
			shops = append(shops, shortened(src.Name))
		}
	}
	if shops == nil {
		return nil
	}
	optOuts := map[int64][]tables.Fact{}
	rules := d.on(v)
	for address := range addresses {
		if address <= 0 {
			continue
		}
		for f := range rules.Facts(address) {
			if f.Kind == tables.Unsubscribe && slices.Contains(shops, f.Origin) && rules.StandsAtAddress(f, nil) {
				optOuts[address] = append(optOuts[address], *f)
			}
		}
	}
	if len(optOuts) == 0 {
		return nil
	}
	attr, _ := v.boundTo.AttrByID(attrs[0].ID)
	asStored, err := d.bindChannel(&schema.Segment{Address: attr.Name, Text: "TRUE"}, v.boundTo)
	if err != nil {
		return err
	}
	holders := newView(asStored)
	if err := holders.loadAddresses(d.ctx, slices.Collect(maps.Keys(optOuts))); err != nil {
		return err
	}
	if err := v.loadPersons(d.ctx, slices.Collect(maps.Keys(holders.byPerson))); err != nil {
		return err
	}
	for _, address := range slices.Sorted(maps.Keys(optOuts)) {
		for _, h := range holders.byAddress[address] {
			computed := v.byPerson[h.Person].Address
			if computed.Key == 0 || computed.Key == address {
				continue
			}
			for _, f := range optOuts[address] {
				f.Address = computed.Key
				d.add(f)
			}
		}
		if err := d.flushIfFull(); err != nil {
			return err
		}
	}
	return nil
}
