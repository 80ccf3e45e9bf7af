package pgcatalog

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/relational"
)

// field is columns of a system table that have the same values. The table's rows are things of the type T.
type field[T any] struct {
	names string // with blanks between them
	typ   pgvalue.OID
	get   func(T) any
}

// same has columns whose value is the same in all rows, by their names.
type same map[string]any

// declaredTypes has the columns of system tables that hold texts under another type. A column's name means the same in all tables.
var declaredTypes = func() map[string]pgvalue.OID {
	const (
		names = `amname attname conname constraint_name datname nspname proname relname rolname spcname typname usename
			schemaname tablename tableowner viewname viewowner
			catalog_name column_name schema_name schema_owner table_catalog table_name table_schema udt_catalog udt_name udt_schema`
		varchars = "data_type is_generated is_identity is_insertable_into is_nullable is_typed is_updatable table_type view_definition"
	)
	types := map[string]pgvalue.OID{}
	for column := range strings.FieldsSeq(names) {
		types[column] = pgvalue.Name
	}
	for column := range strings.FieldsSeq(varchars) {
		types[column] = pgvalue.Varchar
	}
	return types
}()

// define returns a system table. open finds its rows for the values of some arguments: their number, and each by its position.
func define[T any](e *evaluation, args []expr, open func(args []any) (int, func(row int) T), fields []field[T], constants same) rowSet {
	for _, names := range slices.Sorted(maps.Keys(constants)) {
		f := field[T]{names, text, func(T) any { return constants[names] }}
		switch constants[names].(type) {
		case bool:
			f.typ = boolean
		case int64:
			f.typ = integer
		}
		fields = append(fields, f)
	}
	var columns []column
	var getters []func(T) any
	for _, f := range fields {
		for name := range strings.FieldsSeq(f.names) {
			c := e.newColumn(name, f.typ)
			c.declared = declaredTypes[name]
			columns = append(columns, c)
			getters = append(getters, f.get)
		}
	}
	return e.scan(columns, args, func(args []any) (int, func(row, column int) any) {
		count, at := open(args)
		return count, func(row, column int) any { return getters[column](at(row)) }
	})
}

// listed is define for things that are all at hand once one is needed. Nothing is loaded before that.
func listed[T any](e *evaluation, load func() []T, fields []field[T], constants same) rowSet {
	all := sync.OnceValue(load)
	open := func([]any) (int, func(int) T) { return len(all()), func(row int) T { return all()[row] } }
	return define(e, nil, open, fields, constants)
}

func these[T any](all ...T) func() []T { return func() []T { return all } }

func itself(name string) any { return name }

func choose(first bool, a, b any) any {
	if first {
		return a
	}
	return b
}

const zero, minusOne = int64(0), int64(-1)

var systemTables = map[string]func(*evaluation) rowSet{
	"pg_namespace": (*evaluation).pgNamespace, "pg_class": (*evaluation).pgClass, "pg_attribute": (*evaluation).pgAttribute,
	"pg_type": (*evaluation).pgType, "pg_proc": (*evaluation).pgProc, "pg_database": (*evaluation).pgDatabase, "pg_settings": (*evaluation).pgSettings,
	"pg_roles": (*evaluation).pgRoles, "pg_user": (*evaluation).pgUser, "pg_am": (*evaluation).pgAm, "pg_tables": (*evaluation).pgTables,
	"pg_views": (*evaluation).pgViews, "pg_tablespace": (*evaluation).pgTablespace, "information_schema.schemata": (*evaluation).standardSchemata,
	"information_schema.tables": (*evaluation).standardTables, "information_schema.views": (*evaluation).standardViews,
	"information_schema.columns": (*evaluation).standardColumns,

	"pg_depend": (*evaluation).pgDepend, "pg_rewrite": (*evaluation).pgRewrite,

	"pg_constraint": (*evaluation).pgConstraint, "pg_index": (*evaluation).pgIndex, "pg_indexes": (*evaluation).pgIndexes,
	"information_schema.table_constraints": (*evaluation).standardConstraints, "information_schema.referential_constraints": (*evaluation).standardReferences,
	"information_schema.key_column_usage": (*evaluation).standardKeyColumns, "information_schema.constraint_column_usage": (*evaluation).standardConstraintColumns,
}

