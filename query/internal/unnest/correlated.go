package unnest

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/query/ast"
)

// The subselects that ask about the row's contact are written as the conditions and the aggregates that they are.

// outerRows is the table of the statement whose subqueries are being rewritten.
type outerRows struct {
	name     string // by which a subselect refers to the row
	contacts bool
	joined   []string // the names of the tables of a join, which is selected too
	selected bool     // the rows are those of a subselect, so what their columns stand for is not known yet
}

func rowsOf(s source) *outerRows {
	rows := &outerRows{selected: s.inner != nil}
	rows.contacts = !rows.selected && s.table.Name == contactsTable
	if s.prefix != "" {
		rows.name = s.prefix
	} else if s.inner == nil {
		rows.name = s.table.Name
	}
	return rows
}

// unreachedRow refuses a name of a row around a subselect, if the one statement would take it for something else. Only the nearest
// row can be named, if it is one of a table, and not by the name of the table that the subselect reads in the end.
func (f *flattener) unreachedRow(written []ast.Expr, own []string, table ast.Ident) (err error) {
	if len(f.around) == 0 {
		return nil
	}
	reached := map[string]bool{}
	for i, r := range f.around { // a nearer row hides one of its name
		reached[r.name] = i == len(f.around)-1 && !r.selected && r.name != table.Name
		for _, name := range r.joined {
			reached[name] = false
		}
	}
	for _, name := range own {
		reached[name] = true
	}
	for _, x := range written {
		ast.WalkOwn(x, func(x ast.Expr) bool {
			if n, ok := x.(*ast.Name); ok && len(n.Parts) > 1 && err == nil {
				if fits, ofRow := reached[n.Parts[0].Name]; ofRow && !fits {
					err = noSubselect(n.Span())
				}
			}
			return err == nil
		})
	}
	return err
}

// namesRowAround tells whether a name begins with that of a row around the subselect at hand.
func (f *flattener) namesRowAround(n *ast.Name) bool {
	first := n.Parts[0].Name
	return len(n.Parts) > 1 && slices.ContainsFunc(f.around, func(r *outerRows) bool { return r.name == first || slices.Contains(r.joined, first) })
}

// isContact tells whether a value is the id of the row's contact. Inside a subselect that needs the name of the row.
func (r *outerRows) isContact(x ast.Expr, inSubselect bool) bool {
	column := contactColumn
	if r.contacts {
		column = idColumn
	}
	name := columnName(ast.Item{X: x})
	return name == r.name+"."+column || name == column && !inSubselect
}

func (r *outerRows) isNamedBy(x ast.Expr) (named bool) {
	ast.WalkOwn(x, func(x ast.Expr) bool {
		n, ok := x.(*ast.Name)
		named = named || ok && !r.selected && len(n.Parts) > 1 && n.Parts[0].Name == r.name
		return !named
	})
	return named
}

// did returns the condition that the row's contact has an event of a table that fits a filter, which may name the row.
func (f *flattener) did(r *outerRows, table ast.Ident, filter ast.Expr, not bool, at ast.Span) ast.Expr {
	filter = r.inBrackets(filter, table)
	did := f.hasAny(&ast.Selector{Events: []ast.Ident{table}, Filter: filter, At: table.At}, not, at)
	if r.contacts || r.isNamedBy(filter) {
		return bracketed(did)
	}
	return r.ofContact(did, at)
}

// hasAny returns the condition that a contact has one of the events or objects of a selector, or with not that it has none.
func (f *flattener) hasAny(sel *ast.Selector, not bool, at ast.Span) ast.Expr {
	if ev, ok := f.sch.Event(sel.Events[0].Name); ok && ev.Object {
		return &ast.HasObject{No: not, Sel: sel, At: at}
	}
	return &ast.Did{Not: not, Sel: sel, At: at}
}

// inBrackets returns a condition on the events of a table in the words of square brackets.
func (r *outerRows) inBrackets(filter ast.Expr, table ast.Ident) ast.Expr {
	return ast.ReplaceColumns(withoutTable(filter, table), func(n *ast.Name, _ bool) ast.Expr {
		if !r.contacts || len(n.Parts) < 2 || n.Parts[0].Name != r.name {
			return nil
		}
		return &ast.Name{Parts: append([]ast.Ident{{Name: contactColumn, At: n.Parts[0].At}}, n.Parts[1:]...)}
	})
}

// ofContact returns a condition on contacts as one on the rows.
func (r *outerRows) ofContact(cond ast.Expr, at ast.Span) ast.Expr {
	if !r.contacts {
		cond = &ast.In{X: nameAt(contactColumn, at), Values: []ast.Expr{cond}, At: at}
	}
	return bracketed(cond)
}

// withoutSubqueries returns a copy of a statement in which each subquery about the row's contact is rewritten. Those that have one answer
// for all rows wait in it, with flat SELECTs; see withAnswers.
func (f *flattener) withoutSubqueries(q *ast.Select) (_ *ast.Select, err error) {
	out := ast.Rewrite(q, func(x ast.Expr) ast.Expr {
		if ast.QueryOf(x) == nil {
			return nil
		}
		if err != nil {
			return x
		}
		var rewritten ast.Expr
		rewritten, err = f.subquery(x)
		if rewritten == nil && err == nil {
			err = noSubselect(x.Span())
		}
		return cmp.Or(rewritten, x)
	})
	return out, err
}

