package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// The kernels for a mask of 32 bits for each row.

func setMaskBits() {
	const name = "setMaskBitsBTS"
	function(name, "func(masks *uint32, rows *uint16, x *uint8, n int)", name+" sets bit x[i] modulo 32 of masks[rows[i]], for n > 0 times 8 rows.")
	masks, rows, x, n := pointer("masks"), pointer("rows"), pointer("x"), pointer("n")
	rounds(n, name, func() {
		// The rows and values are read first, so that none waits for the address of a store.
		four := [2]GPVirtual{GP64(), GP64()}
		values := GP64()
		MOVQ(at(rows, 0), four[0])
		MOVQ(at(rows, 8), four[1])
		MOVQ(at(x, 0), values)
		for i := range 8 {
			row, mask := GP64(), GP32()
			MOVWLZX(four[i/4].As16(), row.As32())
			SHRQ(U8(16), four[i/4])
			MOVL(Mem{Base: masks, Index: row, Scale: 4}, mask)
			BTSL(values.As32(), mask)
			MOVL(mask, Mem{Base: masks, Index: row, Scale: 4})
			SHRQ(U8(8), values)
		}
		ADDQ(U8(16), rows)
		ADDQ(U8(8), x)
	})
	RET()
}

// countMaskBits256 looks the bits of each half byte up by a shuffle.
func countMaskBits256() {
	const name = "countMaskBitsAVX2"
	const low, high = 0x0302020102010100, 0x0403030203020201
	function(name, "func(dst *uint8, masks *uint32, n int)", name+" counts the bits of each mask, for n > 0 times 32 masks.")
	dst, masks, n := pointer("dst"), pointer("masks"), pointer("n")
	table := constantVector(name+"Table", [4]uint64{low, high, low, high})
	order := constantVector(name+"Order", [4]uint64{4 << 32, 5<<32 | 1, 6<<32 | 2, 7<<32 | 3})
	nibble, ones := spreadByte(0x0f, YMM()), spreadByte(1, YMM())

	// addPairs returns the sums of neighbouring bytes of two vectors.
	addPairs := func(a, b VecVirtual) VecVirtual {
		VPMADDUBSW(ones, a, a)
		VPMADDUBSW(ones, b, b)
		VPACKUSWB(b, a, a)
		return a
	}
	ofBytes := func(part int) VecVirtual {
		lower, upper := YMM(), YMM()
		VMOVDQU(at(masks, 32*part), lower)
		VPSRLW(U8(4), lower, upper)
		for _, half := range []VecVirtual{lower, upper} {
			VPAND(nibble, half, half)
			VPSHUFB(half, table, half)
		}
		VPADDB(upper, lower, lower)
		return lower
	}
	rounds(n, name, func() {
		counts := addPairs(addPairs(ofBytes(0), ofBytes(1)), addPairs(ofBytes(2), ofBytes(3)))
		VPERMD(counts, order, counts) // packing interleaves the halves of its operands
		VMOVDQU(counts, at(dst, 0))
		SUBQ(I8(-128), masks)
		ADDQ(U8(32), dst)
	})
	end()
}
