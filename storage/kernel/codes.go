package kernel

// codes is the part of a version that makes small codes, for groups and for tables.
type codes struct {
	addCodes8   func(dst []uint16, x []uint8, sel []uint64, mul, add uint16)
	addCodes16  func(dst, x []uint16, sel []uint64, mul, add uint16)
	divideCodes func(dst, x []uint16, plus, by int32)
	lowBits8    func(dst []uint8, x []int64, plus int64)
	lowBits16   func(dst []uint16, x []int64, plus int64)
}

var portableCodes = codes{
	addCodes8: addCodesGo[uint8], addCodes16: addCodesGo[uint16], divideCodes: divideCodesGo,
	lowBits8: lowBitsGo[uint8], lowBits16: lowBitsGo[uint16],
}

// AddCodes8 adds x[i] · mul + add to dst[i], modulo 2^16. It combines the codes of several columns into one.
func AddCodes8(dst []uint16, x []uint8, mul, add uint16) { AddSelectedCodes8(dst, x, nil, mul, add) }

// AddCodes16 is AddCodes8 of wider codes.
func AddCodes16(dst, x []uint16, mul, add uint16) { AddSelectedCodes16(dst, x, nil, mul, add) }

// AddSelectedCodes8 is AddCodes8 where bit i of sel is set. A nil sel has all.
func AddSelectedCodes8(dst []uint16, x []uint8, sel []uint64, mul, add uint16) {
	active.addCodes8(dst[:len(x)], x, sel, mul, add)
}

// AddSelectedCodes16 is AddSelectedCodes8 of wider codes. x may be dst.
func AddSelectedCodes16(dst, x []uint16, sel []uint64, mul, add uint16) {
	active.addCodes16(dst[:len(x)], x, sel, mul, add)
}

// DivideCodes sets dst[i] = (x[i] + plus) / by, rounded down, for all of x. by is positive, and plus within ±2^16. A
// quotient that is negative or has no place in dst means nothing.
func DivideCodes(dst, x []uint16, plus, by int32) { active.divideCodes(dst[:len(x)], x, plus, by) }

// LowBits8 sets dst[i] = x[i] + plus, modulo 2^8, for all of x.
func LowBits8(dst []uint8, x []int64, plus int64) { active.lowBits8(dst[:len(x)], x, plus) }

// LowBits16 sets dst[i] = x[i] + plus, modulo 2^16, for all of x.
func LowBits16(dst []uint16, x []int64, plus int64) { active.lowBits16(dst[:len(x)], x, plus) }

func addCodesGo[C uint8 | uint16](dst []uint16, x []C, sel []uint64, mul, add uint16) {
	dst = dst[:len(x)]
	if sel == nil {
		for i, c := range x {
			dst[i] += uint16(c)*mul + add
		}
		return
	}
	for i, c := range x {
		dst[i] += (uint16(c)*mul + add) & -uint16(sel[i>>6]>>(i&63)&1)
	}
}

// divideCodesGo multiplies by the inverse. Half a unit more puts the exact quotient at least 0.5 / by from an integer, and the two
// roundings move it by less than 2^17 · 2^−23 / by.
func divideCodesGo(dst, x []uint16, plus, by int32) {
	dst = dst[:len(x)]
	shift, inverse := float32(plus)+0.5, 1/float32(by)
	for i, v := range x {
		dst[i] = uint16((float32(v) + shift) * inverse)
	}
}

func lowBitsGo[T uint8 | uint16](dst []T, x []int64, plus int64) {
	dst = dst[:len(x)]
	for i, v := range x {
		dst[i] = T(v + plus)
	}
}
