package operator

import (
	"errors"
	"sync"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
)

func (e *execution) subquery(sub *relational.Subquery) evaluator {
	switch sub.Kind {
	case relational.InSubquery:
		return e.in(sub)
	case relational.ExistsSubquery:
		return e.cached(exists(e.compile(sub.Input, nil)), sub.Outer)
	}
	return e.cached(e.onlyValue(e.compile(sub.Input, []relational.ColumnID{sub.Result})), sub.Outer)
}

// exists runs an input that has at most one row.
func exists(input producer) evaluator {
	return func() (scalar.Value, error) {
		found := false
		err := input(func(batch) error {
			found = true
			return nil
		})
		return scalar.Bool(scalar.Truth(found)), err
	}
}

func (e *execution) onlyValue(input producer) evaluator {
	return func() (only scalar.Value, err error) {
		found := false
		err = input(func(b batch) error {
			if found || b.rows > 1 {
				return diag.New(diag.Invalid, diag.Span{}, "a subselect stands for one value, and has more than one row").
					WithHint("select an aggregate such as max(…), or add ORDER BY and LIMIT 1")
			}
			found = true
			only = e.valueAt(b.columns[0], 0)
			return nil
		})
		return only, err
	}
}

func (e *execution) in(sub *relational.Subquery) evaluator {
	tests := e.evaluated(sub.Input, []plan.Expr{sub.Test})
	enough := newEnough()
	return func() (scalar.Value, error) {
		found := scalar.False
		err := tests(func(b batch) error {
			for row := range b.rows {
				if truth := e.valueAt(b.columns[0], row).Tri(); truth != scalar.False {
					found = truth
				}
				if found == scalar.True {
					return enough
				}
			}
			return nil
		})
		return scalar.Bool(found), unlessEnough(err, enough)
	}
}

// cached returns an evaluator that runs a subquery once for each combination of the outer columns that it reads. It forgets the
// values when they take an eighth of the budget.
func (e *execution) cached(evaluate evaluator, outer []relational.ColumnID) evaluator {
	if len(outer) == 0 {
		return e.once(evaluate)
	}
	const entryBytes = 2 * (valueBytes + 16) // a map is at least half full
	known := map[string]scalar.Value{}
	held := e.newHolding()
	var key []byte
	return func() (scalar.Value, error) {
		key = e.encode(key[:0], outer)
		if v, ok := known[string(key)]; ok {
			return v, nil
		}
		v, err := evaluate()
		if err != nil {
			return v, err
		}
		// The cache only saves time, so a lack of memory for it is no error.
		if held.bytes > e.Budget/8 || held.add(entryBytes+int64(len(key))+textBytes(&v)) != nil {
			known = map[string]scalar.Value{}
			held.release()
			return v, nil
		}
		known[string(key)] = v
		return v, nil
	}
}

// once has an uncorrelated subquery run as a preparation, or else when it is first read. An error that its values cause counts only
// if the subquery is read.
func (e *execution) once(evaluate evaluator) evaluator {
	evaluate = sync.OnceValues(evaluate)
	e.preparations = append(e.preparations, func() error {
		_, err := evaluate()
		known, ok := errors.AsType[*diag.Error](err)
		if ok && (known.Code == diag.Invalid || known.Code == diag.Type || known.Code == diag.Overflow) {
			return nil
		}
		return err
	})
	return evaluate
}
