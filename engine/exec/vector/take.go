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
func Take[I index](s *Scratch, v *Vector, rows []I) *Vector { return take(s, v, rows, 0) }

// Slice returns n rows of v, starting at from. It shares their values.
func (s *Scratch) Slice(v *Vector, from, n int) *Vector {
	out := s.alias(v)
	out.n = n
	if v.Kind == schema.KindBool {
		out.data = bytesOf(s.sliceBits(v.Bits(), from, n))
	} else {
		out.data = v.data[from*int(v.width):]
	}
	if v.Valid != nil {
		out.Valid = s.sliceBits(v.Valid, from, n)
	}
	if v.Den != nil {
		out.Den = s.Slice(v.Den, from, n)
	}
	return out
}

// sliceBits returns a copy of n bits from one on.
func (s *Scratch) sliceBits(bits []uint64, from, n int) []uint64 {
	out := Buffer[uint64](s, kernel.Words(n))
	bits, shift := bits[from>>6:], uint(from&63)
	for w := range out {
		out[w] = bits[w] >> shift
		if w+1 < len(bits) {
			out[w] |= bits[w+1] << (64 - shift)
		}
	}
	kernel.Trim(out, n)
	return out
}

// CodesIn returns a bit for each row of v, which says whether its integer is in a set. It is arbitrary for a null row.
func (s *Scratch) CodesIn(v *Vector, set []uint64) []uint64 {
	if v.width == 4 && v.base == 0 {
		return takeBits(s, set, v.U32(), 0)
	}
	codes := Buffer[uint32](s, v.n)[:v.n]
	for i, code := range s.Ints(v) {
		codes[i] = uint32(code)
	}
	return takeBits(s, set, codes, 0)
}

// lookUp returns table[at[i] − first] for each row i.
func (s *Scratch) lookUp(table *Vector, first int64, at *Vector) *Vector {
	switch at.width {
	case 1:
		return take(s, table, at.U8(), at.base-first)
	case 2:
		return take(s, table, at.U16(), at.base-first)
	case 4:
		return take(s, table, at.U32(), at.base-first)
	}
	return take(s, table, s.Ints(at), -first)
}

// take is Take with an offset added to each row. A row out of range gets an arbitrary value, since null rows have arbitrary
// codes.
func take[I index](s *Scratch, v *Vector, rows []I, offset int64) *Vector {
	out := s.alias(v)
	out.n = len(rows)
	switch {
	case v.Kind == schema.KindBool:
		out.data = bytesOf(takeBits(s, v.Bits(), rows, offset))
	case v.width == 1:
		out.data = takeValues(s, v.U8(), rows, offset)
	case v.width == 2:
		out.data = takeValues(s, v.U16(), rows, offset)
	case v.width == 4:
		out.data = takeValues(s, v.U32(), rows, offset)
	case v.width == 8:
		out.data = takeValues(s, v.I64(), rows, offset)
	}
	if v.Valid != nil {
		out.Valid = takeBits(s, v.Valid, rows, offset)
	}
	if v.Den != nil {
		out.Den = take(s, v.Den, rows, offset)
	}
	return out
}

func takeValues[T element, I index](s *Scratch, values []T, rows []I, offset int64) []byte {
	out := Buffer[T](s, len(rows))[:len(rows)]
	if len(values) > 0 {
		kernel.TakeAt(out, values, rows, offset)
	}
	return bytesOf(out)
}

func takeBits[I index](s *Scratch, bits []uint64, rows []I, offset int64) []uint64 {
	out := Buffer[uint64](s, kernel.Words(len(rows)))
	if wide, ok := any(rows).([]uint32); ok && offset == 0 {
		kernel.In32(out, wide, bits)
		return out
	}
	if len(bits) <= kernel.RowWords && (cap(bits) >= kernel.RowWords || len(rows) >= len(bits)/4) {
		if cap(bits) < kernel.RowWords { // the kernel may read a word for any row
			bits = append(Buffer[uint64](s, kernel.RowWords)[:0], bits...)
		}
		narrow, ok := any(rows).([]uint16)
		if !ok || offset != 0 {
			narrow = lowBits[uint16](s, rows, offset)
		}
		kernel.GatherBits(out, (*[kernel.RowWords]uint64)(bits[:kernel.RowWords]), narrow)
		return out
	}
	for w := range out {
		word := uint64(0)
		for i, r := range rows[w<<6 : min(w<<6+64, len(rows))] {
			if at := uint64(int64(r) + offset); at>>6 < uint64(len(bits)) {
				word |= bits[at>>6] >> (at & 63) & 1 << (i & 63)
			}
		}
		out[w] = word
	}
	return out
}

// lowBits adds offset to each value, and truncates the sum to T.
func lowBits[T uint8 | uint16, I index](s *Scratch, values []I, offset int64) []T {
	out := Buffer[T](s, len(values))[:len(values)]
	bytes, toBytes := any(out).([]uint8)
	halves, toHalves := any(out).([]uint16)
	switch from := any(values).(type) {
	case []int64:
		if toBytes {
			kernel.LowBits8(bytes, from, offset)
		} else {
			kernel.LowBits16(halves, from, offset)
		}
		return out
	case []uint16:
		if toHalves {
			clear(halves)
			kernel.AddCodes16(halves, from, 1, uint16(offset))
			return out
		}
	}
	for i, x := range values {
		out[i] = T(int64(x) + offset)
	}
	return out
}

// asTable returns a copy of a vector in memory of its own, in as few bytes a row as its bounds allow, so that it stays in
// the CPU cache.
func (s *Scratch) asTable(v *Vector) *Vector {
	if span := uint64(v.Hi - v.Lo); v.width == 8 && v.Kind != schema.KindFloat && span <= math.MaxUint8 {
		v = narrowed[uint8](s, v)
	} else if v.width == 8 && v.Kind != schema.KindFloat && span <= math.MaxUint16 {
		v = narrowed[uint16](s, v)
	}
	return new(Scratch).Clone(v)
}

func narrowed[T uint8 | uint16](s *Scratch, v *Vector) *Vector {
	out := s.alias(v)
	out.width, out.base, out.data = uint8(unsafe.Sizeof(T(0))), v.Lo, bytesOf(lowBits[T](s, v.I64(), -v.Lo))
	return out
}
