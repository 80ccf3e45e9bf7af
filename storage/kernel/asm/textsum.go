package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// sumSpelled256 finds the letters of two records at once as spell256 does, multiplies them, and stores none. Packing leaves bytes 0 to
// 7 of both texts in the lower half of a vector and bytes 8 to 15 in the upper one, so each sum has one word of 64 bits in each half.
func sumSpelled256(name string, tables int) {
	function(name, "func(sums *uint64, pairs int, data *uint8, steps *[12]uint64, n int, alphabet *[64]uint8, letters uint16, factors *[128]uint64)",
		name+" replaces the offsets into data of pairs > 0 of records, which are in sums, by the sums of their letters in n > 0 steps.",
		"Where a text has no digit, it takes digit 0.")
	sums, pairs, data, alphabet := pointer("sums"), pointer("pairs"), pointer("data"), pointer("alphabet")
	letters := spread("letters", 16, YMM())
	alphabets := make([]VecVirtual, tables)
	for k := range alphabets {
		alphabets[k] = YMM()
		VBROADCASTI128(at(alphabet, 16*k), alphabets[k])
	}
	var sixteen, pushOut VecVirtual
	if tables > 1 {
		sixteen, pushOut = spreadByte(16, YMM()), spreadByte(0x70, YMM())
	}
	lookUp := func(digits VecVirtual) VecVirtual {
		text := YMM()
		if tables == 1 {
			VPSHUFB(digits, alphabets[0], text)
			return text
		}
		VPXOR(text, text, text)
		for _, table := range alphabets {
			found := YMM()
			VPADDUSB(pushOut, digits, found)
			VPSUBB(sixteen, digits, digits)
			VPSHUFB(found, table, found)
			VPOR(found, text, text)
		}
		return text
	}

	records := [2]GPVirtual{GP64(), GP64()}
	left := GP64()
	LEAQ(Mem{Base: pairs, Index: pairs, Scale: 1}, left)
	rounds(left, "fetch", func() {
		MOVQ(Mem{Base: sums, Index: left, Scale: 8, Disp: -8}, records[0])
		PREFETCHT0(Mem{Base: data, Index: records[0], Scale: 1})
	})
	rounds(pairs, "pair", func() {
		steps, n, factors := pointer("steps"), pointer("n"), pointer("factors")
		for i, record := range records {
			MOVQ(at(sums, 8*i), record)
			ADDQ(data, record)
		}
		sum := YMM()
		VPXOR(sum, sum, sum)
		rounds(n, "step", func() {
			from, lanes := GP64(), [2]VecVirtual{YMM(), YMM()}
			MOVQ(at(steps, 80), from)
			for i, own := range lanes {
				VBROADCASTI128(Mem{Base: records[i], Index: from, Scale: 1}, own)
				VPSHUFB(at(steps, 0), own, own)
				VPMULLW(at(steps, 32), own, own)
				VPMULHUW(letters, own, own) // moves the digit from the top to the bottom
			}
			VPACKUSWB(lanes[1], lanes[0], lanes[0])
			even, odd := lookUp(lanes[0]), YMM()
			VPSRLQ(U8(32), even, odd)
			for i, words := range []VecVirtual{even, odd} {
				VPMULUDQ(at(factors, 32*i), words, words)
				VPADDQ(words, sum, sum)
			}
			ADDQ(U8(96), steps)
			ADDQ(U8(64), factors)
		})
		both := XMM()
		VEXTRACTI128(U8(1), sum, both)
		VPADDQ(sum.AsX(), both, both)
		VMOVDQU(both, at(sums, 0))
		ADDQ(U8(16), sums)
	})
	end()
}
