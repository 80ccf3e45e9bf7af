package main

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/results"
	_ "github.com/musterdb/muster/storage/testnet"
)

// canned gives the same answer to every question.
type canned answer

func (canned) name() string { return "canned" }

func (c canned) ask(context.Context, *question, *bench.Constants) (answer, time.Duration, bool, error) {
	return answer(c), time.Millisecond, true, nil
}

func (c canned) export(_ context.Context, _ *question, _ *bench.Constants, file string) error {
	return os.WriteFile(file, []byte(strings.Join(c, "\n")), 0o600)
}

func TestDifferentAnswerStopsTheRun(t *testing.T) {
	right := canned{"a | 1", "b | 2"}
	for _, c := range []struct {
		question string
		given    canned
		agrees   bool
	}{
		{"Q10", canned{"b | 2", "a | 1"}, true},
		{"Q10", canned{"a | 1"}, false},
		{"Q12", canned{"a | 1", "b | 3"}, false},
		{"top 100", canned{"b | 2", "a | 1"}, false},
		{"describe", canned{"2 | 1"}, true},
		{"describe", canned{"2 | 3"}, false},
		{"update", canned{"a | 1", "b | 3"}, false},
	} {
		bases, err := keepOnly([]*base{narrowBase(10)}, c.question)
		if err != nil {
			t.Fatal(err)
		}
		_, err = measure(t.Context(), bases[0].gen, bases[0].questions, []peer{right, c.given}, 1, io.Discard)
		if (err == nil) != c.agrees {
			t.Errorf("%s is answered with %q, and the run says: %v", c.question, c.given, err)
		}
	}
}

func TestDifferentCountStopsTheRun(t *testing.T) {
	counts := comparedCounts{questions: drawCounts(1, 2)}
	for _, count := range []string{"7", "7", "8"} {
		if _, err := counts.ask(t.Context(), canned{count}, 0, 2); (err == nil) != (count == "7") {
			t.Errorf("after the count 7 comes %s, and the run says: %v", count, err)
		}
	}
}

func TestDifferentTableStopsTheRun(t *testing.T) {
	for stored, agrees := range map[string]bool{"10 | 2.50": true, "10 | 2.51": false, "9 | 2.5": false} {
		if err := checkTable(t.Context(), canned{stored}, &writtenOrders, answer{"10 | 2.5"}); (err == nil) != agrees {
			t.Errorf("a peer has stored %s, and the run says: %v", stored, err)
		}
	}
}

func TestDifferentExportStopsTheRun(t *testing.T) {
	s := session{python: os.Getenv("MUSTER_PYARROW"), threads: 1}
	if s.python == "" {
		t.Skip("SKIPPED: MUSTER_PYARROW names no Python with pyarrow and duckdb")
	}
	duck, err := s.openPython("duckdb", "", duckSays, []string{"CREATE TABLE t AS FROM (VALUES " +
		"(1, 'a', 'Ann', 'PL', 1.5, '2026-01-01'), (2, 'b', 'Bob', 'DE', 2.5, '2026-01-02')) AS v(" + exportedColumns + ")"})
	if err != nil {
		t.Fatal(err)
	}
	defer duck.close()
	q := sqlOf("sorted", "FROM t ORDER BY id")
	q.Format = "csv"
	q.Ordered = true
	header := strings.ReplaceAll(exportedColumns, " ", "")
	const ann, bob = "1,a,Ann,PL,1.50,2026-01-01", "2,b,Bob,DE,2.50,2026-01-02"
	checker := newExportChecker(duck, t.TempDir())
	for name, file := range map[string]canned{
		"right":    {header, ann, bob},
		"short":    {header, ann},
		"unsorted": {header, bob, ann},
		"changed":  {header, ann, strings.Replace(bob, "2.50", "2.51", 1)},
	} {
		if _, err := checker.check(t.Context(), file, &q); (err == nil) != (name == "right") {
			t.Errorf("the export is %s, and the run says: %v", name, err)
		}
	}
}

