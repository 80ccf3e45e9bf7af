package scan

import (
	"math"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// Verdict is what a test found without, or after, looking at each value.
type Verdict uint8

const (
	NoRow  Verdict = iota // true of no value
	AnyRow                // out holds the values of which it is true
	AllRow                // true of every value that is not null
)

// Settle turns a verdict over the values of c into the answer over n rows: the true rows, or the false
// ones if neg. Rows at or beyond the chunk's length are null and so in neither.
func Settle(out []uint64, n int, c *column.Chunk, v Verdict, neg bool) {
	words := kernel.Words(n)
	have := min(n, c.Len())
	clear(out[kernel.Words(have):words])
	out = out[:kernel.Words(have)]
	if neg {
		v = AllRow - v
	}
	if v == NoRow {
		clear(out)
		return
	}
	valid := c.Valid()
	switch {
	case v == AnyRow && neg:
		kernel.NotOf(out, out, have)
	case v == AnyRow:
		kernel.Trim(out, have)
	case valid == nil:
		kernel.Fill(out, have)
	default:
		copy(out, valid)
		kernel.Trim(out, have)
		return
	}
	if valid != nil {
		kernel.And(out, valid)
	}
}

// ZoneOf says what the bounds of an integer chunk tell of the values within s.
func ZoneOf(c *column.Chunk, s Span) Verdict {
	lo, hi, ok := c.MinMax()
	switch {
	case c.Enc() == column.AllNull || s.Empty() || ok && (hi < s.Lo || s.Hi < lo):
		return NoRow
	case ok && s.Lo <= lo && hi <= s.Hi:
		return AllRow
	case c.Enc() != column.Const && (c.Enc() != column.Codes || c.Width() > 0): // codes of no width all equal the base
		return AnyRow
	}
	if v := c.Base(); s.Lo <= v && v <= s.Hi {
		return AllRow
	}
	return NoRow
}

// TestSpan finds the values of an integer chunk within s. Rows that are null, or not alive, may be in out; alive may be
// nil for all rows.
func TestSpan(w *Stack, out []uint64, c *column.Chunk, s Span, alive []uint64) Verdict {
	if v := ZoneOf(c, s); v != AnyRow {
		return v
	}
	if testSketch(w, out, c, s, alive) {
		return AnyRow
	}
	data := c.Data()
	switch t := data.DataType().(type) {
	case *arrow.BooleanType:
		return testBits(out, data, s)
	case *column.OffsetType:
		if t.Unit != 1 {
			return testSeconds(w, out, c, s)
		}
		return testOffsets(out, data, t.Base, s)
	}
	return testOffsets(out, data, 0, s) // dictionary codes
}

// testSketch is TestSpan by the chunk's sketch: only rows whose byte is that of an end of s look at their values. It
// says whether that is the way: there is a sketch, and not very many rows lie at the ends.
func testSketch(w *Stack, out []uint64, c *column.Chunk, s Span, alive []uint64) bool {
	codes := c.Sketch()
	if codes == nil {
		return false
	}
	defer w.Release(w.Mark())
	at := w.Words(c.Len())
	splitSketch(w, out[:len(at)], at, c, s)
	if alive != nil {
		kernel.And(at, alive[:len(at)])
	}
	if valid := c.Valid(); valid != nil {
		kernel.And(at, valid)
	}
	rows, few := w.EdgeRows(at, c.Len())
	if !few {
		return false
	}
	for _, r := range rows {
		// With no branch on what was read, many reads are under way at once.
		in := uint64(0)
		if v := c.Int(int(r)); uint64(v)-uint64(s.Lo) <= uint64(s.Hi)-uint64(s.Lo) {
			in = 1
		}
		out[r>>6] |= in << (r & 63)
	}
	return true
}

// splitSketch sets out to the rows whose byte says that their values lie within s, and at to those whose byte is that of
// an end.
func splitSketch(w *Stack, out, at []uint64, c *column.Chunk, s Span) {
	codes := c.Sketch()
	least, most, _ := c.MinMax()
	if s.Hi >= most {
		kernel.Split8(out, at, codes, c.SketchCode(s.Lo))
		return
	}
	last := c.SketchCode(s.Hi)
	kernel.Split8(out, at, codes, last)
	kernel.Or(out, at)
	kernel.NotOf(out, out, c.Len())
	if s.Lo <= least {
		return
	}
	defer w.Release(w.Mark())
	over, first := w.Words(c.Len()), w.Words(c.Len())
	kernel.Split8(over, first, codes, c.SketchCode(s.Lo))
	kernel.And(out, over)
	kernel.Or(at, first)
}

// EdgeRows returns the rows of n that a byte did not decide, so that their values must be read one by one; false if they are
// so many that reading the whole column costs less. They last until the next call.
func (w *Stack) EdgeRows(at []uint64, n int) (rows []uint16, few bool) {
	if kernel.Count(at) > n/16 {
		return nil, false
	}
	return w.ListRows(at), true
}

// ListRows returns the rows whose bits are set. They last until the next call of it or of EdgeRows.
func (w *Stack) ListRows(set []uint64) []uint16 {
	w.edge = kernel.AppendRows(w.edge[:0], set)
	return w.edge
}

func testBits(out []uint64, data *array.Data, s Span) Verdict {
	f, t := s.Lo <= 0 && 0 <= s.Hi, s.Lo <= 1 && 1 <= s.Hi
	switch {
	case f && t:
		return AllRow
	case t:
		copy(out, column.Booleans(data))
	case f:
		kernel.NotOf(out, column.Booleans(data), data.Len())
	default:
		return NoRow
	}
	return AnyRow
}

// testOffsets compares base + stored, in the chunk's units, with s.
func testOffsets(out []uint64, data *array.Data, base int64, s Span) Verdict {
	if s.Hi < base || s.Empty() {
		return NoRow
	}
	var lo uint64
	if s.Lo > base {
		lo = uint64(s.Lo) - uint64(base)
	}
	return testStored(out, data, lo, uint64(s.Hi)-uint64(base))
}

// testStored finds the stored integers from lo to hi.
func testStored(out []uint64, data *array.Data, lo, hi uint64) Verdict {
	switch column.StorageID(data) {
	case arrow.UINT8:
		return testRange(out, data, lo, hi, kernel.Range8)
	case arrow.UINT16:
		return testRange(out, data, lo, hi, kernel.Range16)
	case arrow.UINT32:
		return testRange(out, data, lo, hi, kernel.Range32)
	}
	return testRange(out, data, lo, hi, kernel.Range64)
}

// testRange clips the range to what T can hold, and runs the kernel unless that decides all rows.
func testRange[T uint8 | uint16 | uint32 | uint64](out []uint64, data *array.Data, lo, hi uint64, inRange func([]uint64, []T, T, T)) Verdict {
	largest := uint64(^T(0))
	if lo > largest {
		return NoRow
	}
	if lo == 0 && hi >= largest {
		return AllRow
	}
	inRange(out, column.Values[T](data), T(lo), T(min(hi, largest)))
	return AnyRow
}

// testSeconds compares a TIMESTAMP stored in seconds. Where the chunk keeps milliseconds, only the values
// in the very seconds of the bounds look at theirs.
func testSeconds(w *Stack, out []uint64, c *column.Chunk, s Span) Verdict {
	ms := c.MS()
	if ms == nil {
		return testOffsets(out, c.Data(), c.Base(), Span{CeilDiv(s.Lo, 1000), calendar.FloorDiv(s.Hi, 1000)})
	}
	base := c.Base()
	lo, hi := max(calendar.FloorDiv(s.Lo, 1000)-base, 0), min(calendar.FloorDiv(s.Hi, 1000)-base, math.MaxUint32)
	if lo > hi {
		return NoRow
	}
	defer w.Release(w.Mark())
	at := w.Words(c.Len())
	kernel.Edges32(out, at, column.Values[uint32](c.Data()), uint32(lo), uint32(hi))
	if valid := c.Valid(); valid != nil {
		kernel.And(at, valid)
	}
	for i := range RowsOf(at) {
		if t := c.Int(i); t < s.Lo || t > s.Hi {
			out[i>>6] &^= 1 << (i & 63)
		}
	}
	return AnyRow
}

// CeilDiv returns a/b, rounded up.
func CeilDiv(a, b int64) int64 {
	q := a / b
	if a%b > 0 {
		q++
	}
	return q
}

// TestFloats finds the values of a FLOAT chunk within s.
func TestFloats(out []uint64, c *column.Chunk, s FloatSpan) Verdict {
	lo, hi, ok := c.FloatMinMax()
	switch {
	case c.Enc() == column.AllNull || s.empty() || ok && (hi < s.Lo || s.Hi < lo):
		return NoRow
	case ok && s.Lo <= lo && hi <= s.Hi:
		return AllRow
	case c.Enc() == column.Const:
		if v := c.Float(0); s.Lo <= v && v <= s.Hi {
			return AllRow
		}
		return NoRow
	case c.Enc() == column.Scaled:
		first, last, some := c.ScaledRange(s.Lo, s.Hi)
		if !some {
			return NoRow
		}
		return testStored(out, c.Data(), uint64(first), uint64(last))
	}
	kernel.RangeF64(out, column.Values[float64](c.Data()), s.Lo, s.Hi)
	return AnyRow
}
