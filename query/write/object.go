package write

import (
	"cmp"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// ObjectPlan is UPSERT OBJECT, bound: properties that are not among Sets stay as they are. Where NewType is set or
// NewProps is not empty the base has to get them by AddObject (their ids are 0) before the statement is bound again
// under the new schema.
type ObjectPlan struct {
	Type     schema.EventType // Object is set
	NewType  bool
	Contact  string
	ID       string      // of the object: its property "id" and, hashed, its event_id
	Sets     []PropValue // never "id"; a Value of nil stores null
	NewProps []schema.Property
}

// ObjectRef is DELETE OBJECT, bound.
type ObjectRef struct {
	Type    schema.EventType
	Contact string
	ID      string
}

// CreateObject returns the schema with a type of objects.
func CreateObject(s *ast.CreateObject, sch *schema.Schema) (*schema.Schema, error) {
	if ev, ok := sch.Event(s.Name.Name); ok {
		return nil, taken(s.Name, ev, true)
	}
	out := edit(sch)
	ev, err := addObject(out, s.Name)
	if err != nil {
		return nil, err
	}
	return edited(out, cmp.Or(addFields(out, ev, s.Fields), describeEvent(ev, s.Options)))
}

// AddObject returns the schema with a type of objects, and the properties that it lacks (ObjectPlan.NewProps).
func AddObject(sch *schema.Schema, name string, props []schema.Property) (*schema.Schema, error) {
	out := edit(sch)
	ev, ok := out.Event(name)
	if !ok {
		err := notRenamed(sch, "", name)
		if err != nil {
			return nil, err
		}
		if ev, err = addObject(out, ast.Ident{Name: name}); err != nil {
			return nil, err
		}
	}
	return edited(out, addMissing(out, ev, props))
}

func addObject(s *schema.Schema, n ast.Ident) (*schema.EventType, error) {
	ev, err := addEvent(s, n, "a type of objects")
	if err != nil {
		return nil, err
	}
	ev.Object = true
	return ev, addProp(s, ev, ast.Ident{Name: schema.ObjectID}, schema.Type{Kind: schema.KindText})
}

// taken is the error of a name that an event or a type of objects has already, for one that is to be created.
func taken(n ast.Ident, ev *schema.EventType, object bool) *diag.Error {
	e := exists(n, eventWord(ev), schema.Type{})
	if ev.Object != object {
		return e.WithHint("events and objects share their names; choose another one")
	}
	return e.WithHint("add properties with ALTER %s %s ADD (…)", strings.ToUpper(eventWord(ev)), phrase.Name(n.Name))
}

// kindOf checks that what has a name is a type of objects, or is none.
func kindOf(n ast.Ident, ev *schema.EventType, object bool, verb string) error {
	switch {
	case ev.Object == object:
		return nil
	case object:
		return diag.New(diag.Invalid, n.At, "%s is an event, not a type of objects", phrase.Name(n.Name)).WithHint("write %s EVENT %s", verb, phrase.Name(n.Name))
	}
	return diag.New(diag.Invalid, n.At, "%s is a type of objects, not an event", phrase.Name(n.Name)).WithHint("write %s OBJECT %s", verb, phrase.Name(n.Name))
}

// noField is the error of a property that a type of events or objects does not have.
func noField(at diag.Span, ev *schema.EventType, name string) *diag.Error {
	if !ev.Object {
		return names.NoProperty(at, []*schema.EventType{ev}, name)
	}
	e := phrase.Unknown(at, "property", name, fields(ev)).WithSQLState(diag.UndefinedColumn)
	e.Msg += " of the object " + phrase.Name(ev.Name)
	if e.Hint == "" {
		e = e.WithHint("the properties are %s", phrase.List(fields(ev)))
	}
	return e
}

// UpsertObject binds UPSERT OBJECT.
func UpsertObject(s *ast.UpsertObject, sch *schema.Schema, opt bind.Options) (*ObjectPlan, error) {
	if err := bind.CheckParameters(s, opt.Params); err != nil {
		return nil, err
	}
	b, err := constants(sch, opt)
	if err != nil {
		return nil, err
	}
	out := &ObjectPlan{}
	if out.Type, out.NewType, err = b.objectType(s.Object); err != nil {
		return nil, err
	}
	if out.ID, err = b.idText(s.ID, "an object's id"); err != nil {
		return nil, err
	}
	if out.Contact, err = b.contactID(s.Contact); err != nil {
		return nil, err
	}
	if err := twice(s.Set); err != nil {
		return nil, err
	}
	for _, a := range s.Set {
		if err := b.setObject(out, a); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// objectType finds a type of objects, which open schema makes where there is none of the name.
func (b *binder) objectType(n ast.Ident) (schema.EventType, bool, error) {
	if ev, ok := b.sch.Event(n.Name); ok {
		if !ev.Object {
			return *ev, false, diag.New(diag.Invalid, n.At, "%s is an event, not a type of objects", phrase.Name(n.Name)).
				WithHint("write TRACK %s FOR …", phrase.Name(n.Name))
		}
		return *ev, false, nil
	}
	if b.sch.Options.Mode == schema.Strict {
		e := names.UnknownObject(b.sch, n)
		e.Msg += "; the base is strict"
		return schema.EventType{}, false, e
	}
	id := schema.Property{Name: schema.ObjectID, Type: schema.Type{Kind: schema.KindText}}
	return schema.EventType{Name: n.Name, Object: true, Props: []schema.Property{id}}, true, checkName(n.At, "a type of objects", n.Name, reservedEvents)
}

func (b *binder) setObject(out *ObjectPlan, a ast.Assign) error {
	p, isNew, err := b.targetField(&out.Type, a.Name)
	if err != nil {
		return err
	}
	if err := noSelfReference(a); err != nil {
		return err
	}
	o, err := b.Operand(a.X)
	if err != nil {
		return err
	}
	if isNew {
		var known bool
		if p.Type, known = typing.InferExpr(o.E); !known {
			return nil
		}
		out.NewProps = append(out.NewProps, p)
	}
	v, err := b.assignedCell(p.Name, p.Type, p.Inferred, o)
	if err == nil && plan.Nothing(v) {
		v = nil
	}
	out.Sets = append(out.Sets, PropValue{p, v})
	return err
}

// targetField finds the property of an object that an assignment names.
func (b *binder) targetField(ev *schema.EventType, n ast.Name) (p schema.Property, isNew bool, err error) {
	name := ast.Dotted(n.Parts)
	switch {
	case name == schema.ObjectID:
		return p, false, diag.New(diag.Invalid, n.Span(), "the id of an object does not change").
			WithHint("write it behind the type: UPSERT OBJECT %s 'p1' FOR …", phrase.Name(ev.Name))
	case name == names.Contact:
		return p, false, diag.New(diag.Invalid, n.Span(), "an object stays with its contact").WithHint("write the contact after FOR")
	case slices.Contains(reservedProps, name):
		return p, false, diag.New(diag.Invalid, n.Span(), "an object has no %s", name).
			WithHint("objects are not of a time; keep a day as a DATE property, or TRACK an event")
	}
	if p, ok := ev.Prop(name); ok {
		return p, false, nil
	}
	if b.sch.Options.Mode == schema.Strict {
		e := noField(n.Span(), ev, name)
		e.Msg += "; the base is strict"
		e.Hint = phrase.JoinHints(e.Hint, "add it with ALTER OBJECT "+phrase.Name(ev.Name)+" ADD ("+phrase.Name(name)+" …)")
		return p, false, e
	}
	return schema.Property{Name: name}, true, checkName(n.Span(), "a property", name, reservedProps)
}

// fields returns the names of the properties that were declared.
func fields(ev *schema.EventType) []string {
	out := make([]string, len(ev.Props))
	for i, p := range ev.Props {
		out[i] = p.Name
	}
	return out
}

// noSelfReference refuses x = x + 1 where only values are stored.
func noSelfReference(a ast.Assign) error {
	if name := ast.Dotted(a.Name.Parts); mentions(a.X, name) {
		return diag.New(diag.Invalid, a.X.Span(), "the old value is not known here, so nothing can be added to it").
			WithHint("write the new value: %s = 5", phrase.Name(name))
	}
	return nil
}

// DeleteObject binds DELETE OBJECT.
func DeleteObject(s *ast.DeleteObject, sch *schema.Schema, opt bind.Options) (*ObjectRef, error) {
	if err := bind.CheckParameters(s, opt.Params); err != nil {
		return nil, err
	}
	ev, ok := sch.Event(s.Object.Name)
	if !ok {
		return nil, names.UnknownObject(sch, s.Object)
	}
	if !ev.Object {
		return nil, diag.New(diag.Invalid, s.Object.At, "%s is an event, not a type of objects", phrase.Name(ev.Name)).
			WithHint("write DELETE FROM %s WHERE …", phrase.Name(ev.Name))
	}
	b, err := constants(sch, opt)
	if err != nil {
		return nil, err
	}
	out := &ObjectRef{Type: *ev}
	if out.ID, err = b.idText(s.ID, "an object's id"); err != nil {
		return nil, err
	}
	out.Contact, err = b.contactID(s.Contact)
	return out, err
}
