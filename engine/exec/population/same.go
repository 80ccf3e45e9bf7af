package population

import (
	"context"
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// same finds of each contact how many contacts with an equal value satisfy a condition, or whether any does, none
// or all. Only contacts that decide are counted by their value: those that satisfy it, or, for all, those that do
// not.
func (r *run) same(x *plan.Same) (int64, error) {
	g, err := r.newSame(x)
	if err != nil {
		return 0, err
	}
	if err := g.findSingles(); err != nil {
		return 0, err
	}
	if err := g.fillAll(); err != nil {
		return 0, err
	}
	g.countTable.seal()
	out := make([]eval.Relative, len(r.views))
	err = r.each(func(ctx context.Context, i int) (err error) {
		out[i], err = g.answer(ctx, i)
		return err
	})
	return r.know(out), err
}

// same is one plan.Same.
type same struct {
	*run
	of         *plan.Same
	kind       schema.Kind
	countTable countTable
	chunks     [][]sameChunk // by shard
}

// sameChunk is the rows of one chunk.
type sameChunk struct {
	valued   []uint64 // the live ones that have a value
	deciding []uint64 // those of them that are counted
	singles  []uint64 // some of valued whose value no other contact has, and which stay out of the count table; may be nil
}

// newSame finds the contacts that decide.
func (r *run) newSame(x *plan.Same) (*same, error) {
	g := &same{run: r, of: x, kind: x.Attr.T.Kind}
	switch g.kind {
	case schema.KindText:
		g.countTable.texts = true
	case schema.KindSet, schema.KindNull:
		return nil, diag.New(diag.Internal, diag.Span{}, "OF SAME was asked of a %v", x.Attr.T)
	}
	g.countTable.take = r.take
	g.chunks = make([][]sameChunk, len(r.views))
	return g, r.announce(r.each(g.findDeciding))
}

// values is the values of the attribute in one chunk.
type values struct {
	kind schema.Kind
	ids  *storage.IDs  // of the id, else nil
	col  *column.Chunk // nil: all null
}

func (g *same) values(v *storage.View, k int) values {
	x := values{kind: g.kind}
	if g.of.Attr.ID == schema.AttrIDOf {
		x.ids = v.IDColumn(k)
	} else if x.col = v.Column(g.of.Attr.ID, k); x.col != nil && x.col.Enc() == column.AllNull {
		x.col = nil
	}
	return x
}

// known clears the rows of a chunk that have no value.
func (x *values) known(rows []uint64) {
	switch {
	case x.ids != nil:
	case x.col == nil:
		clear(rows)
	default:
		have := kernel.Words(x.col.Len())
		kernel.Trim(rows[:have], x.col.Len())
		clear(rows[have:])
		if valid := x.col.Valid(); valid != nil {
			kernel.And(rows[:have], valid[:have])
		}
	}
}

// read sets a batch to the values of the first of some rows, which have one: as many as fit, and one at least.
func (x *values) read(b *batch, rows []uint32) {
	rows = rows[:min(len(rows), together)]
	b.n, b.texts = len(rows), b.texts[:0]
	switch {
	case x.ids != nil:
		for i, row := range rows {
			b.texts = x.ids.Append(b.texts, int(row))
			b.ends[i+1] = int32(len(b.texts))
		}
	case x.kind == schema.KindText:
		var ends []int32
		b.texts, ends = x.col.AppendTexts(slices.Grow(b.texts, bytesAtOnce), b.ends[1:1], rows, bytesAtOnce)
		b.n = len(ends)
	case x.kind == schema.KindFloat:
		for i, row := range rows {
			b.words[i] = math.Float64bits(x.col.Float(int(row)) + 0) // −0 + 0 is 0
		}
	default:
		for i, row := range rows {
			b.words[i] = uint64(x.col.Int(int(row)))
		}
	}
}

// reader reads values that are no codes in batches. It is of one goroutine.
type reader struct {
	batch
	rows []uint32
}

// checkEvery is the number of batches between two looks at the context: about a millisecond.
const checkEvery = 128

// each calls f with each batch of the values of some rows of a chunk, and with the rows that they are of.
func (r *reader) each(ctx context.Context, x *values, rows []uint64, f func(b *batch, rows []uint32) error) error {
	r.rows = kernel.AppendRowsFrom(r.rows[:0], rows, 0)
	for n, left := 1, r.rows; len(left) > 0; n, left = n+1, left[r.n:] {
		x.read(&r.batch, left)
		err := f(&r.batch, left[:r.n])
		if err == nil && n%checkEvery == 0 {
			err = ctx.Err()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// coded says whether the values are codes of a dictionary.
func (x *values) coded() bool {
	return x.kind == schema.KindText && x.col != nil && x.col.Enc() != column.Plain
}

// fillAll counts the contacts of the base that decide.
func (g *same) fillAll() error {
	if err := g.each(g.fill); err != nil {
		return err
	}
	return g.joinCounts(&g.countTable)
}

// findDeciding sets the rows of the chunks of a shard.
func (g *same) findDeciding(ctx context.Context, i int) error {
	v := g.views[i]
	prog, err := eval.CompileWithRelatives(&plan.Query{
		Base: g.query.Base, Schema: g.query.Schema, Clock: g.query.Clock, Zone: g.query.Zone, Where: g.of.Cond,
		Items: []plan.Item{{X: g.of.Attr}}, Visible: 1, Limit: -1,
	}, g.schema, v, g.known[i])
	if err != nil {
		return err
	}
	w := prog.Worker()
	defer w.Close()
	g.chunks[i] = make([]sameChunk, v.Chunks())
	for k := range g.chunks[i] {
		c, x := &g.chunks[i][k], g.values(v, k)
		c.valued = slices.Clone(v.Live(k)[:kernel.Words(v.ChunkLen(k))])
		x.known(c.valued)
		c.deciding = make([]uint64, len(c.valued))
		if err := w.Bits(ctx, k, c.deciding); err != nil {
			return err
		}
		if g.of.Fn == plan.SameAll {
			kernel.NotOf(c.deciding, c.deciding, v.ChunkLen(k))
		}
		kernel.And(c.deciding, c.valued)
		const sets = 3 // of a sameChunk
		if err := g.take(sets * 8 * int64(len(c.valued))); err != nil {
			return err
		}
	}
	return nil
}

// fill counts the contacts of a shard that decide, but for the singles.
func (g *same) fill(ctx context.Context, i int) error {
	f := &filler{countTable: &g.countTable}
	var dict *column.Dict
	var codes []uint32 // rows of each code of dict
	var r reader
	for k, c := range g.chunks[i] {
		x, rows := g.values(g.views[i], k), c.shared(c.deciding)
		if !kernel.Any(rows) {
			continue
		}
		if x.coded() {
			dict = x.col.Dict()
			codes = longer(codes, dict.Len())
			for row := range scan.RowsOf(rows) {
				codes[x.col.Code(row)]++
			}
			continue
		}
		if err := r.each(ctx, &x, rows, f.addBatch); err != nil {
			return err
		}
	}
	for code, n := range codes {
		if n > 0 {
			if err := f.add(0, text.Bytes(dict.Text(uint32(code))), n); err != nil {
				return err
			}
		}
	}
	return f.flush()
}

// addBatch counts a row for each value.
func (f *filler) addBatch(b *batch, _ []uint32) error {
	for i := range b.n {
		if err := f.add(b.words[i], b.text(i), 1); err != nil {
			return err
		}
	}
	return nil
}

// longer returns s with n elements at least, new ones zero.
func longer[T any](s []T, n int) []T {
	if n <= len(s) {
		return s
	}
	return append(s, make([]T, n-len(s))...)
}

// answer finds what is true of each contact of a shard.
func (g *same) answer(ctx context.Context, i int) (eval.Relative, error) {
	v := g.views[i]
	a := answerer{same: g}
	out := eval.Relative{}
	if g.of.Fn == plan.SameCount {
		out.Codes = make([]scan.Codes, v.Chunks())
	} else {
		out.Bits = make([][]uint64, v.Chunks())
	}
	for k := range v.Chunks() {
		if err := ctx.Err(); err != nil {
			return out, err
		}
		x, c := g.values(v, k), &g.chunks[i][k]
		if !kernel.Any(c.valued) {
			continue
		}
		took := int64(8 * len(c.valued))
		var err error
		if g.of.Fn == plan.SameCount {
			out.Codes[k], err = a.counts(ctx, &x, c, v.ChunkLen(k))
			took = int64(len(out.Codes[k].U8) + 2*len(out.Codes[k].U16) + 4*len(out.Codes[k].U32))
		} else {
			out.Bits[k], err = a.bits(ctx, &x, c)
		}
		if err == nil {
			err = g.take(took)
		}
		if err != nil {
			return out, err
		}
	}
	return out, nil
}

// answerer looks up the values of one shard.
type answerer struct {
	*same
	reader   reader
	stack    scan.Stack
	found    [together]uint32
	n        []uint32 // scratch
	integers []int64  // of numbers

	dict    *column.Dict  // the shard's, once it was looked up
	counted *scan.CodeSet // its codes that have rows in the count table
	codes   []uint32      // how many
}

// lookUp finds the rows of each text of a dictionary. It goes through the dictionary or the count table, whichever has fewer.
func (a *answerer) lookUp(d *column.Dict) {
	if a.dict == d {
		return
	}
	a.dict = d
	a.codes = make([]uint32, d.Len())
	a.counted = scan.NewCodeSet(len(a.codes))
	if a.countTable.size() >= len(a.codes) || !a.lookUpCounts(d) {
		a.lookUpDict(d)
	}
	for code, n := range a.codes {
		if n > 0 {
			a.counted.Add(uint32(code))
		}
	}
}

// lookUpCounts looks the count table's texts up in a dictionary. It returns false if that may have missed some: a snapshot can
// still have rows with a text that the dictionary has forgotten since.
func (a *answerer) lookUpCounts(d *column.Dict) bool {
	for i := range a.countTable.stripes {
		s := &a.countTable.stripes[i]
		for k, n := range s.n {
			if code, ok := d.Code(s.at(uint32(k))); ok && int(code) < len(a.codes) {
				a.codes[code] = n
			}
		}
	}
	return !d.HasForgotten()
}

// lookUpDict looks a dictionary's texts up in the count table.
func (a *answerer) lookUpDict(d *column.Dict) {
	for b, from := &a.reader.batch, 0; from < len(a.codes); from += b.n {
		for b.n, b.texts = 0, b.texts[:0]; b.n < min(together, len(a.codes)-from) && len(b.texts) < bytesAtOnce; b.n++ {
			b.texts = append(b.texts, d.Text(uint32(from+b.n))...)
			b.ends[b.n+1] = int32(len(b.texts))
		}
		a.countTable.rowsOf(b, &a.found)
		copy(a.codes[from:], a.found[:b.n])
	}
}

// numbers returns the values of a count table of integers.
func (a *answerer) numbers() []int64 {
	if a.integers == nil {
		for i := range a.countTable.stripes {
			for _, word := range a.countTable.stripes[i].word {
				a.integers = append(a.integers, int64(word))
			}
		}
	}
	return a.integers
}

// bits returns the rows for which the answer is true.
func (a *answerer) bits(ctx context.Context, x *values, chunk *sameChunk) ([]uint64, error) {
	rows := chunk.valued
	defer a.stack.Release(a.stack.Mark())
	counted := a.stack.RowBits()[:len(rows)]
	var err error
	switch c := x.col; {
	case x.coded():
		a.lookUp(c.Dict())
		scan.Settle(counted, c.Len(), c, scan.TestCodes(&a.stack, counted, c, a.counted), false)
	case c != nil && c.Enc() == column.Narrow && c.Width() <= 2 && c.Unit() == 1 && a.countTable.size() <= c.Len():
		scan.Settle(counted, c.Len(), c, scan.TestTable(&a.stack, counted, c, a.numbers()), false)
	default:
		err = a.reader.each(ctx, x, chunk.shared(rows), func(b *batch, rows []uint32) error {
			a.countTable.rowsOf(b, &a.found)
			for i, row := range rows {
				counted[row>>6] |= uint64(min(a.found[i], 1)) << (row & 63)
			}
			return nil
		})
	}
	kernel.Or(counted, chunk.deciding) // singles count for themselves
	if a.of.Fn == plan.SameAny {
		kernel.And(rows, counted)
	} else {
		kernel.AndNot(rows, counted)
	}
	return rows, err
}

// counts returns the numbers of the rows of a chunk.
func (a *answerer) counts(ctx context.Context, x *values, chunk *sameChunk, n int) (scan.Codes, error) {
	rows := chunk.valued
	a.n = longer(a.n, kernel.Rows)
	clear(a.n)
	var err error
	if x.coded() {
		a.lookUp(x.col.Dict())
		for row := range scan.RowsOf(rows) {
			a.n[row] = a.codes[x.col.Code(row)] + 1
		}
	} else {
		err = a.reader.each(ctx, x, chunk.shared(rows), func(b *batch, rows []uint32) error {
			a.countTable.rowsOf(b, &a.found)
			for i, row := range rows {
				a.n[row] = a.found[i] + 1
			}
			return nil
		})
	}
	for row := range scan.RowsOf(chunk.singles) {
		a.n[row] = uint32(chunk.deciding[row>>6]>>(row&63)&1) + 1
	}
	most := slices.Max(a.n[:n])
	out := scan.Codes{Less: 1}
	switch {
	case most <= math.MaxUint8:
		out.U8 = narrowed[uint8](a.n[:n])
	case most <= math.MaxUint16:
		out.U16 = narrowed[uint16](a.n[:n])
	default:
		out.U32 = narrowed[uint32](a.n[:n])
	}
	return out, err
}

func narrowed[T unsigned](values []uint32) []T {
	out := make([]T, len(values))
	for i, v := range values {
		out[i] = T(v)
	}
	return out
}
