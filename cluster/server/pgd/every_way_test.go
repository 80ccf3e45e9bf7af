package pgd

import (
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/replay"
	"github.com/musterdb/muster/engine/enginetest/oracle/random"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/testseed"
)

// The base's zone and the connection's. The second pair has a connection in another zone than its base.
var comparedZones = [][2]string{{"Europe/Berlin", "Europe/Berlin"}, {"Asia/Tokyo", "America/New_York"}, {"UTC", "UTC"}}

// shopClock is after all events of a shop. A server does not believe a clock before 2026.
var shopClock = time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC).UnixMilli()

// fullRun is the number of statements from which every fast path must have been reached.
const fullRun = 10_000

// A statement has one answer, whichever way it runs. With -postgresql, that is also PostgreSQL's.
func TestEveryWayHasOneAnswer(t *testing.T) {
	testseed.SkipIfQuick(t)
	seed := testseed.Draw(t)
	defer debug.SetGCPercent(debug.SetGCPercent(800)) // the heap is tiny
	counts := newTally()
	count := *statementCount
	zones := comparedZones
	if testing.Short() {
		count = 100
		zones = zones[seed%3:][:1]
	}
	postgres := ""
	if *postgresPrograms != "" {
		postgres = startPostgres(t)
	}
	for i, zone := range zones {
		t.Run(fmt.Sprint("SQL ", i), func(t *testing.T) { checkSQL(t, counts, seed+uint64(i), zone, postgres, 1+count/len(zones)) })
	}
	t.Run("quotients", func(t *testing.T) { checkQuotients(t, counts, seed, 20+count/10) })
	t.Run("conditions", func(t *testing.T) { checkShopConditions(t, counts, seed, 10+count/40) })
	t.Run("keys", func(t *testing.T) { checkKeys(t, counts, seed, 20+count/10) })
	if !testing.Short() {
		t.Run("large shop", func(t *testing.T) { checkLargeShop(t, counts, seed, count/50) })
	}
	bases := 1 + count/4000
	for i := range bases {
		t.Run(fmt.Sprint("whole language ", i), func(t *testing.T) { checkWholeLanguage(t, counts, seed+uint64(i), count/10/bases) })
	}
	counts.report(t, count >= fullRun)
}

func TestTiesUnderTimeDescKeepTheirReleasedAnswers(t *testing.T) {
	testseed.SkipIfQuick(t)
	w, _ := startShops(t, newTally(), recordedSeed, recordedZone)
	w.everywhere("INSERT INTO buy (contact, time, amount) VALUES ('x', '2025-01-01', 1), ('x', '2025-01-01', 1), ('x', '2025-01-01', 2)")
	const ranked = "SELECT amount FROM (SELECT amount, row_number() OVER (PARTITION BY contact ORDER BY time DESC) AS r FROM buy WHERE contact = 'x') t WHERE "
	for filter, want := range map[string]string{"r = 1": "|2", "r <= 2": "|1|1"} {
		for _, d := range w.deployments {
			if got := strings.Join(w.must(d, ranked+filter).rows, ""); got != want {
				t.Errorf("%s, %s: got %s, want %s", filter, d.name, got, want)
			}
		}
	}
}

// report fails if so many runs were excused that the others show too little.
func (c *tally) report(t *testing.T, isFull bool) {
	t.Logf("%d statements in %d runs; answered by dialect: %v", c.statements, c.runs, c.answered)
	t.Logf("%d conditions, in %d live segments", c.conditions, c.liveSegments)
	t.Logf("%d runs differ by the error of a value that may be skipped", c.skippedValues)
	t.Logf("statements that were compared with a rewriting: %v", c.rewritten)
	if c.answered[ast.Muster]+c.answered[ast.PostgreSQL] < c.statements*3/4 || c.liveSegments < c.conditions || c.skippedValues > 50+c.runs/200 {
		t.Error("too few answers were compared")
	}
	for _, budget := range budgets {
		t.Logf("memory %d MB: %d of %d runs end with LIMIT", budget, c.limited[budget], c.budgeted[budget])
		if c.limited[budget] > 20+c.budgeted[budget]/10 {
			t.Error("that is more than a tenth")
		}
	}
	t.Logf("statements that were compared with and without each fast path: %v", c.switched)
	for _, p := range fastpath.All {
		if isFull && c.switched[p] == 0 {
			t.Errorf("no statement took the fast path %q", p)
		}
	}
}

// startShops returns the ways of a small shop, and a connection to each deployment.
func startShops(t *testing.T, counts *tally, seed uint64, zone string) (*ways, []*pgx.Conn) {
	var conns []*pgx.Conn
	w := startWays(t, counts, seed, shopClock, func(d *deployment) {
		conn := emptyShopOf(t, Config{}, d.service, fmt.Sprintf("spread = %d, timezone = '%s'", d.spread, zone)).inDialect(t, "")
		load(t, conn, seed)
		execAll(t, conn, simultaneousEvents(seed)...)
		conns = append(conns, conn)
	})
	return w, conns
}

