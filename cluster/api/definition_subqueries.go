package api

import (
	"cmp"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/relational"
)

// checkUnstoredParts returns the mistake in a part of a definition's subquery that nothing reads. The stored form lacks such parts.
func (x *execution) checkUnstoredParts() error {
	switch x.tree.stmt.(type) {
	case *ast.CreateTrigger, *ast.AlterTrigger, *ast.Watch: // which take no subquery
		return nil
	}
	roots := ast.MeantAsInQueries(x.tree.stmt)
	if len(roots) == 0 || len(ast.Selects(x.tree.stmt)) == 0 {
		return nil
	}
	sch, err := x.schema()
	if _, satisfied := x.satisfied(x.tree.stmt); err != nil || satisfied {
		return err
	}
	for _, root := range roots {
		for _, part := range partsByDialect(root) {
			value, opt, err := bind.InItsDialect(part, x.bindOptions(sch))
			if err != nil {
				return err
			}
			count := &ast.Count{Where: &ast.IsNull{X: &ast.Paren{X: value, At: value.Span()}, At: value.Span()}}
			if err := cmp.Or(relational.CheckDropped(x.planning, count, count, sch, opt), relational.CheckUnread(x.planning, count, sch, opt)); err != nil {
				return err
			}
		}
	}
	return nil
}

// partsByDialect returns each ast.InPostgreSQL of an expression that has a subquery, and then the expression with NULL in their places.
func partsByDialect(root ast.Expr) (parts []ast.Expr) {
	rest := ast.Rewrite(root, func(x ast.Expr) ast.Expr {
		if ast.CallOf(x, ast.InPostgreSQL) == nil || !bind.HasSubquery(x) {
			return nil
		}
		parts = append(parts, x)
		return &ast.Literal{Kind: ast.LitNull, At: x.Span()}
	})
	return append(parts, rest)
}
