package consent

import (
	"context"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/query/bind"
)

// A no may be in a list, or in events or objects that no channel has seen as a yes, and a restore discards these. The restored consent is then true already, so no write can show a
// new yes, and one of attributes must not count as that. Such a no is therefore kept as an unsubscribe.

// unwatchedNoes has the contacts for whom a channelplan.UnwatchedTerm is false.
type unwatchedNoes struct {
	keys sortedKeys
	// onlyAt has the address of each person whose false term reads it. That says nothing about another address.
	onlyAt map[int64]int64
}

func (ch *channel) optionsAt(clock int64) bind.Options {
	return bind.Options{Clock: clock, Tables: ch.node.Tables(ch.boundTo)}
}

func (ch *channel) readUnwatchedNoes(ctx context.Context, clock int64, inBackup addressBook) (unwatchedNoes, error) {
	noes := unwatchedNoes{onlyAt: map[int64]int64{}}
	terms, err := channelplan.BindUnwatchedTerms(ch.definition, ch.address, ch.boundTo, ch.optionsAt(clock))
	if err != nil {
		return noes, err
	}
	for _, term := range terms {
		_, err := ch.scanOnce(ctx, term.Consent, nil, func(_ string, c contact) {
			if c.answer != no {
				return
			}
			if c.Address.Key != 0 && !ch.definition.ConsentOfContact && (term.ReadsAddress || !inBackup.hasElsewhere(c)) {
				noes.keys = append(noes.keys, c.Address.Key)
			}
			if !term.ReadsAddress {
				noes.keys = append(noes.keys, c.Person)
			} else if c.Address.Key != 0 {
				noes.onlyAt[c.Person] = c.Address.Key
			}
		})
		if err != nil {
			return noes, err
		}
	}
	slices.Sort(noes.keys)
	return noes, nil
}

// has takes a restored contact. isAbsent says that the present base lacks it.
func (noes unwatchedNoes) has(c contact, isAbsent bool) bool {
	if isAbsent {
		return noes.keys.has(c.Address.Key)
	}
	return noes.keys.has(c.Person) || c.Address.Key != 0 && noes.onlyAt[c.Person] == c.Address.Key
}

// keepUnwatchedNoes reads both bases at one clock, so that an expiry is no difference. persons are those of the present base.
func (c *comparison) keepUnwatchedNoes(ctx context.Context, present, restored *channel, persons sortedKeys, inBackup addressBook) error {
	clock := present.node.Clock(present.boundTo)
	noes, err := present.readUnwatchedNoes(ctx, clock, inBackup)
	if err != nil || len(noes.keys)+len(noes.onlyAt) == 0 {
		return err
	}
	whole, err := channelplan.BindWholeConsent(restored.definition, restored.boundTo, restored.optionsAt(clock))
	if err != nil {
		return err
	}
	name := restored.definition.Name
	_, err = restored.scanOnce(ctx, whole, nil, func(id string, was contact) {
		if was.answer != yes || !noes.has(was, !persons.has(was.Person)) || c.hasUnsubscribed(name, was) {
			return
		}
		stands, isTakenBack := c.withdrawalOf(restored.definition, was, tables.OfRows)
		if !stands && !isTakenBack {
			c.addRefusal(restored.definition, tables.Fact{Kind: tables.Unsubscribe, Reason: tables.ReasonKeptByRestore}, was)
		}
		if stands || !isTakenBack {
			c.unsubscribed[name] = append(c.unsubscribed[name], strings.Clone(id))
		}
	})
	return err
}

func (c *comparison) hasUnsubscribed(channel string, was contact) bool {
	return slices.ContainsFunc(c.facts.On(channel).Against(was.Person, was.Address.Medium), func(refusal tables.Fact) bool {
		return refusal.Kind == tables.Unsubscribe && refusal.Topic == ""
	})
}
