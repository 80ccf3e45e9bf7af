package main

import (
	"testing"
	"time"
)

func TestGarbageIsReleasedAfterABurst(t *testing.T) {
	var bursts burstDetector
	now := time.Now()
	allocated := uint64(0)
	for _, step := range []struct {
		what      string
		lasts     time.Duration
		allocates uint64
		releases  bool
	}{
		{"the start", restInterval, burstBytes, false},
		{"the rest after it", restInterval, restingBytes, true},
		{"a load", restInterval, burstBytes, false},
		{"a rest soon after the last release", restInterval, 0, false},
		{"the same rest, later", releaseEvery, 0, true},
		{"a rest without new garbage", releaseEvery, restingBytes, false},
	} {
		now = now.Add(step.lasts)
		allocated += step.allocates
		if got := bursts.ended(now, allocated); got != step.releases {
			t.Errorf("%s: %v", step.what, got)
		}
	}
}
