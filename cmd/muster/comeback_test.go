package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/storage/testseed"
)

// everyType are the attributes of a contact and the properties of an event in TestWhatIsWrittenComesBack.
var everyType = []string{"b BOOL", "i INT", "f FLOAT", "d DECIMAL(3)", "t TEXT", "zip TEXT", "day DATE", "at TIMESTAMP", "s SET"}

// awkwardText returns a text that some format, spreadsheet or reader takes for something else.
func awkwardText(r *rand.Rand) string {
	pieces := []string{
		"a", ",", ";", "\"", "\n", "\t", "\\", " ", "'", "[", "]", "{", "ż", "😀", "e\u0301", "=1+2", "+48", "@x", "null", "NaN", "true", "007", "1.5",
		"1,5", "2026-01-01", "01/02/2026", "|", "\r\n", "\r", "#", "-", `="7"`, "//", "sep=;", "\u00a0", "```",
	}
	var b strings.Builder
	for range r.IntN(6) {
		b.WriteString(pieces[r.IntN(len(pieces))])
	}
	return b.String()
}

// randomValues returns a value of every type, some of them null, as JSON has them.
func randomValues(r *rand.Rand) map[string]any {
	at := time.UnixMilli(r.Int64N(4e12)).UTC()
	all := map[string]any{
		"b": r.IntN(2) == 0, "i": json.Number(fmt.Sprint(r.Int64() - r.Int64())), "f": r.NormFloat64() * 1e10,
		"d": json.Number(fmt.Sprintf("%d.%03d", r.IntN(2e9)-1e9, r.IntN(1000))), "t": awkwardText(r), "zip": fmt.Sprintf("%05d", r.IntN(1e5)),
		"day": at.Format(time.DateOnly), "at": at.Format("2006-01-02T15:04:05.000Z"),
		"s": []string{"x" + awkwardText(r), "y" + awkwardText(r), awkwardText(r) + "z"}[:r.IntN(4)],
	}
	for name := range testseed.InOrder(all) {
		if r.IntN(5) == 0 {
			all[name] = nil
		}
	}
	return all
}

// backBase is a base of its own for what comes back.
type backBase struct {
	*shopBase
	name string
}

func (s *shopBase) back(name string, declared bool) *backBase {
	s.t.Helper()
	b := &backBase{s, name}
	muster(s.t, exitOK, "query", "--url", s.url, "-c", "CREATE BASE "+name)
	if declared {
		b.run(exitOK, "CREATE ATTRIBUTE "+strings.Join(everyType, "; CREATE ATTRIBUTE ")+"; CREATE EVENT seen (n INT, "+strings.Join(everyType, ", ")+")")
	}
	return b
}

func (b *backBase) run(code int, statement string) string {
	b.t.Helper()
	return muster(b.t, code, "query", "--url", b.url, "--base", b.name, "--format", "csv", "-c", statement)
}

// post sends rows to one of the base's routes.
func (b *backBase) post(route, contentType string, body []byte) {
	b.t.Helper()
	res, err := http.Post(b.url+"/v1/bases/"+b.name+"/"+route, contentType, bytes.NewReader(body))
	if err != nil {
		b.t.Fatal(err)
	}
	defer res.Body.Close()
	var got struct{ Rejected int }
	text, err := io.ReadAll(res.Body)
	if err == nil {
		err = json.Unmarshal(text, &got)
	}
	if err != nil || res.StatusCode != http.StatusOK || got.Rejected > 0 {
		b.t.Errorf("%s: %s, %v\n%.2000s", contentType, res.Status, err, text)
	}
}

