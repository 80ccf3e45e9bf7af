package ingest

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// column computes a target for every row. Rows that fail are rejected and hold nothing.
func (t *mappedBatch) column(c *projection) change.Column {
	var col change.Column
	switch {
	case c.column >= len(t.b.Columns): // a key of JSON that only later rows have
		return t.buildColumn(c, func(int) (schema.Value, change.Op) { return schema.Value{}, c.opOfAbsent() })
	case c.column >= 0:
		col = t.converted(c)
	default:
		col = t.evaluated(c)
	}
	for row := 0; c.clearsAbsent && row < len(col.Ops); row++ {
		if col.Ops[row] == change.OpSkip {
			col.Ops[row] = change.OpNull
		}
	}
	return col
}

func (c *projection) opOfAbsent() change.Op {
	if c.clearsAbsent {
		return change.OpNull
	}
	return change.OpSkip
}

// computed is the form in which Muster itself writes values.
var computed = &tabular.Form{Mark: scalar.Point}

func (t *mappedBatch) converted(c *projection) change.Column {
	from := &t.b.Columns[c.column]
	col, errs := t.room.Convert(from, t.b.Rows, c.id, c.typ, t.m.env.Zone)
	for _, e := range errs {
		_, wasRejected := t.bad[e.Row]
		if e.Asks != "" { // no type widens for a value that is in doubt
			t.rejectFor(t.causeOf(tabular.CauseTwoReadings, c, e), e.Row, from.Name, e.Reason)
			if !wasRejected {
				t.ask(e.Row, c, e.Asks)
			}
			continue
		}
		holds := c.typ
		v := from.Value(e.Row, t.m.env.Zone)
		if v.Kind == schema.KindText && from.Form != nil {
			holds = from.Form.Beside(v.S, from.IsNumber(e.Row), c.typ)
		} else if !v.Null() {
			holds = widenedFor(scalar.Of(v), c.typ)
		}
		reason := t.recordMisfit(c, holds, e.Reason, e.Row, scalar.Of(v))
		wasRounded := t.roundCell(c, from, e.Row, &col)
		if !wasRounded {
			t.rejectFor(t.causeOf(tabular.CauseWrongType, c, e), e.Row, from.Name, reason)
		}
		if !wasRounded && !wasRejected && holds == c.typ {
			t.ask(e.Row, c, QuestionOtherType)
		}
	}
	return col
}

// causeOf describes a cell that could not be converted.
func (t *mappedBatch) causeOf(code tabular.CauseCode, c *projection, e tabular.CellError) *tabular.Cause {
	const mostRunes = 100
	cause := tabular.CauseOf(e.Err)
	cause.Code, cause.Type = code, c.typ
	cause.Problem = cmp.Or(cause.Problem, e.Err.Error())
	if v := t.b.Columns[c.column].Value(e.Row, t.m.env.Zone); !v.Null() {
		cause.Value = fmt.Sprintf("%.*s", mostRunes, scalar.AppendText(nil, v))
	}
	return &cause
}

// widenedFor returns the narrowest type in the family of have that holds both v and the values of have.
func widenedFor(v scalar.Value, have schema.Type) schema.Type {
	return computed.Beside(string(v.Append(nil)), false, have)
}

// misfit is a value that its field's type cannot hold, with the wider type that could.
type misfit struct {
	write.Field
	cell string // the value and its line, for the answer
}

// recordMisfit records the type that a failed conversion needs. It returns reason with a hint appended, unless reason already suggests
// an option.
func (t *mappedBatch) recordMisfit(c *projection, holds schema.Type, reason string, row int, v scalar.Value) string {
	field := write.Field{Name: c.name, Type: holds}
	if holds != c.typ && !t.bad[row].filtered && !slices.ContainsFunc(t.misfits, func(m misfit) bool { return m.Field == field }) {
		cell := fmt.Sprintf("%s in line %d", scalar.Quote(string(v.Append(nil))), t.b.Line[row])
		t.misfits = append(t.misfits, misfit{field, cell})
	}
	if t.m.retypeHint == nil || c.id == 0 && t.m.plan.Table == nil || strings.Contains(reason, " = '") {
		return reason
	}
	return reason + t.m.retypeHint(c.name, holds)
}

func (t *mappedBatch) evaluated(c *projection) change.Column {
	r := &row{b: t.b, zone: t.m.env.Zone}
	return t.buildColumn(c, func(i int) (schema.Value, change.Op) {
		r.i = i
		r.lacks = false
		v, err := t.value(c, r)
		if err != nil {
			reason := fmt.Sprintf("%s: %v", c.name, err)
			if unfit, ok := errors.AsType[*scalar.CastError](err); ok && unfit.To.Type == c.typ && !unfit.Value.Null() {
				reason = t.recordMisfit(c, widenedFor(unfit.Value, c.typ), reason, i, unfit.Value)
				nearest := t.rounded(c, unfit.Value, i)
				if !nearest.Null() {
					return nearest, change.OpSet
				}
			}
			_, wasRejected := t.bad[i]
			t.reject(i, "", reason)
			if !wasRejected {
				t.ask(i, c, tabular.QuestionOf(err))
			}
		}
		if err != nil || v.Null() && r.lacks {
			return schema.Value{}, change.OpSkip
		}
		return v, change.OpSet
	})
}

func (t *mappedBatch) value(c *projection, r *row) (schema.Value, error) {
	v, err := c.expr.Value(r)
	if err != nil {
		return schema.Value{}, err
	}
	return scalar.Output(v, plan.Type{Type: c.typ})
}

// buildColumn builds a target's column by calling value for each row.
func (t *mappedBatch) buildColumn(c *projection, value func(row int) (schema.Value, change.Op)) change.Column {
	var rows change.Rows
	for i := range t.b.Rows {
		rows.Begin()
		v, op := value(i)
		rows.Put(c.id, c.typ, op, v)
	}
	if cols := rows.Columns(); len(cols) > 0 {
		return cols[0]
	}
	return change.Column{ID: c.id, Type: c.typ}
}
