package merge

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// At a login, the visitor's group and its traits are merged as a whole: they are written to the user as the group messages that would have
// left them. So the user keeps their own traits if both are in one group, and nothing of the older group remains otherwise.

// joinGroup takes the source's group and its traits out of some assignments, and returns the parts that write them.
func (m *merger) joinGroup(source *eval.Contact, all []assignment) (parts []change.Part, others []assignment) {
	key, exists := m.sch.Attr(catalog.GroupID)
	joined, isDated := source.Written[key.ID]
	at := slices.IndexFunc(all, func(a assignment) bool { return a.attr == key.ID && a.op == change.OpSet })
	if !m.newestWins || !exists || !isDated || at < 0 || m.store.Catalog().ClusterVersion() < catalog.VersionOfSafeDefaults {
		return nil, all
	}
	group := all[at]
	traits := m.groupTraits()
	byTime := map[int64][]assignment{}
	for _, a := range all {
		_, isTrait := traits[a.attr]
		written, isDated := source.Written[a.attr]
		switch {
		case a.attr == key.ID, isTrait && source.Groups[a.attr].IsCleared:
		case isTrait && isDated && written <= joined && (a.op == change.OpSet || a.op == change.OpNull):
			byTime[written] = append(byTime[written], a)
		default:
			others = append(others, a)
		}
	}
	// A shard clears only the traits that have a column in the part.
	var skipped []assignment
	for _, id := range slices.Sorted(maps.Keys(traits)) {
		skipped = append(skipped, assignment{attr: id, typ: traits[id], op: change.OpSkip})
	}
	parts = append(parts, m.groupMessage(joined, group, skipped))
	if former := source.Groups[key.ID].Former; former != 0 { // which group that was is not known any more
		parts = append(parts, m.groupMessage(former, assignment{attr: key.ID, typ: key.Type, op: change.OpNull}, skipped))
	}
	for _, written := range slices.Sorted(maps.Keys(byTime)) {
		for _, trait := range byTime[written] { // together, long texts may not fit into a row
			parts = append(parts, m.groupMessage(written, group, []assignment{trait}))
		}
	}
	return parts, others
}

// groupTraits returns the types of the attributes that the sources of the base have taken from group messages.
func (m *merger) groupTraits() map[schema.AttrID]schema.Type {
	traits := map[schema.AttrID]schema.Type{}
	for _, src := range m.store.Catalog().Sources(m.sch.Base) {
		for _, t := range src.Nested {
			if a, exists := m.sch.Attr(t.Attribute); exists && t.Object == catalog.GroupObject && t.Attribute != catalog.GroupID {
				traits[a.ID] = a.Type
			}
		}
	}
	return traits
}

// groupMessage returns the part in which the target joins a group. It loses against a message of the target with the same time.
func (m *merger) groupMessage(time int64, group assignment, traits []assignment) *change.Upsert {
	groups := &change.Groups{Key: uint32(group.attr), Joins: []int64{change.JoinsWithBounds}}
	var row change.Rows
	row.Begin()
	row.Put(uint32(group.attr), group.typ, group.op, group.value)
	for _, a := range traits {
		row.Put(uint32(a.attr), a.typ, a.op, a.value)
		groups.Traits = append(groups.Traits, uint32(a.attr))
	}
	return &change.Upsert{IDs: oneID(m.target), Cols: row.Columns(), Messages: change.Messages{Times: []int64{time - 1}, Groups: groups}}
}
