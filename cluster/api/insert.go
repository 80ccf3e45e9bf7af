package api

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

func ruleOfInsert(stmt *ast.Insert) policy.Rule {
	if stmt.Query != nil || stmt.Returning != nil || write.ComputesUpdates(stmt.OnConflict) {
		return policy.Base("INSERT", auth.Ingest|auth.Read)
	}
	return policy.Base("INSERT", auth.Ingest)
}

// insertion is one INSERT. All its values are checked before any is stored.
type insertion struct {
	*execution
	bound     *write.InsertPlan
	opt       bind.Options
	conflict  *ast.OnConflict // may be nil
	query     *writeQuery     // nil with VALUES
	returning *returning      // may be nil

	values [][]schema.Value // by row and column; of a query, those of the page at hand
	rows   []keyedRow       // one for each of values
	// areKeysChecked says that checkPages has found no key that would fail the statement.
	areKeysChecked bool

	horizon  node.Horizon
	followed uint64 // rows that have gone to a merge target
	places   []int  // where each of rows was before followOldIDs took some out; empty if it has not

	hasEventWithoutID bool // among the rows so far

	retries int // of computeRound, for rows that are skipped and not named
}

// maxConflictRetries ends an INSERT whose rows keep missing, as those of a merged contact may at its target.
const maxConflictRetries = 16

func (x *execution) boundInsert(stmt *ast.Insert, sch *schema.Schema, opt bind.Options) (*insertion, error) {
	p, err := write.Insert(stmt, sch, opt)
	if err := cmp.Or(err, x.checkLeadingWith(stmt, sch, opt)); err != nil {
		return nil, err
	}
	in := &insertion{execution: x, bound: p, opt: opt, conflict: stmt.OnConflict}
	in.returning, err = x.boundReturning(stmt, p.Target, opt)
	if err != nil || stmt.Query == nil {
		return in, err
	}
	written, err := x.planStoredQuery(p.WrittenQuery(), sch, opt)
	if err == nil {
		err = p.CheckWidth(stmt.Table.At, len(written.items))
	}
	if err == nil {
		in.query, err = x.planStoredQuery(p.Query, sch, opt)
	}
	if err == nil {
		err = in.checkPersonalInsert()
	}
	return in, err
}

// insert runs INSERT.
func (x *execution) insert(ctx context.Context, stmt *ast.Insert) error {
	sch, err := x.schema()
	if err == nil && stmt.Query != nil {
		err = x.node.SyncClock(ctx, sch)
	}
	if err != nil {
		return err
	}
	in, err := x.boundInsert(stmt, sch, x.bindOptions(sch))
	if err != nil {
		return err
	}
	var stored []keyedRow
	if in.bound.Lookup == nil {
		in.horizon = node.RecentHorizon(ctx, x.node, sch)
		ctx = identity.Of(x.node, sch).ResolvedAt(ctx, in.horizon, identity.FillGaps)
	}
	if in.query != nil {
		stored, err = in.storeSelected(ctx)
	} else if err = in.evaluate(); err == nil {
		stored, err = in.storeValues(ctx)
	}
	if err == nil {
		err = in.answer(ctx, stored)
	}
	if err != nil {
		return partialError(err, uint64(rowsChanged(&x.written)), "row", "stored", in.adviceAfterPart())
	}
	return nil
}

// adviceAfterPart says what a repetition of the statement does once some of its rows are stored.
func (in *insertion) adviceAfterPart() string {
	t := in.bound.Target
	switch {
	case t.HasEvents() && (in.hasEventWithoutID || !t.Event.ChecksIDs()):
		return "a repetition would store these events a second time; delete them first, or select only the rest"
	case t.UniqueKey() != nil && in.conflict == nil:
		return "what is done stays; with ON CONFLICT DO NOTHING the same statement does the rest"
	case write.ComputesUpdates(in.conflict):
		return updateAdvice
	}
	return repeatableAdvice
}

// evaluate computes the values of VALUES.
func (in *insertion) evaluate() (err error) {
	p := in.bound
	for _, row := range p.Rows {
		values := make([]schema.Value, len(p.Columns))
		for k, column := range p.Columns {
			values[k], err = in.valueOf(p.Target, column, row[k])
			if err != nil {
				return err
			}
		}
		in.values = append(in.values, values)
	}
	return checkKeyedRows(len(in.values))
}

