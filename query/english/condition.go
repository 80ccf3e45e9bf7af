package english

import (
	"fmt"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/print"
)

// maxDepth bounds the recursion over a tree that did not come from the parser; what is deeper is shown as text.
const maxDepth = 1_000

// writer knows how deep in the tree it is.
type writer struct{ depth int }

// clause returns what a condition asks.
func clause(x ast.Expr) string { return (&writer{}).clause(x) }

// value returns what an expression is.
func value(x ast.Expr) string { return (&writer{}).value(x) }

func values(xs []ast.Expr) []string { return (&writer{}).values(xs) }

// inner is a clause that stands beside others: an alternative of them stands in brackets.
func (w *writer) inner(x ast.Expr) string {
	b, ok := ast.Bare(x).(*ast.Binary)
	if ok && (b.Op == ast.OpAnd || b.Op == ast.OpOr) {
		return "(" + w.clause(x) + ")"
	}
	return w.clause(x)
}

func (w *writer) clause(x ast.Expr) string {
	if w.depth++; w.depth > maxDepth {
		return print.Expr(x)
	}
	defer func() { w.depth-- }()
	x = ast.Bare(x)
	switch x := x.(type) {
	case *ast.Binary:
		return w.binary(x)
	case *ast.Unary:
		if flag, ok := ast.Bare(x.X).(*ast.Name); ok && x.Op == ast.OpNot {
			return w.value(flag) + " is false"
		}
		if x.Op == ast.OpNot {
			return "it is not true that " + w.inner(x.X)
		}
	case *ast.Name, *ast.Param:
		return w.value(x) + " is true"
	case *ast.Literal:
		return "the condition is " + strings.ToLower(print.Expr(x))
	}
	if s, ok := w.test(x); ok {
		return s
	}
	if s, ok := w.behaviour(x); ok {
		return s
	}
	return w.value(x) + " is true"
}

var compared = map[ast.Op]string{
	ast.OpEq: "is", ast.OpNe: "is not", ast.OpLt: "is less than", ast.OpLe: "is at most", ast.OpGt: "is more than", ast.OpGe: "is at least",
	ast.OpLike: "is like", ast.OpILike: "is like (in either case)", ast.OpMatches: "matches",
	ast.OpStartsWith: "starts with", ast.OpEndsWith: "ends with", ast.OpContains: "contains",
}

// negated has the operators that take a NOT.
var negated = map[ast.Op]string{
	ast.OpLike: "is not like", ast.OpILike: "is not like (in either case)", ast.OpMatches: "does not match",
	ast.OpStartsWith: "does not start with", ast.OpEndsWith: "does not end with", ast.OpContains: "does not contain",
}

func (w *writer) binary(x *ast.Binary) string {
	switch {
	case x.Op == ast.OpAnd || x.Op == ast.OpOr:
		return w.junction(x)
	case x.Op >= ast.OpAdd:
		return w.value(x) + " is true"
	}
	verb := compared[x.Op]
	if x.Not {
		verb = negated[x.Op]
	}
	return w.value(x.X) + " " + verb + " " + w.value(x.Y)
}

// junction writes a chain of AND or OR.
func (w *writer) junction(x *ast.Binary) string {
	word := ", and "
	if x.Op == ast.OpOr {
		word = ", or "
	}
	terms := []string{w.inner(x.Y)}
	left := x.X
	for {
		b, ok := left.(*ast.Binary)
		if !ok || b.Op != x.Op {
			break
		}
		terms, left = append(terms, w.inner(b.Y)), b.X
	}
	var out strings.Builder
	if x.Op == ast.OpOr {
		out.WriteString("either ")
	}
	out.WriteString(w.inner(left))
	for i := len(terms) - 1; i >= 0; i-- {
		out.WriteString(word + terms[i])
	}
	return out.String()
}

func isOrNot(not bool) string {
	if not {
		return " is not "
	}
	return " is "
}

// test writes a test of a value.
func (w *writer) test(x ast.Expr) (string, bool) {
	switch x := x.(type) {
	case *ast.Between:
		return fmt.Sprintf("%s%sbetween %s and %s", w.value(x.X), isOrNot(x.Not), w.value(x.Lo), w.value(x.Hi)), true
	case *ast.In:
		return w.value(x.X) + isOrNot(x.Not) + w.choice(x), true
	case *ast.IsNull:
		return w.value(x.X) + map[bool]string{true: " is known", false: " is not known"}[x.Not], true
	case *ast.IsDistinct:
		if x.Not {
			return fmt.Sprintf("%s and %s are the same, or both not known", w.value(x.X), w.value(x.Y)), true
		}
		return fmt.Sprintf("%s differs from %s, or only one of them is known", w.value(x.X), w.value(x.Y)), true
	case *ast.Has:
		return w.has(x), true
	case *ast.SubsetOf:
		return fmt.Sprintf("all of %s are in %s", w.value(x.X), w.value(x.Y)), true
	case *ast.InWindow:
		return w.value(x.X) + " is " + w.window(x.Window), true
	}
	return "", false
}

func (w *writer) choice(x *ast.In) string {
	if x.List != nil {
		return "in the list " + x.List.Name
	}
	return list(w.values(x.Values), "or")
}

func (w *writer) has(x *ast.Has) string {
	what := list(w.values(x.Values), "and")
	switch x.Mode {
	case ast.HasAny:
		return w.value(x.X) + " has any of " + what
	case ast.HasAll:
		return w.value(x.X) + " has all of " + what
	case ast.HasNone:
		return w.value(x.X) + " has none of " + what
	}
	return w.value(x.X) + " has " + what
}
