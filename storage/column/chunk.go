// Package column owns the values of one attribute over one chunk of rows, or of one property over one
// block of events: their encodings, null bits, zone maps, dictionaries and postings, and the bytes of all
// that in an image. It knows nothing of rows' identity, of events or of who reads.
//
// A Chunk has one writer. Readers read it under the shard's latch, or hold a pin of the shard's arena:
// then the writer calls Writable first and changes a copy. Null cells hold zero raw bits.
//
// A chunk of fixed-width values owns an Arrow array in the stored width; see Chunk.Data.
//
// An attribute's Chunk lies in an AttrChunk, which leaves out the rows without a value where most have none.
package column

import (
	"fmt"
	"math/bits"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// Encoding is how a chunk stores its values.
type Encoding uint8

// The encodings. A chunk starts as AllNull, becomes Const with its first value and one of the others with
// its second distinct value; the numbers are part of the image format.
const (
	AllNull Encoding = iota // no value
	Const                   // every valid row holds the same value; Sets and Plain are never Const
	Bits                    // BOOL: one bit a row
	Narrow                  // INT DECIMAL DATE TIMESTAMP KEY: unsigned, 1, 2, 4 or 8 bytes, value = Base + raw
	Floats                  // FLOAT: float64
	Codes                   // TEXT: codes of the dictionary, 1, 2 or 4 bytes, Base 0
	Plain                   // TEXT: the texts themselves, with a byte of a hash each
	Sets                    // SET: lists of codes of the dictionary
	Scaled                  // FLOAT with few decimals: 32-bit integers over a power of ten; Floats in an image
)

var encodingNames = [...]string{"all-null", "const", "bits", "narrow", "floats", "codes", "plain", "sets", "scaled"}

// String returns the encoding's name as SHOW STORAGE writes it.
func (e Encoding) String() string {
	if int(e) < len(encodingNames) {
		return encodingNames[e]
	}
	return fmt.Sprintf("encoding(%d)", uint8(e))
}

// minRows is the capacity, in values, that a buffer starts with.
const minRows = 64

// histogramRows is the length from which a chunk of one-byte codes counts its codes: below, a scan costs
// less than the kilobyte.
const histogramRows = 16 << 10

// Chunk is the values of up to schema.ChunkRows rows, or of any number of events.
type Chunk struct {
	// What reading a cell needs stands first, in two lines of the processor's cache.
	typ   schema.Type
	enc   Encoding
	width uint8
	zone  bool  // min, max (fmin, fmax) bound the values
	index bool  // Sets: keep postings
	secs  bool  // TIMESTAMP in seconds
	scale uint8 // Scaled: the decimals
	n     int
	base  int64    // Narrow: added to raw; Const: the value, float bits or code itself
	valid []uint64 // nil if there is no null; bits from n on are 0
	data  []byte   // n*width bytes (Bits: words), then room that is zero
	ms    []uint16 // TIMESTAMP in seconds: the rest in milliseconds; nil if all are 0

	array   *chunkArray // the Arrow array of valid and data; nil if the encoding has none
	isAlias bool        // the buffers belong to someone else
	born    uint64      // epoch of the buffers
	alloc   *slab.Arena
	dict    *Dict
	nulls   int

	min, max   int64
	fmin, fmax float64

	hist    []uint32 // Codes of one byte: rows per code
	prints  []uint8  // Plain: the Print of each text
	endings *endings // Plain: nil until a text has one
	heap    heap     // Plain: what the u32 references of data point to
	store   setStore // Sets: the codes, whose numbers for each row are in data
	post    postings
	sets    *Dict // Sets of an Alias: the entries by code

	sketch sketch
}

// New returns an empty chunk. dict is needed for TEXT and SET and may be nil else. It is shared by all
// chunks of an attribute or property.
func New(a *slab.Arena, t schema.Type, dict *Dict) *Chunk {
	if !t.Storable() {
		panic("column: no chunk of type " + t.String())
	}
	if dict == nil && (t.Kind == schema.KindText || t.Kind == schema.KindSet) {
		panic("column: a chunk of " + t.String() + " needs a dictionary")
	}
	return &Chunk{alloc: a, typ: t, dict: dict, born: a.Epoch()}
}

// NewIndexed returns an empty SET chunk that keeps, per value, the rows that hold it. It may hold at most
// schema.ChunkRows rows.
func NewIndexed(a *slab.Arena, dict *Dict) *Chunk {
	c := New(a, schema.Type{Kind: schema.KindSet}, dict)
	c.index = true
	return c
}

// Type returns the type of the values.
func (c *Chunk) Type() schema.Type { return c.typ }

// Enc returns how the values are stored.
func (c *Chunk) Enc() Encoding { return c.enc }

// Len returns the number of rows.
func (c *Chunk) Len() int { return c.n }

// Width returns the bytes of a raw value: 1, 2, 4 or 8 for Narrow, Codes, Floats and Scaled, 0 else.
func (c *Chunk) Width() int {
	if c.enc == Narrow || c.enc == Codes || c.enc == Floats || c.enc == Scaled {
		return int(c.width)
	}
	return 0
}

// Base returns what is to be added to a raw value of Narrow (in Units), and for Const of an integer kind
// the value itself (a TIMESTAMP in ms, a TEXT its code, a BOOL 0 or 1).
func (c *Chunk) Base() int64 { return c.base }

// Unit returns 1000 for a TIMESTAMP that is stored in seconds: value = (Base + raw) * Unit + MS. It is 1
// for everything else, Const included.
func (c *Chunk) Unit() int64 {
	if c.secs {
		return 1000
	}
	return 1
}

// NullCount returns the number of null rows.
func (c *Chunk) NullCount() int { return c.nulls }

// Null says whether row i is null.
func (c *Chunk) Null(i int) bool {
	if c.valid == nil {
		return c.enc == AllNull
	}
	return c.valid[i>>6]>>(i&63)&1 == 0
}

// eachValid calls f with each row that is not null, until f returns false.
func (c *Chunk) eachValid(f func(row int) bool) {
	if c.enc == AllNull {
		return
	}
	for w := range (c.n + 63) / 64 {
		for word := c.validWord(w); word != 0; word &= word - 1 {
			if !f(w<<6 + bits.TrailingZeros64(word)) {
				return
			}
		}
	}
}

var noBits [schema.ChunkRows / 64]uint64

// Valid returns the bits of the rows that are not null, or nil if no row is null. Bits from Len on are 0.
// The slice is read only.
func (c *Chunk) Valid() []uint64 {
	if c.enc == AllNull && c.n > 0 {
		words := (c.n + 63) / 64
		if words <= len(noBits) {
			return noBits[:words]
		}
		return make([]uint64, words)
	}
	return c.valid[:min(len(c.valid), (c.n+63)/64)]
}

// MinMax returns bounds of the values that are not null: exact after an encoding, possibly too wide after
// overwriting, never too narrow. Codes give their code range, a TIMESTAMP milliseconds. ok is false if
// there is no value, or the kind has no such bounds (FLOAT, SET, plain TEXT).
func (c *Chunk) MinMax() (lo, hi int64, ok bool) {
	if !c.zone || c.enc == Plain || c.enc == Sets || c.typ.Kind == schema.KindFloat {
		return 0, 0, false
	}
	return c.min, c.max, true
}

// FloatMinMax returns bounds of a FLOAT chunk's values as MinMax does.
func (c *Chunk) FloatMinMax() (lo, hi float64, ok bool) {
	if !c.zone || c.typ.Kind != schema.KindFloat {
		return 0, 0, false
	}
	return c.fmin, c.fmax, true
}

// Dict returns the dictionary of a TEXT or SET chunk.
func (c *Chunk) Dict() *Dict { return c.dict }

// Histogram returns, for Codes of one byte and at least 16,384 rows, the number of rows per code; nil
// else. Null rows are not counted.
func (c *Chunk) Histogram() []uint32 { return c.hist }

// Writable returns the chunk that may be changed: c itself, or a copy if a pin can see c. The caller puts
// the result in c's place; c's memory is freed when the pins are gone.
func (c *Chunk) Writable() *Chunk {
	if !c.alloc.Shared(c.born) {
		return c
	}
	freed := *c // pins hold c itself: its header must stay
	freed.heap = heap{}
	d := freed.Clone()
	d.heap = c.heap.handOver(c.alloc)
	freed.Free()
	return d
}

// Clone returns a deep copy with memory of its own; the dictionary is shared.
func (c *Chunk) Clone() *Chunk {
	d := *c
	d.born = c.alloc.Epoch()
	d.valid = slab.Clone(c.alloc, c.valid)
	d.data = slab.Clone(c.alloc, c.data)
	d.ms = slab.Clone(c.alloc, c.ms)
	d.hist = slab.Clone(c.alloc, c.hist)
	d.prints = slab.Clone(c.alloc, c.prints)
	d.endings = c.endings.clone(c.alloc)
	d.heap = c.heap.clone(c.alloc)
	d.store = c.store.clone(c.alloc)
	d.post = c.post.clone(c.alloc)
	d.sketch = c.sketch.clone(c.alloc)
	d.detachArray()
	return &d
}

// Free gives the chunk's memory back; the chunk is empty then and may be written again.
func (c *Chunk) Free() {
	a := c.alloc
	slab.Release(a, c.valid)
	slab.Release(a, c.data)
	slab.Release(a, c.ms)
	slab.Release(a, c.hist)
	slab.Release(a, c.prints)
	c.endings.free(a)
	c.heap.free(a)
	c.store.free(a)
	c.post.free(a)
	c.sketch.free(a)
	*c = Chunk{alloc: a, dict: c.dict, typ: c.typ, index: c.index, born: a.Epoch()}
}

// Bytes returns the memory that the chunk's buffers take, without the dictionary.
func (c *Chunk) Bytes() int64 {
	n := cap(c.valid)*8 + cap(c.data) + cap(c.ms)*2 + cap(c.hist)*4 + cap(c.prints) + c.sketch.bytes()
	return int64(n) + c.heap.bytes() + c.endings.bytes() + c.store.bytes() + c.post.bytes()
}

// extend makes the chunk n rows long, the new rows null.
func (c *Chunk) extend(n int) {
	if n <= c.n {
		return
	}
	if c.enc != AllNull {
		if c.valid == nil {
			c.makeValid(n)
		} else {
			c.valid = growTo(c.alloc, c.valid, (n+63)/64)
		}
		c.reserve(n)
	}
	c.nulls += n - c.n
	c.n = n
	c.syncBuffers()
}

// ExtendNull makes the chunk n rows long if it is shorter; the new rows are null.
func (c *Chunk) ExtendNull(n int) { c.extend(n) }

// AppendNull adds a null row.
func (c *Chunk) AppendNull() { c.extend(c.n + 1) }

// SetNull makes row i null; i may be at or beyond Len.
func (c *Chunk) SetNull(i int) {
	if i >= c.n {
		c.extend(i + 1)
		return
	}
	if c.Null(i) {
		return
	}
	c.dropCell(i)
	if c.valid == nil {
		c.makeValid(c.n)
	}
	c.valid[i>>6] &^= 1 << (i & 63)
	c.nulls++
	c.syncBuffers()
}

// makeValid makes the null bits of a chunk that had none: all rows so far are valid.
func (c *Chunk) makeValid(n int) {
	v := growTo[uint64](c.alloc, nil, (n+63)/64)
	for w := range c.n / 64 {
		v[w] = ^uint64(0)
	}
	if k := c.n & 63; k != 0 {
		v[c.n/64] = 1<<k - 1
	}
	c.valid = v
}

// place makes row i exist and valid, and says whether it was valid before. Buffers of the encoding have
// room for it then.
func (c *Chunk) place(i int) (had bool) {
	if i >= c.n {
		c.append(i)
		return false
	}
	if c.valid == nil {
		return c.enc != AllNull
	}
	had = c.valid[i>>6]>>(i&63)&1 != 0
	if !had {
		c.valid[i>>6] |= 1 << (i & 63)
		c.unnull()
	}
	return had
}

func (c *Chunk) append(i int) {
	c.extend(i)
	c.reserve(i + 1)
	if c.valid != nil {
		c.valid = growTo(c.alloc, c.valid, i>>6+1)
		c.valid[i>>6] |= 1 << (i & 63)
	}
	c.n = i + 1
	c.syncBuffers()
}

// unnull counts a null less, and drops the null bits with the last.
func (c *Chunk) unnull() {
	if c.nulls--; c.nulls == 0 {
		slab.Release(c.alloc, c.valid)
		c.valid = nil
	}
	c.syncBuffers()
}

// reserve makes room for n values in the encoding's buffers; it does not change Len.
func (c *Chunk) reserve(n int) {
	need := n * int(c.width)
	switch c.enc {
	case AllNull, Const:
		return
	case Bits:
		need = (n + 63) / 64 * 8
	}
	if need > len(c.data) {
		c.data = whole(growTo(c.alloc, c.data, need))
		c.syncBuffers()
	}
	if c.ms != nil && n > len(c.ms) {
		c.ms = whole(growTo(c.alloc, c.ms, n))
	}
	if c.prints != nil && n > len(c.prints) {
		c.prints = whole(growTo(c.alloc, c.prints, n))
	}
	if e := c.endings; e != nil && n > len(e.codes) {
		e.codes = whole(growTo(c.alloc, e.codes, n))
	}
}

// whole returns s with all its capacity, which is zero beyond what was written.
func whole[T slab.Number](s []T) []T { return s[:cap(s)] }

// growTo returns s with at least n elements; what is new is zero.
func growTo[T slab.Number](a *slab.Arena, s []T, n int) []T {
	if n <= len(s) {
		return s
	}
	if n > cap(s) {
		t := slab.Make[T](a, grownCap(n))[:n]
		copy(t, s)
		slab.Release(a, s)
		return t
	}
	// Memory beyond len was zero when it was made and has not been written since: buffers never shrink.
	return s[:n]
}

// grownCap returns the capacity of a buffer that must hold n elements: the next of two steps to a doubling, and of four for
// the second half of a chunk. A buffer of a full chunk therefore has no spare room, however it grew.
func grownCap(n int) int {
	step := 1 << max(bits.Len(uint(n-1))-2, 0)
	if n > schema.ChunkRows/2 {
		step /= 2
	}
	return (n + step - 1) &^ (step - 1)
}

// dropCell clears the raw bits of row i, which is about to become null, and what refers to them.
func (c *Chunk) dropCell(i int) {
	switch c.enc {
	case Bits:
		c.data[i>>3] &^= 1 << (i & 7)
	case Narrow, Codes, Scaled:
		if c.hist != nil {
			c.hist[c.data[i]]--
		}
		c.putRaw(i, 0)
		if c.ms != nil {
			c.ms[i] = 0
		}
	case Floats:
		c.f64()[i] = 0
	case Plain:
		if c.heap.dirty() { // a base at its quota gets no write that would do this
			c.compactTexts(-1)
		}
		c.dropText(i)
	case Sets:
		c.dropSet(i)
	}
}

// AppendFrom adds row i of src, a chunk of the same type and dictionary.
func (c *Chunk) AppendFrom(src *Chunk, i int) {
	n := c.n
	if src.Null(i) {
		c.AppendNull()
		return
	}
	switch c.typ.Kind {
	case schema.KindFloat:
		c.SetFloat(n, src.Float(i))
	case schema.KindText:
		if src.enc != Plain && c.enc != Plain {
			c.SetTextCode(n, src.Code(i))
		} else {
			var buf TextBuffer
			c.SetText(n, src.TextIn(&buf, i))
		}
	case schema.KindSet:
		c.SetCodes(n, src.AppendSet(nil, i))
	default:
		c.SetInt(n, src.Int(i))
	}
}