func (w *ways) everywhere(texts ...string) {
	for _, d := range w.deployments {
		for _, text := range texts {
			w.must(d, text)
		}
	}
}

// checkSQL runs random SQL in both dialects. postgres is the address of PostgreSQL, or empty.
func checkSQL(t *testing.T, counts *tally, seed uint64, zones [2]string, postgres string, count int) {
	w, ours := startShops(t, counts, seed, zones[0])
	if zones[1] != zones[0] {
		w.zone = zoneNamed(zones[1])
	}
	for _, conn := range ours {
		execAll(t, conn, "SET TIME ZONE '"+zones[1]+"'")
	}
	c := newComparison(t, seed)
	var theirs *pgx.Conn
	if postgres != "" {
		theirs = loadedPostgres(t, postgres, zones[1], seed)
		execAll(t, theirs, simultaneousEvents(seed)...)
	}
	forms := slices.Concat(sqlForms, thresholdForms)
	for i := range count {
		kind, text := randomOf(c.random, forms)
		w.checkForm(text, i%2 == 0)
		if theirs != nil {
			c.compare(zones[1], ours[i%len(ours)], theirs, kind, text)
		}
	}
	if theirs != nil {
		c.report(95)
	}
}

// checkForm runs a text in Muster's dialect if that is preferred and accepts it, and otherwise in PostgreSQL's.
func (w *ways) checkForm(text string, preferMuster bool) {
	implicit, explicit := tieBreakers(text)
	dialect := ast.PostgreSQL
	if preferMuster && !w.run(w.usual(), queryCase{text: implicit}).isRefused() {
		dialect = ast.Muster
	}
	got := w.check(queryCase{text: implicit, dialect: dialect, nestedAs: whenNested(text)})
	w.checkRewritings(queryCase{text: explicit, dialect: dialect}, got)
	if implicit != explicit {
		w.sameRows(implicit, explicit, got, w.run(w.usual(), queryCase{text: explicit, dialect: dialect}))
	}
	if strings.Contains(text, wideFactor) && got.err != nil {
		w.Errorf("statement %d, in the dialect %v, needs less than 128 bits: %s\n%v", w.statements, dialect, text, got)
	}
}

func checkShopConditions(t *testing.T, counts *tally, seed uint64, count int) {
	w, _ := startShops(t, counts, seed, recordedZone)
	w.everywhere(shopDefinitions...)
	w.everywhere(markAttribute)
	r := rand.New(rand.NewPCG(seed, 1))
	for range count {
		_, condition := randomOf(r, conditionForms)
		if err := w.checkCondition(condition, oneOf(r, []string{"buy", "visit"})); err != nil {
			t.Errorf("%s\n%v", condition, err)
		}
	}
}

// checkLargeShop reaches the fast paths that need many rows or a large dictionary.
func checkLargeShop(t *testing.T, counts *tally, seed uint64, count int) {
	w, _ := startShops(t, counts, seed, recordedZone)
	w.everywhere(shopGrowth...)
	r := rand.New(rand.NewPCG(seed, 1))
	for i := range count {
		_, text := randomOf(r, largeForms)
		w.checkForm(text, i%2 == 0)
	}
}

// checkKeys groups and joins by ids other than the contact. Writes between the statements make more of them shared among shards.
func checkKeys(t *testing.T, counts *tally, seed uint64, count int) {
	w, _ := startShops(t, counts, seed, recordedZone)
	w.everywhere(shopSessions...)
	r := rand.New(rand.NewPCG(seed, 1))
	before := counts.switched[fastpath.PartitionByKey]
	for i := range count {
		if i%8 == 7 {
			w.everywhere(sessionWrites(r, i/8)...)
		}
		_, text := randomOf(r, keyForms)
		w.checkForm(text, i%2 == 0)
	}
	if byKey := counts.switched[fastpath.PartitionByKey] - before; byKey < count/3 {
		t.Errorf("only %d of %d statements were partitioned by a key", byKey, count)
	}
}

// checkWholeLanguage takes the base, the statements and the conditions with which the engine is held against the oracle.
func checkWholeLanguage(t *testing.T, counts *tally, seed uint64, count int) {
	run := random.Whole(seed, 16)
	run.AddValues()
	// A live segment that calculates with the current time is exact only at whole minutes.
	clock := time.UnixMilli(max(run.Clock(), shopClock)).Truncate(time.Minute).UnixMilli()
	w := startWays(t, counts, seed, clock, func(d *deployment) {
		writer := &replay.Writer{Base: "shop", Spread: d.spread, Run: func(text string, params replay.Params, _ int64) {
			d.service.Local().Query(t.Context(), api.Request{Base: "shop", Text: text, Params: params}, &outcome{}) // some writes are meant to be refused
		}}
		for _, op := range run.Ops {
			op.Apply(writer)
		}
	})
	for range count {
		text := run.Statement()
		tree, _ := parse.Statement(text)
		query, isSelect := tree.(*ast.Select)
		unordered := isSelect && len(query.Order)+len(query.Group) == 0
		if !unordered || query.Limit == nil {
			w.check(queryCase{text: text, unordered: unordered})
		}
	}
	w.everywhere(markAttribute)
	for i := range count / 3 {
		w.checkCondition(run.Condition(1+i%3), "open") // a few are refused
	}
}

