package column

import (
	"math"
	"math/bits"

	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
	"github.com/musterdb/muster/storage/slab"
)

// flags of a chunk in an image.
const (
	flagValid = 1 << iota // null bits follow
	flagZone              // bounds follow
	flagSecs              // TIMESTAMP in seconds
	flagMS                // and its milliseconds follow
	flagBulk              // plain texts or sets are arrays; older images have them row by row
	flagAll   = 1<<iota - 1
)

// AppendImage appends a chunk to an image. Chunks with equal contents and encodings have equal bytes,
// whatever their garbage and spare room. Plain texts and sets are arrays, which are read several times as fast as single rows.
func (c *Chunk) AppendImage(e *section.Encoder) {
	c = c.imageForm()
	c.appendHead(e, c.hasBulkForm())
	c.appendValues(e)
}

func (c *Chunk) hasBulkForm() bool { return c.enc == Plain || c.enc == Sets }

// ImageBytes returns about the size of the chunk's image. Unlike Bytes, it does not depend on spare room.
func (c *Chunk) ImageBytes() int {
	bytes := c.n/8 + c.n*int(c.width) + int(c.heap.live) + bigEntry*(len(c.heap.big)-len(c.heap.gaps))
	for k := range c.store.groups {
		bytes += c.store.groups[k].len()
	}
	return bytes
}

// appendHead appends all that precedes the values.
func (c *Chunk) appendHead(e *section.Encoder, isBulk bool) {
	e.Byte(byte(c.enc))
	e.Byte(c.width)
	var flags byte
	for bit, on := range []bool{c.valid != nil, c.zone, c.secs, c.ms != nil, isBulk} {
		if on {
			flags |= 1 << bit
		}
	}
	e.Byte(flags)
	e.Uint(uint64(c.n))
	e.Fixed64(uint64(c.base))
	if c.zone && c.typ.Kind == schema.KindFloat {
		e.Fixed64(math.Float64bits(c.fmin))
		e.Fixed64(math.Float64bits(c.fmax))
	} else if c.zone {
		e.Fixed64(uint64(c.min))
		e.Fixed64(uint64(c.max))
	}
	if c.valid != nil {
		section.Array(e, c.valid[:(c.n+63)/64])
	}
}

// imageForm returns a copy of c as images have it. What had to be decoded for that is on the Go heap.
func (c *Chunk) imageForm() *Chunk {
	if c.packedInstants() {
		return c.inSeconds(memory.DefaultAllocator)
	}
	d := *c
	switch c.enc {
	case Scaled:
		values := make([]float64, c.n)
		c.expandFloats(values)
		d.enc, d.width, d.data = Floats, 8, bytesOf(values)
	case Sets:
		d.width = setsImageWidth
	}
	return &d
}

func (c *Chunk) appendValues(e *section.Encoder) {
	switch c.enc {
	case Bits:
		section.Array(e, c.Bits())
	case Narrow, Codes, Floats:
		section.Array(e, c.data[:c.n*int(c.width)])
		if c.ms != nil {
			section.Array(e, c.ms[:c.n])
		}
	case Plain:
		c.appendBulkTexts(e)
	case Sets:
		c.appendBulkSets(e)
	}
}

// ReadChunk reads a chunk of n rows that AppendImage wrote. A nil dictionary for TEXT asks for a chunk
// that is plain. It returns nil if the bytes are not right; the decoder knows why then, and memory made
// until then is given back.
func ReadChunk(d *section.Decoder, a *slab.Arena, t schema.Type, dict *Dict, n int) *Chunk {
	c := &Chunk{alloc: a, typ: t, dict: dict, index: t.Kind == schema.KindSet, born: a.Epoch()}
	c.enc, c.width = Encoding(d.Byte()), d.Byte()
	flags := d.Byte()
	if got := d.Uint(); got != uint64(n) {
		d.Fail("a column of %d rows in a chunk of %d", got, n)
	}
	c.n, c.base = n, int64(d.Fixed64())
	c.checkHead(d, flags)
	c.zone, c.secs = flags&flagZone != 0, flags&flagSecs != 0
	if c.zone {
		c.readZone(d)
	}
	if flags&flagValid != 0 {
		c.valid = section.Slice[uint64](d, a, (n+63)/64)
	}
	c.countNulls(d)
	c.readValues(d, flags)
	if d.Err() != nil {
		c.Free()
		return nil
	}
	if c.enc == Floats {
		c.scaleFloats()
	}
	c.packInstants()
	c.syncArray()
	return c
}

