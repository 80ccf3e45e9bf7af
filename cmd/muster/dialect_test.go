package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

const setPostgreSQL = "SET muster.dialect = 'postgresql';"

func shellIn(t *testing.T, url string, exit int, lines ...string) string {
	t.Helper()
	args := []string{"shell", "--url", url, "--base", "shop"}
	for _, line := range lines {
		args = append(args, "-c", line)
	}
	return muster(t, exit, args...)
}

func TestSetDialect(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.run(exitOK, "UPSERT CONTACT 'a' SET age = 37")
	s.is(setPostgreSQL+"SELECT Age / 10 FROM contacts", "3")
	s.is("set session Muster.Dialect /* for a report */ to postgresql; SHOW muster.dialect", "postgresql")
	mustSay(t, s.run(exitOK, setPostgreSQL+"RESET muster.dialect; COUNT age / 10 = 3"), "\n0\n", "keeps its decimals")
	mustSay(t, s.run(exitFailed, "SET muster.dialect = 'mysql'"), "there is no dialect 'mysql'")
	mustSay(t, s.run(exitFailed, "SELECT id FROM contacts WHERE TRUE AND TRUE OR TRUE"), "SET muster.dialect")

	export := fmt.Sprintf("COPY (SELECT (Age / $n)::numeric(5, 1) AS Tens FROM contacts -- all\n) TO '%s'", filepath.Join(s.dir, "tens.csv"))
	s.run(exitOK, setPostgreSQL+export, "--param", "n=10")
	mustSay(t, s.read("tens.csv"), "tens", "3.0")
	mustSay(t, s.run(exitFailed, setPostgreSQL+fmt.Sprintf("COPY (SELECT 1, 2) TO '%s'", filepath.Join(s.dir, "two.parquet"))), "two columns", "AS")

	mustSay(t, shellIn(t, s.url, exitOK, setPostgreSQL, "COUNT Age / 10 = 3", "SELECT id, age / 10 * 111 FROM contacts WHERE _", `\chart`), "333")
	mustSay(t, shellIn(t, s.url, exitFailed, "COUNT age / 10 = 3", setPostgreSQL, "DELETE FROM contacts WHERE _"), "no condition that _")
	mustSay(t, shellIn(t, s.url, exitFailed, setPostgreSQL, "COUNT (age / 10.0)::numeric(5, 1) = 4", "DELETE FROM contacts WHERE _"), "write it out")
	mustSay(t, shellIn(t, s.url, exitOK, `\? dialect`, `\? rollup`), "SET muster.dialect", "GROUP BY ROLLUP")
}

func TestExportsNameTheUnitOfDurations(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.run(exitOK, "TRACK buy FOR 'a' AT '2026-01-01'")
	const query = "SELECT TIMESTAMP '2026-01-31' - max(time) AS recency FROM buy"
	for _, name := range []string{"r.csv", "r.ndjson", "r.arrow", "r.parquet"} {
		path := filepath.Join(s.dir, name)
		for way, said := range map[string]string{
			"COPY":    s.run(exitOK, fmt.Sprintf("COPY (%s) TO '%s'", query, path)),
			"-o":      s.run(exitOK, query, "--format", "auto", "-o", path),
			`\export`: shellIn(t, s.url, exitOK, query, `\export `+path),
		} {
			if strings.Count(said, "recency: a duration is exported as milliseconds") != 1 {
				t.Errorf("%s to %s says %s", way, name, said)
			}
		}
	}
	mustSay(t, s.read("r.parquet"), "milliseconds", "muster version "+release)
	if said := shellIn(t, s.url, exitOK, query); strings.Contains(said, "milliseconds") {
		t.Errorf("a table is no export, and says %s", said)
	}
}
