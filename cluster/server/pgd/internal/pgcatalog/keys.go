package pgcatalog

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/names"
)

// Contacts, objects and look-ups have a primary key, with an index for the tools that find it by that. The contact of an event or an
// object is a foreign key. All keys are the first columns of their tables.

// These are added to the number of a table. A primary key and its index have the same number.
const (
	primaryKeyOffset int64 = 200_000_000
	foreignKeyOffset int64 = 300_000_000
	contactsKeyOID         = contactsOID + primaryKeyOffset
	contactsKeyName        = bind.ContactsTable + "_pkey"
)

// key is a constraint.
type key struct {
	table     *relation
	oid       int64
	name      string
	columns   []string
	isForeign bool
}

func (r *relation) keys() (keys []key) {
	if r.primaryKey != nil {
		keys = append(keys, key{r, r.oid + primaryKeyOffset, r.name + "_pkey", r.primaryKey, false})
	}
	if r.hasContact {
		keys = append(keys, key{r, r.oid + foreignKeyOffset, r.name + "_contact_fkey", []string{names.Contact}, true})
	}
	return keys
}

func (e *evaluation) allKeys() (keys []key) {
	for _, r := range e.allRelations() {
		keys = append(keys, r.keys()...)
	}
	e.allocate(128 * len(keys))
	return keys
}

func (e *evaluation) primaryKeys() []key {
	return slices.DeleteFunc(e.allKeys(), func(k key) bool { return k.isForeign })
}

func (e *evaluation) foreignKeys() []key {
	return slices.DeleteFunc(e.allKeys(), func(k key) bool { return !k.isForeign })
}

// ofKey returns something about the key with a number, or null if there is none.
func (e *evaluation) ofKey(number int64, get func(key) any) any {
	for _, offset := range []int64{primaryKeyOffset, foreignKeyOffset} {
		r := e.relationWith(number - offset)
		if r == nil {
			continue
		}
		for _, k := range r.keys() {
			if k.oid == number {
				return get(k)
			}
		}
	}
	return nil
}

// relationsAndIndexes returns the rows of pg_class.
func (e *evaluation) relationsAndIndexes() []*relation {
	all := slices.Clone(e.allRelations())
	for _, k := range e.primaryKeys() {
		all = append(all, &relation{oid: k.oid, namespace: publicSchema, name: k.name, indexed: k.columns})
	}
	return all
}

func (k key) columnList() string {
	quoted := make([]string, len(k.columns))
	for i, name := range k.columns {
		quoted[i] = quoteName(name)
	}
	return "(" + strings.Join(quoted, ", ") + ")"
}

func (k key) definition() any {
	return choose(k.isForeign, "FOREIGN KEY "+k.columnList()+" REFERENCES contacts(id) ON DELETE CASCADE", "PRIMARY KEY "+k.columnList())
}

func (k key) indexDefinition() any {
	return "CREATE UNIQUE INDEX " + quoteName(k.name) + " ON public." + quoteName(k.table.name) + " USING btree " + k.columnList()
}

func (k key) positions() any { return []any{int64(1), int64(2)}[:len(k.columns)] }
func (k key) ownName() any   { return k.name }
func (k key) tableName() any { return k.table.name }

// JDBC's _pg_expandarray returns records of an element x and its position n. Both are small, and are held as one integer.
const expandedPositions = 1 << 16

func keyFunctions() map[string]function {
	return map[string]function{
		"pg_get_constraintdef": {text, takes(oid, boolean), []any{false}, func(e *evaluation, v []any) any { return e.ofKey(v[0].(int64), key.definition) }},
		"pg_get_indexdef": {text, takes(oid, integer, boolean), []any{zero, false}, func(e *evaluation, v []any) any {
			return e.ofKey(v[0].(int64), func(k key) any {
				if position := v[1].(int64); position > 0 && position <= int64(len(k.columns)) {
					return quoteName(k.columns[position-1])
				}
				return k.indexDefinition()
			})
		}},
		"_pg_expandarray": {arrayOf(integer), takes(arrayOf(integer)), nil, func(e *evaluation, v []any) any {
			records := e.newValues(len(v[0].([]any)))
			for i, element := range v[0].([]any) {
				x, _ := element.(int64)
				records[i] = x*expandedPositions + int64(i+1)
			}
			return records
		}},
		".x": {integer, takes(integer), nil, func(_ *evaluation, v []any) any { return v[0].(int64) / expandedPositions }},
		".n": {integer, takes(integer), nil, func(_ *evaluation, v []any) any { return v[0].(int64) % expandedPositions }},
	}
}

// fieldOfRecord returns the node of (x).name.
func fieldOfRecord(x *node, name string) *node {
	isExpansion := x.kind == callNode && x.name == "_pg_expandarray" && len(x.args) == 1
	switch {
	case isExpansion && name == "x":
		return call("unnest", x.args[0])
	case isExpansion && name == "n":
		return call("generate_series", whole(1), call("array_length", x.args[0], whole(1)))
	}
	return call("."+name, x)
}

