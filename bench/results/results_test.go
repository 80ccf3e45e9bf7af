package results

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "write the chart and the pages' tables again")

func load(t *testing.T, path string) *Run {
	t.Helper()
	run, err := Load(path)
	if err != nil {
		t.Fatal(err)
	}
	return run
}

func TestManualShowsTheRecordedRun(t *testing.T) {
	run := load(t, "performance.json")
	for path, render := range map[string]func(string) (string, error){
		"../../README.md":                       run.Fill,
		"../../docs/explanation/performance.md": run.Fill,
		"../../docs/explanation/speed.svg":      func(string) (string, error) { return run.Chart(), nil },
	} {
		got, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		want, err := render(string(got))
		if err == nil && *rewrite {
			err = os.WriteFile(path, []byte(want), 0o644)
		}
		if err != nil {
			t.Errorf("%s: %v", path, err)
		} else if !*rewrite && string(got) != want {
			t.Errorf("%s differs from the recorded run; run go test ./bench/results -rewrite", path)
		}
	}
}

func TestFill(t *testing.T) {
	table := &Table{Title: "rate"}
	table.Set("counts", "A", 1234567)
	table.Set("rows", "B", 0.256)
	run := Run{Tables: map[string]*Table{"rates": table}}
	got, err := run.Fill("before\n<!-- recorded: rates -->\nold\n<!-- end -->\nafter")
	const want = "before\n<!-- recorded: rates -->\n\n| rate | A | B |\n|---|--:|--:|\n| counts | 1,230,000 | |\n| rows | | 0.26 |\n\n<!-- end -->\nafter"
	if err != nil || got != want {
		t.Errorf("got %q, %v", got, err)
	}
	for _, page := range []string{"no place", "<!-- recorded: other -->\n<!-- end -->"} {
		if _, err := run.Fill(page); err == nil {
			t.Errorf("%q is accepted", page)
		}
	}
}

func TestPlaceOfAnOptionalTable(t *testing.T) {
	const opening = "<!-- recorded, if measured: rates -->\n"
	table := &Table{Title: "rate"}
	table.Set("counts", "A", 12)
	measured := Run{Tables: map[string]*Table{"rates": table}}
	page, err := measured.Fill(opening + "<!-- end -->")
	if err != nil || !strings.Contains(page, "| counts | 12 |") {
		t.Fatalf("with the table: %q, %v", page, err)
	}
	page, err = new(Run).Fill(page)
	if err != nil || page != opening+"<!-- end -->" {
		t.Errorf("without the table: %q, %v", page, err)
	}
}

func TestFastestPeerThatRanCounts(t *testing.T) {
	run := Run{Datasets: []Dataset{{
		Databases: []string{"Muster", "A", "B"},
		Queries: []Query{
			{Milliseconds: []float64{2, 40, 9}},
			{Milliseconds: []float64{2, 1, 0}},
			{Milliseconds: []float64{2, 0, 0}},
		},
	}}}
	path := filepath.Join(t.TempDir(), "run.json")
	if err := run.Save(path); err != nil {
		t.Fatal(err)
	}
	const want = "Median 2.5× against the faster of A and B. 2 queries, not used for tuning; slower on 1."
	if chart := load(t, path).Chart(); !strings.Contains(chart, want) {
		t.Errorf("the chart does not say %q:\n%s", want, chart)
	}
}
