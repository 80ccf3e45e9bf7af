package scenario_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/diag"
)

// clocked is triggered under a clock that stands until the test moves it, and with a trigger's beginning for ENTERED.
type clocked struct {
	*triggered
	now     atomic.Int64
	entered string
}

func newClocked(t *testing.T) *clocked {
	f := new(clocked)
	f.now.Store(time.Now().UnixMilli())
	f.triggered = newTriggeredWithClock(t, f.now.Load)
	f.now.Store(time.Date(time.Now().Year()+2, time.July, 1, 12, 0, 0, 0, time.UTC).UnixMilli())
	f.entered = strings.Replace(f.post, "POST", "ENTERED POST", 1)
	return f
}

func (f *clocked) restart() {
	f.close()
	f.open()
}

func (f *clocked) pass(d time.Duration) { f.now.Add(d.Milliseconds()) }

func (f *clocked) set(age int, contacts ...string) {
	for _, id := range contacts {
		f.do(fmt.Sprintf("UPSERT CONTACT '%s' SET age = %d", id, age))
	}
}

func (f *clocked) reenter(contacts ...string) {
	f.set(1, contacts...)
	f.set(20, contacts...)
}

// gets waits for transitions in any order, and until they are counted.
func (f *clocked) gets(delivered int, want ...string) {
	f.Helper()
	f.shows(fmt.Sprintf("active | %d | 0 |", delivered))
	f.mu.Lock()
	slices.Sort(f.received)
	f.mu.Unlock()
	f.receives(delivered, want...)
}

func (f *clocked) lists(trigger string, rows ...string) {
	f.Helper()
	got := f.do("SHOW HELD OF TRIGGER " + trigger)
	for _, row := range rows {
		if !strings.Contains(got, row) {
			f.Errorf("SHOW HELD lacks %q:\n%s", row, got)
		}
	}
}

func TestGuardsDelayAndCheck(t *testing.T) {
	f := newClocked(t)
	f.do("CREATE TRIGGER t" + f.entered + " WITH (after = 10m, expires = 1h)")
	f.set(20, "stays", "leaves", "returns", "deleted", "anew")
	f.shows("| 5 | after 5 | 0 |")
	f.pass(5 * time.Minute)
	f.set(1, "leaves")
	f.reenter("returns")
	f.do("DELETE CONTACT 'deleted'; DELETE CONTACT 'anew'")
	f.set(20, "anew")
	f.shows("| 3 | after 3 | 4 | overtaken 2, deleted 2")
	f.restart()
	f.pass(5 * time.Minute)
	f.gets(1, "stays:entered")
	f.lists("t", "returns | entered | waiting | after |", "leaves | entered | held back | overtaken |")
	f.do("PAUSE TRIGGER t")
	f.pass(time.Hour)
	f.do("RESUME TRIGGER t")
	f.shows("deleted 2, expires 2")

	f.set(20, "freed")
	f.shows("| 1 | after 1 |")
	f.do("ALTER TRIGGER t UNSET (after, expires)")
	f.gets(2, "freed:entered")
}

func TestGuardsKeepToHours(t *testing.T) {
	f := newClocked(t) // at noon in UTC
	f.do("CREATE ATTRIBUTE tz TEXT; CREATE TRIGGER t" + f.entered + " WITH (hours = '09:00-13:00', zone = tz)")
	f.do("UPSERT CONTACT 'york' SET age = 20, tz = 'America/New_York'; UPSERT CONTACT 'odd' SET age = 20, tz = 'Mars'; UPSERT CONTACT 'none' SET age = 20")
	f.gets(2, "none:entered", "odd:entered")
	f.shows("| 1 | hours 1 |")
	f.pass(time.Hour)
	f.gets(3, "york:entered")
	f.do("RENAME ATTRIBUTE tz TO place")
	f.refuses("DROP ATTRIBUTE place", "sending hours of the trigger")
}

