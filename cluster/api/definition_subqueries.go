package api

import (
	"cmp"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/relational"
)

// checkUnstoredParts returns the mistake in a part of a definition's subquery that nothing reads. The stored form lacks such parts.
func (x *execution) checkUnstoredParts() error {
	roots := convertible(x.tree.stmt)
	if len(roots) == 0 || len(ast.Selects(x.tree.stmt)) == 0 {
		return nil
	}
	sch, err := x.schema()
	if _, satisfied := x.satisfied(x.tree.stmt); err != nil || satisfied {
		return err
	}
	opt := x.bindOptions(sch)
	for _, root := range roots {
		count := &ast.Count{Where: conditionOn(root)}
		if err := cmp.Or(relational.CheckDropped(x.planning, count, count, sch, opt), relational.CheckUnread(x.planning, count, sch, opt)); err != nil {
			return err
		}
	}
	return nil
}
