package api

import (
	"context"
	"fmt"
	"strings"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/query/ast"
)

// ClusterStatus returns the nodes and groups as this node sees them.
func (s *Session) ClusterStatus(ctx context.Context) (node.Status, error) {
	return guardedLocally(ctx, s, policy.Monitor("cluster status"), "", func(ctx context.Context) (node.Status, error) {
		return s.node.FreshStatus(ctx), nil
	})
}

// Operate begins an operator's change of the cluster: see [node.Node.Operate].
func (s *Session) Operate(ctx context.Context, op node.Operation) (string, error) {
	action := strings.Join(strings.Fields(fmt.Sprintf("cluster %.80s %.80s %.80s %.80s", op.Op, op.Group, op.Node, op.To)), " ")
	guard := guarded[string]
	// These two repair a node that does not serve, so they must not wait for a quorum.
	if op.Op == "init" || op.Op == "clear" {
		guard = guardedLocally[string]
	}
	if op.Force {
		action += " by force"
	}
	return guard(ctx, s, policy.Server(action).AuditedFirst(), "", func(ctx context.Context) (string, error) {
		answer, err := s.node.Operate(ctx, op)
		if err != nil {
			s.cfg.Logger.Warn("an operator's change of the cluster has failed", s.logAttrs("operation", action, "err", err)...)
		} else {
			s.cfg.Logger.Info("an operator changes the cluster", s.logAttrs("operation", action, "answer", answer)...)
		}
		return answer, err
	})
}

// ClusterMetrics returns the status that the nodes have last reported.
func (s *Service) ClusterMetrics() node.Status { return s.node.Status() }

// Room returns the node's free capacity of disk and memory.
func (s *Service) Room() node.Room { return s.node.Room() }

// syncCatalog brings this node's catalog up to date, so that a statement sees the current schemas and roles.
func (x *execution) syncCatalog(ctx context.Context, stmt ast.Stmt) (err error) {
	isCurrent := false
	if !worksWithoutQuorum(stmt) {
		// Only reads may be stale. Everything else is linearizable, whatever the request chose.
		if !ast.TraitsOf(stmt).ReadOnly {
			consistency.Of(ctx).Raise()
		}
		if err := x.node.SyncCatalogAsAsked(ctx); err != nil {
			return err
		}
		isCurrent = consistency.Of(ctx).Demand().Level == consistency.Linearizable
	}
	allowed := x.statementTime()
	x.Session, err = confirmLogin(ctx, x.Session, isCurrent)
	if x.timeLimit != nil && x.statementTime() != allowed {
		x.timeLimit.Reset(x.statementTime())
	}
	return err
}

// worksWithoutQuorum tells the statements that an operator needs when there is no quorum, and which do not wait for one.
func worksWithoutQuorum(stmt ast.Stmt) bool {
	switch stmt := stmt.(type) {
	case *ast.Kill:
		return true
	case *ast.Show:
		return stmt.Kind == ast.ShowNodes || stmt.Kind == ast.ShowGroups || stmt.Kind == ast.ShowQueries
	}
	return false
}
