package api

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// This file finds and writes rows of any table by their keys: contacts, events, objects and look-ups.

// rowKey has the values of write.Target.Key. For an event with an id, the second is that id's hash.
type rowKey [2]string

// keyOfRow returns the key with which a selected row begins.
func keyOfRow(t *write.Target, row []schema.Value) (key rowKey) {
	for i := range t.Key() {
		key[i] = row[i].S
	}
	return key
}

func eventKey(hash int64) string { return strconv.FormatInt(hash, 16) }

// keyedRow is what is written to one row.
type keyedRow struct {
	key   rowKey
	cells []cell
	read  []cell // its precondition
	// Only events have these.
	time, eventID schema.Value
}

type cell struct {
	column *write.TargetColumn
	op     change.Op
	value  schema.Value
}

// firstKeys returns the different values of the first column of some rows' keys.
func firstKeys(rows []keyedRow) []string {
	found := map[string]bool{}
	for _, row := range rows {
		found[row.key[0]] = true
	}
	return slices.Sorted(maps.Keys(found))
}

// keysOf returns the keys of stale rows. That of a look-up stands in the place of the contact.
func keysOf(stale []change.RowKey) (keys []rowKey) {
	for _, row := range stale {
		keys = append(keys, rowKey{row.Contact, row.Object})
	}
	return keys
}

func keySet(keys []rowKey) map[rowKey]bool {
	set := make(map[rowKey]bool, len(keys))
	for _, key := range keys {
		set[key] = true
	}
	return set
}

// storedKeys returns which of the keys of some rows a table has.
func (x *execution) storedKeys(ctx context.Context, t *write.Target, rows []keyedRow) (map[rowKey]bool, error) {
	stored := map[rowKey]bool{}
	ids := firstKeys(rows)
	switch {
	case t.IsContacts():
		known, err := x.node.Known(ctx, t.Schema, ids)
		for i := range known {
			stored[rowKey{ids[i]}] = known[i]
		}
		return stored, err
	case t.Lookup != nil:
		table := x.node.Tables(t.Schema).Table(t.Lookup.ID)
		for _, key := range ids {
			stored[rowKey{key}] = table.Has(key)
		}
		return stored, nil
	}
	for _, row := range rows {
		stored[row.key] = false
	}
	q, err := x.planUniqueKeys(t, ids)
	if err != nil {
		return nil, err
	}
	return stored, x.node.Select(ctx, q, t.Schema, func(rec arrow.Record) error {
		return eachRow(rec, q.Items, func(row []schema.Value) error {
			key := keyOfRow(t, row)
			if t.HasEvents() {
				key[1] = eventKey(row[1].I)
			}
			if _, asked := stored[key]; asked {
				stored[key] = true
			}
			return nil
		})
	})
}

// converted returns a value of a query as one of a column.
func (x *execution) converted(t *write.Target, column write.TargetColumn, v schema.Value) (schema.Value, error) {
	// Every value of these types fits. A look-up keeps its keys as texts.
	if (v.Kind == schema.KindInt || v.Kind == schema.KindBool) && v.Kind == column.Type.Kind && t.Lookup == nil {
		return v, nil
	}
	e, err := t.Converted(column, v)
	if err != nil {
		return v, err
	}
	return x.valueOf(t, column, e)
}

func (x *execution) valueOf(t *write.Target, column write.TargetColumn, e plan.Expr) (schema.Value, error) {
	if c, ok := e.(*plan.Const); ok {
		return c.Value, nil
	}
	v, err := x.constant(t.Schema, e)
	if known, ok := errors.AsType[*diag.Error](answer.Failure(err)); ok {
		return v, diag.New(known.Code, column.At, "%s is %s: %s", phrase.Name(column.Name), column.Type, known.Msg).WithSQLState(known.SQLState)
	}
	return v, err
}

