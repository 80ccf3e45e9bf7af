package exact

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// TestOrderedWords holds the words of random numbers of all forms against Cmp, near ones above all.
func TestOrderedWords(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 2))
	number := func() Number {
		n := Int128{Hi: rng.Int64() >> rng.IntN(64), Lo: rng.Uint64() >> rng.IntN(64)}
		if rng.IntN(2) == 0 {
			n = Int(rng.Int64N(9) - 4)
		}
		if rng.IntN(3) == 0 {
			return Decimal(n, uint8(rng.IntN(MaxScale+1)))
		}
		d := Int128{Hi: rng.Int64N(math.MaxInt64) >> rng.IntN(63), Lo: rng.Uint64()}
		if rng.IntN(2) == 0 {
			d = Int(2 + rng.Int64N(5))
		}
		return newQuotient(n, d)
	}
	most, least := Int128{Hi: math.MaxInt64, Lo: math.MaxUint64}, Int128{Hi: math.MinInt64}
	below, _ := most.Sub(Int(1))
	all := []Number{
		{}, Decimal(most, 0), Decimal(least, 0), Decimal(Int(10), 1), FromInt(1),
		newQuotient(Int(1), most), newQuotient(Int(1), below), newQuotient(below, most), newQuotient(Int(-1), most), newQuotient(Int(-1), below),
	}
	for range 300 {
		all = append(all, number())
	}
	for _, x := range all {
		for _, y := range all {
			if got, want := slices.Compare(x.AppendOrdered(nil), y.AppendOrdered(nil)), Cmp(x, y); got != want {
				t.Fatalf("%+v and %+v compare as %d, want %d", x, y, got, want)
			}
		}
	}
}
