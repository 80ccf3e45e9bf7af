package api

import (
	"context"

	"github.com/musterdb/muster/query/ast"
)

// checkingClock returns the context for one attempt at a statement. One that reads all it needs before it answers or writes is bound
// again after node.ErrClockBehind.
func (x *execution) checkingClock(ctx context.Context, stmt ast.Stmt) context.Context {
	if ast.TraitsOf(stmt).ReadOnly || handlerOf(stmt).readsFirst {
		return x.node.CheckClock(ctx, &x.clockCheck, x.req.Base)
	}
	return ctx
}
