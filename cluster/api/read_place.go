package api

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/query/ast"
)

// This file says which reads take their place in a queue of a cluster node when they begin. Their round trip and their binding come
// after it, so a read that is shed has cost little, and one that has waited is bound to a recent clock. Any other read takes its place
// when it first needs one.

// enterRead returns the context in which a statement has its place. leavePlaces gives that back, and leaveExport that of an export.
func enterRead(ctx context.Context, x *execution, stmt ast.Stmt) (_ context.Context, err error) {
	b := consistency.BarrierOf(ctx)
	_, isCount := stmt.(*ast.Count)
	switch {
	case b == nil || !ast.TraitsOf(stmt).ReadOnly:
		return ctx, nil
	// The reads of single contacts have their own queue, so that they wait for no scan.
	case len(b.Contacts) > 0 && !isCount:
		ctx, x.leaveInspections = x.node.QueueInspections(ctx)
	case isCount || b.Whole && answersAtItsEnd(stmt):
	case b.Whole && isUnlimitedSelect(stmt):
		x.leaveExport, err = node.AdmitExport(ctx, x.node, queuedBase(x.Session, x.req.Base))
		return ctx, err
	default:
		return ctx, nil
	}
	return ctx, node.AdmitRead(ctx, x.node, &x.clockCheck, queuedBase(x.Session, x.req.Base))
}

// answersAtItsEnd guesses, without binding it, whether a statement is a query that sorts or aggregates.
func answersAtItsEnd(stmt ast.Stmt) bool {
	q, isSelect := stmt.(*ast.Select)
	if !isSelect {
		return false
	}
	onlyAggregates := len(q.Items) > 0 && !slices.ContainsFunc(q.Items, func(item ast.Item) bool { return !hasAggregate(item.X) })
	return onlyAggregates || len(q.Group) > 0 || len(q.Order) > 0 || q.Distinct
}

func isUnlimitedSelect(stmt ast.Stmt) bool {
	q, isSelect := stmt.(*ast.Select)
	return isSelect && q.Limit == nil
}

func hasAggregate(x ast.Expr) (found bool) {
	ast.Walk(x, func(x ast.Expr) bool {
		_, isAggregate := x.(*ast.Aggregate)
		found = found || isAggregate
		return !found
	})
	return found
}

// leavePlaces ends the statement's turn in every queue. It may be called again.
func leavePlaces(x *execution) {
	x.place.Leave()
	x.clockCheck.Close()
	if x.leaveInspections != nil {
		x.leaveInspections()
	}
}
