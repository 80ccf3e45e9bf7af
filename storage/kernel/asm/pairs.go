package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// findPairs256 looks 64 bytes of a span up in three sets at once, as in256 does in one. Most spans are no longer, so it seldom
// takes a branch that depends on them.
func findPairs256() {
	function("findPairsAVX2", "func(x *uint8, spans *uint32, n int, sets *[6][16]uint8) uint64",
		"findPairsAVX2 returns a bit for each of n spans of x, from 1 to 64, that has a byte of the first set, or one of the second",
		"directly before one of the third. It reads up to 64 bytes beyond a span.")
	x, spans, n, sets := pointer("x"), pointer("spans"), pointer("n"), pointer("sets")
	var tables [6]VecVirtual
	for i := range tables {
		tables[i] = YMM()
		VBROADCASTI128(at(sets, 16*i), tables[i])
	}
	seven, top, power, scalar := spreadByte(7, YMM()), spreadByte(0x80, YMM()), YMM(), GP64()
	MOVQ(U64(powers), scalar)
	VMOVQ(scalar, power.AsX())
	VPBROADCASTQ(power.AsX(), power)

	// upper is where the second 32 bytes of a piece begin. A span that has none reads the first again, and so no further line.
	from, left, upper := GP64(), GP64(), GP64()
	loadSpan := func(number GPVirtual) {
		MOVL(Mem{Base: spans, Index: number, Scale: 8, Disp: -8}, from.As32())
		MOVL(Mem{Base: spans, Index: number, Scale: 8, Disp: -4}, left.As32())
		SUBQ(from, left)
	}
	findUpper := func() {
		LEAQ(at(from, 32), upper)
		CMPQ(left, U8(32))
		CMOVQLS(from, upper)
	}

	// The spans are brought from memory some ahead of the one that is looked at. The last comes first, so that each bit is shifted in
	// at the bottom.
	const ahead = 12
	fetched, next := GP64(), GP64()
	fetchNext := func(done string) {
		TESTQ(fetched, fetched)
		JZ(LabelRef(done))
		loadSpan(fetched)
		findUpper()
		PREFETCHT0(Mem{Base: x, Index: from, Scale: 1})
		PREFETCHT0(Mem{Base: x, Index: upper, Scale: 1, Disp: 31})
		DECQ(fetched)
	}
	MOVQ(n, fetched)
	MOVQ(U32(ahead), next)
	rounds(next, "fetch", func() { fetchNext("begin") })
	Label("begin")

	// inSets returns for each set which of 32 bytes it has.
	inSets := func(offset GPVirtual) (in [3]GPVirtual) {
		c, flipped, bit := YMM(), YMM(), YMM()
		VMOVDQU(Mem{Base: x, Index: offset, Scale: 1}, c)
		VPXOR(top, c, flipped)
		VPSRLW(U8(4), c, bit)
		VPAND(seven, bit, bit)
		VPSHUFB(bit, power, bit)
		for k := range in {
			lower, higher := YMM(), YMM()
			in[k] = GP64()
			VPSHUFB(c, tables[2*k], lower)
			VPSHUFB(flipped, tables[2*k+1], higher)
			VPOR(higher, lower, lower)
			VPAND(bit, lower, lower)
			VPCMPEQB(bit, lower, lower)
			VPMOVMSKB(lower, in[k].As32())
		}
		return in
	}

	found, hits := GP64(), GP64()
	XORQ(found, found)
	rounds(n, "span", func() {
		fetchNext("fetched")
		Label("fetched")
		loadSpan(n)
		XORQ(hits, hits)
		Label("piece")
		findUpper()
		in := inSets(upper)
		for k, lower := range inSets(from) {
			SHLQ(U8(32), in[k])
			ORQ(lower, in[k])
		}
		alone, first, second := in[0], in[1], in[2]
		ADDQ(first, first)
		ANDQ(second, first)
		ORQ(first, alone)
		CMPQ(left, U8(64))
		JBE(LabelRef("last"))
		// Pieces overlap by a byte, so that no pair is cut.
		ORQ(alone, hits)
		ADDQ(U8(63), from)
		SUBQ(U8(63), left)
		JMP(LabelRef("piece"))
		Label("last")
		BZHIQ(left, alone, alone)
		ORQ(alone, hits)
		NEGQ(hits) // sets the carry unless there are none
		ADCQ(found, found)
	})
	Store(found, ReturnIndex(0))
	end()
}
