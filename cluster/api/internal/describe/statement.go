package describe

import (
	"context"
	"fmt"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api/audit"
	"github.com/musterdb/muster/cluster/api/internal/explaincontact"
	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Sink takes an answer. The record is valid during the call only.
type Sink interface {
	Begin(*arrow.Schema) error
	Record(arrow.Record) error
}

// Statement is one running SHOW, DESCRIBE or EXPLAIN. Its functions give it the caller's view of the node.
type Statement struct {
	Node *node.Node
	Base string // empty if the request names none
	To   Sink

	Schema  func() (*schema.Schema, error)    // the newest of Base
	Options func(*schema.Schema) bind.Options // reads the clock
	Bind    explaincontact.Binder
	Running func(context.Context) []Running // the other running statements, as far as the caller may see them

	// Trigger returns the trigger that TEST TRIGGER, SHOW PARKED or SHOW HELD is about, if the caller may see it.
	Trigger func(ast.Stmt, ast.Ident, *schema.Schema) (*catalog.Trigger, error)

	Operators Operators

	Who    *auth.Principal // nil if the caller did not have to log in
	Policy func(*schema.Schema) policy.Policy
	Bases  func(auth.Roles) []*schema.Schema // on which the caller has some roles
	Audit  func(context.Context, audit.Filter) ([]AuditEntry, error)

	Sources *source.Writer
	Missing func(node, what string, err error) // warns that a node has not answered
	Warn    func(string)

	// Clock is the statement's clock in ms. Answer sets it if the statement has one.
	Clock int64
}

// Answer runs the statement.
func (x *Statement) Answer(ctx context.Context, stmt ast.Stmt) error {
	switch stmt := stmt.(type) {
	case *ast.Explain:
		return x.explain(ctx, stmt)
	case *ast.ExplainContact:
		return x.explainContact(ctx, stmt)
	case *ast.Show:
		return x.show(ctx, stmt)
	case *ast.ShowAudit:
		return x.showAudit(ctx, stmt)
	case *ast.ShowParked:
		return x.showParked(stmt)
	case *ast.ShowSourceParked:
		return x.showSourceParked(ctx, stmt)
	case *ast.ShowChannels:
		return x.showChannels(ctx, stmt)
	case *ast.ShowRefusals:
		return x.showRefusals(ctx, stmt)
	case *ast.ShowHeld:
		return x.showHeld(ctx, stmt)
	case *ast.TestTrigger:
		return x.testTrigger(ctx, stmt)
	case *ast.ShowCampaigns:
		return x.showCampaigns(ctx, stmt)
	case *ast.ShowEventRoles:
		return x.showEventRoles(stmt)
	case *ast.Report:
		return x.report(ctx, stmt)
	case *ast.ReportLift:
		return x.reportLift(stmt)
	case *ast.Describe:
		return x.describe(ctx, stmt)
	case *ast.ShowContact:
		return x.showContact(ctx, stmt)
	case *ast.ShowHistory:
		return x.showHistory(ctx, stmt)
	case *ast.ShowVersions:
		return x.showVersions(stmt)
	case *ast.ShowSegmentsOf:
		return x.showSegmentsOf(ctx, stmt)
	}
	return fmt.Errorf("a %T describes nothing", stmt)
}

// options returns the binder's options and records their clock, so that all queries of the statement use the same one.
func (x *Statement) options(sch *schema.Schema) bind.Options {
	opt := x.Options(sch)
	x.Clock = opt.Clock
	return opt
}

// countRows runs a count that was built here without Bind, after checking it against the caller's policy.
func (x *Statement) countRows(ctx context.Context, q *plan.Query, sch *schema.Schema) (uint64, error) {
	if err := x.Policy(sch).Permit(q); err != nil {
		return 0, err
	}
	return x.Node.Count(ctx, q, sch)
}
