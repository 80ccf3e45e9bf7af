package main

import (
	"fmt"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// The kernels that read a table at many places. They use plain loads: under the microcode that mitigates gather data sampling, one gather
// instruction takes as long as thirty of those.

func takes256() {
	for _, size := range []int{1, 2, 4, 8} {
		take256(size)
	}
	rank256()
}

// forEachWidth writes a loop for each size of integers, of which the parameter width chooses one.
func forEachWidth(loop func(width int, label string)) {
	width := pointer("width")
	for _, size := range []int{4, 2, 8, 1} {
		other := fmt.Sprint("not", size)
		CMPQ(width, U8(size))
		JNE(LabelRef(other))
		loop(size, fmt.Sprint("width", size))
		Label(other)
	}
}

// eachEightPlaces calls body with the low 32 bits of x[i] + offset, for n times eight values.
func eachEightPlaces(body func(places VecVirtual)) {
	x, n, offset := pointer("x"), pointer("n"), spread("offset", 32, YMM())
	forEachWidth(func(width int, label string) {
		rounds(n, label, func() {
			places := YMM()
			switch width {
			case 1:
				VPMOVZXBD(at(x, 0), places)
			case 2:
				VPMOVZXWD(at(x, 0), places)
			case 4:
				VMOVDQU(at(x, 0), places)
			default:
				VMOVDQU(at(x, 0), places)
				VSHUFPS(U8(0b10_00_10_00), at(x, 32), places, places)
				VPERMQ(U8(0b11_01_10_00), places, places)
			}
			VPADDD(offset, places, places)
			body(places)
			ADDQ(U8(8*width), x)
		})
	})
}

// inTable stores eight places in 32 bytes of the stack. It returns a function for the address of each in a table of elements of a size.
func inTable(table GPVirtual, size int, places VecVirtual, stack Mem) func(lane int) Mem {
	VMOVDQU(places, stack)
	return func(lane int) Mem {
		place := GP64()
		MOVL(stack.Offset(4*lane), place.As32())
		return at(table, 0).Idx(place, uint8(size))
	}
}

// load32 returns the 32 bits at each of eight addresses.
func load32(address func(lane int) Mem) VecVirtual {
	all := YMM()
	VPBROADCASTD(address(0), all)
	for lane := 1; lane < 8; lane++ {
		one := YMM()
		VPBROADCASTD(address(lane), one)
		VPBLENDD(U8(1<<lane), one, all, all)
	}
	return all
}

// load64 returns the 64 bits at four of the addresses.
func load64(address func(lane int) Mem, lanes ...int) VecVirtual {
	all := YMM()
	VPBROADCASTQ(address(lanes[0]), all)
	for i := 1; i < len(lanes); i++ {
		one := YMM()
		VPBROADCASTQ(address(lanes[i]), one)
		VPBLENDD(U8(3<<(2*i)), one, all, all)
	}
	return all
}

func take256(size int) {
	name := fmt.Sprintf("take%dAVX2", 8*size)
	function(name, "func(dst, table, x *byte, width, n int, offset, last, plus uint32) (signs uint32)",
		name+" sets dst[i] = table[min(x[i] + offset, last)] for n > 0 times 8 values.",
		"Only values of 32 bits get plus added, and have signs, which is 0 unless one is negative.")
	dst, table, stack := pointer("dst"), pointer("table"), AllocLocal(32)
	last, plus, all := spread("last", 32, YMM()), spread("plus", 32, YMM()), YMM()
	VPXOR(all, all, all)
	eachEightPlaces(func(places VecVirtual) {
		VPMINUD(last, places, places)
		address := inTable(table, size, places, stack)
		switch size {
		case 4:
			values := load32(address)
			VPADDD(plus, values, values)
			VPOR(values, all, all)
			VMOVDQU(values, at(dst, 0))
		case 8:
			VMOVDQU(load64(address, 0, 1, 2, 3), at(dst, 0))
			VMOVDQU(load64(address, 4, 5, 6, 7), at(dst, 32))
		default:
			copyNarrow(address, at(dst, 0), size)
		}
		ADDQ(U8(8*size), dst)
	})
	signs := GP32()
	VMOVMSKPS(all, signs)
	Store(signs, ReturnIndex(0))
	end()
}

// copyNarrow copies the 1 or 2 bytes at each of eight addresses.
func copyNarrow(address func(lane int) Mem, to Mem, size int) {
	values, insert := XMM(), VPINSRW
	if size == 1 {
		insert = VPINSRB
	}
	VPXOR(values, values, values)
	for lane := range 8 {
		insert(U8(lane), address(lane), values, values)
	}
	if size == 1 {
		VMOVQ(values, to)
	} else {
		VMOVDQU(values, to)
	}
}

func spread32(value uint32) VecVirtual {
	g, to := GP32(), YMM()
	MOVL(U32(value), g)
	VMOVD(g, to.AsX())
	VPBROADCASTD(to.AsX(), to)
	return to
}

func rank256() {
	function("rankAVX2", "func(dst *uint32, table *uint64, x *byte, width, n int, offset, last, kept uint32)",
		"rankAVX2 is Rank of n > 0 times 8 values.")
	dst, table, stack := pointer("dst"), pointer("table"), AllocLocal(32)
	last, kept := spread("last", 32, YMM()), spread("kept", 32, YMM())
	lowBits, nibbles, ones := spread32(31), spread32(0x0f0f0f0f), spread32(0x01010101)
	const low, high = 0x0302020102010100, 0x0403030203020201
	bitsOfNibble := constantVector("bitsOfNibble", [4]uint64{low, high, low, high})
	eachEightPlaces(func(values VecVirtual) {
		member, places, bits, before, upTo, count := YMM(), YMM(), YMM(), YMM(), YMM(), YMM()
		VPSRLVD(kept, values, member)
		VPSRLD(U8(5), member, places)
		VPMINUD(last, places, places)
		address := inTable(table, 8, places, stack)
		some, others := load64(address, 0, 1, 4, 5), load64(address, 2, 3, 6, 7)
		VSHUFPS(U8(0b10_00_10_00), others, some, bits)
		VSHUFPS(U8(0b11_01_11_01), others, some, before)
		VPANDN(lowBits, member, upTo)
		VPSLLVD(upTo, bits, upTo) // the member's own bit is the highest

		VPSRLD(U8(4), upTo, count)
		VPAND(nibbles, count, count)
		VPSHUFB(count, bitsOfNibble, count)
		VPAND(nibbles, upTo, bits)
		VPSHUFB(bits, bitsOfNibble, bits)
		VPADDB(bits, count, count)
		VPMULLD(ones, count, count)
		VPSRLD(U8(24), count, count)

		VPADDD(before, count, count)
		VPSRAD(U8(31), upTo, upTo)
		VPAND(upTo, count, count)

		// The rank replaces the member above the kept bits.
		VPXOR(member, count, count)
		VPSLLVD(kept, count, count)
		VPXOR(values, count, count)
		VMOVDQU(count, at(dst, 0))
		ADDQ(U8(32), dst)
	})
	end()
}
