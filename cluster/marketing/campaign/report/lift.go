package report

import (
	"math"

	"github.com/musterdb/muster/cluster/marketing/campaign"
)

// Comparison is two groups, and how many of each have reached a goal.
type Comparison struct {
	Targeted, TargetedHits int64
	HeldOut, HeldOutHits   int64
}

// The p-values below which a difference counts. People look again and again while a campaign runs, and each look is another chance for
// a false winner.
const (
	significance        = 0.01
	significanceRunning = 0.001
)

// Possible says whether both groups have members.
func (c Comparison) Possible() bool { return c.Targeted > 0 && c.HeldOut > 0 }

// Lift returns the difference of the two rates.
func (c Comparison) Lift() float64 {
	return float64(c.TargetedHits)/float64(c.Targeted) - float64(c.HeldOutHits)/float64(c.HeldOut)
}

// P is Fisher's exact test, as twice the smaller tail. A hold-out has few buyers, and there the normal distribution finds effects that do
// not exist.
func (c Comparison) P() float64 {
	if c.Lift() > 0 {
		c = Comparison{Targeted: c.HeldOut, TargetedHits: c.HeldOutHits, HeldOut: c.Targeted, HeldOutHits: c.TargetedHits}
	}
	first, second, hits := float64(c.Targeted), float64(c.HeldOut), float64(c.TargetedHits+c.HeldOutHits)
	k := float64(c.TargetedHits)
	term := math.Exp(logChoose(first, k) + logChoose(second, hits-k) - logChoose(first+second, hits))
	// k is at most the mean, so the terms shrink from here on.
	var tail float64
	for ; term > tail*1e-17; k-- {
		tail += term
		term *= k * (second - hits + k) / ((first - k + 1) * (hits - k + 1))
	}
	return min(1, 2*tail)
}

func logChoose(n, k float64) float64 {
	all, _ := math.Lgamma(n + 1)
	chosen, _ := math.Lgamma(k + 1)
	others, _ := math.Lgamma(n - k + 1)
	return all - chosen - others
}

// isClear says whether the difference is unlikely to be chance.
func (c Comparison) isClear(running bool) bool {
	if running {
		return c.P() < significanceRunning
	}
	return c.P() < significance
}

// Verdict says in a word what the comparison shows. running says that the goal is still being counted.
func (c Comparison) Verdict(running bool) string {
	switch isClear := c.isClear(running); {
	case running && !isClear:
		return "too_early"
	case running && c.Lift() > 0:
		return "working"
	case running:
		return "harming"
	case !isClear:
		return "no_clear_effect"
	case c.Lift() > 0:
		return "worked"
	}
	return "harmed"
}

// ReadComparison returns the groups of REPORT LIFT.
func ReadComparison(o *campaign.Options) Comparison {
	const largestGroup = 1e10
	for _, name := range []string{"targeted", "targeted_bought", "held_out", "held_out_bought"} {
		if !o.Has(name) {
			o.Refuse(name, "is missing", "give the size of each group, and how many of it have bought")
		}
	}
	c := Comparison{Targeted: o.Whole("targeted", 0, largestGroup), HeldOut: o.Whole("held_out", 0, largestGroup)}
	c.TargetedHits = o.Whole("targeted_bought", 0, c.Targeted)
	c.HeldOutHits = o.Whole("held_out_bought", 0, c.HeldOut)
	return c
}
