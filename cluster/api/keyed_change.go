package api

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// An UPDATE or a DELETE FROM runs in one of two ways. A plain one is a scan of the shards, which writes as it goes. Any other is keyed: a
// query first finds all its rows (found_rows.go), which are then written by their keys, a page at a time.

// conditionalHandler is the handler of UPDATE or DELETE FROM. bindScan and scan are those of its plain form.
func conditionalHandler[S ast.Stmt, Plan any](rule policy.Rule, bindScan func(*execution, S, *schema.Schema, bind.Options) (Plan, error), scan runFunc[S]) handler[S] {
	// choose returns nil for a statement that runs as a scan.
	choose := func(x *execution, stmt S, sch *schema.Schema, opt bind.Options) (_ *keyedChange, err error) {
		if err := x.checkLeadingWith(stmt, sch, opt); err != nil {
			return nil, err
		}
		var choice relational.Choice
		what := "row"
		if isPlainChange(stmt, sch) {
			changed := write.ChangedRows(stmt)
			needsKeys := deletesObjectsByOtherRows(stmt, sch)
			// The scan refuses a statement without WHERE, whatever its subqueries are.
			if len(ast.Selects(stmt)) == 0 && !needsKeys || changed.Where == nil {
				return nil, nil
			}
			_, choice, err = relational.Choose(stmt, func() (Plan, error) { return bindScan(x, stmt, sch, opt) })
			if !choice.NeedsOperators() {
				if err == nil {
					changed.Items = []ast.Item{{X: &ast.Literal{Kind: ast.LitInt, Text: "1"}}}
					err = relational.CheckDropped(x.planning, changed, changed, sch, opt)
				}
				if err != nil || !needsKeys {
					return nil, err
				}
				what = "object"
			} else if opt.Dialect == ast.Muster {
				opt.ChangedTable = cmp.Or(changed.As, &changed.From).Name
			}
		}
		c, err := x.boundKeyedChange(stmt, sch, opt)
		if err != nil {
			return nil, choice.Reword(err)
		}
		c.what = what
		return c, nil
	}
	check := func(x *execution, stmt S, sch *schema.Schema, opt bind.Options) error {
		c, err := choose(x, stmt, sch, opt)
		if c == nil && err == nil {
			_, err = bindScan(x, stmt, sch, opt)
		}
		return err
	}
	bindAndRun := func(x *execution, ctx context.Context, stmt S, sch *schema.Schema) error {
		if deletion, ok := ast.Stmt(stmt).(*ast.DeleteEvents); ok {
			spared, err := write.SparingUnseen(deletion, sch, func(event string) (bool, error) { return x.hasFutureEvents(ctx, sch, event) })
			if err != nil {
				return err
			}
			stmt = ast.Stmt(spared).(S)
		}
		c, err := choose(x, stmt, sch, x.bindOptions(sch))
		if err != nil {
			return err
		}
		ctx = identity.Of(x.node, sch).Updating(ctx)
		if c == nil {
			return scan(x, ctx, stmt)
		}
		x.change.wholeUpdate, _ = ast.Stmt(stmt).(*ast.Update)
		c.scan = func(ctx context.Context, where ast.Expr) error {
			return runPart(x, ctx, write.WithCondition(stmt, where).(S), scan)
		}
		return c.run(ctx)
	}
	run := func(x *execution, ctx context.Context, stmt S) error {
		return changeRows(ctx, x, stmt, func(ctx context.Context, part ast.Stmt, sch *schema.Schema) error {
			return bindAndRun(x, ctx, part.(S), sch)
		})
	}
	return handler[S]{rule: rule, check: check, run: run, checkAtPrepare: true, readsFirst: true}
}