// storeValues checks and stores the values, which are all of the statement.
func (in *insertion) storeValues(ctx context.Context) ([]keyedRow, error) {
	if err := in.respell(ctx); err != nil {
		return nil, err
	}
	if err := in.makeRows(); err != nil {
		return nil, err
	}
	if err := cmp.Or(in.holdCells(in.rows...), in.checkReturned(in.returning, len(in.rows))); err != nil {
		return nil, err
	}
	return in.store(ctx)
}

// respell gives the keys among the values the form in which the table has them.
func (in *insertion) respell(ctx context.Context) error {
	in.bound.NormaliseKeys(in.values)
	found, err := setStoredIDs(ctx, identity.Of(in.node, in.bound.Schema), in.bound, in.values)
	found.warn(in.execution)
	return err
}

func (in *insertion) makeRows() error {
	in.rows = slices.Grow(in.rows[:0], len(in.values))
	in.places = in.places[:0]
	for i, values := range in.values {
		row, err := in.newRow(in.bound.RowSpan(i), values)
		if err != nil {
			return err
		}
		in.rows = append(in.rows, row)
	}
	return nil
}

// store writes the rows, and returns those that RETURNING shows.
func (in *insertion) store(ctx context.Context) ([]keyedRow, error) {
	if err := in.followOldIDs(ctx); err != nil {
		return nil, err
	}
	overwrites := in.conflict != nil && len(in.conflict.Set) > 0
	switch {
	case in.keepsEvents():
		return in.createOrKeep(ctx)
	case write.ComputesUpdates(in.conflict):
		return in.createOrCompute(ctx)
	case overwrites && in.returning != nil && len(in.returning.reads) > 0: // it must know whether each row was created or updated
		return in.createOrCompute(ctx)
	case overwrites:
		return in.createOrOverwrite(ctx)
	}
	return in.create(ctx)
}

func (in *insertion) newRow(at diag.Span, values []schema.Value) (keyedRow, error) {
	p := in.bound
	key := p.Key()
	row := keyedRow{time: schema.Value{Kind: schema.KindTimestamp, I: in.opt.Clock}}
	for i, column := range p.Columns {
		switch v, inKey := values[i], slices.Index(key, column.Name); {
		case inKey >= 0 && v.Null():
			return row, nullKey(at, column)
		case inKey >= 0:
			if err := write.CheckKey(at, column, v.S); err != nil {
				return row, err
			}
			row.key[inKey] = v.S
		case p.HasEvents() && column.ID == uint32(schema.PropTime):
			row.time = v
		case p.HasEvents() && column.ID == uint32(schema.PropEventID):
			row.eventID = v
		case !v.Null():
			row.cells = append(row.cells, cell{column: &p.Columns[i], op: change.OpSet, value: v})
		}
	}
	if !p.HasEvents() {
		return row, nil
	}
	err := in.completeEvent(at, &row, values)
	return row, err
}

// completeEvent checks the time of an event, and gives it its id.
func (in *insertion) completeEvent(at diag.Span, row *keyedRow, values []schema.Value) (err error) {
	p := in.bound
	if row.time.Null() {
		return diag.New(diag.Invalid, at, "the time of an event is never null").
			WithSQLState(diag.NotNullViolation).WithHint("write now(), or leave the column out")
	}
	idColumn := p.EventIDColumn()
	if idColumn != "event_id" && !row.eventID.Null() {
		return diag.New(diag.Invalid, at, "event_id follows from %s", phrase.Name(idColumn)).WithHint("leave it out")
	}
	if i := p.Position(idColumn); i >= 0 && !values[i].Null() {
		row.eventID, err = in.valueOf(p.Target, p.Columns[i], write.EventIDOf(values[i]))
	}
	in.hasEventWithoutID = in.hasEventWithoutID || row.eventID.Null()
	if p.Event.HasID && !row.eventID.Null() {
		row.key[1] = eventKey(row.eventID.I)
	}
	return cmp.Or(err, write.CheckEventTime(at, row.time.I, in.opt.Clock))
}

