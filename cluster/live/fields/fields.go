// Package fields computes the values that triggers and watches send with a transition, and writes them as JSON. It binds nothing and
// knows no roles.
//
// [Of] runs the select list for a whole batch of contacts as one statement. If that fails because of some contact's data, it bisects,
// first the fields and then the contacts, until it has found the values at fault.
//
// Invariant: a value that cannot be computed is null and has an error. It never costs another field or another contact its value.
package fields

import (
	"context"
	"errors"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/tabular/rowtext"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// maxTextBytes bounds the texts among the values of more than one contact.
const maxTextBytes = 1 << 20

// ErrTooLarge asks the caller to take fewer contacts at once.
var ErrTooLarge = errors.New("the fields of these contacts are too large for one batch")

// Values are the fields of one contact. All are null if the base does not have it.
type Values struct {
	Values []schema.Value
	// Errors is nil, or has for each field why it could not be computed and is null; empty for the others.
	Errors []string
	// Missing says that the values were asked of an event that is not stored.
	Missing bool
	Time    int64 // of the event, ms
}

// Select runs a plan. A record is valid during the call of emit.
type Select func(ctx context.Context, q *plan.Query, emit func(arrow.Record) error) error

// Of returns the select list of a plan for each of some contacts. A contact may stand there twice, and then shares its values.
// rows may have the row at which a contact is likely to be, which saves a search.
func Of(ctx context.Context, list *plan.Query, contacts []string, rows map[string]uint32, run Select) ([]Values, error) {
	b := &batch{list: list, run: run, rows: rows, values: map[string]*Values{}}
	b.selectRows = b.selectContacts
	var ids []string
	for _, id := range contacts {
		if b.values[id] == nil {
			b.values[id] = &Values{Values: make([]schema.Value, len(list.Items))}
			ids = append(ids, id)
		}
	}
	erased := func(id string) bool { return id == "" }
	if err := b.fill(ctx, slices.DeleteFunc(ids, erased), 0, len(list.Items)); err != nil {
		return nil, err
	}
	all := make([]Values, len(contacts))
	for i, id := range contacts {
		all[i] = *b.values[id]
	}
	return all, nil
}

// batch is the contacts or the events of one call, by their ids.
type batch struct {
	list      *plan.Query
	run       Select
	values    map[string]*Values
	rows      map[string]uint32
	textBytes int
	// selectRows runs one statement for the fields with the indexes from up to to, and copies its answer.
	selectRows func(ctx context.Context, ids []string, from, to int) error
}

func (b *batch) selectContacts(ctx context.Context, ids []string, from, to int) error {
	return b.run(ctx, b.query(ids, from, to), func(rec arrow.Record) error { return b.take(rec, from) })
}

// fill computes the fields with the indexes from up to to, for some contacts. A statement fails as a whole, so a failure is bisected.
func (b *batch) fill(ctx context.Context, ids []string, from, to int) error {
	if len(ids) == 0 {
		return nil
	}
	before := b.textBytes
	err := b.selectRows(ctx, ids, from, to)
	if b.tooLarge() {
		return ErrTooLarge
	}
	why, ok := dataError(err)
	if !ok || from == to || ctx.Err() != nil {
		return err
	}
	// The halves compute these values again. The fields are halved first, so that the good ones take one statement for all contacts.
	b.textBytes = before
	switch half := len(ids) / 2; {
	case to-from > 1:
		if err := b.fill(ctx, ids, from, (from+to)/2); err != nil {
			return err
		}
		return b.fill(ctx, ids, (from+to)/2, to)
	case half > 0:
		if err := b.fill(ctx, ids[:half], from, to); err != nil {
			return err
		}
		return b.fill(ctx, ids[half:], from, to)
	}
	b.values[ids[0]].fail(from, why)
	return nil
}

// dataError says whether an error comes of the contacts' data, and not of the state of the server. If so, why is its message.
func dataError(err error) (why string, ok bool) {
	known, ok := errors.AsType[*diag.Error](err)
	if !ok || known.Code != diag.Overflow && known.Code != diag.Invalid && known.Code != diag.Type && known.Code != diag.Limit {
		return "", false
	}
	return known.Msg, true
}

func (v *Values) fail(field int, why string) {
	if v.Errors == nil {
		v.Errors = make([]string, len(v.Values))
	}
	v.Values[field] = schema.Value{}
	v.Errors[field] = why
}

func (b *batch) tooLarge() bool { return b.textBytes > maxTextBytes && len(b.values) > 1 }

// query returns the plan of some fields of some contacts. Its first column is the id.
func (b *batch) query(ids []string, from, to int) *plan.Query {
	id := &plan.Attr{ID: schema.AttrIDOf, T: plan.Of(schema.KindText)}
	rows := make([]uint32, len(ids))
	for i := range ids {
		rows[i] = b.rows[ids[i]]
	}
	q := *b.list
	q.Items = append([]plan.Item{{X: id}}, q.Items[from:to]...)
	q.Visible = len(q.Items)
	q.Where = ofContacts(ids, rows)
	if len(ids) == 1 { // this form needs no worker
		q.Where = &plan.Cmp{Op: plan.Eq, X: id, Y: &plan.Const{Value: schema.Value{Kind: schema.KindText, S: ids[0]}, T: id.T}}
	}
	return &q
}

// take copies the rows of an answer, whose first field has the index from.
func (b *batch) take(rec arrow.Record, from int) error {
	ids := rec.Column(0).(*array.String)
	for row := range int(rec.NumRows()) {
		if err := b.takeRow(b.values[ids.Value(row)], rec.Columns()[1:], row, from); err != nil {
			return err
		}
	}
	return nil
}

// takeRow copies one row of some columns, of which the first is the field with the index from.
func (b *batch) takeRow(of *Values, columns []arrow.Array, row, from int) error {
	for i, column := range columns {
		v, err := answer.ValueAt(column, row, b.list.Items[from+i].X.Type().Type)
		if why, ok := dataError(err); ok {
			of.fail(from+i, why)
			continue
		} else if err != nil {
			return err
		}
		of.Values[from+i] = v.Clone()
		b.textBytes = b.textBytes + textBytes(v)
	}
	if b.tooLarge() {
		return ErrTooLarge
	}
	return nil
}

func textBytes(v schema.Value) int {
	n := len(v.S)
	for _, text := range v.Set {
		n += len(text) + len(`"",`)
	}
	return n
}

// AppendJSON appends the values as an object. There is at least one name.
func (v Values) AppendJSON(b []byte, names []string) []byte {
	b = append(b, '{')
	for i, name := range names {
		b = append(rowtext.AppendJSONText(b, name), ':')
		b = append(rowtext.AppendJSONValue(b, v.Values[i]), ',')
	}
	if v.Errors != nil {
		b = append(v.AppendErrors(append(b, `"`+bind.FieldErrors+`":`...), names), ',')
	}
	return append(b[:len(b)-1], '}')
}

// AppendErrors appends the errors, of which there are some, as an object of JSON.
func (v Values) AppendErrors(b []byte, names []string) []byte {
	b = append(b, '{')
	for i, why := range v.Errors {
		if why != "" {
			b = append(rowtext.AppendJSONText(b, names[i]), ':')
			b = append(rowtext.AppendJSONText(b, why), ',')
		}
	}
	return append(b[:len(b)-1], '}')
}
