package names

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// SQL names a column [[[base.]schema.]table.]column. This file resolves the base and the schema, for reads and writes. Whatever binds a
// statement afterwards knows only table.column.

// ResolveQualified checks the bases that a statement names, and shortens each column with a schema to table.column. A name that fits no
// table in scope is left for the binder to report. It returns stmt itself if there is nothing to resolve, and never changes it.
func ResolveQualified[S ast.Stmt](stmt S, sch *schema.Schema) (S, error) {
	if !mayBeQualified(stmt) {
		return stmt, nil
	}
	resolved := ast.Rewrite(stmt, func(ast.Expr) ast.Expr { return nil })
	r := &qualifierResolver{sch: sch, ctes: map[string]int{}}
	r.statement(resolved)
	return resolved, r.err
}

// CheckBase refuses the base before a table's schema unless it is the statement's own. base may be nil.
func CheckBase(base *ast.Ident, own string) error {
	if base == nil || base.Name == own {
		return nil
	}
	return diag.New(diag.NotYet, base.At, "a statement on the base %s cannot use a table of %s", phrase.Name(own), phrase.Name(base.Name)).
		WithHint("leave the base out, or send the statement to that base")
}

// mayBeQualified spares most statements the copy.
func mayBeQualified(stmt ast.Stmt) bool {
	found := ast.BaseOfWrite(stmt) != nil
	for _, q := range ast.Selects(stmt) {
		found = found || namesBase(q.Source) || slices.ContainsFunc(q.Items, isQualifiedStar)
	}
	for _, x := range ast.Expressions(stmt) {
		ast.Walk(x, func(x ast.Expr) bool {
			parts := columnParts(x)
			found = found || len(parts) > 2 && (ast.IsSchema(parts[0].Name) || ast.IsSchema(parts[1].Name))
			return !found
		})
	}
	return found
}

func isQualifiedStar(i ast.Item) bool { return i.OfSchema != nil }

func namesBase(s *ast.Source) bool {
	return s != nil && (s.Base != nil || s.Join != nil && (namesBase(s.Join.Left) || namesBase(s.Join.Right)))
}

// columnParts returns the parts of a name, or of the name that an aggregate holds as its selector. It is nil for other expressions.
func columnParts(x ast.Expr) []ast.Ident {
	if a, ok := x.(*ast.Aggregate); ok && len(a.Prop) > 0 {
		x = a.Argument()
	}
	if n, ok := x.(*ast.Name); ok {
		return n.Parts
	}
	return nil
}

// tableInScope is a table of a FROM, or the one that a statement writes.
type tableInScope struct {
	name    string // its alias, if it has one
	schema  string // empty if it has an alias, or is no table of the base
	aliased string // schema.table, if it has an alias
	joined  bool

	alias      **ast.Ident  // the field of the tree
	references []*ast.Ident // where columns name it
	needsAlias bool         // without its schema, one of the references would mean something else
}

// qualifierResolver changes a tree in place.
type qualifierResolver struct {
	sch    *schema.Schema
	tables []*tableInScope // the innermost last
	ctes   map[string]int  // how many CTEs of each name are in scope
	err    error
}

func (r *qualifierResolver) statement(stmt ast.Stmt) {
	r.checkBase(ast.BaseOfWrite(stmt))
	switch s := stmt.(type) {
	case *ast.Explain:
		r.statement(s.Stmt)
	case *ast.CopyTo:
		r.query(s.Query)
	case *ast.Select:
		r.query(s)
	case *ast.Update:
		r.write(s.Table.Name, &s.As, s.Set, s.Where)
	case *ast.DeleteContacts:
		r.write("contacts", &s.As, nil, s.Where)
	case *ast.DeleteEvents:
		r.write(s.From.Name, &s.As, nil, s.Where)
	default:
		r.expressions(ast.Expressions(stmt)...)
	}
}

func (r *qualifierResolver) checkBase(base *ast.Ident) {
	r.err = cmp.Or(r.err, CheckBase(base, r.sch.Name))
}

// write resolves the clauses that a scan evaluates. Joins, RETURNING and the clauses of INSERT are resolved in the queries that run them.
func (r *qualifierResolver) write(table string, alias **ast.Ident, set []ast.Assign, where ast.Expr) {
	r.enter(&tableInScope{name: table, schema: ast.PublicSchema, alias: alias})
	for _, a := range set {
		r.expressions(a.X)
	}
	r.expressions(where)
	r.leave(0)
}

func (r *qualifierResolver) query(q *ast.Select) {
	for _, cte := range q.With {
		r.query(cte.Query)
		r.ctes[cte.Name.Name]++
	}
	if q.Compound != nil {
		r.query(q.Compound.Left)
		r.query(q.Compound.Right)
	}
	outer := len(r.tables)
	from := q.Input()
	r.source(from, outer, false)
	r.stars(q.Items)
	r.expressions(q.Clauses()...)
	r.leave(outer)
	q.SetInput(from)
	for _, cte := range q.With {
		r.ctes[cte.Name.Name]--
	}
}

