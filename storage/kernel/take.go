package kernel

import (
	"math/bits"
	"unsafe"
)

// Integer is an element of any width.
type Integer interface {
	~uint8 | ~uint16 | ~uint32 | ~int32 | ~uint64 | ~int64
}

// Plain is an element without pointers, which a kernel may copy as bytes.
type Plain interface{ Integer | ~float64 | ~bool }

// Take sets dst[i] = table[places[i]] for all of places, which may be dst. Only the low 32 bits of a place count, and one beyond the
// table reads its last element. The table has fewer than 2^31.
func Take[T Plain, I Integer](dst, table []T, places []I) { TakeAt(dst, table, places, 0) }

// TakeAt is Take with an offset added to each place.
func TakeAt[T Plain, I Integer](dst, table []T, places []I, offset int64) {
	dst = dst[:len(places)]
	done := 0
	if len(places) >= 8 {
		done, _ = wideTake(dst, table, places, uint32(offset), 0)
	}
	for i := done; i < len(places); i++ {
		dst[i] = table[min(uint32(places[i])+uint32(offset), uint32(len(table)-1))]
	}
}

// Translate is Take that adds plus to each result. It reports whether none is negative.
func Translate[I Integer](dst, table []int32, places []I, plus int32) bool {
	dst = dst[:len(places)]
	done, signs := wideTake(dst, table, places, 0, uint32(plus))
	for i := done; i < len(places); i++ {
		dst[i] = table[min(uint32(places[i]), uint32(len(table)-1))] + plus
		signs |= uint32(dst[i]) >> 31
	}
	return signs == 0
}

// Rank numbers the members of a set from 1, and gives other values 0. An entry of the table stands for 32 neighbouring values: its low
// half has a bit for each member, and its high half the number of members before it. The last entry must have none.
//
// It sets dst[i] to the low 32 bits of x[i] + offset, with all but the lowest kept bits replaced by their rank. x may be dst.
func Rank[I Integer](dst []uint32, table []uint64, x []I, offset int64, kept uint32) {
	dst = dst[:len(x)]
	kept &= 31
	for i := wideRank(dst, table, x, uint32(offset), kept); i < len(x); i++ {
		value := uint32(x[i]) + uint32(offset)
		member := value >> kept
		entry := table[min(int(member>>5), len(table)-1)]
		upTo := uint32(entry) << (^member & 31) // the member's own bit is the highest
		rank := (uint32(entry>>32) + uint32(bits.OnesCount32(upTo))) & uint32(int32(upTo)>>31)
		dst[i] = value ^ (member^rank)<<kept
	}
}

// sameMemory returns the elements of a slice as another type of the same size.
func sameMemory[To, From Integer](s []From) []To {
	return unsafe.Slice((*To)(unsafe.Pointer(unsafe.SliceData(s))), len(s))
}
