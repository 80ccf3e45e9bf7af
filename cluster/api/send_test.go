package api

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/internal/writeback"
	"github.com/musterdb/muster/cluster/marketing/campaign/send"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/change"
)

const weekly = "TRACK planned FOR contacts WHERE IN SEGMENT mailable ID 'w51' (variant = stage, held = bucket('w51') < 900, hour = best_hour)"

func (s *recordedShop) warnings(text string) string {
	s.t.Helper()
	stats, err := s.Query(s.t.Context(), Request{Base: "shop", Text: text}, &answers{})
	if err != nil {
		s.t.Fatalf("%s: %v", text, err)
	}
	return fmt.Sprint(stats.Warnings)
}

func TestASendFreezesItsAudience(t *testing.T) {
	t.Parallel()
	s := shopWithValues(t)
	s.run("CREATE SEGMENT mailable AS n < 3", "CREATE WATERFALL stage AS fresh: n < 2, old")
	s.shows(weekly, "2 events stored", "SELECT contact, variant, hour FROM planned ORDER BY 1", "a | fresh | 9\nb | old | 18",
		"COUNT DID planned[event_id = 'w51'] AND last(planned).held = (bucket('w51') < 900)", "2")
	s.after(time.Hour, "UPSERT CONTACT 'c' SET n = 0")
	s.restart(true)
	s.shows(weekly, "nothing changed: the send 'w51' of planned is complete", "COUNT DID planned", "2",
		strings.Replace(weekly, "900", "500", 1), "was made with another condition or other values",
		weekly+" AGAIN", "1 event stored; 2 contacts had it already", weekly, "is complete",
		"CREATE EVENT sent ID event_id", "created", "TRACK sent FOR 'a' ID 'w51'", "1 event stored")
	s.finds("DID planned[event_id = 'w51'] WITHOUT sent[event_id = planned.event_id]", "b c")
	if got := s.warnings("TRACK sent FOR contacts WHERE TRUE ID 'w51'"); !strings.Contains(got, "has grown by 2") {
		t.Errorf("a send beside events with its id warns of %s", got)
	}
}

func TestExplainOfASendStoresNothing(t *testing.T) {
	t.Parallel()
	s := shopWithValues(t)
	const send = "TRACK planned FOR contacts WHERE n < 3 ID 'w51' (hour = best_hour, place = row_number(), kind = 'a')"
	s.shows("EXPLAIN "+send, "SELECT id, best_hour AS hour, 'a' AS kind FROM contacts WHERE n < 3", "EXPLAIN ANALYZE "+send, "n < 3",
		"DESCRIBE EVENT planned", "there is no event planned", send, "2 events stored")
}

func TestASendNeedsAnIDThatDropsRepeats(t *testing.T) {
	t.Parallel()
	s := shopWithValues(t)
	s.run("CREATE EVENT mail (campaign TEXT, tags SET, at TIMESTAMP) ID campaign")
	s.shows("TRACK buy FOR contacts WHERE TRUE ID 'x'", "ALTER EVENT buy ID event_id", "TRACK buy FOR contacts WHERE n = 1", "expected AND, OR or ID",
		"TRACK mail FOR contacts ID 'x'", "expected WHERE", "TRACK mail FOR SEGMENT mailable (a = 1)", "TRACK mail FOR contacts WHERE IN SEGMENT mailable ID",
		"TRACK mail FOR contacts WHERE TRUE ID 'x' (campaign = firm)", "is the ID of mail", "TRACK mail FOR contacts WHERE TRUE ID 'x' (campaign = 'y')", "different ids",
		"TRACK mail FOR contacts WHERE TRUE ID 'x' (time = now())", "keep another instant as a property",
		"TRACK mail FOR contacts WHERE IN TOP 1 BY n ID 'x' (tags = values(open.sku), at = now(), tier = ntile(3, n))", "1 event stored",
		"SELECT contact, campaign, tags, tier FROM mail", "c | x | null | 3", "TRACK mail FOR 'c' (campaign = 'x')", "with this campaign and other values")
}

// TestASendGoesOnUnderItsFirstClock lets a run fail after some of the contacts.
func TestASendGoesOnUnderItsFirstClock(t *testing.T) {
	t.Parallel()
	s := shopWithValues(t)
	const send = "TRACK planned FOR contacts WHERE DID buy WITHIN 1h ID 'w' (size = n * 0.5)"
	s.run("CREATE EVENT planned (size DECIMAL(1)) ID event_id", "UPSERT CONTACT 'b' SET n = 9000000000000000000")
	s.shows(send, "OVERFLOW")
	s.after(2*time.Hour, "UPSERT CONTACT 'b' SET n = 2", "TRACK buy FOR 'c' (amount = 1)")
	s.restart(true)
	s.shows(send, "went on with the send of 2026-04-01", "SELECT count(*), count(DISTINCT time), max(contact) FROM planned", "2 | 1 | b", send, "is complete")
}

