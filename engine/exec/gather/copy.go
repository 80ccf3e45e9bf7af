package gather

import (
	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/bitutil"
	"github.com/apache/arrow/go/v17/arrow/decimal128"

	"github.com/musterdb/muster/storage/kernel"
)

// Array is a column of a record as plain slices over the record's memory. Its type says which of them are in use.
type Array struct {
	Type     arrow.Type
	Valid    []byte  // a bit for each row; nil if no row is null, and for the type NULL
	Words    []int64 // INT64 UINT64 TIMESTAMP DURATION
	Days     []int32
	Decimals []decimal128.Num
	Floats   []float64
	Bits     []byte
	Offsets  []int32 // one more than rows: into Text, of a LIST into Elems
	Elems    []int32 // of a LIST: offsets into Text
	Text     []byte
}

// Null says whether a row is null.
func (a *Array) Null(row int) bool {
	if a.Valid == nil {
		return a.Type == arrow.NULL
	}
	return a.Valid[row>>3]>>(row&7)&1 == 0
}

// mostFetched is the most bytes of text that Fetch asks for. Longer ones are read in order anyway.
const mostFetched = 8 << 10

// Fetch has the cells of some rows brought from memory, while the caller goes on.
func (a *Array) Fetch(from, to int) {
	switch {
	case a.Words != nil:
		kernel.FetchAll(a.Words[from:to])
	case a.Decimals != nil:
		kernel.FetchAll(a.Decimals[from:to])
	case a.Floats != nil:
		kernel.FetchAll(a.Floats[from:to])
	case a.Type == arrow.STRING:
		kernel.FetchAll(a.Offsets[from:to])
		text := a.Text[a.Offsets[from]:a.Offsets[to]]
		kernel.FetchAll(text[:min(len(text), mostFetched)])
	}
}

// Arrays returns the columns of a record that has rows, and whose types are those of answers.
func Arrays(rec arrow.Record) []Array {
	arrays := make([]Array, rec.NumCols())
	for k, col := range rec.Columns() {
		arrays[k].set(col)
	}
	return arrays
}

func (a *Array) set(col arrow.Array) {
	if a.Type = col.DataType().ID(); a.Type == arrow.NULL {
		return
	}
	d := col.Data()
	from, to := d.Offset(), d.Offset()+d.Len()
	if col.NullN() > 0 {
		a.Valid = bitsOf(d, 0)
	}
	switch values := d.Buffers()[1].Bytes(); a.Type {
	case arrow.BOOL:
		a.Bits = bitsOf(d, 1)
	case arrow.DATE32:
		a.Days = arrow.Int32Traits.CastFromBytes(values)[from:to]
	case arrow.DECIMAL128:
		a.Decimals = arrow.Decimal128Traits.CastFromBytes(values)[from:to]
	case arrow.FLOAT64:
		a.Floats = arrow.Float64Traits.CastFromBytes(values)[from:to]
	case arrow.STRING, arrow.BINARY:
		a.Offsets, a.Text = textsOf(d)
	case arrow.LIST:
		a.Offsets = arrow.Int32Traits.CastFromBytes(values)[from : to+1]
		a.Elems, a.Text = textsOf(col.(*array.List).ListValues().Data())
	default:
		a.Words = arrow.Int64Traits.CastFromBytes(values)[from:to]
	}
}

// bitsOf returns a buffer of bits such that bit 0 is that of the first row.
func bitsOf(d arrow.ArrayData, buffer int) []byte {
	bits := d.Buffers()[buffer].Bytes()
	if d.Offset()&7 == 0 {
		return bits[d.Offset()>>3:]
	}
	shifted := make([]byte, (d.Len()+7)/8)
	bitutil.CopyBitmap(bits, d.Offset(), d.Len(), shifted, 0)
	return shifted
}

// textsOf returns the offsets and the bytes of an array of texts. Arrow lets it leave out a buffer that would be empty.
func textsOf(d arrow.ArrayData) (offsets []int32, text []byte) {
	if d.Len() == 0 {
		return []int32{0}, nil
	}
	if b := d.Buffers()[2]; b != nil {
		text = b.Bytes()
	}
	return arrow.Int32Traits.CastFromBytes(d.Buffers()[1].Bytes())[d.Offset() : d.Offset()+d.Len()+1], text
}

// Place is a row of one of several records.
type Place struct{ Record, Row uint32 }

// Copy adds a stride of rows of other records to column k. from has the column of each record. It returns how many rows it
// took: fewer where the texts alone fill the batch.
func (b *Batch) Copy(k int, from []*Array, at []Place) int {
	c, n := &b.cols[k], len(at)
	switch c.typ.ID() {
	case arrow.NULL:
		c.addNulls(n)
		return n
	case arrow.STRING, arrow.BINARY:
		n = c.copyTexts(from, at, b.textLimit(c))
	case arrow.LIST:
		n = c.copySets(from, at, b.textLimit(c))
	default:
		c.copyFixed(from, at)
	}
	nulls := b.nulls[:0]
	if HasNulls(from) {
		for i, p := range at[:n] {
			if from[p.Record].Null(int(p.Row)) {
				nulls = append(nulls, uint32(i))
			}
		}
	}
	c.endStride(n, nulls)
	b.nulls = nulls
	return n
}

// HasNulls says whether one of some arrays has bits for its nulls.
func HasNulls(arrays []*Array) bool {
	for _, a := range arrays {
		if a.Valid != nil {
			return true
		}
	}
	return false
}

// copyFixed adds values of a fixed width.
func (c *cells) copyFixed(from []*Array, at []Place) {
	switch c.typ.ID() {
	case arrow.BOOL:
		c.growBits(len(at))
		for i, p := range at {
			c.bits[(c.n+i)>>3] |= from[p.Record].Bits[p.Row>>3] >> (p.Row & 7) & 1 << ((c.n + i) & 7)
		}
	case arrow.DATE32:
		c.days = grown(c.days, len(at), c.was.rows)
		out := c.days[c.n:]
		for i, p := range at {
			out[i] = from[p.Record].Days[p.Row]
		}
	case arrow.DECIMAL128:
		c.decimals = grown(c.decimals, len(at), c.was.rows)
		out := c.decimals[c.n:]
		for i, p := range at {
			out[i] = from[p.Record].Decimals[p.Row]
		}
	case arrow.FLOAT64:
		c.floats = grown(c.floats, len(at), c.was.rows)
		out := c.floats[c.n:]
		for i, p := range at {
			out[i] = from[p.Record].Floats[p.Row]
		}
	default:
		c.ints = grown(c.ints, len(at), c.was.rows)
		out := c.ints[c.n:]
		for i, p := range at {
			out[i] = from[p.Record].Words[p.Row]
		}
	}
}

// copySets is copyTexts for sets.
func (c *cells) copySets(from []*Array, at []Place, limit int) int {
	c.begin(len(at))
	c.beginElems()
	for i, p := range at {
		a := from[p.Record]
		elems := a.Elems[a.Offsets[p.Row] : a.Offsets[p.Row+1]+1]
		shift := int32(len(c.text)) - elems[0]
		c.text = append(c.text, a.Text[elems[0]:elems[len(elems)-1]]...)
		for _, end := range elems[1:] {
			c.elems = append(c.elems, end+shift)
		}
		if c.ends = append(c.ends, int32(len(c.elems)-1)); len(c.text) > limit {
			return i + 1
		}
	}
	return len(at)
}
