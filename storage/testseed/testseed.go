// Package testseed gives random tests their seed, so that MUSTER_SEED repeats any of them. Only tests and their helpers import it.
//
// Two variables of the environment decide:
//
//   - MUSTER_SEED repeats a failure. It overrides every other seed, and a test that tries many seeds tries only this one.
//   - MUSTER_COMMIT_SEED stands in for chance. `make test` and the gate set it to the seed that is committed in .ci/seed, and
//     `make search` to new ones. It narrows no test, and leaves alone those that have a fixed seed.
//
// With neither, as in the long targets and a bare `go test`, each run draws new seeds. Both are read while a test runs, so
// Go's cache of test results knows them.
//
// A third variable, MUSTER_QUICK, decides how many rounds and cases a test tries: see Quick.
package testseed

import (
	"iter"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
)

// Draw returns MUSTER_SEED, or else MUSTER_COMMIT_SEED, or else a new seed, and logs it.
func Draw(t testing.TB) uint64 {
	t.Helper()
	seed, set := fromEnvironment(t, "MUSTER_COMMIT_SEED")
	if !set {
		seed = rand.Uint64N(1 << 40) // short enough to type, and tests may count on from it
	}
	return Or(t, seed)
}

// Several returns n consecutive seeds, of which Draw gives the first.
func Several(t testing.TB, n int) []uint64 {
	t.Helper()
	first := Draw(t)
	seeds := make([]uint64, n)
	for i := range seeds {
		seeds[i] = first + uint64(i)
	}
	return seeds
}

// Each yields n consecutive seeds, of which Draw gives the first, or only MUSTER_SEED. It logs each, and ends once the test has failed.
func Each(t testing.TB, n int) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		_, given := Given(t)
		first := Draw(t)
		if !yield(first) || given {
			return
		}
		for i := 1; i < n && !t.Failed(); i++ {
			if !yield(Or(t, first+uint64(i))) {
				return
			}
		}
	}
}

// Or returns MUSTER_SEED, or else the usual seed, and logs it. It is for a test whose expected figures were recorded with that seed.
func Or(t testing.TB, usual uint64) uint64 {
	t.Helper()
	seed, given := Given(t)
	if !given {
		seed = usual
	}
	t.Logf("MUSTER_SEED=%d", seed)
	return seed
}

// Given returns MUSTER_SEED, for a test that tries many seeds unless it is given one. A value that is no number fails the test.
func Given(t testing.TB) (seed uint64, given bool) {
	t.Helper()
	return fromEnvironment(t, "MUSTER_SEED")
}

func fromEnvironment(t testing.TB, variable string) (seed uint64, set bool) {
	t.Helper()
	text := os.Getenv(variable)
	if text == "" {
		return 0, false
	}
	seed, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("%s=%s is not a seed; give the number that the failed test has logged", variable, text)
	}
	return seed, true
}