// interrupt lets a send fail at the contact c5, after others have got their events. It must have the value size = big * 0.5.
func (s *recordedShop) interrupt(send string) {
	s.t.Helper()
	s.run("UPSERT CONTACT 'c5' SET big = 9000000000000000000")
	s.shows(send, "OVERFLOW", "SELECT count(*) > 0 FROM planned WHERE time = now()", "true")
	s.run("UPSERT CONTACT 'c5' SET big = 1")
}

// shopOfTwelve has the contacts c1 to c12, with falling n. All have bought in this millisecond, and had a mail planned a month ago.
func shopOfTwelve(t *testing.T) *recordedShop {
	s := newRecordedShop(t, node.Config{}, "CREATE ATTRIBUTE big INT", "CREATE EVENT planned (size DECIMAL(1), v INT) ID event_id", "CREATE EVENT visit")
	for i := 1; i <= 12; i++ {
		s.run(fmt.Sprintf("UPSERT CONTACT 'c%d' SET n = %d, firm = 'f'", i, 13-i), fmt.Sprintf("TRACK buy FOR 'c%d'", i),
			fmt.Sprintf("TRACK planned FOR 'c%d' AT '2026-03-01' (v = 0)", i), fmt.Sprintf("TRACK visit FOR 'c%d' AT now() + 12h", i))
	}
	return s
}

func TestAResumedSendDoesNotSeeWhatItHasCaused(t *testing.T) {
	t.Parallel()
	s := shopOfTwelve(t)
	s.run("CREATE SEGMENT rested AS DID NOT planned WITHIN 7d", "CREATE ATTRIBUTE mails AS count(planned WITHIN 7d)",
		"CREATE SEGMENT expected AS count(ANY EVENT WITHIN 7d) = 2", "CREATE LIVE SEGMENT mailed AS DID planned WITHIN 7d")
	const top = "IN TOP 5 BY n AMONG "
	for i, c := range []struct{ audience, value, sum string }{
		{top + "(DID buy AND NOT ENTERED SEGMENT mailed WITHIN 1d)", "1", "5"},
		{top + "DID NOT planned WITHIN 7d", "1", "5"},
		{top + "IN SEGMENT rested", "1", "5"},
		{top + "(NOT IN SEGMENT mailed)", "1", "5"},
		{top + "(IN SEGMENT expected AS OF now() + 1d)", "1", "5"},
		{top + "mails = 0", "1", "5"},
		{top + "recency(planned) > 7d", "1", "5"},
		{top + "LAST planned BEFORE '2026-03-15'", "1", "5"},
		{top + "DID SEQUENCE (buy THEN NOT planned)", "1", "5"},
		{top + "DID buy WITHOUT planned WITHIN 7d", "1", "5"},
		{"n > 7 AND POPULATION(max, mails) = 0", "1", "5"},
		{"n > 7", "POPULATION(sum, mails)", "0"},
		{"n > 7 AND mails = 0", "row_number()", "15"},
	} {
		send := fmt.Sprintf("TRACK planned FOR contacts WHERE %s ID 'w%d' (size = big * 0.5, v = %s)", c.audience, i, c.value)
		s.interrupt(send)
		s.shows(send, "1 event stored; 4 contacts had it already", "SELECT count(*), min(contact.n), sum(v) FROM planned WHERE time > now() - 7d", "5 | 8 | "+c.sum)
		s.after(time.Second, "DELETE FROM planned WHERE time > now() - 7d")
	}
}

func TestARepeatedAgainDoesTheRest(t *testing.T) {
	t.Parallel()
	s := shopOfTwelve(t)
	const send = "TRACK planned FOR contacts WHERE IN TOP 3 BY n AMONG DID NOT planned WITHIN 7d ID 'w' (size = big * 0.5)"
	s.shows(send, "3 events stored")
	s.interrupt(send + " AGAIN")
	s.after(time.Hour)
	s.shows(send+" AGAIN", "1 event stored; 2 contacts had it already; went on", send+" AGAIN", "3 events stored")
}

func TestSendsAtOnceGiveEachContactOneEvent(t *testing.T) {
	t.Parallel()
	s := openService(t)
	manyContacts(t, s, 20_000)
	var runs sync.WaitGroup
	for range 4 {
		runs.Go(func() {
			if _, err := do(s, "TRACK planned FOR contacts WHERE n >= 5000 ID 'w' (m = n, place = row_number())"); err != nil {
				t.Error(err)
			}
		})
	}
	runs.Wait()
	converse(t, s, "SELECT count(*), count(DISTINCT contact), count(DISTINCT time), count(*) FILTER (WHERE m = contact.n) FROM planned => 15000 | 15000 | 1 | 15000")
	converse(t, s, "SELECT count(DISTINCT place), max(place) FROM planned => 15000 | 15000")
}

