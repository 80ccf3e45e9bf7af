package api

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
)

// recordedShop is a base under a clock that the test moves. It begins at noon UTC on 1 April 2026.
type recordedShop struct {
	*Session
	t   *testing.T
	cfg node.Config
	now atomic.Int64
}

func newRecordedShop(t *testing.T, cfg node.Config, statements ...string) *recordedShop {
	s := &recordedShop{t: t, cfg: cfg}
	s.now.Store(time.Date(2026, 4, 1, 12, 0, 0, 0, time.UTC).UnixMilli())
	s.cfg.Clock = s.now.Load
	_, s.Session = reopen(t, nil, s.cfg)
	t.Cleanup(func() { s.node.Close(context.Background()) })
	s.run("CREATE BASE shop WITH (spread = 4, timezone = 'Asia/Tokyo')", "CREATE ATTRIBUTE n INT", "CREATE EVENT buy (amount INT)")
	s.run(statements...)
	return s
}

func (s *recordedShop) run(statements ...string) {
	s.t.Helper()
	for _, text := range statements {
		mustDo(s.t, s.Session, text)
	}
}

// after moves the clock, and carries out statements.
func (s *recordedShop) after(d time.Duration, statements ...string) {
	s.t.Helper()
	s.now.Add(d.Milliseconds())
	s.run(statements...)
}

// finds takes conditions, each followed by the ids of its members.
func (s *recordedShop) finds(cases ...string) {
	s.t.Helper()
	for c := range slices.Chunk(cases, 2) {
		got := strings.Fields(mustDo(s.t, s.Session, "SELECT id FROM contacts WHERE "+c[0]))
		if slices.Sort(got); strings.Join(got, " ") != c[1] {
			s.t.Errorf("%s: %v, want [%s]", c[0], got, c[1])
		}
	}
}

// shows takes statements, each followed by a part of its answer or of its error with the hint.
func (s *recordedShop) shows(cases ...string) {
	s.t.Helper()
	for c := range slices.Chunk(cases, 2) {
		if got := s.answer(c[0]); !strings.Contains(got, c[1]) {
			s.t.Errorf("%s\n got %s\nwant %s", c[0], got, c[1])
		}
	}
}

func (s *recordedShop) answer(text string) string {
	to, err := do(s.Session, text)
	if d, ok := errors.AsType[*diag.Error](err); ok {
		return fmt.Sprintf("%s: %s: %s", d.Code, d.Msg, d.Hint)
	} else if err != nil {
		s.t.Fatalf("%s: %v", text, err)
	}
	return to.String()
}

func (s *recordedShop) refresh() {
	s.t.Helper()
	sch, _ := s.node.Schema("shop")
	if err := s.node.RefreshLive(s.t.Context(), sch); err != nil {
		s.t.Fatal(err)
	}
}

// youngSegment has a segment of an hour: a was in it from the start, b entered after 20 minutes, and c left then.
func youngSegment(t *testing.T) *recordedShop {
	s := newRecordedShop(t, node.Config{}, "UPSERT CONTACT 'a' SET n = 1", "UPSERT CONTACT 'c' SET n = 1", "CREATE LIVE SEGMENT s AS n > 0")
	s.after(20*time.Minute, "TRACK buy FOR 'b' (amount = 5)", "UPSERT CONTACT 'b' SET n = 1", "UPSERT CONTACT 'c' SET n = 0")
	s.after(40 * time.Minute)
	return s
}

