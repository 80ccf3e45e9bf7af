package api

import (
	"context"
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/operator"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// This file runs a SELECT that the shards cannot answer as one plan. The operators on this node see nothing but answers that the
// caller could have had by asking for each piece itself, so they need no rules of access of their own.

// planOperators is Session.bind for such a SELECT.
func (s *Session) planOperators(ctx context.Context, sel relational.Refused, sch *schema.Schema, opt bind.Options) (_ *relational.Plan, masked []string, _ error) {
	p := s.policy(sch)
	opt.StoredKeysOnly = p.StoredKeysOnly()
	tree, err := relational.New(ctx, sel, sch, opt)
	if err != nil {
		return nil, nil, err
	}
	for _, scan := range tree.Tables {
		if err := p.PermitTable(scan.Table); err != nil {
			return nil, nil, err
		}
	}
	for _, piece := range tree.Pieces {
		// A hidden column may pass through to the answer, as null. To join or group by that null would give a wrong answer silently.
		if err := p.Mask.CheckPlan(&plan.Query{Items: piece.Inspected}); err != nil {
			return nil, nil, err
		}
		masked = append(masked, p.MaskColumns(piece.Query)...)
		if err := p.Permit(piece.Query); err != nil {
			return nil, nil, err
		}
		if err := reserveForPrograms(opt.Budget, piece.Query, sch); err != nil {
			return nil, nil, err
		}
	}
	slices.Sort(masked)
	return tree, slices.Compact(masked), nil
}

// columnsOf binds a query of either kind, and returns the columns of its answer.
func (s *Session) columnsOf(ctx context.Context, stmt ast.Stmt, sch *schema.Schema, opt bind.Options) (*arrow.Schema, error) {
	q, err := s.plan(stmt, sch, opt)
	if err == nil {
		return answerSchemaOf(stmt, q, nil), nil
	}
	sel, ok := relational.MayPlan(stmt, err)
	if !ok {
		return nil, err
	}
	tree, _, err := s.planOperators(ctx, sel, sch, opt)
	if err != nil {
		return nil, err
	}
	return operator.AnswerSchema(tree), nil
}

// answerWithOperators plans and runs such a SELECT.
func (x *execution) answerWithOperators(ctx context.Context, sel relational.Refused, sch *schema.Schema) error {
	tree, masked, err := x.planOperators(ctx, sel, sch, x.bindOptions(sch))
	if err != nil {
		return err
	}
	x.clock = tree.Clock
	p := x.policy(sch)
	if len(masked) > 0 {
		x.warnOfMasked(masked)
	}
	if p.Minimum > 0 && len(tree.Pieces) > 0 {
		x.warnOf(fmt.Sprintf("each subselect leaves out its groups of fewer than %d contacts, and a count of fewer is null", p.Minimum))
	}
	// The length of the answer is not known beforehand, so the sink buffers it until a refusal can no longer come.
	if to, ok := x.to.Sink.(Holder); ok && !p.Roles.Has(auth.Export) {
		to.HoldBack()
	}
	// Begin is delayed until there is a result, since a statement can be retried only while the sink has heard nothing.
	begin := func() error {
		if x.status.answered {
			return nil
		}
		return x.to.Begin(operator.AnswerSchema(tree))
	}
	err = x.runOperators(ctx, tree, sch, nil, func(rec arrow.Record) error {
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

// runOperators runs a plan of planOperators. rows, unless it is nil, gets how many rows each operator has produced.
func (x *execution) runOperators(ctx context.Context, tree *relational.Plan, sch *schema.Schema, rows map[relational.Operator]*int64, emit func(arrow.Record) error) error {
	// A later piece must not find that the clock is behind a write, for by then rows may have left.
	if len(tree.Pieces) > 1 {
		if err := x.node.SyncClock(ctx, sch); err != nil {
			return err
		}
	}
	source := pieceSource{node: x.node, sch: sch, policy: x.policy(sch), tables: x.node.Tables(sch)}
	budget := answer.GroupBudgetOf(&plan.Query{MaxBytes: source.policy.MaxBytes})
	var reservation *admission.Reservation
	err := x.node.WithMemory(ctx, sch, func(ctx context.Context, account reserve.Account) error {
		reservation, _ = account.(*admission.Reservation)
		return operator.Run(ctx, tree, operator.Config{Source: source, Budget: budget, Account: account, Rows: rows, Joined: x.checkExport}, emit)
	})
	// A statement that has outgrown the node by itself would do so again, so its caller must not be told to retry.
	if admission.IsRefusal(err) && reservation.Outgrown() {
		return operator.TooLarge("what the node has free of its memory (serve --memory)")
	}
	return err
}

// pieceSource is the operator.Source of a caller.
type pieceSource struct {
	node   *node.Node
	sch    *schema.Schema
	policy policy.Policy
	tables catalog.Tables
}

// Piece has the shards answer a plan.
func (s pieceSource) Piece(ctx context.Context, q *plan.Query, emit func(arrow.Record) error) error {
	if !q.Count {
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

// Table reads a look-up or a list.
func (s pieceSource) Table(t *schema.Table, use func([]schema.Value) bool) {
	s.tables.Table(t.ID).EachRow(use)
}