func (e *evaluation) systemTable(f *from, name string) rowSet {
	if name == "pg_stat_activity" {
		e.warn(diag.Warning{Span: f.at, Msg: "pg_stat_activity is always empty here", Hint: "SHOW QUERIES lists the statements that run, and KILL ends one"})
	}
	if systemTables[name] == nil {
		e.lack(&node{at: f.at}, "table", name)
		return rowSet{op: &relational.Values{}}
	}
	return systemTables[name](e)
}

func (e *evaluation) pgNamespace() rowSet {
	return listed(e, these(namespaces...), []field[string]{
		{"oid", oid, func(name string) any { return namespaceOIDs[name] }},
		{"nspname", text, itself},
	}, same{"nspowner": ownerOID})
}

func oidOf(r *relation) any       { return r.oid }
func nameOf(r *relation) any      { return r.name }
func namespaceOf(r *relation) any { return r.namespace }

// pgClass has no pages, or DuckDB would scan by them.
func (e *evaluation) pgClass() rowSet {
	return listed(e, e.relationsAndIndexes, []field[*relation]{
		{"oid", oid, oidOf},
		{"relname", text, nameOf},
		{"relnamespace", oid, func(r *relation) any { return namespaceOIDs[r.namespace] }},
		{"relkind", text, func(r *relation) any { return choose(r.isView(), "v", choose(r.isIndex(), "i", "r")) }},
		{"relam", oid, func(r *relation) any { return choose(r.isView(), zero, choose(r.isIndex(), btreeOID, heapOID)) }},
		{"relnatts", integer, func(r *relation) any {
			if r.isIndex() {
				return int64(len(r.indexed))
			}
			return int64(len(e.columnsOf(r)))
		}},
		{"relhasindex", boolean, func(r *relation) any { return r.primaryKey != nil }},
		// psql looks for foreign keys only if a table has triggers.
		{"relhastriggers", boolean, func(r *relation) any { return r.hasContact || r.oid == contactsOID }},
	}, same{
		"relowner": ownerOID, "relpersistence": "p", "relreplident": "d", "reltuples": minusOne, "relispopulated": true,
		"relchecks reloftype relpages reltablespace reltoastrelid reltype":                         zero,
		"relforcerowsecurity relhasrules relhassubclass relispartition relisshared relrowsecurity": false,
	})
}

// ofAttributes defines a table with a row for each column, of which a base may have millions. It is a lateral join of the relations
// with their columns, so the planner applies conditions and joins to the relations first.
func (e *evaluation) ofAttributes(ofRelation []field[*relation], fields []field[attribute], constants same) rowSet {
	relations := listed(e, e.allRelations, append(ofRelation, field[*relation]{"oid", oid, oidOf}), nil)
	shown, key := relations.columns[:len(ofRelation)], relations.columns[len(ofRelation)]
	open := func(args []any) (int, func(int) attribute) {
		r := e.relationWith(args[0].(int64))
		columns := e.columnsOf(r)
		return len(columns), func(row int) attribute {
			return attribute{columns[row], int64(row + 1), row < len(r.primaryKey) || row == 0 && r.hasContact}
		}
	}
	attributes := define(e, []expr{key.expr}, open, fields, constants)
	return rowSet{&relational.LateralJoin{Left: relations.op, Right: attributes.op}, slices.Concat(shown, attributes.columns)}
}

