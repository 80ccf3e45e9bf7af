package pgd

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5"
)

func TestReturning(t *testing.T) {
	s := newServer(t, Config{})
	s.local("CREATE EVENT buy (no INT, n INT) ID no")
	s.connectInDialect().script(
		"INSERT INTO contacts (id, age) VALUES ('z', 1), ('a', 2), ('c', DEFAULT) ON CONFLICT DO NOTHING RETURNING contacts.id, age + 1 AS next",
		`<id:25,next:20> ["z" "2"] ["c" ""] INSERT 0 2 Z:I`,
		"INSERT INTO contacts (id) VALUES ('a') ON CONFLICT ON CONSTRAINT contacts_pkey DO NOTHING RETURNING id", "<id:25> INSERT 0 0 Z:I",
		"INSERT INTO contacts AS c (id, age) VALUES ('a', 5), ('b', 5), ('d', 5) ON CONFLICT (id) DO UPDATE SET age = c.age + excluded.age WHERE c.age < 40 RETURNING id, age",
		`… ["a" "36"] ["d" "5"] INSERT 0 2 Z:I`,
		"UPDATE contacts SET age = age + 1 WHERE age = 36 RETURNING age", `… ["37"] UPDATE 1 Z:I`,
		"UPDATE contacts SET created_at = DEFAULT, age = DEFAULT WHERE id = 'd' RETURNING created_at > '2025-01-01', age", `… ["t" ""] UPDATE 1 Z:I`,
		"UPDATE contacts SET age = 0 WHERE TRUE RETURNING nothing", "ERROR:42703… Z:I",
		"DELETE FROM contacts WHERE TRUE RETURNING count(*)", "ERROR:… Z:I",
		"INSERT INTO buy (contact, no, n) VALUES ('a', 1, 1), ('a', 1, 2), ('b', 1, 3) ON CONFLICT DO NOTHING RETURNING n", `… ["1"] ["3"] INSERT 0 2 Z:I`,
		"INSERT INTO buy (contact, no) VALUES ('a', 1), ('a', 2) ON CONFLICT DO NOTHING RETURNING *", `… ["a" … "2" ""] INSERT 0 1 Z:I`,
		"DELETE FROM buy USING contacts c WHERE c.id = buy.contact AND c.age = 40 RETURNING buy.n", `… ["3"] DELETE 1 Z:I`,
		"DELETE FROM contacts USING buy WHERE buy.contact = contacts.id RETURNING id, age", `… ["a" "37"] DELETE 1 Z:I`,
		"BEGIN READ ONLY", "BEGIN Z:T", "DELETE FROM contacts WHERE TRUE RETURNING id", "ERROR:25006… Z:E", "ROLLBACK", "ROLLBACK Z:I",
		"SET muster.commit_each_write = on", "SET Z:I",
		"BEGIN", "BEGIN Z:T", "DELETE FROM contacts WHERE id = 'z' RETURNING id", "… DELETE 1 Z:T", "ROLLBACK", "ERROR:…nothing was rolled back… Z:I",
	)
}

