package api

import (
	"context"

	"github.com/musterdb/muster/query/ast"
)

// checkingClock returns the context for one attempt at a statement. Under it a read fails with node.ErrClockBehind if a shard has a write
// that is later than the statement's clock, and the statement is then bound again.
func (x *execution) checkingClock(ctx context.Context, stmt ast.Stmt) context.Context {
	// That is safe only for a statement that reads all it needs before it answers or writes.
	if ast.TraitsOf(stmt).ReadOnly || handlerOf(stmt).readsFirst {
		return x.node.CheckClock(ctx, &x.clockCheck, x.req.Base)
	}
	return ctx
}
