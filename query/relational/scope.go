package relational

import (
	"fmt"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
)

// field is a column under the name that a SELECT knows it by.
type field struct {
	table  string // what may stand before the name; empty: nothing
	name   string
	column ColumnID
	// origins are the tables through which a select list has passed the column on without an alias, the last first.
	origins []string
	// merged marks a column of USING. Without its table the name means the common column of both sides. The column that count(t.*)
	// counts has this mark too, as it is also known only by its table.
	merged bool
	// constant is the value, if the select list has a constant there. In a UNION, NULL and '2026-01-01' take the type of the other side.
	constant *plan.Const
	// keyOf is, for the column that tells the rows of a table apart, the name that the table has in the base.
	keyOf string
}

// baseTable is a table of the base in a FROM.
type baseTable struct {
	name  string // its alias, if it has one
	bound *bind.Table
	scan  *Scan
	added map[string]ColumnID // the columns that were added, by their text
	// unrounded has, for a column that shows a value in another form than expressions read it, an item with that value.
	unrounded map[ColumnID]plan.Item
}

// scope is the names that the expressions of one SELECT, or of one ON, can use. It is their bind.Resolver.
type scope struct {
	relation
	environment
	p      *planner
	binder *bind.Relation

	byName  map[string][]field
	starred map[*ast.Name]ColumnID // the names that Star has made, which may be ambiguous as texts
	// subqueries has those that were planned. The binder binds a term of GROUP BY once more to find it in the select list.
	subqueries map[string]plan.Expr
	// ordered are the ordered aggregates of the SELECT, and orderedByText their columns.
	ordered       []OrderedResult
	orderedByText map[string]plan.Expr
	groupings     []groupingColumn
}

func (p *planner) newScope(r relation, env environment) (sc *scope, err error) {
	sc = &scope{relation: r, environment: env, p: p, byName: map[string][]field{}, starred: map[*ast.Name]ColumnID{}, subqueries: map[string]plan.Expr{}}
	sc.orderedByText = map[string]plan.Expr{}
	for _, f := range r.fields {
		sc.byName[f.name] = append(sc.byName[f.name], f)
	}
	sc.binder, err = bind.OverRelation(sc, p.asOf, p.sch, p.opt)
	return sc, err
}

// matches returns the fields of this scope that a name means, as column or table.column. A column's own name may have points too.
func (sc *scope) matches(n *ast.Name) []field {
	for qualifiers := range min(len(n.Parts), 2) {
		var found []field
		for _, f := range sc.byName[ast.Dotted(n.Parts[qualifiers:])] {
			if qualifiers == 0 && !f.merged || qualifiers == 1 && f.table == n.Parts[0].Name {
				found = append(found, f)
			}
		}
		if len(found) > 0 {
			return found
		}
	}
	return nil
}

func (sc *scope) hasTable(name string) bool {
	return slices.ContainsFunc(sc.fields, func(f field) bool { return f.table == name })
}

// Has says whether a name is a column.
func (sc *scope) Has(n *ast.Name) bool {
	ref, _ := sc.find(n)
	if ref == nil {
		sc.noteName(n, nil)
	}
	return ref != nil
}

// Column binds a name.
func (sc *scope) Column(n *ast.Name) (_ plan.Expr, outer bool, _ error) {
	ref, in := sc.find(n)
	if changed := sc.p.opt.ChangedTable; changed != "" && in != sc && len(n.Parts) == 1 && in.hasTable(changed) {
		return nil, false, diag.New(diag.Name, n.Span(), "the tables of the subselect have no column %s", phrase.Expr(n)).
			WithHint("if that of the changed row is meant, write %s.%s", phrase.Name(changed), phrase.Expr(n))
	}
	if ref != nil {
		sc.noteName(n, in)
		return in.valueOf(ref), in != sc, nil
	}
	if found := in.matches(n); len(found) > 1 {
		return nil, false, ambiguous(n, found)
	}
	return nil, false, in.unknown(n)
}

