package eval

import (
	"maps"
	"math"
	"strconv"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// TestFewRows holds conditions that hang on a rare event, which are asked of few rows, against the same asked row by
// row, over columns of every kind and of all lengths.
func TestFewRows(t *testing.T) {
	sizes := []int{1, 63, 64, 65, 1023, 1024, 1025, 5000}
	if !testing.Short() {
		sizes = append(sizes, 65535, 65536, 65537)
	}
	for _, n := range testseed.Sample(t, sizes) {
		t.Run(strconv.Itoa(n), func(t *testing.T) {
			rng := evaltest.Rand(t)
			m, s := evaltest.NewModel(t, rng, n)
			p := evaltest.Planner{Rand: rng}
			plans := 60
			if n > 2000 {
				plans = 6
			}
			met := 0
			for range plans {
				rare := rareEvent(p)
				x := &plan.And{Terms: []plan.Expr{p.Condition(2, p.ContactLeaf), rare}}
				if rng.IntN(2) == 0 {
					x.Terms = append(x.Terms, p.Condition(1, p.AttrLeaf))
				}
				if n <= 5000 {
					compareAnswers(t, m, &s.View, x)
				}
				want, got := matchingIDs(t, &s.View, oneByOne(x)), matchingIDs(t, &s.View, x)
				if !maps.Equal(want, got) {
					t.Fatalf("%d rows, row by row %d: %s", len(got), len(want), evaltest.Show(x))
				}
				met += askedOfFew(t, s, x)
			}
			if n >= 1023 && met == 0 {
				t.Error("no condition was asked of few rows")
			}
		})
	}
}

// rareEvent is true of few contacts.
func rareEvent(p evaltest.Planner) *plan.Did {
	d := &plan.Did{Sel: &plan.Selector{Events: []schema.EventID{evaltest.EventRare}}, Window: p.Window(), Min: 1 + p.Rand.Uint64N(2), Max: math.MaxUint64}
	if p.Rand.IntN(2) == 0 {
		d.Sel = p.Selector(1)
		d.Window = plan.Window{From: evaltest.Clock - p.Rand.Int64N(evaltest.Day), To: evaltest.Clock}
	}
	return d
}

// askedOfFew returns the number of chunks in which a condition is asked of few rows.
func askedOfFew(t *testing.T, s *storage.Shard, x plan.Expr) (chunks int) {
	t.Helper()
	p, err := Compile(evaltest.CountOf(x), s.Schema(), &s.View)
	if err != nil {
		t.Fatal(err)
	}
	w := p.Worker()
	defer w.Close()
	a, ok := p.where.(*andNode)
	for chunk := range s.Chunks() {
		if ok && a.mostSelective(w, &Source{n: s.ChunkLen(chunk), chunk: chunk}) >= 0 {
			chunks++
		}
	}
	return chunks
}

// TestVersus compares what two sides have of each row, which need not be constant, by every operator: of all rows, and of
// the few that a rare event leaves.
func TestVersus(t *testing.T) {
	m, s := busyModel(t)
	whole := plan.Window{From: plan.MinTime, To: evaltest.Clock}
	of := func(fn plan.AggFn, e schema.EventID, name string, win plan.Window) *plan.Agg {
		a := &plan.Agg{Fn: fn, Sel: &plan.Selector{Events: []schema.EventID{e}}, Window: win, T: plan.Of(schema.KindInt)}
		if fn == plan.AggRecency {
			a.T = plan.Of(schema.KindDuration)
		}
		if name != "" {
			a.Prop = evaltest.Prop(name)
			a.T = a.Prop.T
		}
		return a
	}
	early := plan.Window{From: evaltest.Clock - 60*evaltest.Day, To: evaltest.Clock - 10*evaltest.Day} // there are later events: lifetimes do not tell
	rare := &plan.Did{Sel: &plan.Selector{Events: []schema.EventID{evaltest.EventRare}}, Window: whole, Min: 1, Max: math.MaxUint64}
	some := of(plan.AggLast, evaltest.EventBuy, "time", whole)
	some.Sel.Filter = &plan.Cmp{Op: plan.Gt, X: evaltest.Prop("qty"), Y: evaltest.Const(evaltest.IntValue(schema.KindInt, 3))}
	for _, sides := range [][2]plan.Expr{
		{of(plan.AggLast, evaltest.EventBuy, "time", whole), of(plan.AggLast, evaltest.EventView, "time", whole)},
		{of(plan.AggLast, evaltest.EventBuy, "time", early), of(plan.AggMax, evaltest.EventView, "time", whole)},
		{of(plan.AggFirst, evaltest.EventBuy, "time", whole), of(plan.AggMin, evaltest.EventView, "time", early)},
		{some, of(plan.AggLast, evaltest.EventRare, "time", whole)},
		{some, evaltest.Attr(evaltest.AttrTime)},
		{of(plan.AggRecency, evaltest.EventBuy, "", whole), of(plan.AggRecency, evaltest.EventView, "", early)},
		{of(plan.AggCount, evaltest.EventBuy, "", whole), of(plan.AggCount, evaltest.EventView, "", early)},
		{of(plan.AggSum, evaltest.EventBuy, "qty", whole), evaltest.Attr(evaltest.AttrSmall)},
		{of(plan.AggSum, evaltest.EventBuy, "amount", whole), evaltest.Attr(evaltest.AttrDec)},
		{evaltest.Attr(evaltest.AttrSmall), evaltest.Attr(evaltest.AttrWide)}, {evaltest.Attr(evaltest.AttrTime), evaltest.Attr(evaltest.AttrSecs)}, {evaltest.Attr(evaltest.AttrSmall), evaltest.Attr(evaltest.AttrConst)},
	} {
		for op := plan.Eq; op <= plan.Ge; op++ {
			x := &plan.Cmp{Op: op, X: sides[0], Y: sides[1]}
			p, err := Compile(evaltest.CountOf(x), s.Schema(), &s.View)
			if err != nil {
				t.Fatal(err)
			}
			if _, ok := p.where.(*vectorNode); !ok {
				t.Errorf("no way for whole chunks: %s", evaltest.Show(x))
			}
			compareAnswers(t, m, &s.View, x)
			compareAnswers(t, m, &s.View, not(x))
			few := &plan.And{Terms: []plan.Expr{x, rare}}
			compareAnswers(t, m, &s.View, few)
			if askedOfFew(t, s, few) == 0 {
				t.Errorf("no chunk asks few rows: %s", evaltest.Show(few))
			}
		}
	}
}

// TestAnchored holds counts and sums in windows round an instant of the contact's own against the same asked row by
// row: with instants that are null, before all events and after them.
func TestAnchored(t *testing.T) {
	m, s := busyModel(t)
	rng := evaltest.Rand(t)
	p := evaltest.Planner{Rand: rng}
	ms := func(n int64) plan.Expr { return evaltest.Const(evaltest.IntValue(schema.KindDuration, n)) }
	at := func(a schema.AttrID, by int64) plan.Expr {
		op := plan.Add
		if by < 0 {
			op, by = plan.Sub, -by
		}
		return &plan.Arith{Op: op, X: evaltest.Attr(a), Y: ms(by), T: plan.Of(schema.KindTimestamp)}
	}
	for range testseed.Rounds(150) {
		a := []schema.AttrID{evaltest.AttrTime, evaltest.AttrSecs, schema.AttrCreatedAt}[rng.IntN(3)]
		own := &plan.Ends{From: at(a, rng.Int64N(60)*evaltest.Day-30*evaltest.Day), To: at(a, rng.Int64N(60)*evaltest.Day)}
		switch rng.IntN(4) {
		case 0:
			own.From = nil
		case 1:
			own.To = evaltest.Attr(a)
		}
		win := p.Window()
		win.Own = own
		d := p.Did(1).(*plan.Did)
		d.Window, d.Days = win, false
		count := &plan.Agg{Fn: plan.AggCount, Sel: p.Selector(1), Window: win, T: plan.Of(schema.KindInt)}
		sum := &plan.Agg{Fn: plan.AggSum, Sel: p.Selector(1), Prop: evaltest.Prop("qty"), Window: win, T: plan.Of(schema.KindInt)}
		for _, x := range []plan.Expr{
			d, &plan.Cmp{Op: p.Op(), X: count, Y: p.Number()}, &plan.Cmp{Op: p.Op(), X: sum, Y: p.Number()},
			&plan.And{Terms: []plan.Expr{d, rareEvent(p)}},
		} {
			prog, err := Compile(evaltest.CountOf(x), s.Schema(), &s.View)
			if err != nil {
				t.Fatal(err)
			}
			if _, slow := prog.where.(*scalarNode); slow {
				t.Fatalf("no way for whole chunks: %s", evaltest.Show(x))
			}
			compareAnswers(t, m, &s.View, x)
			compareAnswers(t, m, &s.View, not(x))
		}
	}
}