func TestWritesByKeys(t *testing.T) {
	s := newServer(t, Config{})
	s.local("CREATE OBJECT pet (age INT, kind TEXT)")
	s.local("CREATE LOOKUP product (cost DECIMAL(2)) KEY sku")
	s.connectInDialect().script(
		"INSERT INTO pet (contact, id, age) SELECT * FROM UNNEST(('{a,a,b}')::text[], ('{1,2,1}')::text[], ('{3,4,NULL}'::int2[])::bigint[])", "INSERT 0 3 Z:I",
		"INSERT INTO pet (contact, id) VALUES ('b', 1)", "ERROR:23505… Z:I",
		"UPDATE pet SET age = age + 1, kind = 'cat' WHERE contact = 'a' AND id = '2' RETURNING *", `… ["a" "2" "5" "cat"] UPDATE 1 Z:I`,
		"UPDATE contacts SET age = pet.age FROM pet WHERE pet.contact = contacts.id", "ERROR:…several different values… Z:I",
		"UPDATE contacts c SET age = c.age + p.age FROM pet p WHERE p.contact = c.id AND p.id = '1'", "UPDATE 2 Z:I",
		"UPDATE contacts SET tags = (CASE WHEN id = 'a' THEN '{p,q}'::text[] ELSE '{}' END)::text[], ltv = ltv * 1.1 WHERE TRUE", "UPDATE 2 Z:I",
		"SELECT age, ltv, cardinality(tags) FROM contacts ORDER BY id", `… ["34" "21.99" "2"] ["" "" "0"] …`,
		"INSERT INTO product (sku, cost) SELECT id, age / 3.0 FROM contacts", "INSERT 0 2 Z:I",
		"INSERT INTO product (sku) SELECT id, age FROM contacts", "ERROR:…2 values for 1 column… Z:I",
		"INSERT INTO product (sku) SELECT id FROM contacts WHERE FALSE ON CONFLICT (sku) DO UPDATE SET cost = product.price", "ERROR:42703… Z:I",
		"UPDATE product SET sku = 'x' WHERE TRUE", "ERROR:…does not change… Z:I",
		"DELETE FROM product WHERE cost > 0 RETURNING cost", `… ["11.33"] DELETE 1 Z:I`,
		"INSERT INTO contacts (id) SELECT n FROM generate_series(0, 100000) n RETURNING id", "ERROR:54000…nothing was changed… Z:I",
	)
	s.connect().script(
		"SET muster.dialect = muster", "SET Z:I",
		"UPDATE contacts SET age = contacts.age + 1 FROM product WHERE sku = id RETURNING age", `… ["1"] UPDATE 1 Z:I`,
		"UPDATE pet SET age = age * 2 WHERE kind = 'cat' RETURNING id, age", `… ["2" "10"] UPDATE 1 Z:I`,
	)
}

func TestWritesReadOnlyWhatTheCallerMay(t *testing.T) {
	s := newLockedServer(t, Config{})
	s.local("CREATE ATTRIBUTE salary INT PERSONAL")
	s.local("UPSERT CONTACT 'a' SET salary = 9")
	s.local("CREATE SEGMENT rich AS salary > 5")
	const upsert, forbidden = "INSERT INTO contacts (id, age) VALUES ('a', 1) ON CONFLICT (id) DO UPDATE SET ", "ERROR:42501… Z:I"
	s.connect(s.token("feed ROLES ingest ON shop")).script(
		upsert+"age = excluded.age", "… INSERT 0 1 Z:I",
		upsert+"age = 1 RETURNING note", forbidden, upsert+"age = 1 WHERE contacts.age > 30", forbidden,
		"INSERT INTO contacts (id) SELECT note FROM contacts", forbidden,
	)
	s.connect(s.token("app ROLES ingest, read, erase ON shop")).script(
		upsert+"age = 2 RETURNING age, salary", `WARNING(PERSONAL…) … ["2" ""] INSERT 0 1 Z:I`,
		upsert+"age = 3 RETURNING salary + 1", forbidden, upsert+"age = contacts.salary", forbidden, upsert+"salary = contacts.salary + 1", forbidden,
		"UPDATE contacts c SET age = d.salary FROM contacts d WHERE d.id = c.id", forbidden,
		"DELETE FROM contacts c USING segments.rich d WHERE d.id = c.id", forbidden,
		"INSERT INTO contacts (id, age) SELECT 'x', salary FROM contacts", forbidden,
		"INSERT INTO contacts (id) SELECT n::text FROM generate_series(0, 10000) n RETURNING id", forbidden,
		"UPDATE contacts c SET age = d.age + 1 FROM contacts d WHERE d.id = c.id AND c.id = 'a'", "… UPDATE 1 Z:I",
		"SELECT age FROM contacts ORDER BY id", `… ["3"] ["40"] SELECT 2 Z:I`,
	)
}

