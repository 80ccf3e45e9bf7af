package source

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// What the deletion of a row, or a tombstone, does: the values of the option on_delete.
const (
	OnDeleteDelete = "delete" // deletes the contact or the object
	OnDeleteClear  = "clear"  // makes null of the attributes that the source writes
	OnDeleteIgnore = "ignore"
	OnDeletePark   = "park"
)

// What a changed primary key does: the values of the option on_key_change.
const (
	onKeyMerge  = "merge"
	onKeyDelete = "delete" // it is a deletion and an insertion
)

// OnDelete returns what deletions do in a source that reads a topic.
func OnDelete(d *catalog.SourceDefinition) string {
	switch {
	case d.Options[optionOnDelete] != "":
		return d.Options[optionOnDelete]
	case d.Options[OptionEnvelope] == "":
		return OnDeleteIgnore
	case d.Target == bind.ContactsTable && d.FindsBy == "":
		return OnDeleteDelete
	}
	return OnDeletePark
}

// MergesKeys says whether a changed primary key merges the contact into that of the new key.
func MergesKeys(d *catalog.SourceDefinition) bool {
	if given := d.Options[optionOnKeyChange]; given != "" {
		return given == onKeyMerge
	}
	return d.Target == bind.ContactsTable && OnDelete(d) == OnDeleteDelete
}

// DeleteRecords does what OnDelete says to the contacts or the objects that some keys name, which Spec.KeyRecord has made records of.
// It parks those that lack a key of which the mapping makes the id: of the others it might make somebody else's.
func (w *Writer) DeleteRecords(ctx context.Context, src *catalog.Source, b Block) error {
	m, err := w.newMapping(src, &b)
	if err != nil {
		return err
	}
	rows, err := m.deletionsWithinFilter(ctx, m.wholeRows())
	if err == nil {
		rows, err = m.findContacts(ctx, rows)
	}
	if err != nil {
		return err
	}
	var part change.Part
	if ev, isObject := m.sch.Event(src.Target); isObject {
		part, err = m.deleteObjects(ctx, ev, rows)
		if part != nil {
			m.markObjectDeletion(src, part)
		}
	} else {
		part, err = m.deleteContacts(ctx, rows)
	}
	if err != nil {
		return err
	}
	d := delivery{sch: m.sch, batch: b.As}
	if part != nil {
		d.parts = []change.Part{part}
		m.counts.Deleted += uint64(change.PartRowCount(part))
	}
	for _, r := range m.rejected {
		d.parked = append(d.parked, Parked{Reason: r.reason, Message: string(b.Records[r.record])})
	}
	if err = w.deliver(ctx, src, d); err == nil {
		m.reportCounts()
	}
	return err
}

// deletionsWithinFilter applies WHERE to the deletions whose keys and headers have all that it names. The others pass.
func (m *mapping) deletionsWithinFilter(ctx context.Context, rows []row) (kept []row, _ error) {
	if m.spec.where == nil {
		return rows, nil
	}
	outcomes, err := m.evaluate(ctx, asCondition(m.spec.where), rows)
	if err != nil {
		return nil, err
	}
	// A header that a record lacks is known to be null. A column that its key lacks is not.
	isKnown := !slices.ContainsFunc(keysIn(m.spec.where), func(key string) bool { return !isOfOrigin(key) })
	for i, o := range outcomes {
		if o.text != conditionTrue && o.reason == "" && (isKnown || !o.missingKey) {
			m.counts.Skipped++
		} else {
			kept = append(kept, rows[i])
		}
	}
	return kept, nil
}

// idsInKeys returns for each row what the list assigns to a name, or an empty text unless the row has all that this is made of.
func (m *mapping) idsInKeys(ctx context.Context, name string, rows []row) ([]string, error) {
	stmt := asText(m.spec.assigned(name))
	if name == m.spec.stmt.ContactField() {
		stmt = m.spec.contactCopy()
	}
	outcomes, err := m.evaluate(ctx, stmt, rows)
	ids := make([]string, len(outcomes))
	for i, o := range outcomes {
		if !o.missingKey {
			ids[i] = o.text
		}
	}
	return ids, err
}

