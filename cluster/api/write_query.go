package api

import (
	"cmp"
	"context"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// maxKeyedRows bounds the rows that a write holds in memory at once. Their keys must fit into one IN list.
const maxKeyedRows = schema.MaxListValues

// writeQuery is a SELECT that a write asks for itself, under the caller's rules of access.
type writeQuery struct {
	relational.Statement
	sch    *schema.Schema
	items  []plan.Item
	masked []string
}

func (x *execution) planWriteQuery(q *ast.Select, sch *schema.Schema, opt bind.Options) (*writeQuery, error) {
	opt.Params = bind.UsedParameters(q, opt.Params)
	planned, masked, err := x.planQuery(x.planning, q, q, sch, opt)
	out := &writeQuery{Statement: planned, sch: sch, masked: masked}
	switch {
	case err != nil:
		return nil, err
	case planned.Tree != nil:
		out.items = planned.Tree.Answer
	case planned.Query.Count:
		out.items = []plan.Item{{Name: "count", X: plan.IntConst(schema.KindInt, 0)}}
	default:
		out.items = planned.Query.Items[:planned.Query.Visible]
	}
	return out, nil
}

// planStoredQuery is planWriteQuery for values that are stored. The nulls of a mask must not take their place.
func (x *execution) planStoredQuery(q *ast.Select, sch *schema.Schema, opt bind.Options) (*writeQuery, error) {
	opt.Stores = true
	planned, err := x.planWriteQuery(q, sch, opt)
	if err == nil && len(planned.masked) > 0 {
		return nil, diag.New(diag.Forbidden, diag.Span{}, "the statement reads PERSONAL columns, which needs the role personal").WithHint("leave them out")
	}
	return planned, err
}

// scanRows runs a query. use may keep the rows.
func (x *execution) scanRows(ctx context.Context, q *writeQuery, use func([]schema.Value) error) error {
	emit := func(rec arrow.Record) error { return eachRow(rec, q.items, use) }
	if q.Tree != nil {
		return x.runOperators(ctx, q.Tree, q.sch, nil, emit)
	}
	// A value that cannot be computed must fail the write, so no plan is made lenient.
	strict := func(_ context.Context, q *plan.Query, _ *schema.Schema) (*plan.Query, error) { return q, nil }
	return pieceSource{node: x.node, sch: q.sch, policy: x.policy(q.sch), lenient: strict}.Piece(ctx, q.Query, emit)
}

// allRows returns the rows of a query that runs before anything is written.
func (x *execution) allRows(ctx context.Context, q *writeQuery) (rows [][]schema.Value, err error) {
	err = x.scanRows(ctx, q, func(row []schema.Value) error {
		rows = append(rows, row)
		return cmp.Or(checkKeyedRows(len(rows)), x.holdValues(row))
	})
	return rows, err
}

func checkKeyedRows(n int) error {
	if n <= maxKeyedRows {
		return nil
	}
	return diag.New(diag.Limit, diag.Span{}, "a write of this form takes at most %d rows; nothing was changed", maxKeyedRows).
		WithHint("write the rows in parts. There is no limit without RETURNING, if all that reads other rows of the table is in the statement's SELECT, FROM or USING")
}

// holdValues reserves the memory of a selected row until the statement ends.
func (x *execution) holdValues(row []schema.Value) error {
	var bytes int64
	for _, v := range row {
		bytes += valueBytes(v)
	}
	return x.planMemory.add(bytes)
}

// holdCells is holdValues for rows that are written, and so are also copied into a change and a command.
func (x *execution) holdCells(rows ...keyedRow) error {
	const rowBytes, copies = 600, 3
	var bytes int64
	for i := range rows {
		row := &rows[i]
		bytes += int64(rowBytes + copies*(len(row.key[0])+len(row.key[1])))
		for _, c := range row.cells {
			bytes += copies * valueBytes(c.value)
		}
		for _, c := range row.read {
			bytes += copies * valueBytes(c.value)
		}
	}
	return x.planMemory.add(bytes)
}

func valueBytes(v schema.Value) int64 {
	const valueHeader, stringHeader = 64, 16
	bytes := valueHeader + len(v.S)
	for _, element := range v.Set {
		bytes += stringHeader + len(element)
	}
	return int64(bytes)
}

func eachRow(rec arrow.Record, items []plan.Item, use func([]schema.Value) error) error {
	// Neighbours share an allocation. It is small, since a row that is kept keeps them all.
	const rowsTogether = 16
	var room []schema.Value
	for i := range int(rec.NumRows()) {
		if len(room) == 0 {
			room = make([]schema.Value, len(items)*min(rowsTogether, int(rec.NumRows())-i))
		}
		row := room[:len(items):len(items)]
		room = room[len(items):]
		for k, item := range items {
			t := item.X.Type()
			if t.Kind == schema.KindNull {
				continue
			}
			v, err := answer.ValueAt(rec.Column(k), i, schema.Type{Kind: t.Kind, Scale: answer.ScaleOf(t)})
			if err != nil {
				return err
			}
			row[k] = v.Clone()
		}
		if err := use(row); err != nil {
			return err
		}
	}
	return nil
}
