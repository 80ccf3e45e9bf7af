package results

import (
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "draw the chart again")

const chartFile = "../../docs/explanation/speed.svg"

func chartOf(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var run Run
	if err := json.Unmarshal(text, &run); err != nil {
		t.Fatal(err)
	}
	return run.Chart()
}

func TestChartShowsTheRecordedRun(t *testing.T) {
	want := chartOf(t, "peers.json")
	if *rewrite {
		if err := os.WriteFile(chartFile, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(chartFile)
	if err != nil {
		t.Fatal(err)
	}
	if string(got) != want {
		t.Error("the chart is out of date; run go test ./bench/results -rewrite")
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
	if chart := chartOf(t, path); !strings.Contains(chart, want) {
		t.Errorf("the chart does not say %q:\n%s", want, chart)
	}
}