func (x *execution) hasFutureEvents(ctx context.Context, sch *schema.Schema, event string) (found bool, _ error) {
	q, err := x.planWriteQuery(write.FutureEvents(event), sch, x.bindOptions(sch))
	if err != nil {
		return false, err
	}
	err = x.scanRows(ctx, q, func([]schema.Value) error {
		found = true
		return nil
	})
	return found, err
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

// deletesObjectsByOtherRows says whether a scan could not repeat a deletion for the objects that change meanwhile. It would have to
// evaluate all objects again, and its own deletions may have made the condition true of further ones.
func deletesObjectsByOtherRows(stmt ast.Stmt, sch *schema.Schema) bool {
	deletion, deletes := stmt.(*ast.DeleteEvents)
	if !deletes {
		return false
	}
	event, exists := sch.Event(deletion.From.Name)
	return exists && event.Object && readsOtherRows(deletion.Where, sch)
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
	what      string // the answer's word for a row
	checked   []write.CheckedColumn
	sets      []write.KeyedSet         // nil if scan makes the assignments
	ofEvents  ast.Expr                 // events have no key, so scan deletes them by this condition
	tests     map[ast.Expr]decidedTest // the parts of ofEvents that a query decides

	// withJoin is find as it was written, if that may now select ids which no contact has. Otherwise it is nil.
	withJoin *writeQuery
	// isOnePage says that the statement cannot be written in pages. A page would read the writes of those before it.
	isOnePage bool
	erasure   *ast.DeleteContacts // nil without NOW; each page costs a snapshot

	scan func(ctx context.Context, where ast.Expr) error // runs the plain form with another condition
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
	c.isOnePage = c.returning.readsOtherRows()
	if deletion, ok := stmt.(*ast.DeleteContacts); ok && deletion.Now {
		c.erasure = deletion
	}
	changed := write.ChangedRows(stmt)
	find := t.SelectKeys(ast.JoinedTo(stmt), changed.Where, nil)
	decidedBy := conditionOf(stmt)
	var edits write.ShardEdits
	switch {
	case c.deletes && t.HasEvents():
		// Only the join notices a name that both tables have.
		if _, err := x.planWriteQuery(find, sch, opt); err != nil {
			return nil, err
		}
		c.ofEvents = c.conditionOfEvents(stmt.(*ast.DeleteEvents), opt)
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
			readsOthers := slices.ContainsFunc(update.Set, func(a ast.Assign) bool { return readsOtherRows(a.X, sch) })
			c.isOnePage = c.isOnePage || readsOthers && t.ReadsWhatItSets(&ast.Update{Table: update.Table, As: update.As, Set: update.Set})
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
	c.checked = c.returning.addedTo(checkedColumns(x, t, decidedBy, edits, opt))
	t.SelectChecked(find, c.checked)
	c.find, err = x.planStoredQuery(find, sch, opt)
	if err == nil {
		err = x.checkPersonalSets(t, c.find, c.sets)
	}
	if err == nil && c.sets != nil {
		c.dropJoinWithContacts(update, find, opt)
	}
	return c, err
}

// dropJoinWithContacts leaves out a join that only finds each row's contact by its id, since a hash join would hold all rows in
// memory. The statement is known to be right, so if the shorter query fails, it reads more of the contacts.
func (c *keyedChange) dropJoinWithContacts(update *ast.Update, find *ast.Select, opt bind.Options) {
	sch := c.target.Schema
	alone, areStored := c.target.WithoutContacts(update, find, c.checked)
	if alone == nil || !fastpath.On(fastpath.Unnest) {
		return
	}
	if slices.ContainsFunc(alone.Clauses(), func(x ast.Expr) bool { return readsOtherRows(x, sch) }) {
		return
	}
	opt.Differs, opt.Warn, opt.Types = nil, nil, nil
	if q, err := c.planStoredQuery(alone, sch, opt); err == nil && q.items[0].X.Type().Kind == schema.KindText {
		if !areStored {
			c.withJoin = c.find
		}
		c.find = q
	}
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
	change, done := c.changeFound, "updated"
	switch {
	case c.ofEvents != nil:
		change, done = c.deleteEventRows, "deleted"
	case c.deletes:
		done = "deleted"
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
	c.change.message = phrase.Counted(uint64(before+changed), c.what) + " " + done
	return nil
}

// afterRows adds to an error, which may be nil, how many rows the statement has changed.
func (x *execution) afterRows(err error, how string) error {
	if err == nil {
		return nil
	}
	return partialError(err, uint64(rowsChanged(&x.written)), "row", how, adviceAfter(how))
}

// findOwn is findRows for the rows of this round.
func (c *keyedChange) findOwn(ctx context.Context) (*foundRows, error) {
	only := c.change.only // the query tells only the contacts of objects apart
	search := rowSearch{target: c.target, query: c.find, sets: c.sets, checked: c.checked, hasUnknownIDs: c.withJoin != nil}
	search.isWanted = func(key rowKey, _ []schema.Value) bool { return len(only) == 0 || only[key] }
	found, err := c.findRows(ctx, search)
	if err == nil || c.withJoin == nil || ctx.Err() != nil {
		return found, err
	}
	// The value that has failed may be one for an unknown id, which the join never computes.
	found.close()
	search.query, search.hasUnknownIDs = c.withJoin, false
	found, again := c.findRows(ctx, search)
	if hasCode(again, diag.Limit) {
		return found, err
	}
	return found, again
}

// changeFound finds the rows of this round, and changes them.
func (c *keyedChange) changeFound(ctx context.Context) (shown [][]schema.Value, _ error) {
	found, err := c.findOwn(ctx)
	defer found.close()
	if err != nil {
		return nil, err
	}
	if err := c.holdReturned(c.returning, found); err != nil {
		return nil, err
	}
	together := 0
	switch {
	case c.isOnePage:
		together = found.rows.Len()
		err = checkKeyedRows(found.count())
	case c.erasure != nil:
		together = maxKeyedRows
		err = c.refuseMentionedInPages(ctx, found, together)
	}
	if err != nil {
		return nil, err
	}
	changePage := c.updateRows
	if c.deletes {
		changePage = c.deleteRows
	}
	err = inOneStep(ctx, c.node, c.target, !found.rows.IsOnePage(together), func(ctx context.Context) error {
		return found.eachPage(together, func(rows []keyedRow, unsettled []rowKey) error {
			c.change.stale = append(c.change.stale, unsettled...)
			ofPage, err := changePage(ctx, rows)
			shown = append(shown, ofPage...)
			return err
		})
	})
	return shown, err
}

// write updates or deletes some rows, and returns the keys of the stale ones. For RETURNING, it gives the rows the cells that a scan
// has computed.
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
	if c.returning != nil {
		c.change.assigned = make(map[string][]cell, len(rows))
	}
	err = c.scan(ctx, c.target.Among(firstKeys(rows)))
	for i := 0; i < len(rows) && c.returning != nil; i++ {
		rows[i].cells = c.change.assigned[rows[i].key[0]]
	}
	return keySet(c.change.stale), err
}

func (c *keyedChange) updateRows(ctx context.Context, rows []keyedRow) (shown [][]schema.Value, _ error) {
	before := rowsChanged(&c.written)
	stale, err := c.write(ctx, rows)
	if err != nil || c.change.misfits.Count > 0 { // the statement then fails
		return nil, err
	}
	rows = slices.DeleteFunc(rows, func(row keyedRow) bool { return stale[row.key] })
	shown, err = c.showWritten(ctx, c.returning, rows, rowsChanged(&c.written)-before == int64(len(rows)))
	return shown, c.afterRows(err, "updated")
}

func (c *keyedChange) deleteRows(ctx context.Context, rows []keyedRow) (shown [][]schema.Value, _ error) {
	shown, _, err := c.readReturned(ctx, c.returning, rows)
	if err != nil {
		return nil, err
	}
	if c.returning != nil { // a row that is no longer as it was found is evaluated again
		fresh := rows[:0]
		for i, row := range rows {
			if shown[i] == nil {
				c.change.stale = append(c.change.stale, row.key)
			} else {
				fresh = append(fresh, row)
			}
		}
		rows, shown = fresh, withoutMissing(shown)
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
