package scalar

import (
	"reflect"
	"slices"

	"github.com/musterdb/muster/query/plan"
)

// The binder writes nullif, CASE x WHEN …, BETWEEN and IN of expressions as several comparisons of one expression, their subject.
// It is evaluated once here: n of these within each other would else take 2^n steps.

// subjectTest compares the value of the subject with something else of the row.
type subjectTest func(r Row, subject Value) (Tri, error)

// subjectOf returns the expression that all conditions compare, or nil. A column is as fast to read again as to keep.
func (c *compiler) subjectOf(conditions []plan.Expr) (subject plan.Expr) {
	for _, x := range conditions {
		comparison, ok := x.(*plan.Cmp)
		if !ok || comparison.Version || slices.Contains(c.operands, x) {
			return nil
		}
		if subject != nil && !sameExpr(subject, comparison.X) {
			return nil
		}
		subject = comparison.X
	}
	switch subject.(type) {
	case *plan.Attr, *plan.Prop, *plan.Const:
		return nil
	}
	return subject
}

// sameExpr also knows the copies that a plan has after it was sent to another node.
func sameExpr(x, y plan.Expr) bool { return x == y || reflect.DeepEqual(x, y) }

func (c *compiler) subjectTests(conditions []plan.Expr) ([]subjectTest, error) {
	tests := make([]subjectTest, len(conditions))
	for i, x := range conditions {
		comparison := x.(*plan.Cmp)
		other, err := c.value(comparison.Y)
		if err != nil {
			return nil, err
		}
		other = c.lift(other, comparison.X.Type().Kind)
		otherKind, zone := comparison.Y.Type().Kind, c.env.Zone
		tests[i] = func(r Row, subject Value) (Tri, error) {
			v, err := other(r)
			if err != nil || subject.Null() || v.Null() {
				return Unknown, err
			}
			return Truth(comparison.Op.Holds(Compare(Comparable(subject, otherKind, zone), v))), nil
		}
	}
	return tests, nil
}

// junctionOfSubject is junction for comparisons of one subject.
func (c *compiler) junctionOfSubject(x plan.Expr, terms []plan.Expr, decides Tri) (test, error) {
	subject, err := c.value(x)
	if err != nil {
		return nil, err
	}
	tests, err := c.subjectTests(terms)
	if err != nil {
		return nil, err
	}
	return func(r Row) (Tri, error) {
		v, err := subject(r)
		if err != nil {
			return Unknown, err
		}
		out := decides.Not()
		for _, t := range tests {
			truth, err := t(r, v)
			if err != nil || truth == decides {
				return truth, err
			}
			if truth == Unknown {
				out = Unknown
			}
		}
		return out, nil
	}, nil
}

// casesOfSubject is cases for comparisons of one subject, which may be a result too.
func (c *compiler) casesOfSubject(x plan.Expr, conditions []plan.Expr, of *plan.Case) (eval, error) {
	subject, err := c.value(x)
	if err != nil {
		return nil, err
	}
	tests, err := c.subjectTests(conditions)
	if err != nil {
		return nil, err
	}
	results := make([]eval, len(tests)+1) // the last is that of ELSE; nil stands for the subject
	for i := range results {
		result := of.Else
		if i < len(tests) {
			result = of.Whens[i].Then
		} else if result == nil {
			result = &plan.Const{}
		}
		if sameExpr(result, x) {
			continue
		}
		if results[i], err = c.value(result); err != nil {
			return nil, err
		}
	}
	return func(r Row) (Value, error) {
		v, err := subject(r)
		if err != nil {
			return Value{}, err
		}
		chosen := len(tests)
		for i, t := range tests {
			truth, err := t(r, v)
			if err != nil {
				return Value{}, err
			}
			if truth == True {
				chosen = i
				break
			}
		}
		if results[chosen] == nil {
			return v, nil
		}
		return results[chosen](r)
	}, nil
}
