package api

import (
	"cmp"
	"context"
	"reflect"
	"slices"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/identity"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// An UPDATE or a DELETE FROM runs in one of two ways. A plain one is a scan of the shards, which writes as it goes. Any other is keyed: a
// query first finds all its rows, which are then written by their keys.

// conditionalHandler is the handler of UPDATE or DELETE FROM. bindScan and scan are those of its plain form.
func conditionalHandler[S ast.Stmt, Plan any](rule policy.Rule, bindScan func(*execution, S, *schema.Schema, bind.Options) (Plan, error), scan runFunc[S]) handler[S] {
	// choose returns nil for a statement that runs as a scan.
	choose := func(x *execution, stmt S, sch *schema.Schema, opt bind.Options) (_ *keyedChange, err error) {
		var choice relational.Choice
		if isPlainChange(stmt, sch) {
			changed := write.ChangedRows(stmt)
			// The scan refuses a statement without WHERE, whatever its subqueries are.
			if len(ast.Selects(stmt)) == 0 || changed.Where == nil {
				return nil, nil
			}
			_, choice, err = relational.Choose(stmt, func() (Plan, error) { return bindScan(x, stmt, sch, opt) })
			if !choice.NeedsOperators() {
				if err == nil {
					changed.Items = []ast.Item{{X: &ast.Literal{Kind: ast.LitInt, Text: "1"}}}
					err = relational.CheckDropped(x.planning, changed, changed, sch, opt)
				}
				return nil, err
			}
			if opt.Dialect == ast.Muster {
				opt.ChangedTable = cmp.Or(changed.As, &changed.From).Name
			}
		}
		c, err := x.boundKeyedChange(stmt, sch, opt)
		return c, choice.Reword(err)
	}
	check := func(x *execution, stmt S, sch *schema.Schema, opt bind.Options) error {
		c, err := choose(x, stmt, sch, opt)
		if c == nil && err == nil {
			_, err = bindScan(x, stmt, sch, opt)
		}
		return err
	}
	bindAndRun := func(x *execution, ctx context.Context, stmt S, sch *schema.Schema) error {
		c, err := choose(x, stmt, sch, x.bindOptions(sch))
		if err != nil {
			return err
		}
		ctx = identity.Of(x.node, sch).Updating(ctx)
		if c == nil {
			return scan(x, ctx, stmt)
		}
		x.change.wholeUpdate, _ = ast.Stmt(stmt).(*ast.Update)
		c.scan = func(where ast.Expr) error { return runPart(x, ctx, write.WithCondition(stmt, where).(S), scan) }
		return c.run(ctx)
	}
	run := func(x *execution, ctx context.Context, stmt S) error {
		return changeRows(ctx, x, stmt, func(ctx context.Context, part ast.Stmt, sch *schema.Schema) error {
			return bindAndRun(x, ctx, part.(S), sch)
		})
	}
	return handler[S]{rule: rule, check: check, run: run, checkAtPrepare: true, readsFirst: true}
}

func isPlainChange(stmt ast.Stmt, sch *schema.Schema) bool {
	table := write.ChangedRows(stmt).From.Name
	_, updates := stmt.(*ast.Update)
	_, isKeyed := sch.Table(table, false)
	if event, ok := sch.Event(table); ok {
		isKeyed = updates && event.Object
	}
	if write.AssignsContactID(stmt) {
		return false
	}
	return (table == bind.ContactsTable || !isKeyed) && ast.JoinedTo(stmt) == nil && ast.ReturningOf(stmt) == nil
}

// runPart runs a statement that is made of parts of the caller's, and drops its message.
func runPart[S ast.Stmt](x *execution, ctx context.Context, part S, run runFunc[S]) error {
	params, sink := x.req.Params, x.to.Sink
	defer func() { x.req.Params, x.to.Sink = params, sink }()
	x.req.Params = bind.UsedParameters(part, params)
	x.to.Sink = columnsSink{}
	return run(x, ctx, part)
}

// keyedChange is an UPDATE or a DELETE FROM that is not plain.
type keyedChange struct {
	*execution
	target    *write.Target
	find      *writeQuery // its rows begin with the key
	returning *returning  // may be nil
	deletes   bool
	checked   []write.CheckedColumn
	sets      []write.KeyedSet         // nil if scan makes the assignments
	ofEvents  ast.Expr                 // events have no key, so scan deletes them by this condition
	tests     map[ast.Expr]decidedTest // the parts of ofEvents that a query decides

	scan func(where ast.Expr) error // runs the plain form with another condition
}

func (x *execution) boundKeyedChange(stmt ast.Stmt, sch *schema.Schema, opt bind.Options) (*keyedChange, error) {
	t, err := write.TargetOf(stmt, sch, opt)
	if err := cmp.Or(bind.CheckParameters(stmt, opt.Params), err); err != nil {
		return nil, err
	}
	update, updates := stmt.(*ast.Update)
	c := &keyedChange{execution: x, target: t, deletes: !updates}
	c.returning, err = x.boundReturning(stmt, t, opt)
	if err != nil {
		return nil, err
	}
	changed := write.ChangedRows(stmt)
	find := t.SelectKeys(ast.JoinedTo(stmt), changed.Where, nil)
	decidedBy := conditionOf(stmt)
	var edits write.ShardEdits
	switch {
	case c.deletes && t.HasEvents():
		c.ofEvents = write.SemiJoin(stmt.(*ast.DeleteEvents))
		// Only the join notices a name that both tables have.
		if _, err := x.planWriteQuery(find, sch, opt); err != nil {
			return nil, err
		}
		c.find, err = x.planWriteQuery(t.SelectKeys(nil, c.ofEvents, changed.Items), sch, opt)
		if err != nil {
			return nil, err
		}
		c.tests = map[ast.Expr]decidedTest{}
		return c, c.planTests(stmt, c.ofEvents, opt)
	case updates:
		byScan, err := scanCanAssign(update, t, opt)
		if err != nil {
			return nil, err
		}
		if byScan {
			break
		}
		keyed, err := t.Update(update.Set, update.From, update.Where)
		if err != nil {
			return nil, err
		}
		find = keyed.Rows
		c.sets = keyed.Sets
		decidedBy = update
		edits = keyed.ShardEdits()
	}
	c.checked = checkedColumns(x, t, decidedBy, edits, opt)
	t.SelectChecked(find, c.checked)
	c.find, err = x.planStoredQuery(find, sch, opt)
	return c, err
}

// scanCanAssign says whether the assignments of an UPDATE are those of a plain one.
func scanCanAssign(stmt *ast.Update, t *write.Target, opt bind.Options) (bool, error) {
	if !t.IsContacts() || stmt.From != nil || write.AssignsContactID(stmt) {
		return false, nil
	}
	plain := write.WithCondition(stmt, t.Among(nil)).(*ast.Update)
	opt.Params = bind.UsedParameters(plain, opt.Params)
	_, choice, err := relational.Choose(plain, func() (*write.UpdatePlan, error) { return write.Update(plain, t.Schema, opt) })
	return !choice.NeedsOperators(), err
}

func (c *keyedChange) run(ctx context.Context) error {
	change, done := c.updateRows, "updated"
	switch {
	case c.ofEvents != nil:
		change, done = c.deleteEventRows, "deleted"
	case c.deletes:
		change, done = c.deleteRows, "deleted"
	}
	before := rowsChanged(&c.written)
	shown, err := change(ctx)
	changed := rowsChanged(&c.written) - before
	switch {
	case err != nil:
		return err
	case changed == 0:
		shown = nil
	case c.returning != nil && int64(len(shown)) != changed && c.change.misfits.Count == 0:
		return c.afterRows(concurrentWrite(), done)
	}
	c.change.returning = c.returning
	c.change.shown = append(c.change.shown, shown...)
	c.change.message = phrase.Counted(uint64(before+changed), "row") + " " + done
	return nil
}

// afterRows adds to an error, which may be nil, how many rows the statement has changed.
func (x *execution) afterRows(err error, how string) error {
	if err == nil {
		return nil
	}
	return partialError(err, uint64(rowsChanged(&x.written)), "row", how)
}

// findOwn returns the rows of this round.
func (c *keyedChange) findOwn(ctx context.Context) ([]keyedRow, error) {
	only := c.change.only // the query tells only the contacts of objects apart
	isOwn := func(key rowKey, _ []schema.Value) bool { return len(only) == 0 || only[key] }
	rows, unsettled, err := findSettled(c.execution, c.target, c.find, func() ([]keyedRow, error) {
		return c.findRows(ctx, c.target, c.find, c.sets, c.checked, isOwn)
	})
	c.change.stale = unsettled
	return rows, cmp.Or(err, c.checkReturned(c.returning, len(rows)))
}

// write updates or deletes some rows, and returns the keys of the stale ones.
func (c *keyedChange) write(ctx context.Context, rows []keyedRow) (stale map[rowKey]bool, err error) {
	w, how := rowWrites{updated: rows, isChecked: true}, "updated"
	if c.deletes {
		w, how = rowWrites{deleted: rows, isChecked: true}, "deleted"
	}
	if c.sets != nil || !c.target.IsContacts() {
		done, err := c.writeRows(ctx, c.target, w)
		c.change.addStale(done.Stale)
		return keySet(c.change.stale), c.afterRows(err, how)
	}
	c.change.found = make(map[string]keyedRow, len(rows))
	for _, row := range rows {
		c.change.found[row.key[0]] = row
	}
	err = c.scan(c.target.Among(firstKeys(rows)))
	return keySet(c.change.stale), err
}

func (c *keyedChange) updateRows(ctx context.Context) (shown [][]schema.Value, _ error) {
	rows, err := c.findOwn(ctx)
	if err != nil {
		return nil, err
	}
	stale, err := c.write(ctx, rows)
	if err != nil {
		return nil, err
	}
	rows = slices.DeleteFunc(rows, func(row keyedRow) bool { return stale[row.key] })
	shown, err = c.readReturned(ctx, c.returning, rows)
	return withoutMissing(shown), c.afterRows(err, "updated")
}

func (c *keyedChange) deleteRows(ctx context.Context) (shown [][]schema.Value, _ error) {
	rows, err := c.findOwn(ctx)
	if err != nil {
		return nil, err
	}
	shown, err = c.readReturned(ctx, c.returning, rows)
	if err != nil {
		return nil, err
	}
	stale, err := c.write(ctx, rows)
	for i := range shown {
		if stale[rows[i].key] {
			shown[i] = nil
		}
	}
	return withoutMissing(shown), err
}

func (c *keyedChange) deleteEventRows(ctx context.Context) (shown [][]schema.Value, _ error) {
	if c.returning != nil {
		rows, err := c.allRows(ctx, c.find)
		if err := cmp.Or(err, c.checkReturned(c.returning, len(rows))); err != nil {
			return nil, err
		}
		for _, row := range rows {
			shown = append(shown, row[len(c.target.Key()):])
		}
	}
	return shown, c.scanDecided(ctx)
}

// findRows runs the query of a keyed change, and returns each row that is wanted once, with its new values and its precondition.
func (x *execution) findRows(ctx context.Context, t *write.Target, q *writeQuery, sets []write.KeyedSet, checked []write.CheckedColumn,
	isWanted func(rowKey, []schema.Value) bool,
) (rows []keyedRow, err error) {
	positions := map[rowKey]int{}
	err = x.scanRows(ctx, q, func(values []schema.Value) error {
		key := keyOfRow(t, values)
		if !isWanted(key, values) {
			return nil
		}
		row, err := x.updatedRow(t, key, sets, values)
		row.read = readCells(checked, values)
		i, seen := positions[row.key]
		switch {
		case err != nil:
			return err
		case seen && !reflect.DeepEqual(rows[i].cells, row.cells): // PostgreSQL would store any one of them
			return diag.New(diag.Invalid, diag.Span{}, "the join gives one row several different values; nothing was changed").
				WithHint("join a subselect that has one row for each key, by GROUP BY or DISTINCT ON")
		case seen:
			return nil
		}
		positions[row.key] = len(rows)
		rows = append(rows, row)
		return cmp.Or(checkKeyedRows(len(rows)), x.holdCells(row))
	})
	return rows, err
}
