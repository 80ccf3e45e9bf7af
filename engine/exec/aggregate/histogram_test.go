package aggregate

import (
	"cmp"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// seeded returns random numbers whose seed is logged, and taken from MUSTER_SEED if that is set.
func seeded(t *testing.T) *rand.Rand {
	t.Helper()
	seed := testseed.Draw(t)
	return rand.New(rand.NewPCG(seed, 7))
}

// percentiles is a query with some percentiles of one INT.
func percentiles(percents ...uint8) *plan.Query {
	q, of := &plan.Query{Grouped: true}, plan.Of(schema.KindInt)
	for _, percent := range percents {
		q.Totals = append(q.Totals, plan.Total{Fn: plan.TotalMedian, Percent: percent, X: &plan.Attr{ID: schema.FirstAttrID, T: of}, T: of})
	}
	return q
}

// piled returns a table without terms to whose totals words were added in bulk.
func piled(t *testing.T, q *plan.Query, budget int64, words []int64) *Table {
	t.Helper()
	table := New(q, budget)
	if err := table.Seed(); err != nil {
		t.Fatal(err)
	}
	slots, rows := make([]int32, 1000), make([]uint32, 1000)
	for i := range rows {
		rows[i] = uint32(i)
	}
	for part := range slices.Chunk(words, len(rows)) {
		for i := range q.Totals {
			if err := table.AddWords(i, slots, part, rows[:len(part)]); err != nil {
				t.Fatal(err)
			}
		}
	}
	return table
}

var spreads = map[string]func(r *rand.Rand, i int) int64{
	"few":     func(r *rand.Rand, _ int) int64 { return r.Int64N(70) - 9 },
	"skewed":  func(r *rand.Rand, _ int) int64 { return int64(math.Exp(6+1.5*r.NormFloat64())) * r.Int64N(2) },
	"sparse":  func(r *rand.Rand, _ int) int64 { return int64(r.Uint64()) },
	"rising":  func(r *rand.Rand, i int) int64 { return int64(i/3000)*1e9 + r.Int64N(50) },
	"the top": func(r *rand.Rand, _ int) int64 { return math.MaxInt64 - 50 + r.Int64N(100) }, // and the bottom
}

// TestPiles holds percentiles and frequencies of words that came in bulk, in tables that were joined or sent, against a sorted slice.
func TestPiles(t *testing.T) {
	rng := seeded(t)
	q := percentiles(1, 25, 50, 90, 100)
	for name, spread := range testseed.InOrder(spreads) {
		for _, n := range []int{1, 63, 65, 700, 20_000} {
			words := make([]int64, n)
			for i := range words {
				words[i] = spread(rng, i)
			}
			cut := rng.IntN(n + 1)
			whole, joined, merged := piled(t, q, 1<<26, words), piled(t, q, 1<<26, words[:cut]), piled(t, q, 1<<26, words[:cut])
			if err := cmp.Or(joined.MergeTable(piled(t, q, 1<<26, words[cut:])), piled(t, q, 1<<26, words[cut:]).Send(merged.Merge)); err != nil {
				t.Fatal(err)
			}
			slices.Sort(words)
			for _, table := range []*Table{whole, joined, merged} {
				for i, total := range q.Totals {
					v, err := table.Result(i, 0)
					want := words[(n*int(total.Percent)+99)/100-1]
					if got, _ := v.Num.Fits(0); err != nil || got != want {
						t.Fatalf("%s: percentile %d of %d words is %d (%v), want %d", name, total.Percent, n, got, err, want)
					}
				}
				checkCounts(t, table, words)
			}
		}
	}
}

// checkCounts holds that the first percentile has counted each word exactly as often as it was added.
func checkCounts(t *testing.T, table *Table, words []int64) {
	t.Helper()
	want, got := map[int64]uint64{}, map[int64]uint64{}
	for _, w := range words {
		want[w]++
	}
	m := table.aggregators[0].(*percentile)
	m.flushHistogram(0)
	m.multisets[0].sort(&m.scratch)
	for _, entry := range m.multisets[0].entries {
		got[entry.value] = entry.count
	}
	if !maps.Equal(got, want) {
		t.Fatalf("the counts of %d words differ", len(words))
	}
}

// TestPilesAreSettled: words that lie far apart and repeat take memory once each when it gets short.
func TestPilesAreSettled(t *testing.T) {
	words := make([]int64, 100_000)
	for i := range words {
		words[i] = int64(i%101) << 40
	}
	table := piled(t, percentiles(50), 200_000, words)
	if v, _ := table.Result(0, 0); string(v.Append(nil)) != strconv.Itoa(50<<40) {
		t.Errorf("the median is %s", v.Append(nil))
	}
}

// TestPileCountersCarry: words are there a few times more or less than a counter holds, in one table and in two that are joined.
func TestPileCountersCarry(t *testing.T) {
	q := percentiles(1, 33, 34, 50, 66, 67, 100)
	for _, n := range []int{127, 128, 129, 255, 256, 257, 512, 70_000} {
		words := slices.Repeat([]int64{7, -3, 9}, n)
		once, twice := piled(t, q, 1<<26, words), piled(t, q, 1<<26, words)
		if err := twice.MergeTable(piled(t, q, 1<<26, words)); err != nil {
			t.Fatal(err)
		}
		for copies, table := range map[int]*Table{1: once, 2: twice} {
			for i, want := range []string{"-3", "-3", "7", "7", "7", "9", "9"} {
				if v, _ := table.Result(i, 0); string(v.Append(nil)) != want {
					t.Errorf("%d copies of %d: percentile %d is %s, want %s", copies, n, q.Totals[i].Percent, v.Append(nil), want)
				}
			}
			checkCounts(t, table, slices.Sorted(slices.Values(slices.Repeat(words, copies))))
		}
	}
}
