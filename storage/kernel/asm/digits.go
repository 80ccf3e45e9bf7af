package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// spell256 writes 16 bytes of a text at once. Each has a lane of 16 bits, which takes the two bytes that its digit lies in. A
// multiplication shifts each lane by its own distance. The alphabet is looked up in tables of 16 letters. PDEP would be shorter,
// but takes hundreds of cycles on some processors.
func spell256(name string, tables int) {
	function(name, "func(out *uint8, record *uint8, steps *[12]uint64, n int, alphabet *[64]uint8, shift uint64)",
		name+" writes 16 bytes of a text for each of n > 0 steps. It reads 16 bytes of the record for each.")
	out, record, steps, n, alphabet := pointer("out"), pointer("record"), pointer("steps"), pointer("n"), pointer("alphabet")
	shift := XMM()
	VMOVQ(pointer("shift"), shift)
	var sixteen, pushOut VecVirtual
	if tables > 1 {
		sixteen, pushOut = spreadByte(16, XMM()), spreadByte(0x70, XMM())
	}
	rounds(n, name, func() {
		from, lanes, digits, text := GP64(), YMM(), XMM(), XMM()
		MOVQ(at(steps, 80), from)
		VBROADCASTI128(Mem{Base: record, Index: from, Scale: 1}, lanes)
		VPSHUFB(at(steps, 0), lanes, lanes)
		VPMULLW(at(steps, 32), lanes, lanes)
		VPSRLW(shift, lanes, lanes)
		VEXTRACTI128(U8(1), lanes, digits)
		VPACKUSWB(digits, lanes.AsX(), digits)
		VMOVDQU(at(steps, 64), text)
		for k := range tables {
			letters, index := XMM(), digits
			if tables > 1 {
				// An index whose highest bit is set gives 0. It is set for all digits but those of this table.
				index = XMM()
				VPADDUSB(pushOut, digits, index)
				VPSUBB(sixteen, digits, digits)
			}
			VMOVDQU(at(alphabet, 16*k), letters)
			VPSHUFB(index, letters, letters)
			VPXOR(letters, text, text)
		}
		VMOVDQU(text, at(out, 0))
		ADDQ(U8(16), out)
		ADDQ(U8(96), steps)
	})
	end()
}
