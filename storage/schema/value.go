package schema

import (
	"iter"
	"slices"
)

// A named value is an attribute that is computed: CREATE ATTRIBUTE name AS expression. It is stored as a plain segment is, as a text and
// the ids of what that names, and it takes its id from the segments' sequence. So segments and named values, together the definitions,
// form one graph by Segment.Uses. Its name is among those of the attributes. Shards know nothing of it.

// MaxValues bounds the named values of a base.
const MaxValues = 1_000

// Value returns the named value with that name. The pointer is into the schema and is read only.
func (s *Schema) Value(name string) (*Segment, bool) {
	for i := range s.Values {
		if s.Values[i].Name == name {
			return &s.Values[i], true
		}
	}
	return nil, false
}

// Readable says whether contacts have an attribute or a named value of that name.
func (s *Schema) Readable(name string) bool {
	_, stored := s.Attr(name)
	_, computed := s.Value(name)
	return stored || computed
}

// Definitions yields the segments, the named values and the channels, each in creation order. The pointers are into the schema.
func (s *Schema) Definitions() iter.Seq[*Segment] {
	return func(yield func(*Segment) bool) {
		for _, list := range [...][]Segment{s.Segments, s.Values, s.Channels} {
			for i := range list {
				if !yield(&list[i]) {
					return
				}
			}
		}
	}
}

// Definition returns the segment or the named value with that id. The pointer is into the schema.
func (s *Schema) Definition(id SegmentID) (*Segment, bool) {
	for d := range s.Definitions() {
		if d.ID == id {
			return d, true
		}
	}
	return nil, false
}

// PutDefinition stores a segment or a named value in a schema that is being edited, in the place of the one with its id if there is one.
func (s *Schema) PutDefinition(d *Segment) {
	if old, ok := s.Definition(d.ID); ok {
		*old = *d
		return
	}
	s.AppendDefinition(d)
	s.NextSegment = d.ID + 1
}

// AppendDefinition adds a definition to the list of its kind.
func (s *Schema) AppendDefinition(d *Segment) {
	switch {
	case d.Value:
		s.Values = append(s.Values, *d)
	case d.IsChannel():
		s.Channels = append(s.Channels, *d)
	default:
		s.Segments = append(s.Segments, *d)
	}
}

// DropDefinition takes a segment or a named value out of a schema that is being edited.
func (s *Schema) DropDefinition(id SegmentID) {
	dropped := func(d Segment) bool { return d.ID == id }
	s.Segments = slices.DeleteFunc(s.Segments, dropped)
	s.Values = slices.DeleteFunc(s.Values, dropped)
	s.Channels = slices.DeleteFunc(s.Channels, dropped)
}

// PersonalDefinitions returns the segments and named values that read a PERSONAL attribute, be it through others.
func (s *Schema) PersonalDefinitions() map[SegmentID]bool {
	attrs := map[AttrID]bool{}
	for _, a := range s.Attrs {
		if a.Personal {
			attrs[a.ID] = true
		}
	}
	found := map[SegmentID]bool{}
	personalAttr := func(id AttrID) bool { return attrs[id] }
	props := s.PersonalProperties()
	personalProp := func(id PropID) bool { return slices.Contains(props, id) }
	personalDefinition := func(id SegmentID) bool { return found[id] }
	// One pass is not enough, since a definition that was replaced may use later ones.
	for grown := len(attrs) > 0; grown; {
		grown = false
		for d := range s.Definitions() {
			if !found[d.ID] && (d.Personal || slices.ContainsFunc(d.Attrs, personalAttr) || slices.ContainsFunc(d.Props, personalProp) || slices.ContainsFunc(d.Uses, personalDefinition)) {
				found[d.ID] = true
				grown = true
			}
		}
	}
	return found
}
