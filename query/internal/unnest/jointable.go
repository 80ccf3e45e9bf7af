package unnest

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// tableKind says what the rows of a joined table are.
type tableKind uint8

const (
	ofContacts tableKind = iota // at most one for each contact
	ofEvents                    // events or objects
	ofLookup
)

// joinedTable is one table of a join. Its columns and its filter are in its own words: those of a SELECT from it.
type joinedTable struct {
	name    string // that stands before its columns; empty of a subselect without an alias
	step    *ast.Join
	kind    tableKind
	from    ast.Ident
	lookup  *schema.Table
	filter  ast.Expr
	columns []*joinedColumn
	byName  map[string]*joinedColumn

	isSubselect bool     // as opposed to a table of the base or a segment
	optional    bool     // it stands after LEFT JOIN
	unmatched   bool     // of optional events: the statement takes only the contacts without one
	joined      bool     // its name is in scope
	matched     ast.Expr // of an optional table: when the row has a partner in it, in the words of the row; nil: always
}

// joinedColumn is a column of a joined table.
type joinedColumn struct {
	table  *joinedTable
	name   string
	x      ast.Expr
	merged bool // by USING into a column of an earlier table, which its name alone then means
}

// is tells whether a column is one of the table that its subselect reads, as it is stored.
func (c *joinedColumn) is(name string) bool { return columnName(ast.Item{X: c.x}) == name }

func (c *joinedColumn) isContact() bool {
	return c.table.kind == ofContacts && c.is(idColumn) || c.table.kind == ofEvents && c.is(contactColumn)
}

// addTable resolves the next table of a join. step is the join that it is refused with.
func (j *join) addTable(written *ast.Source, step *ast.Join, optional bool) error {
	from, err := j.source(written)
	if err != nil {
		return err
	}
	t := &joinedTable{name: rowsOf(from).name, step: step, optional: optional, joined: len(j.tables) == 0, byName: map[string]*joinedColumn{}}
	t.isSubselect = from.inner != nil && written.Members() == nil
	rows, err := j.plainRows(from)
	if err != nil {
		return err
	}
	if rows == nil || !j.classify(t, rows.From) || t.name != "" && j.table(t.name) != nil {
		return j.noJoin(step)
	}
	if t.kind == ofEvents && slices.ContainsFunc(j.tables, func(other *joinedTable) bool { return other.kind == ofEvents }) {
		return j.noJoin(step)
	}
	t.filter = withoutTable(rows.Where, rows.From)
	for _, i := range rows.Items {
		if !i.Star {
			t.addColumn(cmp.Or(columnName(i), print.Expr(i.X)), asColumn(withoutTable(i.X, rows.From)))
			continue
		}
		for _, name := range j.storedColumns(t) {
			t.addColumn(name, nameAt(name, written.At))
		}
	}
	if len(t.byName) < len(t.columns) {
		return j.noJoin(step)
	}
	if t.kind == ofEvents && !optional {
		j.base = t
		j.rowName = rows.As
	}
	j.tables = append(j.tables, t)
	return nil
}

func (t *joinedTable) addColumn(name string, x ast.Expr) {
	c := &joinedColumn{table: t, name: name, x: x}
	t.columns = append(t.columns, c)
	t.byName[name] = c
}

// table returns the table of a name, or nil.
func (j *join) table(name string) *joinedTable {
	at := slices.IndexFunc(j.tables, func(t *joinedTable) bool { return t.name == name })
	if at < 0 {
		return nil
	}
	return j.tables[at]
}

// plainRows returns a source as a SELECT that only chooses columns and rows, and uses none of its aliases; nil if it is none.
func (j *join) plainRows(from source) (*ast.Select, error) {
	if from.inner == nil {
		return &ast.Select{Items: []ast.Item{{Star: true}}, From: from.table}, nil
	}
	s, err := j.withoutAliases(from.inner)
	switch {
	case err != nil:
		return nil, err
	case isPlain(s):
		return s, nil
	case len(s.Group) == 0:
		return nil, nil
	}
	// Without brackets, sum(buy.amount) would pass for an aggregate over the rows of the join.
	s.Where = cmp.Or[ast.Expr](s.Where, truth(true, from.at))
	for n, i := range s.Items {
		if !i.Star && columnName(i) == "" {
			s.Items[n].Alias = nameAsWritten(i)
		}
	}
	return j.overContacts(s), nil
}

// classify finds what the rows of a table are, and tells whether the base has it.
func (j *join) classify(t *joinedTable, from ast.Ident) (known bool) {
	t.from = from
	if from.Name == contactsTable {
		return true
	}
	if _, ok := j.sch.Event(from.Name); ok {
		t.kind = ofEvents
		return true
	}
	t.kind = ofLookup
	t.lookup, known = j.sch.Table(from.Name, false)
	return known
}

