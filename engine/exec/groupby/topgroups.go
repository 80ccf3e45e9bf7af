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
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// topGroups makes only those groups of a property with many texts that can have a large total: the first ones of ORDER BY total
// DESC LIMIT k, or those of HAVING total > n. It follows the threshold algorithms of Fagin, Lotem and Naor (2001).
//
// Each shard first adds up a weight for each code (weights.go), which no total of a group with that text can exceed in the shard.
// All shards then group the rows of the same heaviest texts, and drop the others. The answer is exact if no text that is dropped
// weighs as much, in all shards together, as a group needs to be in the answer. There are two ways to choose the texts:
//
//   - By name. Each shard names its heaviest texts, and the greatest weight of the others. That bounds the weight of every text,
//     and those with the greatest bounds are kept. The other texts are never read. It works where the first groups stand out in
//     every shard, as those of URLs do.
//   - By hash (tophashes.go). Each shard lists the hash and the weight of every text, and these are added up. It works also for ids
//     of sessions, for HAVING, and where the term is a function of the text. Where the first groups stand far out, hashes are added up
//     by their highest bits alone (topbuckets.go).
type topGroups struct {
	term, total int
	limit       int   // how many groups are answered; 0 if floor decides
	floor       int64 // the least total that HAVING lets pass
	isTight     bool  // the weight of a text is about the total of its one group
	byHash      bool

	bound int64 // after choose: the greatest weight that a dropped text may have; 0 if there is none

	// By name:
	named   map[string]*namedText
	unnamed int64 // the sum over the shards of the greatest weight that each did not name

	// By hash:
	tried  atomic.Bool // a shard has tried the choice on its own hashes
	chosen *hashFilter
}

// namedText is what the shards that named a text know of it.
type namedText struct {
	text    string
	weight  int64
	unnamed int64 // their part of topGroups.unnamed, which cannot be of this text
}

// maxTopLimit is the largest LIMIT for which groups are dropped.
const maxTopLimit = 5000

// findTopGroups returns the topGroups of a statement; nil if it needs all groups, or has no term with many texts.
func findTopGroups(q *plan.Query, sample func(plan.Expr) TextSample) *topGroups {
	top := &topGroups{named: map[string]*namedText{}}
	if !mayDropGroups(q) || !top.findTotal(q) {
		return nil
	}
	t := &q.Totals[top.total]
	isSumOfWords := t.Fn == plan.TotalSum && staysInRange(t) && t.T.Scale == t.X.Type().Scale
	if !isCount(t) && !isSumOfWords {
		return nil
	}
	for i, x := range q.Group {
		column, isFunction := x, !isColumn(x)
		if isFunction {
			column, _ = eval.OnlyColumn(x)
		}
		others := slices.Delete(slices.Clone(q.Group), i, i+1)
		if x.Type().Kind != schema.KindText || slices.ContainsFunc(others, func(x plan.Expr) bool { return !isColumn(x) }) {
			continue
		}
		if s := sample(column); s.Texts > 0 {
			fn := q.Totals[top.total].Fn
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
	return &topGroups{term: top.term, total: top.total, limit: top.limit, isTight: top.isTight, byHash: true}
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

// mayDropGroups says whether groups outside the answer have no effect on it. What fails for any group fails the statement, so
// nothing may be computed of terms or totals. Whether a row fails is seen when it is weighed.
func mayDropGroups(q *plan.Query) bool {
	if len(q.Overs) > 0 || q.Qualify != nil || q.Stacked > 0 {
		return false
	}
	for _, item := range q.Items {
		switch x := item.X.(type) {
		case *plan.GroupRef:
		case *plan.TotalRef:
			if t := &q.Totals[x.Index]; !isCount(t) && !staysInRange(t) {
				return false
			}
		default:
			return false
		}
	}
	return true
}

// staysInRange says whether a total that is no count has a cell whatever values of 64 bits it is made of.
func staysInRange(t *plan.Total) bool {
	switch of := t.X.Type(); t.Fn {
	case plan.TotalMin, plan.TotalMax:
		return !of.Quotient && of.Kind != schema.KindDuration
	case plan.TotalSum, plan.TotalAvg:
		return !of.Quotient && (of.Kind == schema.KindInt || of.Kind == schema.KindDecimal)
	}
	return false
}

// findTotal finds the total that decides which groups are answered; false if there is none.
func (top *topGroups) findTotal(q *plan.Query) bool {
	if q.Having != nil {
		return top.findFloor(q.Having)
	}
	if len(q.Order) == 0 || !q.Order[0].Desc || q.Limit <= 0 || q.Limit > maxTopLimit {
		return false
	}
	ref, ok := q.Items[q.Order[0].Item].X.(*plan.TotalRef)
	if ok {
		top.total = ref.Index
		top.limit = int(q.Limit)
	}
	return ok
}

// findFloor accepts a HAVING that compares a total with a number, and is false for small totals.
func (top *topGroups) findFloor(having plan.Expr) bool {
	compared, ok := having.(*plan.Cmp)
	if !ok || compared.Op != plan.Gt && compared.Op != plan.Ge {
		return false
	}
	ref, isTotal := compared.X.(*plan.TotalRef)
	c, isConst := plan.AsConst(compared.Y)
	if !isTotal || !isConst || c.Value.Kind != schema.KindInt && c.Value.Kind != schema.KindDecimal {
		return false
	}
	top.total = ref.Index
	top.floor = scan.IntSpan(compared.Op, scalar.Of(c.Value).Num, ref.T.Scale).Lo
	return top.floor > 1 && top.floor < maxWeight
}

// candidates returns how many texts a shard names for a limit. They are many more, since the order differs from shard to
// shard, and that of the weights from that of the totals.
func (top *topGroups) candidates() int { return 4*top.limit + 256 }

// groupsKept returns of how many texts the rows are grouped at least. Tight weights need a few more than the limit, for the
// negative terms of a sum.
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
	// Rows in which the column is null have no weight, and are always grouped. So must be the texts that give the same result.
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

// chooseNames has all shards keep the named texts that may be heaviest. It returns false if these do not stand out enough.
func (top *topGroups) chooseNames(shards []speculatingShard) bool {
	named := slices.Collect(maps.Values(top.named))
	weights := greatest{n: top.limit}
	for _, t := range named {
		weights.add([]int64{t.weight})
	}
	lastWeight := weights.nth(top.limit)
	if top.unnamed >= max(lastWeight, 1) { // a text that no shard has named may weigh as much
		return false
	}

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

// verify says whether the groups that were dropped are all outside the answer. With a floor they were chosen so.
func (top *topGroups) verify(t *aggregate.Table) bool {
	return top.limit == 0 || top.bound == 0 || top.bound < min(top.lastTotal(t), maxWeight)
}

// lastTotal returns the total of the last group within the limit; 0 if there are fewer groups that have one.
func (top *topGroups) lastTotal(t *aggregate.Table) int64 {
	totals := greatest{n: top.limit}
	var column aggregate.Column
	var slots [slotStride]int32
	for first := 0; first < t.Len(); first += slotStride {
		n := min(slotStride, t.Len()-first)
		for i := range n {
			slots[i] = int32(first + i)
		}
		if !t.TotalWords(top.total, slots[:n], &column) {
			return 0
		}
		totals.add(column.Words) // null is 0
	}
	return totals.nth(top.limit)
}