// source brings the tables of a FROM, which may be nil, into scope. The first outer tables in scope are those of enclosing queries.
func (r *qualifierResolver) source(s *ast.Source, outer int, joined bool) {
	if s == nil {
		return
	}
	if s.Join != nil {
		r.source(s.Join.Left, outer, true)
		r.source(s.Join.Right, outer, true)
		r.expressions(s.Join.On)
		return
	}
	t := &tableInScope{alias: &s.Alias, joined: joined}
	switch {
	case s.Query != nil:
		all := r.tables
		if !s.Lateral {
			r.tables = all[:outer:outer]
		}
		r.query(s.Query)
		r.tables = all
	case s.Table == nil:
		r.expressions(s.Operands()...)
	case s.Schema != nil:
		r.checkBase(s.Base)
		s.Base = nil
		t.name = s.Table.Name
		t.schema = s.Schema.Name
	default:
		t.name = s.Table.Name
		if r.ctes[t.name] == 0 {
			t.schema = ast.PublicSchema
		}
	}
	r.enter(t)
}

func (r *qualifierResolver) enter(t *tableInScope) {
	if alias := *t.alias; alias != nil {
		t.aliased = t.schema + "." + t.name
		t.name = alias.Name
		t.schema = ""
	}
	r.tables = append(r.tables, t)
}

// leave ends the scope of all tables but the first outer ones. One that only its schema tells apart gets an alias.
func (r *qualifierResolver) leave(outer int) {
	for _, t := range r.tables[outer:] {
		if !t.needsAlias {
			continue
		}
		for _, reference := range t.references {
			reference.Name = t.name + " of " + t.schema
			reference.Quoted = true
		}
		*t.alias = new(*t.references[0])
	}
	r.tables = r.tables[:outer]
}

func (r *qualifierResolver) expressions(all ...ast.Expr) {
	for _, x := range all {
		ast.WalkOwn(x, r.expression)
	}
}

func (r *qualifierResolver) expression(x ast.Expr) bool {
	if q := ast.QueryOf(x); q != nil {
		r.query(q)
	}
	parts := columnParts(x)
	if len(parts) < 2 {
		return true
	}
	switch x := x.(type) {
	case *ast.Name:
		x.Parts = r.column(parts)
	case *ast.Aggregate:
		parts = r.column(parts)
		x.Sel.Events = parts[:1:1]
		x.Prop = parts[1:]
	}
	return true
}

func (r *qualifierResolver) stars(items []ast.Item) {
	for n, i := range items {
		if i.Of == nil {
			continue
		}
		table := i.StarTable()
		parts := r.column(append(table, ast.Ident{Name: ast.WholeRow}))
		if len(parts) > 2 && r.err == nil {
			r.err = diag.New(diag.Name, i.At, "there is no table %s after FROM", phrase.Short(ast.Dotted(table))).
				WithHint("a table that has an alias is known only by that")
		}
		items[n] = ast.Item{Star: true, Of: &parts[0], At: i.At}
	}
}

// column returns a name without its base and schema. The tree must keep the returned slice itself, since leave may rename the table.
func (r *qualifierResolver) column(parts []ast.Ident) []ast.Ident {
	if r.isStoredColumn(parts) {
		return parts
	}
	for qualifiers := 1; qualifiers <= 2 && qualifiers+1 < len(parts); qualifiers++ {
		short := parts[qualifiers:]
		namesakes := r.tablesNamed(short[0].Name)
		t := inSchema(namesakes, parts[qualifiers-1].Name)
		if t == nil {
			continue
		}
		if qualifiers == 2 {
			r.checkBase(&parts[0])
		}
		// Errors and the types of parameters are found by the position of the whole name.
		short[0].At = parts[0].At.To(short[0].At)
		t.references = append(t.references, &short[0])
		if t.schema != "" && (r.isStoredColumn(short) || slices.ContainsFunc(namesakes, func(other *tableInScope) bool { return other.schema != t.schema })) {
			t.needsAlias = true
		}
		return short
	}
	if namesakes := r.tablesNamed(parts[0].Name); len(namesakes) > 0 {
		namesakes[0].references = append(namesakes[0].references, &parts[0])
	} else if len(parts) > 2 {
		r.refuseAliased(parts[:2])
	}
	return parts
}

// refuseAliased refuses schema.table where the table has an alias. Rewriting may drop the alias, and the name would then be found.
func (r *qualifierResolver) refuseAliased(table []ast.Ident) {
	name := ast.Dotted(table)
	for _, t := range r.tables {
		if t.aliased == name && r.err == nil {
			r.err = diag.New(diag.Name, table[0].At.To(table[1].At), "the table %s has an alias here", phrase.Short(name)).
				WithHint("write %s before the column", phrase.Name(t.name))
		}
	}
}

// tablesNamed returns the tables in scope that have a name, the innermost first.
func (r *qualifierResolver) tablesNamed(name string) (found []*tableInScope) {
	for _, t := range slices.Backward(r.tables) {
		if t.name == name {
			found = append(found, t)
		}
	}
	return found
}

// inSchema returns the first of some tables that is in a schema, or nil.
func inSchema(tables []*tableInScope, schemaName string) *tableInScope {
	if !ast.IsSchema(schemaName) {
		return nil
	}
	for _, t := range tables {
		if t.schema == schemaName {
			return t
		}
	}
	// Unlike in PostgreSQL, a join takes either schema before any of its tables. Released statements may rely on that.
	if len(tables) > 0 && tables[0].joined {
		return tables[0]
	}
	return nil
}

// isStoredColumn says whether a name with points is, as a whole, that of an attribute or a property.
func (r *qualifierResolver) isStoredColumn(parts []ast.Ident) bool {
	name := ast.Dotted(parts)
	for i := range r.sch.Events {
		if _, found := FindProp(&r.sch.Events[i], name); found {
			return true
		}
	}
	return r.sch.Readable(name)
}
