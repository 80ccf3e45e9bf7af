package enginetest_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/enginetest"
	"github.com/musterdb/muster/engine/enginetest/oracle"
	"github.com/musterdb/muster/engine/enginetest/oracle/script"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
	"github.com/musterdb/muster/storage/testtext"
)

const speculationContacts = 400

// newVisits returns a world with so many sessions of a few visits. Most pages are rare, and the frequent ones are in all shards.
func newVisits(t *testing.T, spread, sessions int) *textWorld {
	w := &textWorld{t: t, rng: rand.New(rand.NewPCG(testseed.Draw(t), 0)), oracle: &script.Oracle{}, base: enginetest.New(spread, 1000), now: 1_800_000_000_000}
	t.Cleanup(w.base.Close)
	w.base.Final = true
	sch := schema.New(1, "shop", schema.BaseOptions{})
	text, integer := schema.Type{Kind: schema.KindText}, schema.Type{Kind: schema.KindInt}
	sch.Events = []schema.EventType{{ID: 1, Name: "visit", Props: []schema.Property{
		{ID: schema.FirstPropID, Name: "sid", Type: text}, {ID: schema.FirstPropID + 1, Name: "page", Type: text},
		{ID: schema.FirstPropID + 2, Name: "n", Type: integer},
	}}}
	sch.NextEvent, sch.NextProp = 2, schema.FirstPropID+3
	w.both(func(target oracle.Target) error { return target.SetSchema(sch) })
	ids := testtext.Named([]string{"uuid", "base 64", "mixed"}[w.rng.IntN(3)])
	for session := range sessions {
		page := func() string { return fmt.Sprint("/p/", w.rng.IntN(1300)) }
		w.visit(session%speculationContacts, ids.Text(session), page(), 1+w.rng.Int64N(9))
		for w.rng.IntN(2) == 0 {
			w.visit(session%speculationContacts, ids.Text(session), fmt.Sprint("/p/", int(math.Pow(3000, w.rng.Float64()))), w.rng.Int64N(12)-2)
		}
	}
	return w
}

// visit adds an event. An empty session is null, and now and then any property is.
func (w *textWorld) visit(contact int, session, page string, n int64) {
	props := map[schema.PropID]schema.Value{
		schema.FirstPropID: {Kind: schema.KindText, S: session}, schema.FirstPropID + 1: {Kind: schema.KindText, S: page},
		schema.FirstPropID + 2: {Kind: schema.KindInt, I: n},
	}
	if session == "" {
		delete(props, schema.FirstPropID)
	}
	if w.rng.IntN(400) == 0 {
		delete(props, schema.FirstPropID+schema.PropID(w.rng.IntN(3)))
	}
	ev := oracle.Event{Type: "visit", Contact: fmt.Sprint("c", contact), TimeMS: w.now - w.rng.Int64N(20*86_400_000), Props: props}
	w.both(func(target oracle.Target) error { return target.Track(ev, w.now) })
}

func (w *textWorld) judge(statements ...string) {
	w.t.Helper()
	for _, statement := range statements {
		got, err := w.base.Eval(statement, w.now)
		if verdict, err := enginetest.Judge(w.oracle, statement, w.now, got, err); verdict != enginetest.Same {
			w.t.Errorf("%s: verdict %d, %v", statement, verdict, err)
		}
	}
}

// groupsMade returns how many groups the table of a statement has.
func (w *textWorld) groupsMade(statement string) int {
	stmt, err := parse.Statement(statement)
	if err != nil {
		w.t.Fatal(err)
	}
	q, err := bind.Query(stmt, w.base.Schema(), bind.Options{Clock: w.now})
	if err != nil {
		w.t.Fatal(err)
	}
	pool := engine.NewPool(2)
	defer pool.Close()
	table, err := engine.FinalGroupTable(w.t.Context(), pool, w.base.Shards(), q, w.base.Schema())
	if err != nil {
		w.t.Fatal(err)
	}
	return table.Len()
}

