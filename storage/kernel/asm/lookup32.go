package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// lookUp32 gathers for each value the 32 bits of the set among which its own is.
func lookUp32() {
	function("lookUp32AVX2", "func(out *uint64, x *uint32, n int, set *uint64, halves uint32)",
		"lookUp32AVX2 sets bit i of out where bit x[i] of a set of so many half words is set, for n > 0 words of 64 values.")
	out, x, n, set := pointer("out"), pointer("x"), pointer("n"), pointer("set")
	halves, lowBits := spread("halves", 32, YMM()), YMM()
	VPCMPEQD(lowBits, lowBits, lowBits)
	VPSRLD(U8(27), lowBits, lowBits)
	rounds(n, "word", func() {
		word := GP64()
		gather(word, 8, 8, func(i int) GPVirtual {
			values, bits := YMM(), GP64()
			places, within, found := Y12, Y13, Y14 // a gather faults if two of its registers are the same
			VMOVDQU(at(x, 32*i), values)
			VPSRLD(U8(5), values, places)
			VPCMPGTD(places, halves, within)
			VPXOR(found, found, found)
			VPGATHERDD(within, Mem{Base: set, Index: places, Scale: 4}, found)
			VPANDN(lowBits, values, values)
			VPSLLVD(values, found, values)
			VMOVMSKPS(values, bits.As32())
			return bits
		})
		MOVQ(word, at(out, 0))
		ADDQ(U32(256), x)
		ADDQ(U8(8), out)
	})
	end()
}
