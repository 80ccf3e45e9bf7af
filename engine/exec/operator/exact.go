package operator

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// The shards answer a piece as they would answer a user: a quotient is rounded, and an INT has 64 bits. Operators go on computing with
// these values, so they ask for them in forms that lose nothing.

// withExactItems returns the plan of a piece whose columns have some types.
func (e *execution) withExactItems(q *plan.Query, types []plan.Type) *plan.Query {
	out := *q
	out.Items = slices.Clone(q.Items)
	out.KeepDigitsOfTerms()
	out.OrderBySortKeys(!e.LacksSortTails)
	for i, key := range out.Order {
		if item := out.Items[key.Item]; key.Item < q.Visible && item.X.Type().IsFraction() { // its bytes have no order
			out.Order[i].Item = len(out.Items)
			out.Items = append(out.Items, item)
		}
	}
	for i := range out.Items[:q.Visible] {
		item := &out.Items[i]
		total, isTotal := item.X.(*plan.TotalRef)
		switch {
		case types[i].IsFraction():
			item.X = plan.NamedFraction.Call(plan.Of(schema.KindText), item.X)
		case isTotal && total.T == intType && q.Totals[total.Index].Fn == plan.TotalSum:
			item.X = &plan.TotalRef{Index: total.Index, T: sentType(total.T)}
		}
	}
	return &out
}

func isFraction(item plan.Item) bool {
	call, ok := item.X.(*plan.Call)
	if !ok {
		return false
	}
	name, _ := call.Named()
	return name == plan.NamedFraction
}

// ofFractions is ofArray for the values of plan.NamedFraction.
func (e *execution) ofFractions(_ plan.Type, a arrow.Array, from, rows int) (values, error) {
	return readQuotients(e, a.(*array.String), from, rows, func(into *exact.Fractions, row int, cell []byte) (bool, error) {
		return false, into.Read(row, cell)
	})
}

// quotientReader decodes a cell into a row.
type quotientReader func(into *exact.Fractions, row int, cell []byte) (isNull bool, err error)

// readQuotients decodes so many cells from one on.
func readQuotients(e *execution, a *array.String, from, rows int, read quotientReader) (_ values, err error) {
	out, valid := e.scratch.NewFractions(rows), e.allBits(rows)
	for row := 0; row < rows && err == nil; row++ {
		isNull := a.IsNull(from + row)
		if !isNull {
			isNull, err = read(&out, row, text.Bytes(a.Value(from+row)))
		}
		if isNull {
			clearBit(valid, row)
		}
	}
	return values{vector: e.scratch.OfFractions(out, valid)}, err
}

// constantOf returns the value of a parameter as the shards take it.
func constantOf(v scalar.Value, t plan.Type) (plan.Expr, error) {
	if t.IsFraction() && !v.Null() {
		return scalar.QuotientExpr(v.Num, t), nil
	}
	cell, err := scalar.Output(v, t)
	return relational.Constant(cell, t), answer.Failure(err)
}
