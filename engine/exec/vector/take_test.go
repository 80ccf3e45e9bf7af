package vector

import (
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// TestSlice: a slice has the values and nulls of its rows, wherever in a word of bits it begins and ends.
func TestSlice(t *testing.T) {
	const rows = 200
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	values, valid, truths := make([]int64, rows), make([]uint64, kernel.Words(rows)), make([]uint64, kernel.Words(rows))
	for i := range values {
		values[i] = rng.Int64N(1000)
	}
	for w := range valid {
		valid[w], truths[w] = rng.Uint64(), rng.Uint64()
	}
	kernel.Trim(valid, rows)
	var s Scratch
	wide := s.OfInts(schema.KindInt, values, valid, 0, 999)
	for _, v := range []*Vector{wide, narrowed[uint16](&s, wide), s.OfBits(rows, truths, valid)} {
		for from := range rows {
			mark := s.Mark()
			slice := s.Slice(v, from, 1+rng.IntN(rows-from))
			known := 0
			for i, value := range s.Ints(slice) {
				if slice.Null(i) != v.Null(from+i) || !slice.Null(i) && value != s.Ints(v)[from+i] {
					t.Fatalf("row %d of the slice from %d differs", i, from)
				}
				known += int(kernel.Bit(!slice.Null(i)))
			}
			if kernel.Count(slice.Valid) != known {
				t.Fatalf("the slice from %d has valid rows beyond its end", from)
			}
			s.Release(mark)
		}
	}
}
