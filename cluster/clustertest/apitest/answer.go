package apitest

import (
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
)

// Sink is api.Sink.
type Sink interface {
	Begin(*arrow.Schema) error
	Record(arrow.Record) error
	Message(text string) error
}

// Answer is a sink that keeps an answer as text, a row a line with cells between bars.
type Answer struct {
	Names  []string
	Rows   []string
	Text   string // the message of a statement without rows
	During func() // called with each record
}

// Begin implements Sink.
func (a *Answer) Begin(s *arrow.Schema) error {
	for _, f := range s.Fields() {
		a.Names = append(a.Names, f.Name)
	}
	return nil
}

// Record implements Sink.
func (a *Answer) Record(r arrow.Record) error {
	for i := range int(r.NumRows()) {
		var cells []string
		for _, c := range r.Columns() {
			cells = append(cells, cellText(c, i))
		}
		a.Rows = append(a.Rows, strings.Join(cells, " | "))
	}
	if a.During != nil {
		a.During()
	}
	return nil
}

func cellText(c arrow.Array, i int) string {
	if c.IsNull(i) {
		return "null"
	}
	return c.ValueStr(i)
}

// Message implements Sink.
func (a *Answer) Message(text string) error {
	a.Text = text
	return nil
}

// String returns the message, or the rows.
func (a *Answer) String() string {
	if a.Text != "" {
		return a.Text
	}
	return strings.Join(a.Rows, "\n")
}

// CompactAnswer is a sink that keeps an answer as text, without spaces around the bars.
type CompactAnswer struct {
	Rows []string
	Text string // the message of a statement without rows
}

// Begin implements Sink.
func (k *CompactAnswer) Begin(*arrow.Schema) error { return nil }

// Message implements Sink.
func (k *CompactAnswer) Message(text string) error {
	k.Text = text
	return nil
}

// Record implements Sink.
func (k *CompactAnswer) Record(r arrow.Record) error {
	for i := range int(r.NumRows()) {
		cells := make([]string, r.NumCols())
		for c := range cells {
			cells[c] = r.Column(c).ValueStr(i)
			if r.Column(c).IsNull(i) {
				cells[c] = array.NullValueStr
			}
		}
		k.Rows = append(k.Rows, strings.Join(cells, "|"))
	}
	return nil
}
