package main

import (
	"math"
	"os"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/gen"
	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/httpd"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cmd/internal/synthetic"
)

// ratioBounds say how long a question may take at most, as a multiple of the time in which plain Go compares a byte
// for each contact on all cores. They are about five times what was measured.
var ratioBounds = map[string]float64{
	"Q1": 4, "Q2": 8, "Q3": 8, "Q4": 4, "Q5": 4, "Q6": 5, "Q7": 11, "Q8": 20, "Q10": 25, "Q13": 50,
}

// everydayBounds are the same for bench.Everyday, in processor time. They are two to six times what was measured, and below what
// evaluation row by row takes. A question without a bound fails.
var everydayBounds = map[string]float64{
	"large purchase": 12, "category spend": 18, "each month": 20, "order value": 37, "categories": 40, "active days": 50, "click rate": 55,
	"last category": 80, "favourite": 240, "morning readers": 125, "after sign-up": 18, "after first click": 105, "rfm": 400, "funnel": 45,
	"cart not bought": 16, "ltv per order": 20, "near a place": 70, "birthday": 75, "domain": 12, "contains": 25, "lower": 31, "pattern": 70,
	"listed ids": 500, "static segments": 10, "same city": 18, "by department": 26, "percentiles": 110, "country and plan": 40, "age bands": 30,
	"top spenders": 40, "weekly revenue": 180, "send time": 380, "top 100": 70, "sorted export": 240, "export of totals": 130, "describe": 50,
	"best hour": 600, "second favourite": 400, "spend per category": 300, "carts bought": 400, "last touch": 600,
	"update": 230, "filtered totals": 60, "histogram": 70, "distinct rows": 100, "by tag": 100, "best of each": 60, "experiment": 300,
	"funnel with times": 280, "affinity": 550, "waterfall column": 140,
}

// wideBounds are the same for bench.Wide and bench.Joins. They are about three times what was measured.
var wideBounds = map[string]float64{
	"url in a week": 40, "url ever": 200, "three sessions": 35, "viewed, then carted": 35, "unopened": 18, "big orders": 40,
	"top pages": 90, "top urls": 480, "daily sessions": 210, "top products": 300, "long sessions": 360, "describe event": 400,
	"bought in a category": 40, "sales by category": 140, "sessions by lag": 600, "opens by campaign": 260, "sales after a mail": 380,
	"views before an order": 380,
}

// quietly takes the progress of a load and says nothing.
type quietly struct{}

func (quietly) Update(int64, int64, int64) {}

// benchService returns a service in this process that has a generated base, and an asker of it.
func benchService(t *testing.T, base gen.Config) (*api.Service, *bench.Process) {
	t.Helper()
	n := fixture.Node(t, node.Config{})
	svc := api.New(n, api.Config{})
	if err := synthetic.LoadBench(t.Context(), svc, bench.Base, base, quietly{}); err != nil {
		t.Fatal(err)
	}
	process, err := bench.NewProcess(svc, httpd.New(svc, httpd.Config{}), bench.Base, nil)
	if err != nil {
		t.Fatal(err)
	}
	return svc, process
}

