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

// textFunction compiles x as a textFunction. It returns nil if x is a bare column, or reads anything except one stored TEXT.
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
	e := vector.Compile(x, c.Env())
	if e != nil && len(e.Inputs) == 1 && plan.SameColumn(e.Inputs[0], col) {
		f.expr = e
	}
	return f, nil
}

// internFunction interns the results of the term's textFunction.
func (t *term) internFunction(g *grouper, s *eval.Source, rows selection, ordinals []int32) error {
	input, err := t.function.input.Read(g.w, s, rows.mask)
	if err != nil {
		return err
	}
	if input == nil || input.Kind != schema.KindText || !input.Dict.Lasting() {
		return t.evaluate(g, s, rows, ordinals)
	}
	rows, null := g.splitNulls(s.Len(), rows, input.Valid)

	// All null inputs have the same result, so one of them is evaluated.
	for first := range scan.RowsOf(null) {
		if err := t.evaluateListed(g, s, []uint32{uint32(first)}, ordinals); err != nil {
			return err
		}
		fill(ordinals, null, ordinals[first])
		break
	}
	return t.inputs.intern(g, ordinals, input, rows.list, func(firstRows []uint32) error {
		return t.compute(g, s, input, firstRows, ordinals)
	})
}

// compute evaluates the function for rows with non-null inputs, and interns the results.
func (t *term) compute(g *grouper, s *eval.Source, input *vector.Vector, rows []uint32, ordinals []int32) error {
	defer g.w.Release(g.w.Mark())
	results := t.function.evaluate(g, input, rows)
	if results == nil {
		return t.evaluateListed(g, s, rows, ordinals)
	}
	return t.internResults(g, results, rows, ordinals)
}

// internResults interns results, whose element i belongs to rows[i].
func (t *term) internResults(g *grouper, results *vector.Vector, rows []uint32, ordinals []int32) error {
	n := len(rows)
	all := g.w.Words(n)
	kernel.Fill(all, n)
	found := scan.Sized(&g.results, n)
	places := kernel.AppendRowsFrom(vector.Buffer[uint32](&g.w.Scratch, n+64)[:0], all, 0)
	if err := t.internVector(g, results, selection{all, places}, found); err != nil {
		return err
	}
	for i, row := range rows {
		ordinals[row] = found[i]
	}
	return nil
}

// precompute fills the cache for codes that are known to occur. Decoding texts in ascending code order is several times
// faster.
func (t *term) precompute(g *grouper, texts vector.Dictionary, codes []uint32) error {
	var ordinals [len(batchRows)]int32
	for subset := range slices.Chunk(codes, len(batchRows)) {
		if err := g.ctx.Err(); err != nil {
			return err
		}
		mark := g.w.Mark()
		input := g.w.OfCodes(texts, subset)
		err := t.inputs.intern(g, ordinals[:], input, batchRows[:len(subset)], func(rows []uint32) error {
			results := t.function.evaluate(g, input, rows)
			if results == nil {
				return cmp.Or(g.ctx.Err(), errAbandoned)
			}
			return t.internResults(g, results, rows, ordinals[:])
		})
		g.w.Release(mark)
		if err != nil || g.cached > g.cacheBudget() { // the cache would be forgotten
			return err
		}
	}
	return nil
}

// evaluate returns the results for the given rows of the input, none of which is null, in their order, or nil if they have no vector.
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
func (t *term) evaluateListed(g *grouper, s *eval.Source, rows []uint32, ordinals []int32) error {
	mask := g.w.Words(s.Len())
	clear(mask)
	for _, row := range rows {
		mask[row>>6] |= 1 << (row & 63)
	}
	return t.evaluate(g, s, selection{mask, rows}, ordinals)
}
