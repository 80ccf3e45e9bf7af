//go:build amd64 && !noasm

package kernel

func wideUnscale(dst []float64, x []uint32, divisor float64) {
	n := len(dst) &^ 7
	if x = x[:len(dst)]; n > 0 {
		unscaleAVX2(&dst[0], &x[0], n/8, divisor)
	}
	unscaleGo(dst[n:], x[n:], divisor)
}
