package api

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/api/internal/rowspool"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// rowSearch is the query of a keyed change.
type rowSearch struct {
	target  *write.Target
	query   *writeQuery // its rows begin with the key, and end with the checked cells
	sets    []write.KeyedSet
	checked []write.CheckedColumn
	// hasUnknownIDs says that the query may also select ids that no contact has, which do not count.
	hasUnknownIDs bool

	beginRun func() // may be nil
	isWanted func(rowKey, []schema.Value) bool
}

// foundRows is the result of a rowSearch: each row once, with its new values and its precondition.
type foundRows struct {
	*execution
	rowSearch
	rows                rowspool.Rows // of the last run
	encodedBytes        int64         // of those rows
	repeated, unsettled rowspool.Set
}

// findRows runs a search. The caller must close the result, even after an error.
//
// Each piece of a query reads a snapshot of its own, so a subquery may have decided on older cells than the precondition has. If the
// query reads the table twice, a row therefore counts only once the run before has found the same.
func (x *execution) findRows(ctx context.Context, s rowSearch) (*foundRows, error) {
	const maxRuns = 4
	f := &foundRows{execution: x, rowSearch: s}
	mustSettle := len(s.checked) > 0 && readingsOf(s.target, s.query) > 1
	var keys rowspool.Keys
	defer keys.Close()
	for run := uint32(0); ; run++ {
		var err error
		x.planMemory.reusing(func() { err = f.spoolRun(ctx, run, &keys) })
		if err != nil {
			return f, err
		}
		f.repeated, f.unsettled = rowspool.Set{}, rowspool.Set{}
		judge := func(all []rowspool.Sighting) error { return f.judge(all, run, mustSettle) }
		if mustSettle {
			err = keys.EachKey(judge)
		} else {
			err = keys.EachRepeatedKey(judge)
		}
		if err != nil || f.unsettled.Len() == 0 || run+1 == maxRuns {
			return f, err
		}
	}
}

func (f *foundRows) close() { f.rows.Close() }

// count returns how many rows are to be written.
func (f *foundRows) count() int {
	return f.rows.Len() - f.repeated.Len() - f.unsettled.Len()
}

func (f *foundRows) spoolRun(ctx context.Context, run uint32, keys *rowspool.Keys) error {
	f.rows.Close()
	f.encodedBytes = 0
	if f.beginRun != nil {
		f.beginRun()
	}
	add := func(values []schema.Value) error { return f.spoolRow(values, run, keys) }
	if f.hasUnknownIDs {
		return f.scanKnown(ctx, add)
	}
	return f.scanRows(ctx, f.query, add)
}

// scanKnown is scanRows for the rows that begin with the id of a contact.
func (f *foundRows) scanKnown(ctx context.Context, use func([]schema.Value) error) error {
	const idsAtOnce, bytesAtOnce = 16 << 10, 4 << 20
	var rows [][]schema.Value
	var ids []string
	var bytes int64
	flush := func() error {
		known, err := f.node.Known(ctx, f.target.Schema, ids)
		for i := 0; i < len(rows) && err == nil; i++ {
			if known[i] {
				err = use(rows[i])
			}
		}
		rows, ids, bytes = rows[:0], ids[:0], 0
		return err
	}
	err := f.scanRows(ctx, f.query, func(row []schema.Value) error {
		if row[0].S == "" {
			return nil
		}
		rows = append(rows, row)
		ids = append(ids, row[0].S)
		for _, v := range row {
			bytes += valueBytes(v)
		}
		if len(rows) < idsAtOnce && bytes < bytesAtOnce {
			return nil
		}
		return flush()
	})
	if err != nil {
		return err
	}
	return flush()
}

func (f *foundRows) spoolRow(values []schema.Value, run uint32, keys *rowspool.Keys) error {
	key := keyOfRow(f.target, values)
	// Without the join with the contacts, a key may be null, as in the total of a ROLLUP.
	if values[0].Null() || !f.isWanted(key, values) {
		return nil
	}
	row, err := f.updatedRow(f.target, key, f.sets, values)
	if err != nil {
		return err
	}
	to := &f.rows
	start := len(to.B)
	to.Text(key[0])
	to.Text(key[1])
	endOfKey := len(to.B)
	f.encodeCells(row.cells)
	endOfCells := len(to.B)
	for i, v := range values[len(values)-len(f.checked):] {
		c := readCell(&f.checked[i], v)
		to.Byte(byte(c.op))
		if c.op == change.OpSet {
			to.Value(c.value)
		}
	}
	f.encodedBytes += int64(len(to.B) - start)
	seen := rowspool.Sighting{Run: run, Row: uint32(to.Len()), Written: rowspool.Hash(to.B[endOfKey:endOfCells]), Read: rowspool.Hash(to.B[endOfCells:])}
	return cmp.Or(keys.Add(to.B[start:endOfKey], seen), to.EndRow())
}

