package api

import (
	"math/big"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// difference is an expression for which PostgreSQL would compute another result, if all its operands turn out to have one kind.
type difference struct {
	operands []ast.Expr
	kind     schema.Kind
	warning  diag.Warning
}

// differenceCandidate is a query with the differences that it may have. The query may be made from a part of another statement.
type differenceCandidate struct {
	query    ast.Stmt
	possible []difference
}

// differenceCandidates looks only at the syntax tree. Most statements have none, and so are not bound a second time.
func differenceCandidates(stmt ast.Stmt) (all []differenceCandidate) {
	add := func(query ast.Stmt) {
		if possible := possibleDifferences(query); len(possible) > 0 {
			all = append(all, differenceCandidate{query, possible})
		}
	}
	if ast.TraitsOf(stmt).Query {
		add(stmt)
	} else if inner := queryIn(stmt); inner != nil {
		add(inner)
	}
	if update, ok := stmt.(*ast.Update); ok {
		// Each assignment is a query of its own: tags + 'a' binds only in SET, and must not keep the others from binding.
		for _, a := range update.Set {
			add(&ast.Select{Items: []ast.Item{{X: a.X}}, From: ast.Ident{Name: bind.ContactsTable}})
		}
	}
	return all
}

// warnOfDifferences warns where PostgreSQL would compute another result, if the request wants that.
func (x *execution) warnOfDifferences(t *parsed) {
	if !x.req.WarnOfDifferences {
		return
	}
	t.examined.Do(func() { t.candidates = differenceCandidates(x.flat(t)) })
	for _, s := range t.candidates {
		x.warnOfCandidate(s)
	}
}

// warnOfCandidate binds the query to learn its types, and warns of the first difference of each kind. Errors are left to the statement
// itself.
func (x *execution) warnOfCandidate(s differenceCandidate) {
	sch, err := x.node.Schema(x.req.Base)
	if err != nil {
		return
	}
	opt := bind.Options{Clock: x.node.Clock(sch), Tables: x.node.Tables(sch), Params: bind.UsedParameters(s.query, x.req.Params), Types: map[ast.Span]plan.Type{}}
	if _, err := x.plan(s.query, sch, opt); err != nil {
		return
	}
	typeQualified(s.query, opt.Types)
	seen := map[schema.Kind]bool{}
	for _, d := range s.possible {
		if seen[d.kind] || slices.ContainsFunc(d.operands, func(operand ast.Expr) bool { return opt.Types[operand.Span()].Kind != d.kind }) {
			continue
		}
		seen[d.kind] = true
		// A statement's own warning about the same place is enough.
		if !slices.ContainsFunc(x.warnings, func(w diag.Warning) bool { return w.Span == d.warning.Span }) {
			x.warnings = append(slices.Clip(x.warnings), d.warning)
			x.sendWarnings([]diag.Warning{d.warning})
		}
	}
}

// possibleDifferences finds divisions, and comparisons with decimals that no FLOAT has. It skips a division inside floor, which is what
// the hint advises.
func possibleDifferences(stmt ast.Stmt) (all []difference) {
	compared := func(x ast.Expr, op ast.Op, values ...ast.Expr) {
		for _, value := range values {
			if digits, differs := floatDiffers(op, value); differs {
				all = append(all, difference{[]ast.Expr{x}, schema.KindFloat, diag.Warning{
					Span: value.Span(), Msg: digits + " is exact here, so the FLOAT that prints as " + digits + " does not equal it", Hint: "write " + digits + "e0 for that FLOAT",
				}})
				return
			}
		}
	}
	var floored ast.Expr
	visit := func(x ast.Expr) bool {
		switch x := x.(type) {
		case *ast.Call:
			if strings.EqualFold(x.Fn.Name, "floor") && len(x.Args) == 1 {
				floored = ast.Bare(x.Args[0])
			}
		case *ast.In:
			compared(x.X, ast.OpEq, x.Values...)
		case *ast.IsDistinct:
			compared(x.X, ast.OpEq, x.Y)
		case *ast.Between:
			compared(x.X, ast.OpGe, x.Lo)
			compared(x.X, ast.OpLe, x.Hi)
		case *ast.Binary:
			if swapped, compares := swappedOps[x.Op]; compares {
				compared(x.X, x.Op, x.Y)
				compared(x.Y, swapped, x.X)
			} else if x.Op == ast.OpDiv && x != floored {
				all = append(all, difference{[]ast.Expr{x.X, x.Y}, schema.KindInt, diag.Warning{
					Span: x.Span(), Msg: "an INT divided by an INT keeps its decimals: 31 / 10 is 3.1", Hint: "write floor(a / b) for a whole number",
				}})
			}
		}
		return true
	}
	for _, x := range ast.Expressions(stmt) {
		ast.Walk(x, visit)
	}
	return all
}

// swappedOps has for each comparison the one that holds with its sides swapped.
var swappedOps = map[ast.Op]ast.Op{ast.OpEq: ast.OpEq, ast.OpNe: ast.OpNe, ast.OpLt: ast.OpGt, ast.OpGt: ast.OpLt, ast.OpLe: ast.OpGe, ast.OpGe: ast.OpLe}

// floatDiffers says whether a value is a decimal literal for which a comparison changes its result if the literal is first rounded to a
// FLOAT, as PostgreSQL does.
func floatDiffers(op ast.Op, value ast.Expr) (digits string, differs bool) {
	const longest = 40 // a longer number does not bind
	if minus, ok := ast.Bare(value).(*ast.Unary); ok && minus.Op == ast.OpNeg {
		digits = "-"
		value = minus.X
	}
	l, ok := ast.Bare(value).(*ast.Literal)
	if !ok || l.Kind != ast.LitDecimal || len(l.Text) > longest {
		return "", false
	}
	digits += l.Text
	written, ok := new(big.Rat).SetString(digits)
	if !ok {
		return "", false
	}
	nearest, _ := written.Float64()
	switch order := new(big.Rat).SetFloat64(nearest).Cmp(written); op {
	case ast.OpGt, ast.OpLe:
		return digits, order > 0
	case ast.OpLt, ast.OpGe:
		return digits, order < 0
	default:
		return digits, order != 0
	}
}
