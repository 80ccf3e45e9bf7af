//go:build amd64 && !noasm

package kernel

// wideAddCodes gives whole words to a kernel, and the rest to the portable version.
func wideAddCodes[C uint8 | uint16](kernel func(*uint16, *C, int, uint16, uint16)) func([]uint16, []C, uint16, uint16) {
	return func(dst []uint16, x []C, mul, add uint16) {
		dst = dst[:len(x)]
		words := len(x) / 64
		if words > 0 {
			kernel(&dst[0], &x[0], words, mul, add)
		}
		addCodesGo(dst[64*words:], x[64*words:], mul, add)
	}
}
