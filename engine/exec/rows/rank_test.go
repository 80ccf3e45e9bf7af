package rows

import (
	"slices"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/order"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// TestPruning holds the first rows of orders by every column and by aggregates, whose values are few and so tie, against the same row
// by row, where no row is passed over.
func TestPruning(t *testing.T) {
	rng := evaltest.Rand(t)
	_, s := evaltest.NewModel(t, rng, 2000)
	sel, amount := &plan.Selector{Events: []schema.EventID{evaltest.EventBuy}}, evaltest.Prop("amount")
	terms := []plan.Expr{
		evaltest.Attr(schema.AttrIDOf),
		&plan.Agg{Fn: plan.AggCount, Sel: sel, Window: evaltest.Within(30), T: plan.Of(schema.KindInt)},
		&plan.Agg{Fn: plan.AggSum, Sel: sel, Prop: amount, Window: evaltest.Within(90), T: amount.T},
		&plan.Agg{Fn: plan.AggAvg, Sel: sel, Prop: amount, Window: evaltest.Within(90), T: plan.Type{Type: amount.T.Type, Quotient: true}},
	}
	for id := evaltest.AttrBool; id <= evaltest.AttrNever; id++ {
		terms = append(terms, evaltest.Attr(id))
	}
	for _, x := range terms {
		for round := range 12 {
			q := &plan.Query{
				Clock: evaltest.Clock, Zone: "Europe/Warsaw", Limit: []int64{1, 30, 500}[round%3], Visible: 3,
				Order: []plan.Order{{Item: 1, Desc: round%2 == 0}, {Item: 2, Desc: rng.IntN(2) == 0}}[:1+rng.IntN(2)],
				Items: []plan.Item{{Name: "id", X: terms[0]}, {Name: "x", X: x}, {Name: "y", X: terms[rng.IntN(len(terms))]}},
			}
			if round >= 6 {
				putNullsFirst(q, rng.IntN(len(q.Order)))
			}
			if got, want := selected(t, q, &s.View, false), selected(t, q, &s.View, true); !slices.Equal(got, want) {
				t.Fatalf("rows differ of\n%s\ngot  %.600q\nwant %.600q", q, got, want)
			}
		}
	}
}

// putNullsFirst gives a term of the order the term before it that NULLS FIRST is bound to.
func putNullsFirst(q *plan.Query, term int) {
	x := q.Items[q.Order[term].Item].X
	q.Order = slices.Insert(q.Order, term, plan.Order{Item: len(q.Items), Desc: true})
	q.Items = append(q.Items, plan.Item{X: &plan.IsNull{X: x}})
}

// selected returns the rows of a shard, without vectors if slow.
func selected(t *testing.T, q *plan.Query, v *storage.View, slow bool) []string {
	t.Helper()
	p, err := Compile(q, v.Schema(), v, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	for i := 0; i < len(p.items) && slow; i++ {
		p.items[i].values = nil
	}
	var out evaltest.Collector
	if err := p.Select(t.Context(), out.Take); err != nil {
		t.Fatal(err)
	}
	return out.Rows
}

// TestBoundIsShared: a shard hands over no row that the rows of another have beaten, and copies none, so that it needs no memory.
func TestBoundIsShared(t *testing.T) {
	rng := evaltest.Rand(t)
	q := &plan.Query{Clock: evaltest.Clock, Limit: 20, Visible: 1, Order: []plan.Order{{Item: 0}}, Items: []plan.Item{{X: evaltest.Attr(schema.AttrIDOf)}}}
	bound := &order.Bound{}
	for _, c := range []struct {
		prefix string
		budget int64
		rows   int
	}{{"A", answer.DefaultBudget, 20}, {"B", 0, 0}} {
		_, s := evaltest.NewModelOf(t, rng, 300, c.prefix)
		p, err := Compile(q, s.Schema(), &s.View, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		p.SetBudget(c.budget)
		var out evaltest.Collector
		if err := p.Rank(t.Context(), bound, out.Take); err != nil || len(out.Rows) != c.rows {
			t.Errorf("shard %s has %d rows (%v), want %d", c.prefix, len(out.Rows), err, c.rows)
		}
	}
}

// TestAggregatesInPieces copies aggregates that were evaluated as the rows were picked, in pieces, and holds them against the same row by row.
func TestAggregatesInPieces(t *testing.T) {
	rng := evaltest.Rand(t)
	_, s := evaltest.NewModel(t, rng, manyPicked+1500)
	p := evaltest.Planner{Rand: rng}
	q := &plan.Query{Clock: evaltest.Clock, Zone: "Europe/Warsaw", Limit: -1, Where: &plan.Not{X: &plan.IsNull{X: evaltest.Attr(evaltest.AttrSmall)}}}
	for len(q.Items) < 8 {
		if a := p.Agg(0); a.Fn != plan.AggAvg && (a.Fn != plan.AggSum || a.T.Kind != schema.KindInt) { // whose types need care
			q.Items = append(q.Items, plan.Item{X: a})
		}
	}
	q.Visible = len(q.Items)
	prog, err := Compile(q, s.Schema(), &s.View, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	picked, err := prog.Pick(t.Context(), 0)
	if err != nil || picked.sources[0].cells == nil {
		t.Fatalf("nothing was evaluated (%v)", err)
	}
	var got evaltest.Collector
	for at := 0; at < picked.Len(); {
		b := NewBatch(q)
		if at, err = prog.Gather(t.Context(), picked, at, min(picked.Len(), at+1+rng.IntN(2000)), b); err != nil {
			t.Fatal(err)
		}
		got.Take(b.Take())
	}
	if want := selected(t, q, &s.View, true); !slices.Equal(got.Rows, want) {
		t.Fatalf("rows differ of\n%s\ngot  %.600q\nwant %.600q", q, got.Rows, want)
	}
}
