package changes

import (
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// Table is the contacts, or a type of events or objects, with the columns that a watch sends.
type Table struct {
	ID      schema.EventID // or schema.ContactsTable
	Columns []Column
}

// Column is an attribute or a property.
type Column struct {
	ID   uint32
	Name string
	Type schema.Type
}

// Hidden says whether a column of a table is kept from the caller.
type Hidden func(table schema.EventID, column uint32) bool

// TableOf returns a table as a schema has it, and false if it was dropped. The id of a contact and the time and id of an event are
// always sent, and are not among the columns.
func TableOf(sch *schema.Schema, id schema.EventID, hidden Hidden) (Table, bool) {
	t := Table{ID: id}
	if id == schema.ContactsTable {
		for _, a := range append(schema.SystemAttributes()[1:], sch.Attrs...) {
			t.Columns = append(t.Columns, Column{uint32(a.ID), a.Name, a.Type})
		}
	} else if ev, exists := sch.EventByID(id); exists {
		for _, p := range ev.Props {
			t.Columns = append(t.Columns, Column{uint32(p.ID), p.Name, p.Type})
		}
	} else {
		return t, false
	}
	t.Columns = slices.DeleteFunc(t.Columns, func(c Column) bool { return hidden(id, c.ID) })
	return t, true
}

// Shape sums up all that decides on the rows of some tables beside the writes to them. A copy of the rows can be kept up only as long as
// its shape Holds. New columns have no values in older rows, so they do not matter.
type Shape struct {
	NextAttr, NextProp uint32 // columns from these ids on are newer than the shape
	Hash               uint32
}

// ShapeOf returns the shape of some tables of a schema.
func ShapeOf(sch *schema.Schema, tables []Table) Shape {
	s := Shape{NextAttr: uint32(sch.NextAttr), NextProp: uint32(sch.NextProp)}
	s.Hash = s.hashOf(sch, tables)
	return s
}

// Holds says whether the tables of a later schema still have the shape.
func (s Shape) Holds(sch *schema.Schema, tables []Table) bool { return s.Hash == s.hashOf(sch, tables) }

// hashOf is a sum, so the order of tables and columns does not matter.
func (s Shape) hashOf(sch *schema.Schema, tables []Table) (sum uint32) {
	add := func(parts ...any) { sum += crc32.ChecksumIEEE(fmt.Appendln(nil, parts...)) }
	for _, t := range tables {
		next := s.NextAttr
		if ev, isEvent := sch.EventByID(t.ID); isEvent {
			next = s.NextProp
			add(t.ID, ev.Keep, ev.HasID, firstID(sch, t.ID, uint32(ev.IDProp)))
		} else {
			add(t.ID)
		}
		for _, c := range t.Columns {
			kind := c.Type.Kind
			if c.Type.Numeric() {
				kind = schema.KindDecimal
			}
			if id := firstID(sch, t.ID, c.ID); id < next {
				add(t.ID, id, c.Name, uint8(kind))
			}
		}
	}
	return sum
}

// firstID returns the id that a column had before it was widened to other kinds of numbers, which keeps its values.
func firstID(sch *schema.Schema, table schema.EventID, id uint32) uint32 {
	for _, c := range slices.Backward(sch.Conversions) {
		if c.Event == table && c.To == id && c.Type.Numeric() && !c.Lossy {
			id = c.From
		}
	}
	return id
}