func (e *evaluation) pgAttribute() rowSet {
	return e.ofAttributes([]field[*relation]{{"attrelid", oid, oidOf}}, []field[attribute]{
		{"attname", text, func(a attribute) any { return a.Name }},
		{"atttypid", oid, func(a attribute) any { return int64(a.Type) }},
		{"attlen", integer, func(a attribute) any { return int64(a.Type.Type().Size) }},
		{"attnum", integer, func(a attribute) any { return a.number }},
		{"atttypmod", integer, func(a attribute) any { return int64(a.Modifier) }},
		{"attnotnull", boolean, func(a attribute) any { return a.inKey }},
		{"attndims", integer, func(a attribute) any { return choose(a.Type == texts, int64(1), zero) }},
	}, same{
		"attcollation attinhcount": zero, "attstattarget": minusOne, "atthasdef attisdropped": false, "attislocal": true,
		"attcompression attgenerated attidentity": "", "attstorage": "p",
	})
}

func (e *evaluation) pgType() rowSet {
	routine := func(suffix string) func(pgvalue.Type) any {
		return func(t pgvalue.Type) any { return routineNamed(t.Routines + suffix) }
	}
	return listed(e, these(pgvalue.Types...), []field[pgvalue.Type]{
		{"oid", oid, func(t pgvalue.Type) any { return int64(t.OID) }},
		{"typname", text, func(t pgvalue.Type) any { return t.Name }},
		{"typlen", integer, func(t pgvalue.Type) any { return int64(t.Size) }},
		{"typcategory", text, func(t pgvalue.Type) any { return string(t.Category) }},
		{"typelem", oid, func(t pgvalue.Type) any { return int64(t.Element) }},
		{"typarray", oid, func(t pgvalue.Type) any { return int64(t.Array) }},
		{"typinput", pgvalue.Regproc, routine("in")}, {"typoutput", pgvalue.Regproc, routine("out")},
		{"typreceive", pgvalue.Regproc, routine("recv")}, {"typsend", pgvalue.Regproc, routine("send")},
	}, same{
		"typnamespace": namespaceOIDs[systemSchema], "typowner": ownerOID, "typtype": "b", "typdelim": ",", "typtypmod": minusOne,
		"typbasetype typcollation typndims typrelid": zero, "typnotnull": false, "typisdefined": true,
	})
}

func (e *evaluation) pgProc() rowSet {
	return listed(e, these(routines...), []field[string]{{"oid", oid, routineNamed}, {"proname", text, itself}},
		same{"pronamespace": namespaceOIDs[systemSchema], "proowner": ownerOID, "prokind": "f"})
}

func (e *evaluation) pgDatabase() rowSet {
	var bases []string
	load := func() []string {
		var err error
		bases, err = e.Bases(e.ctx)
		must(err)
		slices.Sort(bases)
		return bases
	}
	return listed(e, load, []field[string]{
		{"oid", oid, func(name string) any {
			i, _ := slices.BinarySearch(bases, name)
			return firstBase + int64(i)
		}},
		{"datname", text, itself},
	}, same{
		"datdba": ownerOID, "encoding": int64(6), "datcollate datctype": "C", "datlocprovider": "c", "datallowconn": true, "datistemplate": false,
		"datconnlimit": minusOne, "dattablespace": tablespaceOID,
	})
}

func (e *evaluation) pgSettings() rowSet {
	settings := sync.OnceValue(e.Settings)
	return listed(e, func() []string { return slices.Sorted(maps.Keys(settings())) }, []field[string]{
		{"name", text, itself},
		{"setting", text, func(name string) any { return settings()[name] }},
	}, nil)
}

// pgRoles has the caller alone, who is shown as the owner of everything.
func (e *evaluation) pgRoles() rowSet {
	return listed(e, these(e.User), []field[string]{{"rolname", text, itself}}, same{
		"oid": ownerOID, "rolcanlogin rolinherit": true, "rolbypassrls rolcreatedb rolcreaterole rolreplication rolsuper": false, "rolconnlimit": minusOne,
	})
}

func (e *evaluation) pgUser() rowSet {
	return listed(e, these(e.User), []field[string]{{"usename", text, itself}}, same{"usesysid": ownerOID, "usebypassrls usecreatedb userepl usesuper": false})
}

func (e *evaluation) pgAm() rowSet {
	return listed(e, these("heap", "btree"), []field[string]{
		{"amname", text, itself},
		{"amtype", text, func(name string) any { return choose(name == "heap", "t", "i") }},
		{"oid", oid, func(name string) any { return choose(name == "heap", heapOID, btreeOID) }},
	}, nil)
}

