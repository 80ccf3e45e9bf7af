package bind

import (
	"cmp"
	"regexp"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/period"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// A cell of a CSV is both a text and the value that the text stands for. It is bound as the text, so that functions of texts see its
// spelling. Comparisons, arithmetic and conditions cast it to the type that the survey of the file has found.

// cellTexts describes texts that are cells of a file or constants. They may have passed through coalesce or CASE.
type cellTexts struct {
	reads     schema.Type // the common type of the columns; TEXT if there is none
	shown     schema.Type // the same by their cells alone
	zone      *calendar.Zone
	constants []string

	// Each of these holds if it does for one of the columns.
	declared, hasTimesOfDay, staysDate bool
}

// cellTextsOf describes the operands that are texts.
func cellTextsOf(b *binder, operands ...operand) cellTexts {
	var cells cellTexts
	if b.scope.Kind != names.OfFile {
		return cells
	}
	for _, o := range operands {
		cells.add(o.E, b.scope.Columns)
	}
	cells.zone = cmp.Or(cells.zone, b.zone)
	return cells
}

func (c *cellTexts) add(e plan.Expr, columns []names.Column) {
	if e.Type().Kind != schema.KindText {
		return
	}
	switch e := e.(type) {
	case *plan.Const:
		if !e.Value.Null() {
			c.constants = append(c.constants, e.Value.S)
		}
		return
	case *plan.Prop:
		column := columns[e.ByEvent[0]]
		c.reads = schema.Widen(c.reads, column.Reads)
		c.shown = schema.Widen(c.shown, column.Infer)
		c.zone = cmp.Or(c.zone, column.Zone)
		c.declared = c.declared || column.Declared
		c.hasTimesOfDay = c.hasTimesOfDay || column.HasTimesOfDay
		c.staysDate = c.staysDate || column.StaysDate
		return
	}
	alternatives := alternativesOf(e)
	for _, alternative := range alternatives {
		c.add(alternative, columns)
	}
	if alternatives == nil {
		c.reads = e.Type().Type
		c.shown = e.Type().Type
	}
}

// alternativesOf returns the values among which an expression only chooses.
func alternativesOf(e plan.Expr) (values []plan.Expr) {
	switch e := e.(type) {
	case *plan.Call:
		if e.Fn == plan.FnCoalesce {
			return e.Args
		}
	case *plan.Case:
		for _, when := range e.Whens {
			values = append(values, when.Then)
		}
		return append(values, e.Else)
	}
	return nil
}

func isTimeType(t schema.Type) bool {
	return t.Kind == schema.KindDate || t.Kind == schema.KindTimestamp
}

// areTimestampCells says whether some operand is a column with times of day, which is not stored as a DATE.
func areTimestampCells(b *binder, operands []operand) bool {
	cells := cellTextsOf(b, operands...)
	return cells.hasTimesOfDay && cells.reads.Kind != schema.KindDate
}

// cast reads an operand as a type. If the survey has found only such values, any other cell is a word for no value and becomes null.
// Otherwise it rejects its row.
func (c *cellTexts) cast(o *operand, to schema.Type) {
	t := plan.Type{Type: to}
	if to.Kind != schema.KindFloat {
		t = typing.Loose(t)
	}
	o.E = &plan.Cast{X: o.E, T: t, Must: schema.Widen(c.shown, to).Kind == schema.KindText}
}

// typeCells casts cells to the type that they show, for an operator that takes no texts.
func typeCells(b *binder, o *operand, takes func(schema.Type) bool) {
	if cells := cellTextsOf(b, *o); takes(cells.shown) {
		cells.cast(o, cells.shown)
	}
}

// typeCellsAs casts a column to the only kind that an operator takes.
func typeCellsAs(b *binder, o *operand, kind schema.Kind) {
	typeCells(b, o, func(t schema.Type) bool { return t.Kind == kind })
	if isFileText(b, o.E) {
		o.E = &plan.Cast{X: o.E, T: plan.Of(kind), Must: true}
	}
}

// typeCastCells reads timestamps as such before a cast to DATE, because a text with a time of day is no DATE. A column of midnights
// keeps the days that are written, whatever their zone: many programs export dates that way.
func typeCastCells(b *binder, x *ast.TryCast, o *operand) {
	if x.Type.Name != "DATE" {
		return
	}
	cells := cellTextsOf(b, *o)
	hasBadCells := cells.shown.Kind == schema.KindText
	// Before the survey, a bare cast would pass for a copied column, whose type nobody asks for.
	isUnknown := cells.shown.Kind == schema.KindNull && isFileText(b, o.E)
	mayHaveTimes := isUnknown || cells.shown.Kind == schema.KindTimestamp || hasBadCells && cells.reads.Kind == schema.KindTimestamp
	date := plan.Of(schema.KindDate)
	day := &plan.Cast{X: &plan.Cast{X: o.E, T: plan.Of(schema.KindTimestamp), Must: x.Strict}, T: date}
	switch {
	case cells.hasTimesOfDay && (mayHaveTimes || isFileText(b, o.E)):
		o.E = day
	case mayHaveTimes:
		o.E = callOf(plan.FnCoalesce, date, &plan.Cast{X: o.E, T: date}, day)
	}
}

// typeComparedCells has cells compared as the values that they stand for. ordered is false for a test of equality.
func typeComparedCells(b *binder, operands []operand, ordered bool) error {
	cells := cellTextsOf(b, operands...)
	to := cells.reads
	if !isTimeType(to) && !to.Numeric() && (to.Kind != schema.KindBool || ordered) {
		return nil
	}
	for _, o := range operands {
		if t := o.E.Type().Type; t.Kind != schema.KindText && schema.Widen(to, t).Kind == schema.KindText {
			return nil
		}
	}
	for _, text := range cells.constants {
		if ordered && cells.declared && to.Numeric() && IsPlainNumber(text) {
			continue
		}
		// Any other number in quotes is a text, as in version = '1.10' or zip >= '8'.
		if !isTimeType(to) {
			return nil
		}
		_, _, err := cells.zone.ParseInstant(text)
		switch {
		case err != nil && ordered && yearLast.MatchString(text):
			return period.NoDate(operands[0].X.Span().To(operands[len(operands)-1].X.Span()), text, err)
		case err != nil: // such as the prefix '2026'
			return nil
		}
		if _, _, err := calendar.ParseDate(text); err != nil {
			to = schema.Type{Kind: schema.KindTimestamp}
		}
	}
	return cells.castAll(b, operands, to)
}

var plainNumber = regexp.MustCompile(`^-?\d+(\.\d+)?$`)

// IsPlainNumber says whether a text is digits, with at most a minus and a decimal point.
func IsPlainNumber(text string) bool { return plainNumber.MatchString(text) }

// yearLast matches dates that have no useful order as texts.
var yearLast = regexp.MustCompile(`^\d\d?[./-]\d\d?[./-]\d{4}`)

func (c *cellTexts) castAll(b *binder, operands []operand, to schema.Type) (err error) {
	// Beside a value that has a type, a column takes that one.
	hasType := slices.ContainsFunc(operands, func(o operand) bool { return o.E.Type().Kind != schema.KindText && !plan.Nothing(o.E) })
	for i := 0; i < len(operands) && err == nil; i++ {
		o := &operands[i]
		constant, isConstant := plan.AsConst(o.E)
		switch {
		case o.E.Type().Kind != schema.KindText, hasType && isFileText(b, o.E):
		case !isConstant || constant.Value.Null():
			c.cast(o, to)
		case to.Numeric():
			o.E, err = constantAs(*o, constant.Value.S, typing.AnyNumber)
		case to.Kind == schema.KindTimestamp:
			var ms int64
			ms, _, err = c.zone.ParseInstant(constant.Value.S)
			o.E = plan.IntConst(to.Kind, ms)
		}
	}
	return err
}
