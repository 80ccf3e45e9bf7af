package api

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

func shopToJoin(t *testing.T) *Session {
	t.Helper()
	s := openService(t)
	converse(t, s, `CREATE ATTRIBUTE age INT
		CREATE ATTRIBUTE plan TEXT
		CREATE ATTRIBUTE email TEXT
		CREATE ATTRIBUTE score FLOAT
		CREATE ATTRIBUTE tags SET
		CREATE ATTRIBUTE born DATE
		CREATE EVENT buy (sku TEXT, amount INT, paid DECIMAL(2), coupon KEY)
		CREATE LOOKUP products (price INT) KEY sku
		CREATE LIST banned ('q', 'z')
		UPSERT LOOKUP products 'p' (price = 10)
		UPSERT LOOKUP products 'r' (price = 7)
		UPSERT CONTACT 'a' SET age = 36, plan = 'pro', email = 'a@x', score = 10, tags = set('x', 'y'), born = '2025-04-02'
		UPSERT CONTACT 'b' SET email = 'b@x', score = 2.5, tags = set('y')
		UPSERT CONTACT 'c' SET age = 20, plan = 'free'
		UPSERT CONTACT 'd' SET age = 20, plan = 'pro'
		TRACK buy FOR 'a' AT '2025-03-30 12:00' (sku = 'p', amount = 10, paid = 2.50, coupon = 'pro')
		TRACK buy FOR 'a' AT '2025-04-01 00:30' (sku = 'q', amount = 20, paid = 20)
		TRACK buy FOR 'b' AT '2025-04-02 00:00' (sku = 'p')
		TRACK buy FOR 'c' AT '2025-04-20 12:00' (sku = 'p', amount = 5)
		CREATE SEGMENT young AS age < 30`)
	return s
}

// The random statements have whole numbers and texts, and what SQLite can say. These have the rest.
func TestSelectsOverSeveralPieces(t *testing.T) {
	t.Parallel()
	converse(t, shopToJoin(t), `SELECT count(*) FROM (SELECT sku FROM buy GROUP BY sku) t => 2
		SELECT n FROM (SELECT count(*) AS n FROM buy) t => 4
		SELECT count(*) FROM (SELECT * FROM buy LIMIT 3) t => 3
		SELECT count(*) FROM buy WHERE amount > (SELECT avg(amount) FROM buy) => 1
		SELECT * FROM (SELECT count(*) FROM contacts) t CROSS JOIN (SELECT 1 + 1 AS two) u => 4 | 2
		SELECT * FROM products ORDER BY sku => p | 10; r | 7
		SELECT value FROM banned WHERE value IN (SELECT sku FROM buy) => q
		SELECT * FROM (SELECT sku, count(*) AS n FROM buy GROUP BY 1) b FULL JOIN products USING (sku) ORDER BY sku => p | 3 | 10; q | 1 | null; r | null | 7
		SELECT sku, b.sku IS NULL FROM (SELECT DISTINCT sku FROM buy) b NATURAL RIGHT JOIN products ORDER BY 1 => p | false; r | true
		SELECT p.*, t.k FROM products p JOIN (SELECT sku, count(*) FROM buy GROUP BY 1) t(s, k) ON s = p.sku => p | 10 | 3
		SELECT sku FROM buy EXCEPT ALL SELECT sku FROM products => p; p; q
		SELECT sku FROM buy INTERSECT ALL SELECT sku FROM buy WHERE amount > 1 => p; p; q
		SELECT NULL AS x UNION SELECT age FROM contacts UNION SELECT 0.5 => 0.5; 20; 36; null
		SELECT born FROM contacts WHERE id = 'a' UNION ALL SELECT '2020-01-01' => 2025-04-02; 2020-01-01
		SELECT DISTINCT ON (contact) contact, sku FROM buy ORDER BY contact, time DESC => a | q; b | p; c | p
		SELECT DISTINCT count(*) FROM buy GROUP BY contact => 1; 2
		SELECT sku, row_number() OVER (PARTITION BY sku ORDER BY time), lag(amount) OVER (ORDER BY time) FROM buy ORDER BY time => p | 1 | null; q | 1 | 10; p | 2 | 20; p | 3 | null
		SELECT contact, row_number() OVER (PARTITION BY contact ORDER BY time DESC) AS n FROM buy QUALIFY n > 1 => a | 2
		SELECT median(n), stddev_samp(n), avg(n) * 3 FROM (SELECT count(*) AS n FROM buy GROUP BY amount > 7, contact = 'b') t => 1 | 0.5773502691896257 | 4
		SELECT avg(amount) * 3000000 FROM buy HAVING count(*) IN (SELECT age - 16 FROM contacts) => 35000000
		SELECT unnest(c.tags), count(*) FROM contacts c, products GROUP BY 1 => x | 2; y | 4
		SELECT c.id FROM contacts c JOIN buy b ON b.paid = c.age ORDER BY 1 => c; d
		SELECT c.id FROM contacts c JOIN buy b ON b.paid = c.score => b
		SELECT c.id FROM contacts c JOIN buy b ON b.coupon = c.plan ORDER BY 1 => a; d
		SELECT b.contact FROM contacts c JOIN buy b ON b.time = c.born => b
		SELECT c.id, sum(buy.amount) FROM contacts c JOIN products p ON p.price = c.score WHERE DID buy => a | 30
		SELECT b.contact.plan, products.price FROM buy b JOIN banned l ON l.value <> b.sku WHERE b.amount = 5 LIMIT 1 => free | 10
		SELECT count(DISTINCT bucket('x')) = (SELECT count(DISTINCT bucket('x')) FROM contacts) AS same FROM contacts, banned => true
		SELECT y.id, c.id AS other FROM segments.young y JOIN public.contacts c ON c.plan = y.plan AND c.id <> y.id => d | a
		SELECT count(*) FROM (SELECT id FROM contacts WHERE DID buy LIMIT 9) t AS OF '2025-04-03' => 2
		SELECT CASE WHEN age > 99 THEN (SELECT sku FROM products) END AS x FROM contacts, banned LIMIT 1 => null
		SELECT (SELECT sku FROM products) FROM banned => INVALID
		SELECT (SELECT sku, price FROM products) FROM banned => INVALID
		SELECT sku FROM buy a JOIN buy b ON a.amount = b.amount => INVALID
		SELECT a.sku, a.sku FROM buy a JOIN buy b ON a.amount = b.amount => INVALID
		SELECT 1 FROM products, products => INVALID
		SELECT p.nothing FROM products p => UNKNOWN_NAME
		SELECT price, count(*) FROM products GROUP BY sku => 10 | 1; 7 | 1
		SELECT (SELECT count(*) FROM buy WHERE amount = price) FROM products GROUP BY sku => INVALID
		SELECT DISTINCT sku FROM products ORDER BY price => INVALID
		SELECT sku FROM buy UNION SELECT price FROM products => TYPE_MISMATCH
		SELECT sku FROM products UNION SELECT * FROM products => INVALID
		SELECT 1 FROM buy a, buy b WHERE DID buy => INVALID`)
}

