package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
)

// expand stores each symbol as a whole word, and the next one over what is too much of it. It is in assembly for the prefetches.
func expand() {
	function("expandAhead",
		"func(dst *uint8, size int, capacity int, limit int, ends *int32, x *uint8, spans *uint32, n int, prefix *uint8, prefixSize int, table *uint64) int",
		"expandAhead is Expansion.Expand of n spans, of which there is one at least. It reads the prefix by whole words.")
	const (
		sizes  = 8 * 256 // where they lie in the table
		escape = 255
		ahead  = 8 // spans that are brought from memory before they are needed
	)
	x, spans, table, out := pointer("x"), pointer("spans"), pointer("table"), pointer("dst")
	ADDQ(paramAt("size"), out)

	done, fetched, a, b := GP64(), GP64(), GP64(), GP64()
	fetchNext := func(none string) {
		CMPQ(fetched, paramAt("n"))
		JAE(LabelRef(none))
		MOVL(Mem{Base: spans, Index: fetched, Scale: 8}, a.As32())
		MOVL(Mem{Base: spans, Index: fetched, Scale: 8, Disp: 4}, b.As32())
		PREFETCHT0(Mem{Base: x, Index: a, Scale: 1})
		PREFETCHT0(Mem{Base: x, Index: b, Scale: 1, Disp: -1})
		INCQ(fetched)
	}
	XORQ(fetched, fetched)
	MOVQ(U32(ahead), done)
	rounds(done, "fetch", func() { fetchNext("begin") })
	Label("begin")
	XORQ(done, done)

	// The codes of a span are read at a negative distance from its end.
	end, distance, code := GP64(), GP64(), GP64()
	Label("span")
	fetchNext("fetched")
	Label("fetched")
	MOVL(Mem{Base: spans, Index: done, Scale: 8}, distance.As32())
	MOVL(Mem{Base: spans, Index: done, Scale: 8, Disp: 4}, end.As32())
	MOVQ(out, a)
	SUBQ(paramAt("dst"), a)
	CMPQ(a, paramAt("limit"))
	JGE(LabelRef("return"))
	MOVQ(end, b)
	SUBQ(distance, b)
	LEAQ(Mem{Base: a, Index: b, Scale: 8, Disp: 8}, a)
	ADDQ(paramAt("prefixSize"), a)
	CMPQ(a, paramAt("capacity"))
	JGT(LabelRef("return"))

	MOVQ(paramAt("prefix"), b)
	XORQ(code, code)
	Label("prefix")
	MOVQ(Mem{Base: b, Index: code, Scale: 1}, a)
	MOVQ(a, Mem{Base: out, Index: code, Scale: 1})
	ADDQ(U8(8), code)
	CMPQ(code, paramAt("prefixSize"))
	JLT(LabelRef("prefix"))
	ADDQ(paramAt("prefixSize"), out)

	SUBQ(end, distance)
	JZ(LabelRef("ended"))
	ADDQ(x, end)
	Label("code")
	MOVBLZX(Mem{Base: end, Index: distance, Scale: 1}, code.As32())
	CMPL(code.As32(), U32(escape))
	JE(LabelRef("escaped"))
	MOVQ(Mem{Base: table, Index: code, Scale: 8}, a)
	MOVBLZX(Mem{Base: table, Index: code, Scale: 1, Disp: sizes}, b.As32())
	MOVQ(a, at(out, 0))
	ADDQ(b, out)
	Label("next")
	INCQ(distance)
	JNZ(LabelRef("code"))

	Label("ended")
	MOVQ(out, a)
	SUBQ(paramAt("dst"), a)
	MOVQ(paramAt("ends"), b)
	MOVL(a.As32(), Mem{Base: b, Index: done, Scale: 4})
	INCQ(done)
	CMPQ(done, paramAt("n"))
	JB(LabelRef("span"))
	Label("return")
	Store(done, ReturnIndex(0))
	RET()

	Label("escaped")
	INCQ(distance)
	JZ(LabelRef("ended"))
	MOVB(Mem{Base: end, Index: distance, Scale: 1}, a.As8())
	MOVB(a.As8(), at(out, 0))
	INCQ(out)
	JMP(LabelRef("next"))
}
