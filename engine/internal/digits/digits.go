// Package digits prints integers in decimal straight into a byte slice, eight digits at a time and without a
// branch for how many there are. It exists because exports print tens of millions of them a second; everything
// else uses strconv.
package digits

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"strconv"
)

// powers of ten up to the largest in 64 bits.
var powers = [...]uint64{
	1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19,
}

// MaxScale is the most decimals that AppendDecimal prints.
const MaxScale = len(powers) - 1

// Room is memory for a number: the longest has 22 bytes, and what stands behind a shorter one may be written over.
type Room [32]byte

// AppendInt appends v in decimal.
func AppendInt(dst []byte, v int64) []byte {
	n := len(dst)
	dst = slices.Grow(dst, len(Room{}))
	return dst[:n+PutInt((*Room)(dst[n:n+len(Room{})]), v)]
}

// AppendDecimal appends unscaled / 10^scale with all its decimals. Scale is at most MaxScale.
func AppendDecimal(dst []byte, unscaled int64, scale uint8) []byte {
	n := len(dst)
	dst = slices.Grow(dst, len(Room{}))
	return dst[:n+PutDecimal((*Room)(dst[n:n+len(Room{})]), unscaled, scale)]
}

// small are the numbers below 1,000: most of those that are printed.
var small = func() (t [1000]struct {
	text [4]byte
	n    uint32
}) {
	for i := range t {
		t[i].n = uint32(copy(t[i].text[:], strconv.Itoa(i)))
	}
	return t
}()

// cents are the two decimals of money with the point before them.
var cents = func() (t [100][4]byte) {
	for i := range t {
		t[i] = [4]byte{'.', byte('0' + i/10), byte('0' + i%10)}
	}
	return t
}()

// PutInt writes v in decimal and returns how many bytes that are.
func PutInt(out *Room, v int64) int {
	if uint64(v) < uint64(len(small)) {
		t := &small[v]
		*(*[4]byte)(out[:]) = t.text
		return int(t.n)
	}
	return putLarge(out, v)
}

// PutMoney is PutDecimal with a scale of 2.
func PutMoney(out *Room, v int64) int {
	if uint64(v) < 100*uint64(len(small)) {
		t := &small[uint64(v)/100]
		*(*[4]byte)(out[:]) = t.text
		*(*[4]byte)(out[t.n&7:]) = cents[uint64(v)%100]
		return int(t.n) + 3
	}
	return PutDecimal(out, v, 2)
}

// eight returns the digits of v, which is below 10^8, a byte each as they stand in memory: the first in the low byte.
// Each step splits all numbers in their lanes in two.
func eight(v uint32) uint64 {
	high := v / 10_000
	x := uint64(high) | uint64(v-high*10_000)<<32
	q := x * 10_486 >> 20 & 0x7f_0000_007f // hundreds: 10,486 / 2^20 is about 1/100
	x = q | (x-q*100)<<16
	q = x * 103 >> 10 & 0x000f_000f_000f_000f // tens: 103 / 2^10 is about 1/10
	return q | (x-q*10)<<8
}

const (
	zeros = 0x3030303030303030 // makes characters of eight digits
	last  = 1 << 56            // a bit of the last digit, which is printed even if it is 0
)

// PutInts writes numbers in decimal from text[at] on, one after the other, and sets where each ends. text has Room behind each.
func PutInts(text []byte, at int, ends []int32, values []int64) {
	ends = ends[:len(values)]
	for i, v := range values {
		out := (*Room)(text[at:])
		// This is putUint for the lengths of most ids. Its calls would cost a third of the time.
		high := uint64(v) / 1e8
		low := eight(uint32(uint64(v) - high*1e8))
		switch {
		case high == 0:
			lead := bits.TrailingZeros64(low|last) >> 3
			binary.LittleEndian.PutUint64(out[:], (low|zeros)>>(8*lead&63))
			at += 8 - lead
		case high < uint64(len(small)):
			t := &small[high]
			*(*[4]byte)(out[:]) = t.text
			binary.LittleEndian.PutUint64(out[t.n&7:], low|zeros)
			at += int(t.n) + 8
		default:
			at += putLarge(out, v)
		}
		ends[i] = int32(at)
	}
}

// putLarge is PutInt of any number.
func putLarge(out *Room, v int64) int {
	if v >= 0 {
		return putUint(out[:], uint64(v))
	}
	out[0] = '-'
	return 1 + putUint(out[1:], -uint64(v))
}

// putUint writes any v.
func putUint(out []byte, v uint64) (n int) {
	if v >= 1e8 {
		high := v / 1e8
		if high < uint64(len(small)) {
			t := &small[high]
			*(*[4]byte)(out) = t.text
			n = int(t.n)
		} else {
			n = putUint(out, high)
		}
		binary.LittleEndian.PutUint64(out[n:], eight(uint32(v-high*1e8))|zeros)
		return n + 8
	}
	d := eight(uint32(v))
	lead := bits.TrailingZeros64(d|last) >> 3
	binary.LittleEndian.PutUint64(out, (d|zeros)>>(8*lead))
	return 8 - lead
}

// PutDecimal writes unscaled / 10^scale with all its decimals and returns how many bytes that are. Scale is
// at most MaxScale.
func PutDecimal(out *Room, unscaled int64, scale uint8) (n int) {
	if scale == 0 {
		return PutInt(out, unscaled)
	}
	if uint64(unscaled) < 1e8 && scale < 8 {
		d := eight(uint32(unscaled))
		lead := min(bits.TrailingZeros64(d|last)>>3, 7-int(scale)) // one digit stands before the point
		d |= zeros
		binary.LittleEndian.PutUint64(out[:], d>>(8*lead))
		point := 8 - lead - int(scale)
		out[point] = '.'
		binary.LittleEndian.PutUint64(out[point+1:], d>>(64-8*scale))
		return 9 - lead
	}
	abs := uint64(unscaled)
	if unscaled < 0 {
		out[0] = '-'
		abs, n = -abs, 1
	}
	whole := abs / powers[scale]
	n += putUint(out[n:], whole)
	out[n] = '.'
	return n + 1 + putPadded(out[n+1:], abs-whole*powers[scale], int(scale))
}

// putPadded writes v as n digits, with zeros before it; v has no more.
func putPadded(out []byte, v uint64, n int) int {
	if n > 8 {
		high := v / 1e8
		putPadded(out, high, n-8)
		binary.LittleEndian.PutUint64(out[n-8:], eight(uint32(v-high*1e8))|zeros)
		return n
	}
	binary.LittleEndian.PutUint64(out, (eight(uint32(v))|zeros)>>(64-8*n))
	return n
}