func TestHoursReadEverySpellingOfAZone(t *testing.T) {
	f := newClocked(t) // at noon in UTC
	for i, zone := range []string{"america/new_york", "GMT-4", "Eastern Standard Time", "Mars", "Mars"} {
		f.do(fmt.Sprintf("UPSERT CONTACT 'c%d' SET tz = '%s'", i, zone))
	}
	f.warns("CREATE TRIGGER t"+f.entered+" WITH (hours = '09:00-13:00', zone = tz)", "2 contacts have a value of tz that is no zone")
	f.set(20, "c0", "c1", "c2", "c3")
	f.gets(1, "c3:entered")
	f.shows("| 3 | hours 3 |")
	f.do("UPSERT CONTACT 'later' SET tz = 'Venus'")
	f.warns("SHOW TRIGGERS", "3 contacts have a value of tz that is no zone")
}

func TestAlterationNamesTheGuardsThatItDrops(t *testing.T) {
	f := newClocked(t)
	f.do("CREATE TRIGGER t" + f.entered + " WITH (after = 1d, once = TRUE, rate = 5 PER 1s)")
	f.set(20, "a", "b")
	f.shows("| 2 | after 2 |")
	f.refuses("CREATE OR REPLACE TRIGGER t"+f.entered+" WITH (rate = 9 PER 1s)", "has after = 1d, once = TRUE, which the statement does not repeat")
	f.warns("ALTER TRIGGER t UNSET (after, once) SET (rate = 9 PER 1s)", "no longer has after = 1d, once = TRUE; 2 transitions")
}

func TestMergeCarriesTheMailsOfADroppedTrigger(t *testing.T) {
	f := newClocked(t)
	create := "CREATE TRIGGER t" + f.entered + " WITH (cap = 1 PER 1d)"
	f.do(create)
	f.set(20, "visitor")
	f.gets(1, "visitor:entered")
	f.do("DROP TRIGGER t")
	f.set(1, "visitor", "customer")
	f.do("MERGE CONTACT 'visitor' INTO 'customer'")
	f.do(create)
	f.set(20, "customer")
	f.shows("| 1 | cap 1")
}

func (f *clocked) warns(statement, want string) {
	f.Helper()
	stats, err := f.s.Query(f.Context(), api.Request{Base: "shop", Text: statement}, &answers{})
	if err != nil || !strings.Contains(fmt.Sprint(stats.Warnings), want) {
		f.Errorf("%s: %v and the warnings %v, want %q", statement, err, stats.Warnings, want)
	}
}

func (f *clocked) refuses(statement, why string) {
	f.Helper()
	if _, err := do(f.s, statement); err == nil || !strings.Contains(err.Error(), why) {
		f.Errorf("%s: %v, want %q", statement, err, why)
	}
}

func TestOnceFollowsThePerson(t *testing.T) {
	f := newClocked(t)
	f.do("CREATE TRIGGER t" + f.entered + " WITH (once = TRUE)")
	f.set(20, "visitor", "deleted")
	f.gets(2, "deleted:entered", "visitor:entered")
	f.restart()
	f.reenter("visitor", "deleted")
	f.shows("| 2 | once 2")
	f.do("MERGE CONTACT 'visitor' INTO 'customer'")
	f.shows("| 3 | once 3")
	f.do("DELETE CONTACT 'deleted'")
	f.set(20, "deleted")
	f.gets(3, "deleted:entered")
}

func TestCapSpansTriggersAndOutlastsThem(t *testing.T) {
	f := newClocked(t)
	capped := f.entered + " WITH (cap = 1 PER 7d, channel = mail)"
	f.do("CREATE TRIGGER first" + capped)
	f.set(20, "a")
	f.gets(1, "a:entered")
	f.do("DROP TRIGGER first; CREATE TRIGGER t" + capped)
	f.reenter("a")
	f.shows("| 1 | cap 1")
	f.pass(7 * 24 * time.Hour)
	f.reenter("a")
	f.gets(1, "a:entered")
}

func TestBrakeAndCauses(t *testing.T) {
	f := newClocked(t)
	f.do("CREATE TRIGGER t" + f.post + " WITH (brake = 2 PER 1m, causes = (write))")
	if got := f.do("CREATE OR REPLACE LIVE SEGMENT adult AS age BETWEEN 18 AND 60"); strings.Contains(got, "trigger") {
		t.Errorf("a trigger is said to get what its causes hold back: %s", got)
	}
	f.set(20, "a", "b", "c")
	f.shows("the brake has paused it: more than 2 transitions came within 1m")
	f.shows("| 3 | after 3 | 1 | causes 1")
	f.pass(time.Minute)
	f.do("RESUME TRIGGER t")
	f.gets(3, "a:entered", "b:entered", "c:entered")
	f.pass(time.Second)
	f.set(1, "a", "b", "c")
	f.shows("paused | 3 |")
	f.shows("| 3 | after 3 |")
	f.do("RESUME TRIGGER t FROM NOW")
	f.shows("causes 1, resumed 3")
	f.set(20, "d")
	f.shows("| 1 | after 1 |")
	f.do("RESUME TRIGGER t FROM START")
	f.shows("| 1 | after 1 | 5 | causes 1, resumed 4")
	f.pass(time.Minute)
	f.gets(4, "d:member")
}

