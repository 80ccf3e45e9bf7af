package testseed

import (
	"slices"
	"testing"
)

func TestWhichSeedWins(t *testing.T) {
	const fixed = 3
	for _, c := range []struct {
		seed, commitSeed string
		wantDraw, wantOr uint64
		wantGiven        bool
	}{
		{commitSeed: "5", wantDraw: 5, wantOr: fixed},
		{seed: "7", wantDraw: 7, wantOr: 7, wantGiven: true},
		{seed: "7", commitSeed: "5", wantDraw: 7, wantOr: 7, wantGiven: true},
	} {
		t.Setenv("MUSTER_SEED", c.seed)
		t.Setenv("MUSTER_COMMIT_SEED", c.commitSeed)
		_, given := Given(t)
		if draw, or := Draw(t), Or(t, fixed); draw != c.wantDraw || or != c.wantOr || given != c.wantGiven {
			t.Errorf("Draw is %d, Or %d and Given %v, want %+v", draw, or, given, c)
		}
	}
}

// unlogged keeps new seeds out of the log, which `make test-cases` compares between runs.
type unlogged struct{ testing.TB }

func (unlogged) Logf(string, ...any) {}

func TestSeedsAreNewWithoutEither(t *testing.T) {
	t.Setenv("MUSTER_SEED", "")
	t.Setenv("MUSTER_COMMIT_SEED", "")
	if first, second := Draw(unlogged{t}), Draw(unlogged{t}); first == second {
		t.Errorf("both seeds are %d, want two different ones", first)
	}
}

func TestEachYieldsItsCountOrTheGivenSeed(t *testing.T) {
	t.Setenv("MUSTER_COMMIT_SEED", "5")
	for given, want := range map[string][]uint64{"": {5, 6, 7}, "9": {9}} {
		t.Setenv("MUSTER_SEED", given)
		if got := slices.Collect(Each(t, 3)); !slices.Equal(got, want) {
			t.Errorf("MUSTER_SEED=%s: got %v, want %v", given, got, want)
		}
	}
}
