package api

import (
	"context"
	"errors"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// A plan is bound under a schema, a clock and the groups that this node has. Each may have moved on by the time that it runs. untilCurrent
// alone decides whether it is then bound again. It does so for a whole statement, and for each round of an UPDATE or a DELETE FROM
// (row_retry.go).
//
// Invariants:
//
//   - An attempt that has answered anything, or has sent rows that may be stored, is not repeated.
//   - A read fails with node.ErrClockBehind only while its attempt can be repeated, so no caller sees that error.

// untilCurrent calls attempt, which binds and runs a statement or a part of it. It calls it again for as long as a concurrent change of
// one of these is all that went wrong, as when an attribute got another type or a segment was replaced.
func (x *execution) untilCurrent(ctx context.Context, stmt ast.Stmt, attempt func(context.Context) error) error {
	sentBefore := x.status.rowsChanged.Load()
	hasSent := func() bool { return x.status.rowsChanged.Load() > sentBefore }
	for {
		checked := ctx
		// The clock is checked only for a statement that reads what it needs before it answers or writes.
		if ast.TraitsOf(stmt).ReadOnly || handlerOf(stmt).readsFirst {
			checked = x.node.CheckClock(ctx, &x.clockCheck, x.req.Base)
			x.clockCheck.EndOnWrite(hasSent)
		}
		err := attempt(checked)
		if err == nil || x.status.answered || hasSent() || ctx.Err() != nil {
			if errors.Is(err, node.ErrNotAllGroups) {
				return diag.New(diag.Unavailable, diag.Span{}, "%v", err).WithHint("the answer is not complete; send the statement again")
			}
			return err
		}
		if !errors.Is(err, node.ErrClockBehind) && !errors.Is(err, node.ErrNotAllGroups) && !x.lostToSchemaChange(ctx, err) {
			return err
		}
	}
}

// lostToSchemaChange says whether err has come because the schema under which the statement was last bound is outdated.
func (x *execution) lostToSchemaChange(ctx context.Context, err error) bool {
	if !hasCode(err, diag.Conflict) || x.boundSchema == nil {
		return false
	}
	// A shard may know of the change before this node's catalog does.
	x.node.TrySyncCatalog(ctx)
	// A conflict under an unchanged schema has another cause, and would come again.
	return x.schemaChanged(x.boundSchema)
}

// schemaChanged says whether the statement's base has a newer schema than sch, or was replaced.
func (x *execution) schemaChanged(sch *schema.Schema) bool {
	now, err := x.node.Schema(x.req.Base)
	return err == nil && (now.Base != sch.Base || now.Version != sch.Version)
}