func TestTablesThatAStatementMakes(t *testing.T) {
	t.Parallel()
	s := shopToJoin(t)
	converse(t, s, `SELECT * FROM (VALUES (1, 'a'), (2.5, NULL)) v => 1 | a; 2.5 | null
		WITH price (sku, eur) AS (VALUES ('p', 2), ('q', 3)) SELECT sum(amount * eur) FROM buy JOIN price USING (sku) => 90
		SELECT g FROM generate_series(5, 0, -2) g => 5; 3; 1
		SELECT count(*) FROM generate_series(1, 0) => 0
		SELECT d FROM generate_series(DATE '2025-01-31', DATE '2025-04-01', 1mo) g (d) => 2025-01-31; 2025-02-28; 2025-03-28
		SELECT d, count(sku) FROM generate_series(DATE '2025-03-30', (SELECT min(born) FROM contacts)) d LEFT JOIN buy ON date(time) = d GROUP BY 1 => 2025-03-30 | 1; 2025-03-31 | 0; 2025-04-01 | 1; 2025-04-02 | 1
		SELECT id, count(*) FROM contacts c, generate_series(19, c.age) GROUP BY 1 => a | 18; c | 2; d | 2
		SELECT id, sku FROM contacts c LEFT JOIN LATERAL (SELECT sku FROM buy WHERE contact = c.id ORDER BY time DESC LIMIT 1) b ON TRUE ORDER BY 1 => a | q; b | p; c | p; d | null
		SELECT id, n FROM contacts c, LATERAL (VALUES (age), (age + 1)) v (n) WHERE n > 20 ORDER BY 1, 2 => a | 36; a | 37; c | 21; d | 21
		SELECT id FROM contacts WHERE age IN (SELECT n FROM generate_series(30, 40) n) => a
		SELECT * FROM contacts c, (SELECT c.age AS n) v => UNKNOWN_NAME
		SELECT * FROM contacts c RIGHT JOIN LATERAL (SELECT c.age AS n) v ON TRUE => INVALID
		SELECT * FROM generate_series(1, 2, 0) => INVALID
		SELECT * FROM generate_series(1, 2e0) => TYPE_MISMATCH
		SELECT * FROM (VALUES (1), (2, 3)) v => INVALID
		COUNT age IN (SELECT n FROM generate_series(30, 40) n) => 1
		ALTER ATTRIBUTE email PERSONAL`)
	converse(t, withToken(t, s, "reader ROLES read ON shop"), `SELECT n FROM contacts c, generate_series(1, length(c.email)) n => FORBIDDEN
		SELECT e FROM contacts c, LATERAL (VALUES (c.email)) v (e) => FORBIDDEN`)
}

