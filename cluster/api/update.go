package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api/internal/objects"
	"github.com/musterdb/muster/cluster/internal/usererror"
	"github.com/musterdb/muster/cluster/internal/writeback"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// update runs UPDATE contacts.
func (x *execution) update(ctx context.Context, stmt *ast.Update) error {
	for {
		sch, err := x.schema()
		if err != nil {
			return err
		}
		opt := x.bindOptions(sch)
		opt.WholeUpdate = x.change.wholeUpdate
		p, err := x.boundUpdate(stmt, sch, opt)
		if err != nil {
			return err
		}
		if len(p.NewAttrs) == 0 {
			precondition, err := checkScan(x, sch, p.Rows, stmt, p.ShardEdits(), opt)
			if err != nil {
				return err
			}
			return x.rewrite(ctx, sch, p, precondition)
		}
		// Under an open schema the statement may name new attributes. They are added first, and it is then bound again with their ids.
		if err := x.addAttributes(ctx, sch.Name, p.NewAttrs); err != nil {
			return err
		}
		x.warnOfInheritedValues(p.NewAttrs)
	}
}

// boundUpdate binds UPDATE, and checks the caller's access. That comes before any attribute is added for it.
func (x *execution) boundUpdate(stmt *ast.Update, sch *schema.Schema, opt bind.Options) (*write.UpdatePlan, error) {
	p, err := write.Update(stmt, sch, opt)
	if err != nil {
		return nil, err
	}
	if err := x.policy(sch).Permit(p.Rows); err != nil {
		return nil, err
	}
	return p, x.followPersonalValues(p, sch)
}

// boundDeletion is boundUpdate for DELETE FROM.
func (x *execution) boundDeletion(stmt *ast.DeleteEvents, sch *schema.Schema, opt bind.Options) (*plan.Query, error) {
	q, err := write.DeleteEvents(stmt, sch, opt)
	if err != nil {
		return nil, err
	}
	return q, x.policy(sch).Permit(q)
}

// rewrite applies an UPDATE to the contacts that match. Each batch is durable by itself.
func (x *execution) rewrite(ctx context.Context, sch *schema.Schema, p *write.UpdatePlan, precondition *scanCheck) error {
	consts, err := x.constants(sch, p.Sets)
	if err != nil {
		return err
	}
	misfits := &x.change.misfits
	earlierMisfits := misfits.Count
	done, err := x.node.Update(ctx, p.Rows, sch, func(rec arrow.Record) (*change.Upsert, error) {
		x.status.rowsChanged.Add(rec.NumRows())
		part, err := updatePart(p, consts, precondition, rec, misfits)
		x.change.noteAssigned(part)
		return part, err
	})
	// Rows are rejected in two places: in updatePart, and by the shard, which computes n = n + 1 and checks suppressions.
	for _, r := range done.Rejected {
		if misfits.Reason == "" {
			misfits.Reason = r.Reason
			misfits.Suppressed = r.Suppressed
		}
	}
	misfits.Count += done.Refused
	// The batches before a failure stay, so they are counted before the error is looked at.
	x.countWrite(done, int(misfits.Count-earlierMisfits))
	x.change.addStale(done.Stale)
	if err := cmp.Or(err, checkOutcome(done, precondition != nil)); err != nil {
		return partialError(err, x.written.Updated, "contact", "updated", updateAdvice)
	}
	x.change.message = updatedText(&x.written)
	return nil
}

func notUpdatedError(m *writeback.Misfits) error {
	if m.Count == 0 {
		return nil
	}
	code := diag.Overflow
	hint := "leave them out by the condition, or give the attribute a wider type"
	if m.Suppressed {
		code = diag.Invalid
		hint = "leave them out by the condition"
	}
	return diag.New(code, diag.Span{}, "%s could not be changed: %s", phrase.Counted(m.Count, "contact"), m.Reason).WithHint("%s", hint)
}

func updatedText(done *change.Result) string {
	text := phrase.Counted(done.Updated, "contact") + " updated"
	if done.Missing > 0 {
		text += fmt.Sprintf("; %d deleted meanwhile", done.Missing)
	}
	return text
}

// partialError adds to the error of a statement that has failed halfway how many rows it has changed. advice says what a repetition
// would do.
func partialError(err error, done uint64, what, how, advice string) error {
	if done == 0 {
		return err
	}
	copied := *usererror.Of(err, "statement")
	are := "are"
	if done == 1 {
		are = "is"
	}
	copied.Msg += fmt.Sprintf("; %s %s %s", phrase.Counted(done, what), are, how)
	// Clients repeat a request that says "try again", and would apply the finished part twice. So do those of PostgreSQL after a
	// conflict, whose SQLSTATE says that a transaction was rolled back. Its code must stay, since untilCurrent may yet bind a round again.
	if copied.Code == diag.Conflict && advice != repeatableAdvice {
		copied.SQLState = diag.CompletionUnknown
	}
	if copied.Hint == "" || copied.SaysTryAgain() || copied.Reason == diag.OutcomeUnknown {
		return copied.AfterChanges(advice)
	}
	// The cause's own hint leads to a repetition too.
	if advice != repeatableAdvice {
		copied.Hint += "; " + advice
	}
	return &copied
}

