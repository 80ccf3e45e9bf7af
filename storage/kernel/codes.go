package kernel

// AddCodes8 adds x[i] · mul + add to dst[i], modulo 2^16. It combines the codes of several columns into one.
func AddCodes8(dst []uint16, x []uint8, mul, add uint16) { active.addCodes8(dst, x, mul, add) }

// AddCodes16 is AddCodes8 of wider codes.
func AddCodes16(dst, x []uint16, mul, add uint16) { active.addCodes16(dst, x, mul, add) }

func addCodesGo[C uint8 | uint16](dst []uint16, x []C, mul, add uint16) {
	dst = dst[:len(x)]
	for i, c := range x {
		dst[i] += uint16(c)*mul + add
	}
}
