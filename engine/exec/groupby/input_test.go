package groupby

import (
	"slices"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// TestComputedValues holds totals and terms that are quotients, durations and texts against the same row by row.
func TestComputedValues(t *testing.T) {
	_, s := evaltest.NewModel(t, evaltest.Rand(t), 1500)
	buys, count := &plan.Selector{Events: []schema.EventID{evaltest.EventBuy}}, plan.Of(schema.KindInt)
	quotient := plan.Type{Type: schema.Type{Kind: schema.KindDecimal, Scale: 8}, Quotient: true}
	duration := plan.Type{Type: schema.Type{Kind: schema.KindDuration}, Quotient: true}
	for _, x := range []plan.Expr{
		&plan.Arith{Op: plan.Div, X: evaltest.Attr(evaltest.AttrDec), Y: evaltest.Attr(evaltest.AttrSmall), T: quotient},
		&plan.Agg{Fn: plan.AggAvg, Sel: buys, Prop: evaltest.Prop("amount"), Window: evaltest.Within(90), T: quotient},
		&plan.Agg{Fn: plan.AggGap, Sel: buys, Window: evaltest.Within(90), T: duration},
		&plan.Agg{Fn: plan.AggMode, Sel: buys, Prop: evaltest.Prop("cat"), Window: evaltest.Within(90), T: plan.Of(schema.KindText)},
		&plan.Call{Fn: plan.FnUpper, Args: []plan.Expr{evaltest.Attr(evaltest.AttrUnique)}, T: plan.Of(schema.KindText)},
	} {
		totals := []plan.Total{{Fn: plan.TotalCount, X: x, T: count}, {Fn: plan.TotalDistinct, X: x, T: count}}
		fns := []plan.TotalFn{plan.TotalMin, plan.TotalMax, plan.TotalMedian}
		if x.Type().Quotient {
			fns = append(fns, plan.TotalSum, plan.TotalAvg)
		}
		for _, fn := range fns {
			totals = append(totals, plan.Total{Fn: fn, Percent: 50, X: x, T: x.Type()})
		}
		for _, terms := range [][]plan.Expr{nil, {evaltest.Attr(evaltest.AttrText)}, {x}, {evaltest.Attr(evaltest.AttrBool), x}} {
			q := everything("UTC", nil, terms, totals...)
			q.From = 0
			if fast, slow := groupedBy(t, q, &s.View, false), groupedBy(t, q, &s.View, true); !slices.Equal(fast, slow) {
				t.Fatalf("groups differ of\n%s\ngot  %.1000q\nwant %.1000q", q, fast, slow)
			}
		}
	}
}
