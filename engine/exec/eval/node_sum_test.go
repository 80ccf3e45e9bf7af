package eval

import (
	"cmp"
	"math"
	"strconv"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// TestSumWidths holds sums beside the bounds at which they take 32, 64 and more bits.
func TestSumWidths(t *testing.T) {
	const half = int64(1) << 31
	for _, rows := range [][][]int64{
		{{half - 1, half}, {1}, {}},               // MaxUint32: 32 bits, just
		{{half, half}, {5}},                       // one more
		{{7, -7}, {-1}, {half}},                   // negative
		{{math.MaxInt64, math.MaxInt64, -5}, {3}}, // more than 64
		{{0}, {}, {1000, 2000, 3000}},
	} {
		s := shardOfAmounts(t, rows)
		for _, c := range []int64{math.MinInt64, -1, 0, 1, 5, half, math.MaxUint32 - 1, math.MaxUint32, math.MaxUint32 + 1, math.MaxInt64} {
			for _, op := range []plan.CmpOp{plan.Lt, plan.Le, plan.Eq, plan.Ne, plan.Ge, plan.Gt} {
				x := &plan.Cmp{Op: op, X: sumOfAmounts(), Y: evaltest.Const(evaltest.DecValue(c))}
				got := matchingIDs(t, &s.View, x)
				for i, amounts := range rows {
					if want := sumHolds(amounts, op, c); got[strconv.Itoa(i)] != want {
						t.Errorf("sum of %d, op %d, %d: %v", amounts, op, c, !want)
					}
				}
			}
		}
		s.Free()
	}
}

func shardOfAmounts(t *testing.T, rows [][]int64) *storage.Shard {
	t.Helper()
	sch := schema.New(1, "sums", schema.BaseOptions{})
	sch.Events = []schema.EventType{{ID: evaltest.BenchPurchase, Name: "purchase", Props: []schema.Property{{ID: evaltest.PropAmount, Name: "amount", Type: evaltest.Decimal2}}}}
	s := storage.New(slab.New(), sch)
	up, tr := &change.Upsert{Stamp: evaltest.Clock}, &change.Track{Stamp: evaltest.Clock, Event: evaltest.BenchPurchase}
	var amounts []schema.Value
	for i, row := range rows {
		up.IDs.AppendString(strconv.Itoa(i))
		for _, v := range row {
			tr.IDs.AppendString(strconv.Itoa(i))
			tr.Times = append(tr.Times, evaltest.Clock-evaltest.Day)
			amounts = append(amounts, evaltest.DecValue(v))
		}
	}
	tr.Props = []change.Column{evaltest.NewColumn(uint32(evaltest.PropAmount), evaltest.Decimal2, amounts)}
	evaltest.Apply(t, s, up)
	evaltest.Apply(t, s, tr)
	return s
}

func sumOfAmounts() plan.Expr {
	return &plan.Agg{
		Fn: plan.AggSum, Sel: &plan.Selector{Events: []schema.EventID{evaltest.BenchPurchase}}, Window: evaltest.Within(90), T: plan.Type{Type: evaltest.Decimal2},
		Prop: &plan.Prop{Name: "amount", ByEvent: map[schema.EventID]schema.PropID{evaltest.BenchPurchase: evaltest.PropAmount}, T: plan.Type{Type: evaltest.Decimal2}},
	}
}

// sumHolds takes sums beyond 64 bits to be greater than any constant.
func sumHolds(amounts []int64, op plan.CmpOp, c int64) bool {
	if len(amounts) == 0 {
		return false
	}
	sum, about := int64(0), 0.0
	for _, v := range amounts {
		sum, about = sum+v, about+float64(v)
	}
	order := 1
	if about < 1.5*math.MaxInt64 {
		order = cmp.Compare(sum, c)
	}
	switch op {
	case plan.Lt:
		return order < 0
	case plan.Le:
		return order <= 0
	case plan.Eq:
		return order == 0
	case plan.Ne:
		return order != 0
	case plan.Ge:
		return order >= 0
	}
	return order > 0
}
