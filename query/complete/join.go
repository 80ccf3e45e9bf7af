package complete

import (
	"slices"

	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/storage/schema"
)

// Joins: the words between the tables of a FROM, and the columns after the name of one of these.

// fromTable is a table of a FROM.
type fromTable struct {
	name  string
	alias string // its name, if it has none
}

// joinKinds are the words that may stand before JOIN.
var joinKinds = []string{"LEFT", "RIGHT", "FULL", "INNER", "OUTER", "CROSS", "NATURAL"}

// findTables looks for the tables of all SELECTs of the statement, also after the cursor.
func (m *machine) findTables(words []word) (tables []fromTable) {
	const maxTables = 250   // a statement has no more
	inFrom := []bool{false} // for each open bracket: a comma there parts tables
	before := ""
	for i, w := range words {
		up, top := m.upper(w), len(inFrom)-1
		switch {
		case m.isPunct(w, ";"), len(tables) == maxTables:
			return tables
		case m.isPunct(w, "("):
			inFrom = append(inFrom, false)
		case m.isPunct(w, ")") && top > 0:
			inFrom = inFrom[:top]
		case up == "FROM" && before != "DISTINCT", up == "JOIN", m.isPunct(w, ",") && inFrom[top]:
			inFrom[top] = true
			if t, ok := m.tableAt(words[i+1:]); ok {
				tables = append(tables, t)
			}
		case up == "SELECT", up == "GROUP", up == "ORDER":
			inFrom[top] = false
		}
		before = up
	}
	return tables
}

// tableAt reads [ schema "." ] name [ [ AS ] alias ] at the beginning of some words.
func (m *machine) tableAt(words []word) (t fromTable, ok bool) {
	ofSegment := false
	if len(words) > 2 && m.isPunct(words[1], ".") {
		ofSegment = m.name(words[0]) == "segments"
		words = words[2:]
	}
	if len(words) == 0 || m.name(words[0]) == "" {
		return t, false
	}
	t = fromTable{name: m.name(words[0]), alias: m.aliasIn(words[1:])}
	if t.alias == "" {
		t.alias = t.name
	}
	if ofSegment {
		t.name = "contacts"
	}
	return t, true
}

func isJoinWord(up string) bool {
	return up == "JOIN" || up == "USING" || slices.Contains(joinKinds, up)
}

// inFrom says whether the word being read is in the FROM of a SELECT, outside of all brackets.
func (m *machine) inFrom() bool {
	return m.shape[0].words == "SELECT" && m.shape[m.clause].slot == slotTable && len(m.frames) == 1
}

// joinWord reads a word between two tables, and says whether it is one.
func (m *machine) joinWord(w word) bool {
	if !m.inFrom() || m.top().wantsOperand() {
		return false
	}
	switch up := m.upper(w); {
	case up == "JOIN", m.isPunct(w, ","):
		m.awaitsOn = up == "JOIN" && !slices.Contains([]string{"CROSS", "NATURAL"}, m.upper(m.words[m.pos-1]))
		m.enter(m.clause)
	case up == "ON":
		m.awaitsOn = false
		m.frames[0] = m.baseFrame(slotCondition)
	case up == "USING":
		m.awaitsOn = false
	case !isJoinWord(up):
		return false
	case m.pos+1 == len(m.words):
		m.unfinished = "JOIN"
	}
	return true
}

// tableNames offers the names that tell the columns of several tables apart.
func (o *offers) tableNames() {
	if len(o.fromTables) < 2 {
		return
	}
	for _, t := range o.fromTables {
		o.named(KindKeyword, t.alias, false, "the table "+t.name+"; a point and a column follow")
	}
}

// tableCalled returns the name of the table that has an alias, or nothing.
func (m *machine) tableCalled(alias string) string {
	for _, t := range m.fromTables {
		if t.alias == alias {
			return t.name
		}
	}
	return ""
}

// columnsOfTable offers the columns of a table of FROM.
func (o *offers) columnsOfTable(name string) {
	switch r, _ := names.FindRelation(o.sch, name); r.Kind {
	case names.ContactsRelation:
		o.attributes(false, append(slices.Clone(o.sch.Attrs), schema.SystemAttributes()...))
	case names.EventRelation, names.ObjectRelation:
		o.properties([]*schema.EventType{r.Event}, false)
	case names.LookupRelation, names.ChoicesRelation, names.TransitionsRelation:
		o.named(KindProperty, r.Table.Key, false, "the key")
		for _, c := range r.Table.Columns {
			o.named(KindProperty, c.Name, false, c.Type.String())
		}
	case names.ListRelation:
		o.named(KindProperty, names.ListColumn, false, "TEXT")
	}
}

// readsOnlyLookup says whether the one table of the statement is a look-up or a list.
func (m *machine) readsOnlyLookup() bool {
	if len(m.fromTables) != 1 {
		return false
	}
	r, _ := names.FindRelation(m.sch, m.fromTables[0].name)
	return r.Table != nil
}
