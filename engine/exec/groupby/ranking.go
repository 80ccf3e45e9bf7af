package groupby

import (
	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// ranking is the aggregate that selects the groups of the answer: by ORDER BY aggregate DESC LIMIT k, or HAVING aggregate > n.
type ranking struct {
	aggIndex int
	limit    int   // the LIMIT, or 0 if floor decides
	floor    int64 // the smallest aggregate that can be in the answer, or 0 if that is not known
}

// maxTopLimit is the largest LIMIT for which groups are dropped.
const maxTopLimit = 5000

// findRanking returns that of a statement, or nil if it needs all groups.
func findRanking(q *plan.Query) *ranking {
	r := &ranking{}
	if !mayDropGroups(q) || !r.findAggregate(q) {
		return nil
	}
	t := &q.Totals[r.aggIndex]
	isSumOfWords := t.Fn == plan.TotalSum && cannotOverflow(t) && t.T.Scale == t.X.Type().Scale
	if !isCount(t) && !isSumOfWords {
		return nil
	}
	return r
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

// findAggregate finds the aggregate that selects the result's groups, and reports whether there is one.
func (r *ranking) findAggregate(q *plan.Query) bool {
	if q.Having != nil {
		return r.findFloor(q.Having)
	}
	if len(q.Order) == 0 || !q.Order[0].Desc || q.Limit <= 0 || q.Limit > maxTopLimit {
		return false
	}
	ref, ok := q.Items[q.Order[0].Item].X.(*plan.TotalRef)
	if ok {
		r.aggIndex = ref.Index
		r.limit = int(q.Limit)
	}
	return ok
}

// findFloor accepts a HAVING that compares an aggregate with a number, and is false for small aggregates.
func (r *ranking) findFloor(having plan.Expr) bool {
	compared, ok := having.(*plan.Cmp)
	if !ok || compared.Op != plan.Gt && compared.Op != plan.Ge {
		return false
	}
	ref, isAggregate := compared.X.(*plan.TotalRef)
	c, isConst := plan.AsConst(compared.Y)
	if !isAggregate || !isConst || c.Value.Kind != schema.KindInt && c.Value.Kind != schema.KindDecimal {
		return false
	}
	r.aggIndex = ref.Index
	r.floor = scan.IntSpan(compared.Op, scalar.Of(c.Value).Num, ref.T.Scale).Lo
	return r.floor > 1 && r.floor < maxWeight
}

// lastAggregate returns the aggregate of the last group within the limit; 0 if there are fewer groups that have one.
func (r *ranking) lastAggregate(t *aggregate.Table) int64 {
	aggregates := topN{n: r.limit}
	var column aggregate.Column
	var slots [slotBatch]int32
	for first := 0; first < t.Len(); first += slotBatch {
		n := min(slotBatch, t.Len()-first)
		for i := range n {
			slots[i] = int32(first + i)
		}
		if !t.ResultWords(r.aggIndex, slots[:n], &column) {
			return 0
		}
		aggregates.add(column.Words) // null is 0
	}
	return aggregates.nth(r.limit)
}
