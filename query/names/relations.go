package names

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// This file has the one list of a base's tables, for resolving names, hints, completion, what drivers list, and the shell.

const (
	// ContactsTable is the name of the table of contacts.
	ContactsTable = "contacts"
	// ListColumn is the name of the one column of a list.
	ListColumn = "value"
)

// RelationKind says what the rows of a table are.
type RelationKind uint8

// The kinds. Where names collide, an earlier one hides a later one.
const (
	ContactsRelation RelationKind = iota + 1
	EventRelation
	ObjectRelation
	LookupRelation
	ListRelation
	ChoicesRelation
	TransitionsRelation
)

// Relation is a table that FROM can name. Its pointers are into the schema.
type Relation struct {
	Name  string
	Kind  RelationKind
	Event *schema.EventType // of events or objects
	Table *schema.Table     // of a look-up, a list, the choices or the transitions
}

// Writable says whether INSERT, DELETE FROM and COPY take the table. A list is changed by ALTER LIST.
func (r Relation) Writable() bool { return r.Kind != ListRelation && !r.IsComputed() }

// IsComputed says whether the table is none of the base's own. Its first column is no key.
func (r Relation) IsComputed() bool {
	return r.Kind == ChoicesRelation || r.Kind == TransitionsRelation
}

// Updatable says whether UPDATE takes the table.
func (r Relation) Updatable() bool { return r.Writable() && r.Kind != EventRelation }

// FindRelation returns the table that a name means.
func FindRelation(sch *schema.Schema, name string) (Relation, bool) {
	if name == ContactsTable {
		return Relation{Name: name, Kind: ContactsRelation}, true
	}
	if ev, ok := sch.Event(name); ok {
		return eventRelation(ev), true
	}
	if t, ok := sch.Table(name, false); ok {
		return Relation{Name: name, Kind: LookupRelation, Table: t}, true
	}
	if t, ok := sch.Table(name, true); ok {
		return Relation{Name: name, Kind: ListRelation, Table: t}, true
	}
	if name == ChoicesTable {
		return choicesRelation(), true
	}
	if name == TransitionsTable {
		return transitionsRelation(), true
	}
	return Relation{}, false
}

func eventRelation(ev *schema.EventType) Relation {
	if ev.Object {
		return Relation{Name: ev.Name, Kind: ObjectRelation, Event: ev}
	}
	return Relation{Name: ev.Name, Kind: EventRelation, Event: ev}
}

// Relations returns the base's own tables: contacts, then events and objects, then look-ups and lists.
func Relations(sch *schema.Schema) []Relation {
	all := []Relation{{Name: ContactsTable, Kind: ContactsRelation}}
	for i := range sch.Events {
		all = append(all, eventRelation(&sch.Events[i]))
	}
	for i := range sch.Tables {
		if r, _ := FindRelation(sch, sch.Tables[i].Name); r.Table == &sch.Tables[i] {
			all = append(all, r)
		}
	}
	return all
}

// WritableRelations returns the Relations that are Writable.
func WritableRelations(sch *schema.Schema) []Relation {
	return slices.DeleteFunc(Relations(sch), func(r Relation) bool { return !r.Writable() })
}

// RelationNames returns the names of some tables.
func RelationNames(relations []Relation) []string {
	out := make([]string, len(relations))
	for i, r := range relations {
		out[i] = r.Name
	}
	return out
}

// UnknownRelation is the error of a table that does not exist, with what may have been meant.
func UnknownRelation(sch *schema.Schema, n ast.Ident) *diag.Error {
	all := Relations(sch)
	for _, v := range sch.Views {
		all = append(all, Relation{Name: v.Name})
	}
	return unknownAmong(all, sch, n)
}

// NotInShards is the error of a FROM that names neither contacts nor events or objects, where one plan of the shards is to read it.
func NotInShards(sch *schema.Schema, n ast.Ident) *diag.Error {
	r, exists := FindRelation(sch, n.Name)
	if !exists {
		return UnknownRelation(sch, n)
	}
	what := "a look-up or a list"
	if r.IsComputed() {
		what = r.Name
	}
	return diag.New(diag.Name, n.At, "%s cannot be read as a table here", what).
		WithHint("read %s in a SELECT of its own", phrase.Name(n.Name)).Because(diag.NotOnePlan)
}

// UnknownTarget is UnknownRelation for the table of a write.
func UnknownTarget(sch *schema.Schema, n ast.Ident) *diag.Error {
	if _, isList := sch.Table(n.Name, true); isList {
		return diag.New(diag.Name, n.At, "%s is a list, which can only be read as a table", phrase.Name(n.Name)).
			WithHint("write ALTER LIST %s ADD … or REMOVE …", phrase.Name(n.Name))
	}
	if _, isView := sch.View(n.Name); isView {
		return diag.New(diag.Name, n.At, "%s is a view, which holds no data", phrase.Name(n.Name)).WithHint("write to the table that it reads")
	}
	if IsChoices(sch, n.Name) {
		return diag.New(diag.Name, n.At, "%s takes only SELECT, and DELETE FROM without RETURNING", ChoicesTable).
			WithHint("UNSUBSCRIBE and SUBSCRIBE add choices")
	}
	if r, _ := FindRelation(sch, n.Name); r.Kind == TransitionsRelation {
		return diag.New(diag.Name, n.At, "%s takes only SELECT", TransitionsTable).WithHint("change the contacts, or the condition of the segment")
	}
	return unknownAmong(WritableRelations(sch), sch, n)
}

func unknownAmong(relations []Relation, sch *schema.Schema, n ast.Ident) *diag.Error {
	all := RelationNames(relations)
	e := phrase.Unknown(n.At, "table", n.Name, all)
	name := phrase.Name(n.Name)
	switch s, isSegment := sch.Segment(n.Name); {
	case isSegment && s.Waterfall():
		return e.WithHint("%s is a waterfall; write SELECT segment, count(*) FROM contacts GROUP BY WATERFALL %[1]s", name)
	case isSegment:
		return e.WithHint("%s is a segment; write FROM contacts WHERE IN SEGMENT %[1]s", name)
	case e.Hint != "":
		return e
	case len(all) == 1:
		return e.WithHint("the only table is contacts; the base has no events yet")
	}
	return e.WithHint("the tables are %s", phrase.List(all))
}

// UnknownView is the error of a name that no view has.
func UnknownView(sch *schema.Schema, n ast.Ident) error {
	var all []string
	for _, v := range sch.Views {
		all = append(all, v.Name)
	}
	return phrase.Unknown(n.At, "view", n.Name, all)
}
