package api

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/intake/finder"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// deleteContact runs DELETE CONTACT. With NOW it answers only when the contacts are gone from the disks too.
func (x *execution) deleteContact(ctx context.Context, stmt *ast.DeleteContact) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	opt := x.bindOptions(sch)
	ids, err := write.DeletedIDs(stmt, opt)
	if err != nil {
		return err
	}
	attrs, err := write.Suppress(stmt, sch, opt)
	if err != nil {
		return err
	}
	if err := x.refuseMentioned(ctx, sch, ids, attrs); err != nil {
		return err
	}
	former, err := x.findFormerIDs(ctx, sch, ids)
	if err != nil {
		return err
	}
	if !stmt.Now {
		x.warnOfFormerIDs(former, len(ids))
	} else if former.count() > 0 {
		return x.eraseAllBut(ctx, sch, ids, attrs, former)
	}
	done, suppressed, err := x.suppressAndDelete(ctx, sch, ids, attrs, stmt.Now, x.idempotentBatch(sch))
	if err == nil && stmt.Now {
		err = x.checkStoresHaveErasures(ctx)
	}
	if err != nil {
		x.countWrite(done, 0)
		return err
	}
	// A replay under an idempotency key has its own answer.
	if len(suppressed) == 0 || done.Repeated > 0 {
		return x.answerWrite(done)
	}
	x.countWrite(done, 0)
	return x.to.Message(summary(done.Result) + "; suppressed: " + strings.Join(suppressed, ", "))
}

// maxErased is how many contacts a condition may erase. Their ids are in memory meanwhile.
const maxErased = 250_000

// eraseContacts runs DELETE FROM contacts … NOW, given the query for the ids. It also finishes the erasures that such a statement has
// begun before, whose contacts no condition finds any more.
func (x *execution) eraseContacts(ctx context.Context, stmt *ast.DeleteContacts, q *plan.Query, sch *schema.Schema, precondition *scanCheck) error {
	attrs, err := write.Suppress(&ast.DeleteContact{Suppress: stmt.Suppress}, sch, bind.Options{})
	if err != nil {
		return err
	}
	rows, err := x.rowsToErase(ctx, q, sch, precondition)
	if err != nil {
		return err
	}
	if err := x.refuseMentioned(ctx, sch, firstKeys(rows), attrs); err != nil {
		return err
	}
	var total node.Written
	suppressed := x.change.suppressed
	var unerased error
	for some := range slices.Chunk(rows, write.MaxDeletedIDs) {
		round, err := freshIDs(ctx, x, sch, some)
		if err != nil {
			x.countWrite(total, 0)
			return partialError(err, x.written.Deleted, "contact", "deleted", repeatableAdvice)
		}
		if len(round) == 0 {
			continue
		}
		var done node.Written
		var names []string
		err = x.node.BeginErasure(ctx, sch, round)
		if err == nil {
			done, names, err = x.suppressAndDelete(ctx, sch, round, attrs, true, node.Batch{})
		}
		total.Add(&done.Result)
		suppressed = append(suppressed, slices.DeleteFunc(names, func(name string) bool { return slices.Contains(suppressed, name) })...)
		if err != nil && done.Deleted+done.Missing < uint64(len(round)) {
			x.countWrite(total, 0)
			return partialError(err, x.written.Deleted, "contact", "deleted", repeatableAdvice)
		}
		// A purge that fails, as while a node is away, must not leave the contacts of the later rounds mailable.
		unerased = cmp.Or(unerased, err)
	}
	x.countWrite(total, 0)
	if unerased == nil {
		unerased = x.sources.FinishErasures(ctx, sch)
	}
	if unerased == nil && len(rows) == 0 { // an earlier attempt may have failed at its very last step, the purge of the catalog
		unerased = x.node.EraseNow(ctx, sch, nil)
	}
	if unerased == nil {
		unerased = x.checkStoresHaveErasures(ctx)
	}
	if unerased != nil {
		return unerased
	}
	if err := x.refuseFormerIDs(ctx, sch, stmt); err != nil {
		return err
	}
	x.change.suppressed = suppressed
	x.change.message = phrase.Counted(x.written.Deleted, "contact") + " deleted"
	if len(suppressed) > 0 {
		x.change.message += "; suppressed: " + strings.Join(suppressed, ", ")
	}
	return nil
}

// freshIDs returns those of some contacts whose preconditions still hold. From then on their erasure goes on, whatever is written to them.
func freshIDs(ctx context.Context, x *execution, sch *schema.Schema, rows []keyedRow) ([]string, error) {
	part := &change.Delete{IDs: keyColumn(rows, 0)}
	if rows[0].read != nil {
		part.Precondition = preconditionOfRows(rows)
	}
	fresh, err := withoutStale(ctx, x, sch, part)
	if err != nil || fresh == nil {
		return nil, err
	}
	return identity.ListOf(&fresh.IDs), nil
}

