package bind

import (
	"math"
	"slices"
	"strconv"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// A parameter whose type does not fit the column that it meets is read as a batch reads a cell of that column: "31" is an INT, and
// 10115 is a TEXT. This file has that rule for assignments, comparisons, lists and ids. A parameter that cannot be read stays as it
// was sent, and its place reports the mismatch.

// cellUse says how a parameter meets a column.
type cellUse uint8

const (
	comparedCell cellUse = iota
	declaredCell         // assigned to a column whose type is declared
	inferredCell         // assigned to a column whose type widens rather than lose a part of a value
)

// readAsCell converts an operand to a type, if it is a parameter that still has the type with which it was sent.
func readAsCell(b *binder, o *operand, t schema.Type, use cellUse) {
	p, isParam := ast.Bare(o.X).(*ast.Param)
	c, isConst := plan.AsConst(o.E)
	if !isParam || !isConst || c.Value.Kind != b.params[p.Name].Kind {
		return
	}
	v, ok := cellOf(b, b.params[p.Name], t, use)
	if !ok {
		return
	}
	o.E = &plan.Const{Value: v, T: plan.Type{Type: v.Type()}}
	if isTimeType(v.Type()) {
		b.noteType(o.E, anyType)
	}
	b.rewrites.noteCell(p, v)
}

// readBesideColumns converts the parameters among some operands to the type of those that are no constants. If the operands are put
// in order, no number becomes a text, because '9' comes after '10'.
func readBesideColumns(b *binder, operands []operand, ordered bool) {
	if len(b.params) == 0 {
		return
	}
	columns := slices.DeleteFunc(slices.Clone(operands), func(o operand) bool {
		_, isConst := plan.AsConst(o.E)
		return isConst || isFileText(b, o.E)
	})
	t := b.supertype(columns).Type
	if t.Kind == schema.KindSet || t.Kind == schema.KindText && ordered {
		return
	}
	for i := range operands {
		readAsCell(b, &operands[i], t, comparedCell)
	}
}

// listAsCells returns the value of a list parameter, with its elements written as values of the type that is looked for in it.
func listAsCells(b *binder, p *ast.Param, of schema.Type) schema.Value {
	list := b.params[p.Name]
	if of.Kind == schema.KindText || keepsOwnType(p, ElementKind(list), of) {
		return list
	}
	list.Set = slices.Clone(list.Set)
	for i, text := range list.Set {
		if of.Numeric() && typing.IsNumber(text) {
			continue
		}
		v, ok := cellOf(b, schema.Value{Kind: schema.KindText, S: text}, of, comparedCell)
		if ok && !v.Null() {
			list.Set[i] = ValueText(v)
		}
	}
	b.rewrites.noteCell(p, list)
	return list
}

// cellOf reads a value as one of a type. ok is false if the value needs no reading, or has none.
func cellOf(b *binder, v schema.Value, t schema.Type, use cellUse) (_ schema.Value, ok bool) {
	if !t.Storable() || fitsAsSent(b, v, t) {
		return v, false
	}
	text, ok := sentText(v)
	isNumber := v.Type().Numeric()
	switch {
	case !ok:
		return v, false
	case v.Kind == schema.KindSet:
		return schema.Value{Kind: schema.KindText, S: text}, t.Kind == schema.KindText && use == declaredCell
	case t.Kind == schema.KindText, t.Kind == schema.KindKey:
		return schema.Value{Kind: schema.KindText, S: text}, true
	case t.Kind == schema.KindSet:
		return schema.Value{Kind: schema.KindSet, Set: []string{text}}, isNumber
	case v.Kind == schema.KindBool, b.readCell == nil:
		return v, false
	}
	return b.readCell(text, isNumber, t, use == inferredCell, b.zone)
}

// fitsAsSent reports whether the rules for literals give a value a meaning beside a type.
func fitsAsSent(b *binder, v schema.Value, t schema.Type) bool {
	from := v.Type()
	switch {
	case v.Null(), from.Kind == t.Kind, from.Numeric() && t.Numeric():
		return true
	case from.Kind != schema.KindText:
		return false
	case isTimeType(t) && b.postgres(): // the dialect has PostgreSQL's own reading
		return true
	case t.Kind == schema.KindDate:
		_, _, err := calendar.ParseDate(v.S)
		return err == nil
	case t.Kind == schema.KindTimestamp:
		_, err := b.readInstant(v.S)
		return err == nil
	}
	return t.Kind == schema.KindKey || t.Kind == schema.KindSet
}

// sentText returns the text that a value has in JSON, without quotes. See Options.Params for that of a FLOAT or a list.
func sentText(v schema.Value) (text string, ok bool) {
	switch v.Kind {
	case schema.KindText, schema.KindBool, schema.KindInt, schema.KindDecimal:
		return ValueText(v), true
	case schema.KindFloat:
		if v.S == "" { // from 2^53 on it may have lost its last digits
			return strconv.FormatFloat(v.F, 'f', -1, 64), math.Abs(v.F) < 1<<53
		}
	}
	return v.S, v.S != ""
}
