package api

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/testseed"
)

// newTriggeredShop is a recordedShop with the contacts a to d, whose n is 1 to 4. POST @ in its statements names a receiver on loopback.
func newTriggeredShop(t *testing.T, statements ...string) *recordedShop {
	receiver := fixture.NewReceiver(t, nil)
	s := newRecordedShop(t, node.Config{TriggerGuard: receiver.Guard})
	s.upload(intake.Request{Target: "contacts"}, "id,n\na,1\nb,2\nc,3\nd,4\n")
	for _, text := range statements {
		s.run(strings.Replace(text, "POST @", "POST '"+receiver.URL+"'", 1))
	}
	return s
}

// unchanged returns a check that neither the base's schema nor its tables nor its contacts have changed.
func (s *recordedShop) unchanged() func(by string) {
	state := func() string {
		sch, _ := s.node.Schema("shop")
		text := fmt.Sprint(sch.Version, mustDo(s.t, s.Session, "SELECT *, (DID ANY EVENT) FROM contacts ORDER BY id"), s.node.ReservedMemory())
		for _, table := range sch.Tables {
			text += fmt.Sprint(" ", s.node.Tables(sch).Table(table.ID).Version())
		}
		return text
	}
	before := state()
	return func(by string) {
		s.t.Helper()
		if now := state(); now != before {
			s.t.Errorf("%s has changed the base: %s, then %s", by, before, now)
		}
	}
}

func TestDefinitionsSayWhatTriggersGet(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	for i, c := range []struct{ setup, replacement, answer string }{
		{"CREATE LIVE SEGMENT s AS n < 3", "LIVE SEGMENT s AS n > 1 REFRESH EVERY 1h", "live segment s %s"},
		{"CREATE SEGMENT p AS n < 3; CREATE LIVE SEGMENT s AS IN SEGMENT p", "SEGMENT p AS n > 1", "segment p %s"},
		{"CREATE STATIC SEGMENT p AS n < 3; CREATE LIVE SEGMENT s AS IN SEGMENT p", "STATIC SEGMENT p AS n > 1", "segment p %s with 3 members"},
		{"CREATE STATIC SEGMENT p AS n < 3; CREATE LIVE SEGMENT s AS IN SEGMENT p FOR 1h OR (n > 2 AND IN SEGMENT p)", "STATIC SEGMENT p ('b', 'c', 'd', 'c', 'x')",
			"segment p %s with 3 members; 1 id is unknown"},
		{"CREATE WATERFALL w AS x: n < 3, y; CREATE LIVE SEGMENT s AS IN SEGMENT w.x", "WATERFALL w AS y: n < 2, x", "waterfall w %s with 2 parts"},
		{"CREATE LIST l (1, 2); CREATE LIVE SEGMENT s AS n IN LIST l", "LIST l (2, 3, 4)", "list l %s with 3 values"},
		{"CREATE LIVE SEGMENT s AS IN BOTTOM 2 BY n", "LIVE SEGMENT s AS IN TOP 3 BY n", "live segment s %s"},
		{"CREATE LIVE SEGMENT p AS n < 3; CREATE LIVE SEGMENT s AS (n < 3 AND NOT LEFT SEGMENT p WITHIN 1d) OR ENTERED SEGMENT p WITHIN 1d", "LIVE SEGMENT p AS n > 1", "live segment p %s"},
		{"CREATE LIVE SEGMENT p AS n > 9; CREATE LIVE SEGMENT s AS id < 'c'; UPDATE contacts SET n = 10 WHERE n > 1", "LIVE SEGMENT s AS ENTERED SEGMENT p WITHIN 1d", "live segment s %s"},
	} {
		for _, silent := range []bool{false, true} {
			if testing.Short() && silent != (i%2 == 1) {
				continue
			}
			s := newTriggeredShop(t, append(strings.Split(c.setup, "; "), "CREATE TRIGGER both ON SEGMENT s POST @", "CREATE TRIGGER bye ON SEGMENT s LEFT POST @",
				"CREATE TRIGGER choosy ON SEGMENT s POST @ WITH (causes = (write, time))", "CREATE LIVE SEGMENT other AS TRUE", "CREATE TRIGGER idle ON SEGMENT other POST @")...)
			s.after(2 * time.Hour)
			r := s.record("s")
			r.next()
			text := fmt.Sprintf("CREATE OR REPLACE %s WITH (triggers = %t", c.replacement, !silent)
			would := "; trigger both would get 3 transitions (2 entered, 1 left); trigger bye would get 1 transition (1 left)"
			does, transitions := strings.ReplaceAll(would, "would get", "gets"), "+c/definition +d/definition -a/definition"
			if silent {
				would = "; 3 transitions (2 entered, 1 left) would be kept from trigger both; 1 transition (1 left) would be kept from trigger bye"
				does, transitions = strings.ReplaceAll(would, "would be ", ""), strings.ReplaceAll(transitions, "definition", "definition!")
			}
			check := s.unchanged()
			s.answers(text+", dry_run)", fmt.Sprintf(c.answer, "would be replaced")+would)
			check(text)
			s.answers(text+")", fmt.Sprintf(c.answer, "replaced")+does)
			r.has(text, transitions)
			s.answers(text+")", fmt.Sprintf(c.answer, "replaced"))
			s.run("UPSERT CONTACT 'e' SET n = 0", "DELETE CONTACT 'd'")
			if got := strings.Join(r.next(), " "); !strings.Contains(got, "-d/delete") || strings.Contains(got, "!") {
				t.Errorf("after %s later writes gave %s", text, got)
			}
		}
	}
}

