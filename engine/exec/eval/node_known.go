package eval

import (
	"math"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
)

// Known is what the relatives of a statement came to in one shard, by their index in plan.Query.Relatives. Those
// that are not known yet are left out at the end: a relative may refer to those before it.
type Known []Relative

// Relative is the value of a plan.Relative for the contacts of one shard, in one of three forms: one value for
// all, a bit for each row, or a code for each row.
type Relative struct {
	Value *scalar.Value // of all rows, null included; of a plan.Overall
	Bits  [][]uint64    // BOOL: of each chunk the rows for which it is true; nil: none
	Codes []scan.Codes  // INT: of each chunk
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

// Of returns the value of a relative for a row. One that nobody found is an error, not null, which would be an
// answer.
func (k Known) Of(i, chunk, row int) (scalar.Value, error) {
	if i >= len(k) {
		return scalar.Value{}, scalar.NotKnown(i)
	}
	r := &k[i]
	switch {
	case r.Value != nil:
		return *r.Value, nil
	case r.Codes != nil:
		return r.Codes[chunk].Of(row), nil
	}
	bits := r.Bits[chunk]
	return scalar.Bool(scalar.Truth(bits != nil && bits[row>>6]>>(row&63)&1 != 0)), nil
}

// Relative returns what is known of the contact.
func (r *Row) Relative(i int) (scalar.Value, error) { return r.w.prog.known.Of(i, r.chunk, r.row) }

var _ scalar.RelativeRow = (*Row)(nil)

// relative compiles a relative that is a condition.
func (c *compiler) relative(x *plan.RelRef, neg bool) (node, error) {
	if x.Index >= len(c.known) {
		return nil, scalar.NotKnown(x.Index)
	}
	r := &c.known[x.Index]
	if r.Value != nil || r.Bits == nil {
		return nil, nil
	}
	return &memberLeaf{bits: r.Bits, neg: neg}, nil
}

// overall says whether relatives have one value for all rows.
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

// compareRelative compiles a comparison of a relative that is a number; nil if it is none. Its op is negated
// already, where it has to be.
func (c *compiler) compareRelative(op plan.CmpOp, x plan.Expr, v scalar.Value) node {
	ref := x.(*plan.RelRef)
	if ref.Index >= len(c.known) || c.known[ref.Index].Codes == nil || !v.IsNumber() {
		return nil
	}
	return &codesLeaf{codes: c.known[ref.Index].Codes, span: scan.IntSpan(op, v.Num, 0), neg: op == plan.Ne}
}

// maxRelatives is the most values of a list that a relative is compared with one by one.
const maxRelatives = 16

// inRelative compiles a relative that is a number IN constants; nil if it is none, or they are many.
func (c *compiler) inRelative(x *plan.In, neg bool) node {
	op, whole := plan.Eq, orOf
	if neg {
		op, whole = plan.Ne, andOf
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
	if neg && x.HasNull {
		return constNode(false)
	}
	return whole(terms)
}

// memberLeaf is true of rows that were found before. It is never unknown.
type memberLeaf struct {
	bits [][]uint64
	neg  bool
}

func (l *memberLeaf) cost() int { return 1 }

func (l *memberLeaf) eval(w *Worker, s *Source, alive, out []uint64) error {
	return evalRaw(l, w, s, alive, out)
}

func (l *memberLeaf) raw(_ *Worker, s *Source, _, out []uint64) error {
	bits := l.bits[s.chunk]
	switch {
	case bits == nil && l.neg:
		kernel.Fill(out, s.n)
	case bits == nil:
		clear(out)
	case l.neg:
		kernel.NotOf(out, bits, s.n)
	default:
		copy(out, bits)
	}
	return nil
}

// codesLeaf tests the codes of a relative for a range, or for lying outside of it if neg.
type codesLeaf struct {
	codes []scan.Codes
	span  scan.Span
	neg   bool
}

func (l *codesLeaf) cost() int { return 10 }

func (l *codesLeaf) eval(w *Worker, s *Source, alive, out []uint64) error {
	return evalRaw(l, w, s, alive, out)
}

func (l *codesLeaf) raw(w *Worker, s *Source, _, out []uint64) error {
	c := &l.codes[s.chunk]
	if !l.neg {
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
