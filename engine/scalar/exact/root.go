package exact

import "math/big"

// Spread returns √(Σx²/n − (Σx/n)²) times a unit, rounded once.
func Spread(sum, squares *big.Rat, n uint64, unit *big.Rat) float64 {
	var x, variance Unreduced
	x.SetRat(sum)
	variance.SetRat(squares).Scatter(n, &x, &x).Over(n).Over(n)
	x.SetRat(unit)
	return variance.Mul(&x).Mul(&x).Root()
}

// Shifted returns x · 2^exp.
func Shifted(x *big.Int, exp int) *big.Rat {
	one := big.NewInt(1)
	if exp >= 0 {
		return new(big.Rat).SetInt(new(big.Int).Lsh(x, uint(exp)))
	}
	return new(big.Rat).SetFrac(x, one.Lsh(one, uint(-exp)))
}
