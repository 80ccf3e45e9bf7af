package enginetest

import (
	"maps"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/enginetest/oracle"
	"github.com/musterdb/muster/engine/exec/lookup"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

var _ oracle.Keeper = (*Base)(nil)

// PutObject creates or changes an object.
func (b *Base) PutObject(o oracle.Object, nowMS int64) error {
	et, err := b.objectType(o)
	if err != nil {
		return err
	}
	set, err := properties(et, o.Set)
	if err != nil {
		return err
	}
	var rows change.Rows
	rows.Begin()
	for _, p := range et.Props {
		if _, given := o.Set[p.ID]; !given {
			continue
		}
		op := change.OpSet
		if _, known := set[p.ID]; !known {
			op = change.OpNull
		}
		rows.Put(uint32(p.ID), p.Type, op, set[p.ID])
	}
	return b.objects(o, &change.Objects{Stamp: nowMS, Event: et.ID, Props: rows.Columns()})
}

// DropObject removes an object.
func (b *Base) DropObject(o oracle.Object, nowMS int64) error {
	et, err := b.objectType(o)
	if err != nil {
		return err
	}
	return b.objects(o, &change.Objects{Stamp: nowMS, Event: et.ID, Delete: true})
}

func (b *Base) objectType(o oracle.Object) (*schema.EventType, error) {
	et, ok := b.schema.Event(o.Type)
	switch {
	case !ok || !et.Object:
		return nil, refuse(diag.Name, "there is no object %q", o.Type)
	case o.ID == "" || len(o.ID) > schema.MaxIDBytes:
		return nil, refuse(diag.Invalid, "an object's id has 1 to %d bytes", schema.MaxIDBytes)
	}
	for _, p := range et.Props {
		if _, set := o.Set[p.ID]; set && p.Name == schema.ObjectID {
			return nil, refuse(diag.Invalid, "an object's id cannot be set")
		}
	}
	return et, checkID(o.Contact)
}

func (b *Base) objects(o oracle.Object, part *change.Objects) error {
	if err := b.Flush(); err != nil {
		return err
	}
	part.IDs.AppendString(o.Contact)
	part.Objects.AppendString(o.ID)
	b.newest = max(b.newest, part.Stamp)
	res, err := b.apply(&change.Change{Parts: []change.Part{part}}, part.Stamp)
	if err == nil && len(res.Rejected) > 0 {
		err = refuse(diag.Invalid, "%s", res.Rejected[0].Reason)
	}
	return err
}

// tables are the rows of look-ups and the values of lists, which the catalog holds for a node. What they hold is
// replaced and never changed, so that a copy is a snapshot.
type tables struct {
	zone    string
	version uint64
	lookups map[schema.TableID]*lookupRows
	lists   map[schema.TableID]*listRows
}

var _ bind.Tables = tables{}

// Lookup returns the rows of a look-up; one that nobody wrote to has none.
func (t tables) Lookup(id schema.TableID) plan.LookupRows {
	if l, ok := t.lookups[id]; ok {
		return l
	}
	return &lookupRows{}
}

// List returns the values of a list.
func (t tables) List(id schema.TableID) bind.ListRows {
	if l, ok := t.lists[id]; ok {
		return l
	}
	return &listRows{zone: t.zone}
}

// lookupRows are the rows of a look-up, by key and number of the column.
type lookupRows struct {
	version  uint64
	rows     map[string]map[int]schema.Value
	types    []schema.Type
	columnar *lookup.Table
}

// Columnar returns the rows as vectors read them.
func (l *lookupRows) Columnar() *lookup.Table { return l.columnar }

// Settle implements lookup.Source.
func (l *lookupRows) Settle(memory *lookup.Budget) *lookup.Columns {
	keys := slices.Sorted(maps.Keys(l.rows))
	cells := func(i, column int) schema.Value { return l.rows[keys[i]][column] }
	return lookup.Empty(l.types).WithKeys(keys, make([]uint32, len(keys)), cells, memory)
}

// Version rises with every change of any table.
func (l *lookupRows) Version() uint64 { return l.version }

// Len returns the number of rows.
func (l *lookupRows) Len() int { return len(l.rows) }

// Value returns the value of a column.
func (l *lookupRows) Value(key string, column int) schema.Value { return l.rows[key][column] }

// ValueByHash returns the value of a column by the key's hash.
func (l *lookupRows) ValueByHash(hash uint64, column int) schema.Value {
	for key, row := range l.rows {
		if xxh3.HashString(key) == hash {
			return row[column]
		}
	}
	return schema.Value{}
}

// Gaps returns the first column, and the keys of the rows in which it is null.
func (l *lookupRows) Gaps() (column int, keys []string) {
	for key, row := range l.rows {
		if row[0].Null() {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return 0, keys
}

type listRows struct {
	version uint64
	zone    string
	texts   []string
}

// Version rises with every change of any table.
func (l *listRows) Version() uint64 { return l.version }

// Len returns the number of values.
func (l *listRows) Len() int { return len(l.texts) }

// Values reads the texts as a type, as the oracle reads them: how files' texts are read is held elsewhere.
func (l *listRows) Values(t schema.Type) []schema.Value {
	var out []schema.Value
	for _, s := range l.texts {
		if v, ok := oracle.ReadListed(l.zone, s, t); ok {
			out = append(out, v)
		}
	}
	return out
}

// Share gives the base the look-ups and lists of another, after a Replay: no shard's log holds them.
func (b *Base) Share(from *Base) { b.tables = from.tables }

// changeTables makes the next version of the tables.
func (b *Base) changeTables(nowMS int64) *tables {
	t := &b.tables
	t.zone = b.schema.Options.TimeZone
	t.version++
	t.lookups, t.lists = maps.Clone(t.lookups), maps.Clone(t.lists)
	if t.lookups == nil {
		t.lookups, t.lists = map[schema.TableID]*lookupRows{}, map[schema.TableID]*listRows{}
	}
	b.newest = max(b.newest, nowMS)
	return t
}

// PutRow creates or changes the row of a look-up.
func (b *Base) PutRow(lookup, key string, set map[string]schema.Value, nowMS int64) error {
	table, ok := b.schema.Table(lookup, false)
	if !ok {
		return refuse(diag.Name, "there is no look-up %q", lookup)
	}
	fresh := map[int]schema.Value{}
	for name, v := range set {
		i := slices.IndexFunc(table.Columns, func(c schema.Column) bool { return c.Name == name })
		if i < 0 {
			return refuse(diag.Name, "look-up %q has no column %q", lookup, name)
		}
		var err error
		if fresh[i], err = fit(table.Columns[i].Type, v); err != nil {
			return err
		}
	}
	b.editRows(table.ID, nowMS, func(rows map[string]map[int]schema.Value) {
		row := maps.Clone(rows[key])
		if row == nil {
			row = map[int]schema.Value{}
		}
		maps.Copy(row, fresh)
		rows[key] = row
	})
	return nil
}

// DropRow removes the row of a look-up.
func (b *Base) DropRow(lookup, key string, nowMS int64) error {
	table, ok := b.schema.Table(lookup, false)
	if !ok {
		return refuse(diag.Name, "there is no look-up %q", lookup)
	}
	b.editRows(table.ID, nowMS, func(rows map[string]map[int]schema.Value) { delete(rows, key) })
	return nil
}

func (b *Base) editRows(id schema.TableID, nowMS int64, edit func(map[string]map[int]schema.Value)) {
	t := b.changeTables(nowMS)
	rows := map[string]map[int]schema.Value{}
	if old, ok := t.lookups[id]; ok {
		rows = maps.Clone(old.rows)
	}
	edit(rows)
	var types []schema.Type
	at := slices.IndexFunc(b.schema.Tables, func(t schema.Table) bool { return t.ID == id })
	for _, c := range b.schema.Tables[at].Columns {
		types = append(types, c.Type)
	}
	next := &lookupRows{version: t.version, rows: rows, types: types}
	next.columnar = lookup.New(next, types)
	t.lookups[id] = next
}

// SetList adds values to a list or removes them.
func (b *Base) SetList(list string, values []string, add bool, nowMS int64) error {
	table, ok := b.schema.Table(list, true)
	if !ok {
		return refuse(diag.Name, "there is no list %q", list)
	}
	t := b.changeTables(nowMS)
	next := &listRows{version: t.version, zone: t.zone}
	if old, ok := t.lists[table.ID]; ok {
		next.texts = slices.DeleteFunc(slices.Clone(old.texts), func(s string) bool { return slices.Contains(values, s) })
	}
	if add {
		next.texts = append(next.texts, slices.Compact(slices.Sorted(slices.Values(values)))...)
	}
	t.lists[table.ID] = next
	return nil
}
