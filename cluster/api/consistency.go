package api

import (
	"context"

	"github.com/musterdb/muster/cluster/api/internal/contactids"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/query/ast"
)

// withBarrier returns the context of a statement that begins. One that writes nothing confirms the catalog and its groups in one round
// trip, which then serves all its reads.
func withBarrier(ctx context.Context, x *execution, stmt ast.Stmt) context.Context {
	traits := ast.TraitsOf(stmt)
	if !traits.ReadOnly {
		return ctx
	}
	b := &consistency.Barrier{Base: x.req.Base}
	// The schema may be outdated, which is good enough for a guess.
	if sch, exists := x.node.FindSchema(x.req.Base); exists && traits.NeedsBase {
		b.Whole, b.Contacts = contactids.Scope(stmt, sch, x.req.Params)
	}
	return consistency.WithBarrier(ctx, b)
}
