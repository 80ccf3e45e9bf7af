//go:build !amd64 || noasm

package kernel

func wideSetMaskBits(*[Rows]uint32, []uint16, []uint8) int { return 0 }

func wideCountMaskBits([]uint8, []uint32) int { return 0 }
