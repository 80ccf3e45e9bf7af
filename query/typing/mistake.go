package typing

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Operand is an expression with what was written, for messages.
type Operand struct {
	X ast.Expr
	E plan.Expr
}

// Describe says what the operand is: "age is INT", "'x' is text".
func (o Operand) Describe() string { return phrase.Typed(o.X, o.E.Type()) }

// Mirrored returns the comparison that holds with its sides exchanged.
func Mirrored(op ast.Op) ast.Op {
	switch op {
	case ast.OpLt:
		return ast.OpGt
	case ast.OpLe:
		return ast.OpGe
	case ast.OpGt:
		return ast.OpLt
	case ast.OpGe:
		return ast.OpLe
	}
	return op
}

// Mismatch is the error of a comparison between types that do not compare.
func Mismatch(op ast.Op, l, r Operand) error {
	e := diag.New(diag.Type, l.X.Span().To(r.X.Span()), "these do not compare: %s, %s", l.Describe(), r.Describe())
	// PostgreSQL reads a quoted constant as a value of the other type, and else has no such operator.
	e.SQLState = diag.UndefinedFunction
	if IsText(l.E) || IsText(r.E) {
		e.SQLState = diag.InvalidTextRepresentation
	}
	if hint := mismatchHint(op, l, r); hint != "" {
		e.Hint = hint
	} else if hint := mismatchHint(Mirrored(op), r, l); hint != "" {
		e.Hint = hint
	}
	return e
}

// WholeSetHint says what to write in place of a comparison of a SET with an array.
func WholeSetHint(set string) string {
	return fmt.Sprintf("test a whole SET as in cardinality(%s) = 0, or in the dialect postgresql %[1]s @> '{a,b}' AND %[1]s <@ '{a,b}'", set)
}

// mismatchHint says how to write a comparison so that it asks what was meant, with the value that was written. What
// is only an example begins with "as in".
func mismatchHint(op ast.Op, l, r Operand) string {
	a, c := l.E.Type(), r.E.Type()
	x, y := phrase.Expr(l.X), phrase.Expr(r.X)
	_, list := ast.Bare(r.X).(*ast.Param)
	switch {
	case list && c.Kind == schema.KindSet && op == ast.OpEq:
		return "write " + x + " IN " + y
	case list && c.Kind == schema.KindSet && op == ast.OpNe:
		return "write " + x + " NOT IN " + y
	case a.Kind == schema.KindSet && IsText(r.E) && strings.HasPrefix(r.E.(*plan.Const).Value.S, "{"):
		return WholeSetHint(x)
	case a.Kind == schema.KindSet && c.Kind == schema.KindText:
		if op == ast.OpNe {
			return "write NOT " + x + " HAS " + y
		}
		return "write " + x + " HAS " + y
	case a.Kind == schema.KindBool && !phrase.IsLiteral(l.X):
		return boolHint(op, x, r)
	case a.Numeric() && IsText(r.E) && !fixed(l):
		if s := r.E.(*plan.Const).Value.S; IsNumber(s) {
			return "write " + x + " " + op.String() + " " + s
		}
		return x + " compares with a number, as in " + x + " " + op.String() + " " + Example(a.Type)
	case a.Kind == schema.KindText && !IsText(l.E):
		return textHint(op, l, r)
	case a.Kind == schema.KindDuration && c.Numeric() && phrase.IsLiteral(r.X):
		return "a length of time has a unit: write " + x + " " + op.String() + " " + y + "d for days"
	case IsTime(l.E) && c.Kind == schema.KindDuration:
		return "write " + x + " WITHIN " + y + " for the last " + y + ", or " + x + " < now() - " + y + " for longer ago"
	case IsTime(l.E) && c.Numeric():
		return dateHint(op, x, a, r)
	}
	return ""
}

func fixed(o Operand) bool {
	_, ok := plan.AsConst(o.E)
	return ok
}