// create stores the rows whose keys are new, and returns them.
func (in *insertion) create(ctx context.Context) (created []keyedRow, err error) {
	t := in.bound.Target
	// A table skips the rows that it has, but only counts them.
	countSuffices := in.areKeysChecked || len(in.rows) == 1 || in.conflict != nil && in.returning == nil
	taken := map[rowKey]bool{}
	if t.UniqueKey() != nil && !countSuffices {
		taken, err = in.storedKeys(ctx, t, in.rows)
		if err != nil {
			return nil, err
		}
	}
	for i, row := range in.rows {
		switch {
		case !taken[row.key]:
			created = append(created, row)
			taken[row.key] = in.hasKey(row)
		case in.conflict == nil:
			return nil, in.takenKey(i)
		case t.HasEvents():
			in.written.Duplicates++
		}
	}
	if !countSuffices {
		if err := in.checkEventIDs(ctx, nil); err != nil {
			return nil, err
		}
	}
	idCheck := in.bound.IDCheck()
	done, err := in.writeRows(ctx, t, rowWrites{created: created, idCheck: idCheck, skipsIDConflicts: in.conflict != nil})
	switch skipped := done.Duplicates + done.Skipped; {
	case err != nil || skipped == 0, idCheck != nil && in.conflict == nil: // RETURNING shows a duplicate, which equals its stored event
		return created, err
	case in.conflict == nil:
		refusal := duplicateKey(diag.Span{}, phrase.Counted(skipped, "row")+" had the key of a stored one")
		if skipped < uint64(len(created)) { // the tables do not say which
			return nil, refusal
		}
		return nil, in.namingKey(0, refusal)
	case in.returning != nil && skipped < uint64(len(created)):
		return nil, concurrentWrite()
	}
	return nil, nil
}

// hasKey is false for an event without an id, which conflicts with no other.
func (in *insertion) hasKey(row keyedRow) bool { return !in.bound.HasEvents() || row.key[1] != "" }

func (in *insertion) takenKey(row int) error {
	return in.namingKey(row, duplicateKey(in.rowSpan(row), "a stored or an earlier row has this key; nothing was stored"))
}

// rowSpan returns where one of rows is written.
func (in *insertion) rowSpan(row int) diag.Span {
	if len(in.places) > 0 {
		row = in.places[row]
	}
	return in.bound.RowSpan(row)
}

func keyTwice(at diag.Span) error {
	return duplicateKey(at, "an earlier row has this key; nothing was stored").WithSQLState(diag.CardinalityViolation)
}

func nullKey(at diag.Span, column write.TargetColumn) error {
	return diag.New(diag.Invalid, at, "the column %s must not be empty", phrase.Name(column.Name)).WithSQLState(diag.NotNullViolation)
}

func duplicateKey(at diag.Span, what string) *diag.Error {
	return diag.New(diag.Exists, at, "%s", what).WithHint("give each key once, or add ON CONFLICT DO NOTHING").Because(diag.DuplicateKey)
}

// namingKey adds the key of a row to an error, in PostgreSQL's words, from which ORMs read the columns. The values are the caller's
// own, or come from a query that reads nothing masked.
func (in *insertion) namingKey(row int, e *diag.Error) *diag.Error {
	var columns, values []string
	for _, column := range in.bound.UniqueKey() {
		position := in.bound.Position(column)
		if position < 0 {
			return e
		}
		value := in.values[row][position]
		text := bind.ValueText(value)
		if value.Kind == schema.KindKey { // only its hash is left
			text = fmt.Sprintf("%016x", uint64(value.I))
		}
		columns = append(columns, phrase.WholeName(column))
		values = append(values, text)
	}
	e.Detail = fmt.Sprintf("Key (%s)=(%s) already exists.", strings.Join(columns, ", "), strings.Join(values, ", "))
	return e
}

// checkDistinctKeys refuses a DO UPDATE that would change one row twice.
func (in *insertion) checkDistinctKeys() error {
	seen := make(map[rowKey]bool, len(in.rows))
	for i, row := range in.rows {
		if seen[row.key] && in.hasKey(row) {
			return keyTwice(in.rowSpan(i))
		}
		seen[row.key] = true
	}
	return nil
}

