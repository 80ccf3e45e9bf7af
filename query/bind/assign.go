package bind

import (
	"encoding/json"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/period"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// assigned coerces the value of an assignment to the column's type. The result is a constant, a null, or an expression with
// a cast that fails if a value does not fit.
func (b *binder) assigned(name string, t schema.Type, o operand) (plan.Expr, error) {
	c, ok := plan.AsConst(o.E)
	switch {
	case plan.Nothing(o.E):
		return &plan.Const{}, nil
	case ok:
		return b.assignedConst(name, t, o, c)
	case !assignable(b, o.E, t):
		return nil, b.assignmentTypeError(name, t, o)
	case o.E.Type().Type == t && !isFileText(b, o.E):
		return o.E, nil
	}
	return &plan.Cast{X: o.E, T: plan.Type{Type: t}, Must: true}, nil
}

// assignable reports whether values of an expression's type may be stored as a type, row by row.
func assignable(b *binder, e plan.Expr, t schema.Type) bool {
	from := e.Type()
	switch {
	case isFileText(b, e), from.Kind == t.Kind, from.Numeric() && t.Numeric():
		return true
	case t.Kind == schema.KindText, t.Kind == schema.KindKey:
		return from.Kind == schema.KindInt || from.Kind == schema.KindText || from.Kind == schema.KindDecimal
	case from.Kind == schema.KindText:
		return true // a text column of a typed file may well hold dates and numbers
	case from.Numeric() && (t.Kind == schema.KindTimestamp || t.Kind == schema.KindDate):
		_, isColumn := e.(*plan.Prop)
		return isColumn && b.scope.Kind == names.OfFile // a Unix timestamp
	}
	return from.Kind == schema.KindDate && t.Kind == schema.KindTimestamp
}

func (b *binder) assignmentTypeError(name string, t schema.Type, o operand) error {
	e := diag.New(diag.Type, o.X.Span(), "%s is %s; %s", phrase.Name(name), t, o.Describe())
	if _, isParam := ast.Bare(o.X).(*ast.Param); isParam && typing.IsText(o.E) {
		return e.WithHint("its text is no %s; send a value such as %s", t, typing.Example(t))
	}
	if typing.IsText(o.E) || phrase.IsLiteral(o.X) {
		if c, ok := plan.AsConst(o.E); ok && t.Numeric() && typing.IsNumber(c.Value.S) {
			return e.WithHint("write %s = %s", phrase.Name(name), c.Value.S)
		} else if ok && t.Kind == schema.KindText {
			return e.WithHint("write %s = %s", phrase.Name(name), phrase.Text(phrase.Expr(o.X)))
		}
		return e.WithHint("it is written as in %s = %s", phrase.Name(name), typing.Example(t))
	}
	return e
}

func (b *binder) assignedConst(name string, t schema.Type, o operand, c *plan.Const) (plan.Expr, error) {
	v := c.Value
	switch {
	case c.T.Numeric() && t.Numeric():
		return b.assignedNumber(name, t, o, c)
	case v.Kind == schema.KindText && t.Kind == schema.KindTimestamp: // a repeated time is read as in a file, and not refused
		ms, err := b.readInstant(v.S)
		if err != nil {
			return nil, period.NoDate(o.X.Span(), v.S, err)
		}
		return plan.IntConst(t.Kind, ms), nil
	case v.Kind == schema.KindText && typing.Rank(t.Kind) > 0, v.Kind == schema.KindDate && t.Kind == schema.KindTimestamp:
		err := b.coerce(&o, plan.Type{Type: t})
		return o.E, err
	case v.Kind == schema.KindText && t.Kind == schema.KindSet:
		return b.setFromText(name, o, v.S)
	case v.Kind != t.Kind:
		return nil, b.assignmentTypeError(name, t, o)
	case v.Kind == schema.KindSet:
		return o.E, checkSet(name, o, v.Set)
	case v.Kind == schema.KindText:
		return o.E, checkText(name, o.X.Span(), v.S)
	}
	return o.E, nil
}

func checkSet(name string, o operand, set []string) error {
	if len(set) > schema.MaxSetValues {
		return diag.New(diag.Limit, o.X.Span(), "the set %s has at most %d values, not %d", phrase.Name(name), schema.MaxSetValues, len(set))
	}
	for _, v := range set {
		if len(v) > schema.MaxSetValueBytes || !utf8.ValidString(v) {
			return diag.New(diag.Limit, o.X.Span(), "a value of the set %s is UTF-8 of at most %d bytes", phrase.Name(name), schema.MaxSetValueBytes)
		}
	}
	return nil
}

func checkText(name string, at diag.Span, s string) error {
	if len(s) > schema.MaxTextBytes {
		return diag.New(diag.Limit, at, "the text of %s is %d bytes long; a TEXT has at most %d", phrase.Name(name), len(s), schema.MaxTextBytes)
	}
	if !utf8.ValidString(s) {
		return diag.New(diag.Invalid, at, "the text of %s is not valid UTF-8", phrase.Name(name))
	}
	return nil
}

// setFromText converts a text to a SET. A JSON array gives its elements, as in files, and any other text gives one element.
func (b *binder) setFromText(name string, o operand, s string) (plan.Expr, error) {
	if strings.HasPrefix(strings.TrimSpace(s), "{") {
		if b.postgres() || b.arrayTexts {
			return setOfArray(name, o, s)
		}
		b.warn(o.X.Span(), bracesInSet)
	}
	var values []string
	if strings.HasPrefix(strings.TrimSpace(s), "[") && json.Unmarshal([]byte(s), &values) == nil {
		c := setConst(values)
		return c, checkSet(name, o, c.Value.Set)
	}
	if len(s) > schema.MaxSetValueBytes || !utf8.ValidString(s) {
		return nil, diag.New(diag.Limit, o.X.Span(), "a value of the set %s is UTF-8 of at most %d bytes", phrase.Name(name), schema.MaxSetValueBytes)
	}
	return &plan.Const{Value: schema.Value{Kind: schema.KindSet, Set: []string{s}}, T: plan.Of(schema.KindSet)}, nil
}

func setOfArray(name string, o operand, s string) (plan.Expr, error) {
	values, ok := parse.TextArray(s)
	if !ok {
		return nil, diag.New(diag.Type, o.X.Span(), "%s is SET, and takes an array of one dimension without nulls", phrase.Name(name)).
			WithSQLState(diag.InvalidTextRepresentation).WithHint(`write '{a,"b c"}'`)
	}
	c := setConst(values)
	return c, checkSet(name, o, c.Value.Set)
}

// assignedNumber converts a numeric constant to a column's type. It rejects a value that would need rounding.
func (b *binder) assignedNumber(name string, t schema.Type, o operand, c *plan.Const) (plan.Expr, error) {
	switch {
	case c.T.Type == t:
		return c, nil
	case t.Kind == schema.KindFloat:
		f, _ := strconv.ParseFloat(decimalText(c.Value), 64)
		return &plan.Const{Value: schema.Value{Kind: t.Kind, F: f}, T: plan.Type{Type: t}}, nil
	case c.T.Kind == schema.KindFloat:
		return &plan.Cast{X: c, T: plan.Type{Type: t}, Must: true}, nil
	}
	v := c.Value
	if v.Scale > t.Scale {
		v = typing.ShortValue(v)
	}
	i := v.I
	scale := v.Scale
	for ; scale > t.Scale && i%10 == 0; scale-- {
		i /= 10
	}
	if scale > t.Scale {
		return nil, diag.New(diag.Type, o.X.Span(), "%s has more decimals than %s, which is %s", phrase.Expr(o.X), phrase.Name(name), t)
	}
	for ; scale < t.Scale; scale++ {
		if i*10/10 != i {
			return nil, diag.New(diag.Overflow, o.X.Span(), "%s is too large for %s, which is %s", phrase.Expr(o.X), phrase.Name(name), t)
		}
		i *= 10
	}
	return &plan.Const{Value: schema.Value{Kind: t.Kind, Scale: t.Scale, I: i}, T: plan.Type{Type: t}}, nil
}

// decimalText formats an INT or DECIMAL in exponent notation, for strconv.ParseFloat.
func decimalText(v schema.Value) string {
	return strconv.FormatInt(v.I, 10) + "e-" + strconv.Itoa(int(v.Scale))
}
