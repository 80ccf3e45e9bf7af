package main

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestBench holds that the benchmark runs to its end over a small base, and that every question has an answer.
func TestBench(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: runs a benchmark")
	}
	var out, failed bytes.Buffer
	measure := func(flags ...string) {
		if code := run(context.Background(), append([]string{"bench", "--contacts", "3000"}, flags...), streams{out: &out, err: &failed}); code != exitOK {
			t.Fatalf("ended with %d: %s", code, failed.String())
		}
	}
	dir := t.TempDir()
	measure("--dir", dir, "--runs", "1", "--clients", "30ms")
	answered := regexp.MustCompile(`(?m)^\| (?:Q1|Q8|Q12|Q12 csv|Q14 prepared|Q18 plain|Q19) \| [^|]+ \| [1-9][0-9]* \|`)
	anew, kept, twice := strings.Cut(out.String(), "The same with 256 MiB of result cache")
	first, second := answered.FindAllString(anew, -1), answered.FindAllString(kept, -1)
	if !twice || len(first) != 7 || !slices.Equal(first, second) {
		t.Errorf("7 questions are to have the same answers twice, and have\n%q\n%q:\n%s", first, second, out.String())
	}
	for _, row := range []string{"| a mix of Q1–Q13 | 8 | open loop |", "events/s arrive | 8 | closed loop |"} {
		if !strings.Contains(out.String(), row) {
			t.Errorf("there is no row %q:\n%s", row, out.String())
		}
	}
	out.Reset()
	page := filepath.Join(dir, "page.md")
	if err := os.WriteFile(page, []byte("<!-- measured by muster bench -->\n<!-- end -->\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	measure("--dir", dir, "--runs", "1", "--keep", "--only", "Q1", "--cache", "0", "--page", page)
	if got := answered.FindAllString(out.String(), -1); !slices.Equal(got, first[:1]) {
		t.Errorf("the kept base answers %q, and did answer %q:\n%s", got, first[:1], out.String())
	}
	for file, want := range map[string]string{page: "| Q1 |", filepath.Join(dir, "muster-bench.svg"): ">Q1<"} {
		if text, err := os.ReadFile(file); !strings.Contains(string(text), want) {
			t.Errorf("%s lacks %s (%v):\n%s", file, want, err, text)
		}
	}
	for flag, row := range map[string]string{"--living": "| transitions per second |", "--segments-of": "| one contact, 40 segments |"} {
		out.Reset()
		measure("--dir", dir, flag, "40", "--clients", "200ms")
		if !strings.Contains(out.String(), row) {
			t.Errorf("%s prints no row %q:\n%s", flag, row, out.String())
		}
	}
}
