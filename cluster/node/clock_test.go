package node

import (
	"testing"
	"time"
)

const day = 24 * time.Hour

// TestKeepClock moves the wall clock as machines do and asks once a minute, as housekeeping does, what may be forgotten.
func TestKeepClock(t *testing.T) {
	start := time.Date(2026, 12, 21, 5, 0, 0, 0, time.UTC)
	right := func(e time.Duration) time.Duration { return 0 }
	cases := map[string]struct {
		stopped time.Duration                       // before this start
		ahead   func(time.Duration) time.Duration   // how far the wall clock is ahead, by elapsed time
		after   time.Duration                       // when it is asked for
		want    func(at, wall time.Duration) string // what is wrong; both since start
	}{
		"goes along": {0, right, 3 * time.Hour, func(at, wall time.Duration) string { return unless(at == wall) }},
		"ahead for a minute": {0, func(e time.Duration) time.Duration {
			if e > time.Hour && e < time.Hour+2*time.Minute {
				return 400 * day
			}
			return 0
		}, 61 * time.Minute, func(at, _ time.Duration) string { return unless(at <= 61*time.Minute) }},
		"ahead for ten hours": {0, func(time.Duration) time.Duration { return 400 * day }, 10 * time.Hour,
			func(at, _ time.Duration) string { return unless(at < 10*day && at > 8*day) }},
		"after a night": {12 * time.Hour, right, 2 * time.Hour, func(at, wall time.Duration) string { return unless(at == wall) }},
		"late, then right": {0, func(e time.Duration) time.Duration { return min(0, e-2*time.Hour) }, 4 * time.Hour,
			func(at, wall time.Duration) string { return unless(at <= wall && at > wall-2*time.Hour) }},
	}
	for name, c := range cases {
		wall := func(e time.Duration) int64 { return start.Add(e + c.ahead(e)).UnixMilli() }
		k := newRetentionClock(wall(0), start.Add(-c.stopped).UnixMilli(), 0)
		at := int64(0)
		for e := time.Duration(0); e <= c.after; e += time.Minute {
			if at = k.now(wall(e), e); at > wall(e) {
				t.Fatalf("%s: ahead of the wall clock", name)
			}
		}
		if bad := c.want(time.UnixMilli(at).Sub(start), time.UnixMilli(wall(c.after)).Sub(start)); bad != "" {
			t.Errorf("%s: %s: events are past KEEP by the clock %v after the start, the wall clock is at %v", name, bad,
				time.UnixMilli(at).Sub(start), time.UnixMilli(wall(c.after)).Sub(start))
		}
	}
}

func unless(ok bool) string {
	if ok {
		return ""
	}
	return "not as it should be"
}
