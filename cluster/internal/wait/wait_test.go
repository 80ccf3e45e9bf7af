package wait

import (
	"math"
	"testing"
	"time"
)

func TestBackOffDoublesUpToItsLongest(t *testing.T) {
	b := BackOff{First: time.Second, Longest: 5 * time.Second}
	for failures, most := range map[int]time.Duration{0: time.Second, 2: 4 * time.Second, 3: b.Longest, math.MaxInt: b.Longest} {
		if got := b.After(failures); got > most || got < most*3/4 {
			t.Errorf("after %d failures: %v, want up to a quarter less than %v", failures, got, most)
		}
	}
}
