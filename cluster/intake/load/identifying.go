package load

import (
	"slices"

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
