package api

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/write"
)

// refuseAmbiguous refuses the forms that could run, but whose author may well mean another result. It looks only at
// what a caller has written: a stored definition that a write reads has its meaning already.
func (x *execution) refuseAmbiguous() (err error) {
	t := x.tree
	if sch, exists := x.node.FindSchema(x.req.Base); exists && ast.TraitsOf(t.stmt).Kind == ast.StmtWrite {
		err = write.CheckPassiveDeletion(t.stmt, sch, x.node.Catalog().Tables(sch))
	}
	if err != nil || t.dialect != ast.Muster && !x.req.DialectIsDefault {
		return err
	}
	if t.dialect == ast.Muster && x.lint(t).Refusal != nil {
		return new(*x.lint(t).Refusal) // the linter's result is shared between executions
	}
	if ast.TraitsOf(t.stmt).Kind != ast.StmtWrite {
		return nil
	}
	for _, root := range ast.Expressions(t.stmt) {
		ast.Walk(root, func(part ast.Expr) bool {
			if bind.LacksFlags(part) {
				err = bind.MissingFlagsError(part)
			}
			return err == nil && (x.req.DialectIsDefault || ast.CallOf(part, ast.InPostgreSQL) == nil)
		})
	}
	return err
}