// find returns the column of a name in the innermost scope that has it. Without one it returns nil, and the scope that is to blame.
func (sc *scope) find(n *ast.Name) (plan.Expr, *scope) {
	if id, ok := sc.starred[n]; ok {
		return sc.p.ref(id), sc
	}
	for in := sc; in != nil; in = in.outer {
		found := in.matches(n)
		if len(found) > 1 {
			return nil, in
		}
		if len(found) == 1 {
			return sc.p.ref(found[0].column), in
		}
		// An inner table hides an outer one of the same name, also if it lacks the column.
		if ref := in.reachedThroughTable(n); ref != nil || len(n.Parts) > 1 && in.hasTable(n.Parts[0].Name) {
			return ref, in
		}
	}
	return nil, sc
}

// reachedThroughTable binds a name that a table of the base knows though * does not list it, such as contact.city, or returns nil.
func (sc *scope) reachedThroughTable(n *ast.Name) plan.Expr {
	if len(n.Parts) == 1 {
		return nil
	}
	var only plan.Expr
	for _, t := range sc.tables {
		if t.name == n.Parts[0].Name {
			ref, _ := sc.p.addColumn(t, &ast.Name{Parts: n.Parts[1:]})
			return ref
		}
	}
	if sc.hasTable(n.Parts[0].Name) {
		return nil
	}
	for _, t := range sc.tables {
		ref, err := sc.p.addColumn(t, n)
		if err != nil {
			continue
		}
		if only != nil {
			return nil
		}
		only = ref
	}
	return only
}

// addColumn has the shards compute an expression for each row of a table.
func (p *planner) addColumn(t *baseTable, x ast.Expr) (plan.Expr, error) {
	text := print.Expr(x)
	if id, ok := t.added[text]; ok {
		return p.ref(id), nil
	}
	value, err := t.bound.AddValue(x)
	if err != nil {
		return nil, err
	}
	item := t.scan.Query.Items[len(t.scan.Columns)]
	id := p.columnFor(item)
	t.scan.Columns = append(t.scan.Columns, id)
	t.added[text] = id
	if value.Type() != p.ref(id).Type() {
		t.unrounded[id] = plan.Item{Name: item.Name, X: value, Value: item.Value}
	}
	return p.ref(id), nil
}

func ambiguous(n *ast.Name, found []field) error {
	e := diag.New(diag.Invalid, n.Span(), "several columns are called %s", phrase.Expr(n)).WithSQLState(diag.AmbiguousColumn)
	if found[0].table == found[1].table || found[0].table == "" {
		return e.WithHint("give them different names with AS")
	}
	return e.WithHint("write %s.%s or %s.%[2]s", phrase.Name(found[0].table), phrase.Name(found[0].name), phrase.Name(found[1].table))
}

// unknown never suggests the column of another table than the one that is named. In a condition that compares two tables, that would
// be the other side, and a DELETE FROM that followed the hint would match every row.
func (sc *scope) unknown(n *ast.Name) error {
	tables, table := sc.visibleTables(), n.Parts[0].Name
	isAmongSeveral := len(n.Parts) > 1 && len(tables) > 1
	if isAmongSeveral && !sc.hasTable(table) {
		return phrase.Unknown(n.Span(), "column", ast.Dotted(n.Parts), nil).WithSQLState(diag.UndefinedColumn).
			WithHint("the tables here are %s; one that has an alias is known by that alone", phrase.List(tables))
	}
	var known []string
	for _, f := range sc.fields {
		switch {
		case isAmongSeveral && f.table != table:
		case len(n.Parts) > 1 && f.table != "":
			known = append(known, f.table+"."+f.name)
		case !f.merged:
			known = append(known, f.name)
		}
	}
	e := phrase.Unknown(n.Span(), "column", ast.Dotted(n.Parts), known).WithSQLState(diag.UndefinedColumn)
	switch {
	case e.Hint != "":
		return e
	case len(known) == 0:
		return e.WithHint("name its table after FROM; a text stands in single quotes")
	}
	return e.WithHint("the columns are %s", phrase.List(known))
}

