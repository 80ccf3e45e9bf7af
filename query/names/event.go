package names

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Events returns the names of a schema's events.
func Events(sch *schema.Schema) []string { return typeNames(sch, false) }

// Objects returns the names of a schema's types of objects.
func Objects(sch *schema.Schema) []string { return typeNames(sch, true) }

func typeNames(sch *schema.Schema, objects bool) []string {
	var out []string
	for i := range sch.Events {
		if e := &sch.Events[i]; e.Object == objects {
			out = append(out, e.Name)
		}
	}
	return out
}

// FindProp returns a property, the pseudo-properties included: of an object only the contact, since it has no time
// and its id is a property.
func FindProp(ev *schema.EventType, name string) (schema.Property, bool) {
	for id := schema.PropTime; id <= schema.PropContact; id++ {
		if p, _ := schema.PseudoProp(id); p.Name == name && (id == schema.PropContact || !ev.Object) {
			return p, true
		}
	}
	return ev.Prop(name)
}

// StarOf returns the columns that * lists: contact, time, event_id if the type has ids, and every property. Objects have no time, and
// their id is their first property.
func StarOf(ev *schema.EventType) []schema.Property {
	pseudo := []schema.PropID{schema.PropContact}
	if !ev.Object {
		pseudo = append(pseudo, schema.PropTime)
	}
	if ev.HasID && !ev.Object {
		pseudo = append(pseudo, schema.PropEventID)
	}
	columns := make([]schema.Property, 0, len(pseudo)+len(ev.Props))
	for _, id := range pseudo {
		p, _ := ev.PropByID(id)
		columns = append(columns, p)
	}
	return append(columns, ev.Props...)
}

// Props returns the names of the properties of events, those that every event has last.
func Props(events []*schema.EventType) []string {
	seen := map[string]bool{}
	var out []string
	for _, ev := range events {
		for _, p := range ev.Props {
			if !seen[p.Name] {
				seen[p.Name] = true
				out = append(out, p.Name)
			}
		}
	}
	if OfObjects(events) {
		return append(out, Contact)
	}
	return append(out, "time", "event_id", Contact)
}

// OfObjects says whether types are of objects. Those that Scope returns are all of events or all of objects.
func OfObjects(events []*schema.EventType) bool { return len(events) > 0 && events[0].Object }

// Select returns the event types that a selector names, in creation order.
func (s Scope) Select(sel *ast.Selector) ([]*schema.EventType, error) {
	types, err := s.Things(sel)
	if err == nil && OfObjects(types) {
		return nil, notDone(sel)
	}
	return types, err
}

// Objects returns the types of objects that a selector names, in creation order.
func (s Scope) Objects(sel *ast.Selector) ([]*schema.EventType, error) {
	if sel.Any {
		return nil, diag.New(diag.Invalid, sel.At, "contacts have objects, not events").WithHint("write DID ANY EVENT")
	}
	for _, n := range sel.Events {
		if _, ok := s.Schema.Event(n.Name); !ok {
			return nil, UnknownObject(s.Schema, n)
		}
	}
	types, err := s.Things(sel)
	if err == nil && !OfObjects(types) {
		return nil, diag.New(diag.Invalid, sel.At, "%s is an event: contacts do it, and HAS is for objects, which they have", phrase.Name(sel.Events[0].Name)).
			WithHint("write DID %s", phrase.Selector(sel))
	}
	return types, err
}

