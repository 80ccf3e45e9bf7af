package enginetest_test

import (
	"iter"
	"os"
	"testing"
	"time"

	"github.com/musterdb/muster/engine/enginetest"
	"github.com/musterdb/muster/engine/enginetest/oracle/random"
	"github.com/musterdb/muster/engine/enginetest/oracle/script"
	"github.com/musterdb/muster/storage/testseed"
)

func isSoak() bool { return os.Getenv("MUSTER_SOAK") == "1" }

// seeds yields a seed for each of so many bases, or fewer in a quick run. MUSTER_SOAK=1 takes four hundred times as many, so that the
// tests of this package together take about an hour.
func seeds(t testing.TB, bases int) iter.Seq[uint64] {
	if isSoak() {
		return testseed.Each(t, 400*bases)
	}
	return testseed.Each(t, testseed.Rounds(bases))
}

const statementsPerBase = 150

// TestDifferential holds the engine to the oracle on random bases.
func TestDifferential(t *testing.T) {
	differential(t, 2, newScenario)
}

// TestSelects does so with SELECTs alone: groups, totals, events as a table.
func TestSelects(t *testing.T) {
	differential(t, 2, newSelects)
}

// TestWhole does so with the whole language: sequences, populations, objects, look-ups, lists, segments, zones.
func TestWhole(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	differential(t, 6, newWhole)
}

func differential(t *testing.T, bases int, scenarioOf func(seed uint64, statements int) *scenario) {
	var sum tally
	for seed := range seeds(t, bases) {
		sc := scenarioOf(seed, testseed.Rounds(statementsPerBase))
		if d := sc.play(&sum); d != nil {
			report(t, sc, d)
		}
	}
	t.Log(sum)
}

// TestMistakesHaveOneCode compares the codes of statements with one mistake each.
func TestMistakesHaveOneCode(t *testing.T) {
	for seed := range uint64(8) {
		run := random.New(seed, sizes[0])
		o, b := &script.Oracle{}, enginetest.New(1, 300)
		for _, op := range run.Ops {
			_, _ = op.Apply(o), op.Apply(b) // refusals are the differential test's
		}
		for range 60 {
			text := run.Mistake()
			_, want := o.Eval(text, run.Clock())
			_, got := b.Eval(text, run.Clock())
			if w, g := enginetest.CodeOf(want), enginetest.CodeOf(got); w != g || w == "" {
				t.Errorf("%s: want %q (%v), got %q (%v)", text, w, want, g, got)
			}
		}
		b.Close()
	}
}

// report shrinks a difference and says how to see it again.
func report(t *testing.T, sc *scenario, d *difference) {
	t.Helper()
	small, d := shrink(sc, d, time.Now().Add(10*time.Second))
	t.Errorf("seed %d: %v\nagain: MUSTER_SEED=%d go test ./engine/enginetest -run '^%s$'\nsmallest base found: %v", sc.seed, d, sc.seed, t.Name(), small)
}

// shrink looks for the shortest history with the one statement that still shows a difference.
func shrink(sc *scenario, d *difference, end time.Time) (*scenario, *difference) {
	small := *sc
	if d.statement != "" {
		small.statements = []string{d.statement}
	} else {
		small.statements = nil
	}
	differs := func(steps []step) bool {
		try := small
		try.steps = steps
		now := try.play(new(tally))
		if now != nil && (now.statement == "") == (d.statement == "") {
			d = now
			return true
		}
		return false
	}
	if !differs(small.steps) {
		return sc, d // it needs the other statements
	}
	small.steps = prefix(small.steps, differs)
	for n := len(small.steps) / 2; n > 0 && time.Now().Before(end); n /= 2 {
		for i := 1; i < len(small.steps) && time.Now().Before(end); { // step 0 is the schema
			rest := append(append([]step(nil), small.steps[:i]...), small.steps[min(i+n, len(small.steps)):]...)
			if differs(rest) {
				small.steps = rest
			} else {
				i += n
			}
		}
	}
	return &small, d
}

// prefix finds by bisection a short prefix that differs.
func prefix(steps []step, differs func([]step) bool) []step {
	lo, hi := 1, len(steps)
	for lo < hi {
		mid := (lo + hi) / 2
		if differs(steps[:mid]) {
			hi = mid
		} else {
			lo = mid + 1
		}
	}
	if !differs(steps[:hi]) {
		return steps
	}
	return steps[:hi]
}
