package groupby

import (
	"slices"
	"sync/atomic"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/internal/nodecodes"
	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// topGroups prunes the groups of a term with many values by their ranking. It follows the threshold algorithms of Fagin, Lotem and
// Naor (2001).
//
// Each shard first computes a weight for each value (weights.go): an upper bound of the aggregate for its groups. The weights are
// added up by a key that is the same in all shards (weightsums.go). All shards then group only the rows of the heaviest keys
// (candidates.go). The result is exact if no dropped key weighs enough to be in it.
type topGroups struct {
	ranking
	term     int
	keys     keyKind
	codes    []*nodecodes.Map // by shard, if the keys are byNodeCode
	isTight  bool             // a value has one group, and its weight is close to the aggregate
	isAnswer bool             // the weights are the only aggregate, so no row is read again

	sums    weightSums
	shards  []*weighedShard
	isTried atomic.Bool // a shard has tried the choice on the weights so far

	// After choose:
	least     int64        // the smallest weight that is kept
	chosen    []uint64     // a bit for each key that is kept
	unclaimed atomic.Int64 // of these keys, how many addWeights has yet to add

	reached int64 // after a failed verify: an aggregate that limit groups have
}

// keyKind says how the shards agree on a value. Values with one hash share a weight, which is still an upper bound for each.
type keyKind uint8

const (
	byNodeCode    keyKind = iota // a stored TEXT; one without a node code has all its weight in one shard
	byResultHash                 // a function of a stored TEXT
	byIntegerHash                // a stored INT
)

// findTopGroups returns nil if the statement needs all groups, or has no term with many values.
func (p *Program) findTopGroups() *topGroups {
	q := p.Query()
	r := findRanking(q)
	if r == nil {
		return nil
	}
	for i := range q.Group {
		keys, ok := p.keysOf(i)
		others := slices.Delete(slices.Clone(q.Group), i, i+1)
		if !ok || slices.ContainsFunc(others, mayFail) || !fastpath.On(fastpath.TopGroups) {
			continue
		}
		fn := q.Totals[r.aggIndex].Fn
		onlyCounts := !slices.ContainsFunc(q.Totals, func(t plan.Total) bool { return t.Fn != plan.TotalRows })
		splits := slices.ContainsFunc(others, func(x plan.Expr) bool { return !isLookedUpBy(x, q.Group[i]) })
		return &topGroups{
			ranking:  *r,
			term:     i,
			keys:     keys,
			isTight:  !splits && fn != plan.TotalDistinct && fn != plan.TotalCount,
			isAnswer: keys == byNodeCode && len(others) == 0 && onlyCounts,
		}
	}
	return nil
}

// keysOf returns how a term is weighed. It returns false if it cannot be, or has too few values.
func (p *Program) keysOf(term int) (_ keyKind, ok bool) {
	x := p.Query().Group[term]
	t := &p.terms[term]
	_, isProperty := x.(*plan.Prop)
	switch {
	case t.encoder != nil && p.Dense() && t.encoder.codes*rowsPerValue <= p.rows:
		return 0, false
	case t.function != nil:
		input, _ := eval.OnlyColumn(x)
		return byResultHash, t.Type.Kind == schema.KindText && p.manyTexts(input) != nil
	case t.Type.Kind == schema.KindInt:
		return byIntegerHash, isProperty && t.Stored != nil && t.encoder == nil && p.rows > column.PlainCodes
	}
	return byNodeCode, p.manyTexts(x) != nil
}

// mayFail reports whether a term must be evaluated even for rows that are dropped.
func mayFail(x plan.Expr) bool {
	switch x := x.(type) {
	case *plan.Prop, *plan.Attr:
		return false
	case *plan.Look:
		return x.T.Kind == schema.KindSet || mayFail(x.Key)
	}
	return true
}

func isLookedUpBy(x, key plan.Expr) bool {
	look, ok := x.(*plan.Look)
	return ok && plan.SameColumn(look.Key, key)
}

// next returns what to try if the groups could not be verified, or nil. No group below those that were made can be in the answer.
func (top *topGroups) next() *topGroups {
	if top.reached <= 1 || top.reached >= maxWeight {
		return nil
	}
	return &topGroups{ranking: ranking{aggIndex: top.aggIndex, floor: top.reached}, term: top.term, keys: top.keys, codes: top.codes}
}

// fewKeys returns how many keys are cheap to keep. It is well above the limit, because ranks differ between weights and aggregates.
func (top *topGroups) fewKeys() int { return 4*top.limit + 256 }

// keysKept returns the minimum number of keys to group. Even tight weights need a margin, because a sum may have negative values.
func (top *topGroups) keysKept() int {
	if top.isTight {
		return top.limit + top.limit/2 + 8
	}
	return top.fewKeys()
}

// prunesEnough reports whether it pays to group only so many of all keys or codes.
func (top *topGroups) prunesEnough(kept, all int) bool { return kept <= max(all/5*2, top.fewKeys()) }

// threshold returns the smallest weight to keep, given the keysKept heaviest ones.
func (top *topGroups) threshold(heaviest *topN) int64 {
	if top.limit == 0 {
		return top.floor
	}
	// Those that tie with the last one within the limit may all be in the answer.
	return max(1, min(heaviest.nth(heaviest.n)+1, heaviest.nth(top.limit)))
}

// choose decides which keys all shards keep. It returns false if that would not pay.
func (top *topGroups) choose() bool {
	heaviest := top.heaviestSums()
	for _, s := range top.shards {
		heaviest.add(s.ownWeights)
	}
	top.least = top.threshold(heaviest)
	top.chosen = top.sums.atLeast(top.least)
	kept := kernel.Count(top.chosen)
	top.unclaimed.Store(int64(kept))
	if top.keys == byResultHash {
		return top.chooseResultOfNull() && top.prunesResults(top.shards[0], top.chosen)
	}
	all := kernel.Count(top.sums.atLeast(1))
	for _, s := range top.shards {
		s.dropLighterThan(top.least)
		kept += len(s.ownCodes)
		all += s.ownTexts
	}
	return top.isAnswer || top.prunesEnough(kept, all)
}

// heaviestSums returns the keysKept heaviest of the sums so far.
func (top *topGroups) heaviestSums() *topN {
	heaviest := &topN{n: top.keysKept()}
	top.sums.mu.Lock()
	defer top.sums.mu.Unlock()
	heaviest.add(top.sums.byKey)
	return heaviest
}

// chooseResultOfNull keeps the texts for which the function gives the same result as for null. Null rows have no weight and are
// always grouped, so that group would be incomplete without them. It returns false if the function fails for null.
func (top *topGroups) chooseResultOfNull() bool {
	result, err := top.shards[0].prog.terms[top.term].Scalar.Value(eval.OneValue{})
	if err != nil {
		return false
	}
	key := uint32(nullResultKey)
	if !result.Null() {
		key = top.sums.keyOfHash(scalar.HashKey(result.S))
	}
	top.chosen[key>>6] |= 1 << (key & 63)
	return true
}

// prunesResults reports whether some keys leave out enough of a shard's texts. The top ones of a function with few results do not.
func (top *topGroups) prunesResults(s *weighedShard, chosen []uint64) bool {
	return top.prunesEnough(kernel.Count(s.inputsAmong(chosen)), len(s.inputs))
}

// verify reports whether all dropped groups are outside the result. With a floor that holds by construction.
func (top *topGroups) verify(t *aggregate.Table) bool {
	if top.limit == 0 || top.least == 1 {
		return true
	}
	top.reached = top.lastAggregate(t)
	return top.least <= top.reached
}

func (top *topGroups) recycle() {
	recycle.Free(&top.sums.byKey)
	recycle.Free(&top.sums.resultKeys)
	for _, s := range top.shards {
		if s != nil {
			recycle.Free(&s.inputs)
			recycle.Free(&s.resultKeys)
		}
	}
}
