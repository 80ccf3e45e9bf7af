package readtest

import (
	"database/sql"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/engine/enginetest/oracle/twin"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/testseed"
)

// Every step of a model has the same columns: c is a contact or null, k a text, and n and t are integers.
var firstSteps = []string{
	"SELECT contact AS c, sku AS k, n, t FROM buy",
	"SELECT contact AS c, basket AS k, n, t FROM buy",
	"SELECT contact AS c, sku AS k, n, t FROM visit",
	"SELECT contact AS c, basket AS k, n, t FROM visit",
	"SELECT id AS c, likes AS k, age AS n, age * 20 AS t FROM contacts",
}

// furtherSteps read the earlier steps $A and $B. Of {x|y} one is chosen. No row depends on how ties are broken.
var furtherSteps = []string{
	"SELECT * FROM $A WHERE {n > 3|t < 100|k IS NULL|n <> 1 OR c IS NULL|c = 'c7'|t < 0}",
	"SELECT {c|CASE WHEN n > 2 THEN c END}, {k|upper(k)|coalesce(k, c)}, {n|-n|n + 1000000}, t FROM $A",
	"SELECT * FROM $A {UNION ALL|UNION|EXCEPT|INTERSECT} SELECT {*|c, k, 1, t} FROM $B",
	"SELECT DISTINCT c, {k|'x'}, n, {t|0} FROM $A",
	"SELECT * FROM $A ORDER BY t {ASC|DESC} NULLS LAST, c NULLS LAST, k NULLS FIRST, n NULLS LAST LIMIT {3|500} OFFSET {0|2}",
	"SELECT c, min(k), $TOTAL, max(t) FROM $A b GROUP BY {c|c, k|c, n|c, k, n} {|HAVING count(*) > 1}",
	"SELECT max(c), min(k), $TOTAL, min(t) FROM $A b {|GROUP BY k|GROUP BY n|GROUP BY k, n}",
	"SELECT c, k, {rank()|sum(count(*))} OVER ({|PARTITION BY c|PARTITION BY k} ORDER BY count(*)), max(t) FROM $A GROUP BY c, k",
	"SELECT c, k, {rank()|dense_rank()|sum(n)|count(k)|max(n)} OVER ($PARTITION {|ORDER BY t NULLS LAST|ORDER BY k DESC NULLS LAST}), t FROM $A",
	"SELECT c, k, {row_number()|ntile(3)|lag(n)|lead(t, 2, -1)} OVER ($PARTITION $ORDER), t FROM $A b",
	"SELECT * FROM (SELECT c, k, count(*) OVER ($PARTITION), sum(t) OVER ($PARTITION) FROM $A) w WHERE {c < 'c2'|k > 'p2'}",
	"SELECT c, {lag(k)|first_value(k)|min(k)} OVER ($PARTITION $ORDER), n, t FROM $A b",
	"SELECT c, k, {sum|min|count|first_value}(n) OVER ($PARTITION $ORDER ROWS BETWEEN 2 PRECEDING AND {CURRENT ROW|1 FOLLOWING}), t FROM $A b",
	"SELECT {a.c|b.c|coalesce(a.c, b.c)}, {a|b}.k, a.n, b.t FROM $A a {|LEFT|RIGHT|FULL} JOIN $B b ON $KEYS $BOUNDS $WHERE",
	"SELECT a.c, max(b.k), $TOTAL, a.t FROM $A a {|LEFT|RIGHT} JOIN $B b ON $KEYS $BOUNDS GROUP BY a.c, a.t",
	"SELECT a.c, b.k, a.n, b.t FROM $A a JOIN $B b ON (a.c = b.c AND a.k = b.k) OR (b.c = a.c {|AND a.t = b.t})",
	"SELECT c, {p.sku|p.category}, p.price, t FROM $A a {|LEFT|RIGHT} JOIN products p ON p.sku = a.k {|AND p.price > 2|WHERE p.category IS NULL}",
	"SELECT * FROM $A a WHERE {|n = 1 OR} {|NOT} EXISTS (SELECT 1 FROM $B b WHERE $KEYS $BOUNDS)",
	"SELECT * FROM $A WHERE c {|NOT} IN (SELECT c FROM $B WHERE t < {0|10})",
	"SELECT * FROM $A WHERE k {|NOT} IN (SELECT k FROM $B WHERE t < {0|100} {|AND k IS NOT NULL})",
	"SELECT c, k, (SELECT $TOTAL {|+ a.n} FROM $B b WHERE $KEYS $BOUNDS), t FROM $A a",
	"SELECT * FROM $A a WHERE n < (SELECT $TOTAL FROM $B b {|WHERE $KEYS $BOUNDS})",
	"SELECT c, (SELECT {b.k|coalesce(b.k, 'none')} FROM $B b WHERE $KEYS $BOUNDS $ORDER LIMIT 1), n, t FROM $A a",
	"SELECT c, (SELECT likes FROM contacts WHERE id = a.c), (SELECT price FROM products WHERE sku = a.k), t FROM $A a",
}

