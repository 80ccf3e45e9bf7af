package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/storage/testseed"
)

// These statements have more than one way to run, and each way must give the same answer.

// The join is placed as on a node that lacks a group.
func TestBroadcastIsPlacedByItsRealSize(t *testing.T) {
	fastpath.Without([]fastpath.Path{fastpath.PartitionByKey}, func() { checkBroadcastSizes(t) })
}

func checkBroadcastSizes(t *testing.T) {
	root := openService(t)
	converse(t, root, `CREATE EVENT visit (session TEXT, source TEXT)
		CREATE EVENT buy (session TEXT)
		INSERT INTO visit (contact, session, source) SELECT concat('c', i % 100), md5(concat('a', i)), 'ad' FROM generate_series(1, 9000) g(i)
		INSERT INTO buy (contact, session) SELECT concat('c', i % 100), md5(concat('a', i)) FROM generate_series(1, 3000) g(i)`)
	const report = "WITH s AS (SELECT session, min(source) AS source FROM visit GROUP BY 1), " +
		"w AS (SELECT contact, source FROM buy JOIN s USING (session) GROUP BY 1, 2) " +
		"SELECT count(*) FROM w a JOIN w b USING (contact) WHERE a.source = 'ad'"
	for megabytes, step := range map[int]string{8: "rows that could not be broadcast", 512: "rows that are broadcast"} {
		s := withToken(t, root, fmt.Sprintf("m%d ROLES export ON shop WITH (memory = %[1]dMB)", megabytes))
		converse(t, s, report+" => 100")
		got := mustDo(t, s, "EXPLAIN ANALYZE "+report)
		if !strings.Contains(got, step) || strings.Count(got, "of visit") != 1 {
			t.Errorf("with %d MB, want %q and one scan of visit in\n%s", megabytes, step, got)
		}
	}
	if held := root.ReservedMemory(); held != 0 {
		t.Errorf("%d bytes are still reserved", held)
	}
}

// shopWithTies has purchases that arrived out of order, and a contact without any.
func shopWithTies(t *testing.T) *Session {
	t.Helper()
	s := openService(t)
	converse(t, s, `CREATE EVENT buy (amount INT, item TEXT)
		TRACK buy FOR 'b' AT '2025-01-01' (amount = 250, item = 'x')
		TRACK buy FOR 'a' AT '2025-03-01' (amount = 10, item = 'late')
		TRACK buy FOR 'a' AT '2025-01-01' (amount = 10, item = 'early')
		TRACK buy FOR 'a' AT '2025-01-01' (amount = 10, item = 'again')
		UPSERT CONTACT 'c'`)
	return s
}

func TestTiesGoByContactTimeAndArrival(t *testing.T) {
	t.Parallel()
	converse(t, shopWithTies(t), `SELECT item FROM buy ORDER BY amount > 0 => early; again; late; x
		SELECT DISTINCT ON (contact) item FROM buy ORDER BY contact, amount DESC => early; x
		SELECT item, count(*) OVER () FROM buy ORDER BY amount > 0 LIMIT 2 => early | 4; again | 4
		SELECT item FROM buy WHERE item IN (SELECT item FROM buy) ORDER BY amount > 0 => early; again; late; x
		SELECT b.item FROM buy b FULL JOIN contacts c ON c.id = b.contact ORDER BY amount > 0 => early; again; late; x; null
		SELECT item, row_number() OVER (ORDER BY amount > 0) FROM buy ORDER BY 2 => early | 1; again | 2; late | 3; x | 4
		SELECT lag(item) OVER (PARTITION BY contact ORDER BY amount) FROM buy ORDER BY item => early; null; again; null
		SELECT (SELECT item FROM buy WHERE contact = c.id ORDER BY amount LIMIT 1) FROM contacts c ORDER BY id => early; x; null
		SELECT string_agg(item, ',' ORDER BY amount > 0) FROM buy => early,again,late,x`)
}

func TestOrderOfASubselectBreaksTies(t *testing.T) {
	t.Parallel()
	const spenders = "(SELECT contact, sum(amount) FROM buy GROUP BY 1 ORDER BY 2 DESC) t"
	s := shopWithTies(t)
	got, err := do(s, "SELECT row_number() OVER (ORDER BY n) FROM (SELECT item, count(*) AS n FROM buy GROUP BY 1 ORDER BY 1 DESC) t")
	if err != nil || got.Names[0] != "row_number() OVER (ORDER BY count(*))" || got.Rows[0] != "1" {
		t.Errorf("got %v: %v, %v", got.Names, got.Rows, err)
	}
	converse(t, s, `SELECT contact, row_number() OVER () FROM `+spenders+` => b | 1; a | 2
		SELECT DISTINCT ON (t.contact) t.item FROM (SELECT * FROM buy ORDER BY time DESC) t JOIN buy b USING (contact) ORDER BY t.contact => late; x
		SELECT contact, lag(contact) OVER () FROM `+spenders+` => b | null; a | b
		SELECT contact FROM `+spenders+` QUALIFY ntile(2) OVER () = 1 => b
		SELECT id, row_number() OVER () FROM (SELECT id FROM contacts ORDER BY id DESC) t => c | 1; b | 2; a | 3
		SELECT item FROM (SELECT * FROM buy ORDER BY item DESC) t ORDER BY amount => late; early; again; x`)
}

