package api

import (
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// TestWritesCheckAllPagesFirst has two pages of rows. What fails does so in the second, and must change nothing.
func TestWritesCheckAllPagesFirst(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	converse(t, openService(t), `CREATE ATTRIBUTE n INT
		CREATE ATTRIBUTE place INT
		INSERT INTO contacts (id, n) SELECT concat('c', i % 26000), i FROM generate_series(1, 26001) g (i) => EXISTS
		INSERT INTO contacts (id, n) SELECT nullif(concat('c', i), 'c26000'), i FROM generate_series(1, 26000) g (i) => INVALID
		UPSERT CONTACT 'c26000' SET n = 26000
		INSERT INTO contacts (id, n) SELECT concat('c', i), i FROM generate_series(1, 26000) g (i) => EXISTS
		COUNT => 1
		INSERT INTO contacts (id, n) SELECT concat('c', i), i FROM generate_series(1, 26000) g (i) ON CONFLICT DO NOTHING => 25999 rows stored
		UPDATE contacts SET place = s.i FROM (SELECT concat('c', least(i, 26000)) AS k, i FROM generate_series(1, 26001) g (i)) s WHERE s.k = id => INVALID
		COUNT place IS NOT NULL => 0
		UPDATE contacts SET n = s.r FROM (SELECT id, row_number() OVER (ORDER BY n DESC) AS r FROM contacts) s WHERE s.id = contacts.id => 26000 rows updated
		COUNT n + CAST(substring(id, 2) AS INT) = 26001 => 26000`)
}

// TestWritesTakeAQueryOfAnySize has more rows than a write holds at once.
func TestWritesTakeAQueryOfAnySize(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	t.Parallel()
	converse(t, openService(t), `CREATE ATTRIBUTE n INT
		CREATE ATTRIBUTE place INT
		CREATE EVENT buy (amount INT)
		INSERT INTO contacts (id, n) SELECT concat('c', i % 101000), i FROM generate_series(1, 101001) g (i) ON CONFLICT (id) DO UPDATE SET n = 0 => EXISTS
		INSERT INTO contacts (id, n) SELECT concat('c', i), i FROM generate_series(1, 101000) g (i) => 101000 rows stored
		UPDATE contacts SET place = n WHERE id IN (SELECT id FROM contacts ORDER BY n LIMIT 100500) RETURNING id => LIMIT
		UPDATE contacts SET place = n WHERE id IN (SELECT id FROM contacts ORDER BY n LIMIT 26000) => 26000 rows updated
		INSERT INTO buy (contact, amount) SELECT id, n FROM contacts => 101000 rows stored
		DELETE FROM buy WHERE amount IN (SELECT amount FROM buy ORDER BY amount LIMIT 100500) => 100500 rows deleted
		SELECT min(amount), count(*) FROM buy => 100501 | 500
		CREATE STATIC SEGMENT most AS id IN (SELECT id FROM contacts ORDER BY n LIMIT 100500) => segment most created with 100500 members
		DELETE FROM contacts WHERE id IN (SELECT id FROM contacts ORDER BY n LIMIT 26000) => 26000 rows deleted
		SELECT min(n), count(place) FROM contacts => 26001 | 0`)
}

// TestInsertSpellsKeysOverAllPages has the keys that decide about each other in different pages.
func TestInsertSpellsKeysOverAllPages(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	converse(t, openService(t), `CREATE ATTRIBUTE n INT
		INSERT INTO contacts (id) VALUES ('17'), ('18')
		INSERT INTO contacts (id, n) SELECT CASE i WHEN 1 THEN '17.0' WHEN 2 THEN '18.0' WHEN 26000 THEN '17' ELSE concat('c', i) END, i FROM generate_series(1, 26000) g (i) ORDER BY i ON CONFLICT (id) DO UPDATE SET n = excluded.n
		SELECT id, n FROM contacts WHERE id NOT LIKE 'c%' ORDER BY id => 17 | 26000; 17.0 | 1; 18 | 2
		CREATE LOOKUP mixed (k INT, n INT) KEY k
		INSERT INTO mixed (k, n) SELECT CASE i WHEN 26000 THEN 'none' ELSE concat('0', i) END, i FROM generate_series(1, 26000) g (i) ORDER BY i
		SELECT k FROM mixed WHERE n = 1 => 01
		CREATE LOOKUP whole (k INT, n INT) KEY k
		INSERT INTO whole (k, n) SELECT concat('0', i), i FROM generate_series(1, 26000) g (i)
		SELECT k FROM whole WHERE n = 1 => 1`)
}
