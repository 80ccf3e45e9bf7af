package main

import (
	"context"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/bench"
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
		if _, err := counts.ask(t.Context(), canned{count}); (err == nil) != (count == "7") {
			t.Errorf("after the count 7 comes %s, and the run says: %v", count, err)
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
