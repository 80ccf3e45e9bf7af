package eval

import (
	"strconv"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// TestAskedTwice holds conditions whose parts repeat, as they are and negated, and that compare one sum with several
// constants, against the model.
func TestAskedTwice(t *testing.T) {
	for _, n := range []int{1, 64, 1025, 3000} {
		t.Run(strconv.Itoa(n), func(t *testing.T) {
			rng := evaltest.Rand(t)
			m, s := evaltest.NewModel(t, rng, n)
			p := evaltest.Planner{Rand: rng}
			nodes, sums := 0, 0
			for range 60 {
				did, sum := p.Did(1), &plan.Agg{
					Fn: plan.AggSum, Sel: p.Selector(1), Prop: evaltest.Prop("amount"), Window: p.Window(), T: plan.Type{Type: evaltest.Decimal2},
				}
				sum.Sel.Events = []schema.EventID{evaltest.EventBuy}
				leaf := func(depth int) plan.Expr {
					switch rng.IntN(4) {
					case 0:
						return p.AttrLeaf(depth)
					case 1:
						return &plan.Cmp{Op: p.Op(), X: sum, Y: evaltest.Const(evaltest.DecValue(rng.Int64N(20_000) - 5000))}
					}
					return did
				}
				x := p.Condition(3, leaf)
				compareAnswers(t, m, &s.View, x)
				a, b := sharedIn(t, evaltest.CountOf(x), &s.View)
				nodes, sums = nodes+a, sums+b
			}
			if nodes == 0 || sums == 0 {
				t.Errorf("%d conditions and %d sums were shared", nodes, sums)
			}
		})
	}
}

func sharedIn(t *testing.T, q *plan.Query, v *storage.View) (nodes, sums int) {
	t.Helper()
	p, err := Compile(q, v.Schema(), v)
	if err != nil {
		t.Fatal(err)
	}
	again := findCommonSubexprs(p)
	if again == nil {
		return 0, 0
	}
	c := &compiler{view: v, env: scalar.Env{Clock: evaltest.Clock, Zone: calendar.UTC}, shared: again}
	if _, err := c.condition(q.Where, contactScope, false); err != nil {
		t.Fatal(err)
	}
	return len(again.nodes), len(again.sums)
}
