package pgcatalog

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/cluster/server/pgd/internal/pglex"
	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/storage/schema"
)

// The schemas.
const (
	systemSchema      = "pg_catalog"
	informationSchema = "information_schema"
	publicSchema      = "public"
	segmentSchema     = "segments"
)

var namespaces = []string{systemSchema, publicSchema, informationSchema, segmentSchema}

// The numbers of objects. Those of tables and views follow from their ids, so they are the same on all nodes.
var namespaceOIDs = map[string]int64{systemSchema: 11, publicSchema: 2200, informationSchema: 13_000, segmentSchema: 16_384}

const (
	ownerOID      int64 = 10
	heapOID       int64 = 2
	btreeOID      int64 = 403
	tablespaceOID int64 = 1663
	contactsOID   int64 = 20_000
	firstEvent    int64 = 1_000_000
	firstLookup   int64 = 500_000_000
	firstSegment  int64 = 1_000_000_000
	firstView     int64 = 1_500_000_000
	firstRoutine  int64 = 3_000
	firstBase     int64 = 17_000
)

// relation is a table, a view, or a segment as a view of contacts.
type relation struct {
	oid             int64
	namespace, name string
	table           string // whose columns it has
	view            *schema.View

	primaryKey []string
	hasContact bool     // its rows are events or objects
	indexed    []string // the columns of an index, which only pg_class lists
}

func (r *relation) isIndex() bool { return r.indexed != nil }

func (r *relation) isView() bool { return r.namespace == segmentSchema || r.view != nil }

func (r *relation) isLookup() bool { return r.oid >= firstLookup && r.oid < firstSegment }

// definition returns the text of a view, else null. The relation may be nil.
func (r *relation) definition() any {
	if r == nil || !r.isView() {
		return nil
	}
	if r.view != nil {
		return r.view.Text
	}
	return "SELECT * FROM contacts WHERE IN SEGMENT " + lex.Quote(r.name, '"')
}

// catalog is what an evaluation has read so far. It reads each part once, so a query sees one version of the schema.
type catalog struct {
	schema    *schema.Schema
	relations []*relation // by their numbers
	columns   map[string][]pgvalue.Column
}

func newTable(number int64, name string, primaryKey ...string) *relation {
	return &relation{oid: number, namespace: publicSchema, name: name, table: name, primaryKey: primaryKey}
}

func (e *evaluation) allRelations() []*relation {
	if e.relations != nil {
		return e.relations
	}
	var err error
	e.schema, err = e.Schema(e.ctx)
	must(err)
	if e.relations = []*relation{}; e.schema == nil {
		return e.relations
	}
	for _, table := range names.WritableRelations(e.schema) {
		e.relations = append(e.relations, relationOf(table))
	}
	for _, s := range e.schema.Segments {
		if !s.Building && !s.Waterfall() {
			e.relations = append(e.relations, &relation{oid: firstSegment + int64(s.ID), namespace: segmentSchema, name: s.Name, table: bind.ContactsTable})
		}
	}
	for i := range e.schema.Views {
		e.relations = append(e.relations, viewRelation(&e.schema.Views[i]))
	}
	slices.SortFunc(e.relations, func(a, b *relation) int { return cmp.Compare(a.oid, b.oid) })
	return e.relations
}

func relationOf(table names.Relation) *relation {
	switch table.Kind {
	case names.ContactsRelation:
		return newTable(contactsOID, table.Name, "id")
	case names.LookupRelation:
		return newTable(firstLookup+int64(table.Table.ID), table.Name, table.Table.Key)
	}
	r := newTable(firstEvent+int64(table.Event.ID), table.Name)
	r.hasContact = true
	if table.Kind == names.ObjectRelation {
		r.primaryKey = []string{names.Contact, schema.ObjectID}
	}
	return r
}

func (e *evaluation) relationWith(number int64) *relation {
	if i, ok := slices.BinarySearchFunc(e.allRelations(), number, func(r *relation, n int64) int { return cmp.Compare(r.oid, n) }); ok {
		return e.relations[i]
	}
	return nil
}

