package kernel

import "math/bits"

// A set of up to 32 values for each row is a mask.

// SetMaskBits sets bit x[i], modulo 32, in the mask of row rows[i].
func SetMaskBits(masks *[Rows]uint32, rows []uint16, x []uint8) {
	x = x[:len(rows)]
	for i := wideSetMaskBits(masks, rows, x); i < len(rows); i++ {
		masks[rows[i]] |= 1 << (x[i] & 31)
	}
}

// CountMaskBits sets dst[i] to the number of bits of masks[i], for all masks.
func CountMaskBits(dst []uint8, masks []uint32) {
	dst = dst[:len(masks)]
	for i := wideCountMaskBits(dst, masks); i < len(masks); i++ {
		dst[i] = uint8(bits.OnesCount32(masks[i]))
	}
}
