package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
)

// addCodes adds x[i] · mul + add to lanes of 16 bits, for codes of so many bits.
func addCodes(name string, bits int) {
	code := map[int]string{8: "uint8", 16: "uint16"}[bits]
	function(name, "func(dst *uint16, x *"+code+", words int, mul, add uint16)", name+" is AddCodes of whole words.")
	dst, x, n := pointer("dst"), pointer("x"), pointer("words")
	mul, add := spread("mul", 16, YMM()), spread("add", 16, YMM())
	rounds(n, "word", func() {
		for part := range 4 {
			v := YMM()
			if bits == 8 {
				VPMOVZXBW(at(x, 16*part), v)
			} else {
				VMOVDQU(at(x, 32*part), v)
			}
			VPMULLW(mul, v, v)
			VPADDW(add, v, v)
			VPADDW(at(dst, 32*part), v, v)
			VMOVDQU(v, at(dst, 32*part))
		}
		ADDQ(U32(64*bits/8), x)
		ADDQ(U32(128), dst)
	})
	end()
}
