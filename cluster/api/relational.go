package api

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/operator"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// This file runs a SELECT that the shards cannot answer as one plan. The operators, here or there, see nothing but rows that the
// caller could have had by asking for each piece itself, so they need no rules of access of their own.

// planQuery plans any query, restricted to what the caller may see, and returns the names of the columns that are masked. flat is as
// relational.PlanStatement takes it.
func (s *Session) planQuery(ctx context.Context, stmt, flat ast.Stmt, sch *schema.Schema, opt bind.Options) (_ relational.Statement, masked []string, _ error) {
	p := s.policy(sch)
	opt.StoredKeysOnly = p.StoredKeysOnly()
	// Under a minimum, the order of a join would tell which of two small tables is larger.
	if p.Minimum == 0 && len(ast.Selects(stmt)) > 0 {
		if opt.Rows == nil {
			opt.Rows = func(table schema.EventID) (int64, bool) { return s.node.EstimateRows(sch, table) }
		}
		if s.node.ReadsAllGroups(ctx, sch) {
			opt.Distinct = func(column plan.Expr) (int64, bool) { return s.node.EstimateDistinct(sch, column) }
		}
	}
	planned, err := relational.PlanStatement(ctx, stmt, flat, sch, opt)
	switch {
	case err != nil:
	case planned.Query != nil:
		masked, err = s.restrict(planned.Query, flat, sch, opt)
	default:
		masked, err = restrictTree(p, planned.Tree, sch, opt)
	}
	if err == nil {
		planned.AllowShipping(opt)
	}
	return planned, masked, err
}

// restrictTree is Session.restrict for all that a tree of operators reads.
func restrictTree(p policy.Policy, tree *relational.Plan, sch *schema.Schema, opt bind.Options) (masked []string, _ error) {
	for _, scan := range tree.Tables {
		if err := permitScan(p, scan, sch); err != nil {
			return nil, err
		}
	}
	for _, piece := range tree.Pieces {
		// A hidden column may pass through to the answer, as null. To join or group by that null would give a wrong answer silently.
		if err := p.Mask.CheckPlan(&plan.Query{Items: piece.Inspected}); err != nil {
			return nil, err
		}
		masked = append(masked, p.MaskColumns(piece.Query)...)
		if err := p.Permit(piece.Query); err != nil {
			return nil, err
		}
		if err := reserveForPrograms(opt.Budget, piece.Query, sch); err != nil {
			return nil, err
		}
	}
	slices.Sort(masked)
	return slices.Compact(masked), nil
}

// columnsOf binds a query of either kind, and returns the columns of its answer.
func (s *Session) columnsOf(ctx context.Context, stmt ast.Stmt, sch *schema.Schema, opt bind.Options) (*arrow.Schema, error) {
	planned, _, err := s.planQuery(ctx, stmt, stmt, sch, opt)
	if err != nil {
		return nil, err
	}
	if planned.Query != nil {
		return answerSchemaOf(stmt, planned.Query, nil), nil
	}
	return operator.AnswerSchema(planned.Tree), nil
}

// answerWithOperators runs a tree of operators.
func (x *execution) answerWithOperators(ctx context.Context, tree *relational.Plan, sch *schema.Schema) error {
	x.clock = tree.Clock
	// The length of the answer is not known beforehand, so the sink buffers it until a refusal can no longer come.
	if to, ok := x.to.Sink.(Holder); ok && !x.policy(sch).Roles.Has(auth.Export) {
		to.HoldBack()
	}
	// Begin is delayed until there is a result, since a statement can be retried only while the sink has heard nothing.
	begin := func() error {
		if x.status.answered {
			return nil
		}
		return x.to.Begin(operator.AnswerSchema(tree))
	}
	err := x.runOperators(ctx, tree, sch, nil, func(rec arrow.Record) error {
		if err := begin(); err != nil {
			return err
		}
		return x.to.Record(rec)
	})
	if err != nil {
		return err
	}
	return begin()
}

// countWithOperators answers a COUNT. Under a minimum its tree may have no row, and the count is then null.
func (x *execution) countWithOperators(ctx context.Context, tree *relational.Plan, sch *schema.Schema) error {
	x.clock = tree.Clock
	var count schema.Value
	err := x.scanRows(ctx, &writeQuery{Statement: relational.Statement{Tree: tree}, sch: sch, items: tree.Answer}, func(row []schema.Value) error {
		count = row[0]
		return nil
	})
	switch {
	case err != nil:
		return err
	case count.Null():
		return x.answerNullCount()
	}
	return x.answerCount(count.I)
}

// runOperators runs a tree of planQuery. rows, unless it is nil, gets how many rows each operator has produced.
func (x *execution) runOperators(ctx context.Context, tree *relational.Plan, sch *schema.Schema, rows map[relational.Operator]*int64, emit func(arrow.Record) error) error {
	// A later piece must not find that the clock is behind a write, for by then rows may have left.
	if len(tree.Pieces) > 1 {
		if err := x.node.SyncClock(ctx, sch); err != nil {
			return err
		}
	}
	listed, err := listComputedTables(ctx, x, tree, sch)
	if err != nil {
		return err
	}
	source := pieceSource{node: x.node, sch: sch, policy: x.policy(sch), tables: x.node.Tables(sch), listed: listed, lenient: x.lenientPlan}
	budget := answer.GroupBudgetOf(&plan.Query{MaxBytes: source.policy.MaxBytes})
	var reservation *admission.Reservation
	err = x.node.WithMemory(ctx, sch, func(ctx context.Context, account reserve.Account) error {
		reservation, _ = account.(*admission.Reservation)
		cfg := operator.Config{Source: source, Budget: budget, Account: account, Rows: rows, Joined: x.checkExport}
		cfg.LacksSortTails = source.tables.HasOlderDefaults()
		return operator.Run(ctx, tree, cfg, emit)
	})
	// A statement that has outgrown the node by itself would do so again, so its caller must not be told to retry.
	if admission.IsRefusal(err) && reservation.Outgrown() {
		return operator.TooLargeForNode()
	}
	return err
}

// pieceSource is the operator.Source of a caller.
type pieceSource struct {
	node    *node.Node
	sch     *schema.Schema
	policy  policy.Policy
	tables  catalog.Tables
	listed  map[*schema.Table]rowListing
	lenient func(context.Context, *plan.Query, *schema.Schema) (*plan.Query, error)
}

// Piece has the shards answer a plan.
func (s pieceSource) Piece(ctx context.Context, q *plan.Query, emit func(arrow.Record) error) error {
	if !q.Count {
		q, err := s.lenient(ctx, q, s.sch)
		if err != nil {
			return err
		}
		return s.node.Select(ctx, q, s.sch, emit)
	}
	n, err := s.node.Count(ctx, q, s.sch)
	if err != nil {
		return err
	}
	// A count has no HAVING into which Permit could put the minimum, so it is applied here.
	if !s.policy.MayKnow(int64(n)) {
		return emit(nullCount())
	}
	row := countAnswers.Begin()
	defer row.Release()
	row.SetInt(0, int64(n))
	return emit(row)
}

// Groups has the shards make the groups of a plan.
func (s pieceSource) Groups(ctx context.Context, q *plan.Query, use func(*aggregate.Table) error) error {
	return s.node.Groups(ctx, q, s.sch, use)
}

// Table reads a look-up, a list, the choices or the transitions.
func (s pieceSource) Table(t *schema.Table, use func([]schema.Value) bool) {
	if rows := s.listed[t]; rows != nil {
		rows.EachRow(use)
		return
	}
	s.tables.Table(t.ID).EachRow(use)
}
