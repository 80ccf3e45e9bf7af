package parquetout

import (
	"encoding/binary"
	"slices"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/parquet"
	pqschema "github.com/apache/arrow/go/v17/parquet/schema"
)

var le, be = binary.LittleEndian, binary.BigEndian

// layout is how a column is stored.
type layout struct {
	field    arrow.Field
	physical parquet.Type
	width    int   // bytes of a value; 0 for texts. A boolean has one until its page is encoded
	defined  uint8 // the definition level of a value that is not null
	isList   bool
	isSigned bool
}

func newLayout(f arrow.Field, c *pqschema.Column) *layout {
	l := &layout{
		field: f, physical: c.PhysicalType(), defined: uint8(c.MaxDefinitionLevel()), isList: c.MaxRepetitionLevel() > 0,
		isSigned: c.SortOrder() == pqschema.SortSIGNED,
	}
	switch l.physical {
	case parquet.Types.ByteArray:
	case parquet.Types.FixedLenByteArray:
		l.width = c.TypeLength()
	default:
		l.width = l.physical.ByteSize()
	}
	return l
}

// span is where a value lies among bytes.
type span struct{ from, to uint32 }

// values are values of any type, each in the bytes that a file has for it.
type values struct {
	data  []byte
	spans []span
}

const (
	lengthBytes = 4  // stand before a plain text
	short       = 32 // values of up to so many bytes are copied without a call, with whatever follows them
)

// plainBytes returns what the values take in the plain encoding.
func (v values) plainBytes(l *layout) int {
	if l.width > 0 {
		return len(v.spans) * l.width
	}
	size := len(v.spans) * lengthBytes
	for _, s := range v.spans {
		size += int(s.to - s.from)
	}
	return size
}

// appendPlain appends the values in the plain encoding.
func (v values) appendPlain(dst []byte, l *layout) []byte {
	at, isText := len(dst), l.width == 0
	dst = extend(dst, v.plainBytes(l)+short)
	if l.width == 8 {
		for i, s := range v.spans {
			le.PutUint64(dst[at+8*i:], le.Uint64(v.data[s.from:]))
		}
		return dst[:len(dst)-short]
	}
	for _, s := range v.spans {
		from, size := int(s.from), int(s.to-s.from)
		if isText {
			le.PutUint32(dst[at:], uint32(size))
			at += lengthBytes
		}
		if size <= short && from+short <= len(v.data) {
			to, value := dst[at:at+short], v.data[from:from+short]
			*(*[short / 2]byte)(to) = [short / 2]byte(value)
			*(*[short / 2]byte)(to[short/2:]) = [short / 2]byte(value[short/2:])
		} else {
			copy(dst[at:], v.data[from:s.to])
		}
		at += size
	}
	return dst[:at]
}

// extend returns s with n more elements, which are yet to be written. Its memory doubles, where append would add a quarter.
func extend[T any](s []T, n int) []T {
	if cap(s)-len(s) < n {
		s = slices.Grow(s, max(n, len(s)))
	}
	return s[:len(s)+n]
}

// strideRows is how many rows of a column are read at once.
const strideRows = 1024

// stride is some rows of an Arrow array as Parquet stores them: the values that are not null, and levels that say where they belong.
type stride struct {
	values
	definition []uint8 // for each cell or element, how many of these are there: the cell, an element of its list, a value of that
	repetition []uint8 // lists only: 0 begins a cell, 1 goes on with it

	present   []int32 // the places of the values in their array
	converted []byte  // data, where Arrow has other bytes
}

var strides = sync.Pool{New: func() any { return new(stride) }}

func (s *stride) read(l *layout, a arrow.Array, from, to int) {
	s.definition, s.repetition, s.present = s.definition[:0], s.repetition[:0], s.present[:0]
	if list, ok := a.(*array.List); ok {
		s.addLists(list, from, to, l.defined)
		a = list.ListValues()
	} else if a.DataType().ID() == arrow.NULL { // such an array has no bits that say so
		s.definition = append(s.definition, make([]uint8, to-from)...)
	} else {
		s.addLevels(validityOf(a), from, to, l.defined)
	}
	s.data, s.spans = nil, extend(s.spans[:0], len(s.present))
	if len(s.present) > 0 {
		s.findValues(a, l.width)
	}
}

