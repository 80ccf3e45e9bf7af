package main

import (
	"bytes"
	"context"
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
	measure("--dir", dir, "--runs", "1", "--keep", "--only", "Q1", "--cache", "0")
	if got := answered.FindAllString(out.String(), -1); !slices.Equal(got, first[:1]) {
		t.Errorf("the kept base answers %q, and did answer %q:\n%s", got, first[:1], out.String())
	}
}

// TestBenchLiving runs the benchmark of live segments over a small base. It fails by itself unless the transitions add up.
func TestBenchLiving(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: runs a benchmark")
	}
	var out, failed bytes.Buffer
	args := []string{"bench", "--contacts", "3000", "--dir", t.TempDir(), "--living", "100", "--clients", "300ms"}
	if code := run(context.Background(), args, streams{out: &out, err: &failed}); code != exitOK {
		t.Fatalf("ended with %d: %s", code, failed.String())
	}
	if !regexp.MustCompile(`The [1-9][0-9]* transitions of the writes add up`).Match(out.Bytes()) {
		t.Errorf("no transition was added up:\n%s", out.String())
	}
	if !regexp.MustCompile(`leave each of [1-9][0-9] lengths .* takes [0-9.]+ times`).Match(out.Bytes()) {
		t.Errorf("the steady state was not measured:\n%s", out.String())
	}
	if !regexp.MustCompile(`a single CREATE holds.*\| [0-9]`).Match(out.Bytes()) {
		t.Errorf("the stalls were not measured:\n%s", out.String())
	}
}

func TestBenchSegmentsOf(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: runs a benchmark")
	}
	var out, failed bytes.Buffer
	args := []string{"bench", "--contacts", "3000", "--dir", t.TempDir(), "--segments-of", "40", "--clients", "100ms"}
	if code := run(context.Background(), args, streams{out: &out, err: &failed}); code != exitOK {
		t.Fatalf("ended with %d: %s", code, failed.String())
	}
	if !regexp.MustCompile(`(?s)one contact, 40 segments \| 2000 \| [1-9].*the same, exact \| 3 \| [1-9]`).Match(out.Bytes()) {
		t.Errorf("contacts are in no segments:\n%s", out.String())
	}
}
