package main

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// runSample returns what go test says of testdata/sample.
func runSample(t *testing.T, flags ...string) string {
	t.Helper()
	args := append([]string{"test", "-json", "-vet=off", "./testdata/sample"}, flags...)
	out, err := exec.CommandContext(t.Context(), "go", args...).Output()
	if len(out) == 0 {
		t.Fatal(err)
	}
	return string(out)
}

func TestOnlyAWholePassCounts(t *testing.T) {
	short, full := runSample(t, "-short"), runSample(t)
	elsewhere := strings.ReplaceAll(full, "testdata/sample", "testdata/other")
	for _, c := range []struct{ results, required, want string }{
		{short, "TestPasses", "<nil>"},
		{short, "TestLong", "TestLong was skipped"},
		{short + full, "TestLong", "<nil>"},
		{full + short, "TestLong", "<nil>"},
		{short + elsewhere, "TestLong", "TestLong was skipped"},
		{full, "TestSkipsAPart", "TestSkipsAPart/first was skipped"},
		{full, "TestFails", "TestFails did not pass"},
		{full, "TestCrashes", "TestCrashes did not pass"},
		{full, "TestPass", "TestPass did not run"},
		{"", "TestPasses", "TestPasses did not run"},
	} {
		err := checkResults(strings.NewReader(c.results), []string{c.required})
		if !strings.HasPrefix(fmt.Sprint(err), c.want) {
			t.Errorf("%s: %v, want %s", c.required, err, c.want)
		}
	}
}

func TestOnlyFailuresArePrinted(t *testing.T) {
	var out strings.Builder
	if err := printResults(strings.NewReader("a line of make\n"+runSample(t)), &out); err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]bool{"a line of make": true, "wrong answer": true, "last words": true, "FAIL\t": true, "noise": false} {
		if strings.Contains(out.String(), text) != want {
			t.Errorf("%q should be printed: %t\n%s", text, want, &out)
		}
	}
}

func TestMarksBelongToTheirGroups(t *testing.T) {
	for row, want := range map[string]string{
		"| a; b | `TestA`, `TestB` | processes, CI |":                  "[TestA TestB]",
		"| a | `TestA`; `TestB` | processes; simulation, CI |":         "[TestB]",
		"| a | `TestA`; `TestB` | processes, CI; simulation, CI |":     "[TestA TestB]",
		"| a | `TestA` | the engine alone, CI; `make arm64` by hand |": "[TestA]",
		"| a | `TestA`; `TestB` | processes, CI |":                     "does not say where",
		"| a | `TestA` | processes; simulation, CI |":                  "without a test",
		"| a | `TestA` | processes |":                                  "no test is marked",
	} {
		if got := fmt.Sprint(markedTests(row)); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", row, got, want)
		}
	}
}

func TestLongTestsAreFoundThroughHelpers(t *testing.T) {
	long, err := findLong([]string{"testdata/sample/sample_test.go"})
	if got := long.arguments(); err != nil || got != "-run ^(TestLong)$ ./testdata/sample" {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestSlicesCoverEachTestOnce(t *testing.T) {
	long := testSet{measuring[0]: {"./a"}}
	for i := range 50 {
		long[fmt.Sprint("Test", i)] = []string{"./a"}
	}
	required := []string{"Test7", "Test30"}
	runs := map[string]int{}
	for seed := range uint64(sliceCount) {
		for name := range choose(long, required, 1000+seed) {
			runs[name]++
		}
	}
	for name := range long {
		want := 1
		if slices.Contains(required, name) {
			want = sliceCount
		} else if slices.Contains(measuring, name) {
			want = 0
		}
		if runs[name] != want {
			t.Errorf("%s is in %d slices, want %d", name, runs[name], want)
		}
	}
}
