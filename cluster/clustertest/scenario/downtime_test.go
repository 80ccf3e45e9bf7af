package scenario_test

import (
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// After a leap of the clock, a transition is due when its condition changed, whatever the calendar has done since.
func TestDueAfterDowntime(t *testing.T) {
	testseed.SkipIfQuick(t)
	for _, c := range []struct {
		condition string
		days      time.Duration
		due       string
	}{
		{"DID buy WITHIN 1mo", 100, "Aug 1 12:00"},
		{"DID buy WITHIN 3mo", 200, "Oct 1 12:00"},
		{"DID buy WITHIN 1y", 700, "Jul 1 12:00"},
		{"DID buy WITHIN 1d AND local_hour(zone) >= 0", 100, "Jul 2 12:00"},
		{"DID buy WITHIN 10d AND hour(now()) < 23", 100, "Jul 11 12:00"},
		{"DID buy DURING TODAY", 150, "Jul 2 00:00"},
		{"DID buy DURING TODAY OR DID buy DURING YESTERDAY", 400, "Jul 3 00:00"},
	} {
		t.Run(c.condition, func(t *testing.T) {
			f := newClocked(t) // at noon on 1 July
			f.do("UPSERT CONTACT 'a' SET zone = 'UTC'; TRACK buy FOR 'a'; CREATE LIVE SEGMENT recent AS " + c.condition)
			sch, _ := f.node.Schema("shop")
			recent, _ := sch.Segment("recent")
			watch, err := f.node.Subscribe(t.Context(), sch, node.SubscribeOptions{Segments: []schema.SegmentID{recent.ID}})
			if err != nil {
				t.Fatal(err)
			}
			defer watch.Close()
			f.pass(c.days * 24 * time.Hour)
			var left []node.Transition
			fixture.Await(t, "the contact leaves", func() bool {
				left, err = watch.Poll(t.Context(), 1)
				return err == nil && len(left) > 0 && !left[0].Entered
			})
			if due := time.UnixMilli(left[0].Due).UTC().Format("Jan 2 15:04"); due != c.due {
				t.Errorf("it was due on %s, want %s", due, c.due)
			}
		})
	}
}
