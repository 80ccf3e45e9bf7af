package api

import (
	"fmt"
	"strings"
	"testing"
)

// These statements have more than one way to run, and each way must give the same answer.

func TestBroadcastIsPlacedByItsRealSize(t *testing.T) {
	t.Parallel()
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