// visibleTables returns the names of those of this scope and the outer ones.
func (sc *scope) visibleTables() (tables []string) {
	for in := sc; in != nil; in = in.outer {
		for _, f := range in.fields {
			if f.table != "" && !slices.Contains(tables, f.table) {
				tables = append(tables, f.table)
			}
		}
	}
	return tables
}

// listedBy returns the fields of * or t.*.
func (sc *scope) listedBy(star ast.Item) []field {
	return slices.DeleteFunc(slices.Clone(sc.fields), func(f field) bool {
		return f.merged && (star.Of == nil || f.name == ast.WholeRow) || star.Of != nil && star.Of.Name != f.table
	})
}

// Star returns the columns of * or t.*.
func (sc *scope) Star(star ast.Item) (items []ast.Item, _ error) {
	for _, f := range sc.listedBy(star) {
		alias := ast.Ident{Name: f.name, At: star.At}
		n := &ast.Name{Parts: []ast.Ident{alias}}
		if f.table != "" {
			n.Parts = []ast.Ident{{Name: f.table, At: star.At}, alias}
		}
		sc.starred[n] = f.column
		items = append(items, ast.Item{X: n, Alias: &alias, At: star.At})
	}
	switch {
	case len(items) > 0:
		return items, nil
	case star.Of != nil:
		return nil, diag.New(diag.Name, star.Of.At, "there is no table %s after FROM", phrase.Name(star.Of.Name)).
			WithHint("a table that has an alias is known by that alone")
	}
	return nil, diag.New(diag.Invalid, star.At, "* is every column of a table, and there is no FROM").WithHint("write FROM contacts")
}

// OrderedTotal returns the column of an ordered aggregate, which is computed once however often it is written.
func (sc *scope) OrderedTotal(t plan.OrderedTotal) plan.Expr {
	text := fmt.Sprint(t.Fn, t.Distinct, plan.String(t.X), " ", plan.String(t.Argument))
	for _, term := range t.Order {
		text += fmt.Sprint(" ", term.Desc, plan.String(term.X))
	}
	if sc.orderedByText[text] == nil {
		id := sc.p.newColumn("", t.X.Type())
		sc.ordered = append(sc.ordered, OrderedResult{id, t})
		sc.orderedByText[text] = sc.p.ref(id)
	}
	return sc.orderedByText[text]
}

// OfContact binds what asks for a contact's events or segments, as a column of the only table of the base, or else of the only
// table of contacts.
func (sc *scope) OfContact(x ast.Expr) (plan.Expr, error) {
	if call := ast.CallOf(x, ast.ValueAsOf); call != nil && len(call.Args) == 2 {
		return sc.valueAsOf(call)
	}
	tables := sc.tables
	if len(tables) > 1 {
		tables = slices.DeleteFunc(slices.Clone(tables), func(t *baseTable) bool { return t.scan.Query.From != 0 })
	}
	if len(tables) != 1 {
		return nil, diag.New(diag.Invalid, x.Span(), "%s is asked of a contact, and it is not clear of which", phrase.Expr(x)).
			WithHint("ask it in a subselect that reads one table, as in (SELECT * FROM contacts WHERE …) c")
	}
	t := tables[0]
	if t.scan.Query.From == 0 {
		// Inside square brackets the contacts are called contact, whatever their alias is.
		x = ast.Rewrite(x, func(x ast.Expr) ast.Expr {
			n, ok := x.(*ast.Name)
			if !ok || len(n.Parts) == 1 || n.Parts[0].Name != t.name {
				return nil
			}
			return &ast.Name{Parts: append([]ast.Ident{{Name: names.Contact, At: n.Parts[0].At}}, n.Parts[1:]...)}
		})
	}
	ref, err := sc.p.addColumn(t, x)
	if err != nil {
		return nil, err
	}
	return sc.valueOf(ref), nil
}