func TestPiecesPassThePolicy(t *testing.T) {
	t.Parallel()
	root := shopToJoin(t)
	converse(t, withToken(t, root, "before ROLES read ON shop"), "SELECT count(*) FROM banned => 2")
	converse(t, root, "ALTER ATTRIBUTE email PERSONAL\nCREATE SEGMENT reachable AS email IS NOT NULL")
	converse(t, withToken(t, root, "reader ROLES read ON shop"), `SELECT c.email, b.sku FROM contacts c JOIN buy b ON b.amount = c.score => null | p
		SELECT count(*) FROM (SELECT * FROM contacts LIMIT 3) t => 3
		SELECT count(*) FROM (SELECT * FROM contacts LIMIT 3) t WHERE email = 'a@x' => FORBIDDEN
		SELECT count(*) FROM contacts c JOIN buy b ON b.sku < c.email => FORBIDDEN
		SELECT count(*) FROM buy a, buy b WHERE a.contact.email = 'a@x' => FORBIDDEN
		SELECT count(*) FROM buy WHERE sku < (SELECT email FROM contacts LIMIT 1) => FORBIDDEN
		SELECT email FROM contacts UNION SELECT sku FROM buy => FORBIDDEN
		SELECT count(*) FROM segments.reachable r, buy => FORBIDDEN
		EXPLAIN ANALYZE SELECT count(*) FROM contacts c JOIN buy b ON b.sku < c.email => FORBIDDEN
		WITH w AS (SELECT * FROM contacts LIMIT 3) SELECT count(*) FROM w a JOIN w b USING (id) => 3
		WITH w AS (SELECT * FROM contacts LIMIT 3) SELECT count(*) FROM w a JOIN w b USING (email) => FORBIDDEN
		SELECT count(*) FROM buy a JOIN buy b USING (contact) JOIN products p ON p.sku = b.sku => FORBIDDEN
		SELECT count(*) FROM banned => FORBIDDEN`)
	converse(t, withToken(t, root, "counter ROLES count, personal ON shop WITH (minimum = 2)"), `SELECT sum(n) FROM (SELECT plan, count(*) AS n FROM contacts GROUP BY 1) t => 2
		SELECT * FROM (SELECT count(*) FROM contacts WHERE age = 36) t, (SELECT 1 AS one) u => null | 1
		SELECT count(*) FROM (SELECT plan FROM contacts LIMIT 9) t => FORBIDDEN
		SELECT count(*) FROM contacts c JOIN buy b ON b.amount = c.age => FORBIDDEN
		SELECT count(*) FROM (SELECT contact FROM buy GROUP BY 1 LIMIT 9) t => FORBIDDEN
		SELECT count(*) FROM contacts WHERE age >= (SELECT max(amount) FROM buy) => FORBIDDEN
		SELECT count(*) FROM products => FORBIDDEN`)
}

func TestOperatorsStayWithinTheirMemory(t *testing.T) {
	t.Parallel()
	root := openService(t)
	manyContacts(t, root, 40_000)
	small := withToken(t, root, "small ROLES export ON shop WITH (memory = 1MB)")
	const all = "(SELECT id, n FROM contacts UNION ALL SELECT id, -n FROM contacts) t"
	for _, text := range []string{
		"SELECT count(*) FROM contacts a JOIN contacts b ON a.n = b.n + 1 AND a.id <> b.id",
		"SELECT count(*) FROM (SELECT upper(id), n FROM " + all + " GROUP BY 1, 2) g",
		"SELECT * FROM " + all + " ORDER BY id",
		"SELECT max(r) FROM (SELECT rank() OVER (ORDER BY n) AS r FROM " + all + ") w",
	} {
		if _, err := do(small, text); !hasCode(err, diag.Limit) {
			t.Errorf("%s: %v", text, err)
		}
	}
	_, err := do(small, "SELECT count(*) FROM "+all+" WHERE n IN (SELECT n FROM contacts)")
	if !strings.Contains(fmt.Sprint(err), "group or filter each table in a subselect") {
		t.Errorf("the error does not name the form that scales: %v", err)
	}
	// What is streamed, kept up to a limit or left to the shards needs no memory here.
	converse(t, small, `SELECT sum(n), count(*) FROM `+all+` => 0 | 80000
		SELECT count(*) FROM (SELECT id, n FROM `+all+` GROUP BY id, n) g => 79999
		SELECT n FROM `+all+` ORDER BY n LIMIT 1 => -39999
		SELECT count(*) FROM contacts a JOIN contacts b ON a.n = b.n + 1 WHERE b.n < 100 => 100`)
	converse(t, withToken(t, root, "reader ROLES read ON shop"), "SELECT count(*) FROM "+all+" => 80000\nSELECT n FROM "+all+" => FORBIDDEN")
	if held := root.ReservedMemory(); held != 0 {
		t.Errorf("%d bytes are still reserved", held)
	}
}

