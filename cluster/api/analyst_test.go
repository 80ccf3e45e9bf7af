package api

import (
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// TestAnalyst runs testdata/analyst.txt, each statement as it is written, as it is printed, and under EXPLAIN.
func TestAnalyst(t *testing.T) {
	t.Parallel()
	raw, err := os.ReadFile("testdata/analyst.txt")
	if err != nil {
		t.Fatal(err)
	}
	s := openService(t)
	blocks := strings.Split(strings.TrimSpace(string(raw)), "\n\n")
	for text := range strings.Lines(blocks[1]) {
		mustDo(t, s, text)
	}
	for _, block := range blocks[2:] {
		lines := strings.Split(block, "\n")
		text, want := lines[len(lines)-2], strings.TrimPrefix(lines[len(lines)-1], "-> ")
		if refused, ok := strings.CutPrefix(lines[0], "! "); ok {
			text = followHint(t, s, refused, text)
		}
		text += " AS OF '2026-04-01 12:00'"
		stmt, err := parse.Statement(text)
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		for _, text := range []string{text, print.Stmt(stmt)} {
			if got, err := asCSV(s, text); err != nil || !sameCells(got, want) {
				t.Errorf("%s\n   is %q, %v\n want %s", text, got, err, want)
			}
		}
		for _, mode := range []string{"ANALYZE", "ENGLISH", "FORMAT JSON"} {
			if _, err := do(s, "EXPLAIN "+mode+" "+text); err != nil {
				t.Errorf("EXPLAIN %s %s: %v", mode, text, err)
			}
		}
	}
}

// followHint checks that a statement is refused with a hint that has what «» hold in another, and returns that other.
func followHint(t *testing.T, s *Session, refused, followed string) string {
	t.Helper()
	before, rest, _ := strings.Cut(followed, "«")
	piece, after, _ := strings.Cut(rest, "»")
	_, err := do(s, refused)
	if d, ok := errors.AsType[*diag.Error](err); !ok || !strings.Contains(d.Hint, piece) {
		t.Errorf("%s\n  gives %v, %s\n  and no hint with %s", refused, err, hintOf(s, refused), piece)
	}
	return before + piece + after
}

// sameCells compares CSV with rows that have bars between them. Numbers are equal to six decimals, as quotients are shown.
func sameCells(csv, want string) bool {
	csv = strings.NewReplacer("\r", "", "\n", ",|,").Replace(csv)
	return slices.EqualFunc(strings.Split(csv, ","), strings.Split(strings.ReplaceAll(want, " | ", ",|,"), ","), func(a, b string) bool {
		x, err := strconv.ParseFloat(a, 64)
		y, err2 := strconv.ParseFloat(b, 64)
		return a == b || err == nil && err2 == nil && math.Abs(x-y) <= 1e-6+1e-9*math.Abs(y)
	})
}

// TestOffsetOnEveryWay leaves rows out of streams, of the question for one contact, and by a parameter.
func TestOffsetOnEveryWay(t *testing.T) {
	t.Parallel()
	s := openService(t)
	manyContacts(t, s, 100)
	all := strings.Split(mustDo(t, s, "SELECT id FROM contacts"), "\n")
	for text, want := range map[string][]string{
		"SELECT id FROM contacts OFFSET 93": all[93:], "SELECT id FROM contacts LIMIT 30 OFFSET 7": all[7:37], "SELECT id FROM contacts LIMIT 0 OFFSET 7": nil,
		"SELECT id FROM contacts WHERE id = 'c1' OFFSET 1": nil, "SELECT count(*) FROM contacts OFFSET 1": nil,
		"SELECT id FROM contacts ORDER BY n LIMIT 9223372036854775807 OFFSET 99": {"c99"},
	} {
		for range 3 { // the later ones find the text kept
			if got := mustDo(t, s, text); got != strings.Join(want, "\n") {
				t.Errorf("%s is %q, want %q", text, got, want)
			}
		}
	}
	to, params := &answers{}, map[string]schema.Value{"1": {Kind: schema.KindInt, I: 2}, "2": {Kind: schema.KindInt, I: 5}}
	_, err := s.Query(t.Context(), Request{Base: "shop", Text: "SELECT n FROM contacts ORDER BY n LIMIT $1 OFFSET $2", Params: params}, to)
	if err != nil || to.String() != "5\n6" {
		t.Errorf("with parameters: %q, %v", to, err)
	}
}

// TestFormsOfSQLInLiveSegments follows a contact through a live segment whose condition has the functions of SQL.
func TestFormsOfSQLInLiveSegments(t *testing.T) {
	t.Parallel()
	converse(t, openService(t), `UPSERT CONTACT 'a' SET n = 4, s = '7'
		CREATE LIVE SEGMENT odd AS n % 2 = 1 AND floor(sqrt(n)) < s::int AND created_at > current_date - INTERVAL '2 days'
		COUNT IN SEGMENT odd => 0
		UPSERT CONTACT 'a' SET n = 5
		COUNT ENTERED SEGMENT odd WITHIN 1h => 1
		UPSERT CONTACT 'a' SET n = 49
		COUNT LEFT SEGMENT odd WITHIN 1h => 1`)
}

// TestNamesOfSQLKeepTheirMeaning: a name never turns into another thing than it stood for where it was written.
func TestNamesOfSQLKeepTheirMeaning(t *testing.T) {
	t.Parallel()
	converse(t, openService(t), `CREATE EVENT buy (amount INT)
		UPSERT CONTACT 'a' SET n = 4, s = 'x'
		TRACK buy FOR 'a' AT '2020-06-01' (amount = 5)
		CREATE LIVE SEGMENT before AS last(buy).time < current_date AND DID buy[time < current_timestamp]
		UPSERT CONTACT 'b' SET current_date = '2020-01-01', n = 4, s = 'x'
		COUNT IN SEGMENT before => 1
		SELECT DISTINCT (s), n > 3 FROM contacts => x | true
		SELECT count(*) FROM (SELECT amount FROM buy AS b) b WHERE DID buy[amount = b.amount] => 1
		SELECT count(*) FROM (SELECT amount + 1 AS amount FROM buy) buy WHERE DID buy[amount = buy.amount] => INVALID
		SELECT count(buy[amount = b.amount]) FROM (SELECT amount + 1 AS amount FROM buy AS b) b => INVALID`)
}

// TestUnnestCountsAsHasDoes holds the groups of a stored SET, which are found value by value, to conditions on each value.
func TestUnnestCountsAsHasDoes(t *testing.T) {
	t.Parallel()
	s := openService(t)
	manyContacts(t, s, 6000)
	converse(t, s, `CREATE ATTRIBUTE tags SET
		UPDATE contacts SET tags = set(CASE WHEN n % 2 = 0 THEN 'even' END, CASE WHEN n % 500 = 0 THEN 'rare' END) WHERE n > 9
		DELETE CONTACT 'c1000'`)
	for _, totals := range []string{"count(*)", "count(*), sum(n)"} {
		var want []string
		for _, tag := range []string{"even", "rare"} {
			want = append(want, mustDo(t, s, "SELECT '"+tag+"', "+totals+" FROM contacts WHERE n % 3 > 0 AND tags HAS '"+tag+"'"))
		}
		if got := mustDo(t, s, "SELECT unnest(tags), "+totals+" FROM contacts WHERE n % 3 > 0 GROUP BY 1"); got != strings.Join(want, "\n") {
			t.Errorf("%s: %q, want %q", totals, got, want)
		}
	}
}

// TestSubselectsThatWouldMislead are refused: taken into one statement, they would answer something else than SQL does.
func TestSubselectsThatWouldMislead(t *testing.T) {
	t.Parallel()
	s := openService(t)
	converse(t, s, `CREATE EVENT buy (amount INT, id TEXT)
		CREATE EVENT refund ()
		UPSERT CONTACT 'a' SET n = 4, s = 'x'
		SELECT count(*) FROM buy WHERE id IN (SELECT contact FROM refund) => in pieces
		SELECT count(*) FROM buy WHERE contact IN (SELECT contact FROM buy b WHERE b.amount > buy.amount) => in pieces
		SELECT count(*) FROM contacts WHERE EXISTS (SELECT 1 FROM buy WHERE amount > 5) => in pieces
		SELECT count(*) FROM contacts WHERE EXISTS (SELECT 1 FROM buy WHERE contact = id) => in pieces
		SELECT count(*) FROM contacts c WHERE EXISTS (SELECT count(*) FROM buy WHERE contact = c.id) => in pieces
		SELECT count(*) FROM contacts WHERE id IN (SELECT contact FROM buy ORDER BY amount LIMIT 3) => in pieces
		SELECT count(*) FROM contacts c WHERE n > (SELECT avg(n) FROM contacts WHERE s = c.s) => in pieces
		SELECT 1 FROM (SELECT count(*) FROM buy) t => in pieces
		SELECT count(*) FROM (SELECT id FROM contacts LIMIT 3) t => in pieces
		SELECT s FROM (SELECT s, n FROM contacts GROUP BY ALL) t => in pieces
		SELECT count(*) FROM (SELECT contact, amount FROM buy GROUP BY 1, 2) t => in pieces
		SELECT id, (SELECT count(*) FROM buy WHERE contact = contact.id) FROM contacts => in pieces
		SELECT id, (SELECT count(*) FROM buy b WHERE b.amount = c.n) FROM contacts c => in pieces
		SELECT id, sum(amount) / (SELECT sum(amount) FROM buy) FROM buy WHERE amount > 5 GROUP BY 1 => in pieces
		SELECT id, sum(amount) / (SELECT sum(amount) FROM buy) FROM buy GROUP BY 1 HAVING count(*) > 1 => in pieces
		SELECT count(*), (SELECT count(*) FROM buy) => in pieces
		SELECT contact FROM buy UNION ALL SELECT contact FROM refund => in pieces
		SELECT tile, count(*) FROM (SELECT ntile(2) OVER (ORDER BY n) AS tile FROM contacts WHERE s = 'x') t GROUP BY 1 => in pieces
		SELECT count(*) FROM (SELECT row_number() OVER (PARTITION BY contact ORDER BY time) AS r FROM buy) t WHERE r = 2 => in pieces
		SELECT DISTINCT ON (contact) contact, amount FROM buy ORDER BY contact, amount => in pieces`)
	doubling := "WITH t0 AS (SELECT id FROM contacts WHERE n > 1)"
	for i := range 60 {
		doubling += fmt.Sprintf(", t%d AS (SELECT id FROM contacts WHERE id IN (SELECT id FROM t%d) OR id IN (SELECT id FROM t%[2]d))", i+1, i)
	}
	_, err := do(s, doubling+" SELECT * FROM t60")
	if d, ok := errors.AsType[*diag.Error](err); !ok || d.Code != diag.Limit {
		t.Errorf("a statement that doubles with each name: %v", err)
	}
	_, err = do(s, "SELECT s"+strings.Repeat(", (SELECT count(*) FROM contacts)", 257)+" FROM contacts GROUP BY 1")
	if d, ok := errors.AsType[*diag.Error](err); !ok || d.Code != diag.Limit {
		t.Errorf("a statement with very many subselects: %v", err)
	}
}

// TestNamesInSubselects: a name is never taken for that of another table or column than SQL takes it for.
func TestNamesInSubselects(t *testing.T) {
	t.Parallel()
	const firsts = "WITH r AS (SELECT *, row_number() OVER (PARTITION BY contact ORDER BY time) AS rn FROM buy) "
	s := openService(t)
	converse(t, s, `CREATE EVENT buy (amount INT, s TEXT)
		UPSERT CONTACT 'a' SET n = 4, m = 2, s = 'x'
		UPSERT CONTACT 'b' SET n = 6, m = 1, s = 'x'
		TRACK buy FOR 'a' AT '2020-06-01' (amount = 5, s = 'y')`)
	for _, line := range []string{
		// a row round the subselect
		"SELECT id FROM contacts WHERE id IN (SELECT id FROM contacts c WHERE n > (SELECT avg(n) FROM contacts d WHERE d.m = contacts.m)) => in pieces",
		"WITH q AS (SELECT * FROM buy) SELECT count(*) FROM buy WHERE contact IN (SELECT contact FROM q WHERE q.amount > buy.amount) => in pieces",
		"SELECT count(*) FROM buy WHERE contact IN (SELECT contact FROM buy b WHERE b.amount > buy.amount UNION SELECT contact FROM buy) => in pieces",
		"WITH contacts AS (SELECT * FROM contacts WHERE m > 0) SELECT (SELECT count(*) FROM contacts c WHERE c.n > contacts.n) FROM contacts => in pieces",
		"SELECT (SELECT count(*) FROM buy WHERE amount > contact.n) FROM (SELECT * FROM contacts) contact => in pieces",
		"SELECT count(*) FROM buy WHERE contact IN (SELECT buy.contact FROM buy WHERE buy.amount > 1) => 1",
		"SELECT (SELECT contact.s FROM buy WHERE contact = c.id ORDER BY time LIMIT 1) FROM contacts c => in pieces",
		"SELECT id FROM contacts AS OF (SELECT max(time) FROM buy) => SYNTAX",
		// an alias that is a column too
		"SELECT DISTINCT ON (contact) amount AS s, s AS t FROM buy ORDER BY contact, time => 5 | y",
		"SELECT * FROM (SELECT m AS n, rank() OVER (ORDER BY n) AS r FROM contacts) t => 2 | 1; 1 | 2",
		"SELECT * FROM (SELECT m AS n FROM contacts QUALIFY rank() OVER (ORDER BY n) = 1) t => 2",
		"SELECT * FROM (SELECT m AS n, n AS k FROM contacts GROUP BY 1, 2) t => 1 | 6; 2 | 4",
		"SELECT * FROM (SELECT m AS n, count(*) AS k FROM contacts GROUP BY m, n) t => 1 | 1; 2 | 1",
		"SELECT * FROM (SELECT m + 1 AS k, rank() OVER (ORDER BY k) AS r FROM contacts GROUP BY k) t WHERE r = 1 => 2 | 1",
		"SELECT * FROM (SELECT m AS n, rank() OVER (ORDER BY id) AS r FROM contacts QUALIFY r = 1 ORDER BY n) t => 2 | 1",
		"SELECT id, m AS n FROM contacts QUALIFY rank() OVER (ORDER BY n) = 1 => a | 2",
		"SELECT m AS n, rank() OVER (ORDER BY n) FROM contacts ORDER BY n LIMIT 1 => 1 | 2",
		firsts + "SELECT max(s) AS s, sum(amount) AS amount FROM r WHERE rn = 1 => y | 5",
		firsts + "SELECT amount AS s FROM r WHERE rn = 1 AND s = 'y' => 5",
		firsts + "SELECT amount AS k, count(*) AS s FROM r WHERE rn = 1 GROUP BY k HAVING min(s) = 'y' ORDER BY k => 5 | 1",
		// the clauses of a subselect
		"SELECT DISTINCT ON (contact) contact FROM (SELECT * FROM buy ORDER BY contact, time LIMIT 9) t => in pieces",
		"SELECT DISTINCT ON (contact) c FROM (SELECT s AS contact, contact AS c, time FROM buy) t ORDER BY c, time => in pieces",
		"SELECT t FROM (SELECT ntile(2) OVER (ORDER BY sum(amount)) AS t FROM buy GROUP BY contact) x WHERE t <= (SELECT max(n) FROM contacts) => in pieces",
		"SELECT count(*), (SELECT max(n) FROM contacts) FROM contacts WHERE n > 9 GROUP BY ALL => in pieces",
		"SELECT n > (SELECT avg(n) FROM contacts) AS rich, min(id) FROM contacts GROUP BY rich ORDER BY 1 LIMIT 1 => false | a",
		"SELECT n > (SELECT avg(n) FROM contacts), min(id) FROM contacts GROUP BY 1 ORDER BY 2 DESC LIMIT 1 => true | b",
	} {
		t.Run("", func(t *testing.T) { converse(t, s, line) })
	}
}

// TestSubselectsOutsideOfSelect asks them in the other statements that have a condition. A segment is stored in Muster's own words.
func TestSubselectsOutsideOfSelect(t *testing.T) {
	t.Parallel()
	s := openService(t)
	converse(t, s, `CREATE EVENT buy (amount INT)
		UPSERT CONTACT 'a' SET n = 4
		UPSERT CONTACT 'b' SET n = 6
		TRACK buy FOR 'a' (amount = 5)
		TRACK buy FOR 'a' (amount = 7)
		COUNT id IN (SELECT contact FROM buy) => 1
		COUNT n > (SELECT avg(n) FROM contacts) => 1
		CREATE LIVE SEGMENT big AS EXISTS (SELECT 1 FROM buy b WHERE b.contact = contacts.id AND b.amount > 6)
		CREATE STATIC SEGMENT idle AS id NOT IN (SELECT contact FROM buy)
		CREATE WATERFALL w AS buyer: id IN (SELECT contact FROM buy), rest
		SELECT id FROM segments.big => a
		SELECT id FROM segments.idle => b
		COUNT IN SEGMENT w.buyer => 1
		CREATE SEGMENT some AS id IN (SELECT contact FROM buy LIMIT 1) => SYNTAX
		UPDATE contacts SET n = (SELECT sum(amount) FROM buy WHERE contact = contacts.id) WHERE id IN (SELECT contact FROM buy)
		SELECT sum(n) FROM contacts => 18
		DELETE FROM buy WHERE amount > 6 AND contact IN (SELECT id FROM contacts WHERE n = 12)
		COUNT IN SEGMENT big => 0`)
	for text, want := range map[string]string{
		"DESCRIBE SEGMENT big":  "DID buy[amount > 6]",
		"DESCRIBE SEGMENT idle": "DID NOT buy",
		"DESCRIBE WATERFALL w":  "DID buy",
		"EXPLAIN CONTACT 'a' WHERE id IN (SELECT contact FROM buy)": "DID buy",
		"EXPLAIN ENGLISH COUNT id IN (SELECT contact FROM buy)":     "did buy",
	} {
		if got := mustDo(t, s, text); !strings.Contains(got, want) || strings.Contains(got, "SELECT") {
			t.Errorf("%s is %q, want %s and no SELECT in it", text, got, want)
		}
	}
	// A parameter counts as used even if the rewriting drops its column.
	to, params := &answers{}, map[string]schema.Value{"1": {Kind: schema.KindInt, I: 2}, "2": {Kind: schema.KindInt, I: 1}}
	_, err := s.Query(t.Context(), Request{Base: "shop", Text: "SELECT id FROM (SELECT id, n + $1 AS m FROM contacts ORDER BY n LIMIT $2) t", Params: params}, to)
	if err != nil || to.String() != "b" {
		t.Errorf("with parameters: %q, %v", to, err)
	}
}

// TestNtileOfSubselectCountsEveryGroup: SQL puts a group without a value into the last tile, where ntile of contacts would leave it out.
func TestNtileOfSubselectCountsEveryGroup(t *testing.T) {
	t.Parallel()
	tiles := func(by, having string) string {
		return "SELECT count(q), max(q) FROM (SELECT ntile(3) OVER (ORDER BY " + by + ") AS q FROM buy GROUP BY contact " + having + ") t"
	}
	converse(t, openService(t), `CREATE EVENT buy (amount INT)
		TRACK buy FOR 'a' (amount = 10)
		TRACK buy FOR 'b'
		TRACK buy FOR 'c' (amount = 5)
		`+tiles("sum(amount)", "")+` => 3 | 3
		`+tiles("count(*) / count(amount)", "")+` => 3 | 3
		`+tiles("sum(amount)", "HAVING sum(amount) IS NOT NULL")+` => 2 | 2
		`+tiles("coalesce(sum(amount), 0)", "")+` => 3 | 3
		`+tiles("current_date - max(time)::date", "")+` => 3 | 3
		`+tiles("count(amount) DESC", "")+` => 3 | 3`)
}