// validity is the bits of an array's cells that are not null. It has none if no cell is null.
type validity struct {
	bits  []byte
	first int
}

func validityOf(a arrow.Array) validity {
	if a.DataType().ID() == arrow.NULL {
		return validity{bits: make([]byte, a.Len()/8+1)}
	}
	if a.Data().NullN() == 0 { // the array's own NullN stores its count, and two columns may share one array
		return validity{}
	}
	return validity{a.NullBitmapBytes(), a.Data().Offset()}
}

func (s *stride) addLists(list *array.List, from, to int, defined uint8) {
	valid := validityOf(list.ListValues())
	for i := from; i < to; i++ {
		first, end := list.ValueOffsets(i)
		switch {
		case list.IsNull(i):
			s.definition = append(s.definition, 0)
		case first == end:
			s.definition = append(s.definition, defined-2)
		default:
			s.addLevels(valid, int(first), int(end), defined)
		}
		s.repetition = append(s.repetition, 0)
		for len(s.repetition) < len(s.definition) {
			s.repetition = append(s.repetition, 1)
		}
	}
}

// addLevels gives the values in [from, to) a level, and nulls the one below. Level 0 is for a column that has no nulls.
func (s *stride) addLevels(valid validity, from, to int, level uint8) {
	n := to - from
	s.definition, s.present = extend(s.definition, n), extend(s.present, n)
	levels, present := s.definition[len(s.definition)-n:], s.present[len(s.present)-n:]
	if level == 0 || len(valid.bits) == 0 {
		for i := range levels {
			levels[i] = level
			present[i] = int32(from + i)
		}
		return
	}
	found := 0
	for i := range levels {
		at := valid.first + from + i
		bit := valid.bits[at>>3] >> (at & 7) & 1
		levels[i] = level - 1 + bit
		present[found] = int32(from + i)
		found += int(bit)
	}
	s.present = s.present[:len(s.present)-n+found]
}

// findValues sets the values of the present cells, of which there are some.
func (s *stride) findValues(a arrow.Array, width int) {
	buffers, spans := a.Data().Buffers(), s.spans
	switch a := a.(type) {
	case *array.String:
		offsets := a.ValueOffsets()
		for k, i := range s.present {
			spans[k] = span{uint32(offsets[i]), uint32(offsets[i+1])}
		}
		if buffers[2] != nil {
			s.data = buffers[2].Bytes()
		}
		return
	case *array.Boolean:
		data := s.convert(1, 1)
		for k, i := range s.present {
			at := a.Data().Offset() + int(i)
			data[k] = buffers[1].Bytes()[at>>3] >> (at & 7) & 1
		}
		return
	case *array.Decimal128:
		data, numbers := s.convert(16, width), a.Values()
		for k, i := range s.present {
			be.PutUint64(data[16*k:], uint64(numbers[i].HighBits()))
			be.PutUint64(data[16*k+8:], numbers[i].LowBits())
		}
		return
	case *array.Timestamp:
		if a.DataType().(*arrow.TimestampType).Unit == arrow.Second {
			data := s.convert(8, 8)
			for k, i := range s.present {
				le.PutUint64(data[8*k:], uint64(a.Value(int(i))*1000))
			}
			return
		}
	}
	first := s.present[0]
	s.data = buffers[1].Bytes()[(a.Data().Offset()+int(first))*width:]
	for k, i := range s.present {
		from := uint32(i-first) * uint32(width)
		spans[k] = span{from, from + uint32(width)}
	}
}

// convert returns data that is yet to be written. It has room bytes for each value, which is the last width of them.
func (s *stride) convert(room, width int) []byte {
	s.converted = extend(s.converted[:0], room*len(s.spans)+short)
	s.data = s.converted
	for k := range s.spans {
		end := uint32((k + 1) * room)
		s.spans[k] = span{end - uint32(width), end}
	}
	return s.data
}