// rowsToErase reads all ids before any contact is deleted, since a deletion may change whom a rank selects.
func (x *execution) rowsToErase(ctx context.Context, q *plan.Query, sch *schema.Schema, precondition *scanCheck) (rows []keyedRow, _ error) {
	// It is the scan of a write, which sees all that was acknowledged, but it changes nobody.
	var mu sync.Mutex
	_, err := x.rewriteRows(ctx, x.node, q, sch, func(rec arrow.Record) (*change.Upsert, error) {
		mu.Lock()
		defer mu.Unlock()
		err := eachRow(rec, q.Items, func(values []schema.Value) error {
			rows = append(rows, precondition.rowOf(values))
			return nil
		})
		if err != nil {
			return nil, err
		}
		if len(rows) > maxErased {
			return nil, diag.New(diag.Limit, diag.Span{}, "one statement erases at most %d contacts, and the condition selects more", maxErased).
				WithHint("nothing was deleted; narrow the condition, or erase the whole base with DROP BASE … NOW")
		}
		return nil, nil
	})
	return rows, err
}

// eraseBase runs DROP BASE … NOW.
func (x *execution) eraseBase(ctx context.Context, stmt *ast.Drop) error {
	if err := x.node.EraseBase(ctx, stmt.Name.Name); err != nil {
		return err
	}
	if err := x.checkStoresHaveErasures(ctx); err != nil {
		return err
	}
	return x.to.Message(droppedMessage(stmt) + " and erased")
}

// StoreLacksErasure is the reason of the error for an erasure that is done on the server, and has not reached every store of backups.
const StoreLacksErasure diag.Reason = "STORE_LACKS_ERASURE"

// checkStoresHaveErasures ends a statement that erases, and fails it if a restore could still bring the data back. It does not name the
// store, since a caller who may erase need not be an operator.
func (x *execution) checkStoresHaveErasures(ctx context.Context) error {
	if len(x.node.StoresWithoutErasures(ctx)) == 0 {
		return nil
	}
	return diag.New(diag.Conflict, diag.Span{}, "the data is erased on the server, but the erasure has not reached every store of backups, "+
		"and a restore from such a store would bring it back").
		WithHint("muster admin status names the store, and says what to do").Because(StoreLacksErasure)
}

// suppressAndDelete is deleteAndErase that first suppresses the contacts' values of some attributes. It returns the names of those that
// had a value.
func (x *execution) suppressAndDelete(ctx context.Context, sch *schema.Schema, ids []string, attrs []schema.Attribute, now bool, batch node.Batch) (node.Written, []string, error) {
	// The values are suppressed first: a statement that is cut off and sent again could not read them from a deleted contact.
	suppressed, err := x.suppress(ctx, sch, ids, attrs)
	if err != nil {
		return node.Written{}, nil, err
	}
	done, err := x.deleteAndErase(ctx, sch, ids, now, batch)
	// A write that had passed its check before the id was suppressed may have created the contact again.
	if err == nil && slices.Contains(suppressed, "id") {
		err = x.eraseIfRecreated(ctx, sch, ids)
	}
	return done, suppressed, err
}

// deleteAndErase deletes contacts with their aliases and parked messages, and with now also erases them from the disks, in one purge. It
// returns what was done even if it fails.
func (x *execution) deleteAndErase(ctx context.Context, sch *schema.Schema, ids []string, now bool, batch node.Batch) (node.Written, error) {
	// The tombstone makes the shard drop late messages that would bring the contact back.
	part := &change.Delete{Tombstone: x.node.TombstoneOf(sch, now)}
	for _, id := range ids {
		part.IDs.AppendString(id)
	}
	// Aliases, visitors and parked messages go first. After the deletion, an unfinished merge of a visitor would create the contact again.
	forgotten, err := x.sources.Forget(ctx, sch, ids, part.Tombstone)
	if err != nil {
		return node.Written{}, err
	}
	done, err := x.node.Write(ctx, sch, &change.Change{Parts: []change.Part{part}}, batch)
	if err != nil || !now {
		return done, err
	}
	// Erasing rewrites the files without what is deleted, so it comes last.
	return done, x.sources.Erase(ctx, sch, forgotten, done.Deleted == uint64(len(ids)))
}

// eraseIfRecreated deletes and erases once more those of some contacts that exist.
func (x *execution) eraseIfRecreated(ctx context.Context, sch *schema.Schema, ids []string) error {
	known, err := x.node.Known(ctx, sch, ids)
	if err != nil {
		return err
	}
	var recreated []string
	for i, id := range ids {
		if known[i] {
			recreated = append(recreated, id)
		}
	}
	if len(recreated) > 0 {
		// There is no idempotency key here: with the statement's key this write would be dropped as a replay.
		_, err = x.deleteAndErase(ctx, sch, recreated, true, node.Batch{})
	}
	return err
}

