package main

import (
	"testing"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/byhand"
	"github.com/musterdb/muster/bench/gen"
)

// TestByHand holds that programs written by hand count what Muster does, over whole chunks and a part of one.
func TestByHand(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: runs a benchmark")
	}
	ctx := t.Context()
	base := gen.Config{Seed: 1, Contacts: 150_000, Clock: bench.Clock, Plain: true}
	svc, process := benchService(t, base)
	for _, text := range bench.Segments(bench.Fixed(base)) {
		if _, _, err := ask(ctx, svc, bench.Base, text, false); err != nil {
			t.Fatal(err)
		}
	}
	questions := byhand.Questions(bench.Questions())
	if len(questions) != 13 {
		t.Errorf("%d of 13 questions have a program", len(questions))
	}
	if _, err := bench.MeasureBeside(ctx, base, questions, 20, process, byhand.Fill(base)); err != nil {
		t.Error(err)
	}
}