// updatedRow evaluates some assignments for the values of one row.
func (x *execution) updatedRow(t *write.Target, key rowKey, sets []write.KeyedSet, values []schema.Value) (row keyedRow, err error) {
	row.key = key
	keyColumns := t.Key()
	for i, set := range sets {
		c := cell{column: &sets[i].Column, op: change.OpSet}
		if set.Constant != nil {
			c.value, err = x.valueOf(t, set.Column, set.Constant)
		} else {
			c.value, err = x.converted(t, set.Column, values[set.Item])
		}
		switch inKey := slices.Index(keyColumns, set.Column.Name); {
		case err != nil:
			return row, err
		case inKey >= 0:
			if err := write.CheckKeyStays(set.Column, key[inKey], c.value); err != nil {
				return row, err
			}
			continue
		case set.Edit != write.OpSet && c.value.Null():
			continue
		case set.Edit != write.OpSet && (t.IsContacts() || set.Edit == write.OpAdd || !values[set.Old].Null()):
			c.op = operations[set.Edit]
		case set.Edit != write.OpSet:
			edited, _ := operations[set.Edit].Edit(schema.Value{Kind: schema.KindSet, Set: values[set.Old].Set}, c.value)
			c.value, err = x.converted(t, set.Column, edited)
			if err != nil {
				return row, err
			}
		case c.value.Null() && t.IsContacts() && set.Column.ID == uint32(schema.AttrCreatedAt):
			continue
		case c.value.Null():
			c.op = change.OpNull
		case set.Adds && c.value.Kind == schema.KindFloat:
			c.op = change.OpAdd
			c.value.F = values[set.Item+1].F
		case set.Adds && differenceFits(c.value.I, values[set.Item+1].I):
			c.op = change.OpAdd
			c.value.I -= values[set.Item+1].I
		}
		row.cells = append(row.cells, c)
	}
	return row, nil
}

// rowWrites are written as one batch, which is atomic only within a group. Contacts and events are deleted by a condition instead.
type rowWrites struct {
	updated, created, deleted []keyedRow
	isChecked                 bool // once the cluster has preconditions

	idCheck          *schema.IDCheck // of created events; may be nil
	skipsIDConflicts bool            // the events that it rejects count as duplicates
}

// writeRows writes a batch and counts it.
func (x *execution) writeRows(ctx context.Context, t *write.Target, w rowWrites) (done node.Written, err error) {
	rows := len(w.updated) + len(w.created) + len(w.deleted)
	if rows == 0 {
		return done, nil
	}
	// Some groups may take their rows even if the write fails, so the statement must not be bound and run again.
	x.status.rowsChanged.Add(int64(rows))
	// The update comes first, so that it does not reach the rows which this batch creates.
	batches := []rowBatch{{rows: w.updated, onlyIf: change.MustExist}, {rows: w.created, onlyIf: change.MustBeNew, idCheck: w.idCheck}}
	if len(w.deleted) > 0 {
		batches = []rowBatch{{rows: slices.Concat(w.updated, w.created, w.deleted), deletes: true}}
	}
	if t.Lookup != nil {
		changed, err := x.node.ChangeRows(ctx, t.Schema.Base, t.Lookup.ID, lookupChange(batches, w.isChecked))
		done.Result = change.Result{Created: changed.Created, Updated: changed.Updated, Deleted: changed.Deleted, Missing: changed.Missing, Skipped: changed.Skipped}
		for _, key := range changed.Stale.Keys() {
			done.Stale = append(done.Stale, change.RowKey{Contact: key})
		}
		if w.isChecked { // a row that is not accounted for has lost its result
			done.Repeated = uint64(rows-len(done.Stale)) - uint64(rowsChanged(&done.Result))
		}
		err = cmp.Or(err, checkOutcome(done, w.isChecked))
		x.written.Add(&done.Result)
		for _, row := range w.created {
			if warning, widens := write.WidensKey(t.Lookup, row.key[0]); widens && err == nil {
				x.warnOf(warning)
				break
			}
		}
		return done, err
	}
	var parts []change.Part
	for _, b := range batches {
		if len(b.rows) > 0 {
			parts = append(parts, b.part(t, w.isChecked))
		}
	}
	done, err = x.node.Write(ctx, t.Schema, &change.Change{Parts: parts}, node.Batch{})
	if w.skipsIDConflicts {
		rejected := len(done.Rejected)
		done.Rejected = slices.DeleteFunc(done.Rejected, change.Rejection.IsIDConflict)
		done.Duplicates += uint64(rejected - len(done.Rejected))
	}
	x.countWrite(done, len(done.Rejected))
	if conflict := idConflictAmong(t.Schema, done.Rejected); err == nil && conflict != nil {
		err = conflict
	}
	if err == nil && len(done.Rejected) > 0 {
		err = rejectedRow(done.Rejected[0])
	}
	return done, cmp.Or(err, checkOutcome(done, w.isChecked))
}