func TestEachFigureIsTheMedianOfItsPasses(t *testing.T) {
	rates := []float64{59, 120, 110}
	times := []float64{3, 9, 2}
	measured := 0
	noisy := part{measure: func(s *session, _ context.Context) error {
		table := s.table("serving", "rates")
		table.Columns = []string{"A", "B"}
		table.Set("counts", "B", rates[measured])
		table.Set("exports", "A", times[measured])
		query := results.Query{Name: "Q1", Milliseconds: []float64{times[measured], 0}}
		s.pass.datasets = []results.Dataset{{Title: "base", Databases: table.Columns, Queries: []results.Query{query}}}
		measured++
		return nil
	}}
	s := session{passes: 3}
	median, err := s.measurePart(t.Context(), "noisy", noisy)
	if err != nil {
		t.Fatal(err)
	}
	run := results.Run{Tables: map[string]*results.Table{}}
	median.addTo(&run)
	got := run.Tables["serving"].Markdown() + run.Datasets[0].Table().Markdown()
	const want = `| rates (median of 3 passes) | A | B |
|---|--:|--:|
| counts | | 110 |
| exports | 3.0 | |
| base (median of 3 passes), CPU ms | A |
|---|--:|
| Q1 | 3.0 |
`
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestComparisonDividesWithinEachRound(t *testing.T) {
	var order []string
	taking := func(name string, values ...float64) side {
		return side{name, func() ([]float64, error) {
			order = append(order, name)
			value := values[0]
			values = values[1:]
			return []float64{value}, nil
		}}
	}
	s := session{pass: &pass{}}
	if err := s.compare("rates", 3, []string{"rate"}, taking("A", 10, 20, 40), taking("B", 30, 10, 80)); err != nil {
		t.Fatal(err)
	}
	const want = `| rates | rate | ratio to the first row |
|---|--:|--:|
| A | 20 | 1.0 |
| B | 30 | 2.0 |
`
	if got := s.pass.tables[0].Markdown(); got != want || strings.Join(order, "") != "ABBAAB" {
		t.Errorf("the turns were %v, with\n%s\nwant\n%s", order, got, want)
	}
}

func TestPauseBetweenBurstsIsNotQuiet(t *testing.T) {
	shares := []float64{0.9, 0.04, 0.04, 0.5, 0.04, 0.04, 0.04, 0.9}
	sampled := 0
	quiet, err := awaitQuiet(t.Context(), 3, func() (float64, error) {
		sampled++
		return shares[sampled-1], nil
	})
	if err != nil || !quiet || sampled != 7 {
		t.Errorf("after %d samples quiet is %v: %v", sampled, quiet, err)
	}
	quiet, err = awaitQuiet(t.Context(), 3, func() (float64, error) { return 0.5, nil })
	if err != nil || quiet {
		t.Errorf("for a busy server quiet is %v: %v", quiet, err)
	}
}

func TestOnlyA429CountsAsRefused(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		statement, _ := io.ReadAll(r.Body)
		status, _ := strconv.Atoi(string(statement))
		w.WriteHeader(status)
	}))
	defer server.Close()
	client := bench.NewClient(server.URL)
	defer client.Close()
	statuses := []string{"200", "429", "429", "503"}
	var tally outcomes
	send := tally.of(func(ctx context.Context, _, n int) error { return client.Run(ctx, statuses[n]) })
	if _, err := (bench.Loop{Clients: 1, Requests: len(statuses)}).Run(t.Context(), send); err != nil {
		t.Fatalf("an answer ends the overload: %v", err)
	}
	if len(tally.answered) != 1 || tally.refused != 2 || tally.failed != 1 {
		t.Errorf("%d are answered, %d refused and %d failed", len(tally.answered), tally.refused, tally.failed)
	}
}

func TestWideQuestionsAllHaveSQL(t *testing.T) {
	if got, want := len(wideBase(10).questions), len(bench.Wide()); got != want {
		t.Errorf("%d of %d questions have SQL", got, want)
	}
}

func TestOnlyChoosesBases(t *testing.T) {
	bases, err := keepOnly([]*base{narrowBase(10), wideBase(10)}, "viewed, then carted,top urls")
	if err != nil || len(bases) != 1 || !bases[0].gen.Wide || len(bases[0].questions) != 2 {
		t.Errorf("%d bases are left: %v", len(bases), err)
	}
	if _, err := keepOnly([]*base{narrowBase(10)}, "top urls"); err == nil {
		t.Error("a question of no base is accepted")
	}
}
