package main

import (
	"fmt"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// The kernels that take some rows of an array by a word of bits. They look at all rows, and so take no branch for any.

func selected256() {
	compact256()
	blend256()
	sumSelected256("uint8", 1, func(from Mem, to VecVirtual) { VPMOVZXBQ(from, to) })
	sumSelected256("uint16", 2, func(from Mem, to VecVirtual) { VPMOVZXWQ(from, to) })
	sumSelected256("uint32", 4, func(from Mem, to VecVirtual) { VPMOVZXDQ(from, to) })
	sumSelected256("int64", 8, func(from Mem, to VecVirtual) { VMOVDQU(from, to) })
}

// constantVector returns a vector of four words, which lie in a global of that name.
func constantVector(name string, words [4]uint64) VecVirtual {
	global := GLOBL(name, RODATA|NOPTR)
	for i, word := range words {
		DATA(8*i, U64(word))
	}
	v := YMM()
	VMOVDQU(global, v)
	return v
}

// eachFour calls body for each four rows of the word that sel points to, with their bits as the signs of four lanes.
func eachFour(sel GPVirtual, toSigns VecVirtual, body func(first int, signs VecVirtual)) {
	word := YMM()
	VPBROADCASTQ(at(sel, 0), word)
	for first := 0; first < 64; first += 4 {
		signs := YMM()
		VPSLLVQ(toSigns, word, signs)
		VPSRLQ(U8(4), word, word)
		body(first, signs)
	}
	ADDQ(U8(8), sel)
}

var shiftsToSigns = [4]uint64{63, 62, 61, 60}

func blend256() {
	const name = "blendAVX2"
	function(name, "func(dst, x *int64, sel *uint64, n int)", name+" copies the selected values, for n > 0 words.")
	dst, x, sel, n := pointer("dst"), pointer("x"), pointer("sel"), pointer("n")
	toSigns := constantVector(name+"Shifts", shiftsToSigns)
	rounds(n, name, func() {
		eachFour(sel, toSigns, func(first int, signs VecVirtual) {
			v := YMM()
			VMOVDQU(at(dst, 8*first), v)
			VBLENDVPD(signs, at(x, 8*first), v, v)
			VMOVDQU(v, at(dst, 8*first))
		})
		ADDQ(U32(64*8), dst)
		ADDQ(U32(64*8), x)
	})
	end()
}

func sumSelected256(element string, size int, load func(from Mem, to VecVirtual)) {
	name := fmt.Sprintf("sumSelected%dAVX2", 8*size)
	function(name, "func(x *"+element+", sel *uint64, n int) int64", name+" adds up the selected values, for n > 0 words.")
	x, sel, n := pointer("x"), pointer("sel"), pointer("n")
	toSigns := constantVector(name+"Shifts", shiftsToSigns)
	zero, sums := YMM(), YMM()
	VPXOR(zero, zero, zero)
	VPXOR(sums, sums, sums)
	rounds(n, name, func() {
		eachFour(sel, toSigns, func(first int, signs VecVirtual) {
			v := YMM()
			load(at(x, size*first), v)
			VBLENDVPD(signs, v, zero, v)
			VPADDQ(v, sums, sums)
		})
		ADDQ(U32(uint32(64*size)), x)
	})
	upper, sum := XMM(), GP64()
	VEXTRACTI128(U8(1), sums, upper)
	VPADDQ(upper, sums.AsX(), sums.AsX())
	VPSRLDQ(U8(8), sums.AsX(), upper)
	VPADDQ(upper, sums.AsX(), sums.AsX())
	VMOVQ(sums.AsX(), sum)
	Store(sum, ReturnIndex(0))
	end()
}

// compact256 moves eight values at a time, by the shuffle that a table has for their byte of bits.
func compact256() {
	const name = "compactAVX2"
	function(name, "func(dst, x *uint16, sel *uint64, n int, shuffles *[256][16]uint8) int",
		name+" writes the selected values one after the other, for n > 0 words, and returns how many they are.",
		"Up to 8 more values are written over, but none beyond the 64 of each word.")
	dst, x, sel, n, shuffles := pointer("dst"), pointer("x"), pointer("sel"), pointer("n"), pointer("shuffles")
	written := GP64()
	XORQ(written, written)
	rounds(n, name, func() {
		// All loads come first: where a load waits for the addresses of earlier stores, these would be one long chain.
		var moved [8]VecVirtual
		word := GP64()
		MOVQ(at(sel, 0), word)
		for i := range moved {
			bits := GP64()
			moved[i] = XMM()
			MOVBQZX(at(sel, i), bits)
			SHLQ(U8(4), bits)
			VMOVDQU(at(x, 16*i), moved[i])
			VPSHUFB(Mem{Base: shuffles, Index: bits, Scale: 1}, moved[i], moved[i])
		}
		for _, values := range moved {
			count := GP64()
			VMOVDQU(values, Mem{Base: dst, Index: written, Scale: 2})
			MOVBQZX(word.As8L(), count)
			SHRQ(U8(8), word)
			POPCNTQ(count, count)
			ADDQ(count, written)
		}
		ADDQ(U32(64*2), x)
		ADDQ(U8(8), sel)
	})
	Store(written, ReturnIndex(0))
	RET()
}