// boolHint is for email_opt_in = 'true'.
func boolHint(op ast.Op, x string, r Operand) string {
	truth := ""
	if IsText(r.E) {
		truth = strings.ToLower(r.E.(*plan.Const).Value.S)
	} else if c, ok := plan.AsConst(r.E); ok && c.Value.Kind == schema.KindInt && c.Value.I >= 0 && c.Value.I <= 1 {
		truth = [...]string{"false", "true"}[c.Value.I]
	}
	switch {
	case truth == "true" && op == ast.OpEq, truth == "false" && op == ast.OpNe:
		return "write " + x
	case truth == "false" && op == ast.OpEq, truth == "true" && op == ast.OpNe:
		return "write NOT " + x
	}
	return x + " is true or false by itself, and NOT " + x + " is the opposite"
}

// textHint is for a column of text that holds something else: texts compare by their bytes, so that '9' > '30'.
func textHint(op ast.Op, l, r Operand) string {
	x, y, c := phrase.Expr(l.X), phrase.Expr(r.X), r.E.Type()
	cast := func(t string) string { return "TRY_CAST(" + x + " AS " + t + ")" }
	switch {
	case c.Numeric() && fixed(r) && (op == ast.OpEq || op == ast.OpNe):
		return fmt.Sprintf("write %s %s %s for the same text, or %s %[2]s %[5]s if %[1]s holds numbers", x, op, phrase.Text(y), cast(fmt.Sprintf("DECIMAL(%d)", decimalsFor(c))), y)
	case c.Numeric():
		return fmt.Sprintf("if %s holds numbers, write %s %s %s", x, cast(fmt.Sprintf("DECIMAL(%d)", decimalsFor(c))), op, y)
	case c.Kind == schema.KindBool:
		return fmt.Sprintf("if %s holds true and false, write %s %s %s", x, cast("BOOL"), op, y)
	case c.Kind == schema.KindDuration:
		return fmt.Sprintf("if %s holds dates, write %s WITHIN %s for the last %[3]s, or %[2]s < now() - %[3]s for longer ago", x, cast("TIMESTAMP"), y)
	}
	return ""
}

// decimalsFor is how many decimals a text has that is compared with a number, so that no digit of it is lost.
func decimalsFor(t plan.Type) int {
	const money = 2
	if t.Kind == schema.KindDecimal && t.Scale != plan.AnyScale {
		return max(money, int(t.Scale))
	}
	return money
}

// dateHint is for signup_at > 20260401 and birthday < 1990.
func dateHint(op ast.Op, x string, a plan.Type, r Operand) string {
	const firstYear, lastYear = 1000, 9999
	if c, ok := plan.AsConst(r.E); ok && c.Value.Kind == schema.KindInt {
		if c.Value.I >= firstYear && c.Value.I <= lastYear {
			return fmt.Sprintf("write year(%s) %s %d", x, op, c.Value.I)
		}
		day := fmt.Sprintf("%04d-%02d-%02d", c.Value.I/10000, c.Value.I/100%100, c.Value.I%100)
		if _, _, err := calendar.ParseDate(day); err == nil && a.Kind == schema.KindTimestamp && (op == ast.OpEq || op == ast.OpNe) {
			return fmt.Sprintf("write %s DURING '%s'", strings.TrimPrefix(map[bool]string{true: "NOT "}[op == ast.OpNe]+x, " "), day)
		} else if err == nil {
			return fmt.Sprintf("write %s %s '%s'", x, op, day)
		}
	}
	return fmt.Sprintf("a date is written as in %s %s %s; for parts of a date there are year(x), month(x) and day(x)", x, op, Example(a.Type))
}

// Recast returns x with what stands in the place of of written as a number, a text that holds numbers with TRY_CAST,
// where all values beside it are numbers; it is for the hints of IN and BETWEEN, which compare several times.
func Recast(of Operand, values []Operand) (left ast.Expr, right []ast.Expr, ok bool) {
	scale := plan.Of(schema.KindInt)
	for _, v := range values {
		c, is := plan.AsConst(v.E)
		switch {
		case !is:
			return nil, nil, false
		case of.E.Type().Kind == schema.KindText && c.T.Numeric():
			scale = Wider(scale, c.T)
			right = append(right, v.X)
		case of.E.Type().Numeric() && c.Value.Kind == schema.KindText && IsNumber(c.Value.S):
			right = append(right, &ast.Literal{Kind: ast.LitFloat, Text: c.Value.S})
		case of.E.Type().Numeric() && c.T.Numeric():
			right = append(right, v.X)
		default:
			return nil, nil, false
		}
	}
	if of.E.Type().Numeric() {
		return of.X, right, true
	}
	return &ast.TryCast{X: of.X, Type: ast.TypeName{Name: "DECIMAL", Args: []int{decimalsFor(scale)}}}, right, true
}

