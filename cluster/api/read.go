package api

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/describe"
	"github.com/musterdb/muster/engine/gather"
	"github.com/musterdb/muster/query/ast"
)

// read carries out COUNT and SELECT.
func (x *execution) read(ctx context.Context, stmt ast.Stmt) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	q, err := x.bind(stmt, sch, x.options(sch))
	if err != nil {
		return err
	}
	x.clock = q.Clock
	if !q.Count {
		x.keepSingle(q, sch)
		return x.rows(ctx, q, sch)
	}
	n, err := x.node.Count(ctx, q, sch)
	if err != nil {
		return err
	}
	x.zero = n == 0
	return x.count(int64(n))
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

// describe carries out SHOW, DESCRIBE and EXPLAIN.
func (x *execution) describe(ctx context.Context, stmt ast.Stmt) error {
	if e, ok := stmt.(*ast.Explain); ok && (e.Mode == ast.ExplainEnglish || e.Mode == ast.ExplainJSON) {
		if err := x.bound(e.Stmt); err != nil { // only what means something is put into another form
			return err
		}
	}
	d := describe.Statement{
		Node: x.node, Base: x.req.Base, To: x.to, Clock: x.clock,
		Schema: x.schema, Options: x.options, Bind: x.bind, Running: x.others,
	}
	err := d.Answer(ctx, stmt)
	x.clock = d.Clock
	return err
}
