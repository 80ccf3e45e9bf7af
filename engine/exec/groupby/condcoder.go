package groupby

import (
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// condCoder gives a condition the codes 0 for false, 1 for true and, if it can be unknown, 2: whole words of rows
// at once.
type condCoder struct {
	yes *eval.Condition
	no  *eval.Condition // nil of a condition that is never unknown: what is not true is false
	// member is set where the term is not the condition itself but a function of membership alone.
	member *plan.Member
}

// condCoder returns the coder of a term that is a condition; nil if it is none.
func (c compiler) condCoder(x plan.Expr) (*coder, error) {
	if x.Type().Kind != schema.KindBool {
		return nil, nil
	}
	switch x.(type) {
	case *plan.Attr, *plan.Prop, *plan.Const:
		return nil, nil
	}
	yes, err := c.Condition(x, false)
	if err != nil {
		return nil, err
	}
	k := &coder{codes: 2, cond: &condCoder{yes: yes}}
	if c.NeverUnknown(x) {
		return k, nil
	}
	k.codes = 3
	k.cond.no, err = c.Condition(x, true)
	return k, err
}

// rowsOr returns rows, or bits of all rows of a source if they are nil.
func rowsOr(w *eval.Worker, s *eval.Source, rows []uint64) []uint64 {
	if rows == nil {
		rows = w.Words(s.Len())
		kernel.Fill(rows, s.Len())
	}
	return rows
}

// strips appends the codes of rows (nil: all) of a source.
func (k *condCoder) strips(w *eval.Worker, s *eval.Source, rows []uint64, out []strip) ([]strip, error) {
	rows = rowsOr(w, s, rows)
	yes, no := w.Words(s.Len()), w.Words(s.Len())
	if err := k.yes.Eval(w, s, rows, yes); err != nil {
		return out, err
	}
	if k.no == nil {
		copy(no, rows)
		kernel.AndNot(no, yes)
		return append(out, strip{mask: no}, strip{mask: yes, off: 1}), nil
	}
	if err := k.no.Eval(w, s, rows, no); err != nil {
		return out, err
	}
	null := w.Words(s.Len())
	copy(null, rows)
	kernel.AndNot(null, yes)
	kernel.AndNot(null, no)
	return append(out, strip{mask: no}, strip{mask: yes, off: 1}, strip{mask: null, off: 2}), nil
}

// setCoder is the coder of a plan.InSets: code i is set i + 1, and a row has the codes of all sets that it is in.
type setCoder struct {
	key   int // which term of GROUP BY it is
	conds []*eval.Condition
	first bool
}

// setCoder compiles the term of a grouped statement that is a plan.InSets; nil if there is none.
func (c compiler) setCoder(q *plan.Query) (*setCoder, error) {
	var k *setCoder
	for i, x := range q.Group {
		sets, ok := x.(*plan.InSets)
		if !ok {
			continue
		}
		if k != nil {
			return nil, diag.New(diag.Internal, diag.Span{}, "a statement groups by sets twice")
		}
		k = &setCoder{key: i, first: sets.First}
		for _, cond := range sets.Conds {
			n, err := c.Condition(cond, false)
			if err != nil {
				return nil, err
			}
			k.conds = append(k.conds, n)
		}
	}
	return k, nil
}

// each calls f with the rows (nil: all) of each set in which there are some. They last until f returns.
func (k *setCoder) each(w *eval.Worker, s *eval.Source, rows []uint64, f func(set int, rows []uint64) error) error {
	defer w.Release(w.Mark())
	left, in := w.Words(s.Len()), w.Words(s.Len())
	copy(left, rowsOr(w, s, rows))
	for i, cond := range k.conds {
		if err := cond.Eval(w, s, left, in); err != nil {
			return err
		}
		if !kernel.Any(in) {
			continue
		}
		if err := f(i, in); err != nil {
			return err
		}
		if k.first {
			kernel.AndNot(left, in)
		}
	}
	return nil
}
