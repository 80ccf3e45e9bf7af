package gather

import (
	"math"
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/storage/column"
)

// Rows makes records of one row each, for answers that are a single contact: a Batch is made for thousands of rows, and
// costs more than one of them is worth. It is safe for concurrent use.
type Rows struct {
	schema *arrow.Schema
	types  []arrow.DataType
	nulls  []arrow.Array // of each column a null, which all records share
	free   sync.Pool     // of rows that were released
}

// NewRows returns a maker of records of a schema whose columns are all stored ones.
func NewRows(s *arrow.Schema) *Rows {
	r := &Rows{schema: s}
	for _, f := range s.Fields() {
		b := array.NewBuilder(memory.DefaultAllocator, f.Type)
		b.AppendNull()
		r.types, r.nulls = append(r.types, f.Type), append(r.nulls, b.NewArray())
		b.Release()
	}
	return r
}

// Schema returns the schema of the records.
func (r *Rows) Schema() *arrow.Schema { return r.schema }

// Row is a record of one row: From and Read set its stored columns, then SetInt and SetText others. When it has been released as often as it was
// retained, its memory is that of another row: its columns, and slices of it, are valid until then.
type Row struct {
	refs  atomic.Int64
	of    *Rows
	cols  []arrow.Array
	cells []cell
	from  []storedCell
	text  []byte // of all columns; where it grows, cells keep what it was
	sets  setScratch
}

// storedCell is the chunk that a column is read from, and the place of the row at hand in it.
type storedCell struct {
	chunk column.AttrChunk
	place int
}

// cell is the memory of one value and what Arrow wants to know of it. All of it is made once, for every row that is in
// it one after the other: that takes longer than to read the value.
type cell struct {
	array   arrow.Array // over data
	data    array.Data
	place   [3]*memory.Buffer
	buffers [2]memory.Buffer
	value   [2]int64 // the value, or the offsets of a text or set
	elems   *elems   // of a set
}

// elems is the elements of a set: an array over their offsets and texts.
type elems struct {
	data    array.Data
	place   [3]*memory.Buffer
	buffers [2]memory.Buffer
	ends    []int32
}

const (
	usualText = 256      // the room that the texts of a row are given at first
	mostText  = 64 << 10 // and the room with which it is kept
)

// Begin returns a record without its columns.
func (r *Rows) Begin() *Row {
	row, ok := r.free.Get().(*Row)
	if !ok {
		row = r.make()
	}
	row.refs.Store(1)
	return row
}

func (r *Rows) make() *Row {
	n := len(r.nulls)
	row := &Row{of: r, cols: make([]arrow.Array, n), cells: make([]cell, n), from: make([]storedCell, n), text: make([]byte, 0, usualText)}
	for k, t := range r.types {
		row.cells[k].init(t)
	}
	return row
}

// init makes the array of a cell.
func (c *cell) init(t arrow.DataType) {
	c.place[1] = &c.buffers[0]
	buffers, children := c.place[:2], []arrow.ArrayData(nil)
	c.buffers[0].Reset(arrow.Int64Traits.CastToBytes(c.value[:]))
	switch t.ID() {
	case arrow.STRING:
		c.place[2] = &c.buffers[1]
		buffers = c.place[:]
	case arrow.LIST:
		c.elems = &elems{ends: make([]int32, 1)}
		c.elems.place[1], c.elems.place[2] = &c.elems.buffers[0], &c.elems.buffers[1]
		c.elems.set(nil)
		children = []arrow.ArrayData{&c.elems.data}
	default:
		c.buffers[0].Reset(c.buffers[0].Bytes()[:(t.(arrow.FixedWidthDataType).BitWidth()+7)/8])
	}
	c.data.Reset(t, 1, buffers, children, 0, 0)
	c.array = array.MakeFromData(&c.data)
}

// set makes the array one of the texts that the offsets tell.
func (e *elems) set(text []byte) {
	e.buffers[0].Reset(arrow.Int32Traits.CastToBytes(e.ends))
	e.buffers[1].Reset(text)
	e.data.Reset(arrow.BinaryTypes.String, len(e.ends)-1, e.place[:], nil, 0, 0)
}

// From tells the stored column that column k is read from; the zero value stands for one of nulls.
func (r *Row) From(k int, c column.AttrChunk) { r.from[k].chunk = c }

