package load

import (
	"slices"

	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/schema"
)

// eventIdentifiers returns the properties of the target that are declared to tell its events apart.
func (l *loader) eventIdentifiers(sch *schema.Schema) (names []string) {
	event, exists := sch.Event(l.Stmt.Target.Name)
	if !exists || event.Object {
		return nil
	}
	for _, prop := range event.Props {
		if prop.ID == event.IDProp || l.replace.IsKey(prop.Name) || slices.Contains(event.Copy.Sources, prop.Name) {
			names = append(names, prop.Name)
		}
	}
	return names
}

// fieldsOfChannels returns the fields of a target on which the address or the consent of a channel depends.
func fieldsOfChannels(sch *schema.Schema, target string) (names []string) {
	event, isEvent := sch.Event(target)
	lookup, isLookup := sch.Table(target, false)
	for _, definition := range channelsAndTheirDefinitions(sch) {
		switch {
		case target == bind.ContactsTable:
			names = append(names, definition.Address)
			for _, id := range definition.Attrs {
				attr, _ := sch.AttrByID(id)
				names = append(names, attr.Name)
			}
		case isEvent:
			for _, prop := range event.Props {
				if slices.Contains(definition.Props, prop.ID) {
					names = append(names, prop.Name)
				}
			}
		case isLookup && slices.Contains(definition.Tables, lookup.ID):
			for _, column := range lookup.Columns {
				names = append(names, column.Name)
			}
		}
	}
	return names
}

// channelsAndTheirDefinitions returns the channels, and the segments and named values that they use, directly or not.
func channelsAndTheirDefinitions(sch *schema.Schema) (found []*schema.Segment) {
	for i := range sch.Channels {
		found = append(found, &sch.Channels[i])
	}
	seen := map[schema.SegmentID]bool{}
	for i := 0; i < len(found); i++ { // found grows
		for _, id := range found[i].Uses {
			if used, exists := sch.Definition(id); exists && !seen[id] {
				seen[id] = true
				found = append(found, used)
			}
		}
	}
	return found
}
