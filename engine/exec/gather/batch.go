package gather

import (
	"sort"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"
)

// Batch is a record under construction. Rows are added in strides: each column takes the same rows, then
// End cuts the stride where the batch is full. A Batch is used by one goroutine at a time.
type Batch struct {
	schema   *arrow.Schema
	cols     []cells
	rows     int
	maxRows  int
	maxBytes int
	expected int // rows that are still to come, if that is known
	recycles bool

	fixed int // bytes of a row without texts
	texts int // columns that have some

	ints  []int64 // scratch
	nulls []uint32
	set   setScratch
}

// Stride is the most rows that are added at once.
const Stride = 1024

// New returns an empty batch of at most so many rows and, unless a row is larger by itself, bytes.
func New(s *arrow.Schema, maxRows, maxBytes int) *Batch {
	b := &Batch{schema: s, maxRows: maxRows, maxBytes: maxBytes}
	b.cols = make([]cells, s.NumFields())
	for i, f := range s.Fields() {
		b.cols[i].typ = f.Type
		b.fixed += widthOf(f.Type)
		if id := f.Type.ID(); id == arrow.STRING || id == arrow.BINARY || id == arrow.LIST {
			b.texts++
		}
	}
	return b
}

// widthOf returns about what a cell of a type takes beside its texts.
func widthOf(t arrow.DataType) int {
	switch t.ID() {
	case arrow.DECIMAL128:
		return 17
	case arrow.DATE32, arrow.STRING, arrow.BINARY, arrow.LIST:
		return 5
	case arrow.BOOL:
		return 1
	}
	return 9
}

// scratch returns memory for as many integers.
func (b *Batch) scratch(n int) []int64 {
	if len(b.ints) < n {
		b.ints = make([]int64, n)
	}
	return b.ints
}

// Rows returns the number of rows.
func (b *Batch) Rows() int { return b.rows }

// Bytes returns about what the rows take.
func (b *Batch) Bytes() int { return b.bytes(b.rows) }

// Room returns how many rows may be added.
func (b *Batch) Room() int { return b.maxRows - b.rows }

// A stride is bounded however many columns there are: by strideBytes without its texts, and by StrideTexts with them.
const (
	strideBytes = 2 << 20
	// StrideTexts is the most text that all columns take in one stride, but for the last cell of each.
	StrideTexts = 2 * strideBytes
)

// sampleRows is the first stride of a record that expects many rows. It tells how much memory they need, and is then copied there.
const sampleRows = 128

// StrideRows returns the most rows to be added at once: Stride, or fewer where rows are wide.
func (b *Batch) StrideRows() int {
	const unchecked = 20 // bytes of a printed id or a short text, which are added without a look at textLimit
	most := Stride
	if b.rows == 0 && b.expected > Stride {
		most = sampleRows
	}
	return max(1, min(most, strideBytes/(1+b.fixed+unchecked*b.texts)))
}

// textLimit returns the length of a column's texts at which it takes no more rows of a stride.
func (b *Batch) textLimit(c *cells) int {
	return min(b.maxBytes, c.textBytes(b.rows)+StrideTexts/max(2, b.texts))
}

// Added returns the bytes of text that column k has taken since the last stride ended.
func (b *Batch) Added(k int) int { c := &b.cols[k]; return c.textBytes(c.n) - c.textBytes(b.rows) }

// End ends a stride of which every column has taken at least so many rows, and returns how many of them the
// batch keeps: fewer if it is full, which at least one row never is.
func (b *Batch) End(taken int) int {
	from := b.rows
	kept := min(taken, b.maxRows-from)
	if b.bytes(from+kept) > b.maxBytes {
		fit := sort.Search(kept, func(n int) bool { return b.bytes(from+n+1) > b.maxBytes })
		if from == 0 {
			fit = max(fit, 1)
		}
		kept = min(kept, fit)
	}
	b.rows = from + kept
	for i := range b.cols {
		b.cols[i].cut(b.rows)
	}
	b.expected = max(b.expected-kept, 0)
	if from == 0 && kept > 0 && b.expected > 0 {
		b.reserve()
	}
	return kept
}

// Expect says that so many more rows will be added, to this record and those after it. Each record then takes its memory at once,
// where it would double it several times.
func (b *Batch) Expect(rows int) { b.expected = rows }

// reserve makes room for the rows that are expected, as far as they will fit. It takes them to be as long as the first ones.
func (b *Batch) reserve() {
	fitting := b.maxBytes / max(b.Bytes()/b.rows, 1)
	rows := min(b.rows+b.expected, b.maxRows, fitting+Stride) // a stride is added before it is cut
	if rows <= b.rows {
		return
	}
	for i := range b.cols {
		b.cols[i].reserve(rows, b.recycles)
	}
}

// bytes returns what the first rows take.
func (b *Batch) bytes(rows int) int {
	n := rows * b.fixed
	for i := range b.cols {
		n += b.cols[i].textBytes(rows)
	}
	return n
}

// View returns the rows as a record whose memory is the batch's: valid until the next call of anything but
// Release of the record.
func (b *Batch) View() arrow.Record { return b.record(nil) }

// record returns the rows. owner, unless it is nil, gets their memory when the record is released.
func (b *Batch) record(owner memory.Allocator) arrow.Record {
	arrays := make([]arrow.Array, len(b.cols))
	for i := range b.cols {
		arrays[i] = b.cols[i].array(b.rows, owner)
	}
	rec := array.NewRecord(b.schema, arrays, int64(b.rows))
	for _, a := range arrays {
		a.Release()
	}
	return rec
}

// Lend calls use with a View of the rows; the batch is empty then.
func (b *Batch) Lend(use func(arrow.Record) error) error {
	defer b.Reset()
	rec := b.View()
	defer rec.Release()
	return use(rec)
}

// Take returns the rows as a record that owns its memory; the batch is empty then.
func (b *Batch) Take() arrow.Record {
	var owner memory.Allocator
	if b.recycles {
		owner = recycler{}
	}
	rec := b.record(owner)
	for i := range b.cols {
		b.cols[i].handOver()
		if b.expected > 0 { // the next record may be much shorter
			b.cols[i].was.rows, b.cols[i].was.text = 0, 0
		}
	}
	b.Reset()
	return rec
}

// Reset makes the batch empty; its memory is used again.
func (b *Batch) Reset() {
	b.rows = 0
	for i := range b.cols {
		b.cols[i].reset()
	}
}