func rejectedRow(r change.Rejection) error {
	return diag.New(diag.Invalid, diag.Span{}, "a row was rejected: %s", r.Reason).WithHint("leave such rows out")
}

// rowBatch is rows of any table that are written under one condition.
type rowBatch struct {
	rows    []keyedRow
	onlyIf  change.Condition
	deletes bool
	idCheck *schema.IDCheck
}

func (b rowBatch) part(t *write.Target, isChecked bool) change.Part {
	var precondition *change.Precondition
	if isChecked {
		precondition = preconditionOfRows(b.rows)
	}
	switch {
	case t.HasEvents():
		return trackOf(t.Event, b.rows, b.idCheck)
	case t.Event != nil:
		return &change.Objects{
			Event: t.Event.ID, If: b.onlyIf, Delete: b.deletes, Precondition: precondition,
			IDs: keyColumn(b.rows, 0), Objects: keyColumn(b.rows, 1), Props: cellColumns(b.rows),
		}
	}
	return &change.Upsert{
		IDs: keyColumn(b.rows, 0), Cols: cellColumns(b.rows),
		Existing: b.onlyIf == change.MustExist, OnlyNew: b.onlyIf == change.MustBeNew, Precondition: precondition,
	}
}

func keyColumn(rows []keyedRow, i int) (texts change.Strings) {
	for _, row := range rows {
		texts.AppendString(row.key[i])
	}
	return texts
}

func cellColumns(rows []keyedRow) []change.Column {
	return columnsOf(rows, func(row *keyedRow) []cell { return row.cells })
}

func columnsOf(rows []keyedRow, cellsOf func(*keyedRow) []cell) []change.Column {
	var values change.Rows
	for i := range rows {
		values.Begin()
		for _, c := range cellsOf(&rows[i]) {
			values.Put(c.column.ID, c.column.Type, c.op, c.value)
		}
	}
	return values.Columns()
}

func trackOf(event *schema.EventType, rows []keyedRow, check *schema.IDCheck) *change.Track {
	part := &change.Track{Event: event.ID, IDs: keyColumn(rows, 0), Props: cellColumns(rows), IDCheck: check}
	hasIDs := slices.ContainsFunc(rows, func(row keyedRow) bool { return !row.eventID.Null() })
	for _, row := range rows {
		part.Times = append(part.Times, row.time.I)
		if hasIDs {
			part.EventIDs = append(part.EventIDs, uint64(row.eventID.I))
		}
	}
	return part
}

func lookupCells(cells []cell) (out []tables.Cell) {
	for _, c := range cells {
		out = append(out, tables.Cell{Column: int(c.column.ID), Value: c.value, Edit: c.op})
	}
	return out
}

func lookupChange(batches []rowBatch, isChecked bool) *tables.Change {
	ch := &tables.Change{Delete: batches[0].deletes, Extended: batches[0].onlyIf != change.Always, Checked: isChecked}
	for _, b := range batches {
		for _, row := range b.rows {
			ch.Rows = append(ch.Rows, tables.Row{Key: row.key[0], If: b.onlyIf, Cells: lookupCells(row.cells), Read: lookupCells(row.read)})
		}
	}
	// The update and the creation of one key stand together, so that a long change is hardly ever cut between them.
	slices.SortStableFunc(ch.Rows, func(a, b tables.Row) int { return cmp.Compare(a.Key, b.Key) })
	return ch
}