func TestHistoryOfAYoungSegment(t *testing.T) {
	t.Parallel()
	s := youngSegment(t)
	s.run("CREATE SEGMENT loyal AS IN SEGMENT s FOR 6mo", "CREATE STATIC SEGMENT gone AS LEFT SEGMENT s WITHIN 7d")
	s.finds(
		"ENTERED SEGMENT s WITHIN 7d", "b", "ENTERED SEGMENT s WITHIN 40m", "", "NOT LEFT SEGMENT s DURING THIS MONTH", "a b",
		"IN SEGMENT s FOR 1h", "a", "IN SEGMENT s FOR 40m", "a b", "IN SEGMENT s FOR 10m AS OF now() - 45m", "a c",
		"IN SEGMENT loyal", "", "IN SEGMENT gone", "c", "id = 'a' AND ANY OF SAME n (ENTERED SEGMENT s WITHIN 1d)", "a",
		"IN TOP 1 BY id AMONG (IN SEGMENT s FOR 1h)", "a",
	)
	s.shows(
		"SELECT sum(amount) FROM buy WHERE ENTERED SEGMENT s WITHIN 1d", "5",
		"SELECT (LEFT SEGMENT s WITHIN 1d), count(*) FROM contacts GROUP BY 1", "false | 2\ntrue | 1",
		"SELECT (LEFT SEGMENT s WITHIN 1d) FROM contacts WHERE id = 'c'", "true",
		"EXPLAIN ANALYZE COUNT LEFT SEGMENT s WITHIN 1d OR IN SEGMENT s FOR 1h", "LEFT SEGMENT s WITHIN 1d",
		"EXPLAIN CONTACT 'a' IN SEGMENT loyal", "6mo after s became live",
		"UPDATE contacts SET n = 2 WHERE LEFT SEGMENT s WITHIN 1d", "1 contact",
		"COUNT IN SEGMENT s FOR 61m", "live only since 2026-04-01T12:00:00Z: write FOR 1h at most",
		"COUNT IN SEGMENT loyal OR IN SEGMENT s FOR 6mo", "INVALID: FOR asks",
		"COUNT ENTERED SEGMENT s SINCE created_at", "the same for all contacts",
		"COUNT ENTERED SEGMENT s WITHIN NEXT 1d", "of the past only",
		"SHOW HISTORY OF SEGMENT loyal", "loyal is not a live segment",
		"SHOW HISTORY OF SEGMENT s LIMIT 401", "LIMIT: the daily counts",
		"DROP SEGMENT s", "loyal",
		"CREATE SEGMENT fresh AS ENTERED SEGMENT s WITHIN 7d", "created",
		"CREATE OR REPLACE STATIC SEGMENT s ('a')", "would discard its history",
		"CREATE OR REPLACE LIVE SEGMENT s AS LEFT SEGMENT s WITHIN 1d", "refer to itself",
		"COUNT DID buy[IN SEGMENT s FOR 1m]", "inside […]",
	)
}

func TestHistoryIsShown(t *testing.T) {
	t.Parallel()
	s := youngSegment(t)
	s.shows(
		"DESCRIBE SEGMENT s", "entered today | null | 1", // catches up with the clock, so that there is no lag
		"SHOW SEGMENTS", "s | live | 2 | n > 0 | 2026-04-01 12:00:00Z | 1 | 1 | 0 | 1m",
		"SHOW SEGMENTS OF CONTACT 'a'", "s | live | null",
		"SHOW SEGMENTS OF CONTACT 'b'", "s | live | 2026-04-01 12:20:00Z",
		"SHOW CONTACT 'b'", "12:20:00Z | entered | s | write\n2026-04-01 12:20:00Z | event | buy",
		"SHOW CONTACT 'c' LIMIT 0", "1 older transition; LIMIT 1 shows all",
		"EXPLAIN CONTACT 'a' IN SEGMENT s", "unchanged since 2026-04-01T21:00:00.000+09:00 | true",
		"EXPLAIN CONTACT 'c' IN SEGMENT s", "left 2026-04-01T21:20:00.000+09:00 | false",
		"EXPLAIN CONTACT 'b' WHERE ENTERED SEGMENT s WITHIN 2h", "true | 2026-04-01 14:20:00Z | false | 2h after the contact entered s",
		"EXPLAIN CONTACT 'b' WHERE IN SEGMENT s FOR 1h", "false | 2026-04-01 13:20:00Z | true",
	)
	s.after(time.Minute, "DROP SEGMENT s", "CREATE SEGMENT s AS n > 0", "UPSERT CONTACT 'd' SET n = 1", "CREATE OR REPLACE LIVE SEGMENT s AS n > 0")
	s.finds("ENTERED SEGMENT s WITHIN 7d", "")
	s.shows("SHOW HISTORY OF SEGMENT s", "2026-04-01 | 3 | 0 | 0", "SHOW SEGMENTS OF CONTACT 'b'", "s | live | null")
	s.after(time.Minute, "CREATE OR REPLACE LIVE SEGMENT s AS DID buy WITHIN 1d")
	s.shows(
		"SHOW HISTORY OF SEGMENT s", "2026-04-01 | 1 | 0 | 2",
		"EXPLAIN CONTACT 'b' WHERE IN SEGMENT s FOR 1m", "true | 2026-04-02 12:20:00Z | false | 1d after buy",
	)
}