// suppress puts the values that contacts have in some attributes on the suppression list, so that later writes of them are refused. It
// returns the names of the attributes that had a value.
func (x *execution) suppress(ctx context.Context, sch *schema.Schema, ids []string, attrs []schema.Attribute) (names []string, _ error) {
	if len(attrs) == 0 {
		return nil, nil
	}
	had, lacking, err := x.valuesToSuppress(ctx, sch, ids, attrs)
	if err != nil {
		return nil, err
	}
	var values []node.AttributeValue
	for i, a := range attrs {
		switch {
		case lacking[i] == 0:
		case len(ids) == 1:
			x.warnOf("no " + phrase.Name(a.Name) + " is suppressed by this statement, because the contact has none or is gone already")
		default:
			x.warnOf(fmt.Sprintf("no %s is suppressed for %d of the contacts, which have none or are gone already", phrase.Name(a.Name), lacking[i]))
		}
		for _, value := range had[i] {
			values = append(values, node.AttributeValue{Attribute: a.Name, Value: value})
		}
		if len(had[i]) > 0 {
			names = append(names, phrase.Name(a.Name))
		}
	}
	if len(values) == 0 {
		return nil, nil
	}
	// These values identify the person, so no earlier version of a segment may keep them.
	if err := x.node.DropVersionsQuoting(ctx, sch.Base, slices.Concat(had...)); err != nil {
		return nil, err
	}
	// The suppression comes first, so that a channel which is created meanwhile finds it.
	if err := x.node.Suppress(ctx, sch, values); err != nil {
		return nil, err
	}
	return names, consent.Of(x.node, sch).Suppress(ctx, values)
}

// valuesToSuppress returns for each of some attributes the texts that contacts have in it, and how many of them have none.
func (x *execution) valuesToSuppress(ctx context.Context, sch *schema.Schema, ids []string, attrs []schema.Attribute) (had [][]string, lacking []int, _ error) {
	had = make([][]string, len(attrs))
	lacking = make([]int, len(attrs))
	formerAddresses := make([][]string, len(attrs))
	for _, id := range ids {
		contact, _, err := x.node.Contact(ctx, sch, id, x.clock, 0)
		if err != nil {
			return nil, nil, err
		}
		for i, a := range attrs {
			texts := textsOfContact(contact, a.ID)
			if len(texts) == 0 {
				lacking[i]++
			}
			had[i] = append(had[i], texts...)
			for _, former := range contact.FormerAddresses {
				if former.Attr == a.ID && !former.IsCleared() {
					formerAddresses[i] = append(formerAddresses[i], finder.Folded(former.Address))
				}
			}
		}
	}
	for i, a := range attrs {
		free, err := finder.Unheld(ctx, x.node, sch, a, formerAddresses[i]) // one that somebody else has is theirs
		if err != nil {
			return nil, nil, err
		}
		had[i] = append(had[i], free...)
	}
	// The id is known even if the contact is gone, so it can always be suppressed.
	if i := slices.IndexFunc(attrs, func(a schema.Attribute) bool { return a.ID == schema.AttrIDOf }); i >= 0 {
		former, err := identity.Of(x.node, sch).IDsToSuppress(ctx, ids)
		if err != nil {
			return nil, nil, err
		}
		had[i] = slices.Concat(former, ids)
		lacking[i] = 0
	}
	return had, lacking, nil
}

// textsOfContact returns the texts of an attribute that are not blank.
func textsOfContact(contact eval.Contact, attr schema.AttrID) (texts []string) {
	i := slices.IndexFunc(contact.Attrs, func(has eval.ContactAttr) bool { return has.ID == attr })
	if i < 0 {
		return nil
	}
	for _, text := range node.TextsOf(contact.Attrs[i].Value) {
		if trimmed := strings.TrimSpace(text); trimmed != "" {
			texts = append(texts, trimmed)
		}
	}
	return texts
}

// unsuppress runs UNSUPPRESS.
func (x *execution) unsuppress(ctx context.Context, stmt *ast.Unsuppress) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	requested, err := write.Unsuppress(stmt, sch, x.bindOptions(sch))
	if err != nil {
		return err
	}
	// The number in the answer must include suppressions that were just made through another node.
	if err := x.node.SyncCatalog(ctx); err != nil {
		return err
	}
	known := x.node.Catalog().Suppressions(sch.Base)
	lifted := uint64(0)
	values := make([]node.AttributeValue, len(requested))
	for i, v := range requested {
		values[i] = node.AttributeValue(v)
		if known.Has(v.Attribute, []byte(v.Value)) {
			lifted++
		}
		if v.Attribute == "id" {
			if err := identity.Of(x.node, sch).Readmit(ctx, v.Value); err != nil {
				return err
			}
		}
	}
	x.told.Unsuppressed = lifted
	// Values that are not suppressed are lifted too. An earlier attempt may have changed the catalog, and failed before it reached the
	// ledger of the backups.
	if known != nil {
		err = x.node.Unsuppress(ctx, sch, values)
	}
	if err == nil {
		err = consent.Of(x.node, sch).Unsuppress(ctx, values)
	}
	return x.confirm(err, "%s lifted", phrase.Counted(lifted, "suppression"))
}
