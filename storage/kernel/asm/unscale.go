package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
)

// unscale256 waits for its divisions, which take as long for each value in wider vectors.
func unscale256() {
	function("unscaleAVX2", "func(dst *float64, x *uint32, n int, divisor float64)",
		"unscaleAVX2 sets dst[i] = (x[i] - 2^31) / divisor for n > 0 times 8 values.")
	dst, x, n := pointer("dst"), pointer("x"), pointer("n")
	divisor, top := YMM(), spreadTop(32, XMM())
	VBROADCASTSD(paramAt("divisor"), divisor)
	rounds(n, "unscaleAVX2", func() {
		for i := range 2 {
			signed, values := XMM(), YMM()
			VPXOR(at(x, 16*i), top, signed)
			VCVTDQ2PD(signed, values)
			VDIVPD(divisor, values, values)
			VMOVUPD(values, at(dst, 32*i))
		}
		ADDQ(U8(32), x)
		ADDQ(U8(64), dst)
	})
	end()
}
