package eventindex

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

func directAggregates() (aggregates []*plan.Agg) {
	for _, fn := range []plan.AggFn{plan.AggCount, plan.AggSum, plan.AggAvg, plan.AggMin, plan.AggMax, plan.AggDistinct} {
		aggregates = append(aggregates, &plan.Agg{Fn: fn, T: plan.Of(schema.KindInt)})
	}
	return aggregates
}

// directOf adds events in random batches. It returns nil if DirectGroups gives up.
func directOf(rng *rand.Rand, all *Batch, values []int64, isNull []bool) *DirectGroups {
	aggregates := directAggregates()
	aggregates = aggregates[:len(aggregates)-rng.IntN(2)] // without distinct, runs are joined
	t, ok := NewDirectGroups(len(all.Events), aggregates), true
	eachBatch(rng, all, func(i uint32) bool { return isNull[i] }, func(b *Batch, valid []uint64) {
		t.Add(b)
		for k := range aggregates {
			ok = ok && t.AddValues(k, b, values, valid)
		}
	})
	if !ok {
		t.Close()
		return nil
	}
	t.Finish(40, 0)
	if rng.IntN(2) == 0 {
		t.SortByContact(40)
	}
	return t
}

// TestDirectGroups compares the bundles with lists of their events.
func TestDirectGroups(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	for range 200 {
		b := randomEvents(rng, 1+rng.IntN(40))
		if rng.IntN(2) == 0 { // in the order of time, but for a step back
			slices.Sort(b.Times[:len(b.Times)/2])
			slices.Sort(b.Times[len(b.Times)/2:])
		}
		if rng.IntN(2) == 0 {
			repeatInRuns(rng, b)
		}
		values, isNull, firstNull := make([]int64, len(b.Keys)), make([]bool, len(b.Keys)), rng.IntN(3000)
		for i := range values {
			values[i], isNull[i] = (rng.Int64N(20)-10)<<(firstNull%40), i >= firstNull && rng.IntN(3) == 0
		}
		if rng.IntN(2) == 0 {
			b.Events = slices.DeleteFunc(b.Events, func(uint32) bool { return rng.IntN(5) == 0 })
		}
		direct := directOf(rng, b, values, isNull)
		checkDirectGroups(t, direct, b, values, isNull)
		direct.Close()
	}
}

// repeatInRuns gives most events the key of the one before, nearly all of these its contact, and most its time.
func repeatInRuns(rng *rand.Rand, b *Batch) {
	for i := 1; i < len(b.Keys); i++ {
		if rng.IntN(6) == 0 {
			continue
		}
		b.Keys[i] = b.Keys[i-1]
		if rng.IntN(200) > 0 {
			b.Contacts[i] = b.Contacts[i-1]
		}
		if rng.IntN(5) > 0 {
			b.Times[i] = b.Times[i-1]
		}
	}
}

func checkDirectGroups(t *testing.T, direct *DirectGroups, b *Batch, values []int64, isNull []bool) {
	t.Helper()
	bundles := map[entry][]uint32{}
	for _, i := range b.Events {
		of := entry{contact: b.Contacts[i], key: b.Keys[i]}
		bundles[of] = append(bundles[of], i)
	}
	if direct.Len() != len(bundles) {
		t.Fatalf("%d bundles, want %d", direct.Len(), len(bundles))
	}
	for number := range direct.Len() {
		events := bundles[entry{contact: direct.Contacts[number], key: direct.Keys[number]}]
		first := slices.MinFunc(events, func(i, k uint32) int { return cmp.Compare(b.Times[i], b.Times[k]) })
		if direct.FirstRefs[number] != b.FirstRef+first {
			t.Fatalf("the first event of %v is %d, want %d", events, direct.FirstRefs[number]-b.FirstRef, first)
		}
		var words []int64
		for _, i := range events {
			if !isNull[i] {
				words = append(words, values[i])
			}
		}
		checkTotals(t, direct, number, words)
	}
}

var directScratch vector.Scratch

func checkTotals(t *testing.T, direct *DirectGroups, number int, words []int64) {
	t.Helper()
	s := &directScratch
	defer s.Release(s.Mark())
	for k, a := range directAggregates()[:len(direct.totals)] {
		result, _ := integers.OfWords(a, words)
		want, err := result.Value(a, integers)
		results := direct.Results(s, k, number, number+1)
		if got := results.Vector(s, integers).Value(0); err != nil || got.Null() != want.Null() || scalar.Compare(got, want) != 0 {
			t.Fatalf("aggregate %d of %v: %s, want %s (%v)", a.Fn, words, got.Append(nil), want.Append(nil), err)
		}
	}
}

func TestDirectGroupsGivesUp(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	const n = 1000
	b := &Batch{Keys: make([]int64, n), Times: make([]int64, n), Contacts: make([]uint16, n)}
	for i := range n {
		b.Events = append(b.Events, uint32(i))
	}
	if directOf(rng, b, slices.Repeat([]int64{math.MaxInt64/n + 1}, n), make([]bool, n)) != nil {
		t.Error("a sum beyond 64 bits was grouped")
	}
}