// The advice for statements that can be repeated without harm, for those that may compute a value from a stored one, and for deletions
// whose condition reads other rows.
const (
	repeatableAdvice = "what is done stays; the same statement does the rest"
	updateAdvice     = repeatableAdvice + ", but an assignment such as n = n + 1 would count twice for those that are done"
	otherRowsAdvice  = "what is done stays; do not repeat the statement unseen, since that may have made its condition true of further rows"
)

// adviceAfter returns the advice for a statement whose rows are "deleted" or "updated".
func adviceAfter(how string) string {
	if how == "deleted" {
		return repeatableAdvice
	}
	return updateAdvice
}

// afterChanges keeps the error of a statement that has changed something from saying "try again".
func (x *execution) afterChanges(err error) error {
	known, ok := errors.AsType[*diag.Error](err)
	if !ok || !known.SaysTryAgain() || rowsChanged(&x.written) == 0 {
		return err
	}
	// A merge and a write with an idempotency key are finished by being sent again, so they may say so.
	if _, merges := x.admitted.(*ast.MergeContact); merges || x.req.IdempotencyKey != "" {
		return err
	}
	copied := known.AfterChanges("look at what is stored before you send the statement once more")
	copied.Msg += "; the statement has taken effect, or a part of it"
	return copied
}

// constantAssignment is an assignment whose value is the same for every contact.
type constantAssignment struct {
	attr schema.Attribute
	op   change.Op
	v    schema.Value
}

// constants computes the values that are the same for every contact.
func (x *execution) constants(sch *schema.Schema, sets []write.Assignment) ([]constantAssignment, error) {
	out := make([]constantAssignment, len(sets))
	for i, set := range sets {
		out[i] = constantAssignment{attr: set.Attr, op: operations[set.Op]}
		if set.Op == write.OpNull {
			continue
		}
		var err error
		out[i].v, err = x.constant(sch, set.Value)
		if err != nil {
			return nil, objects.ColumnError(set.Attr.Name, err)
		}
	}
	return out, nil
}

// deleteEvents runs DELETE FROM an event type.
func (x *execution) deleteEvents(ctx context.Context, stmt *ast.DeleteEvents) error {
	var total uint64
	what := "event"
	backOff := newBackOff()
	for {
		sch, err := x.schema()
		var q *plan.Query
		if err == nil {
			q, err = x.boundDeletion(stmt, sch, x.bindOptions(sch))
		}
		if err != nil {
			return partialError(err, total, what, "deleted", repeatableAdvice)
		}
		if ev, ok := sch.EventByID(q.From); ok {
			what = phrase.EventKind(ev)
		}
		done, err := x.node.DeleteEvents(ctx, q, sch)
		total += done.Removed
		x.written.Add(&done.Result)
		x.status.rowsChanged.Add(int64(done.Removed))
		mayDeleteMore := total > 0 && readsOtherRows(stmt.Where, sch)
		if err != nil && mayDeleteMore {
			return partialError(err, total, what, "deleted", otherRowsAdvice)
		}
		if err != nil && !x.lostToSchemaChange(ctx, err) {
			return partialError(err, total, what, "deleted", repeatableAdvice)
		}
		x.change.message = phrase.Counted(total, what) + " deleted"
		if err == nil && done.Missing == 0 {
			return nil
		}
		// Events and objects are deleted by their content, which an update or a change of type alters. A shard may know of that change
		// before this node does. The keys of those that were missed do not come back, so all are evaluated again, if that is safe.
		if mayDeleteMore {
			x.node.TrySyncCatalog(ctx)
			if x.schemaChanged(sch) {
				changed := diag.New(diag.Conflict, diag.Span{}, "the schema changed meanwhile, and %s may be left", phrase.Counted(done.Missing, what))
				return partialError(changed, total, what, "deleted", otherRowsAdvice)
			}
			x.change.message += fmt.Sprintf("; %d changed or gone meanwhile", done.Missing)
			return nil
		}
		if err := backOff.wait(ctx, int(done.Missing)); err != nil {
			return partialError(err, total, what, "deleted", repeatableAdvice)
		}
	}
}

// readsOtherRows says whether deleting some rows may make a condition true of further ones, as of each contact's cheapest.
func readsOtherRows(condition ast.Expr, sch *schema.Schema) (reads bool) {
	ast.Walk(condition, func(x ast.Expr) bool {
		if name, ok := x.(*ast.Name); ok {
			last := name.Parts[len(name.Parts)-1].Name
			_, isValue := sch.Value(last)
			_, isSegment := sch.Segment(last)
			reads = reads || isValue || isSegment
		}
		reads = reads || typing.AsksContact(x) || len(ast.Selectors(x)) > 0 || ast.QueryOf(x) != nil
		return !reads
	})
	return reads
}
