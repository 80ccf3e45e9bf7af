package source

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/systembase"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Under on_delete = delete, objects mirror the rows of an upstream table. The base identifies an object by its contact and its id, while a
// deletion has only the row's primary key. There are three cases:
//
//   - The key contains the contact and the id. The object is deleted directly.
//   - The id is computed from the whole key. It is then unique in the table, so the object is searched for among all contacts.
//   - The id is computed from a part of the key. Other rows may share it, so it is never searched for, and the deletion is parked.

// ownedObject is the primary key of an object in the base.
type ownedObject struct{ contact, id string }

// objectsInKeys returns the object that each key record identifies. Its contact is empty if it has to be searched for. Its id is empty if
// the key identifies no object.
func (m *mapping) objectsInKeys(ctx context.Context, rows []row) ([]ownedObject, error) {
	contacts, err := m.idsInKeys(ctx, m.spec.stmt.ContactField(), rows)
	if err != nil {
		return nil, err
	}
	ids, err := m.idsInKeys(ctx, schema.ObjectID, rows)
	if err != nil {
		return nil, err
	}
	named := keysIn(m.spec.assigned(schema.ObjectID))
	objects := make([]ownedObject, len(rows))
	for i, r := range rows {
		if contacts[i] != "" || namesWholeKey(named, m.block.Records[r.record]) {
			objects[i] = ownedObject{contacts[i], ids[i]}
		}
	}
	return objects, nil
}

// namesWholeKey says whether the names that an id expression reads cover all columns of a key record.
func namesWholeKey(named []string, record []byte) bool {
	const key = catalog.RecordPrefix + originKey
	if slices.Contains(named, key) {
		return true
	}
	columns := 0
	for column := range children(record, span{0, len(record)}) {
		if column+"." == catalog.RecordPrefix {
			continue
		}
		if !slices.Contains(named, column) && !slices.Contains(named, key+"."+column) {
			return false
		}
		columns++
	}
	return columns > 0
}

// storedObjects finds the objects with the given ids, among all contacts.
func (m *mapping) storedObjects(ctx context.Context, ev *schema.EventType, ids []string) (stored []ownedObject, _ error) {
	for page := range slices.Chunk(ids, idsPerScan) {
		values := make([]schema.Value, len(page))
		for i, id := range page {
			values[i] = textValue(id)
		}
		rows, err := m.queryBase(ctx, m.sch, "SELECT contact, id FROM "+lex.Quote(ev.Name, '"')+" WHERE id IN "+systembase.Placeholders(0, len(page)), values...)
		if err != nil {
			return nil, err
		}
		for _, r := range rows {
			stored = append(stored, ownedObject{r[0].S, r[1].S})
		}
	}
	return stored, nil
}

// deleteObjects returns the part that deletes the objects that some key records identify, or nil.
func (m *mapping) deleteObjects(ctx context.Context, ev *schema.EventType, rows []row) (change.Part, error) {
	named, err := m.objectsInKeys(ctx, rows)
	if err != nil {
		return nil, err
	}
	var known []ownedObject
	var sought []string
	for i, o := range named {
		switch {
		case o.id == "":
			m.reject(rows[i], "a row was deleted, and its key names no object; make the id of all columns of the key, or the id and the contact of some")
		case o.contact == "":
			sought = append(sought, o.id)
		default:
			known = append(known, o)
		}
	}
	found, err := m.storedObjects(ctx, ev, sought)
	if err != nil {
		return nil, err
	}
	return objectDeletion(ev, append(known, found...)), nil
}

// leaveFormerOwners handles upstream rows that move to another contact, which would leave a stale copy with the old one. It returns the
// part that deletes each object of the block from all contacts but its last owner, or nil.
func (m *mapping) leaveFormerOwners(ctx context.Context) (change.Part, error) {
	ev, isObject := m.sch.Event(m.src.Target)
	if m.block.Keys == nil || !isObject {
		return nil, nil
	}
	keys, keyRows := m.forRecords(m.block.Keys)
	named, err := keys.objectsInKeys(ctx, keyRows)
	if err != nil {
		return nil, err
	}
	// Find the last owner of each object in the block. Only objects whose id is their whole key can move.
	var held []ownedObject
	owners := map[string]string{} // by id; empty if its row has no contact any more
	lastRecord := map[string]int{}
	for _, p := range m.parts {
		part := p.Part.(*change.Objects)
		for k, r := range p.rows {
			o := ownedObject{string(part.Contact(k)), string(part.Objects.At(k))}
			if named[r.record] == (ownedObject{id: o.id}) {
				held = append(held, o)
				owners[o.id] = o.contact
				lastRecord[o.id] = r.record
			}
		}
	}
	// A row that has lost its contact wrote no object, and its old owner must lose it too. Without a written row to compare with, the key
	// is trusted to be the id only under Debezium.
	ownerless := slices.Clone(m.unmatched)
	for _, r := range m.rejected {
		if m.spec.hasNullContact(m.block.Records[r.record]) {
			ownerless = append(ownerless, r.row)
		}
	}
	for _, r := range ownerless {
		o := named[r.record]
		isSought := o.id != "" && o.contact == "" && m.src.Options[OptionEnvelope] != ""
		if isSought && r.record >= lastRecord[o.id] {
			owners[o.id] = ""
		}
	}
	// Delete every other copy: those that are stored, and those that earlier records of this block are about to write.
	stored, err := m.storedObjects(ctx, ev, slices.Collect(maps.Keys(owners)))
	if err != nil {
		return nil, err
	}
	former := slices.DeleteFunc(append(held, stored...), func(o ownedObject) bool { return owners[o.id] == o.contact })
	return objectDeletion(ev, former), nil
}

// hasNullContact says whether all keys from which the contact is computed are present and null. A missing key may be a mistake in the
// mapping, and must not delete anything.
func (s *Spec) hasNullContact(record []byte) bool {
	keys := keysIn(s.contact())
	return len(keys) > 0 && !slices.ContainsFunc(keys, func(key string) bool {
		at, found := memberAt(record, key)
		return !found || string(at.of(record)) != "null"
	})
}

func objectDeletion(ev *schema.EventType, objects []ownedObject) change.Part {
	if len(objects) == 0 {
		return nil
	}
	slices.SortFunc(objects, func(a, b ownedObject) int {
		return cmp.Or(strings.Compare(a.contact, b.contact), strings.Compare(a.id, b.id))
	})
	part := &change.Objects{Event: ev.ID, Delete: true}
	for _, o := range slices.Compact(objects) {
		part.IDs.AppendString(o.contact)
		part.Objects.AppendString(o.id)
	}
	return part
}
