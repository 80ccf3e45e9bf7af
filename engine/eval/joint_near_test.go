package eval

import (
	"maps"
	"testing"

	"github.com/musterdb/muster/engine/eval/evaltest"
	"github.com/musterdb/muster/engine/scan"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// TestNear holds sequences whose steps must lie near to each other against the same with all contacts matched.
func TestNear(t *testing.T) {
	rng := evaltest.Rand(t)
	s := classShard(t, rng, 4000, 9)
	skipped := 0
	for _, within := range []int64{0, 1, 999, 3_600_000, 1 << 22, 6 * calendar.Hour, 1 << 28, 6 * calendar.Day} {
		for _, steps := range [][]schema.EventID{{evaltest.EventView, evaltest.EventBuy}, {evaltest.EventBuy, evaltest.EventBuy}, {evaltest.EventView, evaltest.EventBuy, evaltest.EventView}} {
			x := &plan.Sequence{Clock: evaltest.Clock, Window: plan.Window{From: evaltest.Clock - (1+rng.Int64N(30))*evaltest.Day, To: evaltest.Clock - rng.Int64N(2)*evaltest.Day}}
			for i, e := range steps {
				step := plan.Step{Sel: &plan.Selector{Events: []schema.EventID{e}}}
				if i > 0 {
					step.Within = &calendar.Duration{MS: within}
				}
				x.Steps = append(x.Steps, step)
			}
			if rng.IntN(2) == 0 {
				x.Steps[1].Within, x.Spanning = nil, &calendar.Duration{MS: within}
			}
			if rng.IntN(2) == 0 {
				x.Steps = append(x.Steps, plan.Step{Not: true, Sel: &plan.Selector{Events: []schema.EventID{evaltest.EventRare}}, Within: &calendar.Duration{MS: evaltest.Day}})
			}
			for _, where := range []plan.Expr{x, &plan.Not{X: x}} {
				some, left := matchedBits(t, s, where, true)
				all, matched := matchedBits(t, s, where, false)
				if !maps.Equal(some, all) {
					t.Fatalf("%d rows of those near, %d of all: %s", len(some), len(all), evaltest.Show(where))
				}
				skipped += matched - left
			}
		}
	}
	if skipped < 10_000 {
		t.Errorf("only %d contacts did not have to be matched", skipped)
	}
}

// matchedBits answers a sequence, and says how many contacts had their events put in order.
func matchedBits(t *testing.T, s *storage.Shard, x plan.Expr, byNear bool) (rows map[int]bool, matched int) {
	t.Helper()
	p, err := Compile(evaltest.CountOf(x), s.Schema(), &s.View)
	if err != nil {
		t.Fatal(err)
	}
	n := p.where.(*jointNode)
	if n.near == nil {
		t.Fatal("no steps are near")
	}
	if !byNear {
		n.near = nil
	}
	w := p.Worker()
	defer w.Close()
	words := make([]uint64, (s.ChunkLen(0)+63)/64)
	if err := w.Bits(t.Context(), 0, words); err != nil {
		t.Fatal(err)
	}
	some, out := make([]uint64, len(words)), make([]uint64, len(words))
	copy(some, w.alive(0))
	if err := n.narrow(w, &Source{n: s.ChunkLen(0)}, some, out); err != nil {
		t.Fatal(err)
	}
	rows = map[int]bool{}
	for i := range scan.RowsOf(words) {
		rows[i] = true
	}
	for range scan.RowsOf(some) {
		matched++
	}
	return rows, matched
}
