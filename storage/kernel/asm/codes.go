package main

import (
	"fmt"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// addCodes adds x[i] · mul + add to lanes of 16 bits, for codes of so many bits.
func addCodes(name string, bits int) {
	function(name, fmt.Sprintf("func(dst *uint16, x *uint%d, sel *uint64, selStep, words int, mul, add uint16)", bits),
		name+" is AddSelectedCodes of whole words. sel moves by selStep bytes for each.")
	dst, x, sel, selStep, n := pointer("dst"), pointer("x"), pointer("sel"), pointer("selStep"), pointer("words")
	mul, add := spread("mul", 16, YMM()), spread("add", 16, YMM())
	const fourBits = 0x0008_0004_0002_0001
	bitOfLane := constantVector(name+"Bits", [4]uint64{fourBits, fourBits << 4, fourBits << 8, fourBits << 12})
	rounds(n, "word", func() {
		for part := range 4 {
			v, taken := YMM(), YMM()
			if bits == 8 {
				VPMOVZXBW(at(x, 16*part), v)
			} else {
				VMOVDQU(at(x, 32*part), v)
			}
			VPBROADCASTW(at(sel, 2*part), taken)
			VPAND(bitOfLane, taken, taken)
			VPCMPEQW(bitOfLane, taken, taken)
			VPMULLW(mul, v, v)
			VPADDW(add, v, v)
			VPAND(taken, v, v)
			VPADDW(at(dst, 32*part), v, v)
			VMOVDQU(v, at(dst, 32*part))
		}
		ADDQ(U32(64*bits/8), x)
		ADDQ(U32(128), dst)
		ADDQ(selStep, sel)
	})
	end()
}

// divideCodes divides in float32, as divideCodesGo does.
func divideCodes() {
	const name = "divideCodesAVX2"
	function(name, "func(dst, x *uint16, n int, plus, inverse uint32)",
		name+" sets dst = floor((x + plus) · inverse) for n > 0 times 16 values. The last two are the bits of floats.")
	dst, x, n := pointer("dst"), pointer("x"), pointer("n")
	plus, inverse := spread("plus", 32, YMM()), spread("inverse", 32, YMM())
	rounds(n, name, func() {
		halves := [2]VecVirtual{YMM(), YMM()}
		for i, v := range halves {
			VPMOVZXWD(at(x, 16*i), v)
			VCVTDQ2PS(v, v)
			VADDPS(plus, v, v)
			VMULPS(inverse, v, v)
			VCVTTPS2DQ(v, v)
		}
		VPACKUSDW(halves[1], halves[0], halves[0])
		VPERMQ(U8(0xd8), halves[0], halves[0]) // packing interleaves the halves of its operands
		VMOVDQU(halves[0], at(dst, 0))
		ADDQ(U8(32), x)
		ADDQ(U8(32), dst)
	})
	end()
}

// lowBits256 narrows integers of 64 bits to so many.
func lowBits256(bits int) {
	name := fmt.Sprintf("lowBits%dAVX2", bits)
	function(name, fmt.Sprintf("func(dst *uint%d, x *int64, n int, plus uint32)", bits),
		fmt.Sprintf("%s sets dst to the low bits of x + plus for n > 0 times 16 values.", name))
	dst, x, n := pointer("dst"), pointer("x"), pointer("n")
	plus := spread("plus", 32, YMM())
	kept := uint64(1<<bits - 1)
	kept |= kept << 32
	low := constantVector(name+"Mask", [4]uint64{kept, kept, kept, kept})
	order := constantVector(name+"Order", [4]uint64{0 | 4<<32, 1 | 5<<32, 2 | 6<<32, 3 | 7<<32})
	rounds(n, name, func() {
		halves := [2]VecVirtual{YMM(), YMM()}
		for i, v := range halves {
			VMOVDQU(at(x, 64*i), v)
			VSHUFPS(U8(0x88), at(x, 64*i+32), v, v) // the low halves of eight values
			VPADDD(plus, v, v)
			VPAND(low, v, v)
		}
		// Shuffling and packing work within the halves of a vector, so the pairs of values are put in order afterwards.
		v := halves[0]
		VPACKUSDW(halves[1], v, v)
		VPERMD(v, order, v)
		if bits == 16 {
			VMOVDQU(v, at(dst, 0))
		} else {
			upper := XMM()
			VEXTRACTI128(U8(1), v, upper)
			VPACKUSWB(upper, v.AsX(), upper)
			VMOVDQU(upper, at(dst, 0))
		}
		ADDQ(U32(16*8), x)
		ADDQ(U8(uint8(2*bits)), dst)
	})
	end()
}
