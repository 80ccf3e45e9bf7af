package rows

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/engine/eval/evaltest"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// TestPruning holds the first rows of an order by every column and aggregate, whose values are few and so tie,
// against the same without passing over rows.
func TestPruning(t *testing.T) {
	_, s := evaltest.NewModel(t, rand.New(rand.NewPCG(4, 4)), 3000)
	sel := &plan.Selector{Events: []schema.EventID{evaltest.EventBuy}}
	terms := []plan.Expr{
		&plan.Agg{Fn: plan.AggCount, Sel: sel, Window: evaltest.Within(30), T: plan.Of(schema.KindInt)},
		&plan.Agg{Fn: plan.AggSum, Sel: sel, Prop: evaltest.Prop("amount"), Window: evaltest.Within(90), T: evaltest.Prop("amount").T},
	}
	for id := evaltest.AttrBool; id <= evaltest.AttrNever; id++ {
		terms = append(terms, evaltest.Attr(id))
	}
	pruned := 0
	for _, x := range terms {
		for _, desc := range []bool{false, true} {
			for _, limit := range []int64{1, 10, 500} {
				q := &plan.Query{
					Clock: evaltest.Clock, Zone: "Europe/Warsaw", Limit: limit, Visible: 2, Order: []plan.Order{{Item: 1, Desc: desc}},
					Items: []plan.Item{{Name: "id", X: evaltest.Attr(schema.AttrIDOf)}, {Name: "x", X: x}},
				}
				var answers [2]evaltest.Collector
				for i := range answers {
					p, err := Compile(q, s.Schema(), &s.View, nil, nil)
					if err != nil {
						t.Fatal(err)
					}
					if i == 1 {
						p.pruner = nil
					} else if p.pruner != nil {
						pruned++
					}
					if err := p.Select(context.Background(), answers[i].Take); err != nil {
						t.Fatal(err)
					}
				}
				if !slices.Equal(answers[0].Rows, answers[1].Rows) {
					t.Fatalf("rows differ of\n%s\ngot  %.600q\nwant %.600q", q, answers[0].Rows, answers[1].Rows)
				}
			}
		}
	}
	if pruned < 6*10 {
		t.Errorf("only %d statements passed over rows", pruned)
	}
}
