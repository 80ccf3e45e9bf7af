package unnest

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/print"
)

// Window functions are over groups. Over single rows, SQL mostly uses them for what contacts have words for.

// ranked returns a subselect with window functions and without GROUP BY in a form that a statement can take in; nil if there is none.
func (f *flattener) ranked(inner, outer *ast.Select) *ast.Select {
	switch {
	case inner.From.Name != contactsTable:
		return f.numberedOne(inner, outer)
	case slices.ContainsFunc(inner.Items, isStar) || finds(inner, isTotal):
		return nil
	case makesGroups(outer):
		return f.tiled(inner)
	}
	out := *inner
	out.Group = inner.ContactTerms(func(*ast.Name) bool { return true }) // it refers to no alias
	return &out
}

// noRanks says what stands for the window functions of a subselect. An ntile is written out, so that its order and its WHERE are kept.
func (f *flattener) noRanks(s *ast.Select, at ast.Span) error {
	e := notOnePlan(at, "the window functions of this subselect cannot be asked, since its rows are no groups")
	if s.From.Name != contactsTable {
		return e.WithHint("of a contact's events, row_number() OVER (PARTITION BY contact ORDER BY time) = 1 can be chosen, " +
			"and with FROM purchase AS p the one before the row is last(purchase BEFORE p.time).time")
	}
	var tiles *ast.Ntile
	finds(s, func(x ast.Expr) bool {
		if over, ok := x.(*ast.Over); ok {
			tiles = f.asNtile(over, cmp.Or[ast.Expr](s.Where, &ast.Literal{Kind: ast.LitBool, Text: "TRUE"}))
		}
		return tiles != nil
	})
	if tiles == nil || isKnownWhere(tiles.X, s.Where) {
		return e.WithHint("name the columns, and only choose among the rows; the best contacts are IN TOP 10 BY x, and ntile(10, x DESC AMONG condition) cuts them into parts")
	}
	return e.WithHint("write %s, or add %s IS NOT NULL to the subselect's WHERE; either leaves out those without a value",
		shorten(print.Expr(tiles), 2*maxHint), shorten(print.Expr(bracketed(tiles.X)), maxHint))
}

// tiled writes the ntile of a subselect of contacts. Those without a value would be in no tile, so the WHERE has to leave them out.
func (f *flattener) tiled(s *ast.Select) *ast.Select {
	out, fits := *s, s.Qualify == nil
	out.Order = nil
	out.Items = ast.RewriteOwn(s.Items, func(x ast.Expr) ast.Expr {
		over, ok := x.(*ast.Over)
		if !ok {
			return nil
		}
		tiles := f.asNtile(over, s.Where)
		fits = fits && tiles != nil && isKnownWhere(tiles.X, s.Where)
		if !fits {
			return x
		}
		return tiles
	})
	if !fits {
		return nil
	}
	return &out
}

// isKnownWhere tells whether a condition is plainly not true where a value is null.
func isKnownWhere(value, cond ast.Expr) bool {
	text := print.Expr(ast.Bare(value))
	return slices.ContainsFunc(termsOf(cond, nil), func(x ast.Expr) bool {
		switch x := x.(type) {
		case *ast.IsNull:
			return x.Not && print.Expr(ast.Bare(x.X)) == text
		case *ast.Binary:
			return x.Op >= ast.OpEq && x.Op <= ast.OpGe && print.Expr(ast.Bare(x.X)) == text
		}
		return false
	})
}

// numberedOne writes a subselect of events as one of contacts, if the statement takes only the rows whose
// row_number() OVER (PARTITION BY contact ORDER BY time) is 1. That condition is taken out of the statement.
func (f *flattener) numberedOne(inner, outer *ast.Select) *ast.Select {
	t := byContact{flattener: f, table: inner.From, filter: withoutTable(inner.Where, inner.From)}
	at := slices.IndexFunc(inner.Items, func(i ast.Item) bool {
		x, ok := i.X.(*ast.Over)
		return ok && i.Alias != nil && x.Fn.Name == "row_number" && len(x.Partition) == 1 && t.isContact(x.Partition[0])
	})
	if at < 0 {
		return nil
	}
	one, s := &ast.Literal{Kind: ast.LitInt, Text: "1", At: inner.Items[at].At}, *inner
	rest, found := without(outer.Where, func(eq *ast.Binary) bool {
		n, ok := eq.X.(*ast.Name)
		l := literalOf(eq.Y, ast.LitInt)
		return ok && len(n.Parts) <= 2 && n.Parts[len(n.Parts)-1].Name == inner.Items[at].Alias.Name && l != nil && l.Text == one.Text
	})
	if !found {
		return nil
	}
	s.Items = slices.Clone(inner.Items)
	s.Items[at].X, outer.Where = one, rest
	if slices.ContainsFunc(s.Items, isStar) && !slices.ContainsFunc(outer.Items, isStar) {
		s.Items = append(columnsAskedBy(outer), slices.DeleteFunc(s.Items, isStar)...)
	}
	return t.oneEventEach(&s, t.endOf(inner.Items[at].X.(*ast.Over).Order))
}

