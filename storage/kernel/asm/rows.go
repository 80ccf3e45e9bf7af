package main

import (
	"fmt"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// These two go by rows that lie anywhere in 8 KiB. Gathers do not pay: CPUs whose microcode guards them take longer
// than for single bits, and no scatter is faster than single stores.

// setRows sets the bit of each row.
func setRows() {
	function("setRowsBTS", "func(out *[1024]uint64, rows *uint16, n int)", "setRowsBTS sets the bit of each row, for n > 0 times 8 rows.")
	out, rows, n := pointer("out"), pointer("rows"), pointer("n")
	rounds(n, "setRowsBTS", func() {
		for i := range 8 {
			r, word, bits := GP64(), GP64(), GP64()
			MOVWLZX(at(rows, 2*i), r.As32())
			MOVL(r.As32(), word.As32())
			SHRL(U8(6), word.As32())
			MOVQ(Mem{Base: out, Index: word, Scale: 8}, bits)
			BTSQ(r, bits)
			MOVQ(bits, Mem{Base: out, Index: word, Scale: 8})
		}
		ADDQ(U8(16), rows)
	})
	RET()
}

// lookUp16 loads for each value the byte of the set that has its bit. Only these loads are made one by one: the places of the bytes
// and the bits in them are found for 32 values at once.
func lookUp16() {
	function("lookUp16AVX2", "func(out *uint64, x *uint16, n int, set *uint64)",
		"lookUp16AVX2 sets bit i of out where bit x[i] of a set of 65,536 is set, for n > 0 words of 64 values.")
	out, x, n, set := pointer("out"), pointer("x"), pointer("n"), pointer("set")
	places := AllocLocal(128)
	seven, power, scalar := YMM(), YMM(), GP64()
	MOVQ(U64(0x0007000700070007), scalar)
	VMOVQ(scalar, seven.AsX())
	VPBROADCASTQ(seven.AsX(), seven)
	MOVQ(U64(powers), scalar)
	VMOVQ(scalar, power.AsX())
	VPBROADCASTQ(power.AsX(), power)

	loadBytes := func(first int) VecVirtual {
		bytes := YMM()
		VPXOR(bytes, bytes, bytes)
		for i := range 16 {
			place := GP64()
			MOVWLZX(places.Offset(2*(first+i)), place.As32())
			VPINSRB(U8(uint8(i)), Mem{Base: set, Index: place, Scale: 1}, bytes.AsX(), bytes.AsX())
		}
		return bytes
	}
	rounds(n, "word", func() {
		var shifts [4]VecVirtual
		for part := range shifts {
			values := YMM()
			shifts[part] = YMM()
			VMOVDQU(at(x, 32*part), values)
			VPAND(seven, values, shifts[part])
			VPSRLW(U8(3), values, values)
			VMOVDQU(values, places.Offset(32*part))
		}
		for half := range 2 {
			bytes, upper := loadBytes(32*half), loadBytes(32*half+16)
			VINSERTI128(U8(1), upper.AsX(), bytes, bytes)
			bits, found := YMM(), GP32()
			VPACKUSWB(shifts[2*half+1], shifts[2*half], bits)
			VPERMQ(U8(0xd8), bits, bits) // packing interleaves the halves of its operands
			VPSHUFB(bits, power, bits)
			VPAND(bits, bytes, bytes)
			VPCMPEQB(bits, bytes, bytes)
			VPMOVMSKB(bytes, found)
			MOVL(found, at(out, 4*half))
		}
		SUBQ(I8(-128), x)
		ADDQ(U8(8), out)
	})
	end()
}

// ahead is how many numbers are written for each word, however many bits it has.
const ahead = 4

// listRows writes the number of each bit that is set. Where one row in thirty is set most words have few: the first
// four are written without asking, since a branch for each would be guessed wrong as often as not. many writes a word that has more.
func listRows(name string, beyond int, many func(out, x, first GPVirtual), leave func()) {
	function(name, "func(out *uint32, x *uint64, n int, first uint32)",
		fmt.Sprintf("%s writes first + i for each bit i set in x, for n > 0 words. Up to %d more values behind the last are written over.", name, beyond))
	out, x, n := pointer("out"), pointer("x"), pointer("n")
	first := Load(Param("first"), GP32()).(GPVirtual)
	rounds(n, name, func() {
		word, count := GP64(), GP64()
		MOVQ(at(x, 0), word)
		POPCNTQ(word, count)
		CMPQ(count, U8(ahead))
		JA(LabelRef("many"))
		for i := range ahead {
			takeLowest(word, first, at(out, 4*i))
		}
		JMP(LabelRef("written"))
		Label("many")
		many(out, word, first)
		Label("written")
		LEAQ(Mem{Base: out, Index: count, Scale: 4}, out)
		ADDQ(U8(8), x)
		ADDL(U8(64), first)
	})
	leave()
}

// takeLowest writes the number of the lowest bit of a word, and clears it.
func takeLowest(word, first GPVirtual, to Mem) {
	r := GP64()
	TZCNTQ(word, r)
	ADDL(first, r.As32())
	MOVL(r.As32(), to)
	BLSRQ(word, word)
}

// byBytes writes the numbers of the bits of a word 8 bits at a time, without a branch. A table lists the bits of each byte.
func byBytes(out, word, first GPVirtual) {
	lists := GLOBL("bitsOfBytes", RODATA|NOPTR)
	for b := range 256 {
		var list uint64
		for bit := 7; bit >= 0; bit-- {
			if b>>bit&1 != 0 {
				list = list<<8 | uint64(bit)
			}
		}
		DATA(8*b, U64(list))
	}
	next, table, firsts, eights := GP64(), GP64(), YMM(), YMM()
	MOVQ(out, next)
	LEAQ(lists, table)
	VMOVD(first.As32(), firsts.AsX())
	VPBROADCASTD(firsts.AsX(), firsts)
	VPBROADCASTD(ConstData("bitsInByte", U32(8)), eights)
	for range 8 {
		bits, numbers := GP64(), YMM()
		MOVBQZX(word.As8(), bits)
		SHRQ(U8(8), word)
		VPMOVZXBD(Mem{Base: table, Index: bits, Scale: 8}, numbers)
		VPADDD(firsts, numbers, numbers)
		VMOVDQU(numbers, at(next, 0))
		VPADDD(eights, firsts, firsts)
		POPCNTQ(bits, bits)
		LEAQ(Mem{Base: next, Index: bits, Scale: 4}, next)
	}
}

// compressed writes the numbers of the bits of a word 16 bits at a time, without a branch.
func compressed(out, word, first GPVirtual) {
	places := GLOBL("places", RODATA|NOPTR)
	for i := range 64 {
		DATA(4*i, U32(i))
	}
	next, firsts := GP64(), ZMM()
	MOVQ(out, next)
	VPBROADCASTD(first.As32(), firsts)
	for quarter := range 4 {
		bits, mask, numbers := GP64(), K(), ZMM()
		MOVWQZX(word.As16(), bits)
		SHRQ(U8(16), word)
		KMOVW(bits.As32(), mask)
		VPADDD(places.Offset(64*quarter), firsts, numbers)
		VPCOMPRESSD(numbers, mask, numbers)
		VMOVDQU32(numbers, at(next, 0))
		POPCNTQ(bits, bits)
		LEAQ(Mem{Base: next, Index: bits, Scale: 4}, next)
	}
}

// fetchLines asks for cache lines that are read later.
func fetchLines() {
	function("fetchLines", "func(p *byte, n int)", "fetchLines has n > 0 cache lines brought from memory while the caller goes on.")
	p, n := pointer("p"), pointer("n")
	rounds(n, "fetchLines", func() {
		PREFETCHT0(at(p, 0))
		ADDQ(U8(64), p)
	})
	RET()
}