// checkHead refuses encodings that the type has not.
func (c *Chunk) checkHead(d *section.Decoder, flags byte) {
	ok := c.enc <= Const && c.width == 0
	switch c.typ.Kind {
	case schema.KindBool:
		ok = ok || c.enc == Bits && c.width == 0
	case schema.KindFloat:
		ok = ok || c.enc == Floats && c.width == 8
	case schema.KindText:
		ok = c.dict != nil && (ok || c.enc == Codes && (c.width == 1 || c.width == 2 || c.width == 4) && c.base == 0) || c.enc == Plain && c.width == 4
	case schema.KindSet:
		ok = c.enc == AllNull && c.width == 0 || c.enc == Sets && c.width == setsImageWidth
	default:
		ok = ok || c.enc == Narrow && (c.width == 1 || c.width == 2 || c.width == 4 || c.width == 8)
	}
	secs := c.enc == Narrow && c.typ.Kind == schema.KindTimestamp && c.width == 4
	if c.enc == Narrow && c.typ.Kind == schema.KindTimestamp && c.width < 4 ||
		secs != (flags&flagSecs != 0) || flags&flagMS != 0 && !secs || flags&^flagAll != 0 ||
		c.enc == AllNull && flags != 0 || flags&flagBulk != 0 && !c.hasBulkForm() {
		ok = false
	}
	if c.enc == Narrow && c.width == 8 && c.base != math.MinInt64 {
		ok = false
	}
	if !ok {
		d.Fail("a %v column of encoding %d, width %d, flags %#x", c.typ, c.enc, c.width, flags)
	}
}

func (c *Chunk) readZone(d *section.Decoder) {
	lo, hi := d.Fixed64(), d.Fixed64()
	if c.typ.Kind == schema.KindFloat {
		c.fmin, c.fmax = math.Float64frombits(lo), math.Float64frombits(hi)
	} else {
		c.min, c.max = int64(lo), int64(hi)
	}
}

// countNulls counts the null bits and refuses bits beyond the rows.
func (c *Chunk) countNulls(d *section.Decoder) {
	switch {
	case c.enc == AllNull:
		c.nulls = c.n
	case c.valid != nil && d.Err() == nil:
		if k := c.n & 63; k != 0 && c.valid[len(c.valid)-1]>>k != 0 {
			d.Fail("null bits beyond the last row")
		}
		c.nulls = c.n
		for _, w := range c.valid {
			c.nulls -= bits.OnesCount64(w)
		}
		if c.nulls == 0 {
			d.Fail("null bits without a null")
		}
	}
}

func (c *Chunk) readValues(d *section.Decoder, flags byte) {
	if d.Err() != nil {
		return
	}
	switch c.enc {
	case Bits:
		words := section.Slice[uint64](d, c.alloc, (c.n+63)/64)
		c.data = slab.Bytes(words)[:8*len(words)]
		c.checkBits(d, words)
	case Narrow, Codes, Floats:
		c.data = section.Slice[uint8](d, c.alloc, c.n*int(c.width))
		if flags&flagMS != 0 {
			c.ms = section.Slice[uint16](d, c.alloc, c.n)
		}
	case Plain:
		c.readTexts(d, flags&flagBulk != 0)
	case Sets:
		c.readSets(d, flags&flagBulk != 0)
	}
	c.checkValues(d)
	if d.Err() == nil && c.enc == Codes && c.width == 1 && c.n >= histogramRows {
		c.makeHistogram()
	}
}