func TestUndecidedContactsAreShown(t *testing.T) {
	t.Parallel()
	const huge = "9000000000000000000"
	s := youngSegment(t)
	s.run("UPSERT CONTACT 'early' SET n = "+huge, "CREATE LIVE SEGMENT cube AS n * n * n > 0", "CREATE LIVE SEGMENT rest AS NOT IN SEGMENT cube")
	s.shows("SHOW SEGMENTS", "cube | live | 2 | n * n * n > 0 | 2026-04-01 13:00:00Z | 0 | 0 | 0 | 1m | 1")
	s.run("UPSERT CONTACT 'a' SET n = " + huge)
	s.shows("SHOW SEGMENTS", "rest | live | 1 | NOT IN SEGMENT cube | 2026-04-01 13:00:00Z | 0 | 0 | 0 | 1m | 2")
	s.finds("LEFT SEGMENT cube WITHIN 1d OR ENTERED SEGMENT rest WITHIN 1d", "")
	s.run("UPSERT CONTACT 'a' SET n = 0")
	s.shows("SHOW SEGMENTS", "cube | live | 1 | n * n * n > 0 | 2026-04-01 13:00:00Z | 0 | 1 | 0 | 1m | 1")
}

func TestHistoryInsideALiveSegment(t *testing.T) {
	t.Parallel()
	s := youngSegment(t)
	s.run("CREATE LIVE SEGMENT fresh AS ENTERED SEGMENT s WITHIN 2h REFRESH EVERY 1d", "CREATE LIVE SEGMENT settled AS IN SEGMENT s FOR 2h REFRESH EVERY 1d")
	s.shows("SHOW SEGMENTS", "fresh | live | 1 |", "SHOW SEGMENTS", "settled | live | 0 |")
	s.after(2*time.Hour, "UPSERT CONTACT 'd' SET n = 1")
	s.refresh()
	s.after(time.Minute, "UPSERT CONTACT 'e' SET n = 1", "UPSERT CONTACT 'a' SET n = 0")
	s.finds(
		"ENTERED SEGMENT fresh WITHIN 1d", "d e", "LEFT SEGMENT fresh WITHIN 1d", "b", "IN SEGMENT fresh", "d e",
		"ENTERED SEGMENT settled WITHIN 1d", "a b", "LEFT SEGMENT settled WITHIN 1d", "a", "IN SEGMENT fresh FOR 1m", "d",
	)
}

func TestHistoryThatWasDropped(t *testing.T) {
	t.Parallel()
	s := newRecordedShop(t, node.Config{FeedBytes: 1024}, "CREATE LIVE SEGMENT s AS n > 0", "CREATE SEGMENT fresh AS ENTERED SEGMENT s WITHIN 7d")
	for i := range 300 {
		s.after(time.Minute, fmt.Sprintf("UPSERT CONTACT 'a' SET n = %d", i%2))
	}
	for asked, before := range map[string]string{"IN SEGMENT fresh": "LEFT SEGMENT s ", "IN SEGMENT s FOR 5h": "NOT IN SEGMENT s ", "IN SEGMENT s FOR 1y": "NOT IN SEGMENT s "} {
		refusal := s.answer("COUNT " + asked)
		works := regexp.MustCompile(`^LIMIT: .* further than the history of s is kept.* write (.*) at most`).FindStringSubmatch(refusal)
		if works == nil {
			t.Fatalf("%s: %s", asked, refusal)
		}
		s.finds(before+works[1], "a")
	}
	s.shows(
		"SHOW CONTACT 'a'", "segment | s | live", "SHOW HISTORY OF SEGMENT s", "2026-04-01 | 0 | 89 | 89\n2026-04-02 | 1 | 61 | 60",
		"CREATE LIVE SEGMENT gone AS LEFT SEGMENT s WITHIN 7d", "further than the history",
	)
	s.after(time.Minute, "CREATE LIVE SEGMENT newer AS n = 0", "UPSERT CONTACT 'a' SET n = 0")
	s.finds("ENTERED SEGMENT newer WITHIN 7d", "a")
}

