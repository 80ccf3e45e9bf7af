package typing

import (
	"math"
	"strconv"
	"strings"

	"github.com/musterdb/muster/storage/schema"
)

// Shortened returns the short decimal that a number such as 3.3000000000000003 was before binary arithmetic touched it, as
// JavaScript's does. It is false for any other text.
func Shortened(text string) (string, bool) {
	const (
		artefactDigits = 16 // a double prints that many or one more where it is no short decimal
		longestText    = 26
		shortDigits    = 13
		units          = 16 // in the last place, which a few operations lose
	)
	if len(text) <= artefactDigits || len(text) > longestText {
		return "", false
	}
	whole, decimals, _ := strings.Cut(strings.TrimPrefix(text, "-"), ".")
	if len(decimals) <= inferredScale || strings.Trim(whole, "0123456789") != "" || strings.Trim(decimals, "0123456789") != "" {
		return "", false
	}
	x, _ := strconv.ParseFloat(text, 64)
	short := strings.TrimSuffix(strings.TrimRight(strconv.FormatFloat(x, 'f', inferredScale, 64), "0"), ".")
	near, _ := strconv.ParseFloat(short, 64)
	last := math.Nextafter(math.Abs(near), math.Inf(1)) - math.Abs(near)
	return short, len(strings.TrimLeft(short, "-0.")) <= shortDigits && math.Abs(x-near) <= units*last
}

// ShortValue is Shortened for a DECIMAL. It returns any other value as it is.
func ShortValue(v schema.Value) schema.Value {
	if v.Kind != schema.KindDecimal || v.Scale <= inferredScale {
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
