package node

import (
	"math"
	"testing"
)

// TestBallastLeavesRoom: a small memory limit is for what is used.
func TestBallastLeavesRoom(t *testing.T) {
	for limit, want := range map[int64]int64{math.MaxInt64: 128 << 20, 4 << 30: 128 << 20, 128 << 20: 8 << 20} {
		if got := ballastFor(limit); got != want {
			t.Errorf("under a limit of %d MiB %d are reserved, want %d", limit>>20, got, want)
		}
	}
}