func TestConditionMeansTheSameInAJoin(t *testing.T) {
	t.Parallel()
	s := shopWithTies(t)
	converse(t, s, `CREATE ATTRIBUTE late AS share(buy[item = 'late'])
		CREATE ATTRIBUTE items AS values(buy.item)`)
	for condition, want := range map[string]int{
		"NOT values(buy.item) HAS 'x'":                    2,
		"NOT items HAS 'x'":                               2,
		"values(buy.item) SUBSET OF set('x')":             2,
		"values(buy.amount) HAS 250":                      1,
		"share(buy[item = 'late']) >= 1 / 3":              1,
		"sum(buy.amount * 2) = 500":                       1,
		"max(length(buy[amount = 10].item)) = 5":          1,
		"late * 3 = 1":                                    1,
		"late >= 1 / 3 AND IN TOP 2 BY count(buy)":        1,
		"POPULATION(avg, count(buy)) * 3 = 4 AND DID buy": 2,
	} {
		for _, form := range []string{
			"COUNT %s",
			"SELECT count(DISTINCT c.id) FROM contacts c FULL JOIN buy b ON b.contact = c.id WHERE %s",
			"SELECT count(DISTINCT c.id) FROM contacts c FULL JOIN buy b ON b.item = c.id WHERE %s",
			"SELECT count(DISTINCT c.id) FROM contacts c LEFT JOIN buy a ON a.contact = c.id LEFT JOIN buy b ON b.contact = c.id WHERE %s",
			"SELECT count(DISTINCT c.id) FROM contacts c, buy b GROUP BY (%s) HAVING (%[1]s)",
			"SELECT count(*) FROM (SELECT *, (%s) AS fits, row_number() OVER (ORDER BY id) AS n FROM contacts) t WHERE fits AND n > 0",
		} {
			converse(t, s, fmt.Sprint(fmt.Sprintf(form, condition), " => ", want))
		}
	}
	converse(t, s, `SELECT late, late * 3 FROM contacts c FULL JOIN buy b ON b.item = c.id WHERE c.id = 'a' => 0.333333 | 1
		SELECT sum(buy.amount * 2) FROM contacts c FULL JOIN buy ON item = c.id => 560
		SELECT sum(buy.amout * 2) FROM buy FULL JOIN buy b USING (item) => UNKNOWN_NAME
		SELECT count(*) FROM buy b FULL JOIN contacts c ON b.item = c.id WHERE NOT values(buy.item) HAS 'x' => 2`)
}

func TestSumsBelowOperatorsMayPass64Bits(t *testing.T) {
	t.Parallel()
	const sum, rows = "sum(amount * 900000000000000000)", " FROM buy WHERE amount = 10 GROUP BY 1"
	converse(t, shopWithTies(t), `SELECT contact, `+sum+` > 0, rank() OVER (ORDER BY contact)`+rows+` => a | true | 1
		SELECT contact, `+sum+` > 0, rank() OVER (PARTITION BY contact ORDER BY `+sum+`)`+rows+` => a | true | 1
		SELECT amount, `+sum+` > 0, rank() OVER (ORDER BY `+sum+`)`+rows+` => 10 | true | 1
		SELECT amount`+rows+` HAVING (`+sum+` > 0) IN (SELECT amount > 0 FROM buy) => 10
		SELECT contact, `+sum+`, rank() OVER (ORDER BY contact)`+rows+` => OVERFLOW`)
}