// keepsEvents says whether the statement has a DO UPDATE of events, which can only leave them as they are.
func (in *insertion) keepsEvents() bool {
	return in.bound.HasEvents() && in.conflict != nil && len(in.conflict.Set) > 0
}

// createOrKeep runs such a statement, and returns all its rows. The shards skip the events that they have.
func (in *insertion) createOrKeep(ctx context.Context) ([]keyedRow, error) {
	if err := in.checkDistinctKeys(); err != nil {
		return nil, err
	}
	_, err := in.writeRows(ctx, in.bound.Target, rowWrites{created: in.rows})
	return in.rows, err
}

// showStoredEvents replaces the values in shown, which has a row for each inserted event, by those of the stored event with its key.
func (in *insertion) showStoredEvents(ctx context.Context, shown [][]schema.Value) error {
	sch := in.bound.Schema
	q, err := in.planWriteQuery(in.bound.SelectReturned(firstKeys(in.rows)), sch, in.bindOptions(sch))
	if err != nil {
		return err
	}
	positions := make(map[rowKey]int, len(in.rows))
	for i, row := range in.rows {
		positions[row.key] = i
	}
	return in.scanRows(ctx, q, func(row []schema.Value) error {
		i, isInserted := positions[rowKey{row[0].S, eventKey(row[1].I)}]
		if !isInserted {
			return nil
		}
		shown[i] = row[2:]
		return in.holdValues(row)
	})
}

// createOrOverwrite runs a DO UPDATE that reads no stored values.
func (in *insertion) createOrOverwrite(ctx context.Context) ([]keyedRow, error) {
	t := in.bound.Target
	if err := in.checkDistinctKeys(); err != nil {
		return nil, err
	}
	// A row is sent both ways, and its table takes the one that applies.
	var w rowWrites
	for i, row := range in.rows {
		updated, err := in.updatedRow(t, row.key, in.bound.Overwrites, in.values[i])
		if err := cmp.Or(err, in.holdCells(updated)); err != nil {
			return nil, err
		}
		w.updated = append(w.updated, updated)
		w.created = append(w.created, row)
	}
	_, err := in.writeRows(ctx, t, w)
	return in.rows, err
}

// createOrCompute runs a DO UPDATE that reads stored values, and returns the rows that it has written.
func (in *insertion) createOrCompute(ctx context.Context) ([]keyedRow, error) {
	if err := in.checkDistinctKeys(); err != nil {
		return nil, err
	}
	unlock, err := lockIfNeeded(ctx, in.execution, in.bound.Schema, in.bound.ConflictClause())
	if err != nil {
		return nil, err
	}
	defer unlock()
	written := map[rowKey]keyedRow{}
	err = untilFresh(ctx, in.execution, func(keys []rowKey) ([]rowKey, error) { return in.computeRound(ctx, keySet(keys), written) })
	var rows []keyedRow
	for _, inserted := range in.rows {
		if row, isWritten := written[inserted.key]; isWritten {
			rows = append(rows, row)
		}
	}
	return rows, err
}

