package english

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/print"
)

// maxDepth bounds the recursion over a tree that did not come from the parser; what is deeper is shown as text.
const maxDepth = 1_000

// writer knows where in the tree it is.
type writer struct {
	depth  int
	within *ast.Selector // whose filter is being written; a name is then a property
	marks  bool          // names are collected in marked, and stand in the text as their numbers
	marked []Phrase
}

const notTrue = "it is not true that "

func joins(x *ast.Binary) bool { return x.Op == ast.OpAnd || x.Op == ast.OpOr }

// clause returns what a condition asks.
func clause(x ast.Expr) string { return (&writer{}).clause(x) }

// value returns what an expression is.
func value(x ast.Expr) string { return (&writer{}).value(x) }

func values(xs []ast.Expr) []string { return (&writer{}).values(xs) }

// inner is a clause that stands beside others: an alternative of them stands in brackets.
func (w *writer) inner(x ast.Expr) string {
	b, ok := withoutNot(x).(*ast.Binary)
	if flag, _ := lenientFlagOf(b); ok && joins(b) && flag == nil {
		return "(" + w.clause(x) + ")"
	}
	return w.clause(x)
}

func (w *writer) clause(x ast.Expr) string {
	if w.depth++; w.depth > maxDepth {
		return print.Expr(x)
	}
	defer func() { w.depth-- }()
	x = withoutNot(x)
	switch x := x.(type) {
	case *ast.Binary:
		return w.binary(x)
	case *ast.Unary:
		if x.Op == ast.OpNot {
			return w.not(ast.Bare(x.X))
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

// not writes the opposite of a condition that has no opposite in the language.
func (w *writer) not(x ast.Expr) string {
	switch x := x.(type) {
	case *ast.Name:
		return w.value(x) + " is false"
	case *ast.InWindow:
		return w.inWindow(x, true)
	case *ast.InTop:
		return "they are not " + w.inTop(x)
	case *ast.Reachable:
		return "they cannot be reached by the channel " + x.Channel.Name
	case *ast.InSegment:
		if x.For == nil {
			return w.inSegment(x, true)
		}
	}
	return notTrue + w.inner(x)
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
	if share, ok := randomShare(x); ok {
		return share
	}
	if text, ok := w.lenientFlag(x); ok {
		return text
	}
	switch {
	case joins(x):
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

// lenientFlagOf returns the name in a IS NULL OR a, or in a IS NULL OR NOT a, and the one value that this refuses.
func lenientFlagOf(x *ast.Binary) (flag *ast.Name, refused bool) {
	if x == nil || x.Op != ast.OpOr {
		return nil, false
	}
	null, ok := ast.Bare(x.X).(*ast.IsNull)
	if !ok || null.Not {
		return nil, false
	}
	tested := ast.Bare(x.Y)
	if not, ok := tested.(*ast.Unary); ok && not.Op == ast.OpNot {
		tested, refused = ast.Bare(not.X), true
	}
	flag, ok = tested.(*ast.Name)
	if !ok || print.Expr(flag) != print.Expr(ast.Bare(null.X)) {
		return nil, false
	}
	return flag, refused
}

// lenientFlag writes such a pair as one test. Consent is asked in this way, so most mailings have one.
func (w *writer) lenientFlag(x ast.Expr) (string, bool) {
	b, _ := x.(*ast.Binary)
	flag, refused := lenientFlagOf(b)
	if flag == nil {
		return "", false
	}
	return w.value(flag) + " is not set to " + strconv.FormatBool(refused), true
}

// junction writes a chain of AND or OR.
func (w *writer) junction(x *ast.Binary) string {
	word := ", and "
	if x.Op == ast.OpOr {
		word = ", or "
	}
	var terms []string
	for _, term := range termsOf(x) {
		terms = append(terms, w.inner(term))
	}
	if x.Op == ast.OpOr {
		return "either " + strings.Join(terms, word)
	}
	return strings.Join(terms, word)
}

// termsOf returns the terms of a chain of one operator, from left to right.
func termsOf(x *ast.Binary) []ast.Expr {
	var terms []ast.Expr
	var left ast.Expr = x
	for b := x; b != nil && b.Op == x.Op; b, _ = left.(*ast.Binary) {
		terms, left = append(terms, b.Y), b.X
	}
	terms = append(terms, left)
	slices.Reverse(terms)
	return terms
}

// randomShare writes bucket('name') < n, and its opposite. There are 10,000 buckets.
func randomShare(x *ast.Binary) (string, bool) {
	call, isCall := x.X.(*ast.Call)
	bound, isLiteral := x.Y.(*ast.Literal)
	if !isCall || !isLiteral || call.Fn.Name != "bucket" || len(call.Args) != 1 || bound.Kind != ast.LitInt || x.Op != ast.OpLt && x.Op != ast.OpGe {
		return "", false
	}
	n, err := strconv.ParseFloat(bound.Text, 64)
	if err != nil || n > 10_000 {
		return "", false
	}
	return fmt.Sprintf("they are %sin the random %g percent called %s", notIf(x.Op == ast.OpGe), n/100, print.Expr(call.Args[0])), true
}

func notIf(not bool) string {
	if not {
		return "not "
	}
	return ""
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
		if x.Not && len(x.Values) > 1 {
			return w.value(x.X) + " is none of " + list(w.values(x.Values), "and"), true
		}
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
		return w.inWindow(x, false), true
	}
	return "", false
}

func (w *writer) inWindow(x *ast.InWindow, not bool) string {
	day, ok := anniversaryOf(x.X)
	switch {
	case !ok && x.Window.Kind == ast.WinSince:
		return w.value(x.X) + isOrNot(not) + "on or after " + strings.TrimPrefix(w.window(x.Window), "since ")
	case !ok:
		return w.value(x.X) + isOrNot(not) + w.window(x.Window)
	case not:
		return w.value(day) + " has no anniversary " + w.window(x.Window)
	}
	return w.value(day) + " has its anniversary " + w.window(x.Window)
}

func anniversaryOf(x ast.Expr) (ast.Expr, bool) {
	if call, ok := x.(*ast.Call); ok && call.Fn.Name == "anniversary" && len(call.Args) == 1 {
		return call.Args[0], true
	}
	return nil, false
}

func (w *writer) choice(x *ast.In) string {
	if x.List != nil {
		return "in the list " + x.List.Name
	}
	return list(w.values(x.Values), "or")
}

func (w *writer) has(x *ast.Has) string {
	values := w.values(x.Values)
	what := list(values, "and")
	switch x.Mode {
	case ast.HasAny:
		return w.value(x.X) + " has any of " + list(values, "or")
	case ast.HasAll:
		return w.value(x.X) + " has all of " + what
	case ast.HasNone:
		return w.value(x.X) + " has none of " + what
	}
	return w.value(x.X) + " has " + what
}
