package testseed

import (
	"slices"
	"strconv"
	"testing"
)

func TestOnlyAQuickRunLeavesAnythingOut(t *testing.T) {
	for quick, want := range InOrder(map[string]struct {
		rounds, cases int
		runs          bool
	}{"": {11, 10, true}, "0": {11, 10, true}, "1": {3, 2, false}}) {
		t.Setenv("MUSTER_QUICK", quick)
		ran := false
		t.Run("large", func(t *testing.T) {
			SkipIfQuick(t)
			ran = true
		})
		rounds, cases := Rounds(11), len(Sample(t, make([]int, 10)))
		if rounds != want.rounds || cases != want.cases || ran != want.runs {
			t.Errorf("MUSTER_QUICK=%s: %d rounds, %d cases, large test run: %t; want %+v", quick, rounds, cases, ran, want)
		}
	}
}

func TestSamplesOfConsecutiveSeedsCoverAllCases(t *testing.T) {
	t.Setenv("MUSTER_QUICK", "1")
	var all []int
	for n := range 12 {
		all = append(all, n)
		var seen []int
		for seed := range quickDivisor {
			t.Setenv("MUSTER_SEED", strconv.Itoa(seed))
			sample := Sample(t, all)
			if len(sample) == 0 {
				t.Errorf("seed %d samples none of %v", seed, all)
			}
			seen = append(seen, sample...)
		}
		slices.Sort(seen)
		if !slices.Equal(slices.Compact(seen), all) {
			t.Errorf("the samples of %v have only %v", all, seen)
		}
	}
}
