package groupby

import (
	"context"
	"fmt"
	"maps"
	"math/big"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// modelGroup is one group of the model: every value of every row.
type modelGroup struct {
	scalar.NoRow
	values []scalar.Value
	of     [][]scalar.Value // by total: the values of its rows, nulls left out
	totals []scalar.Value
	cells  []scalar.Value
}

func (g *modelGroup) Group(i int) scalar.Value { return g.values[i] }
func (g *modelGroup) Total(i int) scalar.Value { return g.totals[i] }

// groupsOf returns the model's answer to a grouped statement.
func groupsOf(t testing.TB, q *plan.Query, models []*evaltest.Model) []string {
	t.Helper()
	byValues := map[string]*modelGroup{}
	for _, m := range models {
		for _, r := range rowsOf(m, t, q) {
			addToGroup(t, q, byValues, m, r)
		}
	}
	groups := slices.Collect(maps.Values(byValues))
	if len(q.Group) == 0 && groups == nil {
		groups = []*modelGroup{{of: make([][]scalar.Value, len(q.Totals))}}
	}
	var kept []*modelGroup
	for _, g := range groups {
		if g.finish(t, q, models[0].Env) {
			kept = append(kept, g)
		}
	}
	slices.SortFunc(kept, func(a, b *modelGroup) int {
		at := func(g *modelGroup) func(int) scalar.Value { return func(i int) scalar.Value { return g.cells[i] } }
		if c := answer.CompareCellsBy(q.Order, at(a), at(b)); c != 0 {
			return c
		}
		return slices.CompareFunc(a.values, b.values, answer.CompareCells)
	})
	out := []string{}
	for i, g := range kept {
		if q.Limit < 0 || int64(i) < q.Limit {
			out = append(out, evaltest.CellsText(g.cells[:q.Visible]))
		}
	}
	return out
}

// rowsOf returns the contacts or events that satisfy a statement's condition.
func rowsOf(m *evaltest.Model, t testing.TB, q *plan.Query) []evaltest.ModelRow {
	t.Helper()
	where := q.Where
	if where == nil {
		where = evaltest.Const(answer.TrueValue.Value)
	}
	cond, err := scalar.Compile(where, m.Env)
	if err != nil {
		t.Fatal(err)
	}
	var out []evaltest.ModelRow
	add := func(r evaltest.ModelRow) {
		if truth, err := cond.Test(r); err == nil && truth == scalar.True {
			out = append(out, r)
		}
	}
	for _, c := range m.Contacts {
		if q.From == 0 {
			add(evaltest.ModelRow{Model: m, Contact: c})
			continue
		}
		for i := range c.Events {
			if e := &c.Events[i]; e.Type == q.From && e.Time <= q.Clock && e.Time >= q.KeepFrom {
				add(evaltest.ModelRow{Model: m, Contact: c, Event: e})
			}
		}
	}
	return out
}

func modelValue(t testing.TB, x plan.Expr, env scalar.Env, r scalar.Row) scalar.Value {
	t.Helper()
	e, ok := compiled.Load(x)
	if !ok {
		var err error
		if e, err = scalar.Compile(x, env); err != nil {
			t.Fatal(err)
		}
		compiled.Store(x, e)
	}
	v, err := e.(*scalar.Expr).Value(r)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// compiled has the expressions of modelValue. All models have one clock and zone.
var compiled sync.Map

func addToGroup(t testing.TB, q *plan.Query, groups map[string]*modelGroup, m *evaltest.Model, r evaltest.ModelRow) {
	values := make([]scalar.Value, len(q.Group))
	for i, x := range q.Group {
		values[i] = modelValue(t, x, m.Env, r)
	}
	name := nameOf(values)
	if groups[name] == nil {
		groups[name] = &modelGroup{values: values, of: make([][]scalar.Value, len(q.Totals))}
	}
	g := groups[name]
	for i, total := range q.Totals {
		v := answer.TrueValue
		if total.Fn != plan.TotalRows {
			v = modelValue(t, total.X, m.Env, r)
		}
		if !v.Null() {
			g.of[i] = append(g.of[i], v)
		}
	}
}

// nameOf returns a text that is the same for values that = calls equal.
func nameOf(values []scalar.Value) (name string) {
	for _, v := range values {
		switch {
		case v.Null():
			name += "null"
		case v.IsNumber() && v.Num.Float():
			name += fmt.Sprint(v.Num.Float64() + 0)
		case v.IsNumber():
			num, den := v.Num.Fraction()
			name += new(big.Rat).SetFrac(num.Big(), den.Big()).String()
		default:
			name += strconv.Quote(string(v.Append(nil)))
		}
		name += ","
	}
	return name
}

func (g *modelGroup) finish(t testing.TB, q *plan.Query, env scalar.Env) bool {
	for i := range q.Totals {
		g.totals = append(g.totals, totalOf(t, &q.Totals[i], g.of[i]))
	}
	if q.Having != nil {
		v := modelValue(t, q.Having, env, g)
		if v.Tri() != scalar.True {
			return false
		}
	}
	for _, it := range q.Items {
		v, err := answer.CellOf(modelValue(t, it.X, env, g), it.X.Type())
		if err != nil {
			t.Fatal(err)
		}
		g.cells = append(g.cells, v)
	}
	return true
}

// totalOf computes a total the slow way, with math/big.
func totalOf(t testing.TB, total *plan.Total, values []scalar.Value) scalar.Value {
	switch total.Fn {
	case plan.TotalRows, plan.TotalCount:
		return scalar.Number(exact.FromInt(int64(len(values))))
	case plan.TotalDistinct:
		values = slices.Clone(values)
		slices.SortFunc(values, scalar.Compare)
		values = slices.CompactFunc(values, func(a, b scalar.Value) bool { return scalar.Compare(a, b) == 0 })
		return scalar.Number(exact.FromInt(int64(len(values))))
	}
	switch {
	case len(values) == 0:
		return scalar.Value{}
	case total.Fn == plan.TotalMin:
		return slices.MinFunc(values, scalar.Compare)
	case total.Fn == plan.TotalMax:
		return slices.MaxFunc(values, scalar.Compare)
	case total.Fn == plan.TotalMedian:
		return slices.SortedFunc(slices.Values(values), scalar.Compare)[(len(values)-1)/2]
	}
	return modelSum(t, total, values)
}

func modelSum(t testing.TB, total *plan.Total, values []scalar.Value) scalar.Value {
	sum := new(big.Rat)
	for _, v := range values {
		switch {
		case !v.IsNumber():
			sum.Add(sum, new(big.Rat).SetInt64(v.I))
		case v.Num.Float():
			sum.Add(sum, new(big.Rat).SetFloat64(v.Num.Float64()))
		default:
			n, d := v.Num.Fraction()
			sum.Add(sum, new(big.Rat).SetFrac(n.Big(), d.Big()))
		}
	}
	if total.Fn == plan.TotalAvg {
		sum.Quo(sum, new(big.Rat).SetInt64(int64(len(values))))
	}
	if total.T.Kind == schema.KindFloat {
		f, _ := sum.Float64()
		return scalar.Number(exact.FromFloat(f))
	}
	if total.T.Kind == schema.KindDuration {
		ms, err := exact.Parse(sum.FloatString(0))
		if err != nil {
			t.Fatal(err)
		}
		v, _ := ms.Unscaled(0)
		return scalar.Value{Value: evaltest.IntValue(schema.KindDuration, v)}
	}
	n, ok1 := exact.FromBig(sum.Num())
	d, ok2 := exact.FromBig(sum.Denom())
	if !ok1 || !ok2 {
		x, err := exact.Parse(sum.FloatString(18))
		if err != nil {
			t.Fatal(err)
		}
		return scalar.Number(x)
	}
	x, err := exact.Ratio(n, d, 0)
	if err != nil {
		t.Fatal(err)
	}
	return scalar.Number(x)
}

// groupedOver makes a random grouped statement.
func groupedOver(p evaltest.Planner, from schema.EventID) *plan.Query {
	q := &plan.Query{Clock: evaltest.Clock, Zone: "Europe/Warsaw", From: from, Limit: -1, Grouped: true}
	leaf := p.ContactLeaf
	if from != 0 {
		leaf = p.EventLeaf
	}
	if p.Rand.IntN(3) > 0 {
		q.Where = p.Condition(2, leaf)
	}
	if from != 0 && p.Rand.IntN(3) == 0 {
		q.Where = p.Narrowed(q.Where)
	}
	if from != 0 && p.Rand.IntN(3) == 0 {
		q.KeepFrom = evaltest.RandomTime(p.Rand)
	}
	for range p.Rand.IntN(3) {
		q.Group = append(q.Group, groupTerm(p, from))
	}
	for range p.Rand.IntN(5) {
		q.Totals = append(q.Totals, randomTotal(p, from))
	}
	for i, x := range q.Group {
		q.Items = append(q.Items, plan.Item{Name: "g" + strconv.Itoa(i), X: &plan.GroupRef{Index: i, T: x.Type()}})
	}
	for i := range q.Totals {
		q.Items = append(q.Items, plan.Item{Name: "t" + strconv.Itoa(i), X: &plan.TotalRef{Index: i, T: q.Totals[i].T}})
	}
	if len(q.Items) == 0 {
		q.Items = append(q.Items, plan.Item{Name: "one", X: evaltest.Const(evaltest.IntValue(schema.KindInt, 1))})
	}
	q.Visible = len(q.Items)
	if len(q.Totals) > 0 && p.Rand.IntN(3) == 0 {
		i := p.Rand.IntN(len(q.Totals))
		ref := &plan.TotalRef{Index: i, T: q.Totals[i].T}
		q.Having = &plan.Cmp{Op: p.Op(), X: ref, Y: p.Like(ref)}
	}
	for range p.Rand.IntN(3) {
		q.Order = append(q.Order, plan.Order{Item: p.Rand.IntN(len(q.Items)), Desc: p.Rand.IntN(2) == 0})
	}
	if p.Rand.IntN(3) == 0 {
		q.Limit = p.Rand.Int64N(12)
	}
	return q
}

// groupTerm makes a term of GROUP BY: columns of every type, dates cut to units, and what has no fast path.
func groupTerm(p evaltest.Planner, from schema.EventID) plan.Expr {
	var x plan.Expr = evaltest.Attr(evaltest.AttrBool + schema.AttrID(p.Rand.IntN(len(evaltest.AttrTypes))))
	if from != 0 && p.Rand.IntN(3) > 0 {
		x = evaltest.Prop(evaltest.PropNames[p.Rand.IntN(len(evaltest.PropNames))])
	}
	if k := x.Type().Kind; (k == schema.KindTimestamp || k == schema.KindDate) && p.Rand.IntN(4) > 0 {
		return datePart(p, x)
	}
	switch p.Rand.IntN(8) {
	case 0:
		return &plan.Case{
			Whens: []plan.When{{Cond: p.AttrLeaf(0), Then: evaltest.Const(evaltest.TextValue("yes"))}}, Else: evaltest.Const(schema.Value{}), T: plan.Of(schema.KindText),
		}
	case 1:
		return &plan.Arith{
			Op: plan.Div, X: evaltest.Attr(evaltest.AttrSmall), Y: evaltest.Const(evaltest.IntValue(schema.KindInt, 10)),
			T: plan.Type{Type: schema.Type{Kind: schema.KindDecimal, Scale: 6}, Quotient: true},
		}
	case 2:
		return &plan.Agg{Fn: plan.AggCount, Sel: p.Selector(0), Window: p.Window(), T: plan.Of(schema.KindInt)}
	case 3:
		return &plan.IsTrue{X: p.AttrLeaf(0)}
	}
	return x
}

func datePart(p evaltest.Planner, x plan.Expr) plan.Expr {
	units := []string{"day", "week", "month", "quarter", "year"}
	if x.Type().Kind == schema.KindTimestamp {
		units = append(units, "hour", "minute")
	}
	if p.Rand.IntN(2) == 0 {
		return &plan.Call{Fn: plan.FnDateTrunc, Args: []plan.Expr{evaltest.Const(evaltest.TextValue(units[p.Rand.IntN(len(units))])), x}, T: x.Type()}
	}
	parts := []plan.Fn{plan.FnWeekday, plan.FnDay, plan.FnMonth, plan.FnYear}
	if x.Type().Kind == schema.KindTimestamp {
		parts = append(parts, plan.FnHour)
	}
	return &plan.Call{Fn: parts[p.Rand.IntN(len(parts))], Args: []plan.Expr{x}, T: plan.Of(schema.KindInt)}
}

func randomTotal(p evaltest.Planner, from schema.EventID) plan.Total {
	t := plan.Total{Fn: plan.TotalFn(p.Rand.IntN(8)), Percent: 50, T: plan.Of(schema.KindInt)}
	if t.Fn == plan.TotalRows {
		return t
	}
	t.X = totalled(p, from, t.Fn)
	switch of := t.X.Type(); t.Fn {
	case plan.TotalSum, plan.TotalMin, plan.TotalMax, plan.TotalMedian:
		if t.T = of; t.Fn == plan.TotalSum && of.Kind == schema.KindInt {
			t.T.Kind = schema.KindDecimal // whose column holds 128 bits
		}
	case plan.TotalAvg:
		t.T = plan.Type{Type: schema.Type{Kind: schema.KindDecimal, Scale: of.Scale + 6}, Quotient: true}
		if of.Kind == schema.KindFloat || of.Kind == schema.KindDuration {
			t.T = of
		}
	}
	return t
}

func totalled(p evaltest.Planner, from schema.EventID, fn plan.TotalFn) plan.Expr {
	for {
		x := anyOfRow(p, from)
		k := x.Type().Kind
		switch {
		case k == schema.KindFloat && fn == plan.TotalSum || k == schema.KindFloat && fn == plan.TotalAvg:
			if a, ok := x.(*plan.Attr); ok && a.ID == evaltest.AttrFloat { // infinite ones are another test's
				continue
			}
			return x
		case fn == plan.TotalSum || fn == plan.TotalAvg:
			if !x.Type().Numeric() && k != schema.KindDuration {
				continue
			}
		case fn == plan.TotalMin || fn == plan.TotalMax || fn == plan.TotalMedian:
			if k == schema.KindSet || k == schema.KindKey {
				continue
			}
		}
		return x
	}
}

// anyOfRow makes an expression of a contact or event.
func anyOfRow(p evaltest.Planner, from schema.EventID) plan.Expr {
	switch n := p.Rand.IntN(8); {
	case n == 0:
		a := p.Agg(0)
		if a.Fn == plan.AggAvg {
			a.Fn = plan.AggSum
		}
		return a
	case n == 1:
		third := plan.Type{Type: schema.Type{Kind: schema.KindDecimal, Scale: 8}, Quotient: true}
		return &plan.Arith{Op: plan.Div, X: evaltest.Attr(evaltest.AttrDec), Y: evaltest.Const(evaltest.IntValue(schema.KindInt, 7)), T: third}
	case n == 2:
		return evaltest.Attr(schema.AttrIDOf)
	case n > 4 && from != 0:
		return evaltest.Prop(append(evaltest.PropNames, "time")[p.Rand.IntN(len(evaltest.PropNames)+1)])
	}
	return evaltest.Attr(evaltest.AttrBool + schema.AttrID(p.Rand.IntN(len(evaltest.AttrTypes))))
}

// grouped asks every shard and merges the groups in a random order of arrival: those of some shards as records,
// those of others in tables that several shards add to.
func grouped(t testing.TB, rng *rand.Rand, q *plan.Query, shards []*storage.Shard, budget int64) ([]string, error) {
	t.Helper()
	var out evaltest.Collector
	m := answer.NewGroupMerger(q, len(shards), out.Take)
	defer m.Close()
	tables := []*aggregate.Table{aggregate.New(q, budget), aggregate.New(q, budget)}
	for _, i := range rng.Perm(len(shards)) {
		v := &shards[i].View
		p, err := Compile(q, v.Schema(), v, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		p.SetBudget(budget)
		if rng.IntN(4) == 0 {
			p.rows = 1 // as in a short window of a large base, for which a dictionary has far too many codes
		}
		if k := rng.IntN(3); k < len(tables) {
			err = p.GroupInto(context.Background(), tables[k])
		} else {
			err = p.Groups(context.Background(), func(rec arrow.Record) error { return m.Add(i, rec) })
		}
		if err != nil {
			return nil, err
		}
	}
	if rng.IntN(2) == 0 {
		if err := tables[0].MergeTable(tables[1]); err != nil {
			return nil, err
		}
		tables = tables[:1]
	}
	for _, table := range tables {
		if err := table.Complete(); err != nil {
			return nil, err
		}
		if err := m.Join(table); err != nil {
			return nil, err
		}
	}
	for i := range shards {
		if err := m.Done(i); err != nil {
			return nil, err
		}
	}
	return out.Rows, nil
}

// TestGroups holds random grouped statements over shards of awkward sizes, merged, against the model.
func TestGroups(t *testing.T) {
	for _, sizes := range [][]int{{0}, {1, 63, 64}, {65, 0, 300}, {1025}} {
		t.Run(fmt.Sprint(sizes), func(t *testing.T) {
			rng := evaltest.Rand(t)
			var models []*evaltest.Model
			var shards []*storage.Shard
			for k, n := range sizes {
				m, s := evaltest.NewModelOf(t, rng, n, string(rune('A'+k)))
				models, shards = append(models, m), append(shards, s)
			}
			p := evaltest.Planner{Rand: rng}
			for i := range 90 {
				q := groupedOver(p, []schema.EventID{0, evaltest.EventBuy, evaltest.EventView}[i%3])
				got, err := grouped(t, rng, q, shards, answer.DefaultBudget)
				if err != nil {
					t.Fatalf("%v\n%s", err, q)
				}
				if want := groupsOf(t, q, models); !slices.Equal(got, want) {
					t.Fatalf("groups differ of\n%s\ngot  %d %.1000q\nwant %d %.1000q", q, len(got), got, len(want), want)
				}
			}
		})
	}
}

// TestGroupLimits: what a statement holds is bounded, and the message says what it was.
func TestGroupLimits(t *testing.T) {
	seed := testseed.Draw(t)
	_, s := evaltest.NewModel(t, rand.New(rand.NewPCG(seed, 1)), 3000)
	byID := &plan.Query{Clock: evaltest.Clock, Grouped: true, Group: []plan.Expr{evaltest.Attr(schema.AttrIDOf)}, Limit: -1}
	distinct := &plan.Query{
		Clock: evaltest.Clock, Grouped: true, Limit: -1,
		Totals: []plan.Total{{Fn: plan.TotalDistinct, X: evaltest.Attr(evaltest.AttrUnique), T: plan.Of(schema.KindInt)}},
	}
	median := &plan.Query{
		Clock: evaltest.Clock, Grouped: true, Limit: -1,
		Totals: []plan.Total{{Fn: plan.TotalMedian, Percent: 50, X: evaltest.Attr(evaltest.AttrUnique), T: evaltest.Attr(evaltest.AttrUnique).T}},
	}
	rng := rand.New(rand.NewPCG(seed, 2))
	for name, q := range testseed.InOrder(map[string]*plan.Query{
		"too many groups": byID, "count(DISTINCT …) over too many values": distinct, "median(…) over too many values": median,
	}) {
		_, err := grouped(t, rng, q, []*storage.Shard{s}, 50_000)
		evaltest.WantCode(t, err, diag.Limit)
		if got := err.Error(); len(got) < len(name) || got[:len(name)] != name {
			t.Errorf("the message is %q, want %q…", got, name)
		}
	}
	m := answer.NewGroupMerger(byID, 1, func(arrow.Record) error { return nil })
	m.SetBudget(50_000)
	p, err := Compile(byID, s.Schema(), &s.View, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	evaltest.WantCode(t, p.Groups(context.Background(), func(rec arrow.Record) error { return m.Add(0, rec) }), diag.Limit)

	m = answer.NewGroupMerger(byID, 1, func(arrow.Record) error { return nil })
	if err := p.Groups(context.Background(), func(rec arrow.Record) error { return m.Add(0, rec) }); err != nil {
		t.Fatal(err)
	}
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	evaltest.WantCode(t, m.Sort(ended), diag.Canceled) // finishing the groups is a part of the statement's time
}

// TestGroupOverflow: a sum is exact in more than its type has, and OVERFLOW only if the total does not fit.
func TestGroupOverflow(t *testing.T) {
	const seed = 1 // of a base whose sum overflows
	m, s := evaltest.NewModel(t, rand.New(rand.NewPCG(seed, 1)), 200)
	sum := []plan.Total{{Fn: plan.TotalSum, X: evaltest.Attr(evaltest.AttrWide), T: plan.Of(schema.KindInt)}}
	q := &plan.Query{Clock: evaltest.Clock, Grouped: true, Limit: -1, Totals: sum, Visible: 1}
	ref := &plan.TotalRef{T: plan.Of(schema.KindInt)}
	q.Items = []plan.Item{{Name: "sum", X: ref}}
	_, err := grouped(t, rand.New(rand.NewPCG(seed, 2)), q, []*storage.Shard{s}, answer.DefaultBudget)
	evaltest.WantCode(t, err, diag.Overflow)
	q.Items = []plan.Item{{Name: "big", X: &plan.Cmp{Op: plan.Gt, X: ref, Y: evaltest.Const(evaltest.IntValue(schema.KindInt, 0))}}}
	got, err := grouped(t, rand.New(rand.NewPCG(seed, 2)), q, []*storage.Shard{s}, answer.DefaultBudget)
	if want := groupsOf(t, q, []*evaltest.Model{m}); err != nil || !slices.Equal(got, want) {
		t.Fatalf("got %v (%v), want %v", got, err, want)
	}
}