// columnsAskedBy returns the columns that a statement may take from the * of its subselect.
func columnsAskedBy(q *ast.Select) (items []ast.Item) {
	seen, aliases := map[string]bool{}, map[string]ast.Expr{}
	for _, i := range q.Items {
		if i.Alias != nil {
			aliases[i.Alias.Name] = i.X
		}
	}
	ask := func(n *ast.Name, _ bool) ast.Expr {
		if last := n.Parts[len(n.Parts)-1:]; !seen[last[0].Name] && ast.ClockFunction(n) == "" {
			seen[last[0].Name], items = true, append(items, ast.Item{X: &ast.Name{Parts: last}, At: n.Span()})
		}
		return nil
	}
	// An alias is meant only by a whole term, and by a test of groups outside of its aggregates. A column that is missed here would
	// be taken for the attribute of its name.
	ast.ReplaceColumns(&ast.Select{Items: q.Items, Where: q.Where}, ask)
	for _, term := range ast.Expressions(&ast.Select{Group: q.Group, Order: q.Order}) {
		if n, ok := term.(*ast.Name); !ok || aliases[ast.Dotted(n.Parts)] == nil {
			ast.ReplaceColumns(term, ask)
		}
	}
	ofGroups := map[string]bool{}
	for name, x := range aliases {
		column := &ast.Select{Items: []ast.Item{{X: x}}}
		ofGroups[name] = finds(column, isTotal) || hasWindows(column)
	}
	ast.ReplaceColumns(outsideTotals(both(q.Having, q.Qualify), func(n *ast.Name) ast.Expr {
		if ofGroups[ast.Dotted(n.Parts)] {
			return &ast.Literal{}
		}
		return nil
	}), ask)
	return items
}

// distinctOn writes SELECT DISTINCT ON (contact) … ORDER BY contact, time as a statement over contacts. The key stands before its order.
func (f *flattener) distinctOn(q *ast.Select, at ast.Span) (*ast.Select, error) {
	s, err := f.withoutAliases(q)
	if err != nil {
		return nil, err
	}
	t := byContact{flattener: f, table: s.From, filter: withoutTable(s.Where, s.From)}
	if s.From.Name == contactsTable || len(s.Order) < 2 || !t.isContact(s.Order[0].X) || !t.isContact(s.Order[1].X) {
		return nil, noDistinctOn(at)
	}
	end := t.endOf(s.Order[2:])
	s.Order = s.Order[1:2]
	s = t.oneEventEach(s, end)
	if s == nil {
		return nil, noDistinctOn(at)
	}
	return s, nil
}

func noDistinctOn(at ast.Span) error {
	return notOnePlan(at, "DISTINCT ON takes only contact, with named columns and ORDER BY contact, time").
		WithHint("for another key or order make the rows groups: SELECT country, id FROM contacts GROUP BY country, id, ltv QUALIFY row_number() OVER (PARTITION BY country ORDER BY ltv DESC) = 1")
}

// endOf returns first or last for an order of events by their time alone, and nothing for any other.
func (t *byContact) endOf(order []ast.OrderItem) string {
	switch {
	case len(order) != 1 || columnOf(order[0].X, t.table) != "time":
		return ""
	case order[0].Desc:
		return "last"
	}
	return "first"
}

// oneEventEach writes a SELECT of the first or the last event of each contact as one of contacts; nil if it does more than choose columns.
func (t *byContact) oneEventEach(s *ast.Select, end string) *ast.Select {
	if end == "" || makesGroups(s) || hasWindows(s) || asksEvents(s.Where) || slices.ContainsFunc(s.Items, isStar) {
		return nil
	}
	out := &ast.Select{From: ast.Ident{Name: contactsTable, At: s.From.At}, Where: t.hasAny(t.selector(nil), false, s.From.At), Limit: s.Limit, Offset: s.Offset, AsOf: s.AsOf}
	for _, i := range s.Items {
		if name := columnName(i); i.Alias == nil && name != "" {
			i.Alias = &ast.Ident{Name: name, At: i.At}
		}
		i.X = t.ofOneEvent(i.X, end)
		out.Items = append(out.Items, i)
	}
	for _, o := range s.Order {
		o.X = &ast.Paren{X: t.ofOneEvent(o.X, end), At: o.X.Span()} // which names no column of the answer
		out.Order = append(out.Order, o)
	}
	if t.failed {
		return nil
	}
	return out
}

// ofOneEvent writes a value of an event as that of the contact's first or last.
func (t *byContact) ofOneEvent(x ast.Expr, end string) ast.Expr {
	t.failed = t.failed || asksEvents(x)
	return ast.RewriteOwn(withoutTable(x, t.table), func(x ast.Expr) ast.Expr {
		n, ok := x.(*ast.Name)
		switch {
		case !ok || ast.ClockFunction(n) != "":
			return nil
		case t.isContact(n):
			return nameAt(idColumn, n.Span())
		case n.Parts[0].Name == contactColumn:
			return &ast.Name{Parts: n.Parts[1:]}
		}
		return &ast.Aggregate{Fn: ast.Ident{Name: end, At: n.Span()}, Sel: t.selector(nil), Pick: n.Parts, At: n.Span()}
	})
}
