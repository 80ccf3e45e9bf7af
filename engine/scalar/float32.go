package scalar

import (
	"math"
	"strconv"
)

// FromFloat32 returns the FLOAT that prints as a float32 does: 1.99, and not 1.9900000095367432. A whole number keeps all its digits.
func FromFloat32(narrow float32) float64 {
	x := float64(narrow)
	if x == math.Trunc(x) || math.IsNaN(x) {
		return x
	}
	// No two decimals of up to six digits are the same float32, so most prices need not be printed.
	if cents := math.Round(x*100) / 100; math.Abs(x) < 1e4 && float32(cents) == narrow {
		return cents
	}
	var buf [24]byte
	x, _ = strconv.ParseFloat(string(strconv.AppendFloat(buf[:0], x, 'e', -1, 32)), 64)
	return x
}