func (c *Chunk) checkBits(d *section.Decoder, words []uint64) {
	for w := range words {
		if words[w]&^c.validWord(w) != 0 {
			d.Fail("a bit of a null row is set")
			return
		}
	}
}

// checkValues makes sure that every value lies within the bounds, that codes exist and that null cells
// are zero: readers rely on all three.
func (c *Chunk) checkValues(d *section.Decoder) {
	if d.Err() != nil || c.enc == AllNull || c.enc == Plain || c.enc == Sets {
		return
	}
	if !c.zone {
		d.Fail("a column of values without bounds")
		return
	}
	if c.nulls == c.n || !c.someSpeak(d) {
		for i := 0; i < c.n && d.Err() == nil; i++ {
			c.checkCell(d, i)
		}
	}
}

// someSpeak checks the cells that speak for all others, one of which has a value. It returns false if each has to be
// checked by itself.
func (c *Chunk) someSpeak(d *section.Decoder) bool {
	switch {
	case c.enc == Const:
		c.checkCell(d, c.anyOf(func(w int) uint64 { return c.validWord(w) }))
	case c.enc == Bits:
		words := c.Bits()
		c.checkCell(d, c.anyOf(func(w int) uint64 { return words[w] }))
		c.checkCell(d, c.anyOf(func(w int) uint64 { return c.validWord(w) &^ words[w] }))
	case c.enc == Floats:
		return c.floatsFit()
	case c.ms != nil:
		return c.secondsFit()
	default:
		return c.integersFit()
	}
	return true
}

// anyOf returns a row whose bit is set in some word, or 0.
func (c *Chunk) anyOf(word func(w int) uint64) int {
	for w := range (c.n + 63) / 64 {
		if b := word(w); b != 0 {
			return w<<6 + bits.TrailingZeros64(b)
		}
	}
	return 0
}

func (c *Chunk) checkCell(d *section.Decoder, i int) {
	if why := c.misfit(i); why != "" {
		d.Fail("row %d: %s", i, why)
	}
}

// integersFit says whether all cells are right, those that are null being 0. It may say no of some that are.
func (c *Chunk) integersFit() bool {
	const far = math.MaxInt64 / 2000
	lo, hi := c.min, c.max
	if c.secs {
		lo, hi = floorDiv(lo-1, 1000)+1, floorDiv(hi, 1000)
	}
	if lo > hi || hi < c.base || c.secs && c.base < -far || c.enc == Codes && hi >= int64(c.dict.Len()) {
		return false
	}
	first, last := uint64(max(lo, c.base)-c.base), uint64(hi-c.base)
	switch c.width {
	case 1:
		return rawsFit(c, c.U8(), first, last, kernel.Range8)
	case 2:
		return rawsFit(c, c.U16(), first, last, kernel.Range16)
	case 4:
		return rawsFit(c, c.U32(), first, last, kernel.Range32)
	}
	return rawsFit(c, c.U64(), first, last, kernel.Range64)
}

func rawsFit[T uint8 | uint16 | uint32 | uint64](c *Chunk, raws []T, first, last uint64, inRange func([]uint64, []T, T, T)) bool {
	last = min(last, uint64(^T(0)))
	words := (c.n + 63) / 64
	within, zero := make([]uint64, words), make([]uint64, words)
	inRange(within, raws, T(first), T(last))
	inRange(zero, raws, 0, 0)
	right := 0
	for w := range words {
		valid := c.validWord(w)
		right += bits.OnesCount64(within[w]&valid | zero[w]&^valid)
	}
	return first <= last && right == c.n
}

