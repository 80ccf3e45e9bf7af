package schema

import "slices"

// A channel follows a rename, but the programs that write do not. In an open base their next opt-out would create the old name again,
// which no channel reads. So a schema remembers the former names of its data, and no write creates one while a channel needs that data.

// ContactsOwner is the DataName.Owner of an attribute.
const ContactsOwner = "contacts"

// maxFormerNames bounds Schema.FormerNames. Beyond it the oldest that no channel needs are forgotten.
const maxFormerNames = MaxAttributes

// DataName is a name under which programs write.
type DataName struct {
	// Owner is the table that has a column of that Name. It is empty if Name is itself an event type, an object type or a look-up.
	Owner string `json:",omitempty"`
	Name  string
}

// FormerName is a name that some data had, and the one that it has Now. Owner follows the renames of its table.
type FormerName struct {
	DataName
	Now string
}

// Present returns the name that the data has now.
func (f FormerName) Present() DataName { return DataName{f.Owner, f.Now} }

// NoteRename records a rename in a schema that is being edited.
func (s *Schema) NoteRename(from DataName, to string) {
	var names []FormerName
	for _, f := range s.FormerNames {
		if f.DataName == from || f.DataName == (DataName{from.Owner, to}) {
			continue
		}
		if f.Present() == from {
			f.Now = to
		}
		if from.Owner == "" && f.Owner == from.Name {
			f.Owner = to
		}
		names = append(names, f)
	}
	if len(names) >= maxFormerNames {
		oldest := max(0, slices.IndexFunc(names, func(f FormerName) bool { return !s.GuardsMail(f.Present()) }))
		names = slices.Delete(names, oldest, oldest+1)
	}
	s.FormerNames = append(names, FormerName{from, to})
}

// Renamed returns the present name of data that GuardsMail, and once had a name, in whatever letters. Loads take Email for email.
func (s *Schema) Renamed(name DataName) (now DataName, _ bool) {
	for _, f := range s.FormerNames {
		if f.Owner == name.Owner && foldedName(f.Name) == foldedName(name.Name) && s.GuardsMail(f.Present()) {
			return f.Present(), true
		}
	}
	return now, false
}

// GuardsMail says whether a channel or the role unsubscribed reads some data.
func (s *Schema) GuardsMail(name DataName) bool {
	return s.ChannelReading(name) != nil || s.RoleReads(name)
}

// ChannelReading returns a channel whose address or consent reads some data, or nil. Of a look-up, all columns count.
func (s *Schema) ChannelReading(name DataName) *Segment {
	for i := range s.Channels {
		if slices.ContainsFunc(s.ReadBy(s.Channels[i:i+1]), func(d *Segment) bool { return !d.Static() && s.reads(d, name) }) {
			return &s.Channels[i]
		}
	}
	return nil
}

// RoleReads says whether a name is that of an event type with the role unsubscribed, or of its role_by.
func (s *Schema) RoleReads(name DataName) bool {
	ev, exists := s.Event(name.table())
	return exists && (name.Owner == "" || name.Name == ev.Meaning.RoleBy) &&
		slices.ContainsFunc(ev.Meaning.ByRole(), func(r RoleValues) bool { return r.Role == RoleUnsubscribed })
}

func (n DataName) table() string {
	if n.Owner == "" {
		return n.Name
	}
	return n.Owner
}

func (s *Schema) reads(d *Segment, name DataName) bool {
	if name.Owner == ContactsOwner {
		attr, exists := s.Attr(name.Name)
		return exists && slices.Contains(d.Attrs, attr.ID)
	}
	if ev, exists := s.Event(name.table()); exists {
		prop, hasProp := ev.Prop(name.Name)
		return slices.Contains(d.Events, ev.ID) && (name.Owner == "" || hasProp && slices.Contains(d.Props, prop.ID))
	}
	lookup, exists := s.Table(name.table(), false)
	return exists && slices.Contains(d.Tables, lookup.ID) && s.HasData(name)
}

// HasData says whether a name is in use.
func (s *Schema) HasData(name DataName) bool {
	if name.Owner == ContactsOwner {
		return s.Readable(name.Name)
	}
	if ev, exists := s.Event(name.table()); exists {
		_, hasProp := ev.Prop(name.Name)
		return name.Owner == "" || hasProp
	}
	lookup, exists := s.Table(name.table(), false)
	return exists && (name.Owner == "" || slices.ContainsFunc(lookup.Columns, func(c Column) bool { return c.Name == name.Name }))
}
