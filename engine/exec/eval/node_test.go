package eval

import (
	"context"
	"math"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// TestEveryLeaf holds each form of condition, plain and negated, over every attribute and property.
func TestEveryLeaf(t *testing.T) {
	rng := evaltest.Rand(t)
	p := evaltest.Planner{Rand: rng}
	for _, n := range []int{65, 1300} {
		m, s := evaltest.NewModel(t, rng, n)
		for id := schema.FirstAttrID; id <= evaltest.AttrNever; id++ {
			for range testseed.Rounds(25) {
				x := p.Column(evaltest.Attr(id))
				compareAnswers(t, m, &s.View, x)
				compareAnswers(t, m, &s.View, not(x))
			}
		}
		for _, name := range evaltest.PropNames {
			for range testseed.Rounds(15) {
				x := p.Column(evaltest.Prop(name))
				for _, filter := range []plan.Expr{x, not(x)} {
					sel := &plan.Selector{Events: []schema.EventID{evaltest.EventBuy, evaltest.EventView}, Filter: filter}
					compareAnswers(t, m, &s.View, exists(sel, p.Window()))
				}
			}
		}
	}
}

// TestVectorPaths lists conditions that must not fall back to rows: the random tests would pass if they
// all did.
func TestVectorPaths(t *testing.T) {
	_, s := evaltest.NewModel(t, evaltest.Rand(t), 10)
	c := &compiler{view: &s.View}
	c.env.Clock = evaltest.Clock
	buy := &plan.Selector{Events: []schema.EventID{evaltest.EventBuy}}
	agg := func(fn plan.AggFn, name string, k schema.Kind) *plan.Agg {
		a := &plan.Agg{Fn: fn, Sel: buy, Window: evaltest.Within(30), T: plan.Of(k)}
		if name != "" {
			a.Prop = evaltest.Prop(name)
			a.T = a.Prop.T
		}
		return a
	}
	cmp := func(x plan.Expr, v schema.Value) plan.Expr { return &plan.Cmp{Op: plan.Lt, X: x, Y: evaltest.Const(v)} }
	one := evaltest.IntValue(schema.KindInt, 1)
	for _, x := range []plan.Expr{
		cmp(evaltest.Attr(evaltest.AttrSmall), one), cmp(evaltest.Attr(evaltest.AttrDec), one), cmp(evaltest.Attr(evaltest.AttrFloat), evaltest.DecValue(5)), cmp(evaltest.Attr(evaltest.AttrText), evaltest.TextValue("b")),
		cmp(evaltest.Attr(evaltest.AttrTime), evaltest.IntValue(schema.KindTimestamp, 5)), cmp(evaltest.Attr(evaltest.AttrDate), evaltest.IntValue(schema.KindDate, 5)), evaltest.Attr(evaltest.AttrBool),
		&plan.In{X: evaltest.Attr(evaltest.AttrText), Values: []schema.Value{evaltest.TextValue("a")}}, &plan.In{X: evaltest.Attr(evaltest.AttrDec), Values: []schema.Value{one}},
		&plan.IsNull{X: evaltest.Attr(evaltest.AttrSet)}, &plan.IsDistinct{X: evaltest.Attr(evaltest.AttrText), Y: evaltest.Const(evaltest.TextValue("x"))},
		&plan.Match{Op: plan.Like, X: evaltest.Attr(evaltest.AttrUnique), Pattern: "%x"}, &plan.SetHas{X: evaltest.Attr(evaltest.AttrSet), Values: []string{"x"}},
		did(evaltest.EventBuy, evaltest.Within(3), 2, 5), &plan.Nth{Sel: buy, N: 2, Window: evaltest.Within(10)}, &plan.Nth{Sel: buy, Window: evaltest.Within(10)},
		cmp(agg(plan.AggCount, "", schema.KindInt), one), cmp(agg(plan.AggSum, "amount", 0), one),
		cmp(agg(plan.AggMin, "price", 0), one), cmp(agg(plan.AggMax, "cat", 0), evaltest.TextValue("x")),
		cmp(agg(plan.AggRecency, "", schema.KindDuration), evaltest.IntValue(schema.KindDuration, evaltest.Day)),
		cmp(agg(plan.AggFirst, "time", 0), evaltest.IntValue(schema.KindTimestamp, 5)),
		cmp(agg(plan.AggLast, "time", 0), evaltest.IntValue(schema.KindTimestamp, 5)),
		exists(&plan.Selector{Events: buy.Events, Filter: cmp(evaltest.Attr(evaltest.AttrSmall), one)}, evaltest.Within(3)),
	} {
		for _, neg := range []bool{false, true} {
			n, err := c.condition(x, contactScope, neg)
			if err != nil || fallsBack(n) {
				t.Errorf("%s has no vector path (%v)", evaltest.Show(x), err)
			}
		}
	}
}

func fallsBack(n node) bool {
	switch n := n.(type) {
	case *scalarNode:
		return true
	case *andNode:
		return anyFallsBack(n.terms)
	case *orNode:
		return anyFallsBack(n.terms)
	case *gatherNode:
		return fallsBack(n.inner)
	case *didNode:
		return n.sel.filter != nil && fallsBack(n.sel.filter)
	}
	return false
}

func anyFallsBack(terms []node) bool {
	for _, t := range terms {
		if fallsBack(t) {
			return true
		}
	}
	return false
}

// TestCountersNeverWrap counts 255, 256, 65,535, 65,536 and 65,537 events of single contacts.
func TestCountersNeverWrap(t *testing.T) {
	for _, n := range []uint64{1, 255, 256, 257, 65535, 65536, 65537} {
		s := storage.New(slab.New(), evaltest.Schema())
		tr := &change.Track{Stamp: evaltest.Clock, Event: evaltest.EventRare}
		for i := range int64(n) {
			tr.IDs.AppendString("many")
			tr.Times = append(tr.Times, evaltest.Clock-i*60_001)
		}
		tr.IDs.AppendString("one")
		tr.Times = append(tr.Times, evaltest.Clock)
		evaltest.Apply(t, s, tr)
		for _, c := range []struct{ least, most, want uint64 }{
			{n, n, 1}, {n + 1, math.MaxUint64, 0}, {2, math.MaxUint64, 1}, {0, n - 1, 1}, {n / 2, n, 1}, {0, 0, 0},
		} {
			if n == 1 {
				continue
			}
			got := matchingIDs(t, &s.View, did(evaltest.EventRare, evaltest.Within(3650), c.least, c.most))
			if uint64(len(got)) != c.want {
				t.Errorf("%d events: between %d and %d gives %d contacts, want %d", n, c.least, c.most, len(got), c.want)
			}
		}
		s.Free()
	}
}

// TestSumEscapes compares sums that pass 64 bits, which the vector path must leave to the exact one.
func TestSumEscapes(t *testing.T) {
	s := storage.New(slab.New(), evaltest.Schema())
	defer s.Free()
	tr := &change.Track{Stamp: evaltest.Clock, Event: evaltest.EventView}
	qty := make([]schema.Value, 0, 6)
	for i, v := range []int64{math.MaxInt64, math.MaxInt64, math.MinInt64, math.MinInt64, 5, 6} {
		tr.IDs.AppendString([]string{"high", "high", "low", "low", "small", "small"}[i])
		tr.Times = append(tr.Times, evaltest.Clock-int64(i))
		qty = append(qty, evaltest.IntValue(schema.KindInt, v))
	}
	tr.Props = []change.Column{evaltest.NewColumn(uint32(evaltest.PropViewQty), evaltest.Type(schema.KindInt), qty)}
	evaltest.Apply(t, s, tr)
	sum := &plan.Agg{Fn: plan.AggSum, Sel: &plan.Selector{Events: []schema.EventID{evaltest.EventView}}, Prop: evaltest.Prop("qty"), Window: evaltest.Within(10), T: plan.Of(schema.KindInt)}
	for _, c := range []struct {
		op   plan.CmpOp
		v    int64
		want string
	}{{plan.Gt, math.MaxInt64, "high"}, {plan.Lt, math.MinInt64, "low"}, {plan.Eq, 11, "small"}} {
		got := matchingIDs(t, &s.View, &plan.Cmp{Op: c.op, X: sum, Y: evaltest.Const(evaltest.IntValue(schema.KindInt, c.v))})
		if len(got) != 1 || !got[c.want] {
			t.Errorf("sum op%d %d gives %v, want %s", c.op, c.v, got, c.want)
		}
	}
}

// TestNoAllocations: once a worker has its scratch, a chunk costs no allocation.
func TestNoAllocations(t *testing.T) {
	rng := evaltest.Rand(t)
	_, s := evaltest.NewModel(t, rng, 3000)
	amount := &plan.Agg{Fn: plan.AggSum, Sel: &plan.Selector{Events: []schema.EventID{evaltest.EventBuy}}, Prop: evaltest.Prop("amount"), Window: evaltest.Within(90), T: evaltest.Prop("amount").T}
	filtered := &plan.Selector{Events: []schema.EventID{evaltest.EventBuy, evaltest.EventView}, Filter: &plan.And{Terms: []plan.Expr{
		&plan.Cmp{Op: plan.Eq, X: evaltest.Prop("cat"), Y: evaltest.Const(evaltest.TextValue("shoes"))},
		&plan.Cmp{Op: plan.Gt, X: evaltest.Attr(evaltest.AttrSmall), Y: evaltest.Const(evaltest.IntValue(schema.KindInt, 30))},
	}}}
	for name, x := range map[string]plan.Expr{
		"attributes": &plan.And{Terms: []plan.Expr{
			&plan.Cmp{Op: plan.Gt, X: evaltest.Attr(evaltest.AttrSmall), Y: evaltest.Const(evaltest.IntValue(schema.KindInt, 30))}, evaltest.Attr(evaltest.AttrBool),
			&plan.In{X: evaltest.Attr(evaltest.AttrText), Values: []schema.Value{evaltest.TextValue("books"), evaltest.TextValue("toys")}},
			&plan.SetHas{X: evaltest.Attr(evaltest.AttrSet), Values: []string{"books"}},
			&plan.Cmp{Op: plan.Gt, X: evaltest.Attr(evaltest.AttrFloat), Y: evaltest.Const(evaltest.DecValue(3))},
		}},
		"unique": &plan.Cmp{Op: plan.Eq, X: evaltest.Attr(evaltest.AttrUnique), Y: evaltest.Const(evaltest.TextValue("user1@example1.com"))},
		"did":    &plan.Or{Terms: []plan.Expr{did(evaltest.EventBuy, evaltest.Within(30), 2, 4), did(evaltest.EventView, evaltest.Within(10), 1, math.MaxUint64)}},
		"filter": &plan.Did{Sel: filtered, Window: evaltest.Within(60), Min: 2, Max: math.MaxUint64},
		"sum":    &plan.Cmp{Op: plan.Gt, X: amount, Y: evaltest.Const(evaltest.IntValue(schema.KindInt, 20))},
	} {
		p, err := Compile(evaltest.CountOf(x), s.Schema(), &s.View)
		if err != nil {
			t.Fatal(err)
		}
		w := p.Worker()
		got := testing.AllocsPerRun(5, func() {
			if _, err := w.Count(context.Background(), 0); err != nil {
				t.Fatal(err)
			}
		})
		if got != 0 {
			t.Errorf("%s: %v allocations a chunk", name, got)
		}
	}
}

// TestIntSpanEdges holds the translation of constants against exact comparison at the edges.
func TestIntSpanEdges(t *testing.T) {
	for _, c := range []struct {
		op     plan.CmpOp
		v      schema.Value
		lo, hi int64
	}{
		{plan.Gt, schema.Value{Kind: schema.KindDecimal, Scale: 3, I: 1005}, 101, math.MaxInt64},
		{plan.Ge, schema.Value{Kind: schema.KindDecimal, Scale: 3, I: 1005}, 101, math.MaxInt64},
		{plan.Lt, schema.Value{Kind: schema.KindDecimal, Scale: 3, I: 1005}, math.MinInt64, 100},
		{plan.Le, schema.Value{Kind: schema.KindDecimal, Scale: 3, I: -1005}, math.MinInt64, -101},
		{plan.Eq, schema.Value{Kind: schema.KindDecimal, Scale: 3, I: 1010}, 101, 101},
		{plan.Le, schema.Value{Kind: schema.KindFloat, F: math.Inf(1)}, math.MinInt64, math.MaxInt64},
		{plan.Lt, schema.Value{Kind: schema.KindFloat, F: 1.1}, math.MinInt64, 110},
		{plan.Le, schema.Value{Kind: schema.KindInt, I: math.MaxInt64}, math.MinInt64, math.MaxInt64},
		{plan.Gt, schema.Value{Kind: schema.KindInt, I: 5}, 501, math.MaxInt64},
		{plan.Le, schema.Value{Kind: schema.KindInt, I: -5}, math.MinInt64, -500},
		{plan.Ge, schema.Value{Kind: schema.KindFloat, F: 0.25}, 25, math.MaxInt64},
		{plan.Eq, schema.Value{Kind: schema.KindDecimal, Scale: 2, I: math.MaxInt64}, math.MaxInt64, math.MaxInt64},
		{plan.Gt, schema.Value{Kind: schema.KindDecimal, Scale: 2, I: math.MaxInt64 - 1}, math.MaxInt64, math.MaxInt64},
		{plan.Le, schema.Value{Kind: schema.KindDecimal, Scale: 2, I: math.MinInt64}, math.MinInt64, math.MinInt64},
	} {
		s := scan.IntSpan(c.op, number(scalar.Of(c.v)), 2)
		if s.Lo != c.lo || s.Hi != c.hi {
			t.Errorf("op%d %+v gives %v, want %d..%d", c.op, c.v, s, c.lo, c.hi)
		}
	}
	if s := scan.IntSpan(plan.Eq, number(scalar.Of(schema.Value{Kind: schema.KindDecimal, Scale: 3, I: 1005})), 2); !s.Empty() {
		t.Errorf("1.005 equals %v of DECIMAL(2)", s)
	}
}

// TestWideCodes tests lists of few and of many texts over a dictionary of more than 256.
func TestWideCodes(t *testing.T) {
	rng := evaltest.Rand(t)
	m, s := evaltest.NewModel(t, rng, 1500)
	for _, n := range []int{1, 2, scan.FewCodes, scan.FewCodes + 1, 400} {
		in := &plan.In{X: evaltest.Attr(evaltest.AttrUnique)}
		for range n {
			in.Values = append(in.Values, evaltest.TextValue(m.Contacts[rng.IntN(len(m.Contacts))].Attrs[evaltest.AttrUnique].S))
		}
		compareAnswers(t, m, &s.View, in)
		compareAnswers(t, m, &s.View, not(in))
	}
}