// IsNumber says whether a text reads as a number.
func IsNumber(s string) bool {
	_, err := strconv.ParseFloat(s, 64)
	return err == nil && strings.Trim(s, "+-.0123456789eE") == ""
}

// isDuration says whether a constant text reads as a duration.
func isDuration(e plan.Expr) bool {
	c, ok := plan.AsConst(e)
	if !ok || c.Value.Kind != schema.KindText {
		return false
	}
	_, err := calendar.ParseDuration(c.Value.S)
	return err == nil
}

// NoArith is the error of + - * / between types that have none.
func NoArith(x *ast.Binary, l, r Operand) error {
	e := diag.New(diag.Type, x.Span(), "there is no %s between these: %s, %s", x.Op, l.Describe(), r.Describe())
	a, c := l.E.Type(), r.E.Type()
	switch {
	case (IsTime(l.E) || a.Kind == schema.KindDuration) && c.Numeric() && phrase.IsLiteral(r.X):
		return e.WithHint("a length of time has a unit: write %sd for days", phrase.Expr(r.X))
	case IsTime(l.E) && isDuration(r.E):
		return e.WithHint("a length of time has no quotes: write %s %s %s", phrase.Expr(l.X), x.Op, r.E.(*plan.Const).Value.S)
	case a.Kind == schema.KindSet || c.Kind == schema.KindSet:
		return e.WithHint("values of a set are tested with HAS; UPSERT adds and removes them: tags = tags + 'vip'")
	case a.Kind == schema.KindText && c.Kind == schema.KindText:
		if x.Op == ast.OpAdd {
			return e.WithHint("to join them write concat(%s, %s); if they hold numbers, write TRY_CAST(%[1]s AS DECIMAL(2))", phrase.Expr(l.X), phrase.Expr(r.X))
		}
		return e.WithHint("if they hold numbers, write TRY_CAST(%s AS DECIMAL(2))", phrase.Expr(l.X))
	case a.Kind == schema.KindText:
		return e.WithHint("if it holds numbers, write TRY_CAST(%s AS DECIMAL(2))", phrase.Expr(l.X))
	case c.Kind == schema.KindText:
		return e.WithHint("if it holds numbers, write TRY_CAST(%s AS DECIMAL(2))", phrase.Expr(r.X))
	}
	return e
}

// NoCondition is the error of a value where a condition must stand.
func NoCondition(x ast.Expr, t plan.Type) error {
	what := phrase.Typed(x, t)
	e := diag.New(diag.Type, x.Span(), "%s, which is no condition", what)
	if n, ok := ast.Bare(x).(*ast.Name); ok {
		return e.WithHint("compare it, as in %s = %s, or write %[1]s IS NOT NULL", phrase.Expr(n), Example(t.Type))
	}
	if a, ok := ast.Bare(x).(*ast.Aggregate); ok {
		return e.WithHint("compare it, as in %s > %s", phrase.Expr(a), Example(t.Type))
	}
	return e.WithHint("a condition is a comparison, a BOOL attribute, DID … and the like")
}

// Example returns a literal of a type, for hints.
func Example(t schema.Type) string {
	switch t.Kind {
	case schema.KindInt:
		return "30"
	case schema.KindFloat, schema.KindDecimal:
		return "9.99"
	case schema.KindBool:
		return "TRUE"
	case schema.KindDate:
		return "'2026-04-01'"
	case schema.KindTimestamp:
		return "'2026-04-01 10:00'"
	case schema.KindDuration:
		return "30d"
	}
	return "'a'"
}
