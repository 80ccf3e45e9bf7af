package api

import (
	"cmp"
	"context"
	"maps"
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
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// RETURNING shows each row as its statement has left it, or as it was deleted. The log answers only counts, so:
//
//  1. The columns that RETURNING reads join the precondition of the row. Their values before the write are therefore known, and with the
//     written cells also those after it.
//  2. The rows are read: after an INSERT or an UPDATE, and before a DELETE.
//  3. A row that is read with other values was overtaken by another write. Its items are computed from the known values instead.

// returning is the RETURNING of a write.
type returning struct {
	target  *write.Target
	written []ast.Item
	items   []plan.Item
	masked  []string
	reads   []write.CheckedColumn // the columns that the items read, and the caller may
	places  map[uint32]int        // in reads, by the id of the column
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
	r := &returning{target: t, written: clause.Items, items: q.items[len(t.Key()):], masked: q.masked}
	if !t.HasEvents() { // events never change
		r.reads = slices.DeleteFunc(t.Shown(clause.Items, opt), func(c write.CheckedColumn) bool { return x.isMasked(t, c) })
	}
	r.places = make(map[uint32]int, len(r.reads))
	for i, column := range r.reads {
		r.places[column.ID] = i
	}
	return r, nil
}

func (x *execution) isMasked(t *write.Target, c write.CheckedColumn) bool {
	mask := x.policy(t.Schema).Mask
	return t.IsContacts() && mask.Attribute(schema.AttrID(c.ID)) || t.Event != nil && mask.Property(schema.PropID(c.ID))
}

// addedTo returns the checked columns of a statement with those that RETURNING reads. r may be nil.
func (r *returning) addedTo(checked []write.CheckedColumn) []write.CheckedColumn {
	if r == nil {
		return checked
	}
	checked = slices.DeleteFunc(checked, func(c write.CheckedColumn) bool {
		_, isRead := r.places[c.ID]
		return isRead
	})
	return append(checked, r.reads...)
}

// fillValues sets the values that a written or deleted row has in the columns of reads.
func (r *returning) fillValues(values []schema.Value, row *keyedRow) {
	clear(values)
	for _, cells := range [][]cell{row.read, row.cells} {
		for _, c := range cells {
			switch i, isRead := r.places[c.column.ID]; {
			case !isRead:
			case c.op.Edits():
				values[i], _ = c.op.Edit(values[i], c.value) // the shard has taken it, so it fits
			case c.op == change.OpSet:
				values[i] = c.value
			case c.op == change.OpNull:
				values[i] = schema.Value{}
			}
		}
	}
}

// isKnown says whether a value of fillValues is the row's. A new contact lacks created_at if the shard has chosen it.
func (r *returning) isKnown(column *write.CheckedColumn, v schema.Value) bool {
	return !v.Null() || !r.target.IsContacts() || column.ID != uint32(schema.AttrCreatedAt)
}

// valuesOf returns the known values of fillValues by the names of their columns.
func (r *returning) valuesOf(row *keyedRow) map[string]schema.Value {
	values := make([]schema.Value, len(r.reads))
	r.fillValues(values, row)
	byName := make(map[string]schema.Value, len(values))
	for i, v := range values {
		if r.isKnown(&r.reads[i], v) {
			byName[r.reads[i].Name] = v
		}
	}
	return byName
}

// isOvertaken says whether the stored values of reads are not those of fillValues.
func (r *returning) isOvertaken(given, stored []schema.Value) bool {
	for i, v := range given {
		if r.isKnown(&r.reads[i], v) && !readCell(&r.reads[i], v).op.Expects(stored[i], v) {
			return true
		}
	}
	return false
}

// readsOtherRows says whether the items may show what the statement writes to other rows. r may be nil.
func (r *returning) readsOtherRows() bool {
	return r != nil && slices.ContainsFunc(r.written, func(item ast.Item) bool { return !item.Star && readsOtherRows(item.X, r.target.Schema) })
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

// holdReturned is checkReturned for rows that are written in pages. It also reserves about the memory of the whole answer, so that one
// which cannot fit is refused before the first write. r may be nil.
func (x *execution) holdReturned(r *returning, found *foundRows) error {
	if r == nil {
		return nil
	}
	if err := cmp.Or(checkKeyedRows(found.count()), x.checkReturned(r, found.count())); err != nil {
		return err
	}
	return x.planMemory.add(int64(found.count()*len(r.items))*valueBytes(schema.Value{}) + found.encodedBytes)
}

// readReturned reads what RETURNING shows of some rows, in their order, on which ORMs rely. It is nil for a row that is missing or was
// overtaken, and exists tells the two apart. r may be nil.
func (x *execution) readReturned(ctx context.Context, r *returning, rows []keyedRow) (shown [][]schema.Value, exists []bool, _ error) {
	if r == nil || len(rows) == 0 {
		return nil, nil, nil
	}
	t := r.target
	query := t.SelectKeys(nil, t.Among(firstKeys(rows)), r.written)
	t.SelectChecked(query, r.reads)
	q, err := x.planWriteQuery(query, t.Schema, x.bindOptions(t.Schema))
	if err != nil {
		return nil, nil, err
	}
	from, to := len(t.Key()), len(q.items)-len(r.reads)
	r.items = q.items[from:to] // the key of a look-up changes its type with the first that is no integer
	positions := make(map[rowKey]int, len(rows))
	for i, row := range rows {
		positions[row.key] = i
	}
	shown, exists = make([][]schema.Value, len(rows)), make([]bool, len(rows))
	given := make([]schema.Value, len(r.reads))
	err = x.scanRows(ctx, q, func(row []schema.Value) error {
		i, asked := positions[keyOfRow(t, row)]
		if !asked {
			return nil
		}
		exists[i] = true
		r.fillValues(given, &rows[i])
		if !r.isOvertaken(given, row[to:]) {
			shown[i] = slices.Clone(row[from:to]) // the rest of the row must not stay in memory
		}
		return x.holdValues(shown[i])
	})
	return shown, exists, err
}

// showWritten returns what RETURNING shows of some rows after their write. Unless all are known to be written, a missing one is left out.
func (x *execution) showWritten(ctx context.Context, r *returning, rows []keyedRow, areAllWritten bool) ([][]schema.Value, error) {
	shown, exists, err := x.readReturned(ctx, r, rows)
	for i := 0; i < len(shown) && err == nil; i++ {
		if shown[i] == nil && (exists[i] || areAllWritten) {
			x.planMemory.reusing(func() { shown[i], err = x.showOvertaken(ctx, r, &rows[i]) })
		}
	}
	return withoutMissing(shown), err
}

// showOvertaken computes the items of a row from the values that it was given.
func (x *execution) showOvertaken(ctx context.Context, r *returning, row *keyedRow) ([]schema.Value, error) {
	t := r.target
	values := r.valuesOf(row)
	opt := x.bindOptions(t.Schema)
	// Only a query of the table knows named values, events and segments.
	q, err := x.planWriteQuery(t.SelectKeys(nil, t.Among([]string{row.key[0]}), r.written), t.Schema, opt)
	if err != nil {
		return nil, err
	}
	if q.Tree == nil {
		r.replaceColumns(q.Query, values)
		found, err := x.allRows(ctx, q)
		if err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(found, func(stored []schema.Value) bool { return keyOfRow(t, stored) == row.key }); i >= 0 {
			return found[i][len(t.Key()):], nil
		}
	}
	// This serves look-ups, subqueries, and a row that was deleted meanwhile.
	params := map[string]schema.Value{}
	maps.Copy(params, opt.Params)
	opt.Params = params
	query, err := t.SelectOfValues(r.written, row.key[:], values, params)
	if err != nil {
		return nil, err
	}
	q, err = x.planWriteQuery(query, t.Schema, opt)
	isAlike := func(a, b plan.Item) bool { return a.Name == b.Name && a.X.Type() == b.X.Type() }
	if err != nil || !slices.EqualFunc(q.items, r.items, isAlike) {
		return nil, diag.New(diag.Unavailable, diag.Span{}, "another statement has changed or deleted a row before RETURNING could read what belongs to it").
			WithHint("return only columns of the table, and values that are computed from them").Because(diag.OutcomeUnknown)
	}
	found, err := x.allRows(ctx, q)
	if err != nil || len(found) == 0 {
		return nil, err
	}
	return found[0], nil
}

// replaceColumns puts some values in the place of the columns with their names, in the items of a query of contacts or objects.
func (r *returning) replaceColumns(q *plan.Query, values map[string]schema.Value) {
	t := r.target
	replace := func(x plan.Expr) plan.Expr {
		var name string
		switch x := x.(type) {
		case *plan.Attr:
			if attr, _ := t.Schema.AttrByID(x.ID); t.IsContacts() {
				name = attr.Name
			}
		case *plan.Prop:
			if t.Event != nil && x.ByEvent[t.Event.ID] != 0 {
				name = x.Name
			}
		}
		if v, isKnown := values[name]; isKnown {
			return &plan.Const{Value: v, T: x.Type()}
		}
		return x
	}
	for i := range q.Items {
		plan.Rewrite(&q.Items[i].X, replace)
	}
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
