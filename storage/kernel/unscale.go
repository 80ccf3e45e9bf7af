package kernel

// Unscale sets dst[i] to (x[i] − 2^31) / divisor, correctly rounded. x is as long as dst.
func Unscale(dst []float64, x []uint32, divisor float64) { active.unscale(dst, x, divisor) }

func unscaleGo(dst []float64, x []uint32, divisor float64) {
	for i, v := range x[:len(dst)] {
		dst[i] = float64(int32(v^1<<31)) / divisor
	}
}
