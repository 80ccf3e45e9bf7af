package tabular

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// The questions about the cells of a column.
const (
	QuestionNumberOrList diag.QuestionCode = "number_or_list"
	QuestionDecimalMark  diag.QuestionCode = "decimal_mark"
	QuestionLeadingZeros diag.QuestionCode = "leading_zeros"
	QuestionPercentScale diag.QuestionCode = "percent_scale"
	QuestionCurrencies   diag.QuestionCode = "mixed_currencies"
	QuestionSerialDate   diag.QuestionCode = "serial_date"
	QuestionDateOrder    diag.QuestionCode = "date_order"
	QuestionCentury      diag.QuestionCode = "century"
	QuestionTimeZone     diag.QuestionCode = "time_zone"
	QuestionSetSeparator diag.QuestionCode = "set_separator"
	QuestionStrayCells   diag.QuestionCode = "stray_cells"
	QuestionNullID       diag.QuestionCode = "null_or_id"
	QuestionEmptyID      diag.QuestionCode = "empty_or_id"
	QuestionAccents      diag.QuestionCode = "decomposed_accents"
)

// Doubt is a question to the person who loads a file: a column whose cells can be read in several ways.
type Doubt struct {
	Code    diag.QuestionCode
	Column  string
	Line    int64 // of the first such cell
	Value   string
	Says    string // of that cell: `may have its day or its month first`
	Answers []Answer

	arises family // if the column is read as one of these
}

// Answer is one reading of a column. It has an option, a type that the column's target must be given, or both.
type Answer struct {
	Name, Meaning string
	Option, Value string // the option timezone without a value stands for the zone of the base
	Type          schema.Type

	further  string // values for which the option is repeated, one a line
	isOfFile bool   // the option cannot name a column
}

// Error returns the question in one line.
func (d *Doubt) Error() string {
	return fmt.Sprintf("column %s, line %d: %q %s", d.Column, d.Line, d.Value, d.Says)
}

// Options lists the options that answer the question: `decimal = '.' or decimal = ','`.
func (d *Doubt) Options() string {
	var options []string
	for _, a := range d.Answers {
		if a.Value != "" && !a.Type.Storable() {
			options = append(options, a.For(""))
		}
	}
	return strings.Join(options, " or ")
}

// For writes the answer's option for one column, or for all if column is empty.
func (a Answer) For(column string) string {
	values := []string{a.Value}
	if a.further != "" {
		values = append(values, strings.Split(a.further, "\n")...)
	}
	for i, value := range values {
		if column != "" && !a.isOfFile {
			value = column + "=" + value
		}
		values[i] = a.Option + " = '" + strings.ReplaceAll(value, "'", "''") + "'"
	}
	return strings.Join(values, ", ")
}

func (e *Evidence) doubt(code diag.QuestionCode, arises family, at exampleCell, says string, answers ...Answer) *Doubt {
	return &Doubt{Code: code, Column: e.name, Line: at.line, Value: at.text, Says: says, Answers: answers, arises: arises}
}

// Doubt returns the first thing that must be asked before the column is read as a type; nil if nothing must.
func (f *Finding) Doubt(t schema.Type) *Doubt {
	return f.firstDoubt(func(d *Doubt) bool { return d.arises&familyOf(t) != 0 })
}

// Asks returns the column's doubt of a code, or nil.
func (f *Finding) Asks(code diag.QuestionCode) *Doubt {
	return f.firstDoubt(func(d *Doubt) bool { return d.Code == code })
}

func (f *Finding) firstDoubt(matches func(*Doubt) bool) *Doubt {
	if i := slices.IndexFunc(f.doubts, matches); i >= 0 {
		return f.doubts[i]
	}
	return nil
}

func (f *Finding) ask(d *Doubt) {
	if d != nil {
		f.doubts = append(f.doubts, d)
	}
}

// ErrTwoReadings is wrapped by the error of a text that has two values, of which the form does not choose one.
var ErrTwoReadings = errors.New("two readings")

// twoReadings is the error of one cell that a Doubt concerns.
type twoReadings struct {
	code diag.QuestionCode
	text string
}

func (e twoReadings) Error() string { return e.text }
func (twoReadings) Unwrap() error   { return ErrTwoReadings }

// of returns the error of another cell that the doubt concerns.
func (d *Doubt) of(cell string) error {
	var choices []Choice
	for _, a := range d.Answers {
		if a.Value != "" && !a.Type.Storable() {
			choices = append(choices, Choice{a.Option, a.Value})
		}
	}
	return advise(twoReadings{d.Code, fmt.Sprintf("%.60q %s", cell, d.Says)}, "say "+d.Options(), choices...)
}

// QuestionOf returns the code of the question that the error of a cell raises, or "".
func QuestionOf(err error) diag.QuestionCode {
	two, _ := errors.AsType[twoReadings](err)
	return two.code
}
