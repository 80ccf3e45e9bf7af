package groupby

import (
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
)

// countedRows compiles the condition of count(*) FILTER (WHERE …), if that looks at one stored column; else it returns nil. The
// column is then tested in its stored form, which costs far less for each block than vectors do.
func (c compiler) countedRows(t *plan.Total) (*eval.Condition, error) {
	filtered, ok := t.X.(*plan.Case)
	if t.Fn != plan.TotalCount || !ok || len(filtered.Whens) != 1 {
		return nil, nil
	}
	when := filtered.Whens[0]
	then, isConst := when.Then.(*plan.Const)
	otherwise, isConstToo := filtered.Else.(*plan.Const)
	othersAreNull := filtered.Else == nil || isConstToo && otherwise.Value.Null()
	if !isConst || then.Value.Null() || !othersAreNull {
		return nil, nil
	}
	column, ok := eval.OnlyColumn(when.Cond)
	if !ok {
		return nil, nil
	}
	if _, isStored := c.Column(column); !isStored {
		return nil, nil
	}
	return c.Condition(when.Cond, false)
}

// filteredAccumulator counts the rows that satisfy a condition.
type filteredAccumulator struct {
	accumulatorAt
	condition *eval.Condition
	passed    []uint64 // of the source at hand
	n         []uint64
}

func (l *filteredAccumulator) begin(s *eval.Source, rows []uint64) error {
	w := l.d.g.w
	l.passed = w.Words(s.Len())
	return l.condition.Eval(w, s, rowsOr(w, s, rows), l.passed)
}

func (l *filteredAccumulator) add(s *eval.Source, st *strip, _ int) error {
	passed := *st
	passed.mask, passed.hist = l.d.g.w.Both(s.Len(), st.mask, l.passed), nil
	if n := kernel.Count(passed.mask); n > 0 {
		countStrip(l.n, &passed, n)
	}
	return nil
}

func (l *filteredAccumulator) flush(code int, slot int32) error {
	l.d.g.table.Rows(l.total, slot, l.n[code])
	return nil
}