func TestWritesTakeTheSubqueriesOfReads(t *testing.T) {
	t.Parallel()
	const samePlan = "(SELECT a.id FROM contacts a JOIN contacts b ON a.plan = b.plan AND a.id <> b.id)"
	const pairs = " FROM buy a JOIN buy b ON a.contact = b.contact AND a.time < b.time"
	s := shopToJoin(t)
	converse(t, s, `UPDATE contacts SET score = 1 WHERE id IN `+samePlan+`
		SELECT id FROM contacts WHERE score = 1 ORDER BY id => a; d
		UPDATE contacts SET age = (SELECT count(*) FROM products) WHERE id = 'b'
		UPDATE contacts SET age = (SELECT count(*) FROM products) => SYNTAX
		UPDATE contacts SET age = set('x') WHERE id IN `+samePlan+` => TYPE_MISMATCH
		DELETE FROM contacts WHERE id IN (SELECT id FROM buy) => UNKNOWN_NAME
		SELECT age FROM contacts ORDER BY id => 36; 2; 20; 20
		DELETE FROM contacts WHERE id IN `+samePlan+`
		SELECT id FROM contacts ORDER BY id => b; c`)
	for condition, left := range map[string]string{
		"amount IN (SELECT b.amount" + pairs + ")":                                                 "3 | 15",
		"amount + paid IN (SELECT b.amount * 2" + pairs + ")":                                      "3 | 15",
		"coupon IN (SELECT a.coupon" + pairs + ")":                                                 "3 | 25",
		"amount / 3 > (SELECT max(a.amount / 3)" + pairs + ")":                                     "3 | 15",
		"coalesce(amount, 20) IN (SELECT b.amount" + pairs + ")":                                   "2 | 15",
		"time IN (SELECT a.time" + pairs + ")":                                                     "3 | 25",
		"amount NOT IN (SELECT b.amount" + pairs + ")":                                             "2 | 20",
		"amount NOT IN (SELECT b.amount" + pairs + " WHERE FALSE)":                                 "0 | null",
		"amount NOT IN (SELECT a.amount + 1 FROM buy a, buy b)":                                    "4 | 35",
		"amount > (SELECT avg(amount) FROM buy) AND EXISTS (SELECT 1" + pairs + ")":                "3 | 15",
		"sku IN (SELECT value FROM banned) OR contact IN (SELECT id FROM contacts WHERE age = 20)": "2 | 10",
	} {
		converse(t, shopToJoin(t), "DELETE FROM buy WHERE "+condition+"\nSELECT count(*), sum(amount) FROM buy => "+left)
	}
	converse(t, shopToJoin(t), `DELETE FROM buy WHERE EXISTS (SELECT 1`+pairs+` WHERE b.sku = buy.sku) => SYNTAX
		SELECT count(*) FROM buy => 4`)
}

func TestRightJoinRunsAsItsMirror(t *testing.T) {
	t.Parallel()
	s := shopToJoin(t)
	const byPlan = "SELECT c.plan, sum(b.amount) FROM buy b RIGHT JOIN contacts c ON c.id = b.contact GROUP BY 1"
	converse(t, s, byPlan+` => free | 5; pro | 30; null | null
		SELECT count(*) FROM contacts c RIGHT JOIN buy b ON c.id = b.contact AND c.plan = 'pro' WHERE IN SEGMENT young => 0
		SELECT count(*) FROM buy b LEFT JOIN contacts c ON c.id = b.contact AND c.plan = 'pro' WHERE IN SEGMENT young => 0
		SELECT * FROM products NATURAL RIGHT JOIN (SELECT amount, sku FROM buy WHERE amount > 5) b ORDER BY amount => p | 10 | 10; q | null | 20`)
	mustDo(t, s, "ALTER ATTRIBUTE email PERSONAL")
	converse(t, withToken(t, s, "masked ROLES read ON shop"),
		"SELECT c.email FROM contacts c RIGHT JOIN buy b ON c.id = b.contact AND c.age = 36 WHERE b.amount = 10 => null")
	if got := mustDo(t, s, "EXPLAIN "+byPlan); strings.Contains(got, "hash join") {
		t.Errorf("want one plan, got\n%s", got)
	}
}

func TestRepeatedNamesOfAJoinAreQualified(t *testing.T) {
	t.Parallel()
	s := shopWithTies(t)
	for text, want := range map[string]string{
		"SELECT * FROM buy a JOIN buy b ON a.contact = b.contact":    "a.contact a.time a.amount a.item b.contact b.time b.amount b.item",
		"SELECT * FROM buy a JOIN buy b USING (contact, time, item)": "contact time item a.amount b.amount",
		"SELECT * FROM contacts c JOIN contacts d ON c.id = d.id":    "c.id c.created_at d.id d.created_at",
		"SELECT a.item, b.item, b.amount FROM buy a, buy b":          "a.item b.item amount",
		"SELECT * FROM (SELECT a.item, b.item FROM buy a, buy b) t":  "t.a.item t.b.item",
	} {
		got, err := do(s, text)
		if err != nil || strings.Join(got.Names, " ") != want {
			t.Errorf("%s: got %v, %v, want %s", text, got.Names, err, want)
		}
	}
	converse(t, s, "SELECT a.item AS x, b.item AS x FROM buy a, buy b => INVALID")
}

