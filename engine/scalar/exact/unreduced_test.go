package exact

import (
	"math"
	"math/big"
	"math/rand"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// isNearestRoot says whether x lies between the squares of the points half way to the neighbours of a FLOAT.
func isNearestRoot(f float64, x *big.Rat) bool {
	compare := func(neighbour float64) int {
		middle := ratSum(f, neighbour)
		middle.Quo(middle, big.NewRat(2, 1))
		return x.Cmp(middle.Mul(middle, middle))
	}
	below, above := compare(math.Nextafter(f, 0)), compare(math.Nextafter(f, math.Inf(1)))
	return below > 0 && above < 0 || below >= 0 && above <= 0 && math.Float64bits(f)&1 == 0
}

func TestUnreducedRoundsOnce(t *testing.T) {
	r := rand.New(rand.NewSource(int64(testseed.Draw(t))))
	for range 3000 {
		// The middle of two FLOATs, or slightly beside it, is hardest to round.
		f := math.Ldexp(1+r.Float64(), r.Intn(2100)-1080)
		x := ratSum(f, math.Nextafter(f, math.Inf(1)))
		x.Mul(x, Shifted(big.NewInt(1), -1))
		x.Add(x, new(big.Rat).Mul(x, Shifted(big.NewInt(r.Int63n(3)-1), -r.Intn(200)-1)))
		want, _ := x.Float64()
		if got, err := new(Unreduced).SetRat(x).Float64(); err != nil || got != want {
			t.Fatalf("%v is rounded to %v, %v; want %v", x, got, err, want)
		}
		if got := new(Unreduced).SetRat(x.Mul(x, x)).Root(); !isNearestRoot(got, x) {
			t.Fatalf("the root of %v is not %v", x, got)
		}
	}
}

func TestMomentsOfAMovingFrame(t *testing.T) {
	r := rand.New(rand.NewSource(int64(testseed.Draw(t))))
	const n, scale = 5, 3
	var m Moments
	var room [2]Unreduced
	var words []int64
	var floats []float64
	check := func(scatter *Unreduced, value func(i int) *big.Rat) {
		sum, squares := new(big.Rat), new(big.Rat)
		for i := len(words) - n; i < len(words); i++ {
			x := value(i)
			sum.Add(sum, x)
			squares.Add(squares, x.Mul(x, x))
		}
		squares.Mul(squares, big.NewRat(n, 1)).Sub(squares, sum.Mul(sum, sum))
		if got := new(big.Rat).SetFrac(&scatter.num, &scatter.den); got.Cmp(squares) != 0 {
			t.Fatalf("the scatter is %v, want %v", got, squares)
		}
	}
	for i := range 500 {
		words = append(words, []int64{math.MinInt64, int64(r.Uint64()) >> r.Intn(64)}[min(r.Intn(9), 1)])
		floats = append(floats, math.Ldexp(r.Float64()-0.5, r.Intn(1+i)-i/2))
		m.AddWord(words[i], 1)
		m.AddFloat(floats[i], 1)
		if i < n {
			continue
		}
		m.AddWord(words[i-n], -1)
		m.AddFloat(floats[i-n], -1)
		check(m.ScatterOfWords(n, scale, &room), func(i int) *big.Rat { return big.NewRat(words[i], 1000) })
		check(m.ScatterOfFloats(n, &room), func(i int) *big.Rat { return ratSum(floats[i]) })
	}
}
