package parse

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
)

// sum(DISTINCT (x)) is first read as the sum of Muster's aggregate distinct(x), which it is if x belongs to a contact's events. Only the
// tables after FROM tell that x is a column.

// withSelectDistinct returns a SELECT in which DISTINCT is a keyword if it is the first word of the list, before its own columns.
func withSelectDistinct(q *ast.Select) *ast.Select {
	first := q.OpeningDistinct()
	if first == nil {
		return q
	}
	value := afterDistinct(first, q.Input())
	if value == nil {
		return q
	}
	out := ast.Rewrite(q, func(x ast.Expr) ast.Expr {
		if x == first {
			return value
		}
		return nil
	})
	out.Distinct = true
	return out
}

// withDistinctKeywords returns a SELECT in which that DISTINCT is a keyword before its own columns.
func withDistinctKeywords(q *ast.Select) *ast.Select {
	meant := map[ast.Expr]ast.Expr{}
	for _, clause := range q.Clauses() {
		ast.Walk(clause, func(x ast.Expr) bool {
			sum, ok := x.(*ast.Aggregate)
			if !ok || sum.Distinct || sum.Fn.Name != "sum" && sum.Fn.Name != "avg" {
				return ast.QueryOf(x) == nil
			}
			if value := afterDistinct(sum.Arg, q.Input()); value != nil {
				ofValues := sum.WithArgument(ast.Bare(value))
				ofValues.Distinct = true
				meant[x] = ofValues
			}
			return false
		})
	}
	if len(meant) == 0 {
		return q
	}
	return ast.Rewrite(q, func(x ast.Expr) ast.Expr { return meant[x] })
}

// afterDistinct returns a value that begins with distinct(columns) without that word, and nil for any other.
func afterDistinct(x ast.Expr, from *ast.Source) ast.Expr {
	switch x := x.(type) {
	case *ast.Binary:
		rest := *x
		rest.X = afterDistinct(x.X, from)
		if rest.X != nil {
			return &rest
		}
	case *ast.TryCast:
		rest := *x
		rest.X = afterDistinct(x.X, from)
		if rest.X != nil {
			return &rest
		}
	case *ast.Aggregate:
		isPlain := x.Fn.Name == "distinct" && x.Window == nil && len(x.Options)+len(x.Pick) == 0
		if value := x.Argument(); isPlain && value != nil && readsOnlyColumns(value, from) {
			return bracketed(value)
		}
	}
	return nil
}

func readsOnlyColumns(x ast.Expr, from *ast.Source) bool {
	tables := tableNames(from)
	only := true
	ast.Walk(x, func(x ast.Expr) bool {
		switch x := x.(type) {
		case *ast.EventProp:
			only = false
		case *ast.Name:
			only = only && (len(x.Parts) == 1 || len(x.Parts) == 2 && slices.Contains(tables, x.Parts[0].Name))
		}
		return only
	})
	return only
}

// tableNames returns the names that can qualify the columns of a source.
func tableNames(s *ast.Source) []string {
	switch {
	case s == nil:
	case s.Join != nil:
		return append(tableNames(s.Join.Left), tableNames(s.Join.Right)...)
	case s.Alias != nil:
		return []string{s.Alias.Name}
	case s.Table != nil:
		return []string{s.Table.Name}
	}
	return nil
}
