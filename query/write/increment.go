package write

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// incrementOf recognises a sum that adds to the assigned column, such as n + x, x + coalesce(n, 0) or n + x - y. It returns the second
// value from which the shard's addend follows (see KeyedSet.Adds), or nil for any other expression.
//
// changes says whether the statement changes an addend. Then the sum is no increment: concurrent runs of SET n = n + k, k = 0 would each
// add the k that only one of them should find.
func incrementOf(t schema.Type, x ast.Expr, isColumn, changes func(ast.Expr) bool) ast.Expr {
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
	case !isDirect && t.Kind == schema.KindFloat: // adding FLOATs in another order would change their sum
		return nil
	case !isDirect:
		old = incrementOf(t, old, isColumn, changes)
	}
	if old == nil || changes(addend) {
		return nil
	}
	if t.Kind != schema.KindFloat {
		return old
	}
	zero := &ast.Binary{Op: ast.OpSub, OpAt: sum.OpAt, X: old, Y: old}
	return &ast.Binary{Op: sum.Op, OpAt: sum.OpAt, X: zero, Y: addend}
}

// readsAssigned says whether an expression names a column that some assignments set.
func (t *Target) readsAssigned(x ast.Expr, set []ast.Assign) (reads bool) {
	ast.WalkOwn(x, func(x ast.Expr) bool {
		if n, isName := x.(*ast.Name); isName {
			reads = reads || assigns(set, ast.Dotted(t.unqualified(n).Parts))
		}
		return !reads
	})
	return reads
}

// readsAssigned says whether an expression, which may be nil, reads an attribute that the statement sets.
func (u *updater) readsAssigned(x plan.Expr) (reads bool) {
	if x == nil {
		return false
	}
	plan.Walk(x, func(x plan.Expr) {
		attr, isAttr := x.(*plan.Attr)
		reads = reads || isAttr && u.assigned[attr.ID]
	})
	return reads
}

// changes is for incrementOf. It binds the addend, to see what its named values read.
func (u *updater) changes(addend ast.Expr) bool {
	o, err := u.Operand(addend)
	return err != nil || u.readsAssigned(o.E)
}

func assigns(set []ast.Assign, column string) bool {
	return slices.ContainsFunc(set, func(a ast.Assign) bool { return ast.Dotted(a.Name.Parts) == column })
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
