package main

import (
	"encoding/base64"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/apache/arrow/go/v17/parquet/file"
)

// berlinShop has a purchase in winter and one in summer, each at noon.
func berlinShop(t *testing.T) *shopBase {
	t.Helper()
	s := &shopBase{t, testServer(t), t.TempDir()}
	s.run(exitOK, `CREATE BASE shop WITH (timezone = 'Europe/Berlin', spread = 1);
		UPSERT CONTACT 'a' SET age = 37;
		TRACK buy FOR 'a' AT '2026-01-15 12:00' (amount = 10);
		TRACK buy FOR 'b' AT '2025-07-15 12:00' (amount = 30)`)
	return s
}

func TestExportsKeepLocalTime(t *testing.T) {
	t.Parallel()
	s := berlinShop(t)
	const (
		months = "SELECT date_trunc('month', time) AS month FROM buy ORDER BY 1"
		option = " WITH (timezone = 'Europe/Berlin')"
		note   = "month: timestamps are exported in UTC, but the base is in Europe/Berlin"
	)
	for _, name := range []string{"m.csv", "m.tsv", "m.ndjson", "m.md"} {
		path := filepath.Join(s.dir, name)
		for way, export := range map[string]func(option string) string{
			"COPY": func(option string) string {
				return s.run(exitOK, setPostgreSQL+fmt.Sprintf("COPY (%s) TO '%s'%s", months, path, option))
			},
			`\export`: func(option string) string {
				return shellIn(t, s.url, exitOK, setPostgreSQL, months, `\export `+path+option)
			},
		} {
			if said := export(""); strings.Count(said, note) != 1 {
				t.Errorf("%s to %s says %s", way, name, said)
			}
			mustSay(t, s.read(name), "2025-06-30T22:00:00Z", "2025-12-31T23:00:00Z")
			if said := export(option); strings.Contains(said, "UTC") {
				t.Errorf("%s to %s with a zone says %s", way, name, said)
			}
			mustSay(t, s.read(name), "2025-07-01T00:00:00+02:00", "2026-01-01T00:00:00+01:00")
		}
	}
	mustSay(t, s.run(exitOK, setPostgreSQL+months), note)
	mustSay(t, s.run(exitOK, "SELECT max(time) FROM buy", "--timezone=-03:30"), "2026-01-15T07:30:00-03:30")
	mustSay(t, s.run(exitFailed, "COPY (SELECT time FROM buy) TO 'x.csv' WITH (timezone = 'Europe/Berlim')"), "Europe/Berlin")

	sheet := fmt.Sprintf("COPY (SELECT time FROM buy) TO '%s' WITH (excel", filepath.Join(s.dir, "x.csv"))
	if said := s.run(exitOK, sheet+")"); strings.Contains(said, "UTC") {
		t.Errorf("a file for Excel has local time, and says %s", said)
	}
	s.run(exitOK, sheet+", timezone = 'Asia/Tokyo')")
	mustSay(t, s.read("x.csv"), "2026-01-15 20:00:00")
}

func TestParquetCarriesItsZone(t *testing.T) {
	t.Parallel()
	s := berlinShop(t)
	path := filepath.Join(s.dir, "t.parquet")
	s.run(exitOK, fmt.Sprintf("COPY (SELECT contact, time, time AT TIME ZONE 'Asia/Tokyo' AS clock FROM buy) TO '%s' WITH (timezone = 'Europe/Berlin')", path))
	f, err := file.OpenParquetFile(path, false)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	stored := f.MetaData().KeyValueMetadata().FindValue("ARROW:schema")
	if stored == nil {
		t.Fatal("the file has no Arrow schema")
	}
	r, err := ipc.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(*stored)))
	if err != nil {
		t.Fatal(err)
	}
	defer r.Release()
	mustSay(t, r.Schema().String(), "time: type=timestamp[ms, tz=Europe/Berlin]", "clock: type=timestamp[ms],")

	s.run(exitOK, fmt.Sprintf("COPY again FROM '%s'", path))
	s.is("SELECT count(*) FROM again a JOIN buy b USING (contact, time)", "2")
}

