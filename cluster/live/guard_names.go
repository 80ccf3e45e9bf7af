package live

import (
	"cmp"

	"github.com/musterdb/muster/storage/schema"
)

// renameInGuards keeps the rules in the ledger valid through the renames that an update brings. A sender brings the new names too, but
// only later, and not at all while its trigger is paused. A cap would count nothing meanwhile, and mails would not be recorded.
func (s *Shard) renameInGuards(to *Definitions, sch *schema.Schema) {
	before, after := s.Definitions().names(), to.names()
	if before == nil || after == nil || to.Derivation() < DerivationOfSafeDefaults || s.guards.Empty() {
		return
	}
	attributes, events := map[string]string{}, map[string]string{}
	for _, old := range before.Attrs {
		// A shard may miss several versions, among them a change of type.
		id := uint32(old.ID)
		for _, c := range sch.Conversions {
			if c.Event == 0 && c.From == id && !c.Pending {
				id = c.To
			}
		}
		if now, stays := after.AttrByID(schema.AttrID(id)); stays && now.Name != old.Name {
			attributes[old.Name] = now.Name
		}
	}
	for k, old := range s.Definitions().items {
		if now := to.items[k]; k.kind == segmentKind && now != nil && old.segment.Value && now.segment.Name != old.segment.Name {
			attributes[old.segment.Name] = now.segment.Name
		}
	}
	for i := range before.Events {
		if now, stays := after.EventByID(before.Events[i].ID); stays && now.Name != before.Events[i].Name {
			events[before.Events[i].Name] = now.Name
		}
	}
	if len(attributes)+len(events) > 0 {
		s.guards.Rename(func(name string) string { return cmp.Or(attributes[name], name) }, func(name string) string { return cmp.Or(events[name], name) })
	}
}
