package consent

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/reach"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/schema"
)

// BeforeDefinition gives a channel its cache, before the definition lets any query read by it.
func (r Record) BeforeDefinition(ctx context.Context, definition *schema.Segment) error {
	if r.hasOldNodes() {
		return r.beforeOldDefinition(ctx, definition)
	}
	_, err := r.call(ctx, definitionRequest{definition.Name, definition.Address, definition.Text, definition.ConsentOfContact})
	return err
}

// AfterDefinitions follows the channels that are new since the record's schema, or read otherwise, be it through a segment or a named
// value.
func (r Record) AfterDefinitions(ctx context.Context) error {
	switch {
	case r.hasOldNodes():
		return r.afterOldDefinitions(ctx)
	case len(r.schema().Channels) == 0:
		return nil
	}
	return r.settle(ctx)
}

// IsHalfRedefined says whether a statement may have changed a channel's address or consent, and the record has not followed yet.
func (r Record) IsHalfRedefined(channel string) bool {
	if r.hasOldNodes() {
		return r.hasIntentToRedefine(channel)
	}
	return r.isBehind()
}

// definitionRequest has a channel that is about to be stored, as schema.Segment does.
type definitionRequest struct {
	Name, Address, Consent string
	ConsentOfContact       bool
}

func (q definitionRequest) apply(d *draft, _ *reply) error {
	if d.schema().Refusals(q.Name) == 0 {
		d.addOpenings(q)
		if err := cmp.Or(d.commit(), d.createTable(d.ctx, q.Name)); err != nil {
			return err
		}
	}
	ch, err := d.bindChannel(&schema.Segment{Name: q.Name, Address: q.Address, Text: q.Consent, ConsentOfContact: q.ConsentOfContact}, d.schema())
	if err != nil {
		return err
	}
	v, old := newView(ch), d.view(q.Name)
	d.clear()
	d.Defining[q.Name], d.mustStore = node.OriginOf(d.ctx), true
	if old != nil {
		err = d.respellBlocks(old, v)
	} else if !slices.ContainsFunc(d.views, func(peer *view) bool { return peer.definition.Address == q.Address }) {
		err = d.bindFirstHolders(v)
	}
	if err != nil {
		return err
	}
	if err := d.closeComputedAddresses(v, d.stored.RowKeys()); err != nil {
		return err
	}
	if len(d.changed) > 0 { // the pages below have only stored keys
		if err := d.flush(); err != nil {
			return err
		}
	}
	// What blocks comes now. What lifts must wait, because the old definition still needs it.
	return d.eachPageOfKeys(v, func(page []int64) error {
		if err := d.judgeOn(v, page); err != nil {
			return err
		}
		if old != nil {
			d.cached[v.table] = slices.DeleteFunc(d.cached[v.table], tables.RecordRow.IsRemoval)
		}
		clear(v.byPerson)
		clear(v.byAddress)
		return d.flush()
	})
}

// addOpenings records what a new channel does not take over: what all older ones with its address have lifted, and what a source has
// reported before it named one of them.
func (d *draft) addOpenings(q definitionRequest) {
	opening := tables.Fact{Kind: tables.Opening, Channel: q.Name, Address: reach.OpeningKey(q.Name), Time: d.clock, Serial: d.nextSerial()}
	for _, peer := range d.views {
		if f := opening; peer.definition.Address == q.Address {
			f.Topic = peer.name()
			d.add(f)
		}
	}
	for _, src := range d.node.Catalog().Sources(d.base.Base) {
		if f, named := opening, src.Options["channel"]; presetOf(src) != nil && named != "" && named != q.Name {
			f.Origin = shortened(src.Name)
			d.add(f)
		}
	}
	d.dirty = nil
}

// bindFirstHolders gives the addresses that statements have named for all channels to their holders. Until some channel had that
// attribute, nothing said who these are.
func (d *draft) bindFirstHolders(v *view) error {
	unassigned := func(address int64) []tables.Fact {
		return slices.DeleteFunc(d.record().On("").Closing(address, nil), func(f tables.Fact) bool {
			return f.Person != 0 || f.Origin != "" || f.Kind != tables.Unsubscribe && f.Kind != tables.Complaint
		})
	}
	addresses := slices.DeleteFunc(slices.Collect(d.stored.RowKeys()), func(key int64) bool { return key < 0 })
	for page := range slices.Chunk(addresses, v.pageSize(d.ctx, len(addresses))) {
		page = slices.DeleteFunc(page, func(address int64) bool { return len(unassigned(address)) == 0 })
		if err := v.loadAddresses(d.ctx, page); err != nil {
			return err
		}
		for _, address := range page {
			for _, f := range unassigned(address) {
				for _, h := range v.byAddress[address] {
					d.addLike(d.guessed(f, h.Person, tables.Guessed|tables.OnlyPerson), f)
				}
			}
			if err := d.flushIfFull(); err != nil {
				return err
			}
		}
		if err := d.flush(); err != nil {
			return err
		}
		clear(v.byPerson)
		clear(v.byAddress)
	}
	return nil
}

// addLike adds a general fact, and takes it back on the channels on which another at its address is taken back.
func (d *draft) addLike(f, other tables.Fact) {
	d.add(f)
	for _, tombstone := range d.row(other.Address) {
		if tombstone.Hides(&other) {
			d.add(f.TakenBackOn(tombstone.Channel))
		}
	}
}

// respellBlocks follows an address that is now computed otherwise from the same attributes. It is as dead as before.
func (d *draft) respellBlocks(old, v *view) error {
	if old.hasAddressOf(v.channel) || !slices.Equal(old.addressAttributes(), v.addressAttributes()) {
		return nil
	}
	blocks := map[int64][]tables.Fact{}
	rules, hasFacts := d.facts().On(v.name()), d.stored.KeyTest(math.MaxInt)
	err := old.scan(d.ctx, nil, func(_ string, c contact) {
		if hasFacts(c.Address.Key) || hasFacts(c.Address.Spelled) {
			blocks[c.Person] = slices.DeleteFunc(rules.Refusals(c.Recipient, nil, false), func(f tables.Fact) bool { return f.Kind != tables.Block })
		}
	})
	if err := cmp.Or(err, v.loadPersons(d.ctx, slices.Collect(maps.Keys(blocks)))); err != nil {
		return err
	}
	for person, some := range blocks {
		for _, f := range some {
			if at := v.byPerson[person].Address; at.Key != 0 && at.Key != f.Address {
				f.Person, f.Channel, f.Address, f.Medium = 0, v.name(), at.Key, at.Medium
				d.add(f)
			}
		}
		if err := d.flushIfFull(); err != nil {
			return err
		}
	}
	return d.flush()
}