// TestRatios fails when a question has lost its fast path. It compares only what is measured in the same run, in turns,
// by the fastest of many runs: so it holds on slow machines and busy ones. `make ratios` runs it.
func TestRatios(t *testing.T) {
	if os.Getenv("MUSTER_RATIOS") == "" {
		t.Skip("SKIPPED: make ratios measures")
	}
	ctx := t.Context()
	base := gen.Config{Seed: 1, Contacts: 4 * gen.ChunkContacts, Clock: bench.Clock}
	svc, process := benchService(t, base)
	t.Run("everyday", func(t *testing.T) { everydayRatios(t, base, svc, process) })
	t.Run("wide", func(t *testing.T) {
		wide := gen.Config{Seed: 1, Contacts: gen.ChunkContacts / 2, Clock: bench.Clock, Wide: true}
		_, process := benchService(t, wide)
		processorRatios(t, base, process, append(bench.Wide(), bench.Joins()...), wideBounds)
	})
	codes := make([]byte, base.Contacts)
	for _, q := range bench.Questions() {
		bound, ok := ratioBounds[q.Name]
		if !ok {
			continue
		}
		var question, reference bench.Spread
		for round := range 60 {
			_, took, err := bench.Time(ctx, &q, bench.Drawn(base, round), process)
			if err != nil {
				t.Fatal(err)
			}
			question = append(question, took)
			reference = append(reference, compareBytes(codes))
		}
		ratio := float64(question.At(0)) / float64(reference.At(0))
		t.Logf("%-4s takes %.2f times a pass of plain Go (%s, %s)", q.Name, ratio, question.At(0), reference.At(0))
		if ratio > bound {
			t.Errorf("%s takes %.1f times as long as comparing a byte for each contact, and should take %g times at most: has it lost its fast path?", q.Name, ratio, bound)
		}
	}
}

// everydayRatios holds the everyday questions to their bounds.
func everydayRatios(t *testing.T, base gen.Config, svc *api.Service, process *bench.Process) {
	create := bench.EverydaySchema()
	for _, text := range create {
		if _, _, err := ask(t.Context(), svc, bench.Base, text, false); err != nil {
			t.Fatal(err)
		}
	}
	processorRatios(t, base, process, bench.Everyday(base), everydayBounds)
}

// processorRatios holds questions to their bounds, by processor time beside a pass over a byte for each contact of base. A question is
// asked again until it is within its bound, since nothing makes a run look faster than it is; with MUSTER_RATIOS=all every time, which
// gives the figures for the bounds.
func processorRatios(t *testing.T, base gen.Config, process *bench.Process, questions []bench.Question, bounds map[string]float64) {
	codes := make([]byte, base.Contacts)
	for _, q := range questions {
		bound, ratio := bounds[q.Name], math.Inf(1)
		var question, reference bench.Spread
		for round := 0; round < 9 && (round < 2 || ratio > bound || os.Getenv("MUSTER_RATIOS") == "all"); round++ {
			runtime.GC() // of what the question before has left
			c, before := bench.Drawn(base, round), bench.ProcessorTime()
			if _, err := process.Ask(t.Context(), &q, &c); err != nil {
				t.Fatal(q.Name, err)
			}
			question, reference = append(question, bench.ProcessorTime()-before), append(reference, processorTimeOfBytes(codes))
			ratio = float64(question.At(0)) / float64(reference.At(0))
		}
		t.Logf("%-20s takes %6.1f times a pass of plain Go (%s, %s); at most %g", q.Name, ratio, question.At(0), reference.At(0), bound)
		if ratio > bound {
			t.Errorf("%q takes %.1f times the processor time of comparing a byte for each contact, and should take %g times at most: has it lost its fast path?", q.Name, ratio, bound)
		}
	}
}

// processorTimeOfBytes returns that of one compareBytes, as the mean of several: the system counts it coarsely.
func processorTimeOfBytes(codes []byte) time.Duration {
	const passes = 32
	before := bench.ProcessorTime()
	for range passes {
		compareBytes(codes)
	}
	return (bench.ProcessorTime() - before) / passes
}

// compareBytes counts a value among bytes on all cores, and says how long that took.
func compareBytes(codes []byte) time.Duration {
	cores := runtime.GOMAXPROCS(0)
	found := make([]int, cores)
	begin := time.Now()
	var wg sync.WaitGroup
	for core := range cores {
		part := codes[core*len(codes)/cores : (core+1)*len(codes)/cores]
		wg.Go(func() {
			n := 0
			for _, c := range part {
				if c == 7 {
					n++
				}
			}
			found[core] = n
		})
	}
	wg.Wait()
	return time.Since(begin)
}
