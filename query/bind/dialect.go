package bind

import (
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// The postgresql dialect gives an expression PostgreSQL's value and type, or rejects it. This file tracks the types, the
// dialect_* files compute the values, and differences.go warns at the same places in Muster's own dialect.
//
// PostgreSQL has more types than plans have kinds: 7 / 2 and sum(x) / 2 both divide INTs, but only the first truncates. So
// the binder keeps each node's PostgreSQL type in a side table.

// postgres reports whether the current expression has PostgreSQL's semantics. A stored text has them only inside ast.InPostgreSQL.
func (b *binder) postgres() bool {
	return b.dialect == ast.PostgreSQL && len(b.refs.path) == b.dialectDepth && b.lent == nil
}

// These types matter only while a statement is bound.
const (
	// plainType is the default type of a kind: int8, numeric, float8, text or timestamptz.
	plainType plan.SQLType = ""
	// anyType is the type of a quoted literal, or of a DATE among timestamps. It adopts the type of the other operands.
	anyType plan.SQLType = "unknown"
	// wholeDays is an interval in which every 24 hours count as a day, like the difference of two times.
	wholeDays plan.SQLType = "justified"
	// mixedScale is a numeric whose values PostgreSQL writes with different numbers of decimals.
	mixedScale plan.SQLType = "mixed"
)

// typed returns e with the SQL type t. It copies the node, which may be used elsewhere with another type.
func (b *binder) typed(e plan.Expr, t plan.SQLType) plan.Expr {
	t = trackedType(b, t)
	if b.sqlType(e) == t {
		return e
	}
	node := reflect.New(reflect.TypeOf(e).Elem())
	node.Elem().Set(reflect.ValueOf(e).Elem())
	b.keys.inherit(node.Interface().(plan.Expr), e)
	e = node.Interface().(plan.Expr)
	b.noteType(e, t)
	return e
}

// noteType records the SQL type of a new, unshared node.
func (b *binder) noteType(e plan.Expr, t plan.SQLType) {
	if !b.postgres() && trackedType(b, t) == plainType && !hasInferredType(b, e) {
		return
	}
	if b.sqlTypes == nil {
		b.sqlTypes = map[plan.Expr]plan.SQLType{}
	}
	b.sqlTypes[e] = t
}

// sqlType returns the recorded SQL type of an expression, or infers it from the operands.
func (b *binder) sqlType(e plan.Expr) plan.SQLType {
	t, ok := b.sqlTypes[e]
	if !ok && (b.postgres() || hasInferredType(b, e)) {
		t = b.inferredType(e)
	}
	return trackedType(b, t)
}

// hasInferredType reports whether Muster's dialect may give an expression the SQL type of its operands.
func hasInferredType(b *binder, e plan.Expr) bool {
	return len(b.sqlTypes) > 0 && (typing.IsTime(e) || e.Type().Kind == schema.KindDuration)
}

func (b *binder) inferredType(e plan.Expr) plan.SQLType {
	switch e := e.(type) {
	case *plan.Const:
		if e.Value.Kind == schema.KindInt && e.Value.I == int64(int32(e.Value.I)) {
			return plan.SQLInt4
		} else if e.T.Kind == schema.KindText {
			return anyType
		}
	case *plan.Related:
		return b.sqlType(e.X)
	case *plan.Neg:
		if b.isReal(e.X) {
			return plan.SQLReal
		}
	case *plan.Case:
		arms := []plan.Expr{e.Else}
		for _, when := range e.Whens {
			arms = append(arms, when.Then)
		}
		return b.commonType(e.T, arms...)
	case *plan.Call:
		switch e.Fn {
		case plan.FnCoalesce, plan.FnLeast, plan.FnGreatest, plan.FnAbs:
			return b.commonType(e.T, e.Args...)
		case plan.FnLength, plan.FnSize:
			return plan.SQLInt4
		}
	}
	return plainType
}

// commonType returns the SQL type of a choice among values, as in CASE, whose kinds have been unified to t.
func (b *binder) commonType(t plan.Type, values ...plan.Expr) plan.SQLType {
	var types []plan.SQLType
	for _, e := range values {
		if e == nil || plan.Nothing(e) {
			continue
		}
		own := b.sqlType(e)
		if t.Kind == schema.KindDecimal && (own == mixedScale || e.Type().Scale != t.Scale) {
			return mixedScale
		}
		if own != anyType {
			types = append(types, own)
		}
	}
	for _, own := range contagiousTypes {
		if t.Kind != schema.KindTimestamp && slices.Contains(types, own) {
			return own
		}
	}
	switch {
	case slices.Contains(types, plan.SQLReal) && !slices.Contains(types, plainType):
		return plan.SQLReal
	case len(types) == 0, t.Kind == schema.KindFloat, t.Kind == schema.KindDecimal:
		return plainType
	case slices.Contains(types, partsOfDays) && !slices.Contains(types, plainType):
		return partsOfDays
	case t.Kind == schema.KindText: // text and varchar convert to each other, so the first one stays
		return types[0]
	case slices.Contains(types, plan.SQLNumeric):
		return plan.SQLNumeric
	case slices.Contains(types, plainType):
		return plainType
	case slices.Contains(types, plan.SQLInt4):
		return plan.SQLInt4
	}
	return types[0]
}

// isNumeric reports whether a number is of PostgreSQL's type numeric.
func (b *binder) isNumeric(e plan.Expr) bool {
	return e.Type().Kind == schema.KindDecimal || b.sqlType(e) == plan.SQLNumeric
}

// isInteger reports whether a number is of one of PostgreSQL's integer types.
func (b *binder) isInteger(e plan.Expr) bool {
	return e.Type().Kind == schema.KindInt && !b.isNumeric(e)
}

// column returns a result column with its SQL type.
func (b *binder) column(name string, e plan.Expr) plan.Item {
	e = b.held(e)
	t := b.sqlType(e)
	if t == anyType || t == wholeDays || t == mixedScale {
		t = plainType
	}
	item := plan.Item{Name: name, X: e, SQLType: t}
	if b.forOperators {
		return item
	}
	return printed(b, item)
}

// printed returns a column as the statement's answer has it. PostgreSQL divides to at least 16 digits. A DECIMAL would keep only six
// decimals, so in that dialect a FLOAT carries a quotient.
func printed(b *binder, item plan.Item) plan.Item {
	if b.stores && item.SQLType == plan.SQLTimestamp {
		item.X = b.instantOfClock(item.X, b.zone)
		item.SQLType = plainType
	}
	if b.sendsFields && item.SQLType == plan.SQLTimestamp {
		item.X = fieldOfClock(item.X)
		item.SQLType = plainType
	}
	if b.postgres() && item.X.Type().IsFraction() {
		item.X = asFloat(item.X)
		item.SQLType = plan.SQLNumeric
	}
	return item
}

// asFloat returns a number as the nearest FLOAT.
func asFloat(e plan.Expr) plan.Expr {
	float := plan.Of(schema.KindFloat)
	if e.Type().Kind == schema.KindFloat {
		return e
	}
	if c, ok := plan.AsConst(e); ok && !c.Value.Null() {
		nearest, _ := exactValue(c.Value).Float64()
		return &plan.Const{Value: schema.Value{Kind: schema.KindFloat, F: nearest}, T: float}
	}
	return &plan.Cast{X: e, T: float}
}

// asNumeric returns a FLOAT as the exact number of its first 15 digits, which is what PostgreSQL's cast makes of it.
func asNumeric(e plan.Expr) plan.Expr {
	return plan.NamedNumeric.Call(typing.Quotient(typing.QuotientDecimals), e)
}

// numericLiteral returns a number that was written with an exponent as a numeric, with all the digits of its FLOAT.
func numericLiteral(b *binder, float *plan.Const) plan.Expr {
	const castDigits = 15 // those that asNumeric keeps
	size := math.Abs(float.Value.F)
	if size > 1e18 || size != 0 && size < 1e-18 { // outside the range of exact numbers
		return float
	}
	mantissa, exponent, _ := strings.Cut(ValueText(float.Value), "e")
	first, decimals, _ := strings.Cut(mantissa, ".")
	if len(decimals) < castDigits {
		return asNumeric(float)
	}
	digits, _ := strconv.ParseInt(first+decimals, 10, 64) // a FLOAT has at most 17
	power, _ := strconv.Atoi(exponent)
	shifted := b.calculate(intConst(digits), plan.Div, intConst(int64(math.Pow10(len(decimals)))))
	if power < 0 {
		return b.calculate(shifted, plan.Div, intConst(int64(math.Pow10(-power))))
	}
	return b.calculate(shifted, plan.Mul, intConst(int64(math.Pow10(power))))
}

// literal binds a literal; sign is "-" before a number.
func (b *binder) literal(x *ast.Literal, sign string) (plan.Expr, error) {
	e, err := typing.Literal(x, sign)
	if err == nil && x.Interval {
		b.markInterval(e, isOfDays(x))
	}
	if err != nil || x.Kind != ast.LitFloat || !b.postgres() {
		return e, err
	}
	return numericLiteral(b, e.(*plan.Const)), nil
}

// typeRule returns the aggregate whose typing rule applies. Unnesting can split an aggregate into an outer sum over an inner
// one for each contact, both with the same span. The outer sum must then keep the inner type, as max does.
func typeRule(name string, at ast.Span, arg ast.Expr) string {
	if name == "sum" && ast.Bare(arg).Span() == at {
		return "max"
	}
	return name
}

// typedAggregate gives a new aggregate node PostgreSQL's result type. arg is its argument before addend.
func (b *binder) typedAggregate(result plan.Expr, name string, distinct bool, arg plan.Expr) plan.Expr {
	// The formula of percentile_cont computes with percentiles, which must not be those of numbers in the order of texts.
	percent, _ := typing.Percentile(name)
	if name == "min" || name == "max" || percent > 0 && arg.Type().Kind == schema.KindInt {
		b.keys.inherit(result, arg)
	}
	own := b.sqlType(arg)
	kind := arg.Type().Kind
	switch {
	case distinct, name == "count", name == "distinct":
	case own == daysApart && name == "avg":
		b.noteType(result, partsOfDays)
	case (own == plan.SQLTimestamp || isOwnType(own)) && kind == result.Type().Kind:
		b.noteType(result, own)
	case !b.postgres():
	case result.Type().Kind == schema.KindFloat && (kind != schema.KindFloat || own == plan.SQLNumeric):
		return asNumeric(result)
	case own == plan.SQLReal && name == "sum":
		return b.asReal(result)
	case own == plan.SQLReal && (name == "avg" || name == "stddev" || name == "stddev_pop"):
	case name == "sum" && kind == schema.KindInt:
		if own != plan.SQLInt4 && own != plan.SQLInt2 {
			b.noteType(result, plan.SQLNumeric)
		}
	case own == mixedScale, name != "sum" && name != "avg" && kind == result.Type().Kind && kind != schema.KindText:
		b.noteType(result, own)
	}
	return result
}

// nullsFirst reports whether an ORDER BY term needs an extra sort key to put nulls first.
func (b *binder) nullsFirst(term ast.OrderItem, e plan.Expr) bool {
	if term.Desc && !term.NullsFirst && term.NullsAt == (ast.Span{}) && b.warns() && !b.neverNull(e) {
		b.warn(term.X.Span(), nullsLast)
	}
	return term.NullsFirst && (!b.postgres() || !b.neverNull(e))
}

// neverNull reports whether an expression is provably non-null. It is conservative.
func (b *binder) neverNull(e plan.Expr) bool {
	switch e := e.(type) {
	case *plan.Const:
		return !e.Value.Null()
	case *plan.Attr:
		return e.ID == schema.AttrIDOf || e.ID == schema.AttrCreatedAt
	case *plan.Prop:
		return b.scope.Table && (e.Name == "contact" || e.Name == "time" && e.ByEvent[b.scope.Events[0].ID] == schema.PropTime)
	case *plan.Agg:
		return e.Fn == plan.AggCount && e.Window.Own == nil
	case *plan.GroupRef:
		return !b.scope.group.partial && b.neverNull(b.scope.group.q.Group[e.Index])
	case *plan.TotalRef:
		t := b.scope.group.q.Totals[e.Index]
		return t.Fn <= plan.TotalDistinct || len(b.scope.group.q.Group) > 0 && !b.scope.group.partial && t.X.Type().Kind != schema.KindFloat && b.neverNull(t.X)
	case *plan.OverRef:
		return b.scope.group.q.Overs[e.Index].Fn <= plan.OverNtile
	case *plan.Cast:
		return typing.IsTime(e) && typing.IsTime(e.X) && b.neverNull(e.X)
	case *plan.Call:
		if e.Fn == plan.FnLeast || e.Fn == plan.FnGreatest {
			return !slices.ContainsFunc(e.Args, func(arg plan.Expr) bool { return !b.neverNull(arg) })
		}
		return e.Fn == plan.FnCoalesce && slices.ContainsFunc(e.Args, b.neverNull) || e.Fn == plan.FnDateTrunc && b.neverNull(e.Args[1])
	}
	return false
}

// notInDialect returns the error for something that Muster cannot compute as PostgreSQL does.
func notInDialect(at ast.Span, format string, args ...any) *diag.Error {
	return diag.New(diag.Invalid, at, dialectLacks+format, args...)
}
