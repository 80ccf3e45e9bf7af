package exact

import (
	bin "encoding/binary"
	"math/big"
	"math/bits"
)

// The forms of a canonical number.
const (
	canonDecimal     = 'd' // scale, 16 bytes
	canonQuotient    = 'q' // 16 bytes, 16 bytes
	canonApproximate = 'a' // decimals, 16 bytes
)

// maxCanonDecimals bounds the decimals of canonApproximate, since nodes of data format 18 refuse more. An approximate number with more is
// written as a quotient, and told by its denominator: an exact number with that denominator is written as a decimal.
const maxCanonDecimals = 24

// longDecimals returns the exponent of a power of ten that exceeds maxCanonDecimals.
func longDecimals(den Int128) (_ uint8, found bool) {
	if den.Hi == 0 {
		return 0, false
	}
	decimals := bits.TrailingZeros64(den.Lo)
	return uint8(decimals), maxCanonDecimals < decimals && decimals <= MaxScale && den == pow10[decimals]
}

// AppendCanonical appends bytes that are the same for equal numbers, whatever their forms, and differ for
// others: a decimal without trailing zeros, or a reduced fraction. x must not be a FLOAT, whose bits do as
// well. An approximate number is written in its Compared form. ReadCanonical reads them.
func (x Number) AppendCanonical(dst []byte) []byte {
	x = x.Compared()
	if x.form == quotient {
		x = x.reduced()
	}
	if x.form == quotient {
		return x.AppendFraction(dst)
	}
	if x = x.trim(0); x.n == (Int128{}) {
		x.scale = 0
	}
	return appendInt128(append(dst, canonDecimal, x.scale), x.n)
}

// AppendFraction is AppendCanonical for a value that is no key. It does not reduce, which takes most of the time, and an approximate
// number keeps all its digits.
func (x Number) AppendFraction(dst []byte) []byte {
	if x.approximate && x.kept <= maxCanonDecimals {
		return appendInt128(append(dst, canonApproximate, x.kept), x.n)
	}
	num, den := x.Fraction()
	if decimals, found := longDecimals(den); found && !x.approximate {
		return appendInt128(append(dst, canonDecimal, decimals), num)
	}
	return appendInt128(appendInt128(append(dst, canonQuotient), num), den)
}

// AppendExactText appends a text that is the same for equal numbers and differs for others, such as 1/3 or 0.25. x must not be a FLOAT.
func (x Number) AppendExactText(dst []byte) []byte {
	x = x.Compared()
	if x.form == quotient {
		x = x.reduced()
	}
	if x.form == quotient {
		return x.d.appendDigits(append(x.n.appendDigits(dst, 0), '/'), 0)
	}
	x = x.trim(0)
	return x.n.appendDigits(dst, int(x.scale))
}

// reduced returns a quotient as a decimal if it is one that 128 bits hold, else reduced.
func (x Number) reduced() Number {
	if y, ok := x.reduced64(); ok {
		return y
	}
	return x.reducedBig()
}

// reduced64 is reduced of a fraction of 64-bit numbers, as nearly all are; false for others.
func (x Number) reduced64() (Number, bool) {
	n, d := x.n.abs(), x.d.abs()
	if n.hi != 0 || d.hi != 0 {
		return x, false
	}
	common := gcd(n.lo, d.lo)
	num, _ := uint128{0, n.lo / common}.signed(x.n.Hi < 0)
	den := d.lo / common
	twos, fives := bits.TrailingZeros64(den), 0
	rest := den >> twos
	for ; rest%5 == 0; rest /= 5 {
		fives++
	}
	if decimals := max(twos, fives); rest == 1 && decimals <= MaxScale { // den divides 10^decimals
		factor, _ := pow10[decimals].QuoRound(Uint(den))
		if digits, ok := num.Mul(factor); ok {
			return Decimal(digits, uint8(decimals)), true
		}
	}
	return newQuotient(num, Uint(den)), true
}

// gcd returns the greatest common divisor; y is not 0.
func gcd(x, y uint64) uint64 {
	twos := bits.TrailingZeros64(x | y)
	y >>= bits.TrailingZeros64(y)
	for x != 0 {
		x >>= bits.TrailingZeros64(x)
		x, y = max(x, y)-min(x, y), min(x, y)
	}
	return y << twos
}

func (x Number) reducedBig() Number {
	r := x.rat()
	d := new(big.Int).Set(r.Denom())
	for decimals := range MaxScale + 1 {
		q, rest := new(big.Int).QuoRem(pow10[decimals].Big(), d, new(big.Int))
		if rest.Sign() != 0 {
			continue
		}
		if n, ok := FromBig(q.Mul(q, r.Num())); ok {
			return Decimal(n, uint8(decimals))
		}
		break
	}
	n, _ := FromBig(r.Num()) // neither can be larger than it was
	m, _ := FromBig(d)
	return newQuotient(n, m)
}

func appendInt128(dst []byte, x Int128) []byte {
	return bin.LittleEndian.AppendUint64(bin.LittleEndian.AppendUint64(dst, uint64(x.Hi)), x.Lo)
}

// ReadCanonical reads a number that AppendCanonical wrote and returns the bytes after it.
func ReadCanonical(b []byte) (Number, []byte, error) {
	switch {
	case len(b) >= 18 && b[0] == canonDecimal && b[1] <= MaxScale:
		return Decimal(int128At(b[2:]), b[1]), b[18:], nil
	case len(b) >= 18 && b[0] == canonApproximate && b[1] <= maxCanonDecimals:
		return newApproximate(int128At(b[2:]), b[1]), b[18:], nil
	case len(b) >= 33 && b[0] == canonQuotient && int128At(b[17:]).Sign() > 0:
		if decimals, found := longDecimals(int128At(b[17:])); found {
			return newApproximate(int128At(b[1:]), decimals), b[33:], nil
		}
		return newQuotient(int128At(b[1:]), int128At(b[17:])), b[33:], nil
	}
	return Number{}, nil, errState
}

func int128At(b []byte) Int128 {
	return Int128{Hi: int64(bin.LittleEndian.Uint64(b)), Lo: bin.LittleEndian.Uint64(b[8:])}
}

// Rescale returns an equal decimal with so many decimals if there is one, else x: as a DECIMAL of that
// scale prints.
func (x Number) Rescale(scale uint8) Number {
	if x.form == decimal && x.scale != scale {
		if n, ok := x.at(scale); ok {
			return Decimal(n, scale)
		}
	}
	return x
}
