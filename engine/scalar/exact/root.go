package exact

import (
	"math"
	"math/big"
)

// Spread returns √(Σx²/n − (Σx/n)²) times a unit, rounded once.
func Spread(sum, squares *big.Rat, n uint64, unit *big.Rat) float64 {
	count := new(big.Rat).SetInt(new(big.Int).SetUint64(n))
	mean := new(big.Rat).Quo(sum, count)
	v := new(big.Rat).Quo(squares, count)
	v.Sub(v, mean.Mul(mean, mean))
	v.Mul(v, unit).Mul(v, unit)
	return RootOf(v)
}

// RootOf returns the FLOAT nearest to the root of x ≥ 0, ties to even.
func RootOf(x *big.Rat) float64 {
	if x.Sign() == 0 {
		return 0
	}
	const precision = 256
	near := new(big.Float).SetPrec(precision).SetRat(x)
	f, _ := near.Sqrt(near).Float64()
	// f may be the neighbour of what is nearest: it is held against the points half way to its own neighbours.
	for {
		up := math.Nextafter(f, math.Inf(1))
		if c := compareRoot(x, f, up); c > 0 || c == 0 && math.Float64bits(f)&1 != 0 {
			f = up
			continue
		}
		down := math.Nextafter(f, 0)
		if c := compareRoot(x, down, f); f > 0 && (c < 0 || c == 0 && math.Float64bits(f)&1 != 0) {
			f = down
			continue
		}
		return f
	}
}

// compareRoot compares √x with the middle of two FLOATs.
func compareRoot(x *big.Rat, a, b float64) int {
	if math.IsInf(b, 0) {
		return -1
	}
	mid := new(big.Rat).SetFloat64(a)
	mid.Add(mid, new(big.Rat).SetFloat64(b)).Quo(mid, big.NewRat(2, 1))
	return x.Cmp(mid.Mul(mid, mid))
}

// Shifted returns x · 2^exp.
func Shifted(x *big.Int, exp int) *big.Rat {
	one := big.NewInt(1)
	if exp >= 0 {
		return new(big.Rat).SetInt(new(big.Int).Lsh(x, uint(exp)))
	}
	return new(big.Rat).SetFrac(x, one.Lsh(one, uint(-exp)))
}
