package scan

import (
	"math"
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// FewSpans is the number of values up to which comparing with each beats looking each row up.
const FewSpans = 4

// TestEach compares with one value after the other.
func TestEach(w *Stack, out []uint64, c *column.Chunk, values []int64) Verdict {
	defer w.Release(w.Mark())
	one := w.Words(c.Len())
	n := len(one)
	clear(out)
	found := NoRow
	for _, v := range values {
		switch TestSpan(w, one, c, Span{v, v}, nil) {
		case AllRow:
			return AllRow
		case AnyRow:
			kernel.Or(out[:n], one)
			found = AnyRow
		}
	}
	return found
}

// testFew compares stored values of two bytes with a few at a time.
func testFew(w *Stack, out []uint64, c *column.Chunk, values []int64) {
	defer w.Release(w.Mark())
	one := w.Words(c.Len())
	clear(out)
	for some := range slices.Chunk(values, kernel.MostFew) {
		var t kernel.Table16
		for _, v := range some {
			if d := uint64(v) - uint64(c.Base()); d < kernel.Rows {
				t.Add(uint16(d))
			}
		}
		kernel.Few16(one, column.Values[uint16](c.Data()), &t)
		kernel.Or(out[:len(one)], one)
	}
}

// TestTable marks the values in a table of the stored one or two bytes.
func TestTable(w *Stack, out []uint64, c *column.Chunk, values []int64) Verdict {
	base := c.Base()
	if c.Width() == 1 {
		w.table = kernel.Table8{}
		for _, v := range values {
			if d := uint64(v) - uint64(base); d < 256 {
				w.table.Add(uint8(d))
			}
		}
		kernel.In8(out, column.Values[uint8](c.Data()), &w.table)
		return AnyRow
	}
	if len(values) <= FewCodes {
		testFew(w, out, c, values)
		return AnyRow
	}
	defer w.Release(w.Mark())
	set := w.RowBits()
	for _, v := range values {
		if d := uint64(v) - uint64(base); d < kernel.Rows {
			set[d>>6] |= 1 << (d & 63)
		}
	}
	kernel.In16(out, column.Values[uint16](c.Data()), set)
	return AnyRow
}

// CodeSet is the codes of one dictionary that pass a test: a condition over texts as one over codes.
type CodeSet struct {
	bits   []uint64
	table  kernel.Table8
	lo, hi uint32  // all codes that pass lie between; none if lo > hi
	solid  bool    // all codes between pass
	Passed uint32  // how many pass
	few    []int64 // those, if they are few
}

// FewCodes is the number of codes up to which comparing wide codes with each beats a table of bits.
const FewCodes = 3 * kernel.MostFew

// NewCodeSet returns an empty set of the codes below n.
func NewCodeSet(n int) *CodeSet {
	if n > ManyTexts {
		n = max(n, kernel.Rows) // the kernel for codes of two bytes then needs no copy
	}
	return &CodeSet{bits: make([]uint64, kernel.Words(n)), lo: ^uint32(0)}
}

// Add adds a code that is not in the set.
func (s *CodeSet) Add(code uint32) {
	s.bits[code>>6] |= 1 << (code & 63)
	if code < 256 {
		s.table.Add(uint8(code))
	}
	s.lo, s.hi = min(s.lo, code), max(s.hi, code)
	if s.Passed++; s.Passed <= FewCodes {
		s.few = append(s.few, int64(code))
	}
	s.solid = s.Passed == s.hi-s.lo+1
}

// Has says whether a code passes.
func (s *CodeSet) Has(code uint32) bool {
	return int(code>>6) < len(s.bits) && s.bits[code>>6]>>(code&63)&1 == 1
}

// AppendTo appends the codes in ascending order.
func (s *CodeSet) AppendTo(dst []uint32) []uint32 { return kernel.AppendRowsFrom(dst, s.bits, 0) }

// LacksAll says whether no code from lo to hi passes. It may say false of a long range, or of one that has such a code nearby.
func (s *CodeSet) LacksAll(lo, hi uint32) bool {
	const longRange = 256 // words
	from, to := min(int(lo>>6), len(s.bits)), min(int(hi>>6)+1, len(s.bits))
	return to-from <= longRange && !kernel.Any(s.bits[from:max(from, to)])
}

// ZoneOfCodes says what the bounds of a chunk of codes tell of those in s.
func ZoneOfCodes(c *column.Chunk, s *CodeSet) Verdict {
	switch lo, hi, ok := c.MinMax(); {
	case s.lo > s.hi, ok && (hi < int64(s.lo) || int64(s.hi) < lo):
		return NoRow
	case c.Enc() == column.Const && s.Has(c.Code(0)):
		return AllRow
	case c.Enc() == column.Const:
		return NoRow
	case s.solid:
		return ZoneOf(c, Span{int64(s.lo), int64(s.hi)})
	}
	return AnyRow
}

// TestCodes finds the codes of a chunk that are in s.
func TestCodes(w *Stack, out []uint64, c *column.Chunk, s *CodeSet) Verdict {
	if v := ZoneOfCodes(c, s); v != AnyRow {
		return v
	}
	if s.solid {
		return TestSpan(w, out, c, Span{int64(s.lo), int64(s.hi)}, nil)
	}
	switch {
	case c.Width() == 1:
		kernel.In8(out, column.Values[uint8](c.Data()), &s.table)
	case c.Width() == 2 && s.Passed <= FewCodes:
		testFew(w, out, c, s.few)
	case s.Passed <= FewCodes:
		return TestEach(w, out, c, s.few)
	case c.Width() == 2 && len(s.bits) >= kernel.RowWords:
		kernel.In16(out, column.Values[uint16](c.Data()), (*[kernel.RowWords]uint64)(s.bits))
	case c.Width() == 2:
		defer w.Release(w.Mark())
		set := w.RowBits()
		copy(set[:], s.bits)
		kernel.In16(out, column.Values[uint16](c.Data()), set)
	default:
		kernel.In32(out, column.Values[uint32](c.Data()), s.bits)
	}
	return AnyRow
}

// Codes are small whole numbers, one for each row of a chunk: null where the code is 0, else code − Less. One of
// the slices is as long as the chunk; where all are nil, all rows are null.
type Codes struct {
	U8   []uint8
	U16  []uint16
	U32  []uint32
	Less int64
}

// Of returns the value of a row.
func (c *Codes) Of(row int) scalar.Value {
	code := c.at(row)
	if code == 0 {
		return scalar.Value{}
	}
	return scalar.Number(exact.FromInt(int64(code) - c.Less))
}

func (c *Codes) at(row int) uint32 {
	switch {
	case c.U8 != nil:
		return uint32(c.U8[row])
	case c.U16 != nil:
		return uint32(c.U16[row])
	case c.U32 != nil:
		return c.U32[row]
	}
	return 0
}

// Within sets out to the rows whose value lies in [lo, hi].
func (c *Codes) Within(out []uint64, lo, hi int64) {
	from, to := codeFrom(lo, c.Less), codeTo(hi, c.Less)
	switch {
	case from > to:
		clear(out)
	case c.U8 != nil && from <= math.MaxUint8:
		kernel.Range8(out, c.U8, uint8(from), uint8(min(to, math.MaxUint8)))
	case c.U16 != nil && from <= math.MaxUint16:
		kernel.Range16(out, c.U16, uint16(from), uint16(min(to, math.MaxUint16)))
	case c.U32 != nil && from <= math.MaxUint32:
		kernel.Range32(out, c.U32, uint32(from), uint32(min(to, math.MaxUint32)))
	default:
		clear(out)
	}
}

// codeFrom returns the least code of a value of at least lo.
func codeFrom(lo, less int64) int64 {
	if lo > math.MaxInt64-less {
		return math.MaxInt64
	}
	return max(1, lo+less)
}

// codeTo returns the greatest code of a value of at most hi.
func codeTo(hi, less int64) int64 {
	if hi > math.MaxInt64-less {
		return math.MaxInt64
	}
	return hi + less
}
