package rows

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// modelRow of an answer: its cells as text, and the cells and id that order it.
type answerRow struct {
	cells []scalar.Value
	id    string
	time  int64
}

func (r answerRow) text(n int) string { return evaltest.CellsText(r.cells[:n]) }

// modelAnswer returns the model's answer to a SELECT, without limit and in no order.
func modelAnswer(m *evaltest.Model, t testing.TB, q *plan.Query) []answerRow {
	t.Helper()
	where := q.Where
	if where == nil {
		where = &plan.Const{Value: answer.TrueValue.Value, T: plan.Of(schema.KindBool)}
	}
	cond, err := scalar.Compile(where, m.Env)
	if err != nil {
		t.Fatal(err)
	}
	var out []answerRow
	add := func(r evaltest.ModelRow) {
		if truth, err := cond.Test(r); err != nil || truth != scalar.True {
			return
		}
		out = append(out, answerOf(m, t, q, r))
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

func answerOf(m *evaltest.Model, t testing.TB, q *plan.Query, r evaltest.ModelRow) answerRow {
	t.Helper()
	row := answerRow{id: r.Contact.ID}
	if r.Event != nil {
		row.time = r.Event.Time
	}
	for _, it := range q.Items {
		x, err := scalar.Compile(it.X, m.Env)
		if err != nil {
			t.Fatal(err)
		}
		v, err := x.Value(r)
		if err != nil {
			t.Fatal(err)
		}
		if v, err = answer.CellOf(v, it.X.Type()); err != nil {
			t.Fatal(err)
		}
		row.cells = append(row.cells, v)
	}
	return row
}

func sortRows(q *plan.Query, rows []answerRow) {
	slices.SortStableFunc(rows, func(a, b answerRow) int {
		at := func(r answerRow) func(int) scalar.Value { return func(i int) scalar.Value { return r.cells[i] } }
		if c := answer.CompareCellsBy(q.Order, at(a), at(b)); c != 0 {
			return c
		}
		if c := strings.Compare(a.id, b.id); c != 0 {
			return c
		}
		return int(min(1, max(-1, a.time-b.time)))
	})
}

func selectOver(p evaltest.Planner, from schema.EventID) *plan.Query {
	q := &plan.Query{Clock: evaltest.Clock, Zone: "Europe/Warsaw", From: from, Limit: -1}
	attribute := func() plan.Expr {
		return evaltest.Attr(evaltest.AttrBool + schema.AttrID(p.Rand.IntN(len(evaltest.AttrTypes))))
	}
	leaf, column := p.ContactLeaf, attribute
	if from != 0 {
		leaf = p.EventLeaf
		column = func() plan.Expr {
			switch p.Rand.IntN(5) {
			case 0:
				return evaltest.Attr(schema.AttrIDOf)
			case 1:
				return attribute()
			}
			return evaltest.Prop(append(evaltest.PropNames, "time")[p.Rand.IntN(len(evaltest.PropNames)+1)])
		}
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
	item := func(x plan.Expr) { q.Items = append(q.Items, plan.Item{Name: fmt.Sprint("x", len(q.Items)), X: x}) }
	item(evaltest.Attr(schema.AttrIDOf))
	for range 1 + p.Rand.IntN(5) {
		item(column())
	}
	if from == 0 {
		a := p.Agg(1)
		if a.Fn == plan.AggAvg {
			a.T = plan.Type{Type: schema.Type{Kind: schema.KindDecimal, Scale: 8}, Quotient: true}
			if a.Prop.T.Kind == schema.KindFloat {
				a.T = plan.Of(schema.KindFloat)
			}
		}
		item(a)
	}
	q.Visible = len(q.Items) - p.Rand.IntN(2)
	for range p.Rand.IntN(3) {
		q.Order = append(q.Order, plan.Order{Item: p.Rand.IntN(len(q.Items)), Desc: p.Rand.IntN(2) == 0})
	}
	if len(q.Order) == 0 {
		q.Visible = len(q.Items)
	}
	if p.Rand.IntN(2) == 0 {
		q.Limit = p.Rand.Int64N(40)
	}
	return q
}

// merged asks every shard and merges the parts in a random order of arrival.
func merged(t testing.TB, rng *rand.Rand, q *plan.Query, shards []*storage.Shard) []string {
	t.Helper()
	var out evaltest.Collector
	m := answer.NewMerger(q, len(shards), out.Take)
	defer m.Close()
	for _, i := range rng.Perm(len(shards)) {
		v := &shards[i].View
		p, err := Compile(q, v.Schema(), v, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		if err := p.Select(context.Background(), func(rec arrow.Record) error { return m.Add(i, rec) }); err != nil {
			t.Fatal(err)
		}
		if err := m.Done(i); err != nil {
			t.Fatal(err)
		}
	}
	return out.Rows
}

// TestSelect holds answers of three shards, merged, against the model: rows, order and limit.
func TestSelect(t *testing.T) {
	rng := evaltest.Rand(t)
	var models []*evaltest.Model
	var shards []*storage.Shard
	for k, n := range []int{700, 65, 0} {
		m, s := evaltest.NewModelOf(t, rng, n, string(rune('A'+k)))
		models, shards = append(models, m), append(shards, s)
	}
	p := evaltest.Planner{Rand: rng}
	for i := range 150 {
		q := selectOver(p, []schema.EventID{0, 0, evaltest.EventBuy}[i%3])
		var want []answerRow
		for _, m := range models {
			want = append(want, modelAnswer(m, t, q)...)
		}
		checkSelect(t, q, merged(t, rng, q, shards), want)
	}
}

func checkSelect(t *testing.T, q *plan.Query, got []string, want []answerRow) {
	t.Helper()
	total := len(want)
	if q.Limit >= 0 {
		total = min(total, int(q.Limit))
	}
	if len(got) != total {
		t.Fatalf("%d rows, want %d of %s", len(got), total, evaltest.Show(q.Where))
	}
	sortRows(q, want)
	text := make([]string, len(want))
	for i := range want {
		text[i] = want[i].text(q.Visible)
	}
	if len(q.Order) == 0 { // any rows of the answer, each at most as often as it is there
		slices.Sort(got)
		slices.Sort(text)
		if total == len(want) && !slices.Equal(got, text) {
			t.Fatalf("rows differ for %s", evaltest.Show(q.Where))
		}
		return
	}
	for i := range got {
		if got[i] != text[i] {
			t.Fatalf("row %d of %d is\n%s, want\n%s\norder %v where %s", i, total, got[i], text[i], q.Order, evaltest.Show(q.Where))
		}
	}
}

// TestSelectBatches asks for long texts, which must be cut into records of at most 2 MiB.
func TestSelectBatches(t *testing.T) {
	m, s := evaltest.NewModel(t, rand.New(rand.NewPCG(testseed.Draw(t), 1)), 3000)
	long := strings.Repeat("x", 4000)
	x := &plan.Case{Else: evaltest.Const(evaltest.TextValue(long)), T: plan.Of(schema.KindText)}
	q := &plan.Query{Clock: evaltest.Clock, Items: []plan.Item{{Name: "x", X: x}}, Visible: 1, Limit: -1}
	p, err := Compile(q, s.Schema(), &s.View, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	rows := int64(0)
	err = p.Select(context.Background(), func(rec arrow.Record) error {
		rows += rec.NumRows()
		if n := rec.Column(0).Data().Buffers()[2].Len(); n > answer.MaxBatchBytes {
			t.Errorf("a record of %d bytes", n)
		}
		return nil
	})
	if err != nil || rows != int64(len(m.Contacts)) {
		t.Fatalf("%d rows, want %d (%v)", rows, len(m.Contacts), err)
	}
}

// TestSelectErrors: a sort beyond the budget and a canceled statement are told as such.
func TestSelectErrors(t *testing.T) {
	_, s := evaltest.NewModel(t, rand.New(rand.NewPCG(testseed.Draw(t), 1)), 2000)
	q := &plan.Query{
		Clock: evaltest.Clock, Items: []plan.Item{{Name: "id", X: evaltest.Attr(schema.AttrIDOf)}}, Visible: 1, Limit: -1,
		Order: []plan.Order{{Item: 0}},
	}
	p, err := Compile(q, s.Schema(), &s.View, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	p.SetBudget(100_000)
	ignore := func(arrow.Record) error { return nil }
	evaltest.WantCode(t, p.Select(context.Background(), ignore), diag.Limit)
	p.SetBudget(answer.DefaultBudget)
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	evaltest.WantCode(t, p.Select(ctx, ignore), diag.Canceled)
	_, err = p.Count(ctx)
	evaltest.WantCode(t, err, diag.Canceled)
}

// TestMergerBudget: records held back are bounded.
func TestMergerBudget(t *testing.T) {
	_, s := evaltest.NewModel(t, rand.New(rand.NewPCG(testseed.Draw(t), 1)), 500)
	q := &plan.Query{Clock: evaltest.Clock, Items: []plan.Item{{Name: "id", X: evaltest.Attr(schema.AttrIDOf)}}, Visible: 1, Limit: -1}
	p, err := Compile(q, s.Schema(), &s.View, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	m := answer.NewMerger(q, 2, func(arrow.Record) error { return nil })
	defer m.Close()
	m.SetBudget(1000)
	evaltest.WantCode(t, p.Select(context.Background(), func(rec arrow.Record) error { return m.Add(1, rec) }), diag.Limit)
}

// TestTies orders by a constant: contact ids decide, bytewise.
func TestTies(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 3))
	m, s := evaltest.NewModel(t, rng, 300)
	q := &plan.Query{
		Clock: evaltest.Clock, Limit: 50, Visible: 1, Order: []plan.Order{{Item: 1}},
		Items: []plan.Item{{Name: "id", X: evaltest.Attr(schema.AttrIDOf)}, {Name: "one", X: evaltest.Const(evaltest.IntValue(schema.KindInt, 1))}},
	}
	got := merged(t, rng, q, []*storage.Shard{s})
	ids := [][]byte{}
	for _, c := range m.Contacts {
		ids = append(ids, []byte(c.ID))
	}
	slices.SortFunc(ids, bytes.Compare)
	for i, id := range ids[:50] {
		if got[i] != string(id)+"|" {
			t.Fatalf("row %d is %s, want %s", i, got[i], id)
		}
	}
}