// Things returns the event types, or the types of objects, that a selector names, in creation order; ANY EVENT names
// events only. The two do not mix.
func (s Scope) Things(sel *ast.Selector) ([]*schema.EventType, error) {
	if sel.Any {
		// A history is passive anyway, and its KEEP and its properties must not make a stored condition invalid.
		types := s.inOrder(func(ev *schema.EventType) bool { return !ev.Object && !ev.IsHistory() })
		if len(types) == 0 {
			return nil, diag.New(diag.Invalid, sel.At, "this base has no events").WithHint("create one with CREATE EVENT, or TRACK one")
		}
		return types, nil
	}
	named := make(map[schema.EventID]bool, len(sel.Events))
	var first *schema.EventType
	for _, n := range sel.Events {
		ev, ok := s.Schema.Event(n.Name)
		switch {
		case !ok:
			return nil, UnknownEvent(s.Schema, n)
		case first == nil:
			first = ev
		case first.Object != ev.Object:
			return nil, mixed(sel, first, ev)
		}
		named[ev.ID] = true
		s.Needs.event(ev.ID)
	}
	return s.inOrder(func(ev *schema.EventType) bool { return named[ev.ID] }), nil
}

func (s Scope) inOrder(want func(*schema.EventType) bool) []*schema.EventType {
	var out []*schema.EventType
	for i := range s.Schema.Events { // in creation order: types are only ever appended
		if want(&s.Schema.Events[i]) {
			out = append(out, &s.Schema.Events[i])
		}
	}
	return out
}

func mixed(sel *ast.Selector, a, b *schema.EventType) error {
	if a.Object {
		a, b = b, a
	}
	return diag.New(diag.Invalid, sel.At, "%s is an event and %s are objects; they are not asked for together", phrase.Name(a.Name), phrase.Name(b.Name)).
		WithHint("write two conditions, DID %s and HAS %s", phrase.Name(a.Name), phrase.Name(b.Name))
}

// notDone is the error of objects where events are asked for.
func notDone(sel *ast.Selector) error {
	return diag.New(diag.Invalid, sel.At, "%s are objects: contacts have them, there is no time at which they are done", phrase.Name(sel.Events[0].Name)).
		WithHint("write HAS %s, or count(%[1]s) > 0", phrase.Selector(sel))
}

// UnknownEvent is the error of an event that does not exist, with what may have been meant.
func UnknownEvent(sch *schema.Schema, n ast.Ident) *diag.Error {
	e := phrase.Unknown(n.At, "event", n.Name, Events(sch))
	owner, owns := ownerOf(sch, n.Name)
	switch a, ok := sch.Attr(n.Name); {
	case e.Hint != "":
	case ok:
		e = e.WithHint("%s is an attribute; write %[1]s IS NOT NULL, or compare it", phrase.Name(a.Name))
	case owns && owner.Object:
		e = e.WithHint("%s is a property of the objects %s; write max(%[2]s.%[1]s) and the like, or HAS %[2]s[%[1]s = …]", phrase.Name(n.Name), phrase.Name(owner.Name))
	case owns:
		e = e.WithHint("%s is a property of the event %s; write max(%[2]s.%[1]s) and the like, or DID %[2]s[%[1]s = …]", phrase.Name(n.Name), phrase.Name(owner.Name))
	case len(sch.Events) == 0:
		e = e.WithHint("this base has no events yet; create one with CREATE EVENT %s (…)", phrase.Name(n.Name))
	default:
		e = e.WithHint("the events are %s", phrase.List(Events(sch)))
	}
	return e
}

// UnknownObject is the error of a type of objects that does not exist, with what may have been meant.
func UnknownObject(sch *schema.Schema, n ast.Ident) *diag.Error {
	objects := Objects(sch)
	e := phrase.Unknown(n.At, "type of objects called", n.Name, objects)
	switch a, ok := sch.Attr(n.Name); {
	case e.Hint != "":
	case ok && a.Type.Kind == schema.KindSet:
		e = e.WithHint("%s is a SET; write %[1]s HAS 'a'", phrase.Name(a.Name))
	case ok:
		e = e.WithHint("%s is an attribute; write %[1]s IS NOT NULL", phrase.Name(a.Name))
	case len(objects) == 0:
		e = e.WithHint("this base has no objects; create a type of them with CREATE OBJECT %s (…)", phrase.Name(n.Name))
	default:
		e = e.WithHint("the objects are %s", phrase.List(objects))
	}
	return e
}
