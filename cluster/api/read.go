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
)

// read carries out a query.
func (x *execution) read(ctx context.Context, stmt ast.Stmt) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	q, masked, err := x.bind(stmt, sch, x.options(sch))
	if err != nil {
		return err
	}
	x.clock = q.Clock
	p := x.policy(sch)
	switch {
	case len(masked) > 0:
		x.warnOf("PERSONAL columns are null without the role personal: " + phrase.List(masked))
	case p.Minimum > 0 && q.Stacked > 0:
		x.warnOf(fmt.Sprintf("the times are null, and so are the numbers of a step that fewer than %d contacts came to", p.Minimum))
	case p.Minimum > 0 && q.Affinity != nil:
		x.warnOf(fmt.Sprintf("pairs that fewer than %d contacts have are left out", p.Minimum))
	case p.Minimum > 0 && q.Grouped:
		x.warnOf(fmt.Sprintf("groups of fewer than %d contacts are left out", p.Minimum))
	case !q.Count:
		x.keepSingle(q, sch)
	}
	if !q.Count {
		return x.rows(ctx, q, sch)
	}
	n, err := x.node.Count(ctx, q, sch)
	if err != nil {
		return err
	}
	x.zero = n == 0
	if !p.Tells(int64(n)) {
		x.warnOf(fmt.Sprintf("fewer than %d contacts match, so the count is null", p.Minimum))
		return x.nullCount()
	}
	return x.count(int64(n))
}

func (x *execution) warnOf(msg string) {
	if w := (diag.Warning{Msg: msg}); !slices.Contains(x.warnings, w) {
		x.warnings = append(slices.Clip(x.warnings), w)
		x.tell([]diag.Warning{w})
	}
}

func (x *execution) nullCount() error {
	if err := x.to.Begin(countAnswers.Schema()); err != nil {
		return err
	}
	null := array.MakeArrayOfNull(memory.DefaultAllocator, arrow.PrimitiveTypes.Int64, 1)
	return x.to.Record(array.NewRecord(countAnswers.Schema(), []arrow.Array{null}, 1))
}

// countAnswers makes the answers to COUNT.
var countAnswers = gather.NewRows(arrow.NewSchema([]arrow.Field{{Name: "count", Type: arrow.PrimitiveTypes.Int64, Nullable: true}}, nil))

// count answers a COUNT. It takes a tenth of the time that Arrow's builders take.
func (x *execution) count(n int64) error {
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
		if err := x.bound(stmt.Stmt); err != nil { // only what means something is put into another form
			return err
		}
	}
	return x.describe(ctx, stmt)
}

// describe carries out SHOW, DESCRIBE and EXPLAIN.
func (x *execution) describe(ctx context.Context, stmt ast.Stmt) error {
	d := describe.Statement{
		Node: x.node, Base: x.req.Base, To: x.to, Clock: x.clock,
		Schema: x.schema, Options: x.options, Bind: x.plan, Running: x.others,
		Who: x.who.Principal, Policy: x.policy, Bases: x.basesWith, Audit: x.readAudit,
		Sources: x.sources, Missing: x.warnIfMissing,
	}
	err := d.Answer(ctx, stmt)
	x.clock = d.Clock
	return err
}
