package typing

import (
	"math"
	"strconv"
	"strings"

	"github.com/musterdb/muster/storage/schema"
)

// cancelled is what is left of the error of amounts up to a million when they are subtracted.
const cancelled = 1e-10

// Shortened returns the short decimal that a number such as 3.3000000000000003 was before binary arithmetic touched it, as
// JavaScript's does. It is false for any other text.
func Shortened(text string) (string, bool) {
	const (
		artefactDigits = 15 // a double prints that many or up to two more where it is no short decimal
		longestText    = 30
		shortDigits    = 13
		units          = 16 // in the last place, which a few products and sums lose
	)
	if len(text) <= artefactDigits {
		return "", false
	}
	digits, exponent, _ := strings.Cut(strings.TrimPrefix(text, "-"), "e-")
	whole, decimals, _ := strings.Cut(digits, ".")
	if exponent == "" && isFarFromShort(whole, decimals) {
		return "", false
	}
	if len(text) > longestText || len(decimals) <= InferredScale || strings.Trim(whole+decimals, "0123456789") != "" ||
		len(strings.TrimLeft(whole+decimals, "0")) < artefactDigits || exponent != "" && (len(exponent) != 2 || exponent > "18") {
		return "", false
	}
	x, err := strconv.ParseFloat(text, 64)
	short := strings.TrimSuffix(strings.TrimRight(strconv.FormatFloat(x, 'f', InferredScale, 64), "0"), ".")
	near, _ := strconv.ParseFloat(short, 64)
	within := units * (math.Nextafter(math.Abs(near), math.Inf(1)) - math.Abs(near))
	if _, kept, _ := strings.Cut(short, "."); len(kept) <= 3 {
		within = max(within, cancelled)
	}
	return short, err == nil && len(strings.TrimLeft(short, "-0.")) <= shortDigits && math.Abs(x-near) <= within
}

// isFarFromShort tells most measurements from artefacts without arithmetic. After InferredScale decimals, an artefact goes on with
// zeros or nines as far as its error cannot reach, and that grows with the whole number.
func isFarFromShort(whole, decimals string) bool {
	const errorlessDigits = 14 // before and after the point
	next := decimals[min(InferredScale, len(decimals)):]
	next = next[:max(0, min(len(next), len("000"), errorlessDigits-InferredScale-len(whole)))]
	return !strings.HasPrefix("000", next) && !strings.HasPrefix("999", next)
}

// ShortValue is Shortened for a DECIMAL. It returns any other value as it is.
func ShortValue(v schema.Value) schema.Value {
	if v.Kind != schema.KindDecimal || v.Scale <= InferredScale {
		return v
	}
	x, _ := strconv.ParseFloat(strconv.FormatInt(v.I, 10)+"e-"+strconv.Itoa(int(v.Scale)), 64)
	short, ok := Shortened(strconv.FormatFloat(x, 'f', -1, 64))
	if !ok {
		return v
	}
	whole, decimals, _ := strings.Cut(short, ".")
	v.I, _ = strconv.ParseInt(whole+decimals, 10, 64)
	v.Scale = uint8(len(decimals))
	return v
}

// WithoutRemainder returns the decimal with three places that a number is within 1e-10 of, however many digits it was printed with.
// It is for a number that its column's type cannot hold as it is.
func WithoutRemainder(x float64) (string, bool) {
	const largestAmount = 1e6
	near := math.Round(x*1000) / 1000
	if near == 0 {
		return "0", math.Abs(x) <= cancelled
	}
	return strconv.FormatFloat(near, 'f', -1, 64), math.Abs(x) <= largestAmount && math.Abs(x-near) <= cancelled
}

// IsRemainder says whether a text such as 1.776357e-15 is what a subtraction has left in place of 0. Such a number is a small multiple
// of a power of two, which tells it from a measurement such as 6.674e-11. The more digits it has, the larger the multiple may be.
func IsRemainder(text string) bool {
	const (
		fewestDigits = 5
		smallest     = 1e-18
	)
	if !strings.Contains(text, "e") && !strings.Contains(text, "E") && !strings.Contains(text, ".0000000000") {
		return false
	}
	x, err := strconv.ParseFloat(text, 64)
	x = math.Abs(x)
	if err != nil || x > cancelled || x < smallest {
		return false
	}
	printed := strconv.FormatFloat(x, 'e', -1, 64)
	digits := strings.IndexByte(printed, 'e') - len(".")
	bits := 2 * (digits - 3) // so that hardly one other number in a thousand passes
	fraction, exponent := math.Frexp(x)
	multiple := math.Ldexp(math.Round(math.Ldexp(fraction, bits)), exponent-bits)
	return digits >= fewestDigits && strconv.FormatFloat(multiple, 'e', digits-1, 64) == printed
}
