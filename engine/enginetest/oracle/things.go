package oracle

import (
	"slices"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
	"github.com/zeebo/xxh3"
)

// Keeper is what a Target may also be: a system that keeps objects, the rows of look-ups and the values of lists. A
// system that is not one is spared them.
type Keeper interface {
	// PutObject creates or changes an object; what Set does not name stays. An unknown contact is created.
	PutObject(o Object, nowMS int64) error
	// DropObject removes an object; one that is not there is no error.
	DropObject(o Object, nowMS int64) error
	// PutRow creates or changes the row of a look-up; what set does not name stays, a null Value is stored as one.
	PutRow(lookup, key string, set map[string]schema.Value, nowMS int64) error
	DropRow(lookup, key string, nowMS int64) error
	// SetList adds values to a list or removes them.
	SetList(list string, values []string, add bool, nowMS int64) error
}

// Object names one object, with what it is to become.
type Object struct {
	Type, ID, Contact string
	Set               map[schema.PropID]schema.Value
}

// lookupRow is a row of a look-up, by the number of the column.
type lookupRow map[int]schema.Value

// PutObject creates or changes an object.
func (db *DB) PutObject(o Object, nowMS int64) error {
	t, err := db.objectType(o)
	if err != nil {
		return err
	}
	fresh := map[schema.PropID]schema.Value{}
	for id, v := range o.Set {
		p, ok := t.PropByID(id)
		if !ok || id < schema.FirstPropID || p.Name == schema.ObjectID {
			return refuse(diag.Name, "object %q has no property %d that can be set", o.Type, id)
		}
		if fresh[id], err = fit(p.Type, v); err != nil {
			return err
		}
	}
	db.newest = max(db.newest, nowMS)
	c, ok := db.contacts[o.Contact]
	if !ok {
		c = &contact{id: o.Contact, created: nowMS, attrs: map[schema.AttrID]schema.Value{}}
		db.contacts[o.Contact] = c
	}
	e := c.object(t, o.ID)
	if e == nil {
		e = &event{typ: t.ID, hasID: true, id: xxh3.HashString(o.ID), props: map[schema.PropID]schema.Value{}}
		id, _ := t.Prop(schema.ObjectID)
		e.props[id.ID] = schema.Value{Kind: schema.KindText, S: o.ID}
		c.objects = append(c.objects, e)
	}
	for id, v := range fresh {
		e.props[id] = v
	}
	return nil
}

func (db *DB) objectType(o Object) (*schema.EventType, error) {
	t, ok := db.schema.Event(o.Type)
	switch {
	case !ok || !t.Object:
		return nil, refuse(diag.Name, "there is no object %q", o.Type)
	case o.Contact == "" || len(o.Contact) > schema.MaxIDBytes, o.ID == "" || len(o.ID) > schema.MaxIDBytes:
		return nil, refuse(diag.Invalid, "an id has 1 to %d bytes", schema.MaxIDBytes)
	}
	return t, nil
}

// object finds an object by its type and id.
func (c *contact) object(t *schema.EventType, id string) *event {
	for _, e := range c.objects {
		if e.typ == t.ID && e.id == xxh3.HashString(id) {
			return e
		}
	}
	return nil
}

// DropObject removes an object.
func (db *DB) DropObject(o Object, nowMS int64) error {
	t, err := db.objectType(o)
	if err != nil {
		return err
	}
	db.newest = max(db.newest, nowMS)
	if c, ok := db.contacts[o.Contact]; ok {
		c.objects = slices.DeleteFunc(c.objects, func(e *event) bool { return e.typ == t.ID && e.id == xxh3.HashString(o.ID) })
	}
	return nil
}

// PutRow creates or changes the row of a look-up.
func (db *DB) PutRow(lookup, key string, set map[string]schema.Value, nowMS int64) error {
	t, ok := db.schema.Table(lookup, false)
	if !ok {
		return refuse(diag.Name, "there is no look-up %q", lookup)
	}
	fresh := lookupRow{}
	for name, v := range set {
		i := slices.IndexFunc(t.Columns, func(c schema.Column) bool { return c.Name == name })
		if i < 0 {
			return refuse(diag.Name, "look-up %q has no column %q", lookup, name)
		}
		var err error
		if fresh[i], err = fit(t.Columns[i].Type, v); err != nil {
			return err
		}
	}
	db.newest = max(db.newest, nowMS)
	rows := db.lookups[t.ID]
	if rows == nil {
		rows = map[string]lookupRow{}
		db.lookups[t.ID] = rows
	}
	if rows[key] == nil {
		rows[key] = lookupRow{}
	}
	for i, v := range fresh {
		rows[key][i] = v
	}
	return nil
}

// DropRow removes the row of a look-up.
func (db *DB) DropRow(lookup, key string, nowMS int64) error {
	t, ok := db.schema.Table(lookup, false)
	if !ok {
		return refuse(diag.Name, "there is no look-up %q", lookup)
	}
	db.newest = max(db.newest, nowMS)
	delete(db.lookups[t.ID], key)
	return nil
}

// SetList adds values to a list or removes them.
func (db *DB) SetList(list string, values []string, add bool, nowMS int64) error {
	t, ok := db.schema.Table(list, true)
	if !ok {
		return refuse(diag.Name, "there is no list %q", list)
	}
	db.newest = max(db.newest, nowMS)
	left := slices.DeleteFunc(db.lists[t.ID], func(s string) bool { return slices.Contains(values, s) })
	if add {
		left = append(left, values...)
	}
	db.lists[t.ID] = left
	return nil
}

// forgetTables drops what the schema no longer names.
func (db *DB) forgetTables() {
	has := func(id schema.TableID) bool {
		return slices.ContainsFunc(db.schema.Tables, func(t schema.Table) bool { return t.ID == id })
	}
	for id := range db.lookups {
		if !has(id) {
			delete(db.lookups, id)
		}
	}
	for id := range db.lists {
		if !has(id) {
			delete(db.lists, id)
		}
	}
}
