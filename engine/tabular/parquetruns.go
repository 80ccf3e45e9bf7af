package tabular

import (
	"encoding/binary"
	"slices"
)

// runs decodes Parquet's RLE/bit-packing hybrid, the encoding of levels and dictionary indices.
type runs struct {
	b     []byte // what is after the current run
	width uint   // bits of a number, at most 32

	left   int    // numbers of the run
	packed []byte // nil: all are same
	same   uint32
	bit    uint // of packed, where the next number begins
}

// read reads as many numbers as dst has room for; false if there are fewer.
func (r *runs) read(dst []uint32) bool {
	for len(dst) > 0 {
		if r.left == 0 && !r.next() {
			return false
		}
		n := min(len(dst), r.left)
		if r.packed == nil {
			for i := range dst[:n] {
				dst[i] = r.same
			}
		} else {
			r.unpack(dst[:n])
		}
		r.left -= n
		dst = dst[n:]
	}
	return true
}

// covers says whether there are at least n values. It consumes the decoder.
func (r *runs) covers(n int) bool {
	for n > 0 && r.next() {
		n -= r.left
		r.left = 0
	}
	return n <= 0
}

// within says whether each of the first n values fits the given number of bits. It consumes the decoder.
func (r *runs) within(bits uint, n int) bool {
	var some [64]uint32
	for ; n > 0 && r.next(); r.left = 0 {
		all, left := r.same, min(r.left, n)
		n -= left
		if r.packed != nil {
			all = 0
		}
		for ; r.packed != nil && r.width > bits && left > 0; left -= len(some) {
			r.unpack(some[:min(left, len(some))])
			all |= slices.Max(some[:min(left, len(some))])
		}
		if all>>bits != 0 {
			return false
		}
	}
	return true
}

// next begins the next run that is not empty.
func (r *runs) next() bool {
	for r.left == 0 {
		head, n := binary.Uvarint(r.b)
		if n <= 0 || head > 1<<32 {
			return false
		}
		r.b = r.b[n:]
		if head&1 == 0 {
			bytes := int(r.width+7) / 8
			if bytes > len(r.b) {
				return false
			}
			var word [4]byte
			copy(word[:], r.b[:bytes])
			r.left, r.packed, r.same = int(head>>1), nil, binary.LittleEndian.Uint32(word[:])
			r.b = r.b[bytes:]
			continue
		}
		if r.width == 0 { // nothing is packed; all are 0
			r.left, r.packed, r.same = int(head>>1)*8, nil, 0
			continue
		}
		bytes := min(int(head>>1)*int(r.width), len(r.b)) // some writers leave out the end of the last run
		r.left, r.packed, r.bit = bytes*8/int(r.width), r.b[:bytes], 0
		r.b = r.b[bytes:]
		if bytes == 0 {
			return false
		}
	}
	return true
}

// unpack reads numbers that are packed: as many at once as a word of 64 bits surely holds.
func (r *runs) unpack(dst []uint32) {
	mask, most := uint64(1)<<r.width-1, int(57/r.width)
	for len(dst) > 0 {
		var word uint64
		if at := r.packed[r.bit>>3:]; len(at) >= 8 {
			word = binary.LittleEndian.Uint64(at)
		} else {
			var tail [8]byte
			copy(tail[:], at)
			word = binary.LittleEndian.Uint64(tail[:])
		}
		word >>= r.bit & 7
		some := dst[:min(most, len(dst))]
		for i := range some {
			some[i] = uint32(word & mask)
			word >>= r.width & 63
		}
		r.bit += uint(len(some)) * r.width
		dst = dst[len(some):]
	}
}
