package api

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

// The derivation is held against the oracle in cluster/live. These tests are about what the node brings to it.

// TestLiveSegmentsFollowTheCatalog changes all that a condition takes from the catalog. Each statement moves somebody.
func TestLiveSegmentsFollowTheCatalog(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	t.Parallel()
	long := make([]string, 3000) // more than one command holds
	for i := range long {
		long[i] = fmt.Sprintf("'%0500d'", i)
	}
	s := newRecordedShop(t, node.Config{Dir: t.TempDir()},
		"UPSERT CONTACT 'a' SET n = 1, city = 'Oslo', price = 1.4", "UPSERT CONTACT 'b' SET n = 2, city = 'Rome', price = 1.6",
		"CREATE LOOKUP store (kind TEXT) KEY store_id", "TRACK visit FOR 'a' (store_id = 's1')",
		"CREATE LIST cities ('Oslo')", "CREATE STATIC SEGMENT picked ('a')", "CREATE SEGMENT small AS n < 2",
		"CREATE LIVE SEGMENT listed AS city IN LIST cities", "CREATE LIVE SEGMENT outlet AS DID visit[store.kind = 'outlet']",
		"CREATE LIVE SEGMENT chosen AS IN SEGMENT picked", "CREATE LIVE SEGMENT derived AS IN SEGMENT small",
		"CREATE LIVE SEGMENT cheap AS price < 1.5", "CREATE LIVE SEGMENT best AS IN TOP 1 BY price",
		"CREATE LIVE SEGMENT active AS DID ANY EVENT WITHIN 1h",
	)
	m := newMirror(t, s.Session, "listed", "outlet", "chosen", "derived", "cheap", "best", "active")
	m.check()
	for i, text := range []string{
		"CREATE OR REPLACE LIST cities ('Rome', " + strings.Join(long, ", ") + ")",
		"UPSERT LOOKUP store 's1' (kind = 'outlet')", "ALTER SEGMENT picked ADD 'b'", "CREATE OR REPLACE STATIC SEGMENT picked ('b')",
		"CREATE OR REPLACE SEGMENT small AS n > 1", "CREATE OR REPLACE LIVE SEGMENT derived AS NOT IN SEGMENT small",
		"UPSERT CONTACT 'a' SET price = 1.625", "TRACK unheard_of FOR 'b'", "DELETE LOOKUP store 's1'", "DELETE CONTACT 'a'",
	} {
		before := fmt.Sprint(m.members)
		s.run(text)
		if i%2 == 0 {
			s.restart(i%4 == 0)
			m.s = s.Session
		}
		s.refresh()
		m.mustResume()
		if m.check(); fmt.Sprint(m.members) == before {
			t.Errorf("%.60s moved nobody", text)
		}
	}
}

// restart starts the node again, from images or from its logs.
func (s *recordedShop) restart(images bool) {
	s.t.Helper()
	if images {
		dir := s.t.TempDir()
		if err := s.node.Backup(s.t.Context(), dir); err != nil {
			s.t.Fatal(err)
		}
		s.cfg.Dir = dir
	}
	_, s.Session = reopen(s.t, s.node, s.cfg)
}

// TestLiveSegmentsMoveUnasked sends no statement between the step of the clock and the transition.
func TestLiveSegmentsMoveUnasked(t *testing.T) {
	s := newRecordedShop(t, node.Config{}, "UPSERT CONTACT 'a' SET n = 2", "UPSERT CONTACT 'b' SET n = 3", "TRACK buy FOR 'a'",
		"CREATE LIVE SEGMENT recent AS DID buy WITHIN 1h", "CREATE LIVE SEGMENT best AS IN TOP 1 BY n REFRESH EVERY 1d",
		"DELETE CONTACT 'b'")
	m := newMirror(t, s.Session, "recent", "best")
	m.catchUp()
	sch, _ := s.Schema("shop")
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	for _, c := range []struct {
		step    time.Duration
		segment string
		entered bool
	}{{time.Hour, "recent", false}, {24 * time.Hour, "best", true}, {-25 * time.Hour, "recent", true}} {
		s.after(c.step)
		got, err := m.sub.Next(ctx, 10)
		if want, _ := sch.Segment(c.segment); err != nil || len(got) != 1 || got[0].Contact != "a" || got[0].Segment != want.ID || got[0].Entered != c.entered {
			t.Fatalf("%+v: %+v, %v", c, got, err)
		}
	}
}

// refreshCounter is a log that counts how often a shard has got new boundaries.
type refreshCounter struct{ atomic.Int64 }

func (c *refreshCounter) Write(line []byte) (int, error) {
	c.Add(int64(bytes.Count(line, []byte(node.LiveRefreshed))))
	return len(line), nil
}

