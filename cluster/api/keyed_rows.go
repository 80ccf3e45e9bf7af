package api

import (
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
		case set.Edit != write.OpSet && t.IsContacts():
			c.op = operations[set.Edit]
		case set.Edit != write.OpSet:
			c.value, err = x.converted(t, set.Column, editedSet(values[set.Old].Set, set.Edit, c.value.Set))
			if err != nil {
				return row, err
			}
		case c.value.Null() && t.IsContacts() && set.Column.ID == uint32(schema.AttrCreatedAt):
			continue
		case c.value.Null():
			c.op = change.OpNull
		case set.Adds:
			c.op = change.OpAdd
			c.value.I -= values[set.Item+1].I
		}
		row.cells = append(row.cells, c)
	}
	return row, nil
}

// editedSet returns a SET with some elements added or removed. Shards do that themselves only for contacts.
func editedSet(old []string, edit write.SetOp, elements []string) schema.Value {
	set := slices.DeleteFunc(slices.Clone(old), func(s string) bool { return slices.Contains(elements, s) })
	if edit == write.OpAdd {
		set = append(set, elements...)
	}
	slices.Sort(set)
	return schema.Value{Kind: schema.KindSet, Set: set}
}

// rowWrites are written as one batch, which is atomic only within a group. Contacts and events are deleted by a condition instead.
type rowWrites struct{ updated, created, deleted []keyedRow }

// writeRows writes a batch and counts it.
func (x *execution) writeRows(ctx context.Context, t *write.Target, w rowWrites) (done node.Written, err error) {
	all := slices.Concat(w.updated, w.created, w.deleted)
	if len(all) == 0 {
		return done, nil
	}
	// Some groups may take their rows even if the write fails, so the statement must not be bound and run again.
	x.status.rowsChanged.Add(int64(len(all)))
	var parts []change.Part
	switch {
	case t.Lookup != nil:
		changed, err := x.node.ChangeRows(ctx, t.Schema.Base, t.Lookup.ID, &tables.Change{Delete: len(w.deleted) > 0, Rows: lookupRows(all)})
		done.Result = change.Result{Created: changed.Created, Updated: changed.Updated, Deleted: changed.Deleted}
		x.written.Add(&done.Result)
		for _, row := range w.created {
			if warning, widens := write.WidensKey(t.Lookup, row.key[0]); widens && err == nil {
				x.warnOf(warning)
				break
			}
		}
		return done, err
	case t.HasEvents():
		parts = append(parts, trackOf(t.Event, all))
	case t.Event != nil:
		parts = append(parts, &change.Objects{Event: t.Event.ID, Delete: len(w.deleted) > 0, IDs: keyColumn(all, 0), Objects: keyColumn(all, 1), Props: cellColumns(all)})
	default:
		// The update comes first, so that it does not reach the contacts which this batch creates.
		if len(w.updated) > 0 {
			parts = append(parts, &change.Upsert{IDs: keyColumn(w.updated, 0), Cols: cellColumns(w.updated), Existing: true})
		}
		if len(w.created) > 0 {
			parts = append(parts, &change.Upsert{IDs: keyColumn(w.created, 0), Cols: cellColumns(w.created), OnlyNew: true})
		}
	}
	done, err = x.node.Write(ctx, t.Schema, &change.Change{Parts: parts}, node.Batch{})
	x.countWrite(done, len(done.Rejected))
	if err == nil && len(done.Rejected) > 0 {
		err = diag.New(diag.Invalid, diag.Span{}, "a row was rejected: %s", done.Rejected[0].Reason).WithHint("leave such rows out")
	}
	return done, err
}

func keyColumn(rows []keyedRow, i int) (texts change.Strings) {
	for _, row := range rows {
		texts.AppendString(row.key[i])
	}
	return texts
}

func cellColumns(rows []keyedRow) []change.Column {
	var values change.Rows
	for _, row := range rows {
		values.Begin()
		for _, c := range row.cells {
			values.Put(c.column.ID, c.column.Type, c.op, c.value)
		}
	}
	return values.Columns()
}

func trackOf(event *schema.EventType, rows []keyedRow) *change.Track {
	part := &change.Track{Event: event.ID, IDs: keyColumn(rows, 0), Props: cellColumns(rows)}
	hasIDs := slices.ContainsFunc(rows, func(row keyedRow) bool { return !row.eventID.Null() })
	for _, row := range rows {
		part.Times = append(part.Times, row.time.I)
		if hasIDs {
			part.EventIDs = append(part.EventIDs, uint64(row.eventID.I))
		}
	}
	return part
}

func lookupRows(rows []keyedRow) []tables.Row {
	out := make([]tables.Row, len(rows))
	for i, row := range rows {
		out[i].Key = row.key[0]
		for _, c := range row.cells {
			out[i].Cells = append(out[i].Cells, tables.Cell{Column: int(c.column.ID), Value: c.value})
		}
	}
	return out
}
