package groupby

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// textFunction is a term that is computed from one stored TEXT, such as split_part(url, '?', 1). It is computed once for each code
// that the rows have, and never for the rest of the dictionary.
type textFunction struct {
	input *eval.Values
	expr  *vector.Expr // of that one input; nil if it has no vector path
}

// textFunction compiles an expression as one; nil if it looks at anything but one stored TEXT, or computes nothing.
func (c compiler) textFunction(x plan.Expr) (*textFunction, error) {
	col, ok := eval.OnlyColumn(x)
	if !ok || col == x || col.Type().Kind != schema.KindText {
		return nil, nil
	}
	if _, stored := c.Column(col); !stored {
		return nil, nil
	}
	input, err := c.Values(col)
	if input == nil || err != nil {
		return nil, err
	}
	f := &textFunction{input: input}
	if e := vector.Compile(x, c.Env()); e != nil && len(e.Inputs) == 1 && plan.SameColumn(e.Inputs[0], col) {
		f.expr = e
	}
	return f, nil
}

// byFunction numbers rows by the term's textFunction.
func (t *term) byFunction(g *grouper, s *eval.Source, rows selection, numbers []int32) error {
	input, err := t.function.input.Read(g.w, s, rows.mask)
	if err != nil {
		return err
	}
	if input == nil || input.Kind != schema.KindText || !input.Dict.Lasting() {
		return t.evaluate(g, s, rows, numbers)
	}
	rows, null := g.split(s.Len(), rows, input.Valid)
	for first := range scan.RowsOf(null) {
		if err := t.evaluateListed(g, s, []uint32{uint32(first)}, numbers); err != nil {
			return err
		}
		fill(numbers, null, numbers[first])
		break
	}
	return t.inputs.number(g, numbers, input, rows.list, func(firsts []uint32) error {
		return t.compute(g, s, input, firsts, numbers)
	})
}

// compute numbers some rows by the function of their inputs, none of which is null.
func (t *term) compute(g *grouper, s *eval.Source, input *vector.Vector, rows []uint32, numbers []int32) error {
	defer g.w.Release(g.w.Mark())
	results := t.function.evaluate(g, input, rows)
	if results == nil {
		return t.evaluateListed(g, s, rows, numbers)
	}
	return t.numberResults(g, results, rows, numbers)
}

// numberResults numbers some rows by their results, which are in their order.
func (t *term) numberResults(g *grouper, results *vector.Vector, rows []uint32, numbers []int32) error {
	n := len(rows)
	all := g.w.Words(n)
	kernel.Fill(all, n)
	found := scan.Sized(&g.results, n)
	places := kernel.AppendRowsFrom(vector.Buffer[uint32](&g.w.Scratch, n+64)[:0], all, 0)
	if err := t.byVector(g, results, selection{all, places}, found); err != nil {
		return err
	}
	for i, row := range rows {
		numbers[row] = found[i]
	}
	return nil
}

// computeAhead numbers the results for some codes that rows will have, so that these find them in the cache. In ascending order
// texts are decoded in a fraction of the time.
func (t *term) computeAhead(g *grouper, texts vector.Dictionary, codes []uint32) error {
	var numbers [len(places)]int32
	for some := range slices.Chunk(codes, len(places)) {
		if err := g.ctx.Err(); err != nil {
			return err
		}
		mark := g.w.Mark()
		input := g.w.OfCodes(texts, some)
		err := t.inputs.number(g, numbers[:], input, places[:len(some)], func(rows []uint32) error {
			results := t.function.evaluate(g, input, rows)
			if results == nil {
				return cmp.Or(g.ctx.Err(), errAbandoned)
			}
			return t.numberResults(g, results, rows, numbers[:])
		})
		g.w.Release(mark)
		if err != nil || g.cached > g.cacheBudget() { // the cache would be forgotten
			return err
		}
	}
	return nil
}

// evaluate returns the results for some rows of the input, none of which is null, in their order; nil if they have no vector.
func (f *textFunction) evaluate(g *grouper, input *vector.Vector, rows []uint32) *vector.Vector {
	if f.expr == nil {
		return nil
	}
	texts := g.w.TakeTexts(input, rows)
	if texts == nil {
		return nil
	}
	all := g.w.Words(len(rows))
	kernel.Fill(all, len(rows))
	return f.expr.Eval(g.ctx, &g.w.Scratch, []*vector.Vector{texts}, len(rows), all)
}

// evaluateListed is evaluate of a list of rows.
func (t *term) evaluateListed(g *grouper, s *eval.Source, rows []uint32, numbers []int32) error {
	mask := g.w.Words(s.Len())
	clear(mask)
	for _, row := range rows {
		mask[row>>6] |= 1 << (row & 63)
	}
	return t.evaluate(g, s, selection{mask, rows}, numbers)
}
