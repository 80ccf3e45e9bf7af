package campaign

import (
	"context"
	"fmt"
	"slices"

	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/storage/schema"
)

// An absence that holds for the whole audience rules out whole addresses, which the census does on its way. One that holds for a part, as
// on one side of an OR, rules out only those contacts at an address who have no other reason to be in the audience. To find them, the
// audience is evaluated again for each of its members, with the absences of the address in place of the contact's own.

// ruledOut returns the contactHash of each member of the audience whom another contact at its address on a channel rules out, sorted.
// onChannel is the condition for those whom no earlier channel reaches. The account may be nil.
func (p *Plan) ruledOut(ctx context.Context, channel, onChannel string, account reserve.Account) ([]uint64, error) {
	audience, implied := p.audienceTerms()
	partial := slices.DeleteFunc(audience.leaves(absenceTerm), func(t *term) bool { return implied[t.condition] != nil })
	if len(partial) == 0 {
		return nil, nil
	}
	mailed, err := p.mailedAddresses(ctx, channel, onChannel, partial, account)
	if err != nil {
		return nil, err
	}
	leaves := slices.Concat(partial, audience.leaves(ownTerm))
	q, err := p.withAddresses(p.beforePlan, channel, AllOf(p.audience(), onChannel, reachableBy(channel)), columnsOf(leaves)...)
	if err != nil {
		return nil, err
	}
	var out []uint64
	v := verdicts{ofLeaves: map[leaf]bool{}, ofTerms: map[*term]bool{}}
	err = p.each(ctx, q, func(row []schema.Value) error {
		address, meets := guard.AddressKey(row[1].S), row[2:]
		differs := false
		for i := range partial {
			if _, has := slices.BinarySearch(mailed[i], address); has && meets[i].I == 0 {
				meets[i].I = 1
				differs = true
			}
		}
		if differs && !v.evaluate(audience, leaves, meets) {
			out = append(out, contactHash([]byte(row[0].S)))
		}
		return nil
	})
	slices.Sort(out)
	return out, err
}

// mailedAddresses returns for each of some absences the keys of the addresses at which it does not hold, sorted.
func (p *Plan) mailedAddresses(ctx context.Context, channel, onChannel string, absences []*term, account reserve.Account) ([][]int64, error) {
	const keysPerReservation, keyBytes = 8192, 8
	mailed := make([][]int64, len(absences))
	for i, absence := range absences {
		q, err := p.withAddresses(p.beforePlan, channel, AllOf("("+absence.condition+")", onChannel))
		if err != nil {
			return nil, err
		}
		err = p.each(ctx, q, func(row []schema.Value) error {
			mailed[i] = append(mailed[i], guard.AddressKey(row[1].S))
			if account != nil && len(mailed[i])%keysPerReservation == 0 {
				return account.Reserve(keysPerReservation * keyBytes)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		slices.Sort(mailed[i])
	}
	return mailed, nil
}

func columnsOf(leaves []*term) []string {
	columns := make([]string, len(leaves))
	for i, t := range leaves {
		columns[i] = fmt.Sprintf("(%s) AS term_%d", t.condition, i)
	}
	return columns
}

type leaf struct {
	kind      termKind
	condition string
}

// verdicts evaluates terms for one contact at a time.
type verdicts struct {
	ofLeaves map[leaf]bool  // whether the condition is met; false for an absence that holds for the whole audience
	ofTerms  map[*term]bool // so that a shared term is evaluated once
}

// evaluate says whether a term holds, given whether the condition of each of some leaves is met.
func (v verdicts) evaluate(t *term, leaves []*term, meets []schema.Value) bool {
	clear(v.ofTerms)
	for i, l := range leaves {
		v.ofLeaves[leaf{l.kind, l.condition}] = meets[i].I != 0
	}
	return v.holds(t)
}

func (v verdicts) holds(t *term) bool {
	holds, isKnown := v.ofTerms[t]
	if isKnown {
		return holds
	}
	switch t.kind {
	case ownTerm:
		holds = v.ofLeaves[leaf{t.kind, t.condition}]
	case absenceTerm:
		holds = !v.ofLeaves[leaf{t.kind, t.condition}]
	case allTerms:
		holds = !slices.ContainsFunc(t.parts, func(part *term) bool { return !v.holds(part) })
	case anyTerm:
		holds = slices.ContainsFunc(t.parts, v.holds)
	}
	v.ofTerms[t] = holds
	return holds
}

// without returns a scan that skips some contacts, given their sorted hashes.
func (read scan) without(contacts []uint64) scan {
	if len(contacts) == 0 {
		return read
	}
	return func(use func([]candidate) error) error {
		return read(func(batch []candidate) error {
			return use(slices.DeleteFunc(batch, func(c candidate) bool {
				_, isSkipped := slices.BinarySearch(contacts, contactHash([]byte(c.id)))
				return isSkipped
			}))
		})
	}
}
