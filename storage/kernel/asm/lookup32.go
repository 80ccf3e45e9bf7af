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
	stack := AllocLocal(32)
	VPCMPEQD(lowBits, lowBits, lowBits)
	VPSRLD(U8(27), lowBits, lowBits)
	rounds(n, "word", func() {
		word := GP64()
		gather(word, 8, 8, func(i int) GPVirtual {
			values, bits := YMM(), GP64()
			places, within := YMM(), YMM()
			VMOVDQU(at(x, 32*i), values)
			VPSRLD(U8(5), values, places)
			VPCMPGTD(places, halves, within)
			VPAND(within, places, places)
			found := load32(inTable(set, 4, places, stack))
			VPAND(within, found, found)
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