func TestReplacementAppliesToWhatWaits(t *testing.T) {
	f := newClocked(t)
	f.do("CREATE TRIGGER t" + f.entered + " WITH (brake = 1 PER 1m)")
	f.set(20, "a", "b")
	f.shows("more than 1 transition came")
	f.shows("| 2 | after 2 |")
	f.do("CREATE OR REPLACE TRIGGER t" + f.entered + " WITH (brake = 1 PER 1m, causes = (time)); RESUME TRIGGER t")
	if got := f.do("SHOW TRIGGERS"); strings.Contains(got, "has paused") {
		t.Errorf("after RESUME:\n%s", got)
	}
	f.shows("| 2 | causes 2")

	f.do("ALTER TRIGGER t UNSET (brake, causes) SET (after = 1m)")
	f.set(20, "c")
	f.shows("| 1 | after 1 |")
	f.do("CREATE OR REPLACE TRIGGER t" + strings.Replace(f.entered, "ENTERED", "LEFT", 1) + " WITH (after = 1m)")
	f.set(1, "a")
	f.pass(time.Minute)
	f.gets(1, "a:left")
}

func TestDeletedContactHasNoFields(t *testing.T) {
	for _, options := range []string{"", ", expires = 1h"} {
		f := newClocked(t)
		f.do("CREATE TRIGGER t" + f.post + " WITH (fields = (score)" + options + "); PAUSE TRIGGER t")
		f.do("UPSERT CONTACT 'a' SET age = 20, score = 5; DELETE CONTACT 'a'; UPSERT CONTACT 'a' SET age = 20, score = 9; RESUME TRIGGER t")
		f.receives(3, `a:entered{"score":null}`, `a:left{"score":null}`, `a:entered{"score":9}`)
	}
}

func TestParkedOfADeletedContactHasNoFields(t *testing.T) {
	f := newClocked(t)
	down := func(string) bool { return true }
	f.busy.Store(&down)
	f.do("CREATE TRIGGER t" + f.entered + " WITH (fields = (score + 1 AS next), expires = 1h, retry = 0s); UPSERT CONTACT 'a' SET age = 20, score = 5")
	f.shows("| 0 | 1 |")
	f.do("PAUSE TRIGGER t; DELETE CONTACT 'a'; UPSERT CONTACT 'a' SET score = 9")
	f.busy.Store(nil)
	f.do("RESEND PARKED OF TRIGGER t")
	f.shows("paused | 1 | 0 |")
	f.do("RESUME TRIGGER t")
	f.receives(1, `a:entered{"next":null}`)
}

func TestMergeAwaitsAnOpenAttempt(t *testing.T) {
	fixture.InVirtualTime(t, func(t *testing.T) {
		f := newClocked(t)
		asked := make(chan struct{})
		signal := sync.OnceFunc(func() { close(asked) })
		slow := func(contact string) bool {
			if contact == "visitor" {
				signal()
				time.Sleep(300 * time.Millisecond) // a merge that does not wait ends meanwhile
			}
			return contact == "visitor"
		}
		f.busy.Store(&slow)
		f.do("CREATE TRIGGER t" + f.entered + " WITH (once = TRUE)")
		f.set(20, "visitor")
		<-asked
		f.do("MERGE CONTACT 'visitor' INTO 'customer'")
		f.gets(1, "customer:entered")
	})
}