// encodeCells writes an operation for each assignment. The cells are in their order, but may leave some out.
func (f *foundRows) encodeCells(cells []cell) {
	for i := range f.sets {
		if len(cells) == 0 || cells[0].column != &f.sets[i].Column {
			f.rows.Byte(byte(change.OpSkip))
			continue
		}
		f.rows.Byte(byte(cells[0].op))
		f.rows.Value(cells[0].value)
		cells = cells[1:]
	}
}

// decodeRow appends the row's cells to those of its page.
func (f *foundRows) decodeRow(p rowspool.Page, cells []cell) (keyedRow, []cell) {
	row := keyedRow{key: rowKey{p.Text(), p.Text()}}
	start := len(cells)
	for i := range f.sets {
		if op := change.Op(p.Byte()); op != change.OpSkip {
			cells = append(cells, cell{column: &f.sets[i].Column, op: op, value: p.Value()})
		}
	}
	endOfCells := len(cells)
	for i := range f.checked {
		c := cell{column: &f.checked[i].TargetColumn, op: change.Op(p.Byte())}
		if c.op == change.OpSet {
			c.value = p.Value()
		}
		cells = append(cells, c)
	}
	row.cells = slices.Clip(cells[start:endOfCells])
	row.read = slices.Clip(cells[endOfCells:])
	return row, cells
}

// judge takes the sightings of one key in all runs so far.
func (f *foundRows) judge(all []rowspool.Sighting, run uint32, mustSettle bool) error {
	i := slices.IndexFunc(all, func(s rowspool.Sighting) bool { return s.Run == run })
	if i < 0 {
		return nil
	}
	first := all[i]
	for _, again := range all[i+1:] {
		if again.Written != first.Written { // PostgreSQL would store any one of them
			return diag.New(diag.Invalid, diag.Span{}, "the join gives one row several different values; nothing was changed").
				WithHint("join a subselect that has one row for each key, by GROUP BY or DISTINCT ON")
		}
		f.repeated.Add(again.Row)
	}
	isSettled := i > 0 && all[i-1].Written == first.Written && all[i-1].Read == first.Read
	if mustSettle && !isSettled {
		f.unsettled.Add(first.Row)
	}
	return nil
}

// eachPage calls use at least once, with the rows to write and the keys of those that must be evaluated again. The next page reuses the
// memory of the rows. together is as for rowspool.Rows.EachPage.
func (f *foundRows) eachPage(together int, use func(rows []keyedRow, unsettled []rowKey) error) error {
	var rows []keyedRow
	var cells []cell
	return f.rows.EachPage(together, func(p rowspool.Page) error {
		rows = slices.Grow(rows[:0], p.Rows)
		cells = slices.Grow(cells[:0], p.Rows*(len(f.sets)+len(f.checked)))
		var unsettled []rowKey
		for number := uint32(p.First); number < uint32(p.First+p.Rows); number++ {
			var row keyedRow
			row, cells = f.decodeRow(p, cells)
			switch {
			case f.repeated.Has(number):
			case f.unsettled.Has(number):
				unsettled = append(unsettled, row.key)
			default:
				rows = append(rows, row)
			}
		}
		return f.withRowsHeld(rows, func() error { return use(rows, unsettled) })
	})
}

// withRowsHeld reserves the memory of a page while it is written.
func (x *execution) withRowsHeld(rows []keyedRow, step func() error) (err error) {
	x.planMemory.reusing(func() {
		err = x.holdCells(rows...)
		if err == nil {
			err = step()
		}
	})
	return err
}

// inOneStep makes the pages of a write one change for live segments. A contact's own row is in one page anyway.
func inOneStep(ctx context.Context, n *node.Node, t *write.Target, hasPages bool, writePages func(context.Context) error) error {
	if !hasPages || t.IsContacts() {
		return writePages(ctx)
	}
	step := n.NewStep(live.Operation{Cause: transition.Write})
	step.Hold(t.Schema)
	err := writePages(step.Context(ctx))
	_, unended := step.End(ctx)
	return cmp.Or(err, unended)
}
