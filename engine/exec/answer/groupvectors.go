package answer

import (
	"context"
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/gather"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// groupVectors evaluates expressions for a stride of groups at once. It gives up where a total is not kept as a word, 64 bits may
// not suffice, or a group may be an error. Its caller then goes group by group.
type groupVectors struct {
	ctx     context.Context
	table   *aggregate.Table
	scratch vector.Scratch
	column  aggregate.Column
	inputs  []*vector.Vector
	texts   [][]byte
	ids     []int64
}

// fewGroups is the number of groups up to which compiling for vectors costs more than it saves.
const fewGroups = 16

// compile returns the vector path of an expression of groups, or nil.
func (g *groupVectors) compile(x plan.Expr, env scalar.Env) *vector.Expr {
	if g.table.Len() <= fewGroups {
		return nil
	}
	needsRow := false // package vector does not know statistics
	plan.Walk(x, func(x plan.Expr) {
		_, isStatistic := x.(*plan.Statistic)
		needsRow = needsRow || isStatistic
	})
	if needsRow {
		return nil
	}
	return vector.Compile(x, env)
}

// filter keeps the slots that satisfy a condition; false if it gives up.
func (g *groupVectors) filter(condition *vector.Expr, slots []int32) ([]int32, bool) {
	defer g.scratch.Release(g.scratch.Mark())
	if !g.readInputs(condition, slots) {
		return nil, false
	}
	passed := g.scratch.Words(len(slots))
	if !condition.Test(g.ctx, &g.scratch, g.inputs, len(slots), g.allRows(len(slots)), true, passed) {
		return nil, false
	}
	kept := slots[:0]
	for i := range scan.RowsOf(passed) {
		kept = append(kept, slots[i])
	}
	return kept, true
}

// succeeds says whether the cells of some slots are sure to be no errors.
func (g *groupVectors) succeeds(c *groupColumn, slots []int32) bool {
	if c.typ.Kind != schema.KindText {
		return g.words(c, slots) != nil
	}
	defer g.scratch.Release(g.scratch.Mark())
	return g.evaluate(c.vector, slots) != nil
}

// words returns the cells of a stride of slots as words, until the next call; nil if they cannot be had so. Those of a FLOAT are its
// bits.
func (g *groupVectors) words(c *groupColumn, slots []int32) *aggregate.Column {
	out, ok := &g.column, false
	switch kind := c.typ.Kind; {
	case kind == schema.KindNull || kind == schema.KindText || kind == schema.KindSet:
	case c.term >= 0:
		ok = g.table.ValueWords(c.term, slots, out)
	case c.total >= 0:
		ok = g.table.ResultWords(c.total, slots, out)
	case c.ranks != nil:
		out.Words, out.Nulls = out.Words[:0], out.Nulls[:0]
		for _, slot := range slots {
			out.Words = append(out.Words, c.ranks[slot])
		}
		ok = true
	default:
		ok = g.computeWords(c, slots, out)
	}
	if !ok {
		return nil
	}
	return out
}

// textsOf returns the values of a term of TEXT, with nil for null, until the next call.
func (g *groupVectors) textsOf(term int, slots []int32) [][]byte {
	g.texts = slices.Grow(g.texts[:0], len(slots))[:len(slots)]
	g.table.ValueTexts(term, slots, g.texts)
	return g.texts
}

// addTexts is groupColumn.add for an expression of TEXT; false if it gives up.
func (g *groupVectors) addTexts(b *gather.Batch, k int, c *groupColumn, slots []int32) (taken int, ok bool) {
	defer g.scratch.Release(g.scratch.Mark())
	v := g.evaluate(c.vector, slots)
	if v == nil {
		return 0, false
	}
	var buf column.TextBuffer
	return b.Texts(k, len(slots), func(row int) ([]byte, bool) {
		if v.Null(row) {
			return nil, false
		}
		return v.Text(row, &buf), true
	}), true
}

// computeWords sets out to the cells of an expression; false if it gives up.
func (g *groupVectors) computeWords(c *groupColumn, slots []int32, out *aggregate.Column) bool {
	s := &g.scratch
	defer s.Release(s.Mark())
	v := g.evaluate(c.vector, slots)
	if v != nil && v.Den != nil {
		v = s.Round(v, int(ScaleOf(c.typ)))
	}
	if v == nil {
		return false
	}
	out.Words, out.Nulls = append(out.Words[:0], s.Ints(v)...), out.Nulls[:0]
	for i := 0; i < len(slots) && v.Valid != nil; i++ {
		if v.Null(i) {
			out.Nulls = append(out.Nulls, uint32(i))
		}
	}
	return true
}

// evaluate returns the values of an expression on the scratch's stack; nil if it gives up.
func (g *groupVectors) evaluate(e *vector.Expr, slots []int32) *vector.Vector {
	if !g.readInputs(e, slots) {
		return nil
	}
	return e.Eval(g.ctx, &g.scratch, g.inputs, len(slots), g.allRows(len(slots)))
}

func (g *groupVectors) allRows(n int) []uint64 {
	rows := g.scratch.Words(n)
	kernel.Fill(rows, n)
	return rows
}

// readInputs sets inputs to those of an expression, which may be nil; false if one has no vector.
func (g *groupVectors) readInputs(e *vector.Expr, slots []int32) bool {
	if e == nil || len(slots) == 0 {
		return false
	}
	g.inputs = g.inputs[:0]
	for _, x := range e.Inputs {
		v := g.input(x, slots)
		if v == nil {
			return false
		}
		g.inputs = append(g.inputs, v)
	}
	return true
}

func (g *groupVectors) input(x plan.Expr, slots []int32) *vector.Vector {
	t := x.Type()
	switch x := x.(type) {
	case *plan.GroupRef:
		switch {
		case t.Kind == schema.KindText:
			return g.ofTexts(x.Index, slots)
		case t.Kind != schema.KindNull && !t.Quotient && g.table.ValueWords(x.Index, slots, &g.column):
			return g.ofColumn(t.Kind, t.Scale)
		}
	case *plan.TotalRef:
		if g.table.ResultWords(x.Index, slots, &g.column) {
			return g.ofColumn(t.Kind, g.column.Scale)
		}
	}
	return nil
}

// ofColumn returns a copy of the column at hand as a vector.
func (g *groupVectors) ofColumn(kind schema.Kind, scale uint8) *vector.Vector {
	s, c := &g.scratch, &g.column
	n := len(c.Words)
	var valid []uint64
	if len(c.Nulls) > 0 {
		valid = g.allRows(n)
		for _, i := range c.Nulls {
			valid[i>>6] &^= 1 << (i & 63)
		}
	}
	if kind == schema.KindBool {
		bits := s.Words(n)
		clear(bits)
		for i, w := range c.Words {
			bits[i>>6] |= uint64(w&1) << (i & 63)
		}
		return s.OfBits(n, bits, valid)
	}
	if len(c.Dens) > 0 {
		nums := append(vector.Buffer[int64](s, n)[:0], c.Words...)
		dens := append(vector.Buffer[int64](s, n)[:0], c.Dens...)
		return s.OfFractions(exact.Fractions{Nums: nums, Dens: dens, Scale: scale, Wide: c.Wide}, valid)
	}
	v := g.ofInts(kind, c.Words, valid)
	v.Scale = scale
	return v
}

func (g *groupVectors) ofInts(kind schema.Kind, words []int64, valid []uint64) *vector.Vector {
	values := vector.Buffer[int64](&g.scratch, len(words))
	copy(values, words)
	lo, hi := kernel.Bounds(words)
	return g.scratch.OfInts(kind, values, valid, lo, hi)
}

// ofTexts returns a term of TEXT as a vector. The code of a group is its place in the stride.
func (g *groupVectors) ofTexts(term int, slots []int32) *vector.Vector {
	codes, valid := vector.Buffer[int64](&g.scratch, len(slots)), g.allRows(len(slots))
	for i, slot := range slots {
		codes[i] = int64(i)
		if _, ok := g.table.ValueText(term, slot); !ok {
			valid[i>>6] &^= 1 << (i & 63)
		}
	}
	v := g.scratch.OfInts(schema.KindText, codes, valid, 0, int64(len(slots)-1))
	v.Dict = &termTexts{g.table, term, slots}
	return v
}

// termTexts is the dictionary of ofTexts.
type termTexts struct {
	table *aggregate.Table
	term  int
	slots []int32
}

func (d *termTexts) Len() int      { return len(d.slots) }
func (d *termTexts) Lasting() bool { return false }

func (d *termTexts) Text(code int, _ *column.TextBuffer) []byte {
	text, _ := d.table.ValueText(d.term, d.slots[code])
	return text
}
