package main

import (
	"fmt"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// extractField256 ends with a round that overlaps the one before, so it leaves no tail.
func extractField256() {
	function("extractFieldAVX2", "func(dst, low, high *uint64, n int, field *[5]uint64)",
		"extractFieldAVX2 is ExtractField for n ≥ 4 words.")
	dst, low, high, last, field := pointer("dst"), pointer("low"), pointer("high"), pointer("n"), pointer("field")
	down, lowMask, up, highMask, add := YMM(), YMM(), YMM(), YMM(), YMM()
	for k, v := range []VecVirtual{down, lowMask, up, highMask, add} {
		VPBROADCASTQ(at(field, 8*k), v)
	}
	round := func(i GPVirtual) {
		x, y := YMM(), YMM()
		VPAND(Mem{Base: low, Index: i, Scale: 8}, lowMask, x)
		VPAND(Mem{Base: high, Index: i, Scale: 8}, highMask, y)
		VPSRLVQ(down, x, x)
		VPSLLVQ(up, y, y)
		VPOR(y, x, x)
		VPADDQ(add, x, x)
		VMOVDQU(x, Mem{Base: dst, Index: i, Scale: 8})
	}
	i := GP64()
	XORQ(i, i)
	SUBQ(U8(4), last)
	Label("words")
	round(i)
	ADDQ(U8(4), i)
	CMPQ(i, last)
	JLT(LabelRef("words"))
	round(last)
	end()
}

// repeatRuns256 shuffles the next values of runs into place, by a table that has 16 bytes for each pattern of ends.
func repeatRuns256(width int) {
	name := fmt.Sprintf("repeatRuns%dAVX2", 8*width)
	function(name, "func(dst, values, ends *uint64, n int, shuffles *[256][16]uint8)", name+" is RepeatRuns for n > 0 words of ends.")
	dst, values, ends, n, shuffles := pointer("dst"), pointer("values"), pointer("ends"), pointer("n"), pointer("shuffles")
	step := min(8, 32/width)
	rounds(n, name, func() {
		for i := 0; i < 64; i += step {
			pattern := GP64()
			MOVBLZX(at(ends, i/8), pattern.As32())
			if step < 8 {
				SHRL(U8(i%8), pattern.As32())
				ANDL(U8(15), pattern.As32())
			}
			ADDL(pattern.As32(), pattern.As32())
			shuffle, to := Mem{Base: shuffles, Index: pattern, Scale: 8}, at(dst, i*width)
			if width >= 4 {
				v := YMM()
				VPMOVZXBD(shuffle, v)
				VPERMD(at(values, 0), v, v)
				VMOVDQU(v, to)
			} else {
				v := XMM()
				VMOVDQU(at(values, 0), v)
				VPSHUFB(shuffle, v, v)
				if width == 1 {
					VMOVQ(v, to)
				} else {
					VMOVDQU(v, to)
				}
			}
			POPCNTL(pattern.As32(), pattern.As32())
			LEAQ(Mem{Base: values, Index: pattern, Scale: uint8(width)}, values)
		}
		ADDQ(U8(8), ends)
		ADDQ(U32(64*width), dst)
	})
	end()
}
