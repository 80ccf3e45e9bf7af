package rowtext

import (
	"errors"
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
)

// Form is a way to write rows as text.
type Form uint8

// The forms.
const (
	CSV    Form = iota // RFC 4180 with \n: null is empty, the empty text is ""
	Lines              // a JSON object a row, each with \n
	Arrays             // a JSON array a row, each after a comma: the first comma is to be left out
)

// Encoder writes rows of one schema in one form. It has no state: any number of goroutines may use it at
// once, and encoding the records of an answer one by one gives the answer's text in pieces.
type Encoder struct {
	form   Form
	schema *arrow.Schema
	names  *Names    // of CSV
	before []joints  // by column
	after  [2][]byte // what stands after a row, without and with the quote that the last cell leaves to it
	joints int       // the most that a row takes beside its cells
}

// joints holds the separator before a value, indexed by whether it closes the previous cell's quote, and then by whether it
// opens this cell's. Each has short bytes of spare capacity, for fixed-size copies.
type joints [2][2][]byte

// New returns an encoder. A type that cannot be written is an error.
func New(f Form, s *arrow.Schema) (*Encoder, error) {
	if f > Arrays {
		return nil, errors.New("there is no such form")
	}
	e := &Encoder{form: f, schema: s}
	if f == CSV {
		e.names = namesOf(s)
	}
	after := [...]string{"\n", "}\n", "]"}[f]
	e.after = [2][]byte{newJoint(after), newJoint(`"` + after)}
	e.joints = len(e.after[1])
	for i, field := range s.Fields() {
		if _, err := TypeOf(field.Type); err != nil {
			return nil, fmt.Errorf("column %s: %w", field.Name, err)
		}
		joint := []byte{','}
		if i == 0 {
			joint = []byte(e.open())
		}
		if f == Lines {
			joint = append(appendJSONText(joint, []byte(field.Name)), ':')
		}
		e.before = append(e.before, joints{
			{newJoint(string(joint)), newJoint(string(joint) + `"`)},
			{newJoint(`"` + string(joint)), newJoint(`"` + string(joint) + `"`)},
		})
		e.joints += len(joint) + 2
	}
	return e, nil
}

func newJoint(text string) []byte { return slices.Grow([]byte(text), short) }

// open returns what stands before the first value of a row.
func (e *Encoder) open() string { return [...]string{"", "{", ",["}[e.form] }

// Head returns what stands before the first row: the line of names in CSV, nothing in the others.
func (e *Encoder) Head() (head []byte) {
	if e.form != CSV {
		return nil
	}
	for i, f := range e.schema.Fields() {
		if i > 0 {
			head = append(head, ',')
		}
		head = appendCSVText(head, []byte(f.Name))
	}
	return append(head, '\n')
}

// Append appends the rows of a record, which has the encoder's schema. The text is dst's own.
func (e *Encoder) Append(dst []byte, rec arrow.Record) ([]byte, error) {
	cols, err := columns(rec)
	if err != nil || rec.NumRows() == 0 {
		return dst, err
	}
	if e.form == CSV {
		e.names.markLookalikes(cols, int(rec.NumRows()))
	}
	if len(cols) > 0 {
		return e.appendRows(dst, cols, int(rec.NumRows())), nil
	}
	for range rec.NumRows() {
		dst = append(append(dst, e.open()...), e.after[0]...)
	}
	return dst, nil
}
