package api

import (
	"context"
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/cluster/api/internal/describe"
	"github.com/musterdb/muster/engine/exec/gather"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
)

// runQuery binds and runs the statement, which is a query.
func (x *execution) runQuery(ctx context.Context) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	planned, masked, err := x.planQuery(ctx, x.tree.stmt, x.tree.flat(sch), sch, x.bindOptions(sch))
	if err != nil {
		return err
	}
	q, p := planned.Query, x.policy(sch)
	// Say what the policy has changed in the result, so that a null or a missing group is not taken for data.
	switch {
	case len(masked) > 0:
		x.warnOfMasked(masked)
	case q == nil:
		if p.Minimum > 0 && len(planned.Tree.Pieces) > 0 {
			x.warnOf(fmt.Sprintf("each subselect leaves out its groups of fewer than %d contacts, and a count of fewer is null", p.Minimum))
		}
	case p.Minimum > 0 && q.Stacked > 0:
		x.warnOf(fmt.Sprintf("the times are null, and so are the numbers of a step that fewer than %d contacts came to", p.Minimum))
	case p.Minimum > 0 && q.Affinity != nil:
		x.addWarning(diag.Warning{Reason: diag.BelowMinimum, Msg: fmt.Sprintf("pairs that fewer than %d contacts have are left out", p.Minimum)})
	case p.Minimum > 0 && q.Grouped:
		x.addWarning(diag.Warning{Reason: diag.BelowMinimum, Msg: fmt.Sprintf("groups of fewer than %d contacts are left out", p.Minimum)})
	case !q.Count:
		// Only a plan that the policy has left as it is may be cached, since other callers will use it.
		x.cachePointQuery(q, sch)
	}
	if _, isCount := x.tree.stmt.(*ast.Count); isCount && planned.Tree != nil {
		return x.countWithOperators(ctx, planned.Tree, sch)
	}
	if planned.Tree != nil {
		return x.answerWithOperators(ctx, planned.Tree, sch)
	}
	x.clock = q.Clock
	if !q.Count {
		return x.answerLeniently(ctx, q, sch)
	}
	n, err := x.node.Count(ctx, q, sch)
	if err != nil {
		return err
	}
	x.zero = n == 0
	// A count has no HAVING into which Permit could put the minimum, so it is applied here.
	if !p.MayKnow(int64(n)) {
		x.warnOf(fmt.Sprintf("fewer than %d contacts match, so the count is null", p.Minimum))
		return x.answerNullCount()
	}
	return x.answerCount(int64(n))
}

// warnOf adds a warning to the statement and sends it, unless a former attempt has.
func (x *execution) warnOf(msg string) {
	x.addWarning(diag.Warning{Msg: msg})
}

func (x *execution) addWarning(w diag.Warning) {
	if !slices.Contains(x.warnings, w) && !isInView(w) {
		x.warnings = append(slices.Clip(x.warnings), w)
		x.sendWarnings([]diag.Warning{w})
	}
}

func (x *execution) answerNullCount() error {
	if err := x.to.Begin(countAnswers.Schema()); err != nil {
		return err
	}
	return x.to.Record(nullCount())
}

func nullCount() arrow.Record {
	null := array.MakeArrayOfNull(memory.DefaultAllocator, arrow.PrimitiveTypes.Int64, 1)
	return array.NewRecord(countAnswers.Schema(), []arrow.Array{null}, 1)
}

// countAnswers makes the answers to COUNT.
var countAnswers = gather.NewRows(arrow.NewSchema([]arrow.Field{{Name: "count", Type: arrow.PrimitiveTypes.Int64, Nullable: true}}, nil))

// answerCount answers a COUNT. It takes a tenth of the time that Arrow's builders take.
func (x *execution) answerCount(n int64) error {
	if err := x.to.Begin(countAnswers.Schema()); err != nil {
		return err
	}
	row := countAnswers.Begin()
	defer row.Release()
	row.SetInt(0, n)
	return x.to.Record(row)
}

func (x *execution) explainStatement(ctx context.Context, stmt *ast.Explain) error {
	if stmt.Mode == ast.ExplainEnglish || stmt.Mode == ast.ExplainJSON {
		// These modes do not bind the statement themselves, and a statement that does not bind should not be translated.
		if err := x.checkBinding(stmt.Stmt); err != nil {
			return err
		}
	} else if send, ok := stmt.Stmt.(*ast.TrackContacts); ok {
		if err := x.checkBinding(send); err != nil {
			return err
		}
		reading := *stmt
		reading.Stmt = write.Audience(send)
		stmt = &reading
	}
	return x.describe(ctx, stmt)
}

// describe runs SHOW, DESCRIBE and EXPLAIN.
func (x *execution) describe(ctx context.Context, stmt ast.Stmt) error {
	// The package describe reaches schemas and plans only through these functions, which apply the caller's access.
	d := describe.Statement{
		Node: x.node, Base: x.req.Base, To: x.to, Clock: x.clock,
		Schema: x.schema, Options: x.bindOptions, Bind: x.plan, Running: x.otherStatements,
		Who: x.who.Principal, Policy: x.policy, Bases: x.basesWith, Audit: x.readAudit,
		Sources: x.sources, Missing: x.warnIfMissing, Warn: x.warnOf, Trigger: x.shownTrigger,
		Operators: describe.Operators{Plan: x.planQuery, Run: x.runOperators},
	}
	err := d.Answer(ctx, stmt)
	x.clock = d.Clock
	if show, ok := stmt.(*ast.Show); ok && show.Kind == ast.ShowTriggers && err == nil {
		x.warnOfAllUnknownZones(ctx)
	}
	return err
}

// warnOfMasked says which columns of the answer the mask has made null.
func (x *execution) warnOfMasked(masked []string) {
	x.warnOf("PERSONAL columns are null without the role personal: " + phrase.List(masked))
}
