package testseed

import (
	"os"
	"testing"
)

// quickDivisor is how many times fewer rounds and cases a quick run has.
const quickDivisor = 5

// Quick says whether MUSTER_QUICK is 1, as in `make test`. The gate sets it to 0, so what a quick run leaves out still runs on every
// commit. That is not so for what testing.Short leaves out.
func Quick() bool { return os.Getenv("MUSTER_QUICK") == "1" }

// Rounds returns all, or in a quick run a fifth of it, rounded up.
func Rounds(all int) int {
	if !Quick() {
		return all
	}
	return (all + quickDivisor - 1) / quickDivisor
}

// Sample returns all cases, or in a quick run every fifth, and at least one. The seed decides which.
func Sample[T any](t testing.TB, all []T) []T {
	t.Helper()
	if !Quick() || len(all) == 0 {
		return all
	}
	stride := min(quickDivisor, len(all))
	var sample []T
	for i := int(Draw(t) % uint64(stride)); i < len(all); i += stride {
		sample = append(sample, all[i])
	}
	return sample
}

// SkipIfQuick leaves a test to the gate. It is for one that shows nothing at a smaller size.
func SkipIfQuick(t testing.TB) {
	t.Helper()
	if Quick() {
		t.Skip("SKIPPED: it needs its full size; MUSTER_QUICK=0 runs it")
	}
}
