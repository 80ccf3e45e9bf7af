package api

import (
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

func TestSubqueriesBuildOnTheSmallerSide(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	root := openService(t)
	converse(t, root, `CREATE EVENT sale (item INT, sku TEXT)
		INSERT INTO sale (contact, item, sku) SELECT concat('c', i % 100), nullif(i, 77) * 1000, concat('s', i) FROM generate_series(1, 60000) g(i)`)
	const few = "SELECT n FROM (VALUES (3, 5000, 's5'), (1, 7, 's7'), (4, NULL, NULL), (2, 5000, 'x')) f(n, k, s) WHERE "
	// The sales would not fit this memory.
	converse(t, withToken(t, root, "small ROLES export ON shop WITH (memory = 1MB)"), few+`k IN (SELECT item FROM sale) => 3; 2
		`+few+`s IN (SELECT sku FROM sale) => 3; 1
		`+few+`EXISTS (SELECT 1 FROM sale WHERE item = k AND sku = s) => 3
		`+few+`k * 1.0 IN (SELECT item FROM sale) => 3; 2
		`+few+`k IN (SELECT item - 993 FROM sale) => 1
		`+few+`k NOT IN (SELECT item FROM sale WHERE item > 5000) => 3; 1; 2
		`+few+`k NOT IN (SELECT item FROM sale WHERE item < 0) => 3; 1; 4; 2
		SELECT count(*) FROM (`+few+`k NOT IN (SELECT item FROM sale)) t => 0
		SELECT count(*) FROM (`+few+`n > 9 AND s IN (SELECT sku FROM sale)) t => 0
		`+few+`NOT EXISTS (SELECT 1 FROM sale WHERE item = k AND sku < s) => 3; 1; 4
		`+few+`n = 1 OR k IN (SELECT item FROM sale) => 3; 1; 2
		`+few+`n = 1 OR NOT (n = 2 OR k IN (SELECT item FROM sale WHERE item < 3000)) => 3; 1
		`+few+`n = 4 OR EXISTS (SELECT 1 FROM sale WHERE sku = s) => 3; 1; 4
		SELECT count(*) FROM generate_series(500, 100000, 500) g(i) WHERE i IN (SELECT item FROM sale) => 99`)
	// The planner takes a series for small.
	converse(t, root, "SELECT count(*) FROM generate_series(1, 100000) g(i) WHERE i IN (SELECT item FROM sale) => 99")

	// The outer rows are read again for their keys while their first batch waits for the index.
	converse(t, root, "SELECT sum(i) FROM generate_series(1, 9000) g(i) WHERE i IN (SELECT item FROM sale) => 45000")

	// An error does not depend on which keys are looked for.
	converse(t, root, "SELECT count(*) FROM (VALUES (-1)) v(i) WHERE i IN (SELECT item FROM sale WHERE CAST(sku AS INT) > 0) => TYPE_MISMATCH")

	got := mustDo(t, root, "EXPLAIN ANALYZE "+few+"k IN (SELECT item FROM sale)")
	if !strings.Contains(got, "of sale · 1 row") {
		t.Errorf("the shards send sales that nobody looks for:\n%s", got)
	}
	if held := root.ReservedMemory(); held != 0 {
		t.Errorf("%d bytes are still reserved", held)
	}
}
