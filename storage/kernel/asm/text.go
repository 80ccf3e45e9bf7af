package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// find256 compares 32 places at once with each of a needle's four bytes.
func find256() {
	function("findAVX2", "func(out *uint64, x *uint8, n int, at *[4]int, want *[4]uint8, caseBit, highBit uint8) uint64",
		"findAVX2 sets bit i of out where x[i+at[k]] | caseBit is want[k] for each k, or x[i] has highBit, for n > 0 words of 64 places.",
		"It clears no bit, and returns the OR of the words that it found.")
	out, x, n, offsets, wanted := pointer("out"), pointer("x"), pointer("n"), pointer("at"), pointer("want")
	caseBit, highBit := spread("caseBit", 8, YMM()), spread("highBit", 8, YMM())
	var offset [4]GPVirtual
	var want [4]VecVirtual
	for k := range want {
		offset[k], want[k] = GP64(), YMM()
		MOVQ(at(offsets, 8*k), offset[k])
		VPBROADCASTB(at(wanted, k), want[k])
	}
	half := func(from int) GPVirtual {
		all, one, bits := YMM(), YMM(), GP64()
		for k := range want {
			VPOR(Mem{Base: x, Index: offset[k], Scale: 1, Disp: from}, caseBit, one)
			if k == 0 {
				VPCMPEQB(one, want[k], all)
				continue
			}
			VPCMPEQB(one, want[k], one)
			VPAND(one, all, all)
		}
		VPAND(at(x, from), highBit, one)
		VPOR(one, all, all)
		VPMOVMSKB(all, bits.As32())
		return bits
	}
	found := GP64()
	XORQ(found, found)
	rounds(n, "findAVX2", func() {
		PREFETCHT0(at(x, 3072))
		low, high := half(0), half(32)
		SHLQ(U8(32), high)
		ORQ(high, low)
		ORQ(low, at(out, 0))
		ORQ(low, found)
		ADDQ(U8(64), x)
		ADDQ(U8(8), out)
	})
	Store(found, ReturnIndex(0))
	end()
}

// find512 is find256 for 64 places at once. Each comparison is masked by the one before, which takes less than half the instructions.
func find512() {
	function("findAVX512", "func(out *uint64, x *uint8, n int, at *[4]int, want *[4]uint8, caseBit, highBit uint8) uint64",
		"findAVX512 is findAVX2.")
	out, x, n, offsets, wanted := pointer("out"), pointer("x"), pointer("n"), pointer("at"), pointer("want")
	caseBit, highBit := spread("caseBit", 8, ZMM()), spread("highBit", 8, ZMM())
	var offset [4]GPVirtual
	var want [4]VecVirtual
	for k := range want {
		offset[k], want[k] = GP64(), ZMM()
		MOVQ(at(offsets, 8*k), offset[k])
		VPBROADCASTB(at(wanted, k), want[k])
	}
	found := GP64()
	XORQ(found, found)
	rounds(n, "findAVX512", func() {
		PREFETCHT0(at(x, 3072))
		all, high, one, bits := K(), K(), ZMM(), GP64()
		for k := range want {
			VPORQ(Mem{Base: x, Index: offset[k], Scale: 1}, caseBit, one)
			if k == 0 {
				VPCMPEQB(one, want[k], all)
				VPTESTMB(one, highBit, high) // the first offset is 0
				continue
			}
			VPCMPEQB(one, want[k], all, all)
		}
		KORQ(high, all, all)
		KMOVQ(all, bits)
		ORQ(bits, at(out, 0))
		ORQ(bits, found)
		ADDQ(U8(64), x)
		ADDQ(U8(8), out)
	})
	Store(found, ReturnIndex(0))
	end()
}
