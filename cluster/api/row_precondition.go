package api

import (
	"cmp"
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/internal/writeback"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// This file makes the preconditions of row_retry.go. The checked cells are the last items of the query that finds the rows.

// checkedColumns returns those of write.Target.Checked that the caller can have decided on.
func checkedColumns(x *execution, t *write.Target, clauses *ast.Update, edits write.ShardEdits, opt bind.Options) []write.CheckedColumn {
	return slices.DeleteFunc(t.Checked(clauses, edits, opt), func(c write.CheckedColumn) bool {
		return t.IsContacts() && x.policy(t.Schema).Mask.Attribute(schema.AttrID(c.ID))
	})
}

// conditionOf returns an UPDATE or a DELETE FROM as an UPDATE without assignments.
func conditionOf(stmt ast.Stmt) *ast.Update {
	rows := write.ChangedRows(stmt)
	return &ast.Update{Table: rows.From, As: rows.As, From: ast.JoinedTo(stmt), Where: rows.Where}
}

// readCells returns the precondition of a row that a query has found.
func readCells(checked []write.CheckedColumn, values []schema.Value) (cells []cell) {
	cells = slices.Grow(cells, len(checked))
	for i, v := range values[len(values)-len(checked):] {
		cells = append(cells, readCell(&checked[i], v))
	}
	return cells
}

func readCell(checked *write.CheckedColumn, v schema.Value) cell {
	c := cell{column: &checked.TargetColumn, op: change.OpSet, value: v}
	if v.Null() {
		c.op = change.OpNull
	} else if checked.OnlyNull {
		c.op = change.OpAnyValue
	}
	return c
}

// readingsOf returns how often a query reads the changed table.
func readingsOf(t *write.Target, q *writeQuery) (readings int) {
	if q.Tree == nil {
		return 1
	}
	for _, piece := range q.Tree.Pieces {
		if from := piece.Query.From; t.IsContacts() && from == 0 || t.Event != nil && from == t.Event.ID {
			readings++
		}
	}
	for _, scan := range q.Tree.Tables {
		if t.Lookup != nil && scan.Table.ID == t.Lookup.ID {
			readings++
		}
	}
	return readings
}

func preconditionOfRows(rows []keyedRow) *change.Precondition {
	return &change.Precondition{Cells: columnsOf(rows, func(row *keyedRow) []cell { return row.read })}
}

// scanCheck makes the preconditions of a scan of contacts. A nil one makes none.
type scanCheck struct {
	columns []write.CheckedColumn
	found   map[string]keyedRow // see rowChange
}

// checkScan adds the checked cells to the plan of a scan.
func checkScan(x *execution, sch *schema.Schema, q *plan.Query, clauses *ast.Update, edits write.ShardEdits, opt bind.Options) (*scanCheck, error) {
	t, err := write.TargetOf(clauses, sch, opt)
	if err != nil {
		return nil, err
	}
	g := &scanCheck{columns: checkedColumns(x, t, clauses, edits, opt), found: x.change.found}
	if len(g.columns) == 0 && g.found == nil {
		return nil, nil
	}
	for _, c := range g.columns {
		q.Items = append(q.Items, plan.Item{Name: c.Name, X: &plan.Attr{ID: schema.AttrID(c.ID), T: plan.Type{Type: c.Type}}})
	}
	q.Visible = len(q.Items)
	return g, nil
}

// of returns the precondition for a part that has all rows of a batch. It may alias the batch.
func (g *scanCheck) of(part change.Part, rec arrow.Record) *change.Precondition {
	if g == nil {
		return nil
	}
	precondition := &change.Precondition{}
	if g.found != nil {
		var rows []keyedRow
		for _, id := range change.Contacts(part) {
			rows = append(rows, g.found[string(id)])
		}
		precondition = preconditionOfRows(rows)
	}
	for i, values := range rec.Columns()[int(rec.NumCols())-len(g.columns):] {
		c := g.columns[i]
		cells := writeback.Column(c.ID, c.Type, values, func(int, error) {}) // a stored value fits
		if c.OnlyNull {
			cells.Ops = slices.Repeat([]change.Op{change.OpAnyValue}, values.Len())
			for row := 0; row < values.Len() && values.NullN() > 0; row++ {
				if values.IsNull(row) {
					cells.Ops[row] = change.OpNull
				}
			}
		}
		precondition.Cells = append(precondition.Cells, cells)
	}
	return precondition
}

// rowOf is of for one row of a deletion, whose condition either the scan or a query before it has evaluated.
func (g *scanCheck) rowOf(values []schema.Value) keyedRow {
	row := keyedRow{key: rowKey{values[0].S}}
	if g != nil {
		row.read = slices.Concat(g.found[row.key[0]].read, readCells(g.columns, values))
	}
	return row
}

// checkOutcome fails if it is not known which checked rows were skipped, as when a new leader has the write but not its result.
func checkOutcome(done node.Written, isChecked bool) error {
	if !isChecked || done.Repeated == 0 {
		return nil
	}
	return diag.New(diag.Unavailable, diag.Span{}, "the leader changed, and it is not known which rows the statement has changed").
		WithHint("look at what is stored before you send the statement once more").Because(diag.OutcomeUnknown)
}

// withoutStale has the shards check the precondition of a deletion before the steps that precede it, which cannot be taken back. It returns the
// other rows, or nil.
func withoutStale(ctx context.Context, x *execution, sch *schema.Schema, part *change.Delete) (*change.Delete, error) {
	if part.Precondition == nil {
		return part, nil
	}
	check := &change.Delete{IDs: part.IDs, Precondition: &change.Precondition{Cells: part.Precondition.Cells, OnlyChecks: true}}
	done, err := x.node.Write(ctx, sch, &change.Change{Parts: []change.Part{check}}, node.Batch{})
	x.change.addStale(done.Stale)
	fresh, _ := change.Filter(part, func(row int) bool { return !check.Precondition.Skipped[string(part.IDs.At(row))] }).(*change.Delete)
	return fresh, cmp.Or(err, checkOutcome(done, true))
}
