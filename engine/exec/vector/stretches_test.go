package vector

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// TestSlice: a slice has the values and nulls of its rows, wherever in a word of bits it begins and ends.
func TestTakeStretchesEqualsTake(t *testing.T) {
	const rows = 3000
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 2))
	values, valid, truths := make([]int64, rows), make([]uint64, kernel.Words(rows)), make([]uint64, kernel.Words(rows))
	for i := range values {
		values[i] = rng.Int64N(250)
	}
	for w := range valid {
		valid[w], truths[w] = rng.Uint64(), rng.Uint64()
	}
	kernel.Trim(valid, rows)
	var s Scratch
	wide := s.OfInts(schema.KindInt, values, valid, 0, 249)
	quotient := s.alias(wide)
	quotient.Den = s.OfInts(schema.KindInt, values, nil, 0, 249)
	vectors := []*Vector{wide, narrowed[uint8](&s, wide), narrowed[uint16](&s, wide), s.OfBits(rows, truths, valid), quotient}
	paid := 0
	for range 300 {
		var kept []uint32
		rowsPerGap := 2 << rng.IntN(12)
		for row := rng.IntN(rows / 2); row < rows; row++ {
			if rng.IntN(rowsPerGap) > 0 {
				kept = append(kept, uint32(row))
			}
		}
		stretches, pays := AppendStretches(nil, kept)
		if !pays {
			continue
		}
		paid++
		for k, v := range vectors {
			mark := s.Mark()
			got, want := s.TakeStretches(v, stretches), Take(&s, v, kept)
			sameDen := v.Den == nil || slices.Equal(s.Ints(got.Den), s.Ints(want.Den))
			if !slices.Equal(s.Ints(got), s.Ints(want)) || !slices.Equal(got.Valid, want.Valid) || !sameDen {
				t.Fatalf("vector %d differs for the stretches %v", k, stretches)
			}
			s.Release(mark)
		}
	}
	if paid < 100 || paid > 250 {
		t.Errorf("stretches pay for %d of 300 lists", paid)
	}
}
