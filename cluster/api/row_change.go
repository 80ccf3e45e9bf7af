package api

import (
	"context"
	"sync"

	"github.com/musterdb/muster/cluster/internal/writeback"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// rowChange is what the rounds of an UPDATE or a DELETE FROM share; see row_retry.go.
type rowChange struct {
	stmt ast.Stmt
	run  func(context.Context, ast.Stmt, *schema.Schema) error

	// Of the round at hand:
	only map[rowKey]bool // its rows; empty means all
	// If a query finds the contacts and a scan changes them, found has what that query has read, and wholeUpdate is as in bind.Options.
	found       map[string]keyedRow
	wholeUpdate *ast.Update
	mu          sync.Mutex // guards stale and assigned while a scan runs
	stale       []rowKey
	assigned    map[string][]cell // what the scan has sent for each contact; nil without RETURNING

	// The answer so far:
	misfits    writeback.Misfits
	suppressed []string // the names of attributes
	returning  *returning
	shown      [][]schema.Value
	message    string
	hasCounted bool // the error of the last round says how many rows are changed
}

func (c *rowChange) addStale(rows []change.RowKey) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stale = append(c.stale, keysOf(rows)...)
}

// noteAssigned takes a batch of a scan, which may be nil.
func (c *rowChange) noteAssigned(part *change.Upsert) {
	if c.assigned == nil || part == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	columns := make([]write.TargetColumn, len(part.Cols))
	for k := range part.Cols {
		columns[k] = write.TargetColumn{ID: part.Cols[k].ID, Type: part.Cols[k].Type}
	}
	for row, id := range change.Contacts(part) {
		cells := make([]cell, len(columns))
		for k := range cells {
			cells[k] = cell{column: &columns[k], op: part.Cols[k].Op(row)}
			if op := cells[k].op; op.Sets() || op.Edits() {
				cells[k].value = part.Cols[k].Value(row)
			}
		}
		c.assigned[string(id)] = cells
	}
}

// changeRows runs an UPDATE or a DELETE FROM, and answers. run binds and runs the statement of one round.
func changeRows(ctx context.Context, x *execution, stmt ast.Stmt, run func(context.Context, ast.Stmt, *schema.Schema) error) error {
	c := &rowChange{stmt: stmt, run: run}
	x.change = c
	how := "deleted"
	if _, updates := stmt.(*ast.Update); updates {
		how = "updated"
	}
	err := untilFresh(ctx, x, func(keys []rowKey) ([]rowKey, error) {
		sent := x.status.rowsChanged.Load()
		err := x.untilCurrent(ctx, stmt, func(ctx context.Context) error { return c.runRound(ctx, x, keys) })
		c.hasCounted = err != nil && (keys == nil || x.status.rowsChanged.Load() > sent)
		return c.stale, err
	})
	if err != nil && !c.hasCounted {
		return x.afterRows(err, how)
	}
	if err != nil {
		return err
	}
	if err := notUpdatedError(&c.misfits); err != nil {
		return partialError(err, x.written.Updated, "contact", how, adviceAfter(how))
	}
	return x.answerReturned(c.returning, c.shown, c.message)
}

// runRound binds and runs the statement for some of its rows, or for all if keys is nil.
func (c *rowChange) runRound(ctx context.Context, x *execution, keys []rowKey) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	c.only = keySet(keys)
	c.found = nil
	c.stale = nil
	part, err := restricted(x, c.stmt, sch, keys)
	if err != nil {
		return err
	}
	update, _ := c.stmt.(*ast.Update)
	unlock, err := lockIfNeeded(ctx, x, sch, update)
	if err != nil {
		return err
	}
	defer unlock()
	return c.run(ctx, part, sch)
}

// restricted returns the statement for some of its rows, or for all if keys is nil.
func restricted(x *execution, stmt ast.Stmt, sch *schema.Schema, keys []rowKey) (ast.Stmt, error) {
	if keys == nil {
		return stmt, nil
	}
	t, err := write.TargetOf(stmt, sch, x.bindOptions(sch))
	if err != nil {
		return nil, err
	}
	first := make([]string, len(keys))
	for i, key := range keys {
		first[i] = key[0]
	}
	return t.Restricted(stmt, first), nil
}
