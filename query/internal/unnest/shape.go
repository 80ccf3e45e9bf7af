package unnest

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/ast"
)

// What the rewritings ask about the shape of a SELECT or an expression, and the nodes that they build.

// The table of contacts, its column of ids, and the column of an event that has the id.
const (
	contactsTable = "contacts"
	idColumn      = "id"
	contactColumn = "contact"
)

// isPlain tells whether a subselect only chooses columns and rows.
func isPlain(s *ast.Select) bool { return !makesGroups(s) && !hasWindows(s) && s.Limit == nil }

// makesGroups tells whether a statement may answer other rows than those that it reads. Without a schema sum(a.b) may.
func makesGroups(s *ast.Select) bool {
	return s.Distinct || len(s.Group) > 0 || s.Having != nil || finds(s, isTotal) || finds(s, isUnnest)
}

func isUnnest(x ast.Expr) bool {
	c, isCall := x.(*ast.Call)
	return isCall && c.Fn.Name == "unnest"
}

func isTotal(x ast.Expr) bool {
	switch x := x.(type) {
	case *ast.Aggregate:
		return x.Star || x.Argument() != nil && len(x.Pick) == 0
	case *ast.Call:
		return ast.IsRowsFunction(x.Fn.Name)
	case *ast.Filtered:
		return true
	}
	return false
}

func hasWindows(s *ast.Select) bool {
	return s.Qualify != nil || finds(s, func(x ast.Expr) bool {
		_, ok := x.(*ast.Over)
		return ok
	})
}

// finds tells whether a part of the columns or of the order of a statement passes a test.
func finds(s *ast.Select, test func(ast.Expr) bool) bool {
	listed := &ast.Select{Items: s.Items, Order: s.Order}
	return slices.ContainsFunc(listed.Clauses(), func(x ast.Expr) bool { return contains(x, test) })
}

// contains tells whether an expression, or a part of it outside of its subqueries, passes a test, which no literal does.
func contains(x ast.Expr, test func(ast.Expr) bool) (found bool) {
	ast.WalkOwn(x, func(x ast.Expr) bool {
		found = found || test(x)
		if in, ok := x.(*ast.In); ok && !slices.ContainsFunc(in.Values, isNoLiteral) { // which may be a hundred thousand
			found = found || contains(in.X, test)
			return false
		}
		return !found
	})
	return found
}

func isNoLiteral(x ast.Expr) bool {
	_, ok := x.(*ast.Literal)
	return !ok
}

// simpleTotals are those that a contact's events, all contacts and all groups have alike.
var simpleTotals = []string{"count", "sum", "avg", "min", "max"}

// onlyTotals tells whether the columns of a statement name nothing outside of aggregates.
func onlyTotals(s *ast.Select) bool {
	only := !slices.ContainsFunc(s.Items, isStar)
	for _, i := range s.Items {
		ast.WalkOwn(i.X, func(x ast.Expr) bool {
			n, isName := x.(*ast.Name)
			only = only && (isTotal(x) || (!isName || ast.ClockFunction(n) != "") && len(ast.Selectors(x)) == 0)
			return only && !isTotal(x)
		})
	}
	return only
}

func isStar(i ast.Item) bool { return i.Star }

func columnName(i ast.Item) string {
	if i.Alias != nil {
		return i.Alias.Name
	}
	if n, ok := ast.Bare(i.X).(*ast.Name); ok {
		return ast.Dotted(n.Parts)
	}
	return ""
}

// both joins two conditions, either of which may be missing.
func both(x, y ast.Expr) ast.Expr {
	if x == nil || y == nil {
		return cmp.Or(x, y)
	}
	return &ast.Binary{Op: ast.OpAnd, X: bracketed(x), Y: bracketed(y), OpAt: y.Span()}
}

// bracketed puts brackets around what has an operator, so that it may stand anywhere.
func bracketed(x ast.Expr) ast.Expr {
	switch x.(type) {
	case *ast.Name, *ast.Literal, *ast.Param, *ast.Paren, *ast.Call, *ast.Aggregate, *ast.Case, *ast.TryCast, *ast.Filtered, *ast.Over, *ast.Subquery:
		return x
	}
	return &ast.Paren{X: x, At: x.Span()}
}

// literalOf returns an expression if it is a literal of a kind, and else nil.
func literalOf(x ast.Expr, kind ast.LitKind) *ast.Literal {
	if l, ok := x.(*ast.Literal); ok && l.Kind == kind {
		return l
	}
	return nil
}

func nameAt(name string, at ast.Span) *ast.Name {
	return &ast.Name{Parts: []ast.Ident{{Name: name, At: at}}}
}

func lastPart(n *ast.Name) *ast.Ident { return &n.Parts[len(n.Parts)-1] }

func truth(value bool, at ast.Span) *ast.Literal {
	return &ast.Literal{Kind: ast.LitBool, Text: strings.ToUpper(strconv.FormatBool(value)), At: at}
}

// orZero returns coalesce(x, 0).
func orZero(x ast.Expr, at ast.Span) ast.Expr {
	return &ast.Call{Fn: ast.Ident{Name: "coalesce", At: at}, Args: []ast.Expr{x, &ast.Literal{Kind: ast.LitInt, Text: "0", At: at}}, At: at}
}

// maxHint bounds an expression that a hint shows, in bytes.
const maxHint = 300

// shorten cuts a text to about n bytes, at a rune's edge.
func shorten(s string, n int) string {
	if len(s) <= n {
		return s
	}
	return strings.ToValidUTF8(s[:n], "") + "…"
}
