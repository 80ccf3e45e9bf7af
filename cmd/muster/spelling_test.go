package main

import (
	"encoding/csv"
	"fmt"
	"math/rand/v2"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/storage/testseed"
)

// spelling is how the people of some region write a table.
type spelling struct {
	delimiter      rune
	mark, grouping string
	day, dates     string // a layout of Go, and the option that says it
	null, between  string
}

func randomSpelling(r *rand.Rand) spelling {
	pick := func(some ...string) string { return some[r.IntN(len(some))] }
	s := spelling{delimiter: rune(pick(",", ";", "\t")[0]), null: pick("", "", "NULL", `\N`, "n/a"), between: pick(",", ";", "|")}
	s.mark, s.grouping, _ = strings.Cut(pick("./", "./,", ",/", ",/.", ",/\u00a0", "./'"), "/")
	s.day, s.dates, _ = strings.Cut(pick("2006-01-02=YYYY-MM-DD", "02.01.2006=DD.MM.YYYY", "02/01/2006=DD/MM/YYYY", "1/2/2006=MM/DD/YYYY"), "=")
	return s
}

// number writes hundredths, and whole numbers without decimals.
func (s *spelling) number(cents int) string {
	text := strconv.Itoa(cents / 100)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + s.grouping + text[i:]
	}
	if cents%100 == 0 {
		return text
	}
	return fmt.Sprintf("%s%s%02d", text, s.mark, cents%100)
}

// spelledRow is a row as a file has it, and as Muster is to answer it.
type spelledRow struct{ cells, want []string }

// randomRow favours the cells that have two readings.
func (s *spelling) randomRow(r *rand.Rand, id string) spelledRow {
	n, cents := 100*r.IntN(3000), 100*r.IntN(3000)+r.IntN(3)/2*r.IntN(100)
	at := time.Date(2025, time.Month(1+r.IntN(12)), 1+r.IntN(14), r.IntN(24), r.IntN(60), 0, 0, time.UTC)
	tags := []string{"a", "b", "c"}[r.IntN(3):]
	row := spelledRow{
		[]string{id, s.number(n), s.number(cents), at.Format(s.day), at.Format(s.day + " 15:04"), strings.Join(tags, s.between)},
		[]string{id, strconv.Itoa(n / 100), fmt.Sprintf("%d.%02d", cents/100, cents%100), at.Format(time.DateOnly), at.Format(time.RFC3339), strconv.Itoa(len(tags))},
	}
	if i := 1 + r.IntN(12); i < len(row.cells)-1 && id != "c0" {
		row.cells[i], row.want[i] = s.null, ""
	}
	return row
}

func (s *spelling) text(rows []spelledRow) string {
	var out strings.Builder
	w := csv.NewWriter(&out)
	w.Comma = s.delimiter
	w.Write([]string{"id", "n", "amount", "day", "at", "tags"})
	for _, row := range rows {
		w.Write(row.cells)
	}
	w.Flush()
	return out.String()
}

// load brings in a part of a table, and returns what was said if that did not take all rows.
func (s *spelling) load(b *backBase, text, list string, post bool, options ...string) (refusal string) {
	if post {
		query := url.Values{}
		for i := 0; i < len(options); i += 2 {
			query.Add(options[i], options[i+1])
		}
		if said := b.send("contacts?"+query.Encode(), "text/csv", text); !strings.Contains(said, `"rejected":0`) {
			return said
		}
		return ""
	}
	with := "header = true"
	for i := 0; i < len(options); i += 2 {
		with += fmt.Sprintf(", %s = '%s'", options[i], options[i+1])
	}
	if said, ok := b.try(fmt.Sprintf("COPY contacts FROM '%s' %s WITH (%s) AGAIN", b.file("part.csv", text), list, with)); !ok {
		return said
	}
	return ""
}

// TestAnySpellingGivesOneBase loads a random table in a random spelling, shuffled and cut into files and requests, with
// declared or inferred types, through bare columns or expressions. Each part goes in as it was meant, or its refusal names
// an option, with which it does.
func TestAnySpellingGivesOneBase(t *testing.T) {
	seed := testseed.Draw(t)
	server := testServer(t)
	for round := range testseed.Rounds(48) {
		t.Run(fmt.Sprint(round), func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewPCG(seed, uint64(round)))
			b := &backBase{&shopBase{t, server, t.TempDir()}, fmt.Sprint("b", round)}
			muster(t, exitOK, "query", "--url", server, "-c", "CREATE BASE "+b.name+" WITH (spread = 1)")
			b.run(exitOK, "CREATE ATTRIBUTE tags SET")
			if r.IntN(2) == 0 {
				b.run(exitOK, "CREATE ATTRIBUTE n INT; CREATE ATTRIBUTE amount DECIMAL(2); CREATE ATTRIBUTE day DATE; CREATE ATTRIBUTE at TIMESTAMP")
			}
			s := randomSpelling(r)
			rows, want := s.randomTable(r, round%16 == 0)
			s.loadInParts(r, b, rows)
			got, _ := b.try("SELECT id, n, amount + 0.00, day, at, size(tags) FROM contacts WHERE id LIKE 'c%' ORDER BY id")
			if _, got, _ = strings.Cut(strings.TrimSpace(got), "\n"); got != want {
				t.Errorf("%+v\n%s\nwant\n%s", s, got, want)
			}
		})
	}
}

// randomTable returns rows in any order, and the answer for those whose ids begin with c. A long one has several blocks.
func (s *spelling) randomTable(r *rand.Rand, long bool) (rows []spelledRow, want string) {
	var lines []string
	for i := range 1 + r.IntN(9) {
		rows = append(rows, s.randomRow(r, fmt.Sprint("c", i)))
		lines = append(lines, strings.Join(rows[i].want, ","))
	}
	for i := 0; long && i < 2*tabular.BatchRows; i++ {
		rows = append(rows, spelledRow{cells: slices.Concat([]string{fmt.Sprint("x", i)}, rows[0].cells[1:])})
	}
	r.Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
	return rows, strings.Join(lines, "\n")
}

func (s *spelling) loadInParts(r *rand.Rand, b *backBase, rows []spelledRow) {
	for len(rows) > 0 {
		part := rows[:max(1+r.IntN(len(rows)), min(len(rows), len(rows)/100*60))]
		rows = rows[len(part):]
		list, post := "", r.IntN(3) == 0
		if r.IntN(2) == 0 && !slices.ContainsFunc(part, func(row spelledRow) bool { return slices.Contains(row.want, "") }) {
			list = "(id = id, n = n * 1, amount = coalesce(amount, amount), day = coalesce(day, day), at = coalesce(at, at), tags = trim(tags))"
		}
		text := s.text(part)
		refusal := s.load(b, text, list, post)
		if refusal == "" {
			continue
		}
		if !slices.ContainsFunc([]string{"decimal", "dates", "sets", "null"}, func(option string) bool { return strings.Contains(refusal, option+" = '") }) {
			b.t.Fatalf("the refusal names no option: %.600s\n%.600s", refusal, text)
		}
		if again := s.load(b, text, list, post, "decimal", s.mark, "dates", s.dates, "sets", s.between, "null", s.null); again != "" {
			b.t.Fatalf("%+v: %.600s\n%.600s", s, again, text)
		}
	}
}
