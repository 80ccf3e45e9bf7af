package population

import (
	"math"
	"math/big"
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// ratOf returns the exact value of a number.
func ratOf(x exact.Number) *big.Rat {
	if x.Float() {
		return new(big.Rat).SetFloat64(x.Float64())
	}
	num, den := x.Fraction()
	return new(big.Rat).SetFrac(num.Big(), den.Big())
}

// totals returns Σx and Σx².
func totalsOf(sorted []member) (sum, squares *big.Rat) {
	sum, squares = new(big.Rat), new(big.Rat)
	for _, m := range sorted {
		x := ratOf(m.v.Num)
		sum.Add(sum, x)
		squares.Add(squares, x.Mul(x, x))
	}
	return sum, squares
}

// wantOverall computes an aggregate in fractions; of a FLOAT, and of a root, it is rounded at the end.
func wantOverall(x *plan.Overall, sorted []member) scalar.Value {
	n := len(sorted)
	switch {
	case x.Fn == plan.OverallCount:
		return scalar.Number(exact.FromInt(int64(n)))
	case n == 0:
		return scalar.Value{}
	case x.Fn == plan.OverallMin:
		return sorted[0].v
	case x.Fn == plan.OverallMax:
		return sorted[n-1].v
	case x.Fn == plan.OverallPercentile:
		return sorted[(n*int(x.P)+99)/100-1].v
	}
	sum, squares := totalsOf(sorted)
	count := big.NewRat(int64(n), 1)
	if x.Fn == plan.OverallStddev {
		mean := new(big.Rat).Quo(sum, count)
		v := squares.Quo(squares, count)
		v.Sub(v, mean.Mul(mean, mean))
		root := new(big.Float).SetPrec(4000).SetRat(v)
		f, _ := root.Sqrt(root).Float64()
		return scalar.Number(exact.FromFloat(f))
	}
	if x.Fn == plan.OverallAvg {
		sum.Quo(sum, count)
	}
	if x.By.Type().Kind == schema.KindFloat {
		f, _ := sum.Float64()
		return scalar.Number(exact.FromFloat(f))
	}
	num, ok := exact.FromBig(sum.Num())
	den, ok2 := exact.FromBig(sum.Denom())
	if !ok || !ok2 {
		return scalar.Text("beyond 128 bits")
	}
	q, _ := exact.Ratio(num, den, 0)
	return scalar.Number(q)
}

func TestOverall(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	worlds(t, func(t *testing.T, rng *rand.Rand, w *world, l limits) {
		for name, by := range testseed.InOrder(bys()) {
			for fn := plan.OverallCount; fn <= plan.OverallStddev; fn++ {
				k := by.Type().Kind
				adds := fn == plan.OverallSum || fn == plan.OverallAvg || fn == plan.OverallStddev
				if adds && !by.Type().Numeric() {
					continue
				}
				x := &plan.Overall{Ranked: plan.Ranked{Among: amongSome(rng), By: by}, Fn: fn, P: uint8(1 + rng.IntN(100)), T: by.Type()}
				sorted := w.ranked(t, &x.Ranked, false)
				want := wantOverall(x, sorted)
				known, err := w.resolve(l, testBudget, x)
				if want.Kind == schema.KindText && want.S == "beyond 128 bits" && k != schema.KindText {
					continue // rounded, or an overflow, as sums of groups are
				}
				if err != nil {
					t.Fatalf("%d of %s: %v", fn, name, err)
				}
				got := *known[0][0].Value
				if got.Null() != want.Null() || !got.Null() && scalar.Compare(got, want) != 0 {
					t.Fatalf("aggregate %d (p%d) of %d by %s: got %s, want %s", fn, x.P, len(sorted), name, got.Append(nil), want.Append(nil))
				}
			}
		}
	})
}

// TestRoots rounds roots once: of squares, of the middles between two FLOATs, and of what lies beside them.
func TestRoots(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 3))
	tiny := new(big.Rat).SetFrac(big.NewInt(1), new(big.Int).Lsh(big.NewInt(1), 3000))
	for range 500 {
		f := math.Ldexp(1+rng.Float64(), rng.IntN(200)-100)
		up := math.Nextafter(f, math.Inf(1))
		square := func(x *big.Rat) *big.Rat { return new(big.Rat).Mul(x, x) }
		exactly := new(big.Rat).SetFloat64(f)
		middle := new(big.Rat).SetFloat64(up)
		middle.Add(middle, exactly).Quo(middle, big.NewRat(2, 1))
		even := f
		if math.Float64bits(f)&1 != 0 {
			even = up
		}
		for _, c := range []struct {
			x    *big.Rat
			want float64
		}{
			{square(exactly), f},
			{square(middle), even},
			{new(big.Rat).Add(square(middle), tiny), up},
			{new(big.Rat).Sub(square(middle), tiny), f},
		} {
			if got := new(exact.Unreduced).SetRat(c.x).Root(); got != c.want {
				t.Fatalf("the root near %v: got %v, want %v", f, got, c.want)
			}
		}
	}
}

// TestInfiniteFloats deviates from no mean.
func TestInfiniteFloats(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 4))
	w := newWorld(t, rng, 50, 4)
	w.contacts[7].attrs[aFloat] = schema.Value{Kind: schema.KindFloat, F: math.Inf(1)}
	w.spread(t, rng, 4)
	for fn, want := range map[plan.OverallFn]string{plan.OverallStddev: "", plan.OverallMax: "+Inf", plan.OverallSum: "+Inf"} {
		known, err := w.resolve(usual, testBudget, &plan.Overall{Ranked: plan.Ranked{By: attr(aFloat)}, Fn: fn, T: attr(aFloat).T})
		if err != nil {
			t.Fatal(err)
		}
		got := *known[0][0].Value
		if got.Null() != (want == "") || want != "" && !math.IsInf(got.Num.Float64(), 1) {
			t.Fatalf("aggregate %d: got %s", fn, got.Append(nil))
		}
	}
}
