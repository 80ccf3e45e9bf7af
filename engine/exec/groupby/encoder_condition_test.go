package groupby

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// byConditions groups by conditions, those that are never unknown and others, or by sets of rows.
func byConditions(p evaltest.Planner, from schema.EventID) *plan.Query {
	q := groupedOver(p, from)
	leaf := p.ContactLeaf
	if from != 0 {
		leaf = p.EventLeaf
	}
	if p.Rand.IntN(2) == 0 {
		q.Group = nil
	} else {
		q.Group = q.Group[:min(1, len(q.Group))]
	}
	for range 1 + p.Rand.IntN(12) {
		x := p.Condition(1, leaf)
		if p.Rand.IntN(4) > 0 {
			x = &plan.IsTrue{X: p.Condition(1, p.ContactLeaf)}
		}
		q.Group = append(q.Group, x)
	}
	if p.Rand.IntN(2) == 0 {
		sets := &plan.InSets{First: p.Rand.IntN(2) == 0}
		sets.Conds = append(sets.Conds, q.Group[1:]...)
		q.Group = append(q.Group[:p.Rand.IntN(2):1], sets)
	}
	q.Items = nil
	for i, x := range q.Group {
		q.Items = append(q.Items, plan.Item{Name: "g", X: &plan.GroupRef{Index: i, T: x.Type()}})
	}
	for i, x := range q.Totals {
		q.Items = append(q.Items, plan.Item{Name: "t", X: &plan.TotalRef{Index: i, T: x.T}})
	}
	q.Visible, q.Order, q.Having, q.Limit = len(q.Items), nil, nil, -1
	return q
}

// TestConditionTerms holds groups by conditions and by sets that are counted by words of bits against the same row
// by row.
func TestConditionTerms(t *testing.T) {
	for _, n := range []int{0, 1, 63, 64, 65, 1023, 1025} {
		t.Run(strconv.Itoa(n), func(t *testing.T) {
			rng := evaltest.Rand(t)
			_, s := evaltest.NewModel(t, rng, n)
			p := evaltest.Planner{Rand: rng}
			for i := range 60 {
				q := byConditions(p, []schema.EventID{0, evaltest.EventBuy}[i%2])
				fast, slow := groupedBy(t, q, &s.View, false), groupedBy(t, q, &s.View, true)
				if !slices.Equal(fast, slow) {
					t.Fatalf("groups differ of\n%s\ngot  %d %.1000q\nwant %d %.1000q", q, len(fast), fast, len(slow), slow)
				}
			}
		})
	}
}

// TestInSets holds the number of rows of each set against a COUNT of its condition.
func TestInSets(t *testing.T) {
	rng := evaltest.Rand(t)
	_, s := evaltest.NewModel(t, rng, 1500)
	p := evaltest.Planner{Rand: rng}
	for range 30 {
		sets := &plan.InSets{First: rng.IntN(2) == 0}
		for range 1 + rng.IntN(20) {
			sets.Conds = append(sets.Conds, &plan.IsTrue{X: p.Condition(1, p.ContactLeaf)})
		}
		where := p.Condition(1, p.ContactLeaf)
		var want []string
		for i, x := range sets.Conds {
			terms := []plan.Expr{where, x}
			for _, before := range sets.Conds[:i] {
				if sets.First {
					terms = append(terms, &plan.Not{X: before})
				}
			}
			want = append(want, fmt.Sprint(i+1, " ", rowsWhere(t, &s.View, &plan.And{Terms: terms})))
		}
		q := &plan.Query{
			Clock: evaltest.Clock, Zone: "Europe/Warsaw", Where: where, Grouped: true, Group: []plan.Expr{sets}, Limit: -1, Visible: 2,
			Totals: []plan.Total{{Fn: plan.TotalRows, T: plan.Of(schema.KindInt)}},
			Items: []plan.Item{
				{Name: "set", X: &plan.GroupRef{T: sets.Type()}}, {Name: "n", X: &plan.TotalRef{T: plan.Of(schema.KindInt)}},
			},
		}
		var got []string
		for _, row := range groupedBy(t, q, &s.View, rng.IntN(2) == 0) {
			var set, n int
			if _, err := fmt.Sscanf(row, "%d|%d", &set, &n); err != nil {
				t.Fatalf("%q: %v", row, err)
			}
			got = append(got, fmt.Sprint(set, " ", n))
		}
		if !slices.Equal(got, want) {
			t.Fatalf("first %v, got %q, want %q", sets.First, got, want)
		}
	}
}

func rowsWhere(t *testing.T, v *storage.View, where plan.Expr) uint64 {
	t.Helper()
	p, err := eval.Compile(evaltest.CountOf(where), v.Schema(), v)
	if err != nil {
		t.Fatal(err)
	}
	n, err := p.Count(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// TestSetsTwice refuses what the engine cannot count.
func TestSetsTwice(t *testing.T) {
	_, s := evaltest.NewModel(t, rand.New(rand.NewPCG(testseed.Draw(t), 1)), 10)
	sets := &plan.InSets{Conds: []plan.Expr{evaltest.Attr(evaltest.AttrBool)}}
	q := &plan.Query{Clock: evaltest.Clock, Zone: "Europe/Warsaw", Grouped: true, Group: []plan.Expr{sets, sets}, Limit: -1}
	if _, err := Compile(q, s.Schema(), &s.View, nil, nil); err == nil {
		t.Fatal("two terms of sets were compiled")
	}
}

// TestConditionsAreBits holds that a condition has two codes, however many values its column has: eight of them
// would else be too many combinations to be counted but row by row.
func TestConditionsAreBits(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 2))
	_, s := evaltest.NewModel(t, rng, 5000)
	q := &plan.Query{Clock: evaltest.Clock, Zone: "Europe/Warsaw", Grouped: true, Limit: -1}
	for i := range 8 {
		above := &plan.Cmp{Op: plan.Gt, X: evaltest.Attr(evaltest.AttrSmall), Y: plan.IntConst(schema.KindInt, int64(i))}
		q.Group = append(q.Group, &plan.IsTrue{X: above})
	}
	p, err := Compile(q, s.Schema(), &s.View, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	if len(p.encoders) != 8 {
		t.Fatal("eight conditions are grouped row by row")
	}
	for i, k := range p.encoders {
		if k.codes != 2 || k.cond == nil {
			t.Errorf("condition %d has %d codes", i, k.codes)
		}
	}
}
