package api

import (
	"context"

	"github.com/musterdb/muster/cluster/api/internal/contactids"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/query/ast"
)

// withBarrier returns the context of a statement that begins. One that writes nothing confirms the catalog and its groups in one round
// trip, which then serves all its reads. leave must be called at its end.
func withBarrier(ctx context.Context, x *execution, stmt ast.Stmt) (_ context.Context, leave func()) {
	leave = func() {}
	traits := ast.TraitsOf(stmt)
	if !traits.ReadOnly {
		return ctx, leave
	}
	b := &consistency.Barrier{Base: x.req.Base}
	// The schema may be outdated, which is good enough for a guess.
	if sch, exists := x.node.FindSchema(x.req.Base); exists && traits.NeedsBase {
		b.Whole, b.Contacts = contactids.Scope(stmt, sch, x.req.Params)
	}
	// Queries have a queue of their own.
	switch stmt.(type) {
	case *ast.Select, *ast.Count:
	default:
		if len(b.Contacts) > 0 {
			ctx, leave = x.node.QueueInspections(ctx)
		}
	}
	return consistency.WithBarrier(ctx, b), leave
}
