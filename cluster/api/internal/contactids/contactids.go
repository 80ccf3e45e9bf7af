// Package contactids finds the places where a statement names contacts by their ids, and writes other ids there.
//
// These are the operands of statements about single contacts, and the values that a condition compares for equality with the id of
// contacts or the contact of events and objects. Stored conditions are left alone, since they outlast any contact.
package contactids

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/storage/schema"
)

// Place is a text literal or a parameter that has ids.
type Place struct {
	x ast.Expr
	// removes says that the statement deletes these contacts, or merges them away.
	removes bool
}

// IDs returns the ids at a place.
func (p Place) IDs(params map[string]schema.Value) []string {
	if literal, ok := p.x.(*ast.Literal); ok {
		return []string{literal.Text}
	}
	value := params[p.x.(*ast.Param).Name]
	switch value.Kind {
	case schema.KindText, schema.KindInt, schema.KindDecimal:
		return []string{bind.ValueText(value)}
	}
	return value.Set
}

// All returns the ids at some places. A parameter counts once, however often it stands there.
func All(places []Place, params map[string]schema.Value) (kept, removed []string) {
	seen := map[string]bool{}
	for _, place := range places {
		if param, isParam := place.x.(*ast.Param); isParam {
			if seen[param.Name] {
				continue
			}
			seen[param.Name] = true
		}
		if place.removes {
			removed = append(removed, place.IDs(params)...)
		} else {
			kept = append(kept, place.IDs(params)...)
		}
	}
	return kept, removed
}

// Replace changes the ids at some places of a statement that nobody else reads. It returns the parameters for it.
func Replace(stmt ast.Stmt, places []Place, params map[string]schema.Value, replace func(id string) string) map[string]schema.Value {
	all := maps.Clone(params)
	used := bind.Parameters(stmt)
	for _, place := range places {
		switch x := place.x.(type) {
		case *ast.Literal:
			x.Text = replace(x.Text)
		case *ast.Param:
			ids := slices.Clone(place.IDs(params))
			for i, id := range ids {
				ids[i] = replace(id)
			}
			if slices.Equal(ids, place.IDs(params)) {
				continue
			}
			value := schema.Value{Kind: schema.KindSet, Set: ids}
			if params[x.Name].Kind != schema.KindSet {
				value = schema.Value{Kind: schema.KindText, S: ids[0]}
			}
			x.Name += " as id" // other places may need the parameter as it was sent
			all[x.Name] = value
		}
	}
	kept := bind.UsedParameters(stmt, all)
	for _, name := range used {
		if _, isUsed := kept[name]; !isUsed {
			delete(all, name)
		}
	}
	return all
}

// Find returns the places of a statement.
func Find(stmt ast.Stmt, sch *schema.Schema) []Place {
	f := finder{sch: sch}
	f.statement(stmt)
	return f.places
}

type finder struct {
	sch     *schema.Schema
	places  []Place
	removes bool
	hidden  []string // the names of WITH
}

// table is one that a condition can name, with its column of contact ids.
type table struct{ name, column string }

func (f *finder) statement(stmt ast.Stmt) {
	contacts := ast.Ident{Name: bind.ContactsTable}
	switch s := stmt.(type) {
	case *ast.Upsert:
		f.values(s.ID)
	case *ast.Track:
		f.values(s.Contact)
	case *ast.UpsertObject:
		f.values(s.Contact)
	case *ast.DeleteObject:
		f.values(s.Contact)
	case *ast.ShowContact:
		f.values(s.ID)
	case *ast.ShowSegmentsOf:
		f.values(s.ID)
		f.values(s.IDs...)
	case *ast.ShowChannels:
		f.values(s.Contact)
	case *ast.ExplainContact:
		f.values(s.ID)
	case *ast.ShowHeld:
		f.values(s.Contact)
	case *ast.TestTrigger:
		f.values(s.Contact)
	case *ast.CreateSegment:
		f.values(s.IDs...)
	case *ast.AlterSegment:
		f.values(s.IDs...)
	case *ast.Unsuppress:
		f.assigned(s.Values, "id")
	case *ast.Subscription:
		f.values(s.Contact)
		f.rows(contacts, nil, nil, s.Where)
	case *ast.MergeContact:
		f.values(s.Into)
		f.removes = true
		f.values(s.From)
	case *ast.DeleteContact:
		f.removes = true
		f.values(s.IDs()...)
	case *ast.DeleteContacts:
		f.removes = true
		f.rows(contacts, s.As, s.Using, s.Where)
	case *ast.DeleteEvents:
		f.rows(s.From, s.As, s.Using, s.Where)
	case *ast.Update:
		f.assigned(s.Set, f.table(s.Table, nil).column) // an ORM assigns the key to itself
		f.rows(s.Table, s.As, s.From, s.Where)
	case *ast.TrackContacts:
		f.rows(contacts, nil, nil, s.Where)
	case *ast.Count:
		f.rows(contacts, nil, nil, s.Where)
	case *ast.Insert:
		f.query(s.Query)
	case *ast.Select:
		f.query(s)
	}
}

