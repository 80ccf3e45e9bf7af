package groupby

import (
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
)

// compileCountFilter compiles the condition of count(*) FILTER (WHERE …) as COUNT does, and returns nil for any other aggregate.
// That scans the stored form, which is cheaper than building vectors.
func (c compiler) compileCountFilter(t *plan.Total) (*eval.Condition, error) {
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
	return c.Condition(when.Cond, false)
}

// filteredAccumulator counts the rows that satisfy a condition.
type filteredAccumulator struct {
	baseAccumulator
	condition *eval.Condition
	passed    []uint64 // of the current source
	n         []uint64
}

func (acc *filteredAccumulator) begin(s *eval.Source, rows []uint64) error {
	w := acc.d.g.w
	acc.passed = w.Words(s.Len())
	return acc.condition.Eval(w, s, rowsOrAll(w, s, rows), acc.passed)
}

func (acc *filteredAccumulator) add(s *eval.Source, part *codedRows, _ int) error {
	passed := *part
	passed.mask = acc.d.g.w.Both(s.Len(), part.mask, acc.passed)
	passed.histogram = nil
	if n := kernel.Count(passed.mask); n > 0 {
		countByCode(acc.n, &passed, n)
	}
	return nil
}

func (acc *filteredAccumulator) flush(code int, slot int32) error {
	acc.d.g.table.AddCount(acc.aggIndex, slot, acc.n[code])
	return nil
}
