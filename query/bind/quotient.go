package bind

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// A quotient is rounded to its type's decimals only where it is printed or stored (rule 4.9). Nodes before data format 17 also rounded
// what an aggregate takes, and this file keeps their plans for the replay of their logs.

// sortedItem returns the item by which ORDER BY sorts an item. If a FLOAT only prints a quotient, that is a hidden item with the quotient.
func sortedItem(b *binder, q *plan.Query, n int) int {
	item := q.Items[n]
	cast, isCast := item.X.(*plan.Cast)
	if !isCast || item.SQLType != plan.SQLNumeric || cast.T.Kind != schema.KindFloat || !cast.X.Type().IsFraction() || b.forOperators {
		return n
	}
	item.X = cast.X
	if n >= q.Visible {
		q.Items[n] = item
		return n
	}
	q.Items = append(q.Items, item)
	return len(q.Items) - 1
}

// addend returns what a sum or an average takes of a value.
func addend(b *binder, x plan.Expr) plan.Expr {
	switch t := x.Type(); {
	case !t.Quotient, t.IsFraction() && !roundsAddends(b):
		return x
	case t.IsFraction() && b.postgres():
		return b.typed(asFloat(x), plan.SQLNumeric)
	}
	return typing.Rounded(x)
}

// sampleValue returns what a deviation, a variance or a correlation takes of a value. These are FLOATs, and take a quotient as one.
func sampleValue(b *binder, x plan.Expr) plan.Expr {
	x = addend(b, x)
	if x.Type().IsFraction() {
		return asFloat(x)
	}
	return x
}

// totalled returns a total with what it takes of its argument, and with its type.
func totalled(b *binder, x *ast.Aggregate, arg ast.Expr, t plan.Total) (_ plan.Total, err error) {
	t.T, err = typing.Total(x, arg, t)
	switch {
	case t.Fn == plan.TotalSum, t.Fn == plan.TotalAvg:
		t.X = addend(b, t.X)
		t.MayRound = t.X.Type().IsFraction()
		if of := t.X.Type(); t.Fn == plan.TotalSum || of.Kind == schema.KindFloat {
			t.T = typing.Aggregated(of)
		}
	case t.Fn == plan.TotalMedian && t.Percent == 0:
		t.X = sampleValue(b, t.X)
	}
	return t, err
}

// valueOfEvent returns what a contact's aggregate takes of a value of each event.
func valueOfEvent(b *binder, x plan.Expr) plan.Expr {
	if t := x.Type(); t.Quotient && t.Scale <= schema.MaxScale {
		return addend(b, x)
	}
	return roundedToStorable(x)
}

// totalledInEventGroup is totalled for the events of a PER or a BY. The type is that of a contact's aggregate.
func totalledInEventGroup(b *binder, x *ast.Aggregate, arg ast.Expr, t plan.Total) (_ plan.Total, err error) {
	t.X = valueOfEvent(b, t.X)
	ofType := t
	ofType.X = &plan.Const{T: typing.Aggregated(t.X.Type())}
	t.T, err = typing.Total(x, arg, ofType)
	t.T.Quotient = t.T.Quotient || t.Fn == plan.TotalAvg && t.T.Kind == schema.KindDuration
	return t, err
}

// exactText binds a call of ast.ExactText. A stored one still works after its columns have become FLOATs, whose usual text is exact.
func exactText(b *binder, x *ast.Call) (plan.Expr, error) {
	value, err := b.operand(x.Args[0])
	switch {
	case err != nil:
		return nil, err
	case !value.E.Type().Numeric():
		return nil, diag.New(diag.Type, x.At, "%s takes a number; %s", ast.ExactText, value.Describe())
	case value.E.Type().Kind == schema.KindFloat:
		return b.asText(value.E), nil
	}
	return plan.NamedExactText.Call(plan.Of(schema.KindText), value.E), nil
}