func (e *evaluation) pgTablespace() rowSet {
	return listed(e, these("pg_default"), []field[string]{{"spcname", text, itself}}, same{"oid": tablespaceOID, "spcowner": ownerOID})
}

func (e *evaluation) relationsThat(are func(*relation) bool) func() []*relation {
	return func() []*relation {
		return slices.DeleteFunc(slices.Clone(e.allRelations()), func(r *relation) bool { return !are(r) })
	}
}

func (e *evaluation) pgTables() rowSet {
	return listed(e, e.relationsThat(func(r *relation) bool { return !r.isView() }), []field[*relation]{
		{"schemaname", text, namespaceOf}, {"tablename", text, nameOf}, {"hasindexes", boolean, func(r *relation) any { return r.primaryKey != nil }},
	}, same{"tableowner": e.User, "hasrules hastriggers rowsecurity": false})
}

func (e *evaluation) pgViews() rowSet {
	return listed(e, e.relationsThat((*relation).isView), []field[*relation]{
		{"schemaname", text, namespaceOf}, {"viewname", text, nameOf}, {"definition", text, (*relation).definition},
	}, same{"viewowner": e.User})
}

func (e *evaluation) standardSchemata() rowSet {
	return listed(e, these(namespaces...), []field[string]{{"schema_name", text, itself}}, same{"catalog_name": e.Base, "schema_owner": e.User})
}

func (e *evaluation) standardTables() rowSet {
	return listed(e, e.allRelations, []field[*relation]{
		{"table_catalog", text, func(*relation) any { return e.Base }},
		{"table_schema", text, namespaceOf},
		{"table_name", text, nameOf},
		{"table_type", text, func(r *relation) any { return choose(r.isView(), "VIEW", "BASE TABLE") }},
		{"is_insertable_into", text, func(r *relation) any { return choose(r.isView(), "NO", "YES") }},
	}, same{"is_typed": "NO"})
}

func (e *evaluation) standardViews() rowSet {
	return listed(e, e.relationsThat((*relation).isView), []field[*relation]{
		{"table_schema", text, namespaceOf}, {"table_name", text, nameOf}, {"view_definition", text, (*relation).definition},
	}, same{"table_catalog": e.Base, "is_insertable_into is_updatable": "NO"})
}

func (e *evaluation) standardColumns() rowSet {
	digits := func(a attribute) (precision, radix, scale any) {
		switch p, s := pgvalue.Digits(a.Modifier); a.Type {
		case pgvalue.Numeric:
			return int64(p), int64(10), int64(s)
		case bigint:
			return int64(64), int64(2), zero
		case float:
			return int64(53), int64(2), nil
		}
		return nil, nil, nil
	}
	ofRelation := []field[*relation]{
		{"table_catalog", text, func(*relation) any { return e.Base }}, {"table_schema", text, namespaceOf}, {"table_name", text, nameOf},
	}
	return e.ofAttributes(ofRelation, []field[attribute]{
		{"column_name", text, func(a attribute) any { return a.Name }},
		{"ordinal_position", integer, func(a attribute) any { return a.number }},
		{"data_type", text, func(a attribute) any { return choose(a.Type == texts, "ARRAY", a.Type.Type().SQLName) }},
		{"udt_name", text, func(a attribute) any { return a.Type.Type().Name }},
		{"numeric_precision", integer, func(a attribute) any { precision, _, _ := digits(a); return precision }},
		{"numeric_precision_radix", integer, func(a attribute) any { _, radix, _ := digits(a); return radix }},
		{"numeric_scale", integer, func(a attribute) any { _, _, scale := digits(a); return scale }},
		{"is_nullable", text, func(a attribute) any { return choose(a.inKey, "NO", "YES") }},
	}, same{"is_identity is_updatable": "NO", "is_generated": "NEVER", "udt_catalog": e.Base, "udt_schema": systemSchema})
}