func (e *evaluation) columnsOf(r *relation) []pgvalue.Column {
	if e.columns == nil {
		e.columns = map[string][]pgvalue.Column{}
	}
	if e.columns[r.table] == nil && r.view != nil {
		e.columns[r.table] = e.columnsOfView(r.table)
	}
	if e.columns[r.table] == nil && r.isLookup() {
		e.columns[r.table] = e.columnsOfLookup(r.table)
	}
	if e.columns[r.table] == nil {
		items := bind.AllColumns(r.table, e.schema)
		e.allocate(64 * len(items))
		for _, item := range items {
			e.columns[r.table] = append(e.columns[r.table], pgvalue.ColumnOf(item.Name, item.X.Type().Type))
		}
	}
	return e.columns[r.table]
}

func (e *evaluation) columnsOfLookup(name string) []pgvalue.Column {
	t, _ := e.schema.Table(name, false)
	e.allocate(64 * (1 + len(t.Columns)))
	columns := []pgvalue.Column{pgvalue.ColumnOf(t.Key, e.KeyType(e.schema, t))}
	for _, c := range t.Columns {
		columns = append(columns, pgvalue.ColumnOf(c.Name, c.Type))
	}
	return columns
}

// attribute is a column of a relation.
type attribute struct {
	pgvalue.Column
	number int64 // from 1
	inKey  bool
}

// routines are the functions that read and write the types, each name once. pg_proc has nothing else.
var routines = func() (names []string) {
	for _, t := range pgvalue.Types {
		names = append(names, t.Routines+"in", t.Routines+"out", t.Routines+"recv", t.Routines+"send")
	}
	slices.Sort(names)
	return slices.Compact(names)
}()

func routineNamed(name string) any {
	if i, ok := slices.BinarySearch(routines, name); ok {
		return firstRoutine + int64(i)
	}
	return nil
}

// objectNamed returns the number of a relation, type or function, or null.
func (e *evaluation) objectNamed(written string, kind pgvalue.OID) any {
	e.spend(10 + len(written))
	if number, err := (pgvalue.Format{Type: oid}).Decode([]byte(written)); err == nil {
		return number.I
	}
	namespace, name := lastName(written)
	switch kind {
	case pgvalue.Regnamespace:
		if number, ok := namespaceOIDs[name]; ok {
			return number
		}
	case pgvalue.Regproc:
		return routineNamed(name)
	case pgvalue.Regtype:
		if t := ReadType(new(pglex.New(written))).OID; t != 0 {
			return int64(t)
		}
	case pgvalue.Regclass:
		if number, ok := systemTableOIDs[name]; ok && cmp.Or(namespace, systemSchema) == systemSchema {
			return number
		}
		if namespace = cmp.Or(namespace, publicSchema); isSystem(namespace) {
			return nil
		}
		e.spend(len(e.allRelations()) / 4)
		if i := slices.IndexFunc(e.relations, func(r *relation) bool { return r.name == name && r.namespace == namespace }); i >= 0 {
			return e.relations[i].oid
		}
	}
	return nil
}

// nameOfObject returns how a number of a type such as regclass is written, or "".
func (e *evaluation) nameOfObject(number int64, kind pgvalue.OID) string {
	switch {
	case kind == pgvalue.Regtype:
		return formatType(number, -1)
	case kind == pgvalue.Regproc && number >= firstRoutine && number < firstRoutine+int64(len(routines)):
		return routines[number-firstRoutine]
	case kind == pgvalue.Regnamespace:
		for name, own := range namespaceOIDs {
			if own == number {
				return name
			}
		}
		return ""
	case kind != pgvalue.Regclass:
		return ""
	case e.relationWith(number) == nil:
		index, _ := e.ofKey(number, func(k key) any { return quoteName(k.name) }).(string)
		return index
	}
	r := e.relationWith(number)
	if r.namespace == segmentSchema {
		return segmentSchema + "." + quoteName(r.name)
	}
	return quoteName(r.name)
}