// subquery returns what stands for a subquery, or nil if nothing can.
func (f *flattener) subquery(x ast.Expr) (ast.Expr, error) {
	f.around = append(f.around, f.rows)
	s, err := f.subselect(ast.QueryOf(x), nil)
	f.around = f.around[:len(f.around)-1]
	if err != nil {
		return nil, err
	}
	switch x := x.(type) {
	case *ast.InSubquery:
		return f.inSubquery(x, s)
	case *ast.Exists:
		return f.exists(s, x.At)
	}
	s = new(*s)
	s.Items = slices.Clone(s.Items)
	for n, i := range s.Items {
		s.Items[n].X = asColumn(i.X)
	}
	if len(s.Group) > 0 {
		return f.valueOfGroup(s)
	}
	return f.valueOfSubquery(s, x.Span()), nil
}

func noSubselect(at ast.Span) error {
	return notOnePlan(at, "this subselect cannot be taken into the statement").
		WithHint("a subselect may list contacts, or ask for the events of the row's contact by the row's alias, " +
			"as in FROM sent s WHERE EXISTS (SELECT 1 FROM open o WHERE o.contact = s.contact AND o.campaign = s.campaign); " +
			"the best contacts are IN TOP 10 BY x; all else takes two statements")
}

// inSubquery rewrites id IN (SELECT contact FROM …).
func (f *flattener) inSubquery(in *ast.InSubquery, s *ast.Select) (ast.Expr, error) {
	if f.rows.selected {
		return &ast.InSubquery{X: in.X, Query: s, Not: in.Not, At: in.At}, nil
	}
	if !f.rows.isContact(in.X, false) {
		return nil, nil
	}
	return f.isListed(f.rows, s, in.Not, in.At)
}

// isListed returns the condition that a SELECT of ids lists the contact of a row. It is never unknown, and nil for another SELECT.
func (f *flattener) isListed(rows *outerRows, s *ast.Select, not bool, at ast.Span) (ast.Expr, error) {
	all := *s
	all.Distinct = false // which makes no difference here
	s, err := f.withoutAliases(&all)
	if err != nil || len(s.Items) != 1 || s.Items[0].Star || s.Limit != nil || hasWindows(s) {
		return nil, err
	}
	column := columnOf(s.Items[0].X, s.From)
	switch ofEvents := s.From.Name != contactsTable; {
	case ofEvents && (column != contactColumn || asksEvents(s.Where)), !ofEvents && (column != idColumn || s.Having != nil):
		return nil, nil
	case ofEvents && s.Having == nil: // every group of an event has its contact
		return f.did(rows, s.From, s.Where, not, at), nil
	case ofEvents:
		s = f.overContacts(s)
	}
	if s == nil {
		return nil, nil
	}
	return rows.holdsOfContact(s.Where, s.From, not, at), nil
}

// holdsOfContact returns whether a condition, which may be missing, is true of the contact of a row; nil if it names the row.
func (r *outerRows) holdsOfContact(cond ast.Expr, table ast.Ident, not bool, at ast.Span) ast.Expr {
	switch {
	case r.isNamedBy(cond):
		return nil
	case cond == nil:
		return truth(!not, at)
	}
	return r.ofContact(bracketed(&ast.IsDistinct{X: bracketed(withoutTable(cond, table)), Y: truth(true, at), Not: !not, At: at}), at)
}

// linked tells whether a condition of a subselect says that its contact is the row's, and returns what else it says.
func (r *outerRows) linked(s *ast.Select, cond ast.Expr) (filter ast.Expr, ok bool) {
	if s.From.Name == r.name || r.selected {
		return nil, false
	}
	key := contactColumn
	if s.From.Name == contactsTable {
		key = idColumn
	}
	own := func(x ast.Expr) bool { return columnOf(x, s.From) == key }
	return without(cond, func(eq *ast.Binary) bool {
		return own(eq.X) && r.isContact(eq.Y, true) || own(eq.Y) && r.isContact(eq.X, true)
	})
}

// without takes the first equation that passes a test out of what AND joins in a condition.
func without(cond ast.Expr, test func(*ast.Binary) bool) (rest ast.Expr, found bool) {
	for _, term := range termsOf(cond, nil) {
		if eq, ok := term.(*ast.Binary); ok && eq.Op == ast.OpEq && !found && test(eq) {
			found = true
		} else {
			rest = both(rest, term)
		}
	}
	return rest, found
}

// exists rewrites EXISTS (SELECT … FROM table WHERE contact = the row's AND …).
func (f *flattener) exists(s *ast.Select, at ast.Span) (ast.Expr, error) {
	if len(s.Group) > 0 {
		return f.groupExists(s, at)
	}
	filter, ok := f.rows.linked(s, s.Where)
	switch {
	case !ok || !isPlain(s):
	case s.From.Name == contactsTable:
		return f.rows.holdsOfContact(filter, s.From, false, at), nil
	case !asksEvents(filter):
		return f.did(f.rows, s.From, filter, false, at), nil
	}
	return nil, nil
}