func TestWritesGoOnBetweenTheRefreshesOfTwoSegments(t *testing.T) {
	t.Parallel()
	var updates refreshCounter
	s := newRecordedShop(t, node.Config{Logger: slog.New(slog.NewTextHandler(&updates, &slog.HandlerOptions{Level: slog.LevelDebug}))},
		"UPSERT CONTACT 'a' SET n = 2", "CREATE LIVE SEGMENT best AS IN TOP 1 BY n", "CREATE LIVE SEGMENT above AS n > POPULATION(avg, n)",
		"UPSERT CONTACT 'b' SET n = 3")
	s.refresh()
	if sch, _ := s.Schema("shop"); updates.Load() != 2*int64(sch.Options.Spread) {
		t.Errorf("%d groups got %d updates, want one for each segment", sch.Options.Spread, updates.Load())
	}
}

// The tracker binds a segment's text by itself, and must give it the meaning that a query gives it.
func TestLiveSegmentsOfLocalTimesAndAges(t *testing.T) {
	t.Parallel()
	s := newRecordedShop(t, node.Config{}, "UPSERT CONTACT 'b' SET at = '2020-01-01 10:00'",
		"CREATE LIVE SEGMENT april AS TRY_CAST(at AS TEXT) STARTS WITH '2025-04'",
		"CREATE LIVE SEGMENT year_old AS extract(year FROM age(at)) = 1",
		"CREATE LIVE SEGMENT year_old_now AS extract(year FROM age(now(), at)) = 1",
		"UPSERT CONTACT 'a' SET at = '2025-04-01 00:30'")
	s.shows("COUNT ENTERED SEGMENT april WITHIN 1h", "1", "COUNT ENTERED SEGMENT year_old WITHIN 1h", "0", "COUNT ENTERED SEGMENT year_old_now WITHIN 1h", "1")
	s.after(4 * time.Hour)
	s.shows("UPSERT CONTACT 'b' SET n = 1", "", "COUNT ENTERED SEGMENT year_old WITHIN 2h", "1")
}

func TestLiveSegmentsRefuse(t *testing.T) {
	t.Parallel()
	s := newRecordedShop(t, node.Config{}, "CREATE LIVE SEGMENT s AS DID ANY EVENT[amount > 1]")
	s.shows(
		"CREATE LIVE SEGMENT x AS n > 1 REFRESH EVERY 10ms", "once a second at most",
		"CREATE LIVE SEGMENT x AS n > 1 REFRESH EVERY 1mo", "months differ",
		"CREATE LIVE SEGMENT x AS ntile(5000, n) = 1", "at most 1000 parts",
		"CREATE LIVE SEGMENT x AS "+strings.Repeat("n = 1 OR ", 7000)+"n = 2", "more than 20000 comparisons",
		"COUNT IN SEGMENT x", "UNKNOWN_NAME",
		"CREATE EVENT other (amount TEXT)", "the live segment s could not be evaluated",
		"CREATE OR REPLACE SEGMENT s AS DID buy", "live segment s replaced",
		"CREATE EVENT other (amount TEXT)", "created",
	)
}

// TestEraseNowReachesBoundaries: the last contact of a rank stands in the log of every group, also once the segment is gone.
func TestEraseNowReachesBoundaries(t *testing.T) {
	t.Parallel()
	for _, meanwhile := range []string{"COUNT TRUE", "DROP SEGMENT best"} {
		s := newRecordedShop(t, node.Config{Dir: t.TempDir()},
			"UPSERT CONTACT 'erased-id' SET n = 2", "UPSERT CONTACT 'b' SET n = 1", "CREATE LIVE SEGMENT best AS IN TOP 1 BY n")
		s.restart(true)
		s.run(meanwhile)
		if files := found(t, s.cfg.Dir, []byte("erased-id")); len(files) < 4 {
			t.Fatalf("the id is in %v only: the test looks in the wrong place", files)
		}
		s.run("DELETE CONTACT 'erased-id' NOW")
		if files := found(t, s.cfg.Dir, []byte("erased-id")); len(files) > 0 {
			t.Errorf("after %s the id is left in %v", meanwhile, files)
		}
	}
}

// TestLiveSegmentsWithManyPairs: the list of members and the transitions agree with statements on a contact with half a million pairs.
func TestLiveSegmentsWithManyPairs(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	s := newRecordedShop(t, node.Config{}, "TRACK buy FOR 'busy' (amount = 1)", "TRACK buy FOR 'calm' (amount = 1)",
		"CREATE LIVE SEGMENT steps AS DID NOT SEQUENCE (buy AS a THEN buy[amount < a.amount - 5000])",
		"CREATE LIVE SEGMENT pairs AS DID buy AS a WITHOUT buy[amount < a.amount - 5000]")
	before := newMirror(t, s.Session, "steps", "pairs")
	before.check()
	var rows strings.Builder
	for i := range 1000 {
		fmt.Fprintf(&rows, `{"contact":"busy","time":"2026-03-01T00:00:00.%03dZ","amount":%[1]d}`+"\n", i)
	}
	if _, err := s.Ingest(t.Context(), intake.Request{Base: "shop", Target: "buy", Event: true, Body: strings.NewReader(rows.String())}); err != nil {
		t.Fatal(err)
	}
	for _, m := range []*mirror{before, newMirror(t, s.Session, "steps", "pairs")} {
		if m.check(); len(m.members) != 4 {
			t.Errorf("members %v, want both contacts in both", m.members)
		}
	}
}
