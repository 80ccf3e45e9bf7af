package groupby

import (
	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/query/plan"
)

// What can be said of the size of a statement's table before it runs.

// KeepsValues reports whether the state of an aggregate grows with the different values of its argument.
func KeepsValues(t plan.Total) bool {
	return t.Fn == plan.TotalDistinct && !aggregate.IsDistinctContacts(&t) || t.Fn == plan.TotalMedian && t.Percent != 0 || t.Fn == plan.TotalQuantile
}

// PrunesInShards reports whether each shard can apply a statement's LIMIT to its own groups, since no other shard adds to them.
func PrunesInShards(q *plan.Query) bool { return hasContactTerm(q) && mayDropGroups(q) }

// HasSmallTable reports whether the groups, and the values that their states keep, are sure to be no more than dense grouping takes.
func (p *Program) HasSmallTable() bool {
	if !p.allTermsEncoded() {
		return false
	}
	groups := 1
	for _, k := range p.encoders {
		groups *= k.codes
		if groups > maxCodes {
			return false
		}
	}
	for i, t := range p.Query().Totals {
		if k := p.aggregates[i].encoder; KeepsValues(t) && (k == nil || groups*k.codes > maxCodes) {
			return false
		}
	}
	return true
}