func (f *finder) values(values ...ast.Expr) {
	for _, x := range values {
		switch x := ast.Bare(x).(type) {
		case *ast.Param:
			f.places = append(f.places, Place{x, f.removes})
		case *ast.Literal:
			if x.Kind == ast.LitText {
				f.places = append(f.places, Place{x, f.removes})
			}
		case *ast.TryCast:
			f.values(x.X)
		}
	}
}

func (f *finder) assigned(list []ast.Assign, column string) {
	for _, assign := range list {
		if ast.Dotted(assign.Name.Parts) == column {
			f.values(assign.X)
		}
	}
}

func (f *finder) query(s *ast.Select) {
	if s == nil {
		return
	}
	outer := len(f.hidden)
	for _, named := range s.With {
		f.query(named.Query)
		f.hidden = append(f.hidden, named.Name.Name)
	}
	if s.Compound != nil {
		f.query(s.Compound.Left)
		f.query(s.Compound.Right)
	}
	for _, item := range s.Items {
		f.condition(item.X, nil)
	}
	f.rows(s.From, s.As, s.Source, s.Where)
	f.hidden = f.hidden[:outer]
}

// rows takes a condition over a table and those that are joined to it. The table's name may be empty, and all else nil.
func (f *finder) rows(name ast.Ident, alias *ast.Ident, joined *ast.Source, where ast.Expr) {
	f.condition(where, f.source(joined, []table{f.table(name, alias)}))
}

func (f *finder) table(name ast.Ident, alias *ast.Ident) table {
	t := table{name: name.Name}
	switch r, _ := names.FindRelation(f.sch, name.Name); {
	case slices.Contains(f.hidden, name.Name):
	case name.Name == bind.ContactsTable:
		t.column = "id"
	case r.Event != nil, r.IsComputed():
		t.column = "contact"
	}
	if alias != nil {
		t.name = alias.Name
	}
	return t
}

// source appends the tables of a FROM.
func (f *finder) source(s *ast.Source, tables []table) []table {
	switch {
	case s == nil:
	case s.Join != nil:
		tables = f.source(s.Join.Right, f.source(s.Join.Left, tables))
		f.condition(s.Join.On, tables)
	case s.Table == nil || s.Columns != nil:
		f.query(s.Query)
	case s.Members() != nil:
		tables = append(tables, table{f.table(*s.Table, s.Alias).name, "id"})
	default:
		tables = append(tables, f.table(*s.Table, s.Alias))
	}
	return tables
}

// condition does not look into the brackets of events and objects, where id is something else.
func (f *finder) condition(x ast.Expr, tables []table) {
	switch x := ast.Bare(x).(type) {
	case *ast.Unary:
		f.condition(x.X, tables)
	case *ast.Binary:
		if x.Op == ast.OpEq || x.Op == ast.OpNe {
			f.compared(x.X, tables, x.Y)
			f.compared(x.Y, tables, x.X)
		}
		f.condition(x.X, tables)
		f.condition(x.Y, tables)
	case *ast.IsDistinct:
		f.compared(x.X, tables, x.Y)
		f.compared(x.Y, tables, x.X)
	case *ast.In:
		f.compared(x.X, tables, x.Values...)
	case *ast.Has: // as = ANY ($1) is read
		if x.Mode == ast.HasOne {
			f.compared(x.Values[0], tables, x.X)
		}
	default:
		f.query(ast.QueryOf(x))
	}
}

// compared takes some values if an operand is a column of contact ids.
func (f *finder) compared(operand ast.Expr, tables []table, values ...ast.Expr) {
	name, isName := ast.Bare(operand).(*ast.Name)
	if !isName {
		return
	}
	last := len(name.Parts) - 1
	isItsColumn := func(t table) bool {
		return name.Parts[last].Name == t.column && (last == 0 || name.Parts[last-1].Name == t.name)
	}
	if slices.ContainsFunc(tables, isItsColumn) {
		f.values(values...)
	}
}

// Selected returns the ids by which a deletion picks its contacts. Those that it only excludes or looks up in a subquery do not count.
func Selected(stmt *ast.DeleteContacts, sch *schema.Schema, params map[string]schema.Value) []string {
	f := finder{sch: sch}
	tables := []table{f.table(ast.Ident{Name: bind.ContactsTable}, stmt.As)}
	var visit func(x ast.Expr)
	visit = func(x ast.Expr) {
		switch x := ast.Bare(x).(type) {
		case *ast.Binary:
			if x.Op == ast.OpEq {
				f.compared(x.X, tables, x.Y)
				f.compared(x.Y, tables, x.X)
			}
			if x.Op == ast.OpAnd || x.Op == ast.OpOr {
				visit(x.X)
				visit(x.Y)
			}
		case *ast.In:
			if !x.Not {
				f.condition(x, tables)
			}
		case *ast.Has:
			f.condition(x, tables)
		}
	}
	visit(stmt.Where)
	ids, _ := All(f.places, params)
	return ids
}
