package groupby

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync/atomic"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// topGroups prunes the groups of a high-cardinality TEXT property for ORDER BY aggregate DESC LIMIT k, or HAVING aggregate >
// n. It follows the threshold algorithms of Fagin, Lotem and Naor (2001).
//
// Each shard first computes a weight for each code (weights.go): an upper bound of the aggregate for groups with that text.
// All shards then group only the rows of the same heaviest texts. The result is exact if no dropped text has enough combined
// weight to be in it.
//
// There are two ways to choose the texts:
//   - By name. Each shard reports its heaviest texts, and the largest weight among the rest. That bounds every text's weight
//     without reading the rest. It works if the top groups stand out in every shard, as URLs do.
//   - By hash (tophashes.go). Each shard lists the hash and weight of every text, and the weights are summed. This also
//     works for session ids, for HAVING, and for a function of the text.
type topGroups struct {
	term, aggIndex int
	limit          int   // the LIMIT, or 0 if floor decides
	floor          int64 // the smallest aggregate that passes HAVING
	isTight        bool  // a text has one group, and its weight is close to the aggregate
	byHash         bool

	bound int64 // after choose: the greatest weight that a dropped text may have; 0 if there is none

	// By name:
	named   map[string]*namedText
	unnamed int64 // the sum over the shards of the greatest weight that each did not name

	// By hash:
	tried  atomic.Bool // a shard has tried the choice on its own hashes
	chosen *hashFilter
}

// namedText is a candidate text, with its weight summed over the shards that reported it.
type namedText struct {
	text    string
	weight  int64
	unnamed int64 // those shards' share of topGroups.unnamed, which cannot belong to this text
}

// maxTopLimit is the largest LIMIT for which groups are dropped.
const maxTopLimit = 5000

// findTopGroups returns the topGroups of a statement, or nil if it needs all groups, or has no term with many texts.
func findTopGroups(q *plan.Query, sample func(plan.Expr) TextSample) *topGroups {
	top := &topGroups{named: map[string]*namedText{}}
	if !mayDropGroups(q) || !top.findRankingAggregate(q) {
		return nil
	}
	t := &q.Totals[top.aggIndex]
	isSumOfWords := t.Fn == plan.TotalSum && cannotOverflow(t) && t.T.Scale == t.X.Type().Scale
	if !isCount(t) && !isSumOfWords {
		return nil
	}
	for i, x := range q.Group {
		column := x
		isFunction := !isColumn(x)
		if isFunction {
			column, _ = eval.OnlyColumn(x)
		}
		others := slices.Delete(slices.Clone(q.Group), i, i+1)
		if x.Type().Kind != schema.KindText || slices.ContainsFunc(others, func(x plan.Expr) bool { return !isColumn(x) }) {
			continue
		}
		if s := sample(column); s.Texts > 0 && fastpath.On(fastpath.TopGroups) {
			fn := q.Totals[top.aggIndex].Fn
			top.term = i
			top.byHash = isFunction || top.limit == 0 || 4*s.Shared <= s.Texts
			top.isTight = len(q.Group) == 1 && fn != plan.TotalDistinct && fn != plan.TotalCount
			return top
		}
	}
	return nil
}

// next returns what to try if the groups could not be chosen or verified, or nil.
func (top *topGroups) next() *topGroups {
	if top.byHash {
		return nil
	}
	return &topGroups{term: top.term, aggIndex: top.aggIndex, limit: top.limit, isTight: top.isTight, byHash: true}
}

func isColumn(x plan.Expr) bool {
	switch x.(type) {
	case *plan.Prop, *plan.Attr:
		return true
	}
	return false
}

func isCount(t *plan.Total) bool {
	return t.Fn == plan.TotalRows || t.Fn == plan.TotalCount || t.Fn == plan.TotalDistinct
}

// mayDropGroups reports whether groups outside the result can be skipped unnoticed. An error in any group must fail the
// statement, so the select list may not compute on terms or aggregates. Errors in rows are detected while weighing.
func mayDropGroups(q *plan.Query) bool {
	if len(q.Overs) > 0 || q.Qualify != nil || q.Stacked > 0 {
		return false
	}
	for _, item := range q.Items {
		switch x := item.X.(type) {
		case *plan.GroupRef:
		case *plan.TotalRef:
			if t := &q.Totals[x.Index]; !isCount(t) && !cannotOverflow(t) {
				return false
			}
		default:
			return false
		}
	}
	return true
}

// cannotOverflow reports whether an aggregate other than a count has a valid result for any 64-bit inputs.
func cannotOverflow(t *plan.Total) bool {
	switch of := t.X.Type(); t.Fn {
	case plan.TotalMin, plan.TotalMax:
		return !of.Quotient && of.Kind != schema.KindDuration
	case plan.TotalSum, plan.TotalAvg:
		return !of.Quotient && (of.Kind == schema.KindInt || of.Kind == schema.KindDecimal)
	}
	return false
}

