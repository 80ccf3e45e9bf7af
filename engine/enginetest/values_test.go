package enginetest_test

import (
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/oracle/random"
)

// TestValues is TestWhole over bases with named values, look-ups by any value and sends.
func TestValues(t *testing.T) {
	differential(t, 2, func(seed uint64, statements int) *scenario {
		r := rand.New(rand.NewPCG(seed, 0x76616c756573))
		run := random.Whole(seed, []int{2, 12, 24}[r.IntN(3)])
		run.AddValues()
		sc := makeScenario(r, run, statements)
		sc.statements = append(sc.statements, "SELECT * FROM planned", "SELECT * FROM contacts")
		return sc
	})
}
