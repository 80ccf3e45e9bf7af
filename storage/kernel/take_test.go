package kernel

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

func TestTakesAndRuns(t *testing.T) {
	defer func(was version) { active = was }(active)
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	checks := []func(*testing.T, *rand.Rand, int){checkWidth[uint8], checkWidth[uint16], checkWidth[uint32], checkWidth[int64]}
	for _, active = range versions {
		t.Run(active.name, func(t *testing.T) {
			for n := range 200 {
				for _, check := range checks {
					check(t, rng, n)
				}
			}
		})
	}
}

// drawBelow returns n values, of which most are below a bound.
func drawBelow[T Integer](rng *rand.Rand, n int, bound uint64) []T {
	x := make([]T, n)
	for i := range x {
		x[i] = T(rng.Uint64N(bound))
		if rng.IntN(16) == 0 {
			x[i] = T(rng.Uint64() << rng.IntN(64))
		}
	}
	return x
}

func checkWidth[I Integer](t *testing.T, rng *rand.Rand, n int) {
	places := drawBelow[I](rng, n, 14)
	checkTake[uint8](t, rng, places)
	checkTake[uint16](t, rng, places)
	checkTake[int32](t, rng, places)
	checkTake[int64](t, rng, places)
	checkRank(t, rng, drawBelow[I](rng, n, 250))
	checkChanges(t, drawBelow[I](rng, n, 2))

	places = drawBelow[I](rng, n, 100)
	got := make([]int32, n)
	complete := Translate(got, []int32{0, 5, 6}, places, -1)
	for i, place := range places {
		if want := []int32{-1, 4, 5}[min(uint32(place), 2)]; got[i] != want || complete == slices.Contains(got, -1) {
			t.Fatalf("Translate of %v gives %v, %v", places, got, complete)
		}
	}
}

func checkTake[T, I Integer](t *testing.T, rng *rand.Rand, places []I) {
	table, offset := drawBelow[T](rng, 1+rng.IntN(12), math.MaxUint64), rng.Int64N(5)-2
	got, want := make([]T, len(places)+1), make([]T, len(places)+1)
	for i, place := range places {
		want[i] = table[min(int(uint32(int64(place)+offset)), len(table)-1)]
	}
	TakeAt(got, table, places, offset)
	if !slices.Equal(got, want) {
		t.Fatalf("%T at %T%v + %d: %v, want %v", table, places, places, offset, got, want)
	}
}

func checkRank[I Integer](t *testing.T, rng *rand.Rand, x []I) {
	table, ranks := make([]uint64, 5), map[uint32]uint32{}
	for member := range uint32(128) {
		if member%32 == 0 {
			table[member/32] = uint64(len(ranks)) << 32
		}
		if rng.IntN(4) <= int(member/32) {
			table[member/32] |= 1 << (member % 32)
			ranks[member] = uint32(len(ranks) + 1)
		}
	}
	got, kept := make([]uint32, len(x)), rng.Uint32N(6)
	Rank(got, table, x, -3, kept)
	for i := range x {
		value := uint32(x[i]) - 3
		if want := ranks[value>>kept]<<kept + value%(1<<kept); got[i] != want {
			t.Fatalf("%T: %d with %d kept bits has the rank %d, want %d", x, value, kept, got[i], want)
		}
	}
}

func checkChanges[T Integer](t *testing.T, x []T) {
	starts, want := make([]uint64, Words(len(x))), make([]uint64, Words(len(x)))
	var heads, headOf []uint32
	for i := range x {
		starts[i/64] |= Bit(i%7 == 6) << (i % 64)
		if i == 0 || i%7 == 6 || x[i] != x[i-1] {
			want[i/64] |= 1 << (i % 64)
			heads = append(heads, uint32(i))
		}
		headOf = append(headOf, heads[len(heads)-1])
	}
	MarkChanges(starts, x)
	spread := make([]uint32, len(x))
	SpreadRuns(spread, heads, want)
	if !slices.Equal(starts, want) || !slices.Equal(spread, headOf) {
		t.Fatalf("%T%v: runs start at %x, want %x; the rows have the heads %v", x, x, starts, want, spread)
	}
}

func BenchmarkTakesAndRuns(b *testing.B) {
	defer func(was version) { active = was }(active)
	const n = 1000
	rng := rand.New(rand.NewPCG(1, 1))
	places, narrow, wide := drawBelow[uint32](rng, n, 1<<15), drawBelow[uint16](rng, 1<<15, 9), drawBelow[uint64](rng, 1<<15, 9)
	halves, ranks, words, keys := make([]uint16, n), make([]uint32, n), make([]uint64, n), make([]int64, n)
	for name, run := range map[string]func(){
		"Take16":      func() { Take(halves, narrow, places) },
		"Take64":      func() { Take(words, wide, places) },
		"In32":        func() { In32(words, places, wide) },
		"Rank":        func() { Rank(ranks, wide, places, 0, 0) },
		"MarkChanges": func() { MarkChanges(words, keys) },
	} {
		for _, active = range versions {
			b.Run(name+"/"+active.name, func(b *testing.B) {
				for b.Loop() {
					run()
				}
			})
		}
	}
}
