package names

import "github.com/musterdb/muster/storage/schema"

// ChoicesTable is the name of the table with the opt-outs and opt-ins of all channels. A base's own table of that name hides it.
const ChoicesTable = "channel_choices"

// IsChoices says whether a name means ChoicesTable in a base.
func IsChoices(sch *schema.Schema, name string) bool {
	r, _ := FindRelation(sch, name)
	return r.Kind == ChoicesRelation
}

// ChoicesColumns returns the names of the columns of ChoicesTable, in their order.
func ChoicesColumns() []string {
	table := choicesRelation().Table
	columns := []string{table.Key}
	for _, c := range table.Columns {
		columns = append(columns, c.Name)
	}
	return columns
}

// choicesRelation describes the table as a look-up whose key is not unique. No schema has it, and each call returns another Table.
func choicesRelation() Relation {
	text, instant, flag := schema.Type{Kind: schema.KindText}, schema.Type{Kind: schema.KindTimestamp}, schema.Type{Kind: schema.KindBool}
	table := &schema.Table{Name: ChoicesTable, Key: "channel", KeyKind: schema.KindText, Refusals: true, Columns: []schema.Column{
		{Name: Contact, Type: text},
		{Name: "address", Type: text},
		{Name: "kind", Type: text},
		{Name: "reason", Type: text},
		{Name: "origin", Type: text},
		{Name: "topic", Type: text},
		{Name: "time", Type: instant},
		{Name: "recorded", Type: instant},
		{Name: "standing", Type: flag},
		{Name: "scope", Type: text},
		{Name: "inherited", Type: flag},
	}}
	return Relation{Name: ChoicesTable, Kind: ChoicesRelation, Table: table}
}
