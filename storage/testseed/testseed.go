// Package testseed gives random tests their seed, so that MUSTER_SEED repeats any of them. Only tests and their helpers import it.
package testseed

import (
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
)

// Draw returns MUSTER_SEED, or else a new seed, and logs it.
func Draw(t testing.TB) uint64 {
	t.Helper()
	return Or(t, rand.Uint64N(1<<40)) // short enough to type, and tests may count on from it
}

// Or returns MUSTER_SEED, or else the usual seed of a test that takes the same each time, and logs it.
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
	text := os.Getenv("MUSTER_SEED")
	if text == "" {
		return 0, false
	}
	seed, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("MUSTER_SEED=%s is not a seed; give the number that the failed test has logged", text)
	}
	return seed, true
}
