package api

import (
	"context"

	"github.com/musterdb/muster/query/ast"
)

// onlyReads tells the statements that follow the request's consistency. All others are linearizable.
func onlyReads(stmt ast.Stmt) bool {
	switch stmt.(type) {
	case *ast.Count, *ast.Select, *ast.Overlap,
		*ast.Show, *ast.ShowContact, *ast.ShowSegmentsOf, *ast.ShowHistory, *ast.ShowAudit, *ast.Describe, *ast.Explain, *ast.ExplainContact:
		return true
	}
	return false
}

// checkingClock returns the context for one attempt at a statement. One that reads all it needs before it answers or writes is bound
// again after node.ErrClockBehind.
func (x *execution) checkingClock(ctx context.Context, stmt ast.Stmt) context.Context {
	_, updates := stmt.(*ast.Update)
	_, deletes := stmt.(*ast.DeleteEvents)
	if updates || deletes || onlyReads(stmt) {
		return x.node.CheckClock(ctx, &x.clockCheck, x.req.Base)
	}
	return ctx
}
