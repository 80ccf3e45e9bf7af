package enginetest_test

import (
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/oracle/random"
)

// TestFunnelsAndAffinities holds the engine to the oracle on FUNNEL, AFFINITY and waterfalls as values alone.
func TestFunnelsAndAffinities(t *testing.T) {
	differential(t, 2, func(seed uint64, statements int) *scenario {
		r := rand.New(rand.NewPCG(seed, 0x66756e6e656c))
		run := random.Whole(seed, []int{12, 24, 70}[r.IntN(3)])
		sc := makeScenario(r, run, 0)
		for range statements / 5 {
			sc.statements = append(sc.statements, run.Funnel(), run.Funnel(), run.Affinity(), run.Affinity(), run.WaterfallValue())
		}
		return sc
	})
}