// The one contact's pairs take 40 MB, which is more than a worker buffers.
func TestRangeWithManyRowsIsStreamed(t *testing.T) {
	t.Parallel()
	pairs := "SELECT concat(a.n, b.n, '" + strings.Repeat("x", 4000) + "') AS t FROM buy a JOIN buy b USING (contact)"
	s := openService(t)
	converse(t, s, `CREATE EVENT buy (n INT)
		INSERT INTO buy (contact, n) SELECT 'a', i FROM generate_series(1, 100) g(i)`)
	got, err := do(s, pairs)
	if err != nil || len(got.Rows) != 10_000 {
		t.Errorf("%d rows, %v", len(got.Rows), err)
	}
}

func TestDistinctCountsOfValuesWithoutAWord(t *testing.T) {
	t.Parallel()
	converse(t, shopWithTies(t), `CREATE ATTRIBUTE seventh AS sum(buy.amount) / 7
		SELECT count(DISTINCT c.seventh) FROM contacts c FULL JOIN buy b ON b.item = c.id => 2
		SELECT count(DISTINCT c.seventh) FROM contacts c FULL JOIN buy b ON b.contact = c.id => 2
		SELECT count(DISTINCT s) FROM (SELECT sum(amount * 9000000000000000.01) AS s FROM buy GROUP BY contact, time) t => 3`)
}

func TestQuotientEqualsItselfInASubselect(t *testing.T) {
	t.Parallel()
	converse(t, shopWithTies(t), `CREATE ATTRIBUTE seventh AS sum(buy.amount) / 7
		UPSERT CONTACT 'a' SET stored = 4.285714
		SELECT count(*) FROM contacts WHERE seventh IN (SELECT seventh FROM contacts) => 2
		SELECT id FROM contacts c JOIN (SELECT max(seventh) AS most FROM contacts) t ON c.seventh = t.most => b
		SELECT id FROM contacts, (SELECT max(seventh) AS m FROM contacts) t WHERE seventh = coalesce(m, 0) AND seventh - m = 0 AND seventh / m = 1 => b
		SELECT id FROM contacts, (SELECT max(seventh) AS m FROM contacts) t GROUP BY id, seventh HAVING seventh = max(m) => b
		SELECT concat(id, seventh) FROM contacts WHERE id = 'a' => a4.285714
		SELECT concat(id, seventh) FROM contacts c FULL JOIN buy b ON b.item = c.id WHERE id = 'a' => a4.285714
		SELECT item FROM buy GROUP BY 1 HAVING sum(amount) / 7 = (SELECT max(seventh) FROM contacts) => x
		SELECT count(*) FROM (SELECT seventh FROM contacts) t WHERE seventh >= 30 / 7 => 2
		SELECT count(*) FROM (SELECT seventh FROM contacts LIMIT 9) t WHERE seventh >= 30 / 7 => 2
		SELECT count(*) FROM (SELECT stored FROM contacts LIMIT 9) t WHERE stored >= 30 / 7 => 0`)
}

func TestDifferenceOfDatesStaysDaysInASubselect(t *testing.T) {
	t.Parallel()
	const days = "date(time) - CAST('2025-01-01' AS DATE)"
	converse(t, shopWithTies(t), `SELECT count(*) FROM (SELECT `+days+` AS v FROM buy) t WHERE v / 2 > 1 => 1
		SELECT count(*) FROM (SELECT `+days+` AS v FROM buy LIMIT 9) t WHERE v / 2 > 1 => 1
		SELECT count(*) FROM (SELECT max(`+days+`) AS v FROM buy GROUP BY item) t WHERE v = 59 => 1
		SELECT count(*) FROM (SELECT time - time AS v FROM buy LIMIT 9) t WHERE v > 1 => TYPE_MISMATCH`)
}

// TestLargeBroadcastsInTurns has arrays large enough to be recycled, and ids of which most have no partner.
func TestLargeBroadcastsInTurns(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	s := openService(t)
	converse(t, s, `CREATE EVENT sent (message TEXT, n INT)
		CREATE EVENT clicked (message TEXT, n INT)
		INSERT INTO sent (contact, message, n) SELECT concat('c', i % 5), md5(concat('a', i)), i FROM generate_series(1, 30000) g(i)
		INSERT INTO clicked (contact, message, n) SELECT concat('c', i % 7), md5(concat('a', 6 * i)), 6 * i FROM generate_series(1, 6000) g(i)`)
	for range 4 {
		converse(t, s, `SELECT count(*), sum(s.n), sum(c.n) FROM sent s JOIN clicked c USING (message) => 5000 | 75015000 | 75015000
			SELECT sum(step) FROM (SELECT n - lag(n) OVER (PARTITION BY contact ORDER BY n) AS step FROM sent) t => 149975`)
	}
}
