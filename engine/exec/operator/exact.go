package operator

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// The shards answer a piece as they would answer a user: a quotient is rounded, and an INT has 64 bits. Operators go on computing with
// these values, so they ask for them in forms that lose nothing.

// withExactItems returns the plan of a piece whose columns have some types.
func (e *execution) withExactItems(q *plan.Query, types []plan.Type) *plan.Query {
	out := *q
	out.Items = slices.Clone(q.Items)
	for i := range out.Items[:q.Visible] {
		item := &out.Items[i]
		total, isTotal := item.X.(*plan.TotalRef)
		switch {
		case types[i].Quotient && types[i].Kind == schema.KindDecimal && !e.RoundsQuotients:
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
func (e *execution) ofFractions(t plan.Type, a arrow.Array, from, rows int) (values, error) {
	boxed := make([]scalar.Value, rows)
	for row := range boxed {
		cell := answer.CellAt(a, from+row)
		if cell.Null() {
			continue
		}
		number, _, err := exact.ReadCanonical(text.Bytes(cell.S))
		if err != nil {
			return values{}, err
		}
		boxed[row] = scalar.Number(number.Rescale(t.Scale))
		boxed[row].Kind = t.Kind
	}
	return e.ofBoxed(t, boxed), nil
}
