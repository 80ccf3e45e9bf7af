package report

import (
	"math"
	"math/big"
	"testing"
)

// exactP is Comparison.P in whole numbers.
func exactP(c Comparison) float64 {
	hits := c.TargetedHits + c.HeldOutHits
	tail := func(from, to int64) float64 {
		ways := new(big.Int)
		for k := from; k <= to; k++ {
			ways.Add(ways, new(big.Int).Mul(new(big.Int).Binomial(c.Targeted, k), new(big.Int).Binomial(c.HeldOut, hits-k)))
		}
		p, _ := new(big.Rat).SetFrac(ways, new(big.Int).Binomial(c.Targeted+c.HeldOut, hits)).Float64()
		return p
	}
	return min(1, 2*tail(0, c.TargetedHits), 2*tail(c.TargetedHits, hits))
}

func TestPIsFishersExactTest(t *testing.T) {
	for _, size := range [][2]int64{{1, 1}, {4, 9}, {30, 3}, {1755, 460}} {
		for a := range min(size[0], 45) + 1 {
			for b := range min(size[1], 12) + 1 {
				c := Comparison{size[0], a, size[1], b}
				if got, want := c.P(), exactP(c); math.Abs(got-want) > 1e-9*want {
					t.Errorf("%v has p = %g, not %g", c, got, want)
				}
			}
		}
	}
}

func TestVerdicts(t *testing.T) {
	for c, want := range map[Comparison]string{
		{1755, 42, 460, 3}: "too_early no_clear_effect", {1755, 50, 460, 3}: "too_early worked",
		{1e9, 1e8, 1e9, 1e7}: "working worked", {100, 0, 100, 30}: "harming harmed",
	} {
		if got := c.Verdict(true) + " " + c.Verdict(false); got != want {
			t.Errorf("%v is %s, not %s", c, got, want)
		}
	}
}
