package oracle

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
)

// namedValue is its expression, asked of the contact under the clock of the place where it is named.
func (c *compiler) namedValue(v *schema.Segment, at diag.Span, sc scope) (node, error) {
	switch {
	case sc.noData:
		return node{}, diag.New(diag.Invalid, at, "AS OF takes one instant, not an attribute")
	case sc.g != nil:
		return node{}, diag.New(diag.Invalid, at, "%q is neither grouped nor in a total", v.Name)
	case c.depth >= maxSegmentDepth:
		return node{}, diag.New(diag.Invalid, at, "named value %q goes round in a circle", v.Name)
	}
	written, err := parse.Condition(v.Text)
	if err != nil {
		return node{}, err
	}
	inner := *c
	if c.outer != nil { // the zone of a window is not that of the value
		inner = *c.outer
	}
	inner.depth = c.depth + 1
	x, err := inner.expr(written, scope{})
	return node{t: x.t, at: at, ev: func(en *env) val {
		asked := &env{db: en.db, clock: inner.clock, c: en.c}
		value := x.ev(asked)
		if asked.err != nil {
			en.fail(asked.err)
		}
		return value
	}}, err
}

// lookupValue is a column of the look-up's row whose key is a value; of a SET of keys it is the SET of their values.
func (c *compiler) lookupValue(e *ast.LookupValue, sc scope) (node, error) {
	table, ok := c.s().Table(e.Lookup.Name, false)
	if !ok {
		return node{}, diag.New(diag.Name, e.At, "there is no look-up %q", e.Lookup.Name)
	}
	i := slices.IndexFunc(table.Columns, func(col schema.Column) bool { return col.Name == joinNames(e.Column) })
	if i < 0 {
		return node{}, diag.New(diag.Name, e.At, "look-up %q has no column %q", table.Name, joinNames(e.Column))
	}
	key, err := c.expr(e.Key, sc)
	if err != nil {
		return node{}, err
	}
	rows, t := c.db.lookups[table.ID], typeOf(table.Columns[i].Type)
	switch key.t.kind {
	case kText, kInt, kKey, kNull:
		return mapped(key, t, func(_ *env, v val) val { return fromStored(rowOf(rows, key.t, v)[i]) }), nil
	case kSet:
		setType, setOf, err := valuesOf(t, e.At)
		return mapped(key, setType, func(en *env, keys val) val {
			var found []val
			for _, k := range keys.set {
				if v := fromStored(rows[k][i]); v.ok {
					found = append(found, v)
				}
			}
			return setOf(en, found)
		}), err
	}
	return node{}, diag.New(diag.Type, e.At, "a %s is no key of a look-up", key.t)
}

// send gives each contact that matches one event, unless it has one with that id. All values are those from before the first event.
// The oracle remembers no sends, so each is one with AGAIN.
func (c *compiler) send(s *ast.TrackContacts) (int, error) {
	t, ok := c.s().Event(s.Event.Name)
	id, isText := s.EventID.(*ast.Literal)
	if !ok || !t.HasID || !isText {
		return 0, diag.New(diag.Invalid, s.Event.At, "a send takes an event with an ID, and a text as the id")
	}
	found, err := c.match(s.Where, c.contacts(), c.clock)
	if err != nil {
		return 0, err
	}
	events := make([]Event, len(found))
	for i, en := range found {
		events[i] = Event{Type: t.Name, Contact: en.c.id, TimeMS: c.clock, EventID: id.Text, Props: map[schema.PropID]schema.Value{}}
	}
	for _, a := range s.Props {
		p, ok := t.Prop(joinNames(a.Name.Parts))
		if !ok {
			return 0, diag.New(diag.Name, a.Name.Span(), "there is no property %q", joinNames(a.Name.Parts))
		}
		x, err := c.expr(a.X, scope{})
		if err != nil {
			return 0, err
		}
		for i, en := range found {
			if v := x.ev(en); v.ok {
				if events[i].Props[p.ID], err = c.stored(v, p.Type, a.X); err != nil {
					return 0, err
				}
			}
		}
	}
	before := c.db.arrivals
	for _, ev := range events {
		if err := c.db.Track(ev, c.clock); err != nil {
			return 0, err
		}
	}
	return int(c.db.arrivals - before), nil
}
