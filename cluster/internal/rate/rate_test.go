package rate

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestBucket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, b := Limit{Interval: time.Second, Burst: 3}, new(Bucket)
		drain := func(when string, want int) {
			t.Helper()
			got := 0
			for got <= want && !l.Empty(b) && l.Take(b) {
				got++
			}
			if got != want || !l.Empty(b) || l.Take(b) || l.Exceeded(b) {
				t.Errorf("%s: %d turns, want %d and then an empty bucket", when, got, want)
			}
		}
		drain("at first", 3)
		time.Sleep(2 * time.Second)
		drain("after two intervals", 2)
		time.Sleep(time.Hour)
		drain("after a long pause", 3)
		l.Refund(b, 1)
		drain("after a refund", 1)
		if wait, granted := l.Reserve(b, time.Second); wait != time.Second || !granted || !l.Exceeded(b) {
			t.Errorf("beyond the burst: %s, %t", wait, granted)
		}
		if _, granted := l.Reserve(b, time.Second); granted {
			t.Error("a turn beyond the patience was granted")
		}
		b.Reset()
		drain("after a reset", 3)
	})
}