// computeRound is a rowRound for some keys, or for all if there are none. It notes the rows that it writes.
func (in *insertion) computeRound(ctx context.Context, only map[rowKey]bool, written map[rowKey]keyedRow) (stale []rowKey, _ error) {
	t := in.bound.Target
	if in.query == nil {
		ctx = identity.Of(in.node, t.Schema).Updating(ctx)
	}
	var rows []keyedRow
	var values [][]schema.Value
	for i, row := range in.rows {
		if len(only) == 0 || only[row.key] {
			rows = append(rows, row)
			values = append(values, in.values[i])
		}
	}
	exists := map[rowKey]bool{}
	updated, unsettled, err := in.computeUpdates(ctx, values, exists)
	if err != nil {
		return nil, err
	}
	created := slices.DeleteFunc(rows, func(row keyedRow) bool { return exists[row.key] })
	done, err := in.writeRows(ctx, t, rowWrites{updated: updated, created: created, isChecked: true})
	if err != nil {
		return nil, err
	}

	isStale := keySet(keysOf(done.Stale))
	var sent []rowKey
	for _, row := range slices.Concat(updated, created) {
		sent = append(sent, row.key)
		if isStale[row.key] {
			stale = append(stale, row.key)
		}
	}
	// Rows are skipped without their keys before the cluster has preconditions, and if a merge or an erasure overtakes them.
	changed := int(rowsChanged(&done.Result))
	if (done.Skipped+done.Missing > 0 || len(isStale) > 0) && changed+len(stale) < len(sent) {
		in.retries++
		if changed > 0 || in.retries > maxConflictRetries {
			return nil, concurrentWrite()
		}
		return append(sent, unsettled...), nil
	}
	for _, row := range slices.Concat(updated, created) {
		if !isStale[row.key] {
			written[row.key] = row
		}
	}
	return append(stale, unsettled...), nil
}

// computeUpdates is findRows for some inserted rows. It notes which of these exist.
func (in *insertion) computeUpdates(ctx context.Context, values [][]schema.Value, exists map[rowKey]bool) (updated []keyedRow, unsettled []rowKey, _ error) {
	t := in.bound.Target
	opt := in.bindOptions(t.Schema)
	opt.Params = map[string]schema.Value{}
	maps.Copy(opt.Params, in.opt.Params)
	if len(values) == 0 { // a row of nulls matches nothing, and has the clause checked all the same
		values = [][]schema.Value{make([]schema.Value, len(in.bound.Columns))}
	}
	update, err := in.bound.ConflictRows(values, opt.Params)
	if err != nil {
		return nil, nil, err
	}
	checked := in.returning.addedTo(checkedColumns(in.execution, t, in.bound.ConflictClause(), update.ShardEdits(), opt))
	t.SelectChecked(update.Rows, checked)
	q, err := in.planStoredQuery(update.Rows, t.Schema, opt)
	if err == nil {
		err = in.checkPersonalSets(t, q, update.Sets)
	}
	if err != nil {
		return nil, nil, err
	}
	isWanted := func(key rowKey, found []schema.Value) bool {
		exists[key] = true
		return update.Condition == 0 || !found[update.Condition].Null()
	}
	found, err := in.findRows(ctx, rowSearch{target: t, query: q, sets: update.Sets, checked: checked, beginRun: func() { clear(exists) }, isWanted: isWanted})
	defer found.close()
	if err != nil {
		return nil, nil, err
	}
	err = found.eachPage(found.rows.Len(), func(all []keyedRow, again []rowKey) error {
		updated, unsettled = all, again
		return nil
	})
	return updated, unsettled, cmp.Or(err, in.holdCells(updated...))
}

func (in *insertion) answer(ctx context.Context, stored []keyedRow) (err error) {
	in.warnOfOldIDs()
	message := phrase.Counted(uint64(rowsChanged(&in.written)), "row") + " stored"
	if n := in.written.Duplicates; n > 0 {
		message += "; " + phrase.Counted(n, "event") + " had an id that was stored already"
	}
	if in.returning != nil && in.bound.HasEvents() {
		shown := returnedEvents(stored, in.bound.Returned)
		if in.keepsEvents() && in.written.Duplicates > 0 {
			if err := in.showStoredEvents(ctx, shown); err != nil {
				return err
			}
		}
		return in.answerReturned(in.returning, shown, message)
	}
	shown, err := in.showWritten(ctx, in.returning, stored, rowsChanged(&in.written) >= int64(len(stored)))
	if err != nil {
		return err
	}
	return in.answerReturned(in.returning, shown, message)
}

func returnedEvents(events []keyedRow, columns []string) [][]schema.Value {
	shown := make([][]schema.Value, len(events))
	for i, event := range events {
		values := map[string]schema.Value{"contact": {Kind: schema.KindText, S: event.key[0]}, "time": event.time, "event_id": event.eventID}
		for _, c := range event.cells {
			values[c.column.Name] = c.value
		}
		for _, name := range columns {
			shown[i] = append(shown[i], values[name])
		}
	}
	return shown
}