func TestJoinBeyondTheMemoryOfTheNode(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	n := fixture.Node(t, node.Config{Memory: 40 << 20, Resident: func() int64 { return 20 << 20 }})
	s := New(n, Config{}).Local()
	mustDo(t, s, "CREATE BASE shop WITH (spread = 1)")
	manyContacts(t, s, 1000)
	const pairs = "SELECT max(r) FROM (SELECT row_number() OVER (ORDER BY a.n + b.n) AS r FROM contacts a, contacts b%s) t"
	_, err := do(s, fmt.Sprintf(pairs, ""))
	if !hasCode(err, diag.Limit) || !strings.Contains(err.Error(), "group or filter each table in a subselect") {
		t.Errorf("got %v, want a limit that names the form that scales", err)
	}

	converse(t, s, "SELECT median((a.n * 1000 + b.n) * 9000 + c.n) FROM contacts a, contacts b, contacts c WHERE c.n < 9 => LIMIT") // in the shards

	// One that would fit by itself is worth another attempt.
	fits := fmt.Sprintf(pairs, " WHERE b.n < 60")
	sch, _ := n.Schema("shop")
	err = n.WithMemory(t.Context(), sch, func(_ context.Context, other reserve.Account) error {
		if err := other.Reserve(14 << 20); err != nil {
			t.Fatal(err)
		}
		_, err := do(s, fits)
		return err
	})
	wantCode(t, err, diag.Unavailable)
	converse(t, s, fits+" => 60000")
}

// cancelledLater is a context that ends when it has been asked so often.
type cancelledLater struct {
	context.Context
	cancel context.CancelFunc
	left   *atomic.Int32
}

func (c cancelledLater) Err() error {
	if c.left.Add(-1) < 0 {
		c.cancel()
	}
	return c.Context.Err()
}

func TestPlanningEndsWithItsContext(t *testing.T) {
	t.Parallel()
	s := openService(t)
	manyContacts(t, s, 1)
	text := "SELECT count(*) FROM " + numbered(100, "contacts c#", ", ")
	for name, plan := range map[string]func(context.Context) error{
		"Prepare": func(ctx context.Context) error {
			_, err := s.PrepareContext(ctx, "shop", text)
			return err
		},
		"Signature": func(ctx context.Context) error {
			_, err := s.SignatureUnbound(ctx, "shop", text+" WHERE c1.n = $1")
			return err
		},
		"Check": func(ctx context.Context) error { return s.Check(ctx, "shop", text).Err },
	} {
		ctx, cancel := context.WithCancel(t.Context())
		left := &atomic.Int32{}
		left.Store(50)
		if err := plan(cancelledLater{ctx, cancel, left}); !hasCode(err, diag.Canceled) {
			t.Errorf("%s: got %v, want it cancelled among the tables", name, err)
		}
	}
}

// The statement would look at 8 billion pairs of rows.
func TestOperatorsStop(t *testing.T) {
	t.Parallel()
	s := openService(t)
	manyContacts(t, s, 2000)
	ctx, cancel := context.WithCancel(t.Context())
	const text = "SELECT n FROM contacts, (SELECT 1 AS x FROM contacts LIMIT 40) few UNION ALL SELECT count(*) FROM contacts a, contacts b, contacts c"
	_, err := s.Query(ctx, Request{Base: "shop", Text: text}, &answers{During: cancel})
	wantCode(t, err, diag.Canceled)
}

