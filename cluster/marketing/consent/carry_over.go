package consent

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/reach"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// A refusal that names a channel concerns no other, since that may be another topic or another brand. Only the sender knows. So the
// recipients whom another channel refuses are counted, and UNSUBSCRIBE REFUSALS OF CHANNEL copies its refusals.

// carryOver is the copying of one channel's refusals to another.
type carryOver struct {
	name       string          // of the source
	definition *schema.Segment // nil if the source was dropped
	target     *channel
	// hasSameConsent says that what lifts a withdrawal on the source lifts it on the target too.
	hasSameConsent bool
}

func (ch *channel) carryOverFrom(name string) (*carryOver, error) {
	c := &carryOver{name: name, target: ch}
	source, err := ch.declared(name)
	if source != nil && err == nil {
		c.definition = source.definition
		c.hasSameConsent = source.topic == ch.topic
	}
	return c, err
}

// refusals returns what a row of the source gives to the target. The copies keep their times, so a later SUBSCRIBE to the target wins.
func (c *carryOver) refusals(facts reach.Record, key int64) (copies []tables.Fact) {
	source := facts.On(c.name)
	standing, side := source.Closing(key, nil), tables.OnlyAddress
	if key < 0 {
		standing, side = source.AgainstAnywhere(key), tables.OnlyPerson
	}
	if c.definition != nil && c.definition.ConsentOfContact {
		standing = tables.InContactScope(key, standing)
	}
	for _, f := range standing {
		if !isInRow(&f, key) || f.Reason == tables.ReasonUnconfirmed || countsOn(facts.On(c.target.definition.Name), key, &f) {
			continue
		}
		if f.Kind == tables.Withdrawal && !c.hasSameConsent {
			f.Kind, f.Topic, f.Other = tables.Unsubscribe, "", 0
			f.Traits = f.Traits&^(tables.PartOfConsent|tables.Dated|tables.Dropped) | tables.Undated // it was no reaction to a mail
		}
		f.Channel = c.target.definition.Name
		if f.Person != 0 && f.Address != 0 {
			f.Traits |= side
		}
		copies = append(copies, f)
	}
	return copies
}

func isInRow(f *tables.Fact, key int64) bool { return f.Keys()[0] == key || f.Keys()[1] == key }

func countsOn(rules *reach.Rules, key int64, fact *tables.Fact) bool {
	for f := range rules.Facts(key) {
		if *f == *fact {
			return true
		}
	}
	return false
}

// CarryOver gives a declared channel the standing refusals of another, which may have been dropped.
func (r Record) CarryOver(ctx context.Context, from, to string) error {
	err := r.node.NeedVersion(catalog.VersionOfSafeDefaults)
	if err == nil {
		_, err = r.call(ctx, carryOverRequest{from, to})
	}
	return err
}

type carryOverRequest struct{ From, To string }

func (q carryOverRequest) apply(d *draft, _ *reply) error {
	target := d.view(q.To)
	if target == nil {
		return catalog.ErrStale
	}
	c, err := target.carryOverFrom(q.From)
	if err != nil {
		return err
	}
	before := d.stored
	for key := range before.RowKeys() {
		for _, f := range c.refusals(before.Facts, key) {
			d.add(f)
		}
		if err := d.flushIfFull(); err != nil {
			return err
		}
		if len(d.changed) == 0 {
			d.forgetContacts()
		}
	}
	return nil
}

// wouldRefuse says whether the copies would block a recipient. Of the person's refusals only those at such an address count, since
// leaving text messages is no reason to ask about mail.
func (c *carryOver) wouldRefuse(facts reach.Record, r scalar.Recipient) bool {
	var copies []tables.Fact
	if r.Person != 0 {
		for _, id := range facts.Kin(r.Person) {
			copies = append(copies, slices.DeleteFunc(c.refusals(facts, id), func(f tables.Fact) bool { return f.Medium != r.Address.Medium })...)
		}
	}
	copies = slices.Concat(copies, c.refusals(facts, r.Address.Key), c.refusals(facts, r.Address.Spelled))
	return len(copies) > 0 && len(facts.With(copies...).On(c.target.definition.Name).Refusals(r, nil, c.target.definition.ConsentOfContact)) > 0
}

