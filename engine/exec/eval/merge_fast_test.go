package eval

import (
	"context"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// oneByOne makes of a condition one that is asked row by row.
func oneByOne(x plan.Expr) plan.Expr {
	yes, no := evaltest.Const(evaltest.IntValue(schema.KindBool, 1)), evaltest.Const(evaltest.IntValue(schema.KindBool, 0))
	return &plan.Case{Whens: []plan.When{{Cond: x, Then: yes}}, Else: no, T: plan.Of(schema.KindBool)}
}

// TestEventMergesAgree holds conditions over the order of events, asked a chunk at a time and in pieces, against the same
// asked row by row.
func TestEventMergesAgree(t *testing.T) {
	defer func(n int) { mergePartition = n }(mergePartition)
	sizes := []int{0, 1, 63, 64, 65, 1023, 1024, 1025, 65537}
	if testing.Short() {
		sizes = sizes[:8]
	}
	for _, n := range sizes {
		t.Run(strconv.Itoa(n), func(t *testing.T) {
			rng := evaltest.Rand(t)
			_, s := evaltest.NewModel(t, rng, n)
			p := evaltest.Planner{Rand: rng}
			plans := 40
			if n > 2000 {
				plans = 3
			}
			for range plans {
				x := p.Newer(2)
				mergePartition = 1 << 20
				want, got := matchingIDs(t, &s.View, oneByOne(x)), matchingIDs(t, &s.View, x)
				if !maps.Equal(want, got) {
					t.Fatalf("%d rows, row by row %d: %s", len(got), len(want), evaltest.Show(x))
				}
				mergePartition = 1 + rng.IntN(500) + n/2000*250 // each piece is a pass over its chunk: tiny ones of a full chunk take many minutes
				if got = matchingIDs(t, &s.View, x); !maps.Equal(want, got) {
					t.Fatalf("in pieces of %d: %d rows, want %d: %s", mergePartition, len(got), len(want), evaltest.Show(x))
				}
			}
		})
	}
}

// classShard has contacts with views and buys of many categories, several at one instant.
func classShard(t *testing.T, rng *rand.Rand, contacts, categories int) *storage.Shard {
	t.Helper()
	s := storage.New(slab.New(), evaltest.Schema())
	t.Cleanup(s.Free)
	up := &change.Upsert{Stamp: evaltest.Clock}
	for i := range contacts {
		up.IDs.AppendString(strconv.Itoa(i))
	}
	evaltest.Apply(t, s, up)
	for e, cat := range testseed.InOrder(map[schema.EventID]schema.PropID{evaltest.EventBuy: evaltest.PropCat, evaltest.EventView: evaltest.PropViewCat}) {
		tr := &change.Track{Stamp: evaltest.Clock, Event: e}
		var values []schema.Value
		for range contacts * 6 {
			tr.IDs.AppendString(strconv.Itoa(rng.IntN(contacts)))
			tr.Times = append(tr.Times, evaltest.Clock-rng.Int64N(100)*evaltest.Day/4)
			v := evaltest.TextValue(fmt.Sprint("category ", rng.IntN(categories)))
			if rng.IntN(10) == 0 {
				v = schema.Value{}
			}
			values = append(values, v)
		}
		tr.Props = []change.Column{evaltest.NewColumn(uint32(cat), evaltest.Type(schema.KindText), values)}
		evaltest.Apply(t, s, tr)
	}
	return s
}

// TestLastQuick holds FOR … OF LAST n by bits against the events put in order, and sees that more values than
// there are bits do not take that way.
func TestLastQuick(t *testing.T) {
	rng := evaltest.Rand(t)
	for _, categories := range []int{1, 5, 63, 64, 65, 300} {
		s := classShard(t, rng, 1500, categories)
		for n := range uint64(12) {
			x := &plan.LastOf{
				Sel: &plan.Selector{Events: []schema.EventID{evaltest.EventBuy}}, Of: &plan.Selector{Events: []schema.EventID{evaltest.EventView}},
				SelOn: evaltest.Prop("cat"), OfOn: evaltest.Prop("cat"), N: n + 1, Min: n % 4, Max: math.MaxUint64, All: n%5 == 4, Not: n%3 == 2,
				Window: plan.Window{From: plan.MinTime, To: evaltest.Clock - rng.Int64N(10)*evaltest.Day},
			}
			quick, slow := lastBits(t, s, x, categories, true), lastBits(t, s, x, categories, false)
			if !maps.Equal(quick, slow) {
				t.Fatalf("%d categories: %d rows by bits, %d in order: %s", categories, len(quick), len(slow), evaltest.Show(x))
			}
		}
	}
}

func lastBits(t *testing.T, s *storage.Shard, x *plan.LastOf, categories int, quick bool) map[int]bool {
	t.Helper()
	p, err := Compile(evaltest.CountOf(x), s.Schema(), &s.View)
	if err != nil {
		t.Fatal(err)
	}
	n := p.where.(*mergeNode)
	if (n.fastPath != nil) != (categories <= maxClasses) {
		t.Fatalf("%d categories: there is a way by bits: %t", categories, n.fastPath != nil)
	}
	if !quick {
		n.fastPath = nil
	}
	out := map[int]bool{}
	words := make([]uint64, (s.ChunkLen(0)+63)/64)
	if err := p.Bits(context.Background(), 0, words); err != nil {
		t.Fatal(err)
	}
	for i := range scan.RowsOf(words) {
		out[i] = true
	}
	return out
}

// TestOwnWindowsHaveNoShortCut asks every aggregate over a window of the contact's own in a comparison, where those
// over a window for all have ways of their own, and days without events that others go with.
func TestOwnWindowsHaveNoShortCut(t *testing.T) {
	m, s := busyModel(t)
	win := plan.Window{From: plan.MinTime, To: evaltest.Clock, Own: &plan.Ends{From: evaltest.Attr(evaltest.AttrTime)}}
	buys := &plan.Selector{Events: []schema.EventID{evaltest.EventBuy}}
	for _, a := range []*plan.Agg{
		{Fn: plan.AggCount, T: plan.Of(schema.KindInt)},
		{Fn: plan.AggSum, Prop: evaltest.Prop("qty"), T: plan.Of(schema.KindInt)},
		{Fn: plan.AggMax, Prop: evaltest.Prop("qty"), T: plan.Of(schema.KindInt)},
		{Fn: plan.AggDays, Zone: "Pacific/Auckland", T: plan.Of(schema.KindInt)},
	} {
		a.Sel, a.Window = buys, win
		for _, op := range []plan.CmpOp{plan.Lt, plan.Ge, plan.Ne} {
			compareAnswers(t, m, &s.View, &plan.Cmp{Op: op, X: a, Y: evaltest.Const(evaltest.IntValue(schema.KindInt, 2))})
		}
	}
	x := &plan.Did{Sel: buys, Window: plan.Window{From: plan.MinTime, To: evaltest.Clock}, Min: 2, Max: 3, Days: true}
	x.Without = &plan.Without{Sel: &plan.Selector{Events: []schema.EventID{evaltest.EventView}}, Window: x.Window}
	more := &plan.Cmp{Op: plan.Gt, X: evaltest.Prop("qty"), Y: &plan.StepProp{Prop: evaltest.Prop("qty")}}
	x.Without.Sel.Filter = both(more, &plan.Cmp{Op: plan.Gt, X: evaltest.Prop("qty"), Y: evaltest.Const(evaltest.IntValue(schema.KindInt, 7))})
	for most := range uint64(6) {
		x.Min, x.Max = most, most
		compareAnswers(t, m, &s.View, x)
	}
}

// busyModel returns the first model in which contacts have some events each.
func busyModel(t *testing.T) (*evaltest.Model, *storage.Shard) {
	t.Helper()
	for seed := uint64(1); ; seed++ {
		m, s := evaltest.NewModel(t, rand.New(rand.NewPCG(seed, 5)), 400)
		buys, views := 0, 0
		for _, c := range m.Contacts {
			for _, e := range c.Events {
				switch e.Type {
				case evaltest.EventBuy:
					buys++
				case evaltest.EventView:
					views++
				}
			}
		}
		if buys > 1000 && views > 400 {
			return m, s
		}
	}
}
