package api

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// deleteContact carries out DELETE CONTACT. With NOW it answers when nothing of the contact is left on
// this node's disk.
func (x *execution) deleteContact(ctx context.Context, stmt *ast.DeleteContact) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	opt := x.options(sch)
	id, err := write.ContactID(stmt.ID, opt)
	if err != nil {
		return err
	}
	attrs, err := write.Suppress(stmt, sch, opt)
	if err != nil {
		return err
	}
	// The values are suppressed first: a statement that is cut off and sent again could not read them from a deleted contact.
	suppressed, err := x.suppress(ctx, sch, id, attrs)
	if err != nil {
		return err
	}
	done, err := x.deleteAndErase(ctx, sch, id, stmt.Now, x.batch(sch))
	if err == nil && slices.Contains(suppressed, "id") {
		err = x.eraseIfBack(ctx, sch, id)
	}
	if err != nil {
		x.add(done, 0)
		return err
	}
	if len(suppressed) == 0 || done.Repeated > 0 {
		return x.wrote(done)
	}
	x.add(done, 0)
	return x.to.Message(summary(done.Result) + "; suppressed: " + strings.Join(suppressed, ", "))
}

// deleteAndErase deletes a contact with all that sources keep of it. Beside an error it returns what is done.
func (x *execution) deleteAndErase(ctx context.Context, sch *schema.Schema, id string, now bool, batch node.Batch) (node.Written, error) {
	part := &change.Delete{Tombstone: x.node.TombstoneOf(sch, now)}
	part.IDs.AppendString(id)
	forgotten, err := x.sources.Forget(ctx, sch, []string{id}, part.Tombstone)
	if err != nil {
		return node.Written{}, err
	}
	done, err := x.node.Write(ctx, sch, &change.Change{Parts: []change.Part{part}}, batch)
	if err != nil || !now {
		return done, err
	}
	return done, cmp.Or(x.erase(ctx, sch, append(forgotten.Visitors, id)), x.sources.EraseNow(ctx, forgotten))
}

// eraseIfBack erases a contact once more if a write that had passed before its id was suppressed has made it anew.
func (x *execution) eraseIfBack(ctx context.Context, sch *schema.Schema, id string) error {
	known, err := x.node.Known(ctx, sch, []string{id})
	if err == nil && known[0] {
		_, err = x.deleteAndErase(ctx, sch, id, true, node.Batch{})
	}
	return err
}

// erase names no store in its warning: who may erase need not be an operator.
func (x *execution) erase(ctx context.Context, sch *schema.Schema, contacts []string) error {
	ids := make([][]byte, len(contacts))
	for i, id := range contacts {
		ids[i] = []byte(id)
	}
	err := x.node.EraseNow(ctx, sch, ids)
	if err == nil && len(x.node.StoresWithoutErasures(ctx)) > 0 {
		x.warnOf("the erasure has not reached every store of backups, and until it does a restore brings the contact back; muster admin status says why")
	}
	return err
}

// suppress suppresses the values that a contact has in some attributes, and returns the names of those in which it has one.
func (x *execution) suppress(ctx context.Context, sch *schema.Schema, id string, attrs []schema.Attribute) (names []string, _ error) {
	if len(attrs) == 0 {
		return nil, nil
	}
	contact, _, err := x.node.Contact(ctx, sch, id, x.clock, 0)
	if err != nil {
		return nil, err
	}
	var values []node.AttributeValue
	for _, a := range attrs {
		value := ""
		if a.ID == schema.AttrIDOf {
			value = id
		} else if i := slices.IndexFunc(contact.Attrs, func(has eval.ContactAttr) bool { return has.ID == a.ID }); i >= 0 {
			value = strings.TrimSpace(contact.Attrs[i].Value.S)
		}
		if value == "" {
			x.warnOf("no " + phrase.Name(a.Name) + " is suppressed by this statement, because the contact has none or is gone already")
			continue
		}
		values = append(values, node.AttributeValue{Attribute: a.Name, Value: value})
		names = append(names, phrase.Name(a.Name))
	}
	if len(values) == 0 {
		return nil, nil
	}
	return names, x.node.Suppress(ctx, sch, values)
}

// unsuppress carries out UNSUPPRESS.
func (x *execution) unsuppress(ctx context.Context, stmt *ast.Unsuppress) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	asked, err := write.Unsuppress(stmt, sch, x.options(sch))
	if err != nil {
		return err
	}
	if err := x.node.SyncCatalog(ctx); err != nil {
		return err
	}
	known := x.node.Catalog().Suppressions(sch.Base)
	lifted := uint64(0)
	values := make([]node.AttributeValue, len(asked))
	for i, v := range asked {
		values[i] = node.AttributeValue(v)
		if known.Has(v.Attribute, []byte(v.Value)) {
			lifted++
		}
	}
	// Also values that are not suppressed go to the ledger of backups, which a statement that was cut off may have missed.
	if known != nil {
		err = x.node.Unsuppress(ctx, sch, values)
	}
	return x.done(err, "%s lifted", phrase.Counted(lifted, "suppression"))
}
