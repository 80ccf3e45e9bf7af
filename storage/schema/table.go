package schema

import "slices"

// TableID is the id of a look-up or a list within its base; 0 is none.
type TableID uint32

// Table is a look-up, whose rows a key names, or a list, which has keys only. The catalog holds the rows, each
// node has all of them.
type Table struct {
	ID   TableID
	Name string
	// Key is the name of the events' property that points to a look-up's rows; empty for a list.
	Key     string   `json:",omitempty"`
	Columns []Column `json:",omitempty"`
	// Building marks a list that is being filled and takes the place of the one called Name once it is complete.
	Building bool  `json:",omitempty"`
	Created  int64 // ms
	// Refusals marks the table of the channel called Name (channel.go).
	Refusals bool `json:",omitempty"`
	// KeyKind is the type that statements see of a look-up's key: KindInt or KindText. The rows hold every key as a text.
	// It is KindNull until a property has the key's name, and in data formats before 16.
	KeyKind Kind `json:",omitempty"`
	// ExactKeys says that the key was declared a TEXT, so that loads never read it as a number.
	ExactKeys bool `json:",omitempty"`
	// Inferred stands for Column.Inferred in all columns.
	Inferred bool `json:",omitempty"`
}

// Column is a column of a look-up.
type Column struct {
	Name string
	Type Type
	Form Form `json:",omitzero"`
	// Inferred lets writes widen the type. It needs version 15 of the cluster. Table.IsInferred reads it.
	Inferred bool `json:",omitempty"`
}

// IsInferred says whether writes may widen the type of one of the columns.
func (t *Table) IsInferred(column int) bool { return t.Inferred || t.Columns[column].Inferred }

// HasInferred says whether IsInferred holds for some column.
func (t *Table) HasInferred() bool { return t.Inferred || t.MarksColumns() }

// MarksColumns says whether a column has an Inferred of its own.
func (t *Table) MarksColumns() bool {
	return slices.ContainsFunc(t.Columns, func(c Column) bool { return c.Inferred })
}

// SetInferred changes whether a column is inferred, in a copy of the columns.
func (t *Table) SetInferred(column int, inferred bool) {
	if t.IsInferred(column) == inferred {
		return
	}
	t.Columns = slices.Clone(t.Columns)
	for i := range t.Columns {
		t.Columns[i].Inferred = t.IsInferred(i) && t.Columns[i].Type.Kind != KindKey // a KEY cannot widen
	}
	t.Inferred = false
	t.Columns[column].Inferred = inferred
}

// Widened returns the column after its type has widened by itself.
func (c Column) Widened(to Type) Column {
	form := c.Form.after(&Conversion{Type: to, Spells: true}, c.Type)
	form.Words = c.Form.Words // the stored values are converted by them
	return Column{Name: c.Name, Type: to, Form: form, Inferred: c.Inferred}
}

// List says whether the table is a list.
func (t *Table) List() bool { return t.Key == "" }

// Nameable says whether statements can name the table.
func (t *Table) Nameable() bool { return !t.Building && !t.Refusals }

// Table returns the look-up or the list with that name, not one that is still being built. The two have name
// spaces of their own. The pointer is into the schema and is read only.
func (s *Schema) Table(name string, list bool) (*Table, bool) {
	for i := range s.Tables {
		if t := &s.Tables[i]; t.Name == name && t.List() == list && t.Nameable() {
			return t, true
		}
	}
	return nil, false
}

// KeyKindFor returns the type that a new look-up's key takes from the properties of its name: KindInt if all of them are INT,
// KindNull if there is none, and otherwise KindText.
func (s *Schema) KeyKindFor(property string) Kind {
	kind := KindNull
	for i := range s.Events {
		p, ok := s.Events[i].Prop(property)
		if !ok {
			continue
		}
		if p.Type.Kind != KindInt {
			return KindText
		}
		kind = KindInt
	}
	return kind
}
