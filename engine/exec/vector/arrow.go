package vector

import (
	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// OfColumn returns the n values of a stored column, which must not be a SET. A nil column is all null. The vector aliases the
// column's Arrow buffers if their layout suits it, and decodes them otherwise. It retains c itself only for plain texts.
func (s *Scratch) OfColumn(c *column.Chunk, n int) *Vector {
	if c == nil || c.Enc() == column.AllNull {
		return s.Nulls(n)
	}
	t := c.Type()
	if c.Enc() == column.Plain {
		return s.ofRowTexts((*plainTexts)(c), n, c.Valid())
	}
	v := s.vector(t.Kind, n)
	v.Scale, v.Valid = t.Scale, c.Valid()
	v.Lo, v.Hi, _ = c.MinMax()
	if t.Kind == schema.KindText {
		v.Dict = (*storedTexts)(c.Dict())
	}
	data := c.Data()
	switch {
	case data != nil:
		s.readArray(v, c, data)
	case t.Kind == schema.KindBool:
		v.data = bytesOf(s.sameBits(n, c.Int(0) != 0))
	default:
		v.base = c.Base() // a constant
	}
	return v
}

// readArray gives v the values of data, which is the array of c. It copies only those that a vector has no layout for.
func (s *Scratch) readArray(v *Vector, c *column.Chunk, data *array.Data) {
	switch t := data.DataType().(type) {
	case *column.ScaledType:
		v.width, v.data = 8, bytesOf(Buffer[float64](s, v.n))
		kernel.Unscale(v.f64(), column.Values[uint32](data)[:v.n], t.Divisor())
		return
	case *column.OffsetType:
		// A vector has no unit, and its 64-bit integers have no base.
		if t.Unit != 1 || t.Storage.ID() == arrow.UINT64 {
			v.width, v.data = 8, bytesOf(Buffer[int64](s, v.n))
			c.ReadInts(v.I64(), 0)
			return
		}
		v.base = t.Base
	}
	v.adoptValues(data)
}

// adoptValues makes v refer to the stored values of an Arrow array, without copying.
func (v *Vector) adoptValues(data *array.Data) {
	switch column.StorageID(data) {
	case arrow.BOOL:
		v.data = bytesOf(column.Booleans(data))
	case arrow.UINT8:
		v.width, v.data = 1, column.Values[uint8](data)
	case arrow.UINT16:
		v.width, v.data = 2, bytesOf(column.Values[uint16](data))
	case arrow.UINT32:
		v.width, v.data = 4, bytesOf(column.Values[uint32](data))
	default:
		v.width, v.data = 8, bytesOf(column.Values[uint64](data))
	}
}

// sameBits returns n bits that are all alike.
func (s *Scratch) sameBits(n int, set bool) []uint64 {
	if set {
		return s.copyOfRows(n, nil)
	}
	return zeros[uint64](s, kernel.Words(n))
}

// OfLifeCounts returns the number of events of each of the n contacts of a chunk. It refers to the Arrow array of dense
// lifetime columns, and spreads that of listed ones over the contacts.
func (s *Scratch) OfLifeCounts(life *tile.Life, n int) *Vector {
	arrays, most := life.Arrays(), uint64(life.MaxCount())
	switch {
	case arrays.Counts8 != nil:
		return OfCounts(s, byContact(s, arrays.Counts8.Uint8Values(), arrays.Rows, n), most)
	case arrays.Counts16 != nil:
		return OfCounts(s, byContact(s, arrays.Counts16.Uint16Values(), arrays.Rows, n), most)
	}
	return OfCounts(s, byContact(s, arrays.Counts32.Uint32Values(), arrays.Rows, n), most)
}

// byContact scatters sparse values to their rows among n contacts, and zeroes the rest. If rows is nil, values is already dense.
func byContact[T element](s *Scratch, values []T, rows *array.Uint16, n int) []T {
	if rows == nil {
		return values[:n]
	}
	out := places[T](s, n)
	for i, row := range rows.Uint16Values() {
		out[row] = values[i]
	}
	return out[:n]
}

// OfIDs returns the ids of the n contacts of a chunk as a TEXT.
func (s *Scratch) OfIDs(ids *storage.IDs, n int) *Vector {
	return s.ofRowTexts((*idTexts)(ids), n, nil)
}

// rowNumbers are the codes of texts that are kept by row.
var rowNumbers = func() (rows [kernel.Rows]uint16) {
	for i := range rows {
		rows[i] = uint16(i)
	}
	return rows
}()

func (s *Scratch) ofRowTexts(texts Dictionary, n int, valid []uint64) *Vector {
	v := OfCounts(s, rowNumbers[:n], uint64(max(n-1, 0)))
	v.Kind = schema.KindText
	v.Dict = texts
	v.Valid = valid
	return v
}

// OfTimes returns the times of the events of a block.
func (s *Scratch) OfTimes(b tile.Block) *Vector {
	times := Buffer[int64](s, b.Len())
	kernel.Scale16(times, b.T(), b.Start(), uint32(b.Unit()))
	switch r16, r32 := b.Res(); {
	case r16 != nil:
		kernel.Add(times, times, s.Ints(OfCounts(s, r16, 0)))
	case r32 != nil:
		kernel.Add(times, times, s.Ints(OfCounts(s, r32, 0)))
	}
	return s.OfInts(schema.KindTimestamp, times, nil, b.MinTime(), b.MaxTime())
}

// Array returns the integers of a vector, or the bits of its FLOATs, as an Arrow array of int64. Values of that width are not
// copied. The array lasts as long as the vector, and until the scratch makes another array.
func (s *Scratch) Array(v *Vector) arrow.ArrayData { return s.holder.Int64s(s.Ints(v), v.Valid) }