var stepParts = strings.NewReplacer(
	"$TOTAL", "{count(*)|count(b.k)|sum(b.n)|sum(coalesce(b.n, 1))|max(b.n)|count(DISTINCT b.k)|count(DISTINCT b.c)|count(DISTINCT b.n)}",
	"$PARTITION", "{PARTITION BY c|PARTITION BY c|PARTITION BY c, k|PARTITION BY k|}",
	"$ORDER", "ORDER BY b.t {ASC|DESC} NULLS LAST, b.k NULLS LAST, b.n NULLS FIRST, b.c NULLS LAST",
	"$WHERE", "{|||WHERE b.n > 2|WHERE a.k IS NOT NULL|WHERE b.k IS NULL|WHERE a.n = 3|WHERE b.c = 'c7'}",
	"$KEYS", "{b.c = a.c|b.c = a.c|b.c = a.c AND b.k = a.k|a.c = b.c AND b.n = a.n|b.k = a.k AND b.n = a.n|b.k = a.k}",
	"$BOUNDS", "{||AND b.t < a.t|AND b.t BETWEEN a.t AND a.t + 40|AND a.t < b.t AND b.n <= a.n|AND b.t >= a.t AND b.k <> a.k}",
)

var choice = regexp.MustCompile(`\{[^{}]*\}`)

func choose(r *rand.Rand, text string) string {
	for choice.MatchString(text) {
		text = choice.ReplaceAllStringFunc(text, func(all string) string {
			options := strings.Split(all[1:len(all)-1], "|")
			return options[r.IntN(len(options))]
		})
	}
	return text
}

// randomLines returns events whose baskets come in runs and are nearly always of one contact, as in a shop.
func randomLines(r *rand.Rand, contacts, count int) (lines [][]string) {
	orNull := func(value string) string {
		if r.IntN(12) == 0 {
			return ""
		}
		return value
	}
	for len(lines) < count {
		basket, at := r.IntN(2*count), r.IntN(1000)
		contact := (basket + r.IntN(20)/19) % contacts
		for range 1 + r.IntN(3) {
			lines = append(lines, []string{
				fmt.Sprint("c", contact), orNull(fmt.Sprint("b", basket)), orNull(fmt.Sprint("p", r.IntN(60))),
				orNull(fmt.Sprint(r.IntN(8))), orNull(fmt.Sprint(at)), "2026-03-01T10:00:00Z",
			})
		}
	}
	return lines
}

const lineColumns = "contact,basket,sku,n,t,time"

func askSession(t *testing.T, s *api.Session, text string) *result {
	r := &result{}
	_, r.err = s.Query(t.Context(), api.Request{Base: "shop", Text: text}, r)
	return r
}

func mustAsk(t *testing.T, s *api.Session, text string) string {
	t.Helper()
	r := askSession(t, s, text)
	if r.err != nil {
		t.Fatalf("%s: %v", text, r.err)
	}
	return r.String()
}

func createLinesShop(t *testing.T, s *api.Session, spread int) {
	mustAsk(t, s, fmt.Sprintf("CREATE BASE shop WITH (spread = %d)", spread))
	mustAsk(t, s, "CREATE ATTRIBUTE likes TEXT")
	mustAsk(t, s, "CREATE ATTRIBUTE age INT")
	mustAsk(t, s, "CREATE EVENT buy (basket TEXT, sku TEXT, n INT, t INT)")
	mustAsk(t, s, "CREATE EVENT visit (basket TEXT, sku TEXT, n INT, t INT)")
	mustAsk(t, s, "CREATE LOOKUP products (category TEXT, price INT) KEY sku")
}