// markAttribute is what the UPDATEs of checkCondition write.
const markAttribute = "CREATE ATTRIBUTE mark INT"

// conditionPlaces select the contacts that match a condition, in ways that cannot become a statement over one table.
var conditionPlaces = []string{
	"SELECT DISTINCT c.id FROM contacts c FULL JOIN {event} j ON j.contact = c.id WHERE {condition} ORDER BY 1",
	"SELECT c.id FROM contacts c LEFT JOIN {event} j ON j.contact = c.id " +
		"LEFT JOIN (SELECT contact AS whom FROM {event}) k ON k.whom = c.id WHERE ({condition}) OR j.contact <> k.whom GROUP BY 1 ORDER BY 1",
	"SELECT id FROM (SELECT id, ({condition}) AS holds, lag(id) OVER (ORDER BY id) AS earlier FROM contacts) t " +
		"WHERE holds OR earlier = id ORDER BY 1",
}

// checkCondition compares the contacts that a condition selects wherever it stands. It returns the error of a condition that cannot run.
func (w *ways) checkCondition(condition, event string) error {
	alone := "SELECT id FROM contacts WHERE " + condition + " ORDER BY id"
	want := w.run(w.usual(), queryCase{text: alone})
	if want.err != nil {
		return want.err
	}
	w.conditions++
	count := &outcome{rows: []string{fmt.Sprint("|", len(want.rows))}}
	w.sameRows(alone, "COUNT", count, w.check(queryCase{text: "COUNT " + condition}))

	// The places share their fast paths, so one of them runs in every way.
	thorough := oneOf(w.random, conditionPlaces)
	for _, place := range conditionPlaces {
		s := queryCase{text: strings.NewReplacer("{condition}", condition, "{event}", event).Replace(place)}
		if place == thorough {
			w.check(s)
		}
		w.sameRows(alone, place, want, w.run(w.anywhere(), s))
	}
	for _, returning := range []string{"", " RETURNING id"} {
		got := w.updated(condition + returning)
		if got.err == nil || !strings.Contains(got.err.Error(), "regexp_replace must say which matches") { // only a write needs its flags
			w.sameRows(alone, "UPDATE"+returning, want, got)
		}
	}
	// A contact for which a term fails is undecided in a live segment. The general path skips the fewest of them.
	if w.run(w.usual().without(fastpath.All...), queryCase{text: alone}).err == nil {
		w.checkLiveSegment(condition, want)
	}
	return nil
}

// updated returns the contacts that an UPDATE changes.
func (w *ways) updated(where string) *outcome {
	how := w.anywhere()
	mark := fmt.Sprint("mark = ", w.runs)
	if got := w.run(how, queryCase{text: "UPDATE contacts SET " + mark + " WHERE " + where}); got.err != nil {
		return got
	}
	return w.must(how.deployment, "SELECT id FROM contacts WHERE "+mark+" ORDER BY id")
}

// checkLiveSegment compares the contacts that enter a live segment, since IN SEGMENT would only run the condition as a query. They enter
// either by a new definition, which is evaluated for all contacts at once, or by a write, which is evaluated incrementally.
func (w *ways) checkLiveSegment(condition string, want *outcome) {
	how := w.anywhere()
	mark := fmt.Sprint("mark = ", w.runs)
	for _, steps := range [][2]string{
		{mark, "CREATE OR REPLACE LIVE SEGMENT marked AS " + condition},
		{mark + " AND (" + condition + ")", "UPDATE contacts SET " + mark + " WHERE TRUE"},
	} {
		w.must(how.deployment, "CREATE LIVE SEGMENT marked AS "+steps[0])
		w.must(how.deployment, steps[1])
		// With a rank, the transitions of a write wait for the next refresh.
		if !w.holdsBack(how.deployment) {
			w.sameRows(condition, "a live segment after "+steps[1], want, w.must(how.deployment, "SELECT id FROM contacts WHERE ENTERED SEGMENT marked WITHIN 1h ORDER BY id"))
			w.liveSegments++
		}
		w.must(how.deployment, "DROP SEGMENT marked")
	}
}

func (w *ways) holdsBack(d *deployment) bool {
	shown := w.must(d, "SHOW SEGMENTS")
	row := slices.IndexFunc(shown.rows, func(row string) bool { return strings.HasPrefix(row, "|marked|") })
	column := slices.Index(shown.columns, "held_back")
	return strings.Split(shown.rows[row], "|")[1+column] != "0"
}