func (s *recordedShop) answers(text, want string) {
	s.t.Helper()
	if got := s.answer(text); got != want {
		s.t.Errorf("%s\n got %s\nwant %s", text, got, want)
	}
}

func TestDryRunsRefuseWhatTheStatementWould(t *testing.T) {
	t.Parallel()
	s := newTriggeredShop(t, "CREATE LIVE SEGMENT s AS n < 3", "CREATE TRIGGER t ON SEGMENT s POST @", "CREATE STATIC SEGMENT p AS n < 3",
		"CREATE LIVE SEGMENT best AS IN TOP 1 BY n AMONG IN SEGMENT p", "CREATE TRIGGER ranked ON SEGMENT best POST @")
	check := s.unchanged()
	s.shows(
		"CREATE OR REPLACE STATIC SEGMENT s AS n < 2 WITH (dry_run)", "would discard its history",
		"CREATE LIVE SEGMENT s AS n < 2 WITH (dry_run)", "EXISTS",
		"CREATE LIVE SEGMENT x AS ntile(5000, n) = 1 WITH (dry_run)", "at most 1000 parts",
		"CREATE OR REPLACE LIVE SEGMENT s AS n < 2 WITH (triggers = never)", "triggers is true or false, not 'never'",
		"CREATE LIVE SEGMENT x AS n < 2 WITH (dry_run)", "live segment x would be created",
		"CREATE LIST x (1) WITH (dry_run)", "list x would be created with 1 value",
		"CREATE OR REPLACE STATIC SEGMENT p AS TRUE WITH (dry_run)", "trigger ranked cannot be counted beforehand",
	)
	check("a dry run")
}

func TestUploadsSayWhatTriggersGet(t *testing.T) {
	t.Parallel()
	s := newTriggeredShop(t, "UPSERT CONTACT 'a' SET ltv = 1", "CREATE LOOKUP product (kind TEXT) KEY sku", "TRACK sale FOR 'c' (sku = 'x')", "CREATE OBJECT pet ()",
		"CREATE LIVE SEGMENT s AS ltv > 1 OR DID ANY EVENT[amount = 7] OR DID sale[product.kind = 'toy'] OR HAS pet", "CREATE TRIGGER t ON SEGMENT s POST @")
	r := s.record("s")
	for _, c := range []struct {
		req        intake.Request
		rows, want string
	}{
		{intake.Request{Target: "contacts", BatchKey: "k"}, "id,ltv,unheard_of\na,1.5,x\nb,2,x\nb,0,x\n", "+a"},
		{intake.Request{Target: "refund", Event: true}, "contact,time,amount\nnew,2026-01-01,7\nb,2026-01-01,8\n", "+new"},
		{intake.Request{Target: "product", Lookup: true}, "sku,kind\nx,toy\n", "+c"},
		{intake.Request{Target: "pet", Object: true, Effects: write.Effects{Silent: true}}, "contact,id,name\nd,1,Rex\n", "+d!"},
	} {
		c.req.Counted = true
		dry, check := c.req, s.unchanged()
		dry.Effects.DryRun = true
		foreseen := s.upload(dry, c.rows)
		check("a dry run of " + c.req.Target)
		done := s.upload(c.req, c.rows)
		r.has(c.req.Target, c.want)
		if a, b := foreseen.Triggers.Text(false), done.Triggers.Text(false); a != b || !strings.Contains(a, "(1 entered)") || !foreseen.DryRun || foreseen.Rows != done.Rows {
			t.Errorf("%s: foreseen %+v%s, done %+v%s", c.req.Target, foreseen, a, done, b)
		}
	}
}

