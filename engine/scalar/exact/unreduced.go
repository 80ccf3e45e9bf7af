package exact

import (
	"math"
	"math/big"
	"math/bits"
)

// Unreduced is a fraction of any size, for short calculations that end in one FLOAT. Unlike a big.Rat it is never reduced, and reuses its
// memory. It must be set before use. Each operation changes its receiver and returns it; the operand must be another Unreduced.
type Unreduced struct {
	num, den big.Int // den > 0
	scratch  [3]big.Int
}

// Set makes z equal to x.
func (z *Unreduced) Set(x *Unreduced) *Unreduced {
	z.num.Set(&x.num)
	z.den.Set(&x.den)
	return z
}

// SetRat makes z equal to x.
func (z *Unreduced) SetRat(x *big.Rat) *Unreduced {
	z.num.Set(x.Num())
	z.den.Set(x.Denom())
	return z
}

// SetUint makes z equal to n.
func (z *Unreduced) SetUint(n uint64) *Unreduced {
	z.num.SetUint64(n)
	z.den.SetUint64(1)
	return z
}

// SetDecimal makes z equal to unscaled / 10^scale.
func (z *Unreduced) SetDecimal(unscaled Int128, scale uint8) *Unreduced {
	return z.setWide(wideOf(unscaled), scale)
}

func (z *Unreduced) setWide(unscaled wide, scale uint8) *Unreduced {
	size, sign := unscaled.magnitude()
	setWords(&z.num, size[:], sign)
	setWords(&z.den, []uint64{pow10[scale].Lo, uint64(pow10[scale].Hi)}, 1)
	return z
}

// SetFloatSum makes z equal to a sum. It is false if a term was infinite.
func (z *Unreduced) SetFloatSum(s *FloatSum) bool {
	var room wide
	words, exp, sign := s.magnitude(room[:0])
	setWords(&z.num, words, sign)
	z.den.SetUint64(1)
	zeros := z.num.TrailingZeroBits()
	z.num.Rsh(&z.num, zeros)
	if z.Sign() != 0 {
		z.shift(exp + int(zeros))
	}
	return !s.plus && !s.minus
}

// setWords makes x equal to sign · an integer whose lowest word comes first.
func setWords(x *big.Int, words []uint64, sign int64) {
	own := x.Bits()[:0]
	for _, word := range words {
		for low := 0; low < 64; low += bits.UintSize {
			own = append(own, big.Word(word>>low))
		}
	}
	x.SetBits(own)
	if sign < 0 {
		x.Neg(x)
	}
}

// shift multiplies z by 2^exp.
func (z *Unreduced) shift(exp int) {
	if exp >= 0 {
		z.num.Lsh(&z.num, uint(exp))
	} else {
		z.den.Lsh(&z.den, uint(-exp))
	}
}

// multiply multiplies a part of z by a factor. A big.Int would allocate to do that in place.
func (z *Unreduced) multiply(part, factor *big.Int) {
	if !factor.IsUint64() || factor.Uint64() != 1 {
		part.Set(z.scratch[0].Mul(part, factor))
	}
}

// Sign returns −1, 0 or 1.
func (z *Unreduced) Sign() int { return z.num.Sign() }

// Add adds x.
func (z *Unreduced) Add(x *Unreduced) *Unreduced {
	term := z.align(x)
	z.num.Add(&z.num, term)
	return z
}

// Sub subtracts x.
func (z *Unreduced) Sub(x *Unreduced) *Unreduced {
	term := z.align(x)
	z.num.Sub(&z.num, term)
	return z
}

// align gives z a denominator that suits x too, and returns the numerator of x over it.
func (z *Unreduced) align(x *Unreduced) *big.Int {
	if z.den.Cmp(&x.den) == 0 {
		return &x.num
	}
	term := z.scratch[1].Mul(&x.num, &z.den)
	z.multiply(&z.num, &x.den)
	z.multiply(&z.den, &x.den)
	return term
}

// Mul multiplies by x.
func (z *Unreduced) Mul(x *Unreduced) *Unreduced {
	z.multiply(&z.num, &x.num)
	z.multiply(&z.den, &x.den)
	return z
}

// Quo divides by x > 0.
func (z *Unreduced) Quo(x *Unreduced) *Unreduced {
	z.multiply(&z.num, &x.den)
	z.multiply(&z.den, &x.num)
	return z
}

// Times multiplies by n.
func (z *Unreduced) Times(n uint64) *Unreduced {
	z.multiply(&z.num, z.scratch[1].SetUint64(n))
	return z
}

// Over divides by n > 0.
func (z *Unreduced) Over(n uint64) *Unreduced {
	z.multiply(&z.den, z.scratch[1].SetUint64(n))
	return z
}

// Scatter turns the sum of the products of n pairs into n times the sum of the products of their distances from the means, given the sums
// of both sides. For squares that is n² times the variance of the population.
func (z *Unreduced) Scatter(n uint64, x, y *Unreduced) *Unreduced {
	z.Times(n)
	product, den := z.scratch[1].Mul(&x.num, &y.num), z.scratch[2].Mul(&x.den, &y.den)
	if z.den.Cmp(den) != 0 {
		z.multiply(product, &z.den)
		z.multiply(&z.num, den)
		z.multiply(&z.den, den)
	}
	z.num.Sub(&z.num, product)
	return z
}

// leadingBits returns the integer q of 110 to 112 bits and the even exp for which |z| is q · 2^exp, or with hasRest slightly more. z is not 0.
func (z *Unreduced) leadingBits() (q uint128, exp int, hasRest bool) {
	exp = (z.num.BitLen() - z.den.BitLen() - 110) &^ 1
	num, den := &z.num, &z.den
	if exp < 0 {
		num = z.scratch[0].Lsh(num, uint(-exp))
	} else {
		den = z.scratch[0].Lsh(den, uint(exp))
	}
	quotient, rest := z.scratch[1].QuoRem(num, den, &z.scratch[2])
	var words [2]uint64
	for i, word := range quotient.Bits() {
		words[i*bits.UintSize/64] |= uint64(word) << (i * bits.UintSize % 64)
	}
	return uint128{words[1], words[0]}, exp, rest.Sign() != 0
}

// Float64 returns the nearest FLOAT, ties to even, or ErrOverflow.
func (z *Unreduced) Float64() (float64, error) {
	if z.Sign() == 0 {
		return 0, nil
	}
	q, exp, hasRest := z.leadingBits()
	f, err := roundToFloat([]uint64{q.lo, q.hi}, exp, hasRest)
	return float64(z.Sign()) * f, err
}

// Root returns the FLOAT nearest to the root of z ≥ 0, ties to even. It is infinite if it is too large.
func (z *Unreduced) Root() float64 {
	if z.Sign() == 0 {
		return 0
	}
	q, exp, hasRest := z.leadingBits()
	square := func(x uint64) uint128 {
		hi, lo := bits.Mul64(x, x)
		return uint128{hi, lo}
	}
	// The root of the nearest FLOAT is within a few units of that of q.
	root := uint64(math.Sqrt(q.float()))
	for square(root).cmp(q) > 0 {
		root--
	}
	for square(root+1).cmp(q) <= 0 {
		root++
	}
	f, err := roundToFloat([]uint64{root}, exp/2, hasRest || square(root) != q)
	if err != nil {
		return math.Inf(1)
	}
	return f
}