// deleteContacts returns the part that deletes or clears contacts, or nil.
func (m *mapping) deleteContacts(ctx context.Context, rows []row) (change.Part, error) {
	ids, err := m.idsInKeys(ctx, m.spec.stmt.ContactField(), rows)
	if err != nil {
		return nil, err
	}
	deletedAt := map[string]int64{}
	for i, id := range ids {
		if id == "" {
			m.reject(rows[i], "a row was deleted, and the mapping finds no contact in its key")
		} else {
			deletedAt[id] = max(deletedAt[id], cmp.Or(rows[i].time, Untimed))
		}
	}
	ids = slices.Sorted(maps.Keys(deletedAt))
	if len(ids) == 0 {
		return nil, nil
	}
	times := make([]int64, len(ids))
	for i, id := range ids {
		times[i] = deletedAt[id]
	}
	if OnDelete(&m.src.SourceDefinition) == OnDeleteClear {
		return m.clearAttributes(ids, times)
	}
	part := deletion(ids...)
	part.Tombstone = m.node.TombstoneOf(m.sch, false)
	if part.Tombstone != change.NoTombstone {
		part.Times = times // the reader may be behind, and the rows that follow are older than this write
	}
	_, err = m.Forget(ctx, m.sch, ids, part.Tombstone)
	return part, err
}

// clearing returns the part that makes null of each attribute which a row with all columns of the table would set. times are those
// of the deletions.
func (m *mapping) clearAttributes(ids []string, times []int64) (change.Part, error) {
	keys := slices.Compact(slices.Sorted(slices.Values(slices.Concat(keysOf(m.spec.stmt), m.block.Columns))))
	columns := make([]bind.Column, len(keys))
	for i, key := range keys {
		columns[i] = bind.Column{Name: key, Text: true, Keyed: true, Empty: true}
	}
	p, err := write.Outline(m.spec.stmt, columns, m.sch, m.bindOptions(m.sch))
	if err != nil {
		return nil, noLongerFits(err.Error())
	}
	var cleared upsertBuilder
	for _, id := range ids {
		cleared.begin(id)
		for _, a := range p.Attrs {
			if a.Attr.ID != 0 { // else the base does not have it yet
				cleared.rows.Put(uint32(a.Attr.ID), a.Attr.Type, change.OpNull, schema.Value{})
			}
		}
	}
	part := &change.Upsert{Existing: true, IDs: cleared.ids, Cols: cleared.rows.Columns()}
	m.attachMessageInfo(m.src, part, change.Messages{Times: times})
	return part, nil
}

// MergeRecords follows a changed primary key: the block has the records of the old key and of the new one. It can be repeated until
// a later record is written. A contact that cannot be merged stays as it is, and the change is parked.
func (w *Writer) MergeRecords(ctx context.Context, src *catalog.Source, b Block) error {
	m, err := w.newMapping(src, &b)
	if err != nil {
		return err
	}
	rows := m.wholeRows()
	old, err := m.deletionsWithinFilter(ctx, rows[:1])
	if err != nil {
		return err
	}
	ids, err := m.idsInKeys(ctx, m.spec.stmt.ContactField(), rows)
	if err != nil {
		return err
	}
	from, into := ids[0], ids[1]
	var reason string
	switch {
	case len(old) == 0:
	case from == "" || into == "":
		reason = "the mapping finds no contact in its old key or in its new one"
	case from != into:
		err = w.cfg.Merge(ctx, m.sch, from, into)
		if err == nil {
			err = w.Merged(ctx, m.sch, from, into)
		}
		reason = dataErrorReason(err)
	}
	if reason != "" {
		message := string(slices.Concat([]byte(`{"old":`), b.Records[0], []byte(`,"new":`), b.Records[1], []byte("}")))
		err = w.park(ctx, src, []Parked{{Contact: from, Reason: "the key of a row has changed, and its contact was not merged: " + reason, Message: message}})
	}
	if err == nil {
		w.Meter(src).Receive(1)
	}
	return err
}
