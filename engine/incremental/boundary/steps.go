package boundary

import (
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// steps is a relative that is one of a few whole numbers: ntile or COUNT OF SAME. Its value is a CASE, which is evaluated row by
// row. A comparison of it with constants becomes comparisons with the boundary, which have kernels.
type steps struct {
	numbers []int64   // ascending
	of      plan.Expr // where this is null, the relative is
	among   plan.Expr // where this is not true, the relative is null; nil: nowhere
	// between is true where the relative is one of numbers[from:to], which are not all, and unknown where of is null. It
	// ignores among.
	between func(from, to int) plan.Expr
}

// stepsOf returns the steps that x is, or nil.
func (s *substitution) stepsOf(x plan.Expr) *steps {
	ref, ok := x.(*plan.RelRef)
	if !ok {
		return nil
	}
	switch b, r := &s.boundaries[ref.Index], s.relatives[ref.Index]; {
	case b.kind == ntile && !b.empty:
		return b.tiles(r.(*plan.Ntile))
	case b.counted():
		return b.sizes(r.(*plan.Same))
	}
	return nil
}

func (b *boundary) tiles(r *plan.Ntile) *steps {
	s := &steps{of: r.By, among: r.Among}
	for i := range len(b.cuts) + 1 {
		s.numbers = append(s.numbers, int64(i+1))
	}
	s.between = func(from, to int) (x plan.Expr) {
		if from > 0 {
			x = not(b.cuts[from-1].upTo(r.By, r.Desc))
		}
		if to <= len(b.cuts) {
			x = and(x, b.cuts[to-1].upTo(r.By, r.Desc))
		}
		return x
	}
	return s
}

func (b *boundary) sizes(r *plan.Same) *steps {
	s := &steps{of: r.Attr, numbers: []int64{0}} // of the values that are not listed
	ends := []int{0}
	for _, c := range b.counts {
		s.numbers, ends = append(s.numbers, int64(c.contacts)), append(ends, c.end)
	}
	s.between = func(from, to int) plan.Expr {
		if from == 0 {
			return not(b.in(r.Attr, ends[to-1], len(b.listed)))
		}
		return b.in(r.Attr, ends[from-1], ends[to-1])
	}
	return s
}

// value returns the relative as a number.
func (s *steps) value() plan.Expr {
	t := plan.Of(schema.KindInt)
	outside := not(&plan.IsTrue{X: and(s.among, not(&plan.IsNull{X: s.of}))})
	out := &plan.Case{Whens: []plan.When{{Cond: outside, Then: &plan.Const{T: t}}}, Else: plan.IntConst(t.Kind, s.numbers[0]), T: t}
	for i := 1; i < len(s.numbers); i++ {
		out.Whens = append(out.Whens, plan.When{Cond: s.between(i, i+1), Then: plan.IntConst(t.Kind, s.numbers[i])})
	}
	return out
}

func (s *steps) compare(op plan.CmpOp, with schema.Value) plan.Expr {
	return s.where(func(n int64) bool {
		order := exact.Cmp(exact.FromInt(n), scalar.Of(with).Num)
		return [...]bool{plan.Eq: order == 0, plan.Ne: order != 0, plan.Lt: order < 0, plan.Le: order <= 0, plan.Gt: order > 0, plan.Ge: order >= 0}[op]
	})
}

func (s *steps) in(values []schema.Value) plan.Expr {
	wanted := map[int64]bool{}
	for _, v := range values {
		if n, ok := scalar.Of(v).Num.Fits(0); ok {
			wanted[n] = true
		}
	}
	return s.where(func(n int64) bool { return wanted[n] })
}

// where is true where the relative passes a test, and unknown where it is null.
func (s *steps) where(passes func(int64) bool) plan.Expr {
	var runs []plan.Expr
	for from := 0; from < len(s.numbers); from++ {
		to := from
		for to < len(s.numbers) && passes(s.numbers[to]) {
			to++
		}
		if to-from == len(s.numbers) {
			runs = append(runs, not(s.never()))
		} else if to > from {
			runs = append(runs, s.between(from, to))
		}
		from = to
	}
	if runs == nil {
		runs = append(runs, s.never())
	}
	if s.among == nil {
		return or(runs...)
	}
	inside := &plan.IsTrue{X: s.among}
	return or(and(inside, or(runs...)), unknownWhere(not(inside)))
}

// never is between of no number.
func (s *steps) never() plan.Expr { return unknownWhere(&plan.IsNull{X: s.of}) }

// unknownWhere is unknown where x is true, and false where it is false.
func unknownWhere(x plan.Expr) plan.Expr { return and(x, &plan.Const{T: plan.Of(schema.KindBool)}) }