func TestHistoryBeyondTheFirstChunk(t *testing.T) {
	t.Parallel()
	s := newRecordedShop(t, node.Config{}, "DROP BASE shop", "CREATE BASE shop WITH (spread = 1)")
	manyContacts(t, s.Session, 66_000)
	s.run("CREATE LIVE SEGMENT s AS IN TOP 2 BY n REFRESH EVERY 1d")
	s.after(time.Minute, "UPSERT CONTACT 'c65600' SET n = 70000")
	s.refresh()
	s.finds("ENTERED SEGMENT s WITHIN 1h", "c65600", "LEFT SEGMENT s WITHIN 1h", "c65998", "IN SEGMENT s FOR 1m", "c65999")
}

// hourly says whether a contact was a member, hour by hour.
type hourly []bool

// moved says whether the contact entered, or left, in some hours up to one.
func (h hourly) moved(entered bool, hours, upTo int) bool {
	for i := max(1, upTo-hours+1); i <= upTo; i++ {
		if h[i] == entered && h[i-1] != entered {
			return true
		}
	}
	return false
}

func idsWhere(contacts []hourly, holds func(hourly) bool) string {
	var ids []string
	for id, h := range contacts {
		if holds(h) {
			ids = append(ids, fmt.Sprint(id))
		}
	}
	return strings.Join(ids, " ")
}

// TestHistoryAgainstModel notes each hour, by a plain query, who is in a segment. All answers about its history must follow from these
// notes. Writes come at odd hours and windows end at even ones, so nobody moves twice in an hour.
func TestHistoryAgainstModel(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	t.Parallel()
	const condition, seed = "n = 1 OR DID buy WITHIN 7h", 1
	writes := []string{"TRACK buy FOR '%d'", "UPSERT CONTACT '%d' SET n = 0", "UPSERT CONTACT '%d' SET n = 1", "DELETE CONTACT '%d' NOW"}
	r := rand.New(rand.NewPCG(seed, 0))
	s := newRecordedShop(t, node.Config{Dir: t.TempDir()}, "CREATE LIVE SEGMENT s AS "+condition)
	contacts, days := slices.Repeat([]hourly{{false}}, 9), map[int64]map[bool]int{}
	table := map[int64]string{}
	for hour := 1; hour <= 240; hour++ {
		s.after(time.Hour)
		written, write := r.IntN(len(contacts)), ""
		if hour%2 == 1 {
			write = writes[r.IntN(7)/2]
			s.run(fmt.Sprintf(write, written))
		} else if hour%100 == 0 {
			_, s.Session = reopen(t, s.node, s.cfg)
		}
		members, day := strings.Fields(s.answer("SELECT id FROM contacts WHERE "+condition)), (s.now.Load()+9*calendar.Hour)/calendar.Day
		if days[day] == nil {
			days[day] = map[bool]int{}
		}
		for id, h := range contacts {
			in := slices.Contains(members, fmt.Sprint(id))
			if contacts[id] = append(slices.Clip(h), in); in != h[hour-1] {
				days[day][in]++
			}
		}
		if write == writes[3] {
			clear(contacts[written])
		}
		upTo := hour - r.IntN(2)*r.IntN(min(hour, 9))
		hours := 1 + r.IntN(min(upTo, 30))
		window := fmt.Sprintf("%dh AS OF now() - %dh", hours, hour-upTo)
		s.finds(
			"LEFT SEGMENT s WITHIN "+window, idsWhere(contacts, func(h hourly) bool { return h.moved(false, hours, upTo) }),
			"ENTERED SEGMENT s WITHIN "+window, idsWhere(contacts, func(h hourly) bool { return h.moved(true, hours, upTo) }),
			"IN SEGMENT s FOR "+window, idsWhere(contacts, func(h hourly) bool { return !slices.Contains(h[upTo-hours:upTo+1], false) }),
		)
		table[day] = fmt.Sprintf("%s | %d | %d | %d\n", calendar.AppendDate(nil, day), len(members), days[day][true], days[day][false])
		if says(t, s.Session, "SHOW HISTORY OF SEGMENT s LIMIT 3", strings.TrimSpace(table[day-2]+table[day-1]+table[day])); t.Failed() {
			t.Fatalf("seed %d, hour %d", seed, hour)
		}
	}
}