// TestSpeculation holds the shortcuts of large dictionaries to the oracle, on data that suits them and on data made to mislead them.
func TestSpeculation(t *testing.T) {
	testseed.SkipIfQuick(t)
	for spread, sessions := range map[int]int{1: 4500, 4: 6000} {
		w := newVisits(t, spread, sessions)
		const (
			topPages    = "SELECT page, count(*) FROM visit GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 5"
			topSessions = "SELECT sid, count(*) FROM visit GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 5"
			longOnes    = "SELECT sid, count(*), max(page) FROM visit GROUP BY 1 HAVING count(*) > 7"
			pagesBySum  = "SELECT page, sum(n * 2), count(DISTINCT sid), avg(n) FROM visit GROUP BY 1 ORDER BY 2 DESC LIMIT 4"
			topPrefixes = "SELECT substr(sid, 1, 3), count(*) FROM visit GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 3"
			byDay       = "SELECT day(time), count(DISTINCT sid), count(*) FROM visit GROUP BY 1"
		)
		w.judge(topPages, topSessions, longOnes, pagesBySum, topPrefixes, byDay,
			"SELECT page, n, count(DISTINCT contact) AS c FROM visit WHERE n > 1 GROUP BY 1, 2 ORDER BY c DESC LIMIT 3 OFFSET 2",
			"SELECT page, count(DISTINCT sid) FROM visit WHERE time WITHIN 3h GROUP BY 1 ORDER BY 2 DESC LIMIT 3",
			"SELECT sid, sum(n) FROM visit WHERE time WITHIN 1d GROUP BY 1 ORDER BY 2 DESC LIMIT 900")
		for _, statement := range []string{topPages, topSessions, longOnes, pagesBySum} {
			if made := w.groupsMade(statement); made > sessions/7 {
				t.Errorf("%d shards: %d groups are made of %s", spread, made, statement)
			}
		}
		// A function of a smaller dictionary is computed for each of its codes.
		if made := w.groupsMade("SELECT upper(sid), count(*) FROM visit GROUP BY 1 ORDER BY 2 DESC LIMIT 3"); spread == 1 && made > sessions/7 {
			t.Errorf("%d groups are made of a function", made)
		}

		// A session and a page that are light in each shard, and heavy in all together.
		for contact := range 16 {
			w.visit(contact, "kiosk", "/p/1", 1)
			w.visit(contact, fmt.Sprint("shared ", contact/2), "/p/2", 1)
		}
		// A light session that a function puts into the heavy group of null.
		for contact := range 40 {
			w.visit(contact, "", "/p/3", 1)
		}
		w.visit(0, "unknown", "/p/3", 1)
		// A page that is heavy in one shard, and light in the others.
		for i := range 300 {
			w.visit(7, "robot", "/p/1200", 1+int64(i%2))
		}
		w.judge(topPages, topSessions, longOnes, pagesBySum, topPrefixes, byDay, "SELECT count(DISTINCT sid) FROM visit",
			"SELECT coalesce(sid, 'unknown'), count(*) FROM visit GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 3",
			"SELECT sid, count(*) FROM visit GROUP BY 1 HAVING sum(n / 3) > 14")

		// The heaviest pages have no large sums, and a light one has a row that fails.
		for page := range 40 {
			w.visit(page, "refunds", fmt.Sprint("/refunded/", page), 90_000)
			w.visit(page, "refunds", fmt.Sprint("/refunded/", page), -90_000)
			w.visit(page, "overflows", fmt.Sprint("/failing/", page), math.MinInt64/4)
		}
		w.judge("SELECT page, sum(n) FROM visit WHERE n > -100000 GROUP BY 1 ORDER BY 2 DESC LIMIT 4")
		_, err := w.base.Eval("SELECT page, count(*), max(n * n * n) FROM visit GROUP BY 1 ORDER BY 2 DESC LIMIT 2", w.now)
		if enginetest.CodeOf(err) != diag.Overflow {
			t.Errorf("%d shards: a row outside the answer overflows, and the error is %v", spread, err)
		}
	}
}

// TestSpeculationOfPages has a few pages that stand far out among many URLs, which are packed.
func TestSpeculationOfPages(t *testing.T) {
	testseed.SkipIfQuick(t)
	const visits = 24_000
	w := newVisits(t, 4, 0)
	for i := range visits {
		page := fmt.Sprintf("https://shop.example/größe/%d", int(math.Pow(1e6, math.Pow(w.rng.Float64(), 1.5))))
		w.visit(i%speculationContacts, "s", page+[]string{"", "?", fmt.Sprintf("?click=%x", w.rng.Uint64())}[min(w.rng.IntN(9), 2)], w.rng.Int64N(12)-2)
	}
	statements := []string{
		"SELECT split_part(page, '?', 1), count(*) FROM visit GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 3",
		"SELECT split(page, '?', 1), sum(n), min(page) FROM visit WHERE time WITHIN 15d GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 2",
		"SELECT split_part(page, '?', 1), count(*) FROM visit GROUP BY 1 HAVING count(*) > 300",
	}
	w.judge(append(statements, "SELECT split(page, '?', 2), count(*) FROM visit GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 2")...)
	for _, statement := range statements {
		if made := w.groupsMade(statement); made > 100 {
			t.Errorf("%d groups are made of %s", made, statement)
		}
	}
}

// TestFilteredCounts has conditions of one column, which are unknown for some rows, beside counts that only look like these.
func TestFilteredCounts(t *testing.T) {
	w := newVisits(t, 4, 1500)
	const counts = "count(*) FILTER (WHERE n >= 5), count(*) FILTER (WHERE NOT n = 3), count(*) FILTER (WHERE page STARTS WITH '/p/1'), " +
		"count(*) FILTER (WHERE sid IS NULL), count(sid) FILTER (WHERE n > 2), count(CASE WHEN n > 2 THEN 1 ELSE 0 END), " +
		"sum(CASE WHEN n > 2 THEN 2 END), count(*) FILTER (WHERE n > length(page))"
	w.judge("SELECT "+counts+" FROM visit",
		"SELECT n, "+counts+" FROM visit WHERE time WITHIN 9d GROUP BY 1",
		"SELECT day(time), n > 4, "+counts+", count(DISTINCT sid) FROM visit WHERE page <> '/p/2' GROUP BY 1, 2")
}

// TestSpeculationSkipsBlocks has sessions that follow each other in time, so that most blocks have none of the long ones.
func TestSpeculationSkipsBlocks(t *testing.T) {
	const sessions = 6000
	w := newVisits(t, 4, 0)
	for session := range sessions {
		visits := 1 + w.rng.IntN(3)
		if w.rng.IntN(300) == 0 {
			visits += 10 + w.rng.IntN(40)
		}
		props := map[schema.PropID]schema.Value{
			schema.FirstPropID:     {Kind: schema.KindText, S: testtext.Named("uuid").Text(session)},
			schema.FirstPropID + 2: {Kind: schema.KindInt, I: 1 + w.rng.Int64N(3)},
		}
		for i := range visits {
			at := w.now - int64(sessions+50-session-i)*900_000
			ev := oracle.Event{Type: "visit", Contact: fmt.Sprint("c", session%speculationContacts), TimeMS: at, Props: props}
			w.both(func(target oracle.Target) error { return target.Track(ev, w.now) })
		}
	}
	w.judge("SELECT sid, count(*) FROM visit GROUP BY 1 HAVING count(*) > 9",
		"SELECT sid, sum(n) FROM visit GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 8")
}
