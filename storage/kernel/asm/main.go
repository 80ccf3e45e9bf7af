// Command asm writes the kernels for amd64, zsimd_amd64.s and their declarations, with avo. Run it through
// go generate in package kernel. Only this command imports avo: Muster itself needs the Go toolchain alone.
//
// Each kernel is written once for AVX-512 and once for AVX2, because what is short in one takes many steps in the
// other: AVX-512 compares into a mask register and stores that. All answer whole words of 64 values; callers give
// what is left to the portable version.
package main

import (
	. "github.com/mmcloughlin/avo/build" // its instructions are meant to be read as an assembler's
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

func main() {
	ConstraintExpr("amd64,!noasm")
	for _, bits := range []int{8, 16, 32, 64} {
		range512(bits)
		range256(bits)
	}
	edges512(16)
	edges512(32)
	split512()
	split256()
	rangeFloat512()
	rangeFloat256()
	in512("in8LowAVX512", false)
	in512("in8AVX512", true)
	in256()
	low256("in8OneAVX2", 1)
	low256("in8TwoAVX2", 2)
	few256()
	find256()
	find512()
	findPairs256()
	expand()
	spell256("spell16AVX2", 1)
	spell256("spell64AVX2", 4)
	sumSpelled256("sumSpelled16AVX2", 1)
	sumSpelled256("sumSpelled64AVX2", 4)
	lookUp16()
	lookUp32()
	takes256()
	markChanges256()
	numberRuns256()
	setRows()
	setMaskBits()
	countMaskBits256()
	listRows("rows32AVX2", 8, byBytes, end)
	listRows("rows32AVX512", 16, compressed, end)
	locate256()
	addCodes("addCodes8AVX2", 8)
	addCodes("addCodes16AVX2", 16)
	divideCodes()
	lowBits256(8)
	lowBits256(16)
	fetchLines()
	words512()
	words256()
	counts512()
	counts256()
	unscale256()
	arithmetic256()
	selected256()
	extractField256()
	for _, width := range []int{1, 2, 4, 8} {
		repeatRuns256(width)
	}
	Generate()
}

// function begins a kernel that no argument of escapes to the heap.
func function(name, signature string, doc ...string) {
	TEXT(name, NOSPLIT, signature)
	Pragma("noescape")
	Doc(doc...)
}

func pointer(name string) GPVirtual { return Load(Param(name), GP64()).(GPVirtual) }

// at is the operand off bytes behind a pointer.
func at(p Register, off int) Mem { return Mem{Base: p, Disp: off} }

// rounds writes a loop of n ≥ 1 rounds.
func rounds(n GPVirtual, label string, body func()) {
	Label(label)
	body()
	DECQ(n)
	JNZ(LabelRef(label))
}

// end leaves a kernel. Upper halves that are left dirty slow down whatever comes next.
func end() {
	VZEROUPPER()
	RET()
}

// spread puts a parameter of so many bits into each lane of a vector.
func spread(param string, bits int, to VecVirtual) VecVirtual {
	x := XMM()
	switch bits {
	case 8:
		g := GP32()
		MOVBLZX(paramAt(param), g)
		VMOVD(g, x)
		VPBROADCASTB(x, to)
	case 16:
		g := GP32()
		MOVWLZX(paramAt(param), g)
		VMOVD(g, x)
		VPBROADCASTW(x, to)
	case 32:
		VMOVD(Load(Param(param), GP32()), x)
		VPBROADCASTD(x, to)
	default:
		VMOVQ(Load(Param(param), GP64()), x)
		VPBROADCASTQ(x, to)
	}
	return to
}

func paramAt(name string) Mem {
	p, err := Param(name).Resolve()
	if err != nil {
		panic(err)
	}
	return p.Addr
}

// spreadTop puts the top bit into each lane of so many bits of a vector.
func spreadTop(bits int, to VecVirtual) VecVirtual {
	g, x := GP64(), XMM()
	MOVQ(U64(map[int]uint64{8: 0x8080808080808080, 16: 0x8000800080008000, 32: 0x8000000080000000, 64: 1 << 63}[bits]), g)
	VMOVQ(g, x)
	VPBROADCASTQ(x, to)
	return to
}

// spreadByte puts a constant into each byte of a vector.
func spreadByte(b uint8, to VecVirtual) VecVirtual {
	g, x := GP64(), XMM()
	MOVQ(U64(0x0101010101010101*uint64(b)), g)
	VMOVQ(g, x)
	VPBROADCASTQ(x, to)
	return to
}
