package consent

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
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
		c.hasSameConsent = source.consentTopic() == ch.consentTopic()
	}
	return c, err
}

// refusals returns what a row of the source gives to the target. The copies keep their times, so a later SUBSCRIBE to the target wins.
func (c *carryOver) refusals(row tables.Choices) (copies []tables.Choice) {
	row = row.WithoutMergers().InScopeOf(c.definition)
	for _, refusal := range row.All {
		// What a person has only brought to an address follows from their own row, and a false consent from the contact's data.
		if refusal.Stay != 0 || refusal.IsDeclined() || refusal.IsUnconfirmed() || !slices.Contains(row.Standing(refusal.Medium), refusal) {
			continue
		}
		if refusal.Kind == tables.Withdrawal && !c.hasSameConsent {
			refusal.Kind = tables.Unsubscribe
			refusal.Topic = ""
			refusal.Postdated = 0
			refusal.IsUndated = true // it was no reaction to a mail
		}
		copies = append(copies, refusal)
	}
	return copies
}

// CarryOver gives a declared channel the standing refusals of another, which may have been dropped.
func (r Record) CarryOver(ctx context.Context, from, to string) error {
	if err := cmp.Or(r.node.SyncCatalog(ctx), r.awaitUpgrade(ctx)); err != nil {
		return err
	}
	target, err := r.declared(to)
	if target == nil || err != nil {
		return cmp.Or(err, error(catalog.ErrStale))
	}
	c, err := target.carryOverFrom(from)
	if err != nil {
		return err
	}
	var keys []int64
	for key := range r.table(from).AllChoices() {
		keys = append(keys, key)
	}
	// Each page reads the source again, because an erasure may have removed a person meanwhile.
	err = r.editKeys(ctx, to, keys, func(e *edit, key int64) { e.add(key, c.refusals(r.table(from).Choices(key))...) })
	if err != nil {
		return err
	}
	return target.editContacts(ctx, func(e *edit, c contact) {
		if e.mayHaveRow(c) && c.Address.Key != 0 {
			e.link(c.Recipient)
			e.bringRefusals(c.Recipient, true)
		}
	})
}

// wouldRefuse says whether the copies would block a recipient. Of the person's refusals only those at such an address count, since
// leaving text messages is no reason to ask about mail.
func (c *carryOver) wouldRefuse(source, target *tables.Table, r scalar.Recipient) bool {
	at := source.Standing(r)
	ofPerson := slices.DeleteFunc(c.refusals(at.Person), func(refusal tables.Choice) bool { return refusal.Medium != r.Address.Medium })
	after := target.Standing(r)
	after.Person = after.Person.With(ofPerson...)
	after.Address = after.Address.With(c.refusals(at.Address)...)
	return len(after.InScopeOf(c.target.definition).Refusals()) > 0
}

// hasMoreRefusals says whether the source refuses some address that the target does not, and would after the copy.
func (c *carryOver) hasMoreRefusals() bool {
	target := c.target.table(c.target.definition.Name)
	stands := func(row tables.Choices) bool { return len(row.InScopeOf(c.target.definition).StandingAnywhere()) > 0 }
	for key, row := range c.target.table(c.name).AllChoices() {
		if before := target.Choices(key); !row.OfPerson && !stands(before) && stands(before.With(c.refusals(row)...)) {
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
		if other == commonTable || other == name || r.table(other).Len() == 0 {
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
		Msg:  fmt.Sprintf("the channel %s would reach %s the channel %s refuses", target, whom, source),
		Hint: fmt.Sprintf("if these opt-outs and bounces count for both, run: UNSUBSCRIBE REFUSALS OF CHANNEL %s FROM %s", source, target),
	}
}

// countRefused returns for each of some sources how many reachable contacts of an audience its refusals would block.
func (ch *channel) countRefused(ctx context.Context, sources []*carryOver, audience string, bindText func(string) (*plan.Query, error)) ([]uint64, error) {
	if len(sources) == 0 {
		return nil, nil
	}
	target := ch.table(ch.definition.Name)
	stored := make([]*tables.Table, len(sources))
	hasRow := make([]func(int64) bool, len(sources))
	for i, c := range sources {
		stored[i] = ch.table(c.name)
		hasRow[i] = stored[i].KeyTest(math.MaxInt)
	}
	counts := make([]uint64, len(sources))
	condition := fmt.Sprintf("(%s) AND REACHABLE BY %s", audience, phrase.WholeName(ch.definition.Name))
	err := ch.eachRecipient(ctx, ch.definition, condition, bindText, func(r scalar.Recipient) {
		for i, c := range sources {
			if (hasRow[i](r.Person) || hasRow[i](r.Address.Key) || hasRow[i](r.Address.Spelled)) && c.wouldRefuse(stored[i], target, r) {
				counts[i]++
			}
		}
	})
	return counts, err
}