func loadRows(t *testing.T, s *api.Session, table, header string, rows [][]string) {
	t.Helper()
	lines := []string{header}
	for _, row := range rows {
		lines = append(lines, strings.Join(row, ","))
	}
	body := strings.NewReader(strings.Join(lines, "\n"))
	request := intake.Request{
		Base: "shop", Target: table, Event: header == lineColumns, Lookup: table == "products", Body: body, Options: tabular.Options{Format: tabular.CSV},
	}
	if _, err := s.Ingest(t.Context(), request); err != nil {
		t.Fatal(err)
	}
}

func withMemory(t *testing.T, s *api.Session, memory string) *api.Session {
	return withToken(t, s, "small ROLES export ON shop WITH (memory = "+memory+")")
}

func withToken(t *testing.T, s *api.Session, definition string) *api.Session {
	_, secret, _ := strings.Cut(mustAsk(t, s, "CREATE TOKEN "+definition), "now: ")
	caller, err := s.Login(t.Context(), auth.Credentials{Token: secret}, "127.0.0.1:1")
	if err != nil {
		t.Fatal(err)
	}
	return caller
}

// fillAlike gives SQLite and some bases the same random rows.
func fillAlike(t *testing.T, r *rand.Rand, bases ...*api.Session) *sql.DB {
	const contacts = 400
	var people, products [][]string
	for i := range contacts + 20 {
		people = append(people, []string{fmt.Sprint("c", i), choose(r, "{|p1|p2|p59}"), fmt.Sprint(r.IntN(50))})
	}
	for i := 10; i < 70; i++ {
		products = append(products, []string{fmt.Sprint("p", i), choose(r, "{|p1|tea|jam}"), choose(r, "{|1|3|5}")})
	}
	const ofLines = "(contact TEXT, basket TEXT, sku TEXT, n INT, t INT, time TEXT)"
	statements := []string{
		"CREATE TABLE contacts (id TEXT PRIMARY KEY, likes TEXT, age INT)", "CREATE TABLE products (sku TEXT PRIMARY KEY, category TEXT, price INT)",
		"CREATE TABLE buy " + ofLines, "CREATE TABLE visit " + ofLines,
	}
	fill := func(table, header string, rows [][]string) {
		for _, s := range bases {
			loadRows(t, s, table, header, rows)
		}
		for _, row := range rows {
			statements = append(statements, strings.ReplaceAll("INSERT INTO "+table+" VALUES ('"+strings.Join(row, "', '")+"')", "''", "NULL"))
		}
	}
	fill("contacts", "id,likes,age", people)
	fill("buy", lineColumns, randomLines(r, contacts, 3000))
	fill("visit", lineColumns, randomLines(r, contacts, 1200))
	fill("products", "sku,category,price", products)
	return twin.OpenSQLite(t, statements)
}

// materialise has SQLite keep the rows of a step, and returns them sorted.
func materialise(t *testing.T, db *sql.DB, step int, text string) (rows []string) {
	const script = `DROP TABLE IF EXISTS s%[1]d; CREATE TABLE s%[1]d (c TEXT, k TEXT, n INT, t INT); INSERT INTO s%[1]d SELECT * FROM (%[2]s) LIMIT %[3]d;
		CREATE INDEX c%[1]d ON s%[1]d (c); CREATE INDEX k%[1]d ON s%[1]d (k, n)`
	if _, err := db.ExecContext(t.Context(), fmt.Sprintf(script, step, text, maxStepRows)); err != nil {
		t.Fatal(text, err)
	}
	for _, row := range twin.AskSQLite(t, db, fmt.Sprint("SELECT * FROM s", step)) {
		rows = append(rows, strings.ReplaceAll(strings.Join(row, "|"), "NULL", "(null)"))
	}
	slices.Sort(rows)
	return rows
}

const maxStepRows = 12_000

