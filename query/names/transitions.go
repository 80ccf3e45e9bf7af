package names

import "github.com/musterdb/muster/storage/schema"

// TransitionsTable is the name of the table with the recorded entries and exits of all live segments. A base's own table of that name
// hides it.
const TransitionsTable = "transitions"

// IsTransitions says whether a table is TransitionsTable, and not a look-up or a list of that name.
func IsTransitions(t *schema.Table) bool { return t != nil && t.ID == 0 && t.Name == TransitionsTable }

// transitionsRelation describes the table as choicesRelation does.
func transitionsRelation() Relation {
	text, instant := schema.Type{Kind: schema.KindText}, schema.Type{Kind: schema.KindTimestamp}
	table := &schema.Table{Name: TransitionsTable, Key: "segment", KeyKind: schema.KindText, Columns: []schema.Column{
		{Name: Contact, Type: text},
		{Name: "time", Type: instant},
		{Name: "transition", Type: text},
		{Name: "cause", Type: text},
		{Name: "due", Type: instant},
	}}
	return Relation{Name: TransitionsTable, Kind: TransitionsRelation, Table: table}
}
