package schema

import "slices"

// MaxPersonalNames bounds Schema.PersonalNames. Beyond it the oldest are forgotten.
const MaxPersonalNames = MaxAttributes

// SetPersonal marks an attribute as PERSONAL.
func (a *Attribute) SetPersonal() {
	a.Personal = true
	a.Published = false
	a.Inferred = false // or any write could change its type
}

// ReleaseName notes, in a schema that is being edited, that an attribute gives up its name.
func (s *Schema) ReleaseName(a Attribute) {
	names := slices.DeleteFunc(slices.Clone(s.PersonalNames), func(name string) bool { return name == a.Name })
	if a.Personal {
		names = append(names, a.Name)
	}
	s.PersonalNames = append([]string(nil), names[max(0, len(names)-MaxPersonalNames):]...)
}

// TakeName gives an attribute that has just got its name what it inherits from the previous holder.
func (s *Schema) TakeName(a *Attribute) {
	if slices.Contains(s.PersonalNames, a.Name) {
		a.SetPersonal()
	}
}

// TracksPersonalValues says whether the schema has PersonalNames, or an attribute that is Published.
func (s *Schema) TracksPersonalValues() bool {
	return len(s.PersonalNames) > 0 || slices.ContainsFunc(s.Attrs, func(a Attribute) bool { return a.Published })
}