// groupExists rewrites an EXISTS over the groups of the row's contact. Without the link they are the groups of all contacts, and the
// row's is among theirs.
func (f *flattener) groupExists(s *ast.Select, at ast.Span) (ast.Expr, error) {
	all, err := f.unlinkedGroups(s)
	if all == nil {
		return nil, err
	}
	all.Items = []ast.Item{{X: nameAt(contactColumn, at), At: at}}
	return f.isListed(f.rows, all, false, at)
}

// valueOfGroup rewrites a subquery for a value of the group of the row, which is a contact. Without such a group it is null.
func (f *flattener) valueOfGroup(s *ast.Select) (ast.Expr, error) {
	all, err := f.unlinkedGroups(s)
	if all == nil || !f.rows.contacts || len(s.Items) != 1 || f.rows.isNamedBy(all.Where) || f.rows.isNamedBy(s.Items[0].X) || f.rows.isNamedBy(all.Having) {
		return nil, err
	}
	// Without brackets sum(buy.amount) would pass for an aggregate over the rows of the statement.
	all.Where = cmp.Or[ast.Expr](all.Where, truth(true, s.From.At))
	each := f.overContacts(all)
	if each == nil {
		return nil, nil
	}
	return &ast.Case{Whens: []ast.When{{Cond: each.Where, Then: each.Items[0].X}}, At: s.Items[0].At}, nil
}

// unlinkedGroups returns a SELECT of groups of events without the equation in WHERE or HAVING that chooses the row's contact; nil if it
// has none.
func (f *flattener) unlinkedGroups(s *ast.Select) (*ast.Select, error) {
	if s.From.Name == contactsTable || s.Limit != nil || hasWindows(s) {
		return nil, nil
	}
	all, err := f.withoutAliases(s)
	if err != nil {
		return nil, err
	}
	all.Order = nil
	if rest, ok := f.rows.linked(all, all.Where); ok {
		all.Where = rest
		return all, nil
	}
	if rest, ok := f.rows.linked(all, all.Having); ok {
		all.Having = rest
		return all, nil
	}
	return nil, nil
}

// termsOf appends what AND joins in a condition.
func termsOf(x ast.Expr, terms []ast.Expr) []ast.Expr {
	if and, ok := ast.Bare(x).(*ast.Binary); ok && and.Op == ast.OpAnd {
		return termsOf(and.Y, termsOf(and.X, terms))
	}
	return append(terms, ast.Bare(x))
}

// valueOfSubquery rewrites a subselect that stands for one value.
func (f *flattener) valueOfSubquery(s *ast.Select, at ast.Span) ast.Expr {
	if len(s.Items) != 1 || s.Items[0].Star || s.Having != nil || hasWindows(s) {
		return nil
	}
	if filter, ok := f.rows.linked(s, s.Where); ok {
		return f.valueOfContact(s, filter)
	}
	// In contact = id the row may be meant, though it is not named.
	_, meansRow := without(s.Where, func(eq *ast.Binary) bool {
		x, y := columnOf(eq.X, s.From), columnOf(eq.Y, s.From)
		return x == contactColumn && y != "" || y == contactColumn && x != ""
	})
	if meansRow || !isOneRow(s) || f.rows.isNamedBy(s.Where) || f.rows.isNamedBy(s.Items[0].X) {
		return nil
	}
	return &ast.Subquery{Query: s, At: at}
}

// valueOfContact returns what a subselect asks of the row's contact: an attribute, aggregates of its events, or a value of the first
// or the last of them. It is nil for anything else.
func (f *flattener) valueOfContact(s *ast.Select, filter ast.Expr) ast.Expr {
	x := withoutTable(s.Items[0].X, s.From)
	if f.rows.isNamedBy(x) || asksEvents(filter) {
		return nil
	}
	if s.From.Name == contactsTable {
		n, ok := x.(*ast.Name)
		if !ok || filter != nil || f.rows.contacts || s.Limit != nil {
			return nil
		}
		return &ast.Name{Parts: append([]ast.Ident{{Name: contactColumn, At: n.Span()}}, n.Parts...)}
	}
	// Without brackets count(visit) would pass for an aggregate over the rows of the statement.
	always := truth(true, s.From.At)
	t := byContact{flattener: f, table: s.From, filter: cmp.Or[ast.Expr](f.rows.inBrackets(filter, s.From), always)}
	n, isName := x.(*ast.Name)
	ofEvent := isName && n.Parts[0].Name != contactColumn && ast.ClockFunction(n) == "" // all else would have a value without an event too
	switch end := t.endOf(s.Order); {
	case isOneRow(s):
		x = t.value(x)
	case end != "" && ofEvent && s.Limit != nil && s.Limit.Text == "1" && columnName(s.Items[0]) == columnName(ast.Item{X: s.Items[0].X}):
		x = t.ofOneEvent(x, end)
	default:
		return nil
	}
	if t.failed {
		return nil
	}
	return bracketed(x)
}