// Read sets the columns for which From was called to the values in a row, and all others to null. A contact's values lie
// far from each other, and hardly any of them is in a cache: the processor is to wait for all of them together.
func (r *Row) Read(row int) {
	for k := range r.from {
		from := &r.from[k]
		if c := from.chunk.Values(); c != nil {
			from.place = from.chunk.Place(row)
			c.Fetch(from.place)
		}
	}
	read := byte(0)
	for _, from := range r.from {
		if c := from.chunk.Values(); c != nil {
			read += c.Warm(from.place)
		}
	}
	runtime.KeepAlive(read)
	for k, from := range r.from {
		r.read(k, from.chunk.Values(), from.place)
	}
	clear(r.from)
}

func (r *Row) read(k int, c *column.Chunk, row int) {
	if c == nil || row >= c.Len() || c.Null(row) {
		r.cols[k] = r.of.nulls[k]
		return
	}
	switch r.of.types[k].ID() {
	case arrow.STRING:
		var buf column.TextBuffer
		r.SetText(k, c.TextIn(&buf, row))
	case arrow.LIST:
		r.set(k, c, row)
	case arrow.FLOAT64:
		r.fixed(k, int64(math.Float64bits(c.Float(row))))
	default:
		r.fixed(k, c.Int(row))
	}
}

// SetInt sets column k, an INT, to a number.
func (r *Row) SetInt(k int, v int64) { r.fixed(k, v) }

// SetText sets column k to a text, which is copied.
func (r *Row) SetText(k int, text []byte) {
	from := len(r.text)
	r.text = append(r.text, text...)
	c := &r.cells[k]
	c.setLen(len(text))
	c.buffers[1].Reset(r.text[from:len(r.text):len(r.text)])
	c.array.(*array.String).Reset(&c.data)
	r.cols[k] = c.array
}

// fixed sets column k to a value of fixed width, of which it shows the first bytes.
func (r *Row) fixed(k int, v int64) {
	c := &r.cells[k]
	c.value = [2]int64{v, v >> 63}
	r.cols[k] = c.array
}

// set sets column k to a set, whose texts are sorted.
func (r *Row) set(k int, from *column.Chunk, row int) {
	c, begin := &r.cells[k], len(r.text)
	ends := c.elems.ends[:1]
	for _, text := range r.sets.of(from, row) {
		r.text = append(r.text, text...)
		ends = append(ends, int32(len(r.text)-begin))
	}
	c.elems.ends = ends
	c.elems.set(r.text[begin:len(r.text):len(r.text)])
	c.setLen(len(ends) - 1)
	c.array.(*array.List).ListValues().(*array.String).Reset(&c.elems.data)
	r.cols[k] = c.array
}

// setLen sets the offsets of one text or set to its length.
func (c *cell) setLen(n int) {
	arrow.Int32Traits.CastFromBytes(arrow.Int64Traits.CastToBytes(c.value[:1]))[1] = int32(n)
}

// The rest makes a Row an arrow.Record.

// Retain keeps the row for one Release more.
func (r *Row) Retain() { r.refs.Add(1) }

// Release gives the row up.
func (r *Row) Release() {
	if r.refs.Add(-1) == 0 && cap(r.text) <= mostText {
		r.text = r.text[:0]
		r.of.free.Put(r)
	}
}

// Schema returns the schema.
func (r *Row) Schema() *arrow.Schema { return r.of.schema }

// NumRows returns 1.
func (r *Row) NumRows() int64 { return 1 }

// NumCols returns the number of columns.
func (r *Row) NumCols() int64 { return int64(len(r.cols)) }

// Columns returns the columns.
func (r *Row) Columns() []arrow.Array { return r.cols }

// Column returns a column.
func (r *Row) Column(k int) arrow.Array { return r.cols[k] }

// ColumnName returns the name of a column.
func (r *Row) ColumnName(k int) string { return r.of.schema.Field(k).Name }

// SetColumn returns a record with another column.
func (r *Row) SetColumn(k int, col arrow.Array) (arrow.Record, error) {
	return r.checked().SetColumn(k, col)
}

// NewSlice returns a part of the record.
func (r *Row) NewSlice(i, j int64) arrow.Record { return r.checked().NewSlice(i, j) }

// MarshalJSON returns the record as Arrow writes it.
func (r *Row) MarshalJSON() ([]byte, error) { return r.checked().MarshalJSON() }

// checked returns the row as Arrow's own record, for what is rarely asked: it compares each column with the schema,
// which takes longer than to read them.
func (r *Row) checked() arrow.Record { return array.NewRecord(r.of.schema, r.cols, 1) }
