package source

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Change data capture. A Kafka topic may mirror an upstream table, and then also reports deleted rows and changed primary keys. This file
// applies those to contacts and objects. What it cannot apply safely it parks, as a dead letter.

// The values of the option on_delete, which says what a deleted upstream row or a Kafka tombstone does.
const (
	OnDeleteDelete = "delete" // deletes the contact or the object
	OnDeleteClear  = "clear"  // sets the attributes that the source writes to null
	OnDeleteIgnore = "ignore"
	OnDeletePark   = "park"
)

// The values of the option on_key_change, which says what a changed primary key does.
const (
	onKeyMerge  = "merge"
	onKeyDelete = "delete" // it is a deletion and an insertion
)

// OnDelete returns the option on_delete of a Kafka source, or its default.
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

// DeleteRecords deletes or clears the contacts or objects of deleted upstream rows. Each record of the block is the key of such a row
// (Spec.KeyRecord). A key that lacks a column from which the mapping computes the id is parked: an id computed from the remaining columns
// might be somebody else's.
func (w *Writer) DeleteRecords(ctx context.Context, src *catalog.Source, b Block) error {
	m, err := w.newMapping(src, &b)
	if err != nil {
		return err
	}
	rows, err := m.deletionsWithinFilter(ctx, m.wholeRows())
	if err == nil {
		rows, err = m.findContacts(ctx, rows)
	}
	if err == nil {
		err = m.deleteWaiting(ctx)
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
	err = w.deliver(ctx, src, d)
	if err != nil {
		return err
	}
	m.reportCounts()
	return nil
}

// deleteWaiting handles the deletions that have found no contact. They wait for nothing, and end the wait of their rows' earlier records.
func (m *mapping) deleteWaiting(ctx context.Context) error {
	unmatched := slices.DeleteFunc(slices.Clone(m.rejected), func(r rejection) bool { return r.awaited == "" })
	m.rejected = slices.DeleteFunc(m.rejected, func(r rejection) bool { return r.awaited != "" })
	if m.src.Target != bind.ContactsTable { // the value may have other objects
		return nil
	}
	return m.dropWaitingFor(ctx, unmatched)
}

// deletionsWithinFilter drops the deletions that WHERE certainly excludes. A deletion has only its key and its headers, so if WHERE reads
// other columns it cannot be decided, and the deletion is kept.
func (m *mapping) deletionsWithinFilter(ctx context.Context, rows []row) (kept []row, _ error) {
	if m.spec.where == nil {
		return rows, nil
	}
	outcomes, err := m.evaluate(ctx, asCondition(m.spec.where), rows)
	if err != nil {
		return nil, err
	}
	// A missing header is known to be null. A column that is missing from the key may have had any value.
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

// idsInKeys evaluates the mapping's expression for one name on each row. The result is "" if the row lacks a key that the expression reads.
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

// deleteContacts returns the part that deletes or clears contacts, or nil. Before a deletion it removes their aliases and parked messages.
func (m *mapping) deleteContacts(ctx context.Context, rows []row) (change.Part, error) {
	ids, err := m.idsInKeys(ctx, m.spec.stmt.ContactField(), rows)
	if err != nil {
		return nil, err
	}
	deletions := map[string]row{} // by contact: the latest time, and the last position
	for i, id := range ids {
		if id == "" {
			m.reject(rows[i], "a row was deleted, and the mapping finds no contact in its key")
		} else {
			deletions[id] = row{time: max(deletions[id].time, cmp.Or(rows[i].time, Untimed)), position: rows[i].position}
		}
	}
	ids = slices.Sorted(maps.Keys(deletions))
	if len(ids) == 0 {
		return nil, nil
	}
	times := make([]int64, len(ids))
	last := make([]row, len(ids))
	for i, id := range ids {
		last[i] = deletions[id]
		times[i] = last[i].time
	}
	if OnDelete(&m.src.SourceDefinition) == OnDeleteClear {
		return m.clearAttributes(ids, change.Messages{Times: times, Positions: positionsOf(last)})
	}
	part := deletion(ids...)
	part.Tombstone = m.node.TombstoneOf(m.sch, false)
	// The tombstone gets the time of the upstream deletion, not that of this write. If the consumer lags, a row that was inserted again
	// after the deletion is older than this write, and would be dropped.
	if part.Tombstone != change.NoTombstone {
		part.Times = times
		part.Positions = positionsOf(last)
	}
	// The aliases go before the caller writes the part. Otherwise a pending merge could create the contact again.
	_, err = m.Forget(ctx, m.sch, ids, part.Tombstone)
	return part, err
}

// clearAttributes returns the part that sets every attribute to null which the source writes.
func (m *mapping) clearAttributes(ids []string, deletions change.Messages) (change.Part, error) {
	// Plan the mapping for a row with all columns of the upstream table, to learn which attributes it sets.
	keys := slices.Compact(slices.Sorted(slices.Values(slices.Concat(keysOf(m.spec.stmt), m.block.Columns))))
	columns := make([]names.Column, len(keys))
	for i, key := range keys {
		columns[i] = names.Column{Name: key, Text: true, Keyed: true, Empty: true}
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
	// Update only: clearing must not create a contact.
	part := &change.Upsert{Existing: true, IDs: cleared.ids, Cols: cleared.rows.Columns()}
	attachMessageInfo(m.src, part, deletions)
	return part, nil
}

// MergeRecords applies a change of a primary key by merging the old key's contact into the new key's. The block has two records: the old
// key and the new one. It may be retried until a later record is written. If the contact cannot be merged, it stays as it is, and the
// change is parked.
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
	case len(old) == 0: // WHERE excludes the row
	case from == "" || into == "":
		reason = "the mapping finds no contact in its old key or in its new one"
	case from != into:
		err = w.cfg.Merge(ctx, m.sch, from, into)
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
