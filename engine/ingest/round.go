package ingest

import (
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// With Config.Rounds a number with too many decimals rejects no row. It is still reported as a misfit, so an inferred type widens
// and the batch is mapped again. The rounded value is stored only where the type stays.

// fallbackScale is the scale to request for an inferred type that may not widen to FLOAT.
const fallbackScale = 6

// rounded returns the value of a target's type that is nearest to a number, or null if the row is to be rejected.
func (t *mappedBatch) rounded(c *projection, number scalar.Value, row int) schema.Value {
	if !t.m.rounds || !number.IsNumber() {
		return schema.Value{}
	}
	nearest, _ := scalar.Output(scalar.Rounded(number, c.typ), plan.Type{Type: c.typ}) // null after an error
	switch {
	case !c.typ.Numeric():
	case nearest.Null(): // too large for an exact type
		t.recordMisfit(c, schema.Type{Kind: schema.KindFloat}, "", row, number)
	default:
		t.roundedValues++
		t.askForDecimals(c, number, row)
	}
	return nearest
}

// askForDecimals keeps an INT that a segment uses from rounding 2.333333333333 to 2: more decimals change no segment.
func (t *mappedBatch) askForDecimals(c *projection, number scalar.Value, row int) {
	if widenedFor(number, c.typ).Kind == schema.KindFloat {
		t.recordMisfit(c, schema.Widen(c.typ, schema.Type{Kind: schema.KindDecimal, Scale: fallbackScale}), "", row, number)
	}
}

// roundCell stores the rounded number of a cell that did not fit its target's column, and says whether it could.
func (t *mappedBatch) roundCell(c *projection, from *tabular.Column, row int, into *change.Column) bool {
	cell := from.Value(row, t.m.env.Zone)
	if !t.m.rounds || cell.Null() || from.Form == nil {
		return false
	}
	number := scalar.Of(cell)
	if cell.Kind == schema.KindText {
		isNumber := from.IsNumber(row)
		var err error
		number, err = from.Form.Read(cell.S, isNumber, typing.AnyNumber.Type, t.m.env.Zone)
		if err != nil && isNumber { // such as 1e-100
			number, err = from.Form.Read(cell.S, true, schema.Type{Kind: schema.KindFloat}, t.m.env.Zone)
		}
		if err != nil {
			return false
		}
	}
	nearest := t.rounded(c, number, row)
	if nearest.Null() {
		return false
	}
	into.Ints[row] = nearest.I
	into.Ops[row] = change.OpSet
	return true
}
