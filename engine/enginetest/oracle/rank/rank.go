// Package rank owns the arithmetic of order statistics: how many are in the top, which part a rank falls in, which
// rank a percentile is, and the deviation of exact numbers. Ranks count from 0. It knows no contacts and no values
// but numbers.
package rank

import "math/big"

// Share returns how many of size are percent of them, rounded up; percent is over 0 and at most 100.
func Share(size int, percent *big.Rat) int {
	n := new(big.Rat).Mul(percent, big.NewRat(int64(size), 100))
	q, m := new(big.Int).DivMod(n.Num(), n.Denom(), new(big.Int))
	if m.Sign() > 0 {
		q.Add(q, big.NewInt(1))
	}
	return int(q.Int64())
}

// Part returns the part, from 1 on, of a rank where size members are dealt to n parts as evenly as can be, the
// larger parts first, as SQL's NTILE.
func Part(rank, size int, n uint64) uint64 {
	for part := uint64(1); ; part++ {
		length := uint64(size) / n
		if part <= uint64(size)%n {
			length++
		}
		if uint64(rank) < length {
			return part
		}
		rank -= int(length)
	}
}

// Nearest returns the rank of the p-th percentile of size members, which are not none, by nearest rank.
func Nearest(p, size int) int { return (p*size+99)/100 - 1 }

// Deviation returns the standard deviation of a whole population, which is not empty, rounded once.
func Deviation(of []*big.Rat) float64 {
	n := big.NewRat(int64(len(of)), 1)
	mean := new(big.Rat)
	for _, x := range of {
		mean.Add(mean, x)
	}
	mean.Quo(mean, n)
	squares := new(big.Rat)
	for _, x := range of {
		d := new(big.Rat).Sub(x, mean)
		squares.Add(squares, d.Mul(d, d))
	}
	const bits = 4096 // enough for the quotient of any two doubles' squares
	v := new(big.Float).SetPrec(bits).SetRat(squares.Quo(squares, n))
	f, _ := v.Sqrt(v).Float64()
	return f
}
