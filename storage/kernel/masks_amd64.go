//go:build amd64 && !noasm

package kernel

// Both return how many of the first values they have done.

func wideSetMaskBits(masks *[Rows]uint32, rows []uint16, x []uint8) int {
	if !active.takes || len(rows) < 8 {
		return 0
	}
	setMaskBitsBTS(&masks[0], &rows[0], &x[0], len(rows)/8)
	return len(rows) &^ 7
}

func wideCountMaskBits(dst []uint8, masks []uint32) int {
	if !active.takes || len(masks) < 32 {
		return 0
	}
	countMaskBitsAVX2(&dst[0], &masks[0], len(masks)/32)
	return len(masks) &^ 31
}
