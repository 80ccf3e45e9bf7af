package vector

import (
	"math"
	"unsafe"

	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// index is a row's number in a vector.
type index interface {
	uint8 | uint16 | uint32 | int64
}

// Take returns the values of some rows of a vector, in their order: those of the contacts of events, for example.
func Take[I index](s *Scratch, v *Vector, rows []I) *Vector {
	out := s.alias(v)
	out.n = len(rows)
	switch {
	case v.Kind == schema.KindBool:
		out.data = bytesOf(takeBits(s, v.Bits(), rows))
	case v.width == 1:
		out.data = takeValues(s, v.U8(), rows)
	case v.width == 2:
		out.data = takeValues(s, v.U16(), rows)
	case v.width == 4:
		out.data = takeValues(s, v.U32(), rows)
	case v.width == 8:
		out.data = takeValues(s, v.I64(), rows)
	}
	if v.Valid != nil {
		out.Valid = takeBits(s, v.Valid, rows)
	}
	if v.Den != nil {
		out.Den = Take(s, v.Den, rows)
	}
	return out
}

// takeAt is Take of the rows that the integers of a vector name.
func (s *Scratch) takeAt(v, rows *Vector) *Vector {
	if rows.width > 0 && rows.width <= 2 && 0 < rows.base && rows.base < int64(v.n) && v.Kind != schema.KindBool && v.Valid == nil && v.Den == nil {
		v, rows = s.slice(v, int(rows.base), v.n-int(rows.base)), s.Plus(rows, -rows.base)
	}
	switch {
	case rows.width == 1 && rows.base == 0 && v.Kind != schema.KindBool:
		return Take(s, v, rows.U8())
	case rows.width == 2 && rows.base == 0:
		return Take(s, v, rows.U16())
	case v.Kind == schema.KindBool && v.n <= kernel.Rows: // for which there is a kernel
		return Take(s, v, lowBits[uint16](s, s.Ints(rows), 0))
	}
	return Take(s, v, s.Ints(rows))
}

// narrowed returns a vector in one or two bytes a row if its bounds allow that.
func (s *Scratch) narrowed(v *Vector) *Vector {
	switch span := uint64(v.Hi - v.Lo); {
	case v.width != 8 || v.Kind == schema.KindFloat || span > math.MaxUint16:
		return v
	case span > math.MaxUint8:
		return narrowedTo[uint16](s, v)
	}
	return narrowedTo[uint8](s, v)
}

func narrowedTo[T uint8 | uint16](s *Scratch, v *Vector) *Vector {
	out := s.alias(v)
	out.width, out.base, out.data = uint8(unsafe.Sizeof(T(0))), v.Lo, bytesOf(lowBits[T](s, v.I64(), v.Lo))
	return out
}

// lowBits returns as many bits of each value less a base as a T has.
func lowBits[T uint8 | uint16](s *Scratch, values []int64, base int64) []T {
	out := Buffer[T](s, len(values))[:len(values)]
	for i, x := range values {
		out[i] = T(x - base)
	}
	return out
}

// takeValues reads the last value for a row that there is not, without a branch: the codes of null rows are arbitrary.
func takeValues[T element, I index](s *Scratch, values []T, rows []I) []byte {
	out := Buffer[T](s, len(rows))[:len(rows)]
	last := uint64(len(values) - 1)
	for i, r := range rows {
		at := uint64(r)
		out[i] = values[at^(at^last)&-kernel.Bit(at > last)]
	}
	return bytesOf(out)
}

func takeBits[I index](s *Scratch, bits []uint64, rows []I) []uint64 {
	out := Buffer[uint64](s, kernel.Words(len(rows)))
	if narrow, ok := any(rows).([]uint16); ok && cap(bits) >= kernel.RowWords {
		kernel.GatherBits(out, (*[kernel.RowWords]uint64)(bits[:kernel.RowWords]), narrow)
		return out
	}
	for w := range out {
		word := uint64(0)
		for i, r := range rows[w<<6 : min(w<<6+64, len(rows))] {
			if at := uint(r) >> 6; at < uint(len(bits)) {
				word |= bits[at] >> (uint(r) & 63) & 1 << (i & 63)
			}
		}
		out[w] = word
	}
	return out
}
