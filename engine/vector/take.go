package vector

import (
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

// takeValues passes over rows that there are not: the codes of null rows are arbitrary.
func takeValues[T element, I index](s *Scratch, values []T, rows []I) []byte {
	out := Buffer[T](s, len(rows))[:len(rows)]
	for i, r := range rows {
		if uint(r) < uint(len(values)) {
			out[i] = values[r]
		}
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
