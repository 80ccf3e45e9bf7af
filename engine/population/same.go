package population

import (
	"context"
	"math"

	"github.com/musterdb/muster/engine/eval"
	"github.com/musterdb/muster/engine/scan"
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
	if err := g.fillAll(); err != nil {
		return 0, err
	}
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
	of    *plan.Same
	kind  schema.Kind
	tally tally
}

func (r *run) newSame(x *plan.Same) (*same, error) {
	g := &same{run: r, of: x, kind: x.Attr.T.Kind}
	switch g.kind {
	case schema.KindText:
		g.tally.texts = true
	case schema.KindSet, schema.KindNull:
		return nil, diag.New(diag.Internal, diag.Span{}, "OF SAME was asked of a %v", x.Attr.T)
	}
	g.tally.take = r.take
	return g, nil
}

// values is the values of the attribute in one chunk.
type values struct {
	kind schema.Kind
	ids  *storage.IDs  // of the id, else nil
	col  *column.Chunk // nil: all null
	buf  []byte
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

// at returns the value of a row that has one, as a word or as a text. The text of an id is a buffer's, until the
// next call.
func (x *values) at(row int) (word uint64, text []byte) {
	switch {
	case x.ids != nil:
		x.buf = x.ids.Append(x.buf[:0], row)
		return 0, x.buf
	case x.kind == schema.KindText:
		return 0, x.col.Text(row)
	case x.kind == schema.KindFloat:
		return math.Float64bits(x.col.Float(row) + 0), nil // −0 + 0 is 0
	}
	return uint64(x.col.Int(row)), nil
}

// coded says whether the values are codes of a dictionary.
func (x *values) coded() bool { return x.col != nil && x.col.Enc() == column.Codes }

// fillAll counts the contacts of the base that decide.
func (g *same) fillAll() error {
	if err := g.each(g.fill); err != nil {
		return err
	}
	return g.joinTally(&g.tally)
}

// fill counts the contacts of a shard that decide.
func (g *same) fill(ctx context.Context, i int) error {
	v := g.views[i]
	prog, err := eval.CompileKnowing(&plan.Query{
		Base: g.query.Base, Schema: g.query.Schema, Clock: g.query.Clock, Zone: g.query.Zone, Where: g.of.Cond,
		Items: []plan.Item{{X: g.of.Attr}}, Visible: 1, Limit: -1,
	}, g.schema, v, g.known[i])
	if err != nil {
		return err
	}
	w := prog.Worker()
	defer w.Close()
	f := &filler{tally: &g.tally}
	var dict *column.Dict
	var codes []uint32 // rows of each code of dict
	var rows []uint64
	for k := range v.Chunks() {
		if rows, err = g.decisive(ctx, w, v, k, rows); err != nil {
			return err
		}
		x := g.values(v, k)
		if x.known(rows); !kernel.Any(rows) {
			continue
		}
		if x.coded() {
			dict = x.col.Dict()
			codes = longer(codes, dict.Len())
			_ = eachBit(rows, func(row int) error {
				codes[x.col.Code(row)]++
				return nil
			})
			continue
		}
		if err := g.fillChunk(f, &x, rows); err != nil {
			return err
		}
	}
	for code, n := range codes {
		if n > 0 {
			if err := f.add(0, []byte(dict.Text(uint32(code))), n); err != nil {
				return err
			}
		}
	}
	return f.flush()
}

// fillChunk counts rows by values that are no codes.
func (g *same) fillChunk(f *filler, x *values, rows []uint64) error {
	return eachBit(rows, func(row int) error {
		word, text := x.at(row)
		if x.ids != nil {
			text = append([]byte(nil), text...)
		}
		return f.add(word, text, 1)
	})
}

// longer returns s with n elements at least, new ones zero.
func longer[T any](s []T, n int) []T {
	if n <= len(s) {
		return s
	}
	return append(s, make([]T, n-len(s))...)
}

// decisive sets the rows of a chunk that are counted.
func (g *same) decisive(ctx context.Context, w *eval.Worker, v *storage.View, k int, rows []uint64) ([]uint64, error) {
	rows = longer(rows, kernel.RowWords)[:kernel.Words(v.ChunkLen(k))]
	if err := w.Bits(ctx, k, rows); err != nil {
		return rows, err
	}
	if g.of.Fn == plan.SameAll {
		kernel.NotOf(rows, rows, v.ChunkLen(k))
		kernel.And(rows, v.Live(k)[:len(rows)])
	}
	return rows, nil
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
		x := g.values(v, k)
		n := v.ChunkLen(k)
		rows := make([]uint64, kernel.Words(n))
		copy(rows, v.Live(k))
		if x.known(rows); !kernel.Any(rows) {
			continue
		}
		took := int64(8 * len(rows))
		var err error
		if g.of.Fn == plan.SameCount {
			out.Codes[k], err = a.counts(ctx, &x, rows, n)
			took = int64(len(out.Codes[k].U8) + 2*len(out.Codes[k].U16) + 4*len(out.Codes[k].U32))
		} else {
			out.Bits[k], err = a.bits(ctx, &x, rows)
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
	dict  *column.Dict
	codes []uint32 // rows of each code of dict
	n     []uint32 // scratch
}

// checkEvery is the number of values looked up between two looks at the context: about a millisecond.
const checkEvery = 8192

// each calls f with the rows that have values, and how many contacts with an equal one were counted.
func (a *answerer) each(ctx context.Context, x *values, rows []uint64, f func(row int, n uint32)) error {
	if x.coded() {
		a.lookUp(x.col.Dict())
		return eachBit(rows, func(row int) error {
			f(row, a.codes[x.col.Code(row)])
			return nil
		})
	}
	return eachBit(rows, func(row int) error {
		f(row, a.tally.rows(x.at(row)))
		if row%checkEvery == 0 {
			return ctx.Err()
		}
		return nil
	})
}

// lookUp looks up all texts of a dictionary.
func (a *answerer) lookUp(d *column.Dict) {
	if a.dict == d {
		return
	}
	a.dict, a.codes = d, make([]uint32, d.Len())
	for code := range a.codes {
		a.codes[code] = a.tally.rows(0, []byte(d.Text(uint32(code))))
	}
}

// bits keeps the rows for which the answer is true.
func (a *answerer) bits(ctx context.Context, x *values, rows []uint64) ([]uint64, error) {
	some := a.of.Fn == plan.SameAny
	err := a.each(ctx, x, rows, func(row int, n uint32) {
		if (n > 0) != some {
			rows[row>>6] &^= 1 << (row & 63)
		}
	})
	return rows, err
}

// counts returns the numbers of the rows of a chunk.
func (a *answerer) counts(ctx context.Context, x *values, rows []uint64, n int) (scan.Codes, error) {
	a.n = longer(a.n, kernel.Rows)
	most := uint32(0)
	clear(a.n)
	err := a.each(ctx, x, rows, func(row int, n uint32) {
		a.n[row] = n + 1
		most = max(most, n+1)
	})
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
