package eval

import (
	"context"
	"maps"
	"math"
	"os"
	"strconv"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/testseed"
)

// matchingIDs returns the ids for which a program's bits are set, and holds its count against them.
func matchingIDs(t testing.TB, v *storage.View, x plan.Expr) map[string]bool {
	t.Helper()
	p, err := Compile(evaltest.CountOf(x), v.Schema(), v)
	if err != nil {
		t.Fatal(err)
	}
	out := map[string]bool{}
	w := p.Worker()
	for chunk := range v.Chunks() {
		words := make([]uint64, kernel.Words(v.ChunkLen(chunk)))
		if err := w.Bits(context.Background(), chunk, words); err != nil {
			t.Fatal(err)
		}
		for i := range scan.RowsOf(words) {
			out[string(v.ID(rowNumber(chunk, i)))] = true
		}
	}
	n, err := p.Count(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	if int(n) != len(out) {
		t.Fatalf("Count is %d, Bits has %d rows", n, len(out))
	}
	return out
}

func compareAnswers(t testing.TB, m *evaltest.Model, v *storage.View, x plan.Expr) {
	t.Helper()
	want, got := m.Answer(t, x), matchingIDs(t, v, x)
	if !maps.Equal(want, got) { // some part of it may fail already
		for _, y := range partsOf(x) {
			compareAnswers(t, m, v, y)
		}
	}
	for id := range want {
		if !got[id] {
			t.Fatalf("%s is missing (%d of %d) from %s\n%+v", id, len(got), len(want), evaltest.Show(x), m.ByID[id])
		}
	}
	for id := range got {
		if !want[id] {
			t.Fatalf("%s is too much (%d for %d) in %s\n%+v", id, len(got), len(want), evaltest.Show(x), m.ByID[id])
		}
	}
}

func partsOf(x plan.Expr) []plan.Expr {
	switch x := x.(type) {
	case *plan.And, *plan.Or, *plan.Not, *plan.IsTrue:
		return plan.Operands(x)
	}
	return nil
}

// TestRandomPlans holds random plans over random data against the model at sizes round words and chunks.
func TestRandomPlans(t *testing.T) {
	sizes := []struct{ rows, plans int }{
		{0, 20}, {1, 60}, {63, 80}, {64, 80}, {65, 80}, {1023, 170}, {1024, 170}, {1025, 170},
	}
	if !testing.Short() {
		sizes = append(sizes, struct{ rows, plans int }{65537, 3})
	}
	if os.Getenv("MUSTER_LONG") != "" {
		sizes = append(sizes, []struct{ rows, plans int }{{1024, 5000}, {65535, 20}, {65536, 20}, {65537, 20}}...)
	}
	for _, size := range sizes {
		t.Run(strconv.Itoa(size.rows), func(t *testing.T) {
			rng := evaltest.Rand(t)
			m, s := evaltest.NewModel(t, rng, size.rows)
			p := evaltest.Planner{Rand: rng}
			for range testseed.Rounds(size.plans) {
				leaf := p.AnyLeaf
				if size.rows > 2000 {
					leaf = p.ContactLeaf
				}
				compareAnswers(t, m, &s.View, p.Condition(3, leaf))
			}
		})
	}
}

// exists returns the condition "an event of sel is in the window".
func exists(sel *plan.Selector, win plan.Window) plan.Expr {
	return &plan.Did{Sel: sel, Window: win, Min: 1, Max: math.MaxUint64}
}

func not(x plan.Expr) plan.Expr { return &plan.Not{X: x} }

func both(x, y plan.Expr) plan.Expr { return &plan.And{Terms: []plan.Expr{x, y}} }
