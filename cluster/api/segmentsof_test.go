package api

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/storage/testseed"
)

// opens says how many conditions are left to statements for a contact.
func (s *recordedShop) opens(id string, refresh time.Duration, want int) {
	s.t.Helper()
	sch, _ := s.node.Schema("shop")
	contacts, err := s.node.ContactSets(s.t.Context(), sch, []string{id}, s.now.Load(), refresh.Milliseconds())
	if err != nil {
		s.t.Fatal(err)
	}
	open := 0
	for _, m := range contacts[0].In {
		if m.Open {
			open++
		}
	}
	if open != want {
		s.t.Errorf("%d conditions are open for %s, want %d", open, id, want)
	}
}

func TestSegmentsOfContactFollowClockAndTables(t *testing.T) {
	t.Parallel()
	const ask, window, listed, looked = "SHOW SEGMENTS OF CONTACT 'a'", "window | condition | null", "listed | condition | null", "looked | condition | null"
	s := newRecordedShop(t, node.Config{}, "UPSERT CONTACT 'a' SET n = 1", "TRACK buy FOR 'a' (amount = 7)", "CREATE LIST good ('2')",
		"CREATE LOOKUP price (kind TEXT) KEY amount", "CREATE SEGMENT window AS recency(buy) * 2 < 10m",
		"CREATE SEGMENT inner AS n IN LIST good", "CREATE SEGMENT listed AS NOT IN SEGMENT inner", "CREATE SEGMENT looked AS DID buy[price.kind = 'low']")
	s.shows(ask, window+"\n"+listed)
	s.after(5*time.Minute-time.Millisecond, "UPSERT LOOKUP price '7' (kind = 'low')")
	s.shows(ask, window+"\n"+listed+"\n"+looked)
	s.after(time.Millisecond, "ALTER LIST good ADD '1'")
	s.shows(ask, "inner | condition | null\n"+looked)
	s.opens("a", 0, 0)
	s.run("ALTER ATTRIBUTE n TYPE DECIMAL(1)", "UPSERT CONTACT 'a' SET n = 1.5", "DROP SEGMENT looked")
	s.shows(ask, listed)
}

func TestSegmentsOfContactKeepBoundariesOnlyIfAsked(t *testing.T) {
	t.Parallel()
	const exact, kept, best = "SHOW SEGMENTS OF CONTACT 'a'", "SHOW SEGMENTS OF CONTACT 'a' REFRESH EVERY 1h", "best | condition | null"
	s := newRecordedShop(t, node.Config{}, "UPSERT CONTACT 'a' SET n = 5", "UPSERT CONTACT 'b' SET n = 1", "CREATE SEGMENT best AS IN TOP 1 BY n")
	s.shows(exact, best, kept, best)
	s.opens("a", 0, 1)
	s.opens("a", time.Hour, 0)
	s.after(time.Hour, "UPSERT CONTACT 'b' SET n = 9")
	s.shows(exact, "", kept, best, "SHOW SEGMENTS OF CONTACT 'b' REFRESH EVERY 1h", best)
	s.after(time.Millisecond)
	s.shows(kept, "")
	s.after(2*time.Second, "UPSERT CONTACT 'b' SET n = 0")
	s.shows(kept, "", exact+" REFRESH EVERY 1s", best, kept, best)
	says(t, s.Session, exact+" REFRESH EVERY 1mo", "INVALID: REFRESH EVERY takes a fixed length of time, and months differ")
}

func TestSegmentsOfContacts(t *testing.T) {
	t.Parallel()
	s := newRecordedShop(t, node.Config{}, "CREATE LIVE SEGMENT high AS n > 1", "CREATE SEGMENT best AS IN TOP 1 BY n")
	s.after(time.Minute, "UPSERT CONTACT 'a' SET n = 5", "UPSERT CONTACT 'b' SET n = 1", "UPSERT CONTACT 'c' SET n = 2")
	s.shows("SHOW SEGMENTS OF CONTACTS 'c', 'nobody', 'b', 'a', 'c'",
		"c | high | live | 2026-04-01 12:01:00Z\nb | null | null | null\na | high | live | 2026-04-01 12:01:00Z\na | best | condition | null")
	says(t, s.Session, "SHOW SEGMENTS OF CONTACTS 'a'"+strings.Repeat(", 'a'", 1000), "LIMIT: the segments of at most 1000 contacts are asked at once, not of 1001")
}

// TestSegmentsOfContactBeyondTheCompiledConditions: what these cannot tell, a statement does.
func TestSegmentsOfContactBeyondTheCompiledConditions(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	s := newRecordedShop(t, node.Config{}, "CREATE SEGMENT buyers AS DID buy AT LEAST 600 TIMES",
		"CREATE SEGMENT pairs AS DID buy WITHOUT buy[amount > buy.amount + 1000000]", "CREATE SEGMENT now AS created_at IN (now(), now() - 1d)")
	for id, events := range map[string]int{"short": 10, "pairs": 1000} {
		s.buys(id, events)
	}
	s.shows("SHOW SEGMENTS OF CONTACTS 'short', 'pairs'", "short | pairs | condition | null\nshort | now | condition | null\n"+
		"pairs | buyers | condition | null\npairs | pairs | condition | null\npairs | now | condition | null")
	s.opens("short", 0, 1)
	s.opens("pairs", 0, 3) // it has more pairs than a live segment would try
	s.run("DROP SEGMENT pairs")
	s.buys("long", 50_001)
	s.after(time.Millisecond)
	s.shows("SHOW SEGMENTS OF CONTACTS 'pairs', 'long'", "pairs | buyers | condition | null\nlong | buyers | condition | null")
	s.opens("pairs", 0, 1)
	s.opens("long", 0, 2)
}

func (s *recordedShop) buys(id string, events int) {
	s.t.Helper()
	s.run(fmt.Sprintf("UPSERT CONTACT '%s' SET n = 0", id))
	rows := "contact,time,amount\n" + strings.Repeat(id+",2026-03-01T00:00:00Z,1\n", events)
	req := intake.Request{Base: "shop", Target: "buy", Event: true, Body: strings.NewReader(rows), Options: tabular.Options{Format: tabular.CSV}}
	if _, err := s.Ingest(s.t.Context(), req); err != nil {
		s.t.Fatal(err)
	}
}
