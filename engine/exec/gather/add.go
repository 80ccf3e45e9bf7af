package gather

import (
	"math/bits"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/decimal128"

	"github.com/musterdb/muster/engine/internal/digits"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Column adds a stride of a stored column to column k: the cells of rows, in any order and at most
// Stride; nil stands for a column of nulls. It returns how many it took: fewer where the texts alone fill
// the batch.
func (b *Batch) Column(k int, c *column.Chunk, rows []uint32) int {
	to := &b.cols[k]
	if c == nil || c.Enc() == column.AllNull {
		to.addNulls(len(rows))
		return len(rows)
	}
	n := len(rows)
	switch to.typ.ID() {
	case arrow.STRING:
		n = to.addTexts(c, rows, b.textLimit(to))
	case arrow.LIST:
		n = to.addSets(c, rows, b.textLimit(to), &b.set)
	case arrow.BOOL:
		to.addBits(c, rows)
	case arrow.FLOAT64:
		to.addFloats(c, rows)
	case arrow.DATE32:
		to.addDays(loadRun(b.scratch(len(rows)), c, rows))
	case arrow.DECIMAL128:
		to.addDecimals(loadRun(b.scratch(len(rows)), c, rows))
	default:
		to.ints = grown(to.ints, n, to.was.rows)
		loadRun(to.ints[to.n:], c, rows)
	}
	to.noteNulls(c, rows[:n])
	return n
}

// IDs adds contact ids to column k: of rows of a column of INT, which are printed, or of plain TEXT, as
// storage.IDs has them. Rows need not ascend.
func (b *Batch) IDs(k int, ids *column.Chunk, rows []uint32) int {
	to := &b.cols[k]
	to.begin(len(rows))
	if ids.Type().Kind == schema.KindText {
		n := to.addTexts(ids, rows, b.textLimit(to))
		to.noteNulls(ids, rows[:n])
		return n
	}
	to.printIntegers(LoadInts(b.scratch(len(rows)), ids, rows))
	to.noteNulls(ids, rows)
	return len(rows)
}

// IntegerIDs is IDs of integers that are at hand.
func (b *Batch) IntegerIDs(k int, ids []int64) {
	to := &b.cols[k]
	to.begin(len(ids))
	to.printIntegers(ids)
	to.endStride(len(ids), nil)
}

// printIntegers adds texts of digits, and leaves it to the caller to count them.
func (c *cells) printIntegers(values []int64) {
	text := slices.Grow(c.text, 20*len(values)+len(digits.Room{}))
	ends := c.ends[:len(c.ends)+len(values)]
	digits.PutInts(text[:cap(text)], len(text), ends[len(c.ends):], values)
	c.text, c.ends = text[:ends[len(ends)-1]], ends
}

// addNulls adds n nulls.
func (c *cells) addNulls(n int) {
	switch c.typ.ID() {
	case arrow.NULL:
	case arrow.STRING, arrow.BINARY, arrow.LIST:
		c.begin(n)
		for range n {
			c.ends = append(c.ends, c.ends[len(c.ends)-1])
		}
		c.beginElems()
	case arrow.BOOL:
		c.growBits(n)
	case arrow.FLOAT64:
		c.floats = zeros(c.floats, n)
	case arrow.DATE32:
		c.days = zeros(c.days, n)
	case arrow.DECIMAL128:
		c.decimals = zeros(c.decimals, n)
	default:
		c.ints = zeros(c.ints, n)
	}
	c.growValid(c.n + n)
	c.n += n
	c.nulls += n
}

func zeros[T any](s []T, n int) []T {
	s = grown(s, n, 0)
	clear(s[len(s)-n:])
	return s
}

// noteNulls notes which of the cells just added are null. Their values are made zero: what stands in the
// place of a null is the column's base else.
func (c *cells) noteNulls(from *column.Chunk, rows []uint32) {
	valid := from.Valid()
	if valid == nil {
		c.allValid(len(rows))
		return
	}
	c.growValid(c.n + len(rows))
	if first, _, ok := run(rows); ok && c.n&7 == 0 {
		c.noteRun(valid, first, len(rows))
		return
	}
	end := c.n + len(rows)
	for _, none := range c.nullsAmong(valid, rows) {
		n := min(64, end-c.n)
		word := ^none & (1<<n - 1)
		c.valid[c.n>>3] |= byte(word << (c.n & 7))
		for at, rest := c.n>>3+1, word>>(8-c.n&7); rest != 0; at, rest = at+1, rest>>8 {
			c.valid[at] |= byte(rest)
		}
		c.nulls += bits.OnesCount64(none)
		for ; none != 0 && len(c.ends) == 0; none &= none - 1 {
			c.zero(c.n + bits.TrailingZeros64(none))
		}
		c.n += n
	}
}

// nullsAmong returns a bit for each of some rows that is null, until the next call.
func (c *cells) nullsAmong(valid []uint64, rows []uint32) []uint64 {
	c.picked = grown(c.picked[:0], kernel.Words(len(rows)), 0)
	kernel.In32(c.picked, rows, valid)
	kernel.NotOf(c.picked, c.picked, len(rows))
	return c.picked
}

// noteRun is noteNulls of n rows one after the other, from a cell whose bit begins a byte.
func (c *cells) noteRun(valid []uint64, first, n int) {
	at := c.n
	for i := 0; i < n; i += 64 {
		k, by := (first+i)>>6, (first+i)&63
		word := valid[k] >> by
		if k+1 < len(valid) {
			word |= valid[k+1] << (64 - by) // nothing if by is 0
		}
		none := ^word
		if n-i < 64 {
			none &= 1<<(n-i) - 1
		}
		for b := i; b < min(i+64, n); b += 8 {
			c.valid[(at+b)>>3] = byte(^none >> (b - i))
		}
		for ; none != 0; none &= none - 1 {
			c.nulls++
			c.zero(at + i + bits.TrailingZeros64(none))
		}
	}
	if n&7 != 0 {
		c.valid[(at+n)>>3] &= 1<<(n&7) - 1
	}
	c.n += n
}

// zero clears the value of a cell of a type of fixed width.
func (c *cells) zero(i int) {
	switch {
	case len(c.ints) > 0:
		c.ints[i] = 0
	case len(c.days) > 0:
		c.days[i] = 0
	case len(c.decimals) > 0:
		c.decimals[i] = decimal128.Num{}
	case len(c.floats) > 0:
		c.floats[i] = 0
	case len(c.bits) > 0:
		c.bits[i>>3] &^= 1 << (i & 7)
	}
}

func (c *cells) addDays(values []int64) {
	c.days = grown(c.days, len(values), c.was.rows)
	for i, v := range values {
		c.days[c.n+i] = int32(v)
	}
}

func (c *cells) addDecimals(values []int64) {
	c.decimals = grown(c.decimals, len(values), c.was.rows)
	out := c.decimals[c.n:]
	for i, v := range values {
		out[i] = decimal128.New(v>>63, uint64(v)) // FromI64 has a branch for each sign
	}
}

func (c *cells) addFloats(from *column.Chunk, rows []uint32) {
	c.floats = grown(c.floats, len(rows), c.was.rows)
	out := c.floats[c.n:][:len(rows)]
	if first, _, ok := run(rows); ok {
		from.ReadFloats(out, first)
		return
	}
	column.GatherFloats(out, from, rows)
}

// growBits adds n bits that are 0.
func (c *cells) growBits(n int) {
	if need := (c.n + n + 7) / 8; need > len(c.bits) {
		c.bits = zeros(c.bits, need-len(c.bits))
	}
}

func (c *cells) addBits(from *column.Chunk, rows []uint32) {
	c.growBits(len(rows))
	for i, row := range rows {
		if from.Int(int(row)) != 0 && !from.Null(int(row)) {
			c.bits[(c.n+i)>>3] |= 1 << ((c.n + i) & 7)
		}
	}
}