func TestChangeOfMembersSaysWhatTriggersGet(t *testing.T) {
	t.Parallel()
	s := newTriggeredShop(t, "UPSERT CONTACT 'a' SET n = 1", "UPSERT CONTACT 'b' SET n = 1", "UPSERT CONTACT 'c' SET n = 0", "CREATE STATIC SEGMENT p ('a')",
		"CREATE LIVE SEGMENT s AS IN SEGMENT p AND n = 1", "CREATE TRIGGER open ON SEGMENT s POST @")
	converse(t, s.Session, `
		ALTER SEGMENT p ADD 'a', 'b', 'c' WITH (dry_run) => segment p would be changed; trigger open would get 1 transition (1 entered)
		ALTER SEGMENT p REMOVE 'a', 'b' WITH (dry_run) => segment p would be changed; trigger open would get 1 transition (1 left)
		ALTER SEGMENT p ADD 'b', 'x' WITH (triggers = false) => segment p changed; 1 id is unknown; 1 transition (1 entered) kept from trigger open
		ALTER SEGMENT p ADD 'a' => segment p has 2 members now`)
	converse(t, withToken(t, s.Session, "definer ROLES define ON shop"), `
		ALTER SEGMENT p ADD 'c' WITH (dry_run) => FORBIDDEN`)
}

func TestWhoMaySilenceAndSeeTriggers(t *testing.T) {
	t.Parallel()
	s := newTriggeredShop(t, "CREATE ATTRIBUTE email TEXT PERSONAL", "CREATE LIST l (1)", "CREATE LIVE SEGMENT s AS n IN LIST l", "CREATE TRIGGER open ON SEGMENT s POST @",
		"CREATE TRIGGER masked ON SEGMENT s POST @ WITH (fields = (email))")
	converse(t, withToken(t, s.Session, "definer ROLES define ON shop"), `
		CREATE OR REPLACE LIST l (1, 2) => list l replaced with 2 values
		CREATE OR REPLACE LIST l (1) WITH (triggers = false) => list l replaced with 1 value
		CREATE OR REPLACE LIST l (1, 2) WITH (dry_run) => FORBIDDEN
		CREATE OR REPLACE LIVE SEGMENT s AS TRUE WITH (dry_run) => FORBIDDEN`)
	converse(t, withToken(t, s.Session, "exporter ROLES define, export ON shop"), `
		CREATE OR REPLACE LIST l (1, 2) WITH (dry_run) => list l would be replaced with 2 values; trigger open would get 1 transition (1 entered)`)
	loader := withToken(t, s.Session, "loader ROLES ingest ON shop")
	upload := func(effects write.Effects) (*intake.Result, error) {
		return loader.Ingest(t.Context(), intake.Request{Base: "shop", Target: "contacts", Body: strings.NewReader("id,n\nb,1\n"), Options: csvRows, Effects: effects, Counted: true})
	}
	_, silenced := upload(write.Effects{Silent: true})
	_, block := loader.LoadBlocks(t.Context(), "shop", []intake.Block{{Silent: true}})
	for _, err := range []error{silenced, block, loader.Check(t.Context(), "shop", "COPY contacts FROM 'f' WITH (triggers = false)").Err} {
		if !hasCode(err, diag.Forbidden) {
			t.Errorf("ingest alone silences: %v", err)
		}
	}
	if res, err := upload(write.Effects{DryRun: true}); err != nil || res.Triggers != nil || !strings.Contains(fmt.Sprint(res.Notes), "role export") {
		t.Errorf("a dry run of ingest alone: %+v, %v", res, err)
	}
	if res, err := upload(write.Effects{}); err != nil || res.Triggers != nil {
		t.Errorf("ingest alone is told: %+v, %v", res, err)
	}
}

// TestOperationOutlastsAFreeze tells by the operations of a second base that enough time has passed.
func TestOperationOutlastsAFreeze(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	var elapsed atomic.Int64
	const segment, entered = "CREATE LIVE SEGMENT one AS n = 1", "COUNT ENTERED SEGMENT one WITHIN 1h"
	s := newRecordedShop(t, node.Config{Elapsed: func() time.Duration { return time.Duration(elapsed.Load()) }}, segment)
	under := node.WithOperation(t.Context(), live.Operation{ID: 7, Cause: transition.Load})
	s.runUnder(under, "UPSERT CONTACT 'a' SET n = 1")
	s.runUnder(t.Context(), "ALTER BASE shop WITH (frozen = true)", "RENAME BASE shop TO moving", "CREATE BASE shop", "CREATE ATTRIBUTE n INT", segment)
	awaitEntered := func(want string) {
		t.Helper()
		for end := time.Now().Add(time.Minute); s.answer(entered) != want; time.Sleep(20 * time.Millisecond) {
			elapsed.Add(int64(5 * time.Second))
			if time.Now().After(end) {
				t.Fatal("an operation is not given up")
			}
		}
	}
	for _, id := range []string{"1", "2"} {
		s.runUnder(under, "UPSERT CONTACT '"+id+"' SET n = 1")
		awaitEntered(id)
	}
	s.runUnder(t.Context(), "DROP BASE shop", "RENAME BASE moving TO shop")
	if s.answer(entered) != "0" {
		t.Error("a half-loaded contact has entered while its load could not go on")
	}
	s.runUnder(t.Context(), "ALTER BASE shop WITH (frozen = false)")
	awaitEntered("1")
}