// countsFromZero says whether an expression is one of the vectors of pg_index, whose first subscript is 0.
func countsFromZero(x *node) bool {
	return x.kind == nameNode && (x.name == "indkey" || strings.HasSuffix(x.name, "indoption"))
}

func (e *evaluation) pgConstraint() rowSet {
	ifForeign := func(a, b any) func(key) any { return func(k key) any { return choose(k.isForeign, a, b) } }
	return listed(e, e.allKeys, []field[key]{
		{"oid", oid, func(k key) any { return k.oid }},
		{"conname", text, key.ownName},
		{"contype", text, ifForeign("f", "p")},
		{"conrelid", oid, func(k key) any { return k.table.oid }},
		{"conindid", oid, func(k key) any { return choose(k.isForeign, contactsKeyOID, k.oid) }},
		{"conkey", arrayOf(integer), key.positions},
		{"confrelid", oid, ifForeign(contactsOID, zero)},
		{"confkey", arrayOf(integer), ifForeign([]any{int64(1)}, nil)},
		{"confupdtype", text, ifForeign("a", " ")}, {"confdeltype", text, ifForeign("c", " ")}, {"confmatchtype", text, ifForeign("s", " ")},
	}, same{
		"connamespace": namespaceOIDs[publicSchema], "condeferrable condeferred": false, "conislocal connoinherit convalidated": true,
		"coninhcount conparentid contypid": zero,
	})
}

func (e *evaluation) pgIndex() rowSet {
	return listed(e, e.primaryKeys, []field[key]{
		{"indexrelid", oid, func(k key) any { return k.oid }},
		{"indrelid", oid, func(k key) any { return k.table.oid }},
		{"indnatts indnkeyatts", integer, func(k key) any { return int64(len(k.columns)) }},
		{"indkey", arrayOf(integer), key.positions},
		{"indoption", arrayOf(integer), func(k key) any { return slices.Repeat([]any{zero}, len(k.columns)) }},
	}, same{
		"indimmediate indislive indisprimary indisready indisunique indisvalid": true,
		"indisclustered indisexclusion indisreplident indnullsnotdistinct":      false,
	})
}

func (e *evaluation) pgIndexes() rowSet {
	return listed(e, e.primaryKeys, []field[key]{{"tablename", text, key.tableName}, {"indexname", text, key.ownName}, {"indexdef", text, key.indexDefinition}},
		same{"schemaname": publicSchema})
}

func (e *evaluation) standardConstraints() rowSet {
	return listed(e, e.allKeys, []field[key]{
		{"constraint_name", text, key.ownName}, {"table_name", text, key.tableName},
		{"constraint_type", text, func(k key) any { return choose(k.isForeign, "FOREIGN KEY", "PRIMARY KEY") }},
	}, same{"constraint_catalog table_catalog": e.Base, "constraint_schema table_schema": publicSchema, "initially_deferred is_deferrable": "NO", "enforced": "YES"})
}

func (e *evaluation) standardReferences() rowSet {
	return listed(e, e.foreignKeys, []field[key]{{"constraint_name", text, key.ownName}}, same{
		"constraint_catalog unique_constraint_catalog": e.Base, "constraint_schema unique_constraint_schema": publicSchema,
		"unique_constraint_name": contactsKeyName, "match_option": "NONE", "update_rule": "NO ACTION", "delete_rule": "CASCADE",
	})
}

// keyColumn is a column of a key.
type keyColumn struct {
	key
	index int
}

func (e *evaluation) ofKeyColumns(fields []field[keyColumn]) rowSet {
	load := func() (columns []keyColumn) {
		for _, k := range e.allKeys() {
			for i := range k.columns {
				columns = append(columns, keyColumn{k, i})
			}
		}
		return columns
	}
	return listed(e, load, append(fields, field[keyColumn]{"constraint_name", text, keyColumn.ownName}),
		same{"constraint_catalog table_catalog": e.Base, "constraint_schema table_schema": publicSchema})
}

func (e *evaluation) standardKeyColumns() rowSet {
	return e.ofKeyColumns([]field[keyColumn]{
		{"table_name", text, keyColumn.tableName},
		{"column_name", text, func(c keyColumn) any { return c.columns[c.index] }},
		{"ordinal_position", integer, func(c keyColumn) any { return int64(c.index + 1) }},
		{"position_in_unique_constraint", integer, func(c keyColumn) any { return choose(c.isForeign, int64(1), nil) }},
	})
}

// standardConstraintColumns has, for a foreign key, the column to which it points.
func (e *evaluation) standardConstraintColumns() rowSet {
	return e.ofKeyColumns([]field[keyColumn]{
		{"table_name", text, func(c keyColumn) any { return choose(c.isForeign, bind.ContactsTable, c.table.name) }},
		{"column_name", text, func(c keyColumn) any { return choose(c.isForeign, "id", c.columns[c.index]) }},
	})
}
