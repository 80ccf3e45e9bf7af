package consent

import (
	"context"
	"math"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine/scalar"
)

// inheritance selects the choices of the common table with which a new channel begins.
type inheritance struct {
	Record
	channel string
	sources map[string]*catalog.Source // those that name a channel by now
	// peers are the tables of the channels with the same address.
	peers []*tables.Table
	// emails has the addresses whose medium the row of a person tells. A shop also reports phone numbers.
	emails sortedKeys
	// media are those of the channel's present addresses. It is read only if some choice needs it.
	media map[scalar.Medium]bool
}

// inherit copies the common choices into the table of a new channel.
func (ch *channel) inherit(ctx context.Context) error {
	r, definition := ch.Record, ch.definition
	in := inheritance{Record: r, channel: definition.Name, sources: map[string]*catalog.Source{}, media: map[scalar.Medium]bool{}}
	for _, src := range r.node.Catalog().Sources(r.base.Base) {
		if presetOf(src) != nil && src.Options["channel"] != "" {
			in.sources[shortened(src.Name)] = src
		}
	}
	for _, peer := range r.base.Channels {
		if peer.Address == definition.Address {
			in.peers = append(in.peers, r.table(peer.Name))
		}
	}
	if err := in.readContacts(ctx, ch); err != nil {
		return err
	}
	var keys []int64
	for key, choices := range r.table(commonTable).AllChoices() {
		if key != tables.UpgradedKey {
			keys = append(keys, key)
		}
		for _, c := range choices.All {
			if c.Medium == scalar.Email && in.sources[c.Origin] != nil {
				in.emails = append(in.emails, c.Address)
			}
		}
	}
	slices.Sort(in.emails)
	return r.editKeys(ctx, definition.Name, keys, in.copyRow)
}

// readContacts fills media, if a statement has named an address for all channels. Until some channel has that attribute, nothing says
// who has these addresses. So the first one gives their refusals to the present holders, as the statement would have.
func (in *inheritance) readContacts(ctx context.Context, ch *channel) error {
	common := in.table(commonTable)
	isNeeded := false
	for _, row := range common.AllChoices() {
		isNeeded = isNeeded || slices.ContainsFunc(row.All, isOfNamedAddress) || len(in.peers) == 0 && len(unassignedRefusals(row)) > 0
	}
	if !isNeeded {
		return nil
	}
	var holders []string
	hasRow := common.KeyTest(math.MaxInt)
	err := ch.scan(ctx, nil, func(id string, c contact) {
		if c.Address.Key == 0 {
			return
		}
		in.media[c.Address.Medium] = true
		if len(in.peers) == 0 && hasRow(c.Address.Key) {
			holders = append(holders, strings.Clone(id))
		}
	})
	if err != nil {
		return err
	}
	for page := range slices.Chunk(holders, pageSizeOf(ctx)) {
		// They are read again, because one may have been erased since the scan began.
		contacts, err := ch.read(ctx, page)
		if err != nil {
			return err
		}
		err = in.edit(ctx, commonTable, func(e *edit) error {
			for _, c := range contacts {
				for _, refusal := range unassignedRefusals(e.choices(c.Address.Key)) {
					e.record(refusal, c.Recipient)
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// unassignedRefusals returns the opt-outs that statements have left at an address, and that name no person.
func unassignedRefusals(row tables.Choices) []tables.Choice {
	if row.OfPerson {
		return nil
	}
	return slices.DeleteFunc(row.StandingAnywhere(), func(c tables.Choice) bool {
		return c.Origin != "" || c.Person != 0 || c.IsAdopted || c.IsOfAddress() || c.IsConsentValue()
	})
}

// isOfNamedAddress says whether a choice in the row of a person comes from a statement that has named only their address.
func isOfNamedAddress(c tables.Choice) bool {
	return c.Origin == "" && c.Person == 0 && c.Address != 0 && !c.IsAdopted
}

func (in *inheritance) copyRow(e *edit, key int64) {
	var inherited []tables.Choice
	for _, c := range in.table(commonTable).Choices(key).WithoutMergers().All {
		switch subscription, isLifted := in.subscriptionAfter(key, c); {
		case !in.isForChannel(key, c):
		case !isLifted:
			inherited = append(inherited, c)
		case c.Kind == tables.Unsubscribe && c.IsFromProvider():
			// The provider may repeat it. The SUBSCRIBE itself was for other channels, and would lift more than this.
			c.Kind = tables.Return
			c.Time = subscription.Time
			c.Reason = subscription.Reason
			inherited = append(inherited, c)
		}
	}
	e.add(key, inherited...)
}

// isForChannel says whether the channel would get a choice if its source reported it now.
func (in *inheritance) isForChannel(key int64, c tables.Choice) bool {
	// A list of email addresses says nothing about text messages. While a channel has no addresses, only its attribute tells its medium.
	if isOfNamedAddress(c) {
		return in.media[c.Medium] || len(in.media) == 0 && (len(in.peers) > 0 || len(in.base.Channels) == 0)
	}
	src := in.sources[c.Origin]
	if src == nil {
		return true
	}
	if isOfAddress := key > 0; isOfAddress && (!presetOf(src).HasCustomers() || in.emails.has(key)) {
		c.Medium = scalar.Email
	}
	channels := in.channelsOf(namingOfProvider(src, c, ""))
	return channels == nil || slices.Contains(channels, in.channel)
}

// subscriptionAfter returns a SUBSCRIBE that has lifted a refusal, unless that still stands on one of the peers.
func (in *inheritance) subscriptionAfter(key int64, refusal tables.Choice) (subscription tables.Choice, found bool) {
	if !refusal.Refuses() {
		return subscription, false
	}
	for _, peer := range in.peers {
		choices := peer.Choices(key)
		lifter, isLifted := choices.Lifter(refusal, refusal.Medium)
		if !isLifted && len(choices.StandingAnywhere()) > 0 {
			return subscription, false
		}
		if isLifted && lifter.Kind == tables.Subscribe {
			subscription, found = lifter, true
		}
	}
	return subscription, found
}