// storedColumns returns the columns that * lists of the table that t reads.
func (j *join) storedColumns(t *joinedTable) (columns []string) {
	switch t.kind {
	case ofContacts:
		for _, a := range slices.Concat(schema.SystemAttributes(), j.sch.Attrs) {
			columns = append(columns, a.Name)
		}
		for i := range j.sch.Values {
			columns = append(columns, j.sch.Values[i].Name)
		}
	case ofLookup:
		columns = append(columns, t.lookup.Key)
		for _, c := range t.lookup.Columns {
			columns = append(columns, c.Name)
		}
	default:
		ev, _ := j.sch.Event(t.from.Name)
		for _, p := range names.StarOf(ev) {
			columns = append(columns, p.Name)
		}
	}
	return columns
}

// conditionOf returns when a table has a row for the row at hand, in the words of the row; nil if it always has.
func (j *join) conditionOf(t *joinedTable) ast.Expr {
	switch {
	case t.kind == ofLookup:
		return both(t.hasRow(), j.translated(t, t.filter))
	case t.filter == nil || t.kind == ofEvents || j.base == nil:
		return t.filter
	case !contains(t.filter, needsContactScope) && !asksEvents(t.filter):
		return j.translated(t, t.filter)
	}
	return (&outerRows{}).ofContact(bracketed(t.filter), t.filter.Span())
}

// hasRow returns the condition that a look-up has the row that the event points to.
func (t *joinedTable) hasRow() ast.Expr {
	at := t.step.At
	return &ast.IsNull{X: &ast.Name{Parts: []ast.Ident{{Name: t.lookup.Name, At: at}, {Name: t.lookup.Key, At: at}}}, Not: true, At: at}
}

// valueOf returns a column in the words of the row.
func (j *join) valueOf(c *joinedColumn) ast.Expr {
	t := c.table
	if t.isOptionalEvents() {
		j.refuse(t)
	}
	x := bracketed(j.translated(t, c.x))
	_, stored := c.x.(*ast.Name)
	if !stored {
		j.note(j.repeat(c.x))
	}
	// A look-up answers null by itself where it has no row.
	_, onlyHasRow := t.matched.(*ast.IsNull)
	if t.matched == nil || t.kind == ofLookup && stored && onlyHasRow {
		return x
	}
	j.note(j.repeat(t.matched))
	return &ast.Case{Whens: []ast.When{{Cond: t.matched, Then: x}}, At: x.Span()}
}

// translated returns an expression in a table's own words as one in those of the row.
func (j *join) translated(t *joinedTable, x ast.Expr) ast.Expr {
	if t.kind == ofEvents || t.kind == ofContacts && j.base == nil {
		return x
	}
	before := contactColumn
	if t.kind == ofLookup {
		before = t.lookup.Name
	}
	return ast.Rewrite(x, func(x ast.Expr) ast.Expr {
		n, isName := x.(*ast.Name)
		_, isAggregate := x.(*ast.Aggregate)
		switch {
		case needsContactScope(x), isAggregate && t.kind == ofLookup:
			j.refuse(t)
			return x
		case isAggregate:
			j.nameRow()
			return x
		case !isName:
			return nil
		case ast.ClockFunction(n) != "" && !j.isColumn(t.from, n.Parts[0].Name):
			return n
		case t.kind == ofContacts && ast.Dotted(n.Parts) == idColumn:
			return nameAt(contactColumn, n.Span())
		}
		return &ast.Name{Parts: slices.Concat([]ast.Ident{{Name: before, At: n.Parts[0].At}}, n.Parts)}
	})
}

// needsContactScope tells whether a node of a contact's value would mean something else, or nothing, as a value of one of its events.
func needsContactScope(x ast.Expr) bool {
	switch x := x.(type) {
	case *ast.Name, *ast.Literal, *ast.Param, *ast.Paren, *ast.Unary, *ast.Binary, *ast.Case, *ast.TryCast,
		*ast.Between, *ast.In, *ast.IsNull, *ast.IsDistinct, *ast.Has, *ast.SubsetOf:
		return false
	case *ast.Call:
		return x.Fn.Name == ast.WaterfallFn
	case *ast.Aggregate:
		return x.Window != nil // whose names would be the event's
	}
	return true
}

// nameRow gives the base's row a name, so that the name of its table means all such events of the contact.
func (j *join) nameRow() {
	if j.rowName != nil {
		return
	}
	// Until now the table's name has meant the row, in what the base's own subselect asks about other events.
	if asksEvents(j.base.filter) || slices.ContainsFunc(j.base.columns, func(c *joinedColumn) bool { return asksEvents(c.x) }) {
		j.refuse(j.base)
	}
	name := "e"
	for j.isTable(name) {
		name += "_"
	}
	j.rowName = &ast.Ident{Name: name, At: j.base.from.At}
}

func (j *join) isTable(name string) bool {
	_, event := j.sch.Event(name)
	_, lookup := j.sch.Table(name, false)
	return event || lookup
}

func noUsing(column ast.Ident) error {
	return diag.New(diag.Name, column.At, "USING needs one column %s on each side of the join", print.Name(column)).
		WithHint("name both columns after ON, as in ON c.id = p.contact")
}
