package write

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/storage/schema"
)

// incrementOf recognises a sum that adds to the assigned column, such as n + x, x + coalesce(n, 0) or n + x - y. It returns the second
// value from which the shard's addend follows (see KeyedSet.Adds), or nil for any other expression.
func incrementOf(t schema.Type, x ast.Expr, isColumn func(ast.Expr) bool) ast.Expr {
	sum, ok := ast.Bare(x).(*ast.Binary)
	if !ok || !t.Numeric() || sum.Op != ast.OpAdd && sum.Op != ast.OpSub {
		return nil
	}
	old, addend := sum.X, sum.Y
	if sum.Op == ast.OpAdd && isColumn(withoutZeroDefault(addend)) {
		old, addend = addend, old
	}
	isDirect := isColumn(withoutZeroDefault(old))
	switch {
	case t.Kind != schema.KindFloat && isDirect:
		return old
	case t.Kind != schema.KindFloat:
		return incrementOf(t, old, isColumn)
	case !isDirect: // adding FLOATs in another order would change their sum
		return nil
	}
	zero := &ast.Binary{Op: ast.OpSub, OpAt: sum.OpAt, X: old, Y: old}
	return &ast.Binary{Op: sum.Op, OpAt: sum.OpAt, X: zero, Y: addend}
}

// countingFromZero writes n + 1 as Muster's dialect means it for a contact, whose null counts as 0.
func (t *Target) countingFromZero(x ast.Expr, isColumn func(ast.Expr) bool) ast.Expr {
	sum := *ast.Bare(x).(*ast.Binary)
	if t.IsContacts() && t.binder.dialect == ast.Muster && isColumn(sum.X) && t.isConstant(sum.Y) {
		zero := &ast.Literal{Kind: ast.LitInt, Text: "0", At: sum.OpAt}
		sum.X = &ast.Call{Fn: ast.Ident{Name: "coalesce", At: sum.OpAt}, Args: []ast.Expr{sum.X, zero}, At: sum.X.Span()}
	}
	return &sum
}

// withoutZeroDefault returns the n of coalesce(n, 0), and any other expression as it is.
func withoutZeroDefault(x ast.Expr) ast.Expr {
	call, ok := ast.Bare(x).(*ast.Call)
	if !ok || call.Fn.Name != "coalesce" || len(call.Args) != 2 {
		return x
	}
	if zero, ok := call.Args[1].(*ast.Literal); ok && zero.Kind == ast.LitInt && zero.Text == "0" {
		return call.Args[0]
	}
	return x
}