func TestConcurrentUpsertsLoseNothing(t *testing.T) {
	const writers, keys = 4, 20
	s := newServer(t, Config{})
	var all sync.WaitGroup
	var claims atomic.Int64
	for range writers {
		conn := s.inDialect(t, "")
		all.Go(func() {
			for i := range keys {
				var id string
				if conn.QueryRow(t.Context(), "INSERT INTO contacts (id) VALUES ($1) ON CONFLICT DO NOTHING RETURNING id", fmt.Sprint("claim", i)).Scan(&id) == nil {
					claims.Add(1)
				}
				_, err := conn.Exec(t.Context(), "INSERT INTO contacts (id, age) VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET age = contacts.age + excluded.age", fmt.Sprint(i), 1)
				if err != nil {
					t.Error(err)
				}
			}
		})
	}
	all.Wait()
	if claims.Load() != keys {
		t.Errorf("%d claims of %d keys", claims.Load(), keys)
	}
	s.connect().script(fmt.Sprint("COUNT age = ", writers), fmt.Sprintf(`… ["%d"] …`, keys))
}

func TestParametersOfWritesGetTheirTypes(t *testing.T) {
	s := newServer(t, Config{})
	s.local("CREATE LOOKUP product (cost INT) KEY sku")
	conn := s.inDialect(t, "")
	for _, text := range []string{
		"INSERT INTO product (sku, cost) VALUES ('a', $1), ('b', $2) RETURNING cost",
		"UPDATE product SET cost = $1 WHERE cost = $2 RETURNING cost",
		"UPDATE contacts c SET age = $1 FROM product p WHERE p.sku = c.id AND p.cost > $2 RETURNING c.age",
		"DELETE FROM contacts c WHERE c.age = $1 AND c.age > $2 RETURNING age",
	} {
		var n int
		if err := conn.QueryRow(t.Context(), text, 7, 5).Scan(&n); err != nil || n != 7 {
			t.Errorf("%s: %d, %v", text, n, err)
		}
	}
}

func TestLockingClauses(t *testing.T) {
	newServer(t, Config{}).connectInDialect().script(
		"SET muster.ignore_locks = on", "SET Z:I",
		`SELECT id FROM contacts WHERE id = 'a' LIMIT 21 FOR NO KEY UPDATE OF "contacts";`, `<id:25> ["a"] SELECT 1 Z:I`,
		"SELECT id FROM contacts FOR UPDATE SKIP LOCKED", "ERROR:0A000… Z:I",
		"SELECT id FROM contacts WHERE id <> ' for update' AND id = 'a' -- for update", `<id:25> ["a"] SELECT 1 Z:I`,
	)
}

func TestMissingTable(t *testing.T) {
	c := newServer(t, Config{}).connectInDialect()
	for _, text := range []string{
		"SELECT * FROM nosuch", "SELECT * FROM dataset.state", "SELECT 1 FROM contacts c JOIN public.nosuch n ON n.contact = c.id", "INSERT INTO nosuch (a) VALUES (1)",
		"UPDATE nosuch SET a = 1 WHERE TRUE", "DELETE FROM nosuch WHERE TRUE", "SELECT id FROM contacts WHERE id IN (SELECT contact FROM nosuch)",
		"SELECT count(*) FROM (SELECT * FROM nosuch) t",
	} {
		c.script(text, "ERROR:42P01… Z:I")
	}
}

func TestBinaryCopyOfIntegerKeys(t *testing.T) {
	s := newServer(t, Config{})
	s.local("CREATE EVENT buy (sku INT)")
	s.local("CREATE LOOKUP product (stock INT) KEY sku")
	s.local("TRACK seen FOR 'a' (sku = 'x')")
	conn := connectTo(t, "postgres://ann@"+s.addr+"/shop?sslmode=disable")
	if _, err := conn.CopyFrom(t.Context(), pgx.Identifier{"product"}, []string{"sku"}, pgx.CopyFromRows([][]any{{10}, {9}})); err != nil {
		t.Fatal(err)
	}
	s.connectInDialect().script(
		"SELECT sku FROM product ORDER BY 1", `<sku:20> ["9"] ["10"] …`,
		"SELECT data_type FROM information_schema.columns WHERE table_name = 'product' AND column_name = 'sku'", `… ["bigint"] …`,
	)
}