func TestNamesOfWithCannotMultiplyTheWork(t *testing.T) {
	t.Parallel()
	text := "WITH w0 AS (SELECT age FROM contacts)"
	for i := range 40 {
		text += fmt.Sprintf(", w%d AS (SELECT * FROM w%d UNION ALL SELECT * FROM w%[2]d)", i+1, i)
	}
	_, err := do(shopToJoin(t), text+" SELECT count(*) FROM w40")
	wantCode(t, err, diag.Limit)
}

func TestPlansRepeatNoWork(t *testing.T) {
	t.Parallel()
	s := shopToJoin(t)
	chain := "WITH w0 AS (SELECT id, age FROM contacts)"
	for i := range 30 {
		chain += fmt.Sprintf(", w%d AS (SELECT a.id, b.age FROM w%d a FULL JOIN w%[2]d b ON a.id = b.id)", i+1, i)
	}
	chain += " SELECT sum(age) FROM w30"
	converse(t, s, chain+" => "+mustDo(t, s, "SELECT sum(age) FROM contacts"))
	for _, c := range []struct {
		text, step string
		times      int
	}{
		{chain, "of contacts\n", 3}, // two scans, and the merging of the ranges
		{"SELECT count(*) FROM buy a JOIN buy b ON (a.contact = b.contact AND a.sku = b.sku) OR (b.contact = a.contact AND a.amount = b.amount)", "in the shards: hash join", 1},
		{"SELECT count(*) FROM buy a JOIN buy b USING (contact) JOIN products p ON p.sku = b.sku", "join", 1},
		{"SELECT x.n FROM buy a LEFT JOIN LATERAL (SELECT count(*) AS n FROM buy b WHERE b.contact = a.contact AND b.time < a.time) x ON TRUE", "in the shards: hash join", 1},
		{"SELECT x.sku FROM contacts c, LATERAL (SELECT sku FROM buy b WHERE b.contact = c.id ORDER BY time LIMIT 2) x", "at most 2 partners", 1},
	} {
		if got := mustDo(t, s, "EXPLAIN "+c.text); strings.Count(got, c.step) != c.times {
			t.Errorf("want %q %d times in\n%s", c.step, c.times, got)
		}
	}
}

func TestExplainSaysWhereEachStepRuns(t *testing.T) {
	t.Parallel()
	got := mustDo(t, shopToJoin(t), `EXPLAIN ANALYZE SELECT c.id, b.n FROM contacts c
		LEFT JOIN (SELECT amount, count(*) AS n FROM buy GROUP BY 1) b ON b.amount = c.age AND b.n > 0
		WHERE c.age < (SELECT max(price) * 3 FROM products) ORDER BY 1`)
	want := `
└─ on this node: sort the rows of all ranges of contacts · 2 rows
   └─ in the shards: hash join on b.amount = c.age · keeps all rows of the first
      ├─ in the shards: 2 columns of contacts · where c.age < (SELECT max(price) * 3 FROM products)
      │  └─ subquery, once
      │     └─ on this node: the first 2 rows · 1 row
      │        └─ on this node: compute 1 column · 1 row
      │           └─ on this node: one group of all rows, with 1 total · 1 row
      │              └─ on this node: the rows of the look-up products · 2 rows
      └─ in the shards: keep in memory, hashed by b.amount
         └─ in the shards: rows that are broadcast to all shards
            └─ in the shards: 2 columns of buy · group by amount, with 1 total · having b.n > 0 · 4 rows
total: 2 rows`
	if !strings.Contains(got, want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestParametersOfSeveralPieces(t *testing.T) {
	t.Parallel()
	s := shopToJoin(t)
	const text = "SELECT p.sku, t.n + $1 AS m FROM products p JOIN (SELECT sku, count(*) AS n FROM buy WHERE time WITHIN $2 GROUP BY 1 LIMIT $3) t USING (sku) WHERE p.price > $4"
	sig, err := s.SignatureUnbound(t.Context(), "shop", text)
	if got := fmt.Sprint(sig.ParamTypes); err != nil || got != "map[1:INT 2:TEXT 3:INT 4:INT]" || sig.Columns == nil || sig.Columns.NumFields() != 2 {
		t.Errorf("the parameters are %s, and the columns %v: %v", got, sig.Columns, err)
	}
	prepared, err := s.Prepare("shop", text)
	if err != nil {
		t.Fatal(err)
	}
	number := schema.Value{Kind: schema.KindInt, I: 5}
	params := map[string]schema.Value{"1": number, "2": {Kind: schema.KindText, S: "36500d"}, "3": number, "4": number}
	to := &answers{}
	if _, err := s.Execute(t.Context(), prepared.ID, Request{Params: params}, to); err != nil || to.String() != "p | 8" {
		t.Errorf("%s: %v", to, err)
	}
}
