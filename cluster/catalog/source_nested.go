package catalog

import (
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// OpNoteNested adds to what a source knows of nested traits.
const OpNoteNested Op = "note_nested"

// MaxNestedTraits is how many of them one source remembers.
const MaxNestedTraits = 5000

// NestedTrait says that an attribute has got values from within an object of traits, as address_city from address. A null in
// the place of the object clears the attribute. Its name alone cannot tell: email_opt_in is not within email.
type NestedTrait struct {
	Attribute string `json:"attribute"`
	Object    string `json:"object"` // named as an attribute would be
}

// The traits of a group message are stored as if they were nested in GroupObject. The attribute GroupID says which group they describe.
const (
	GroupObject = "group"
	GroupID     = "group_id"
)

// noteNested adds those of some traits that the source lacks, as far as it has room.
func (s *Source) noteNested(traits []NestedTrait) {
	s.Nested = slices.Clone(s.Nested)
	for _, t := range traits {
		if len(s.Nested) < MaxNestedTraits && !slices.Contains(s.Nested, t) {
			s.Nested = append(s.Nested, t)
		}
	}
}

// keepNested has the sources of a base forget the attributes that a new schema lacks.
func (c *Catalog) keepNested(next *schema.Schema) {
	lost := func(t NestedTrait) bool { return !SchemaName{Field: t.Attribute}.In(next) }
	all := c.st.Sources[next.Base]
	for i, s := range all {
		if slices.ContainsFunc(s.Nested, lost) {
			kept := *s
			kept.Nested = slices.DeleteFunc(slices.Clone(s.Nested), lost)
			all[i] = &kept
		}
	}
}
