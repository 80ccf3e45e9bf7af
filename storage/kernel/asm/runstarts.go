package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

func markChanges256() {
	function("markChangesAVX2", "func(out *uint64, x *byte, width, n int)",
		"markChangesAVX2 sets bit i of out where x[i] differs from x[i+1], for n > 0 words of 64 values. It clears none.")
	out, x, n := pointer("out"), pointer("x"), pointer("n")
	forEachWidth(func(width int, label string) {
		rounds(n, label, func() {
			word := GP64()
			gather(word, 2*width, 32/width, func(i int) GPVirtual { return equalToNext(at(x, 32*i), width) })
			NOTQ(word)
			ORQ(word, at(out, 0))
			ADDQ(U32(64*width), x)
			ADDQ(U8(8), out)
		})
	})
	end()
}

// equalToNext returns a bit for each value of a vector that equals the one after it.
func equalToNext(from Mem, width int) GPVirtual {
	values, next, bits := YMM(), from.Offset(width), GP64()
	VMOVDQU(from, values)
	switch width {
	case 1:
		VPCMPEQB(next, values, values)
		VPMOVMSKB(values, bits.As32())
	case 2:
		packed := XMM()
		VPCMPEQW(next, values, values)
		VEXTRACTI128(U8(1), values, packed)
		VPACKSSWB(packed, values.AsX(), packed)
		VPMOVMSKB(packed, bits.As32())
	case 4:
		VPCMPEQD(next, values, values)
		VMOVMSKPS(values, bits.As32())
	default:
		VPCMPEQQ(next, values, values)
		VMOVMSKPD(values, bits.As32())
	}
	return bits
}

func numberRuns256() {
	function("numberRunsAVX2", "func(dst *uint32, starts *uint64, n int, bitsUpTo *[256][8]uint8)",
		"numberRunsAVX2 sets dst[i] to the number of bits up to bit i, less 1, for n > 0 times 8 bits.")
	dst, starts, n, table := pointer("dst"), pointer("starts"), pointer("n"), pointer("bitsUpTo")
	before, lastLane := spread32(1<<32-1), spread32(7)
	rounds(n, "eight", func() {
		bits, counts, numbers := GP64(), YMM(), YMM()
		MOVBQZX(at(starts, 0), bits)
		VPMOVZXBD(at(table, 0).Idx(bits, 8), counts)
		VPADDD(before, counts, numbers)
		VMOVDQU(numbers, at(dst, 0))
		VPERMD(counts, lastLane, counts)
		VPADDD(counts, before, before)
		INCQ(starts)
		ADDQ(U8(32), dst)
	})
	end()
}
