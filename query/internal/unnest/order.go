package unnest

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
)

// The order of a subselect breaks the ties of the statement around it. Once the two are merged, it must do so as explicit sort keys.

// takeOrder appends the order of a subselect to that of a statement, and to those of its window functions that can see it.
func takeOrder(q *ast.Select, inner *ast.Select) {
	ties := slices.Clone(inner.Order)
	for i, o := range ties {
		ties[i].X = &ast.Paren{X: o.X, At: o.X.Span()} // which names no column of the answer
	}
	withTies := func(x ast.Expr) ast.Expr {
		if !tellsPeersApart(x) {
			return nil
		}
		over := *x.(*ast.Over)
		over.Order = slices.Concat(over.Order, ties)
		return &over
	}
	// Only one of the two has window functions, and those of the subselect come before its order.
	if !hasWindows(inner) {
		for i, item := range q.Items {
			if item.Alias == nil && contains(item.X, tellsPeersApart) {
				q.Items[i].Alias = nameAsWritten(item)
			}
		}
		q.Items = ast.RewriteOwn(q.Items, withTies)
		q.Order = ast.RewriteOwn(q.Order, withTies)
		q.Qualify = ast.RewriteOwn(q.Qualify, withTies)
	}
	q.Order = append(q.Order, ties...)
}

// tellsPeersApart tells whether an expression is a window function that depends on the order of the rows which tie in its own order.
func tellsPeersApart(x ast.Expr) bool {
	over, ok := x.(*ast.Over)
	if !ok {
		return false
	}
	switch over.Fn.Name {
	case "rank", "dense_rank", "percent_rank", "cume_dist":
		return false
	case "row_number", "ntile", "lag", "lead", "first_value", "last_value", "nth_value":
		return true
	}
	return over.Rows != nil
}

// picksAmongPeers tells whether an expression has a window function whose frame ends with the last of the rows that tie, and which
// picks a row by its place. Further sort keys would change that frame.
func picksAmongPeers(x ast.Expr) bool {
	return contains(x, func(x ast.Expr) bool {
		over, ok := x.(*ast.Over)
		return ok && over.Rows == nil && (over.Fn.Name == "last_value" || over.Fn.Name == "nth_value")
	})
}
