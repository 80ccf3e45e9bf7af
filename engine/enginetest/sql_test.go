package enginetest_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/enginetest"
	"github.com/musterdb/muster/engine/enginetest/oracle"
	"github.com/musterdb/muster/engine/enginetest/oracle/script"
	"github.com/musterdb/muster/engine/enginetest/oracle/twin"
)

const (
	twinContacts = 40
	twinsPerBase = 200
)

// twins are a base in the engine and in the oracle.
type twins struct {
	*twin.Base
	engine *enginetest.Base
	oracle *script.Oracle
}

func newTwins(t *testing.T, seed uint64, d twin.Dialect) *twins {
	t.Helper()
	w := &twins{twin.New(seed, d, twinContacts), enginetest.New([]int{1, 4, 16}[seed%3], 64), &script.Oracle{}}
	for _, target := range []oracle.Target{w.engine, w.oracle} {
		if err := w.Fill(target); err != nil {
			t.Fatal(err)
		}
	}
	return w
}

// answer is the engine's, as twin.Canon has it; the oracle must agree.
func (w *twins) answer(t *testing.T, text string) [][]string {
	t.Helper()
	got, err := w.engine.Eval(text, twin.Now)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	if _, err := enginetest.Judge(w.oracle, text, twin.Now, got, nil); err != nil {
		t.Errorf("%s: %v", text, err)
	}
	out := [][]string{}
	for _, row := range got.Rows {
		cells := make([]string, len(row))
		for i, c := range row {
			cells[i] = twin.Canon(c)
		}
		out = append(out, cells)
	}
	return out
}

// TestAgainstSQLite asks engine, oracle and SQLite the same.
func TestAgainstSQLite(t *testing.T) {
	twin.NeedSQLite(t)
	asked, several := 0, 0
	for s := range seeds(t, 2) {
		w := newTwins(t, s, twin.SQLite)
		db := twin.OpenSQLite(t, w.SQL)
		for range twinsPerBase {
			p := w.Statement()
			want, got := twin.AskSQLite(t, db, p.SQL), w.answer(t, p.Muster)
			if fmt.Sprint(want) != fmt.Sprint(got) {
				t.Errorf("seed %d:\n%s\n%s\nSQLite %v\nengine %v", s, p.Muster, p.SQL, want, got)
			}
			if asked++; len(got) > 1 {
				several++
			}
		}
		w.engine.Close()
		_ = db.Close()
	}
	t.Logf("%d statements, of which %d have several rows", asked, several)
}

// question is a line of the file that testdata/askduck.py reads: statements to run, or one to ask with the
// answer that is expected.
type question struct {
	Run  []string   `json:"run,omitempty"`
	Ask  string     `json:"ask,omitempty"`
	Want [][]string `json:"want"`
	Said string     `json:"said,omitempty"` // the statement in the language
}

// TestAgainstDuckDB does the same with DuckDB, DECIMAL included. It needs a python3 with the module duckdb,
// or one that MUSTER_PYTHON names.
func TestAgainstDuckDB(t *testing.T) {
	python := os.Getenv("MUSTER_PYTHON")
	if python == "" {
		python = "python3"
	}
	if err := exec.Command(python, "-c", "import duckdb").Run(); err != nil {
		t.Skipf("SKIPPED: %s has no module duckdb (%v); pip install duckdb, and set MUSTER_PYTHON", python, err)
	}
	asked := 0
	for s := range seeds(t, 2) {
		w := newTwins(t, s, twin.DuckDB)
		var file bytes.Buffer
		lines := json.NewEncoder(&file)
		err := lines.Encode(question{Run: w.SQL})
		for range twinsPerBase {
			p := w.Statement()
			asked++
			if e := lines.Encode(question{Ask: p.SQL, Want: w.answer(t, p.Muster), Said: p.Muster}); e != nil {
				err = e
			}
		}
		w.engine.Close()
		if err != nil {
			t.Fatal(err)
		}
		cmd := exec.Command(python, "testdata/askduck.py")
		cmd.Stdin = &file
		out, err := cmd.CombinedOutput()
		if text := strings.TrimSpace(string(out)); err != nil {
			t.Errorf("seed %d: %v\n%s", s, err, text)
		} else if text != "" {
			t.Logf("seed %d: %s", s, text)
		}
	}
	t.Logf("%d statements", asked)
}
