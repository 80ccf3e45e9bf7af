package kernel

import (
	"math/bits"
	"unsafe"
)

// selective is the part of a version that takes some values of an array: those whose bit of sel is set. sel has no bit beyond the values.
type selective struct {
	compact       func(dst, x []uint16, sel []uint64) int
	blend         func(dst, x []int64, sel []uint64)
	setRowsSel    func(out *[RowWords]uint64, rows []uint16, sel []uint64)
	sumSelected8  func(x []uint8, sel []uint64) int64
	sumSelected16 func(x []uint16, sel []uint64) int64
	sumSelected32 func(x []uint32, sel []uint64) int64
	sumSelected64 func(x []int64, sel []uint64) int64
}

var portableSelective = selective{
	compact: compactGo, blend: blendGo, setRowsSel: setRowsSelGo,
	sumSelected8: sumSelectedGo[uint8], sumSelected16: sumSelectedGo[uint16], sumSelected32: sumSelectedGo[uint32], sumSelected64: sumSelectedGo[int64],
}

// Compact returns the selected values one after the other, in dst. That has room for all of x, and may be x.
func Compact(dst, x []uint16, sel []uint64) []uint16 {
	return dst[:active.compact(dst[:len(x)], x, sel[:Words(len(x))])]
}

// Blend sets dst[i] = x[i] for the selected values.
func Blend(dst, x []int64, sel []uint64) { active.blend(dst[:len(x)], x, sel[:Words(len(x))]) }

// SumSelected returns the sum of the selected values, which wraps round.
func SumSelected[T ~uint8 | ~uint16 | ~uint32 | ~int64](x []T, sel []uint64) int64 {
	first := unsafe.Pointer(unsafe.SliceData(x))
	sel = sel[:Words(len(x))]
	switch unsafe.Sizeof(x[0]) {
	case 1:
		return active.sumSelected8(unsafe.Slice((*uint8)(first), len(x)), sel)
	case 2:
		return active.sumSelected16(unsafe.Slice((*uint16)(first), len(x)), sel)
	case 4:
		return active.sumSelected32(unsafe.Slice((*uint32)(first), len(x)), sel)
	}
	return active.sumSelected64(unsafe.Slice((*int64)(first), len(x)), sel)
}

// SetRowsSel sets the bit of each row i whose bit i of sel is set.
func SetRowsSel(out *[RowWords]uint64, rows []uint16, sel []uint64) {
	if selectsAll(sel, len(rows)) {
		SetRows(out, rows)
		return
	}
	active.setRowsSel(out, rows, sel[:Words(len(rows))])
}

func compactGo(dst, x []uint16, sel []uint64) int {
	n := 0
	for i, w := range sel {
		for ; w != 0; w &= w - 1 {
			dst[n] = x[i<<6+bits.TrailingZeros64(w)]
			n++
		}
	}
	return n
}

func blendGo(dst, x []int64, sel []uint64) {
	for i, w := range sel {
		if w == selAll {
			copy(dst[i<<6:][:64], x[i<<6:])
			continue
		}
		for ; w != 0; w &= w - 1 {
			at := i<<6 + bits.TrailingZeros64(w)
			dst[at] = x[at]
		}
	}
}

func sumSelectedGo[T uint8 | uint16 | uint32 | int64](x []T, sel []uint64) int64 {
	sum := int64(0)
	for i, w := range sel {
		for ; w != 0; w &= w - 1 {
			sum += int64(x[i<<6+bits.TrailingZeros64(w)])
		}
	}
	return sum
}

func setRowsSelGo(out *[RowWords]uint64, rows []uint16, sel []uint64) {
	for i, w := range sel {
		for ; w != 0; w &= w - 1 {
			r := rows[i<<6+bits.TrailingZeros64(w)]
			out[r>>6] |= 1 << (r & 63)
		}
	}
}
