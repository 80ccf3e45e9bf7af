package api

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
)

func TestQuietHistoryOutlastsBusyOne(t *testing.T) {
	t.Parallel()
	s := newRecordedShop(t, node.Config{FeedBytes: 2048}, "CREATE LIVE SEGMENT busy AS n = 1", "CREATE LIVE SEGMENT quiet AS DID buy")
	s.after(time.Minute, "TRACK buy FOR 'a'", "TRACK buy FOR 'again'", "DELETE CONTACT 'again'", "UPSERT CONTACT 'again'")
	for i := range 300 {
		s.after(time.Minute, fmt.Sprintf("UPSERT CONTACT 'a' SET n = %d", i%2), fmt.Sprintf("UPSERT CONTACT 'again' SET n = %d", i%2))
	}
	s.run("CREATE LIVE SEGMENT welcome AS ENTERED SEGMENT quiet WITHIN 7d")
	s.finds("ENTERED SEGMENT quiet WITHIN 7d", "a", "LEFT SEGMENT quiet WITHIN 7d", "", "IN SEGMENT quiet FOR 5h", "a", "IN SEGMENT welcome", "a")
	s.shows(
		"COUNT ENTERED SEGMENT busy WITHIN 7d", "further than the history of busy", "SHOW CONTACT 'a' LIMIT 1000", "entered | quiet",
		"DESCRIBE SEGMENT quiet", "history since | 2026-04-01T12:00:00", "EXPLAIN CONTACT 'again' WHERE ENTERED SEGMENT quiet WITHIN 7d", "not since 2026-04-01T21:00",
	)
}

// TestPositionsAmongThinnedTransitions: a quiet segment's position holds through a backup, and one that is newer than it never does.
func TestPositionsAmongThinnedTransitions(t *testing.T) {
	t.Parallel()
	cfg := node.Config{Dir: t.TempDir(), FeedBytes: 8 << 10}
	s := liveShop(t, cfg, 1, 100)
	flood := func() {
		for range 10 {
			mustDo(t, s, swapLowAndHigh)
		}
	}
	mustDo(t, s, "CREATE LIVE SEGMENT quiet AS n > 1000")
	before, after, busy := newMirror(t, s, "quiet"), newMirror(t, s, "quiet"), newMirror(t, s, "low")
	before.check()
	busy.check()
	for _, id := range []string{"one", "two"} {
		mustDo(t, s, "UPSERT CONTACT '"+id+"' SET n = 2000")
		flood()
	}
	busy.refused(diag.PositionExpired, "no longer kept")
	cfg.Dir = filepath.Join(t.TempDir(), "backup")
	if err := s.Backup(t.Context(), cfg.Dir); err != nil {
		t.Fatal(err)
	}
	mustDo(t, s, "UPSERT CONTACT 'lost' SET n = 2000")
	after.check()

	s = liveShop(t, cfg, 1, 100)
	before.s, after.s = s, s
	flood()
	after.refused(diag.PositionExpired, "backup")
	before.mustResume()
	before.take(2, 1) // goes on from a position between the two
	before.check()
	mustDo(t, s, "UPSERT CONTACT 'new' SET n = 2000")
	flood()
	before.mustResume()
	before.check()
}