// hasMoreRefusals says whether the source refuses some address that the target does not, and would after the copy.
func (c *carryOver) hasMoreRefusals() bool {
	facts, target := c.target.facts(), c.target.refusals()
	for key := range facts.keys {
		r := scalar.Recipient{Address: scalar.Address{Key: key, Spelled: key}}
		if key > 0 && len(target.Standing(r).InScopeOf(c.target.definition).Refusals()) == 0 && c.wouldRefuse(facts.Record, r) {
			return true
		}
	}
	return false
}

// RefusedElsewhere warns of the contacts of an audience whom a channel reaches although another refuses them, once for each other channel.
// Without an audience it also warns of refused addresses that no reachable contact has yet. bindText is as for HeldBack. mayRead says
// whether whoever is told may read the choices of a channel; otherwise they get no number.
func (r Record) RefusedElsewhere(ctx context.Context, name, audience string, bindText func(string) (*plan.Query, error),
	mayRead func(sch *schema.Schema, channel string) bool,
) (warnings []diag.Warning, _ error) {
	ch, err := r.declared(name)
	if ch == nil || err != nil {
		return nil, err
	}
	var counted, uncounted []*carryOver
	for _, other := range tableNames(r.base) {
		if other == commonTable || other == name || r.facts().isEmpty() {
			continue
		}
		c, err := ch.carryOverFrom(other)
		switch {
		case err != nil:
			return nil, err
		case mayRead(r.base, name) && mayRead(r.base, other):
			counted = append(counted, c)
		default:
			uncounted = append(uncounted, c)
		}
	}
	counts, err := ch.countRefused(ctx, counted, cmp.Or(audience, "TRUE"), bindText)
	if err != nil {
		return nil, err
	}
	for i, c := range counted {
		if counts[i] > 0 {
			warnings = append(warnings, c.warning(phrase.Counted(counts[i], "contact")+" whom"))
		} else if audience == "" {
			uncounted = append(uncounted, c)
		}
	}
	for _, c := range uncounted {
		hasSameAddress := c.definition == nil || c.definition.Address == ch.definition.Address
		if hasSameAddress && c.hasMoreRefusals() {
			warnings = append(warnings, c.warning("addresses that"))
		}
	}
	return warnings, nil
}

func (c *carryOver) warning(whom string) diag.Warning {
	source, target := phrase.WholeName(c.name), phrase.WholeName(c.target.definition.Name)
	return diag.Warning{
		Msg:    fmt.Sprintf("the channel %s would reach %s the channel %s refuses", target, whom, source),
		Plain:  fmt.Sprintf("the channel “%s” would reach %s the channel “%s” refuses", c.target.definition.Name, whom, c.name),
		Reason: diag.RefusedElsewhere,
	}.Advising("if these opt-outs and bounces count for both", diag.Advice{
		Action:    "Carry these opt-outs over",
		Statement: fmt.Sprintf("UNSUBSCRIBE REFUSALS OF CHANNEL %s FROM %s", source, target),
	})
}

// countRefused returns for each of some sources how many reachable contacts of an audience its refusals would block.
func (ch *channel) countRefused(ctx context.Context, sources []*carryOver, audience string, bindText func(string) (*plan.Query, error)) ([]uint64, error) {
	if len(sources) == 0 {
		return nil, nil
	}
	facts := ch.facts()
	counts := make([]uint64, len(sources))
	condition := fmt.Sprintf("(%s) AND REACHABLE BY %s", audience, phrase.WholeName(ch.definition.Name))
	err := ch.eachRecipient(ctx, ch.definition, condition, bindText, func(r scalar.Recipient) {
		for i, c := range sources {
			if (facts.has(r.Person) || facts.has(r.Address.Key) || facts.has(r.Address.Spelled)) && c.wouldRefuse(facts.Record, r) {
				counts[i]++
			}
		}
	})
	return counts, err
}
