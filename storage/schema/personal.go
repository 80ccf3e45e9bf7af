package schema

import (
	"slices"
	"strings"
)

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

// TakeName makes an attribute PERSONAL that has just got the name of one, present or former, in whatever letters. Loads take Phone for phone.
func (s *Schema) TakeName(a *Attribute) {
	folded := foldedName(a.Name)
	isAlike := func(name string) bool { return foldedName(name) == folded }
	if slices.ContainsFunc(s.PersonalNames, isAlike) || slices.ContainsFunc(s.Attrs, func(other Attribute) bool { return other.Personal && isAlike(other.Name) }) {
		a.SetPersonal()
	}
}

// TracksPersonalValues says whether the schema has PersonalNames, or an attribute that is Published.
func (s *Schema) TracksPersonalValues() bool {
	return len(s.PersonalNames) > 0 || slices.ContainsFunc(s.Attrs, func(a Attribute) bool { return a.Published })
}

var separators = strings.NewReplacer(" ", "", "-", "", "_", "")

func foldedName(name string) string { return separators.Replace(strings.ToLower(name)) }