// floatsFit says whether all cells are right, those that are null being 0. It may say no of some that are.
func (c *Chunk) floatsFit() bool {
	if c.fmin > 0 || c.fmax < 0 {
		return c.valid == nil && allFit(c.f64()[:c.n], c.fmin, c.fmax)
	}
	if !allFit(c.f64()[:c.n], c.fmin, c.fmax) {
		return false
	}
	for i := 0; c.valid != nil && i < c.n; i++ {
		if c.Null(i) && c.raw(i) != 0 {
			return false
		}
	}
	return true
}

// secondsFit says of a TIMESTAMP with milliseconds whether all cells are right. It may say no of some that are.
func (c *Chunk) secondsFit() bool {
	const far = math.MaxInt64 / 2000
	if c.base < -far || c.base > far || c.min > c.max {
		return false
	}
	least, span, rest := uint64(c.min)-uint64(c.base*1000), uint64(c.max)-uint64(c.min), c.ms[:c.n]
	for i, s := range c.U32() {
		t := uint64(s)*1000 + uint64(rest[i])
		if c.Null(i) && t == 0 {
			continue
		}
		if c.Null(i) || t-least > span || rest[i] > 999 { // t-least wraps where t is less
			return false
		}
	}
	return true
}

func allFit(v []float64, lo, hi float64) bool {
	for _, x := range v {
		if !(x >= lo && x <= hi) || x == 0 && math.Signbit(x) {
			return false
		}
	}
	return true
}

func (c *Chunk) misfit(i int) string {
	if c.Null(i) {
		if c.width > 0 && c.raw(i) != 0 || c.ms != nil && c.ms[i] != 0 {
			return "a null that is not zero"
		}
		return ""
	}
	if c.typ.Kind == schema.KindFloat {
		if v := c.Float(i); !(v >= c.fmin && v <= c.fmax) || v == 0 && math.Signbit(v) {
			return "a FLOAT out of bounds"
		}
		return ""
	}
	v := c.Int(i)
	if v < c.min || v > c.max || c.ms != nil && c.ms[i] > 999 {
		return "a value out of bounds"
	}
	if c.typ.Kind == schema.KindText && (v < 0 || v >= int64(c.dict.Len())) {
		return "a code that the dictionary has not"
	}
	if c.typ.Kind == schema.KindBool && v&^1 != 0 {
		return "a BOOL that is neither true nor false"
	}
	if c.enc == Narrow && c.width < 8 && c.overflows(i) {
		return "a value beyond 64 bits"
	}
	return ""
}

// overflows says whether base + raw wraps.
func (c *Chunk) overflows(i int) bool {
	raw := int64(c.raw(i))
	if c.secs {
		return c.base > math.MaxInt64/1000-raw || c.base < math.MinInt64/1000-1
	}
	return c.base > math.MaxInt64-raw
}

// AppendImage appends a state of a dictionary to an image: its texts in the order of their codes. The writer
// may be adding more.
func (d *Dict) AppendImage(e *section.Encoder, m DictMark) {
	e.Bool(m.closed)
	e.Uint(uint64(m.rows))
	e.Uint(uint64(m.n))
	for code := range uint32(m.n) {
		e.Bytes(stringAsBytes(d.ImageText(m, code)))
	}
}

// ReadDict reads a dictionary that AppendImage wrote, or nil if the bytes are not right.
func ReadDict(r *section.Decoder, a *slab.Arena) *Dict {
	d := NewDict(a)
	d.closed = r.Bool()
	d.rows = r.Count(math.MaxInt32)
	for code := range r.Count(r.Left()) {
		text := r.Bytes(schema.MaxTextBytes)
		if r.Err() == nil && IsForgotten(text) {
			d.AddForgotten()
			continue
		}
		if r.Err() == nil && d.Add(text) != uint32(code) {
			r.Fail("a text occurs twice in a dictionary")
		}
		if r.Err() != nil {
			d.Free()
			return nil
		}
	}
	if r.Err() != nil {
		d.Free()
		return nil
	}
	d.Reclaim()
	return d
}
