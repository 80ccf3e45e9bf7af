package script

import (
	"errors"
	"fmt"
	"slices"

	"github.com/musterdb/muster/engine/enginetest/oracle"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// thing runs a line about objects, look-ups or lists; ok is false for every other verb.
func (r *runner) thing(verb string, t *tokens) (ok bool, err error) {
	switch verb {
	case "object", "lookup":
		return true, r.define(verb, t)
	case "list":
		return true, r.list(t)
	case "put", "row":
	default:
		return false, nil
	}
	sys, can := r.sys.(oracle.Keeper)
	switch {
	case !can:
		return true, errors.New("objects and look-ups are not yet in this version")
	case verb == "row":
		return true, r.row(sys, t)
	}
	return true, r.put(sys, t)
}

// addObject reads: name (property TYPE, …). Its id is its first property.
func addObject(s *schema.Schema, t *tokens) error {
	ev := schema.EventType{ID: s.NextEvent, Name: t.name(), Object: true}
	s.NextEvent++
	AddProperty(s, &ev, schema.ObjectID, schema.Type{Kind: schema.KindText})
	if t.take("(") {
		for !t.take(")") {
			if err := addProp(s, &ev, t); err != nil {
				return err
			}
			t.take(",")
		}
	}
	s.Events = append(s.Events, ev)
	return nil
}

// AddProperty adds a property to a type of a schema that is being made.
func AddProperty(s *schema.Schema, et *schema.EventType, name string, t schema.Type) {
	et.Props = append(et.Props, schema.Property{ID: s.NextProp, Name: name, Type: t})
	s.NextProp++
}

// AddTable adds a look-up, or without a key a list, to a schema that is being made, in the place of one of that name.
func AddTable(s *schema.Schema, table schema.Table) {
	s.NextTable = max(s.NextTable, 1)
	table.ID = s.NextTable
	s.NextTable++
	s.Tables = slices.DeleteFunc(s.Tables, func(t schema.Table) bool { return t.Name == table.Name && t.List() == table.List() })
	s.Tables = append(s.Tables, table)
}

// addLookup reads: name (column TYPE, …) KEY property.
func addLookup(s *schema.Schema, t *tokens) error {
	table := schema.Table{Name: t.name()}
	if t.take("(") {
		for !t.take(")") {
			name := t.name()
			typ, err := t.typ()
			if err != nil {
				return err
			}
			table.Columns = append(table.Columns, schema.Column{Name: name, Type: typ})
			t.take(",")
		}
	}
	if !t.take("KEY") || !t.more() {
		return errors.New("write: lookup store (city TEXT) KEY store_id")
	}
	table.Key = t.name()
	AddTable(s, table)
	return nil
}

// list reads: name, which makes an empty list, or name add|remove 'v', ….
func (r *runner) list(t *tokens) error {
	name := t.name()
	if !t.more() {
		next := r.schema.Clone()
		next.Version++
		AddTable(next, schema.Table{Name: name})
		return r.publish(next)
	}
	verb := t.next()
	sys, can := r.sys.(oracle.Keeper)
	switch {
	case !can:
		return errors.New("lists are not yet in this version")
	case verb != "add" && verb != "remove":
		return errors.New("write: list eu add 'PL', 'DE'")
	}
	var values []string
	for t.more() {
		values = append(values, unquote(t.next()))
		t.take(",")
	}
	return sys.SetList(name, values, verb == "add", r.clock)
}

// publish makes a schema the newest.
func (r *runner) publish(next *schema.Schema) error {
	err := r.sys.SetSchema(next)
	if err == nil {
		r.schema = next
	}
	return err
}

// put reads: object contact 'id' [(property = value, …)], or gone instead of the brackets.
func (r *runner) put(sys oracle.Keeper, t *tokens) error {
	o := oracle.Object{Type: t.name(), Contact: unquote(t.next()), ID: unquote(t.next()), Set: map[schema.PropID]schema.Value{}}
	if t.take("gone") {
		return sys.DropObject(o, r.clock)
	}
	ev := oracle.Event{Type: o.Type, Props: o.Set}
	if t.more() && t.take("(") {
		for !t.take(")") {
			if err := r.prop(t, &ev); err != nil {
				return err
			}
			t.take(",")
		}
	}
	return sys.PutObject(o, r.clock)
}

// row reads: lookup 'key' [(column = value, …)], or gone instead of the brackets.
func (r *runner) row(sys oracle.Keeper, t *tokens) error {
	name, key := t.name(), unquote(t.next())
	table, ok := r.schema.Table(name, false)
	switch {
	case t.take("gone"):
		return sys.DropRow(name, key, r.clock)
	case !ok:
		return diag.New(diag.Name, diag.Span{}, "there is no look-up %q", name)
	}
	set := map[string]schema.Value{}
	if t.more() && t.take("(") {
		for !t.take(")") {
			if err := r.column(t, table, set); err != nil {
				return err
			}
			t.take(",")
		}
	}
	return sys.PutRow(name, key, set, r.clock)
}

func (r *runner) column(t *tokens, table *schema.Table, set map[string]schema.Value) error {
	name := t.name()
	i := slices.IndexFunc(table.Columns, func(c schema.Column) bool { return c.Name == name })
	if i < 0 || !t.take("=") {
		return diag.New(diag.Name, diag.Span{}, "look-up %q has no column %q", table.Name, name)
	}
	var err error
	set[name], err = r.value(t, table.Columns[i].Type)
	return err
}

// waterfall reads what follows CREATE WATERFALL; one of that name is replaced.
func (r *runner) waterfall(rest string) error {
	stmt, err := parse.Statement("CREATE WATERFALL " + rest)
	if err != nil {
		return err
	}
	w, ok := stmt.(*ast.CreateWaterfall)
	if !ok {
		return fmt.Errorf("%T is no waterfall", stmt)
	}
	return r.putSegment(Waterfall(w))
}

// Waterfall is the segment that a statement makes.
func Waterfall(w *ast.CreateWaterfall) schema.Segment {
	seg := schema.Segment{Name: w.Name.Name}
	for _, p := range w.Parts {
		part := schema.Part{Name: p.Name.Name}
		if p.Where != nil {
			part.Text = print.Expr(p.Where)
		}
		seg.Parts = append(seg.Parts, part)
	}
	return seg
}