// TestWhatIsWrittenComesBack writes random contacts and events of every type in every format and loads the files into
// bases of their own, by COPY and over HTTP: each is as the first.
func TestWhatIsWrittenComesBack(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	t.Parallel()
	seed := testseed.Draw(t)
	r := rand.New(rand.NewPCG(seed, 0))
	s := newShop(t)
	first := s.back("first", true)
	var contacts, events []any
	for i := range 120 {
		c := randomValues(r)
		if i == 0 { // an apostrophe that is no spreadsheet's mark
			c["t"], c["zip"] = "'1,51.5", "'00501"
		}
		// COPY would ask about an id with a decomposed accent.
		c["id"] = fmt.Sprintf("%03d%s", i, strings.Trim(strings.ReplaceAll(awkwardText(r), "e\u0301", "é"), " \u00a0\t\r\n"))
		if i == 1 { // a row that looks like totals
			c = map[string]any{"id": "Total", "i": 12}
		}
		contacts = append(contacts, c)
		for range r.IntN(4) {
			e := randomValues(r)
			e["contact"], e["time"], e["n"] = c["id"], time.UnixMilli(1_767_225_600_000+r.Int64N(1e10)).UTC().Format("2006-01-02T15:04:05.000Z"), len(events)
			events = append(events, e)
		}
	}
	for route, rows := range map[string][]any{"contacts": contacts, "events/seen": events} {
		body, err := json.Marshal(rows)
		if err != nil {
			t.Fatal(err)
		}
		first.post(route, "application/json", body)
	}
	questions := map[string]string{
		"contacts": "SELECT id, b, i, f, d, t, zip, day, at, s FROM contacts ORDER BY id",
		"seen":     "SELECT contact, time, n, b, i, f, d, t, zip, day, at, s FROM seen ORDER BY n",
	}
	fractions := regexp.MustCompile(`(T\d\d:\d\d:\d\d)\.\d{3}Z`) // of seconds, which a file for Excel does not have
	for i, form := range []struct {
		file, with, contentType string
		typed                   bool // the file says the types, so that a base need not
	}{
		{"x.csv", "", "text/csv", false},
		{"x.tsv", "", "text/csv", false},
		{"semicolons.csv", " WITH (delimiter = ';', decimal = ',')", "text/csv", false},
		{"excel.csv", " WITH (excel)", "text/csv", false},
		{"excel-commas.csv", " WITH (excel, delimiter = '|', decimal = ',')", "text/csv", false},
		{"x.ndjson", "", "application/x-ndjson", false},
		{"x.parquet", "", "application/vnd.apache.parquet", true},
		{"x.arrow", "", "application/vnd.apache.arrow.file", true},
		{"x.arrows", "", "application/vnd.apache.arrow.stream", true},
	} {
		copied, sent := s.back(fmt.Sprintf("copied%d", i), !form.typed), s.back(fmt.Sprintf("sent%d", i), true)
		for table, question := range questions {
			path := filepath.Join(s.dir, table+form.file)
			first.run(exitOK, fmt.Sprintf("COPY (%s) TO '%s'%s", question, path, form.with))
			copied.run(exitOK, fmt.Sprintf("COPY %s FROM '%s'", table, path))
			route := strings.Replace(table, "seen", "events/seen", 1)
			sent.post(route, form.contentType, []byte(s.read(table+form.file)))
			want := first.run(exitOK, question)
			if strings.Contains(form.with, "excel") {
				want = fractions.ReplaceAllString(want, "${1}Z")
			}
			if strings.Count(want, "\n") <= len(contacts) {
				t.Fatalf("%s has few rows:\n%s", table, want)
			}
			for _, b := range []*backBase{copied, sent} {
				if got := b.run(exitOK, question); got != want {
					t.Errorf("%s of %s in base %s: %s", table, form.file, b.name, firstDifference(got, want))
				}
			}
		}
	}
}

// TestWhatTheReaderIsTold goes the way of its options and notes, and of a list's values, which are read twice.
func TestWhatTheReaderIsTold(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	file := func(name, text string) string {
		path := filepath.Join(s.dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return "'" + path + "'"
	}
	people := file("people.dat", "id,street,more,code\n\"'-42\",Stra\xdfe,\"{\"\"size\"\": 42}\",\"\"\nTotal,,,1\n")
	s.run(exitOK, "CREATE ATTRIBUTE code TEXT")
	mustSay(t, s.run(exitOK, "COPY contacts FROM "+people+" (id = id, size = more.size, code = code) WITH (format = 'csv', json = 'more', empty = 'null', totals = 'skip')"), "1 line of totals (line 3)")
	mustSay(t, s.run(exitOK, "CREATE STATIC SEGMENT listed FROM "+people+" WITH (totals = 'skip')"), "1 line of totals (line 3)")
	s.run(exitOK, "CREATE STATIC SEGMENT named FROM "+file("ids.json", `["'-42"]`))
	s.is("COUNT size = 42 AND code IS NULL AND IN SEGMENT listed AND IN SEGMENT named", "1")
}

// firstDifference shows where two answers part.
func firstDifference(got, want string) string {
	at := 0
	for at < min(len(got), len(want)) && got[at] == want[at] {
		at++
	}
	from := max(0, at-80)
	return fmt.Sprintf("got\n%q\nwant\n%q", got[from:min(len(got), at+80)], want[from:min(len(want), at+80)])
}

// TestDurationsAreTold holds that a column which no attribute holds is not passed over without a word.
func TestDurationsAreTold(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.run(exitOK, "CREATE ATTRIBUTE came TIMESTAMP; CREATE ATTRIBUTE went TIMESTAMP; UPSERT CONTACT 'a' SET came = '2026-01-01 10:00', went = '2026-01-01 10:01:30'")
	path := filepath.Join(s.dir, "stays.arrow")
	s.run(exitOK, "COPY (SELECT id, went - came AS stay FROM contacts) TO '"+path+"'")
	mustSay(t, s.run(exitOK, "COPY contacts FROM '"+path+"'"), "left out: stay", "stay / 1 SECOND")
	s.run(exitOK, "COPY contacts FROM '"+path+"' (*, stay = stay / 1 SECOND)")
	s.is("SELECT stay FROM contacts", "90")
}