// TestASendFollowsMerges merges all contacts, some twice, when the send has read its first batch and written nothing.
func TestASendFollowsMerges(t *testing.T) {
	t.Parallel()
	s := openService(t)
	manyContacts(t, s, 40)
	mustDo(t, s, "CREATE EVENT planned (m INT) ID event_id")
	sch, _ := s.node.Schema("shop")
	stmt, _ := parse.Statement("TRACK planned FOR contacts WHERE n < 39 ID 'w' (m = n)")
	x := &execution{Session: s}
	p, err := x.boundSend(stmt.(*ast.TrackContacts), sch, x.bindOptions(sch))
	if err != nil {
		t.Fatal(err)
	}
	common, _ := x.trackPart(sch, &p.TrackPlan)
	disturb := sync.OnceFunc(func() {
		for i := range 35 {
			converse(t, s, fmt.Sprintf("MERGE CONTACT 'c%d' INTO 'new%[1]d'", i))
		}
		converse(t, s, `MERGE CONTACT 'new0' INTO 'newer'
			MERGE CONTACT 'c35' INTO 'c36'
			DELETE CONTACT 'c37'
			DELETE CONTACT 'new1' NOW`)
	})
	events := func(rec arrow.Record, before int64) (*change.Track, error) {
		disturb()
		return send.Events(p, common, rec, before, &writeback.Misfits{})
	}
	done, err := s.node.TrackAudience(t.Context(), sch, node.Audience{Rows: p.Rows, Events: events, Current: identity.Of(s.node, sch).Current})
	if got := send.Summary(done, node.Send{}); err != nil || got != "36 events stored; 1 contact had it already; 2 deleted meanwhile" {
		t.Errorf("the send answers %s, %v", got, err)
	}
	converse(t, s, "SELECT id FROM contacts WHERE count(planned) != 1 OR last(planned).m != n => c39")
}

// TestAPageOfASendReadsOneBlock counts the blocks that a page looks at, in a base with a chunk in each of 16 groups.
func TestAPageOfASendReadsOneBlock(t *testing.T) {
	t.Parallel()
	s := openService(t)
	manyContacts(t, s, 32_000)
	converse(t, s, `TRACK planned FOR contacts WHERE TRUE ID 'w' (place = row_number())
		TRACK sent FOR contacts WHERE n < 16000 ID 'w'
		SELECT min(place), max(place), count(DISTINCT place) FROM planned => 1 | 32000 | 32000
		TRACK planned FOR contacts WHERE TRUE ID 'x' (place = row_number() / 10) => INVALID`)
	work := mustDo(t, s, "EXPLAIN ANALYZE SELECT contact FROM planned WHERE event_id = 'w' AND place BETWEEN 1 AND 100 AND DID NOT sent[event_id = 'w']")
	if !strings.Contains(work, "15 none by bounds") || regexp.MustCompile(`\b([2-9]|\d\d+) scanned`).MatchString(work) {
		t.Errorf("a page reads more than one block:\n%s", work)
	}
}

func TestASendUnderMasksAndRoles(t *testing.T) {
	t.Parallel()
	root := shopWithValues(t)
	root.run("CREATE ATTRIBUTE place AS ntile(2, email)")
	masked := withToken(t, root.Session, "m ROLES ingest, read ON shop")
	for _, text := range []string{"TRUE ID 'x' (a = email)", "TRUE ID 'x' (a = place)", "email IS NULL ID 'x'"} {
		_, err := do(masked, "TRACK planned FOR contacts WHERE "+text)
		wantCode(t, err, diag.Forbidden)
	}
	_, err := do(withToken(t, root.Session, "i ROLES ingest ON shop"), "TRACK planned FOR contacts WHERE TRUE ID 'x'")
	wantCode(t, err, diag.Forbidden)
	root.shows("DESCRIBE EVENT planned", "there is no event planned")
	for _, value := range []string{"upper(email)", "place"} {
		root.shows("TRACK planned FOR contacts WHERE TRUE ID 'x' (a = "+value+")", "planned.a would get values of a PERSONAL attribute")
	}
	root.shows("DESCRIBE EVENT planned", "there is no event planned")
	root.run("TRACK planned FOR contacts WHERE email IS NOT NULL ID 'x' (c = ntile(2, n))")
}

func TestASendMovesLiveSegments(t *testing.T) {
	t.Parallel()
	s := newRecordedShop(t, node.Config{}, "UPSERT CONTACT 'a' SET n = 1", "UPSERT CONTACT 'b' SET n = 2", "CREATE EVENT planned (m INT) ID event_id",
		"CREATE LIVE SEGMENT due AS DID planned[m = 2]")
	r := s.record("due")
	s.run("TRACK planned FOR contacts WHERE TRUE ID 'w' (m = n)")
	r.has("a send", "+b")
}
