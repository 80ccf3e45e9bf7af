package bind

import (
	"errors"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/formula"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// What only one dialect defines has that meaning in both. Muster's dialect borrows PostgreSQL's functions, and lends its formulas. The
// arguments keep the dialect of their statement.

// isWrittenOut reports whether an expression is a literal or a parameter, with or without casts.
func isWrittenOut(x ast.Expr) bool {
	switch x := ast.Bare(x).(type) {
	case *ast.Literal, *ast.Param:
		return true
	case *ast.TryCast:
		return isWrittenOut(x.X)
	}
	return false
}

// isBorrowedCall reports whether postgresFunctions has a call, and Muster lacks the function or these arguments of it.
func isBorrowedCall(x *ast.Call) bool {
	name := x.Fn.Name
	theirs, exists := postgresFunctions[name]
	if !exists || name == "nullif" {
		return false
	}
	own, isScalar := typing.Functions[name]
	_, isFormula := typing.Formulas[name]
	switch n := len(x.Args); {
	case !isScalar && !isFormula, exceedsFormula(x):
		return true
	case n < theirs.min || n > theirs.max:
		return false
	case isFormula:
		return formula.Of(x) == nil
	case name == "regexp_replace":
		return n == 4 && !replacesAll(x)
	case name == "substring" && n == 2:
		pattern, ok := ast.Bare(x.Args[1]).(*ast.Literal)
		return ok && pattern.Kind == ast.LitText && !typing.IsNumber(pattern.Text)
	}
	return len(x.Args) > own.Max
}

// exceedsFormula reports whether a call has arguments that only PostgreSQL's function of its name can take.
func exceedsFormula(x *ast.Call) bool {
	return x.Fn.Name == "instr" && len(x.Args) == 2 && !isWrittenOut(x.Args[1])
}

// timeFields has the names in extract of Muster's functions.
var timeFields = map[plan.Fn]string{plan.FnYear: "year", plan.FnMonth: "month", plan.FnDay: "day", plan.FnHour: "hour", plan.FnWeekday: "isodow"}

func isExtract(x *ast.Call) bool {
	return (x.Fn.Name == "extract" || x.Fn.Name == "date_part") && len(x.Args) == 2
}

// hasFields reports whether a duration is one time minus another, or may be such a column of a subquery.
func hasFields(b *binder, o operand) bool {
	return o.E.Type().Kind == schema.KindDuration && (b.relation != nil || formula.IsDifference(o.X))
}

// trackedType returns an SQL type as the current dialect knows it. Muster's knows those that borrowed functions return, and those
// of days_apart.go.
func trackedType(b *binder, t plan.SQLType) plan.SQLType {
	if _, isArray := t.Element(); isArray || t == plan.SQLTimestamp || t == plan.SQLJSON || isOwnType(t) || b.postgres() {
		return t
	}
	return plainType
}

// lentFormula returns the formula of a function that PostgreSQL lacks, in its dialect, and else nil. The formula is written for
// Muster's rules, which therefore hold down to the operands in binder.lent.
func lentFormula(b *binder, x ast.Expr) ast.Expr {
	c, isCall := x.(*ast.Call)
	if !isCall || !b.postgres() {
		return nil
	}
	// PostgreSQL's regexp_matches returns arrays.
	if _, theirs := postgresFunctions[c.Fn.Name]; theirs || ast.IsOrderedFunction(c.Fn.Name) || c.Fn.Name == "regexp_matches" {
		return nil
	}
	return formula.Of(c)
}

// withLent calls bind with some operands as binder.lent. With none, the rules of the statement's dialect hold again.
func withLent(b *binder, operands []ast.Expr, bind func() (plan.Expr, error)) (plan.Expr, error) {
	outer := b.lent
	defer func() { b.lent = outer }()
	b.lent = nil
	if len(operands) > 0 {
		b.lent = map[ast.Expr]bool{}
	}
	for _, x := range operands {
		b.lent[x] = true
	}
	return bind()
}

const dialectLacks = "the dialect postgresql does not have "

// withoutDialect rewords an error of notInDialect for a caller who has not chosen that dialect.
func withoutDialect(err error) error {
	known, ok := errors.AsType[*diag.Error](err)
	if !ok || !strings.HasPrefix(known.Msg, dialectLacks) {
		return err
	}
	reworded := *known
	reworded.Msg = "Muster does not have " + strings.TrimPrefix(known.Msg, dialectLacks)
	return &reworded
}