func TestErasureEmptiesLedgers(t *testing.T) {
	const id = "to-be-forgotten"
	f := newClocked(t)
	f.do("CREATE TRIGGER t" + f.post + " WITH (after = 1h)")
	f.set(20, id, "other")
	f.reenter(id)
	f.shows("overtaken 2")
	f.do("DELETE CONTACT '" + id + "' NOW")
	if got := f.do("SHOW HELD OF TRIGGER t"); strings.Contains(got, id) || !strings.Contains(got, "other") {
		t.Errorf("after the erasure:\n%s", got)
	}
	if files := found(t, f.cfg.Dir, []byte(id)); len(files) > 0 {
		t.Errorf("%v have the id", files)
	}
	f.restart() // from the images that the erasure wrote
	f.pass(time.Hour)
	f.gets(1, "other:entered")
}

func TestGuardsAreChecked(t *testing.T) {
	f := newClocked(t)
	for options, why := range map[string]string{
		"once = TRUE, every = 1d": "once allows", "every = 1mo": "fixed length", "every = 0s": "every takes a duration from 1ms", "after = 4000d": "after takes",
		"after = 1h, expires = 1h": "would expire", "hours = '9-20'": "two times of day", "hours = '09:00-25:00'": "two times of day",
		"hours = '09:00-09:00'": "never or always", "zone = age, hours = '09:00-10:00'": "cannot hold a zone", "zone = id": "cannot hold a zone",
		"rate = 0 PER 1s": "from 1 to", "cap = 101 PER 1d": "from 1 to 100", "causes = (import)": "no cause import",
	} {
		f.refuses("CREATE TRIGGER t"+f.entered+" WITH ("+options+")", why)
	}
	f.refuses("CREATE TRIGGER t"+f.post+" WITH (once = TRUE)", "sends both")
	const all = "causes = (time), after = 10m, expires = 6h, every = 7d, hours = '22:00-06:00', rate = 5 PER 1s, brake = 9 PER 1m, cap = 3 PER 7d, channel = mail"
	f.do("CREATE TRIGGER t" + f.entered + " WITH (" + all + ")")
	f.shows(all)
}

func TestCheckWaitsForAnOperation(t *testing.T) {
	f := newClocked(t)
	f.do("CREATE TRIGGER t" + f.entered + " WITH (after = 10s)")
	f.set(20, "leaves", "stays")
	const load = 7
	ctx := node.WithOperation(t.Context(), live.Operation{ID: load, Cause: transition.Load})
	for id, age := range map[string]int{"leaves": 1, "stays": 30} {
		if _, err := f.s.Query(ctx, api.Request{Base: "shop", Text: fmt.Sprintf("UPSERT CONTACT '%s' SET age = %d", id, age)}, &answers{}); err != nil {
			t.Fatal(err)
		}
	}
	f.pass(10 * time.Second)
	f.shows("| 2 | operation 2 |")
	sch, _ := f.node.Schema("shop")
	if _, err := f.node.EndOperation(t.Context(), sch, load); err != nil {
		t.Fatal(err)
	}
	f.pass(time.Second)
	f.gets(1, "stays:entered")
}

func TestGuardsAreInABackup(t *testing.T) {
	f := newClocked(t)
	f.do("CREATE TRIGGER t" + f.entered + " WITH (after = 1m, once = TRUE)")
	f.set(20, "mailed")
	f.pass(time.Minute)
	f.gets(1, "mailed:entered")
	f.set(20, "waits")
	f.shows("| 1 | after 1 |")
	f.cfg.Dir = filepath.Join(t.TempDir(), "copy")
	if err := f.s.Backup(t.Context(), f.cfg.Dir); err != nil {
		t.Fatal(err)
	}
	f.restart()
	f.do("RESUME TRIGGER t")
	f.reenter("mailed")
	f.pass(time.Minute)
	f.shows("once 1")
	f.gets(2, "waits:entered")
}

func TestZoneUnderAMask(t *testing.T) {
	root := openService(t)
	const create = "CREATE OR REPLACE TRIGGER t ON SEGMENT big POST 'https://example.test/' WITH (hours = '09:00-20:00', zone = mail)"
	converse(t, root, watchable+"\nCREATE ATTRIBUTE mail TEXT\n"+create+"\nPAUSE TRIGGER t\nALTER ATTRIBUTE mail PERSONAL")
	s := withToken(t, root, "w ROLES export, define ON shop")
	for _, statement := range []string{strings.Replace(create, " t ", " other ", 1), "SHOW HELD OF TRIGGER t"} {
		_, err := do(s, statement)
		wantCode(t, err, diag.Forbidden)
	}
}
