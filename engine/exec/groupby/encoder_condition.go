package groupby

import (
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// condEncoder encodes a condition as 0 for false, 1 for true and 2 for unknown, with one bitmap for each.
type condEncoder struct {
	whenTrue  *eval.Condition
	whenFalse *eval.Condition // nil if the condition is never unknown
	// member is set where the term is not the condition itself but a function of membership alone.
	member *plan.Member
}

// condEncoder returns the encoder of a term that is a condition, or nil for any other term.
func (c compiler) condEncoder(x plan.Expr) (*encoder, error) {
	if x.Type().Kind != schema.KindBool {
		return nil, nil
	}
	switch x.(type) {
	case *plan.Attr, *plan.Prop, *plan.Const:
		return nil, nil
	}
	whenTrue, err := c.Condition(x, false)
	if err != nil {
		return nil, err
	}
	k := &encoder{codes: 2, cond: &condEncoder{whenTrue: whenTrue}}
	if c.NeverUnknown(x) {
		return k, nil
	}
	k.codes = 3
	k.cond.whenFalse, err = c.Condition(x, true)
	return k, err
}

// rowsOrAll returns rows, or a bitmap of all rows of the source if rows is nil.
func rowsOrAll(w *eval.Worker, s *eval.Source, rows []uint64) []uint64 {
	if rows == nil {
		rows = w.Words(s.Len())
		kernel.Fill(rows, s.Len())
	}
	return rows
}

// encode appends one part for each truth value. A nil rows selects all.
func (k *condEncoder) encode(w *eval.Worker, s *eval.Source, rows []uint64, out []codedRows) ([]codedRows, error) {
	rows = rowsOrAll(w, s, rows)
	whenTrue := w.Words(s.Len())
	whenFalse := w.Words(s.Len())
	if err := k.whenTrue.Eval(w, s, rows, whenTrue); err != nil {
		return out, err
	}
	if k.whenFalse == nil {
		copy(whenFalse, rows)
		kernel.AndNot(whenFalse, whenTrue)
		return append(out, codedRows{mask: whenFalse}, codedRows{mask: whenTrue, offset: 1}), nil
	}
	if err := k.whenFalse.Eval(w, s, rows, whenFalse); err != nil {
		return out, err
	}
	null := w.Words(s.Len())
	copy(null, rows)
	kernel.AndNot(null, whenTrue)
	kernel.AndNot(null, whenFalse)
	return append(out, codedRows{mask: whenFalse}, codedRows{mask: whenTrue, offset: 1}, codedRows{mask: null, offset: 2}), nil
}

// setEncoder encodes a plan.InSets. Code i is set i + 1. A row has the code of every set that contains it, or only of the
// first if first is set.
type setEncoder struct {
	key   int // which term of GROUP BY it is
	conds []*eval.Condition
	first bool
}

// setEncoder compiles the term of a grouped statement that is a plan.InSets, or returns nil if there is none.
func (c compiler) setEncoder(q *plan.Query) (*setEncoder, error) {
	var k *setEncoder
	for i, x := range q.Group {
		sets, ok := x.(*plan.InSets)
		if !ok {
			continue
		}
		if k != nil {
			return nil, diag.New(diag.Internal, diag.Span{}, "a statement groups by sets twice")
		}
		k = &setEncoder{key: i, first: sets.First}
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

// each calls f with the selected rows of each non-empty set. The bitmap is valid until f returns.
func (k *setEncoder) each(w *eval.Worker, s *eval.Source, rows []uint64, f func(set int, rows []uint64) error) error {
	defer w.Release(w.Mark())
	remaining := w.Words(s.Len())
	in := w.Words(s.Len())
	copy(remaining, rowsOrAll(w, s, rows))
	for i, cond := range k.conds {
		if err := cond.Eval(w, s, remaining, in); err != nil {
			return err
		}
		if !kernel.Any(in) {
			continue
		}
		if err := f(i, in); err != nil {
			return err
		}
		if k.first {
			kernel.AndNot(remaining, in)
		}
	}
	return nil
}