// TestModelsAgainstSQLite asks chains of CTEs of one shard, of the same shard cut into many ranges of contacts by a small budget, and of a
// cluster. The tables are large enough for vectors, and for several batches.
func TestModelsAgainstSQLite(t *testing.T) {
	twin.NeedSQLite(t)
	t.Parallel()
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	p := startPair(t)
	alone, cluster := p.alone.Local(), p.Service(0).Local()
	createLinesShop(t, alone, 1)
	createLinesShop(t, cluster, 4)
	db := fillAlike(t, r, alone, cluster)
	defer func() { _ = db.Close() }()
	sessions := map[string]*api.Session{"one shard": alone, "ranges": withMemory(t, alone, "2MB"), "cluster": cluster}
	var first []string
	for i, text := range firstSteps {
		materialise(t, db, i, text)
		first = append(first, fmt.Sprintf("s%d AS (%s)", i, text))
	}

	const models = 250
	var shipped, refused, failures int
	steps := first
	for asked := 0; asked < models && failures < 5; {
		earlier := func() string { return fmt.Sprint("s", min(r.IntN(2*len(steps)-len(first)+2), len(steps)-1)) }
		step := choose(r, stepParts.Replace(furtherSteps[r.IntN(len(furtherSteps))]))
		step = strings.NewReplacer("$A", earlier(), "$B", earlier()).Replace(step)
		want := materialise(t, db, len(steps), step)
		if len(want) == maxStepRows {
			continue
		}
		asked++
		steps = append(steps, fmt.Sprintf("s%d (c, k, n, t) AS (%s)", len(steps), step))
		text := fmt.Sprintf("WITH %s\nSELECT * FROM s%d", strings.Join(steps, ",\n"), len(steps)-1)
		before := failures
		for name, s := range sessions {
			got := askSession(t, s, text)
			slices.Sort(got.rows)
			if known, ok := errors.AsType[*diag.Error](got.err); ok && known.Code == diag.Limit && name == "ranges" {
				refused++
			} else if got.err != nil || !slices.Equal(got.rows, want) {
				failures++
				t.Errorf("%s: %s\n%d rows, want %d: %v", name, text, len(got.rows), len(want), got.err)
				break
			}
		}
		if strings.Contains(askSession(t, alone, "EXPLAIN "+text).String(), "all ranges of") {
			shipped++
		}
		if len(steps) == len(first)+4 || len(want) == 0 || failures > before {
			steps = first
		}
	}
	t.Logf("of %d models %d had shipped subtrees, and %d did not fit the small budget", models, shipped, refused)
	if shipped < models/3 || refused > models/4 {
		t.Error("the models test too little")
	}
}

// TestSubtreesStayInTheShards holds that windows and joins by contact need neither memory nor traffic that grows with the events.
func TestSubtreesStayInTheShards(t *testing.T) {
	if testing.Short() {
		t.Skip("it loads 200,000 events into a cluster")
	}
	t.Parallel()
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	c := clustertest.Start(t, clustertest.Options{Nodes: nodes})
	s := c.Service(0).Local()
	createLinesShop(t, s, 16)
	buys, visits := randomLines(r, 5000, 100_000), randomLines(r, 5000, 100_000)
	loadRows(t, s, "buy", lineColumns, buys)
	loadRows(t, s, "visit", lineColumns, visits)
	bought, pairs := map[string]int{}, 0
	for _, line := range buys {
		bought[line[0]]++
	}
	for _, line := range visits {
		pairs += bought[line[0]]
	}
	small := withMemory(t, s, "2MB")
	// The traffic of replication comes on top, so the least of some runs counts.
	traffic := func(s *api.Session, text string, want int) int64 {
		least := int64(math.MaxInt64)
		for range 5 {
			before := c.Traffic()
			if got := mustAsk(t, s, text); got != fmt.Sprint(want) {
				t.Fatalf("%s: %s, want %d", text, got, want)
			}
			least = min(least, c.Traffic()-before)
		}
		return least
	}
	const sessions = "SELECT count(*) FROM (SELECT lag(time) OVER (PARTITION BY %s ORDER BY time, basket, sku, n, t) AS p FROM buy) t WHERE p IS NULL"
	gathered := traffic(s, fmt.Sprintf(sessions, "upper(contact)"), len(bought))
	for text, want := range map[string]int{fmt.Sprintf(sessions, "contact"): len(bought), "SELECT count(*) FROM buy JOIN visit USING (contact, time)": pairs} {
		sent := traffic(small, text, want)
		t.Logf("%d bytes, and %d where the rows are gathered", sent, gathered)
		if sent > gathered/4 {
			t.Errorf("%s has sent too much", text)
		}
	}
}