// findRankingAggregate finds the aggregate that selects the result's groups, and reports whether there is one.
func (top *topGroups) findRankingAggregate(q *plan.Query) bool {
	if q.Having != nil {
		return top.findFloor(q.Having)
	}
	if len(q.Order) == 0 || !q.Order[0].Desc || q.Limit <= 0 || q.Limit > maxTopLimit {
		return false
	}
	ref, ok := q.Items[q.Order[0].Item].X.(*plan.TotalRef)
	if ok {
		top.aggIndex = ref.Index
		top.limit = int(q.Limit)
	}
	return ok
}

// findFloor accepts a HAVING that compares an aggregate with a number, and is false for small aggregates.
func (top *topGroups) findFloor(having plan.Expr) bool {
	compared, ok := having.(*plan.Cmp)
	if !ok || compared.Op != plan.Gt && compared.Op != plan.Ge {
		return false
	}
	ref, isAggregate := compared.X.(*plan.TotalRef)
	c, isConst := plan.AsConst(compared.Y)
	if !isAggregate || !isConst || c.Value.Kind != schema.KindInt && c.Value.Kind != schema.KindDecimal {
		return false
	}
	top.aggIndex = ref.Index
	top.floor = scan.IntSpan(compared.Op, scalar.Of(c.Value).Num, ref.T.Scale).Lo
	return top.floor > 1 && top.floor < maxWeight
}

// candidates returns how many texts a shard reports. It is well above the limit, because ranks differ between shards, and
// between weights and aggregates.
func (top *topGroups) candidates() int { return 4*top.limit + 256 }

// groupsKept returns the minimum number of texts to group. Even tight weights need a margin, because a sum may have negative
// values.
func (top *topGroups) groupsKept() int {
	if top.isTight {
		return top.limit + top.limit/2 + 8
	}
	return top.candidates()
}

// choose decides which texts all shards keep. It returns errAbandoned if that would not pay.
func (top *topGroups) choose(ctx context.Context, shards []speculatingShard) (err error) {
	if !top.byHash {
		if !top.chooseNames(shards) {
			return errAbandoned
		}
		return nil
	}
	var lists []*hashList
	for _, s := range shards {
		lists = append(lists, s.narrowed.hashes)
	}
	// Null rows have no weight and are always grouped. Texts for which the function gives the same result must be too, or
	// that group would be incomplete.
	var forced []uint64
	if term := &shards[0].prog.terms[top.term]; term.Stored == nil {
		ofNull, err := term.Scalar.Value(eval.OneValue{})
		if err != nil {
			return errAbandoned
		}
		hash := uint64(nullHash)
		if !ofNull.Null() {
			hash = scalar.HashKey(ofNull.S)
		}
		forced = append(forced, hash)
	}
	top.chosen, top.bound, err = top.chooseHashes(ctx, lists, forced)
	if top.chosen == nil {
		return cmp.Or(err, errAbandoned)
	}
	return nil
}

// chooseNames makes all shards keep the reported texts that may be heaviest. It returns false if these do not stand out
// enough.
func (top *topGroups) chooseNames(shards []speculatingShard) bool {
	named := slices.Collect(maps.Values(top.named))
	weights := topN{n: top.limit}
	for _, t := range named {
		weights.add([]int64{t.weight})
	}
	lastWeight := weights.nth(top.limit)
	if top.unnamed >= max(lastWeight, 1) { // a text that no shard has named may weigh as much
		return false
	}

	// A shard that did not report a text may still hold it, with up to its largest unreported weight.
	boundOf := func(t *namedText) int64 { return t.weight + top.unnamed - t.unnamed }
	slices.SortFunc(named, func(a, b *namedText) int { return cmp.Compare(boundOf(b), boundOf(a)) })
	kept := min(top.groupsKept(), len(named))
	for kept < len(named) && boundOf(named[kept]) >= lastWeight {
		kept++
	}
	top.bound = top.unnamed
	if kept < len(named) {
		top.bound = max(top.bound, boundOf(named[kept]))
	}
	for _, s := range shards {
		if !s.narrowed.keepTexts(named[:kept]) {
			return false
		}
	}
	return true
}

// verify reports whether all dropped groups are outside the result. With HAVING that holds by construction.
func (top *topGroups) verify(t *aggregate.Table) bool {
	return top.limit == 0 || top.bound == 0 || top.bound < min(top.lastAggregate(t), maxWeight)
}

// lastAggregate returns the aggregate of the last group within the limit; 0 if there are fewer groups that have one.
func (top *topGroups) lastAggregate(t *aggregate.Table) int64 {
	aggregates := topN{n: top.limit}
	var column aggregate.Column
	var slots [slotBatch]int32
	for first := 0; first < t.Len(); first += slotBatch {
		n := min(slotBatch, t.Len()-first)
		for i := range n {
			slots[i] = int32(first + i)
		}
		if !t.ResultWords(top.aggIndex, slots[:n], &column) {
			return 0
		}
		aggregates.add(column.Words) // null is 0
	}
	return aggregates.nth(top.limit)
}