func TestAtTimeZoneIsExportedAsItsClockReads(t *testing.T) {
	t.Parallel()
	s := berlinShop(t)
	const newYork = "SELECT time AT TIME ZONE 'America/New_York' AS t FROM buy WHERE contact = 'a'"
	for _, query := range []string{newYork, setPostgreSQL + newYork, setPostgreSQL + "WITH w AS (" + newYork + ") SELECT max(t) FROM w"} {
		s.is(query, "2026-01-15T06:00:00")
	}
	mustSay(t, s.run(exitOK, newYork, "--format", "json"), `"TIMESTAMP WITHOUT TIME ZONE"`, `"2026-01-15T06:00:00"`)
	mustSay(t, shellIn(t, s.url, exitOK, newYork, `\export `+filepath.Join(s.dir, "t.csv")), "2026-01-15 06:00:00 ")
	mustSay(t, s.read("t.csv"), "2026-01-15T06:00:00\n")

	for column, want := range map[string]string{
		"min(%s)": "20:00:00", "min(coalesce(%s, NULL))": "20:00:00", "max(CASE WHEN TRUE THEN %s END)": "20:00:00", "min(%s + 1h)": "21:00:00",
	} {
		s.is("SELECT "+fmt.Sprintf(column, "time AT TIME ZONE 'Asia/Tokyo'")+" FROM buy WHERE contact = 'a'", "2026-01-15T"+want)
	}

	const noon = setPostgreSQL + "SELECT time::timestamp, time AT TIME ZONE 'Asia/Tokyo' FROM buy WHERE contact = 'a'"
	mustSay(t, s.run(exitOK, noon), "2026-01-15T12:00:00,2026-01-15T20:00:00\n")
	mustSay(t, s.run(exitOK, noon, "--timezone", "UTC"), "2026-01-15T12:00:00,2026-01-15T20:00:00\n")
}

func TestWarningsReachThePersonOnce(t *testing.T) {
	t.Parallel()
	s := berlinShop(t)
	const (
		latest = "SELECT substring(id, -1) FROM contacts"
		spread = "SELECT a.amount / 2 FROM buy a JOIN buy b USING (contact)"
	)
	for _, c := range []struct {
		lines []string
		note  string
		times int
	}{
		{[]string{latest, latest}, "counts a negative position", 1},
		{[]string{latest}, "SET muster.dialect = 'postgresql' gives", 1},
		{[]string{"CREATE SEGMENT thirties AS age / 10 = 3"}, "keeps its decimals", 1},
		{[]string{spread, spread}, "keeps its decimals", 1},
		{[]string{"SELECT sum(amount) / count(*) FROM buy"}, "note:", 0},
		{[]string{"SELECT sum(amount) / count(*), sum(amount) / 10 FROM buy"}, "keeps its decimals", 1},
		{[]string{"SET muster.dialect = 'muster'", latest}, "note:", 0},
		{[]string{"SET muster.dialect = 'muster'", "RESET muster.dialect", latest}, "note:", 1},
		{[]string{setPostgreSQL, latest, spread}, "note:", 0},
		{[]string{`\set day '2026-01-15'`, "COUNT DID buy[time <= $day]"}, "ends at the first midnight of '2026-01-15'", 1},
	} {
		if said := shellIn(t, s.url, exitOK, c.lines...); strings.Count(said, c.note) != c.times {
			t.Errorf("%q should say %q %d times:\n%s", c.lines, c.note, c.times, said)
		}
	}
	mustSay(t, s.run(exitFailed, setPostgreSQL+"COUNT age(created_at) > INTERVAL '40 years'"), "age(…) cannot be used as a value", "years_since")
}

func TestBothFormsInTheRefusalOfPERRun(t *testing.T) {
	t.Parallel()
	s := berlinShop(t)
	s.run(exitOK, "TRACK buy FOR 'b' AT '2026-01-10' (amount = 30); TRACK buy FOR 'b' AT '2026-01-11' (amount = 30)")
	said := s.run(exitFailed, "COUNT DID buy PER amount [count(*) >= 2] SINCE '2026-01-01'")
	forms := strings.Split(said, ", write ")
	if len(forms) != 3 {
		t.Fatal(said)
	}
	ofEvents, _, _ := strings.Cut(forms[1], ". Or")
	ofGroups, _, _ := strings.Cut(forms[2], "\n")
	s.is("COUNT "+ofEvents, "1")
	s.is("COUNT "+ofGroups, "0")
}
