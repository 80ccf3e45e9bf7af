package api

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// returning is the RETURNING of a write. The log answers only counts, so the rows are read: after an INSERT or an UPDATE, and before a
// DELETE.
type returning struct {
	target  *write.Target
	written []ast.Item
	items   []plan.Item
	masked  []string
}

// boundReturning checks the RETURNING of a statement before anything is written. It returns nil if there is none.
func (x *execution) boundReturning(stmt ast.Stmt, t *write.Target, opt bind.Options) (*returning, error) {
	clause := ast.ReturningOf(stmt)
	if clause == nil {
		return nil, nil
	}
	isBareStar := func(item ast.Item) bool { return item.Star && item.Of == nil }
	if i := slices.IndexFunc(clause.Items, isBareStar); i >= 0 && ast.JoinedTo(stmt) != nil {
		return nil, diag.New(diag.NotYet, clause.Items[i].At, "RETURNING shows only the table that is changed").WithHint("write its name and a point before the *")
	}
	q, err := x.planWriteQuery(t.SelectKeys(nil, nil, clause.Items), t.Schema, opt)
	if err != nil {
		return nil, err
	}
	return &returning{target: t, written: clause.Items, items: q.items[len(t.Key()):], masked: q.masked}, nil
}

func (r *returning) columns() *arrow.Schema {
	return answer.AnswerSchema(&plan.Query{Items: r.items, Visible: len(r.items)})
}

// returnedColumns returns the columns of a write that has RETURNING.
func (x *execution) returnedColumns(stmt ast.Stmt) (*arrow.Schema, error) {
	sch, err := x.schema()
	if err != nil {
		return nil, err
	}
	opt := x.bindOptions(sch)
	t, err := write.TargetOf(stmt, sch, opt)
	if err != nil {
		return nil, err
	}
	r, err := x.boundReturning(stmt, t, opt)
	if err != nil {
		return nil, err
	}
	return r.columns(), nil
}

// checkReturned refuses a write whose answer the caller could not get. r may be nil.
func (x *execution) checkReturned(r *returning, rows int) error {
	if r == nil {
		return nil
	}
	return x.checkExport(int64(rows))
}

// readReturned reads what RETURNING shows of some rows, in their order, on which ORMs rely. It is nil for a missing row. r may be nil.
func (x *execution) readReturned(ctx context.Context, r *returning, rows []keyedRow) ([][]schema.Value, error) {
	if r == nil || len(rows) == 0 {
		return nil, nil
	}
	t := r.target
	q, err := x.planWriteQuery(t.SelectKeys(nil, t.Among(firstKeys(rows)), r.written), t.Schema, x.bindOptions(t.Schema))
	if err != nil {
		return nil, err
	}
	r.items = q.items[len(t.Key()):] // the key of a look-up changes its type with the first that is no integer
	positions := make(map[rowKey]int, len(rows))
	for i, row := range rows {
		positions[row.key] = i
	}
	shown := make([][]schema.Value, len(rows))
	err = x.scanRows(ctx, q, func(row []schema.Value) error {
		i, asked := positions[keyOfRow(t, row)]
		if !asked {
			return nil
		}
		shown[i] = row[len(t.Key()):]
		return x.holdValues(row)
	})
	return shown, err
}

func withoutMissing(shown [][]schema.Value) [][]schema.Value {
	return slices.DeleteFunc(shown, func(row []schema.Value) bool { return row == nil })
}

// answerReturned answers with the rows of RETURNING, or with a message if r is nil.
func (x *execution) answerReturned(r *returning, rows [][]schema.Value, message string) error {
	if r == nil {
		return x.to.Message(message)
	}
	if len(r.masked) > 0 {
		x.warnOfMasked(r.masked)
	}
	b := array.NewRecordBuilder(memory.DefaultAllocator, r.columns())
	defer b.Release()
	if err := x.to.Begin(b.Schema()); err != nil {
		return err
	}
	const recordRows = 1024
	for batch := range slices.Chunk(rows, recordRows) {
		for _, row := range batch {
			for i, item := range r.items {
				if err := answer.AppendCell(b.Field(i), new(scalar.Of(row[i])), item.X.Type()); err != nil {
					return err
				}
			}
		}
		rec := b.NewRecord()
		err := x.to.Record(rec)
		rec.Release()
		if err != nil {
			return err
		}
	}
	return nil
}

// concurrentWrite is the error of a statement that has changed fewer rows than it had read, and would have to know which.
func concurrentWrite() error {
	return diag.New(diag.Unavailable, diag.Span{}, "another statement wrote some of the same rows meanwhile, and it is not known which").
		WithHint("look at what is stored; a statement for one row always knows").Because(diag.OutcomeUnknown)
}
