package groupby

import (
	"slices"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
)

func TestGreatest(t *testing.T) {
	rng := evaltest.Rand(t)
	for range 300 {
		values, span := make([]int64, rng.IntN(2000)), int64(1)<<rng.IntN(20)
		for i := range values {
			values[i] = rng.Int64N(span + 1)
		}
		g := topN{n: 1 + rng.IntN(300)}
		for some := range slices.Chunk(values, 1+rng.IntN(100)) {
			g.add(some)
		}
		values = append(values, make([]int64, g.n)...)
		slices.Sort(values)
		for _, k := range []int{1 + rng.IntN(g.n), g.n} {
			if got, want := g.nth(k), values[len(values)-k]; got != want {
				t.Fatalf("number %d of %d values is %d, want %d", k, len(values)-g.n, got, want)
			}
		}
	}
}
