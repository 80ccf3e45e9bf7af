package eval

import (
	"math"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
)

// Known holds one shard's precomputed relatives: values that depend on other contacts, such as ranks and population
// averages. It is indexed like plan.Query.Relatives. While they are being computed it is a prefix, because each may refer to
// earlier ones.
type Known []Relative

// Relative is the value of a plan.Relative for the contacts of one shard, in one of three forms: one value for
// all, a bit for each row, or a code for each row.
type Relative struct {
	Value *scalar.Value // for a plan.Overall; may be null
	Bits  [][]uint64    // for a BOOL, by chunk: the true rows, or nil for none
	Codes []scan.Codes  // for an INT, by chunk
	Err   error         // in the place of all these, if it has failed
}

// Overall returns the values that are the same for all rows, as scalar.Env takes them.
func (k Known) Overall() []*scalar.Value {
	if len(k) == 0 {
		return nil
	}
	out := make([]*scalar.Value, len(k))
	for i := range k {
		out[i] = k[i].Value
	}
	return out
}

// Of returns relative i for a row. A relative that was not computed is an error, because null would look like a valid
// result.
func (k Known) Of(i, chunk, row int) (scalar.Value, error) {
	if i >= len(k) {
		return scalar.Value{}, scalar.NotKnown(i)
	}
	r := &k[i]
	switch {
	case r.Err != nil:
		return scalar.Value{}, r.Err
	case r.Value != nil:
		return *r.Value, nil
	case r.Codes != nil:
		return r.Codes[chunk].Of(row), nil
	}
	bits := r.Bits[chunk]
	return scalar.Bool(scalar.Truth(bits != nil && bits[row>>6]>>(row&63)&1 != 0)), nil
}

// Relative returns precomputed relative i for the contact.
func (r *Row) Relative(i int) (scalar.Value, error) { return r.w.prog.known.Of(i, r.chunk, r.row) }

var _ scalar.RelativeRow = (*Row)(nil)

// relative compiles a relative that is a condition.
func (c *compiler) relative(x *plan.RelRef, negated bool) (node, error) {
	if x.Index >= len(c.known) {
		return nil, scalar.NotKnown(x.Index)
	}
	r := &c.known[x.Index]
	if r.Value != nil || r.Bits == nil {
		return nil, nil
	}
	return &bitmapLeaf{bits: r.Bits, negated: negated}, nil
}

// overall reports whether relatives have one value for all rows.
func (c *compiler) overall(relatives []int) bool {
	for _, i := range relatives {
		if i >= len(c.known) || c.known[i].Value == nil {
			return false
		}
	}
	return true
}

func isRelative(x plan.Expr) bool {
	_, ok := x.(*plan.RelRef)
	return ok
}

// compareRelative compiles a comparison of an integer relative with a constant, or returns nil. The caller has applied any
// negation to op.
func (c *compiler) compareRelative(op plan.CmpOp, x plan.Expr, v scalar.Value) node {
	ref := x.(*plan.RelRef)
	if ref.Index >= len(c.known) || c.known[ref.Index].Codes == nil || !v.IsNumber() {
		return nil
	}
	return &codesLeaf{codes: c.known[ref.Index].Codes, span: scan.IntSpan(op, v.Num, 0), negated: op == plan.Ne}
}

// maxRelatives is the most values of a list that a relative is compared with one by one.
const maxRelatives = 16

// inRelative compiles IN on an integer relative. It returns nil for another type or a long list.
func (c *compiler) inRelative(x *plan.In, negated bool) node {
	op := plan.Eq
	whole := orOf
	if negated {
		op = plan.Ne
		whole = andOf
	}
	if len(x.Values) > maxRelatives {
		return nil
	}
	var terms []node
	for _, v := range x.Values {
		n := c.compareRelative(op, x.X, scalar.Of(v))
		if n == nil {
			return nil
		}
		terms = append(terms, n)
	}
	if negated && x.HasNull {
		return constNode(false)
	}
	return whole(terms)
}

// bitmapLeaf is a precomputed BOOL relative. It is never unknown.
type bitmapLeaf struct {
	bits    [][]uint64
	negated bool
}

func (l *bitmapLeaf) cost() int { return 1 }

func (l *bitmapLeaf) eval(w *Worker, s *Source, alive, out []uint64) error {
	return evalMasked(l, w, s, alive, out)
}

func (l *bitmapLeaf) evalUnmasked(_ *Worker, s *Source, _, out []uint64) error {
	bits := l.bits[s.chunk]
	switch {
	case bits == nil && l.negated:
		kernel.Fill(out, s.n)
	case bits == nil:
		clear(out)
	case l.negated:
		kernel.NotOf(out, bits, s.n)
	default:
		copy(out, bits)
	}
	return nil
}

// codesLeaf tests the codes of a relative for a range, or for lying outside of it if negated.
type codesLeaf struct {
	codes   []scan.Codes
	span    scan.Span
	negated bool
}

func (l *codesLeaf) cost() int { return 10 }

func (l *codesLeaf) eval(w *Worker, s *Source, alive, out []uint64) error {
	return evalMasked(l, w, s, alive, out)
}

func (l *codesLeaf) evalUnmasked(w *Worker, s *Source, _, out []uint64) error {
	c := &l.codes[s.chunk]
	if !l.negated {
		c.Within(out, l.span.Lo, l.span.Hi)
		return nil
	}
	defer w.Release(w.Mark())
	in := w.Words(s.n)
	c.Within(out, math.MinInt64, math.MaxInt64) // whatever is not null
	c.Within(in, l.span.Lo, l.span.Hi)
	kernel.AndNot(out, in)
	return nil
}
