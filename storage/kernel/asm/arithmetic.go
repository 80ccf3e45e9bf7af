package main

import (
	"fmt"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// The kernels of arithmetic exist for AVX2 only: they wait for the cache, so wider vectors gain nothing.

// arithmeticRound is the number of int64 that one round of a kernel writes.
const arithmeticRound = 16

func arithmetic256() {
	widen256(8, func(from Mem, to VecVirtual) { VPMOVZXBQ(from, to) })
	widen256(16, func(from Mem, to VecVirtual) { VPMOVZXWQ(from, to) })
	widen256(32, func(from Mem, to VecVirtual) { VPMOVZXDQ(from, to) })
	scale256(8, func(from Mem, to VecVirtual) { VPMOVZXBQ(from, to) })
	scale256(16, func(from Mem, to VecVirtual) { VPMOVZXWQ(from, to) })
	scale256(32, func(from Mem, to VecVirtual) { VPMOVZXDQ(from, to) })
	divide256()
	bounds256()
	pairwise256("addAVX2", "x + y", func(y Mem, x VecVirtual) { VPADDQ(y, x, x) })
	pairwise256("subAVX2", "x − y", func(y Mem, x VecVirtual) { VPSUBQ(y, x, x) })
	pairwise256("mul32AVX2", "int32(x) · int32(y)", func(y Mem, x VecVirtual) { VPMULDQ(y, x, x) })
	comparePairs256("greaterAVX2", "x > y", func(y Mem, x VecVirtual) { VPCMPGTQ(y, x, x) })
	comparePairs256("equalAVX2", "x = y", func(y Mem, x VecVirtual) { VPCMPEQQ(y, x, x) })
}

func widen256(bits int, load func(from Mem, to VecVirtual)) {
	name, size := fmt.Sprintf("widen%dAVX2", bits), bits/8
	function(name, fmt.Sprintf("func(dst *int64, x *uint%d, n int, base int64)", bits),
		fmt.Sprintf("%s sets dst = base + x for n > 0 times %d values.", name, arithmeticRound))
	dst, x, n := pointer("dst"), pointer("x"), pointer("n")
	base := spread("base", 64, YMM())
	rounds(n, name, func() {
		for i := 0; i < arithmeticRound; i += 4 {
			v := YMM()
			load(at(x, i*size), v)
			VPADDQ(base, v, v)
			VMOVDQU(v, at(dst, i*8))
		}
		ADDQ(U32(arithmeticRound*size), x)
		ADDQ(U32(arithmeticRound*8), dst)
	})
	end()
}

func scale256(bits int, load func(from Mem, to VecVirtual)) {
	name, size := fmt.Sprintf("scale%dAVX2", bits), bits/8
	function(name, fmt.Sprintf("func(dst *int64, x *uint%d, n int, base, unit int64)", bits),
		fmt.Sprintf("%s sets dst = base + x · uint32(unit) for n > 0 times %d values.", name, arithmeticRound))
	dst, x, n := pointer("dst"), pointer("x"), pointer("n")
	base, unit := spread("base", 64, YMM()), spread("unit", 64, YMM())
	rounds(n, name, func() {
		for i := 0; i < arithmeticRound; i += 4 {
			v := YMM()
			load(at(x, i*size), v)
			VPMULUDQ(unit, v, v)
			VPADDQ(base, v, v)
			VMOVDQU(v, at(dst, i*8))
		}
		ADDQ(U32(arithmeticRound*size), x)
		ADDQ(U32(arithmeticRound*8), dst)
	})
	end()
}

// divide256 divides in float64, since AVX2 has no division of integers. An integer below 2^52 is the fraction of the float
// 2^52 + x, so OR and a subtraction convert it, and an addition and XOR convert it back.
func divide256() {
	const name = "divideAVX2"
	function(name, "func(dst, x *int64, n int, from int64, two52, almost, inverse uint64)",
		fmt.Sprintf("%s sets dst = floor((2^52 + x − from − almost) · inverse) for n > 0 times %d values.", name, arithmeticRound),
		"The last three are the bits of floats.")
	dst, x, n := pointer("dst"), pointer("x"), pointer("n")
	from, two52, almost, inverse := spread("from", 64, YMM()), spread("two52", 64, YMM()), spread("almost", 64, YMM()), spread("inverse", 64, YMM())
	rounds(n, name, func() {
		for i := 0; i < arithmeticRound; i += 4 {
			v := YMM()
			VMOVDQU(at(x, i*8), v)
			VPSUBQ(from, v, v)
			VPOR(two52, v, v)
			VSUBPD(almost, v, v)
			VMULPD(inverse, v, v)
			VROUNDPD(U8(9), v, v) // down, without an exception
			VADDPD(two52, v, v)
			VPXOR(two52, v, v)
			VMOVDQU(v, at(dst, i*8))
		}
		ADDQ(U32(arithmeticRound*8), x)
		ADDQ(U32(arithmeticRound*8), dst)
	})
	end()
}

func pairwise256(name, what string, op func(y Mem, x VecVirtual)) {
	function(name, "func(dst, x, y *int64, n int)", fmt.Sprintf("%s sets dst = %s for n > 0 times %d values.", name, what, arithmeticRound))
	dst, x, y, n := pointer("dst"), pointer("x"), pointer("y"), pointer("n")
	rounds(n, name, func() {
		for i := 0; i < arithmeticRound; i += 4 {
			v := YMM()
			VMOVDQU(at(x, i*8), v)
			op(at(y, i*8), v)
			VMOVDQU(v, at(dst, i*8))
		}
		for _, p := range []GPVirtual{dst, x, y} {
			ADDQ(U32(arithmeticRound*8), p)
		}
	})
	end()
}

func comparePairs256(name, what string, op func(y Mem, x VecVirtual)) {
	function(name, "func(out *uint64, x, y *int64, n int)", name+" sets the bits of n > 0 words where "+what+".")
	out, x, y, n := pointer("out"), pointer("x"), pointer("y"), pointer("n")
	rounds(n, name, func() {
		word := GP64()
		XORQ(word, word)
		for i := 60; i >= 0; i -= 4 {
			v, four := YMM(), GP64()
			VMOVDQU(at(x, i*8), v)
			op(at(y, i*8), v)
			VMOVMSKPD(v, four.As32())
			SHLQ(U8(4), word)
			ORQ(four, word)
		}
		MOVQ(word, at(out, 0))
		ADDQ(U32(64*8), x)
		ADDQ(U32(64*8), y)
		ADDQ(U8(8), out)
	})
	end()
}

// bounds256 keeps two pairs of vectors, since each comparison waits for the one before.
func bounds256() {
	function("boundsAVX2", "func(lanes *[16]int64, x *int64, n int)",
		fmt.Sprintf("boundsAVX2 fills lanes with values of x, among them the least and the greatest, for n > 0 times %d values.", arithmeticRound))
	lanes, x, n := pointer("lanes"), pointer("x"), pointer("n")
	kept := []VecVirtual{YMM(), YMM(), YMM(), YMM()}
	for _, v := range kept {
		VMOVDQU(at(x, 0), v)
	}
	rounds(n, "boundsAVX2", func() {
		for i := range arithmeticRound / 4 {
			least, greatest := kept[i%2], kept[2+i%2]
			v, below, above := YMM(), YMM(), YMM()
			VMOVDQU(at(x, i*32), v)
			VPCMPGTQ(v, least, below)
			VPCMPGTQ(greatest, v, above)
			VBLENDVPD(below, v, least, least)
			VBLENDVPD(above, v, greatest, greatest)
		}
		ADDQ(U32(arithmeticRound*8), x)
	})
	for i, v := range kept {
		VMOVDQU(v, at(lanes, i*32))
	}
	end()
}
