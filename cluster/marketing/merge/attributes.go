package merge

import (
	"cmp"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// assignment is what a merge does to one attribute of the target.
type assignment struct {
	attr  schema.AttrID
	typ   schema.Type
	op    change.Op
	value schema.Value
}

// lastWrite is when a value was written, in ms, and the position of its message, or 0.
type lastWrite struct{ time, position int64 }

func (w lastWrite) compare(other lastWrite) int {
	return cmp.Or(cmp.Compare(w.time, other.time), cmp.Compare(w.position, other.position))
}

// attributes returns the changes that give the target the source's attributes and static segments, and create it if need be.
func (m *merger) attributes(source, target *eval.Contact, outdated map[slot]bool) []change.Part {
	// Values keep the times at which they were written, so a late message is decided as if there had been one contact all along. A part
	// has one time and one position, so the values are grouped by them.
	var untimed []assignment
	byWrite := map[lastWrite][]assignment{}
	ofGroup, others := m.joinGroup(source, replaceOutdated(m.assignments(source, target), target, outdated))
	for _, a := range others {
		if time, noted := source.Written[a.attr]; noted && a.attr != schema.AttrCreatedAt {
			// Of two messages with the same time, the visitor's came before the login, and so must lose.
			if m.newestWins {
				time--
			}
			written := lastWrite{time, source.Positions[a.attr]}
			byWrite[written] = append(byWrite[written], a)
		} else {
			untimed = append(untimed, a)
		}
	}
	// The first part is written even if it has no value, since it creates the target.
	parts := append([]change.Part{m.upsert(untimed)}, ofGroup...)
	for _, written := range slices.SortedFunc(maps.Keys(byWrite), lastWrite.compare) {
		part := m.upsert(byWrite[written])
		part.Messages.Times = slices.Repeat([]int64{written.time}, part.IDs.Len())
		if written.position != 0 {
			part.Messages.Positions = slices.Repeat([]int64{written.position}, part.IDs.Len())
		}
		parts = append(parts, part)
	}
	if m.newestWins && len(source.Nulls) > 0 {
		part := &change.Upsert{}
		for _, null := range source.Nulls {
			part.IDs.AppendString(m.target)
			part.Messages.Times = append(part.Messages.Times, null.Time)
			part.Messages.Nulls.Append(change.AppendNullKey(nil, null.Key))
		}
		parts = append(parts, part)
	}
	// Retries of the source's messages will go to the target, so it needs their ids to drop them.
	if len(source.MessageIDs) > 0 {
		part := &change.Upsert{Messages: change.Messages{IDs: source.MessageIDs}}
		for range source.MessageIDs {
			part.IDs.AppendString(m.target)
		}
		parts = append(parts, part)
	}
	if former := m.addressesOf(source); former != nil {
		parts = append(parts, &change.Upsert{IDs: oneID(m.target), Messages: change.Messages{FormerAddresses: former}})
	}
	return parts
}

// addressesOf returns the addresses by which the target is found from now on, beside its own. Anybody can give any address to a visitor.
func (m *merger) addressesOf(source *eval.Contact) []change.FormerAddress {
	if catalog.IsVisitor(m.source) || m.store.Catalog().ClusterVersion() < catalog.VersionOfSafeDefaults {
		return nil
	}
	all := slices.Clone(source.FormerAddresses)
	for _, a := range source.Attrs {
		if attr, _ := m.sch.AttrByID(a.ID); a.ID != schema.AttrIDOf && storage.IsRememberedAddress([]byte(a.Value.S), attr.Personal) {
			all = append(all, change.FormerAddress{Attr: a.ID, Address: a.Value.S, Until: change.Forever, MergedID: m.source})
		}
	}
	suppressions := m.store.Catalog().Suppressions(m.sch.Base)
	all = slices.DeleteFunc(all, func(a change.FormerAddress) bool {
		attr, _ := m.sch.AttrByID(a.Attr)
		return suppressions.Has(attr.Name, []byte(a.Address))
	})
	if len(all) == 0 {
		return nil
	}
	return all
}

// assignments fill what is null in the target, unite sets, and keep the earlier created_at. Where the newest value wins, those
// with a time are set or cleared instead, and the target's shard drops the ones that are older than its own.
func (m *merger) assignments(source, target *eval.Contact) (all []assignment) {
	hasValue := map[schema.AttrID]bool{}
	suppressions := m.store.Catalog().Suppressions(m.sch.Base)
	for _, a := range slices.Concat(source.Attrs, source.Lists) {
		hasValue[a.ID] = true
		_, timed := source.Written[a.ID]
		attr, _ := m.sch.AttrByID(a.ID)
		// A suppressed value must not reach another contact.
		isSuppressed := func(text string) bool { return suppressions.Has(attr.Name, []byte(text)) }
		a.Value.Set = slices.DeleteFunc(slices.Clone(a.Value.Set), isSuppressed)
		op := change.OpFill
		switch {
		case a.ID == schema.AttrIDOf:
			continue
		case suppressions.Covers(attr.Name) && slices.ContainsFunc(node.TextsOf(a.Value), isSuppressed):
			continue
		case a.ID == schema.AttrCreatedAt:
			op = change.OpSet
			if i := slices.IndexFunc(target.Attrs, func(t eval.ContactAttr) bool { return t.ID == a.ID }); i >= 0 {
				a.Value.I = min(a.Value.I, target.Attrs[i].Value.I)
			}
		case m.newestWins && timed:
			op = change.OpSet
		case a.Value.Kind == schema.KindSet:
			op = change.OpAdd
		}
		all = append(all, assignment{a.ID, a.Value.Type(), op, a.Value})
	}
	// A value that the visitor has cleared is a write too, and may be newer than the target's.
	for _, a := range m.sch.Attrs {
		if _, timed := source.Written[a.ID]; m.newestWins && timed && !hasValue[a.ID] {
			all = append(all, assignment{attr: a.ID, typ: a.Type, op: change.OpNull})
		}
	}
	return all
}

func (m *merger) upsert(assignments []assignment) *change.Upsert {
	var rows change.Rows
	part := &change.Upsert{}
	for _, a := range assignments {
		// Long texts may not fit into one row together, so each begins a new row.
		if rows.Len() == 0 || len(a.value.S) > roundBytes/16 {
			rows.Begin()
			part.IDs.AppendString(m.target)
		}
		rows.Put(uint32(a.attr), a.typ, a.op, a.value)
	}
	part.Cols = rows.Columns()
	return part
}
