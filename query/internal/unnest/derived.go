package unnest

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/print"
)

// A subselect in FROM, or one that WITH names, is merged into the statement around it.

// source is the table of a FROM, with its name resolved.
type source struct {
	table     ast.Ident
	alias     *ast.Ident  // of events, by which conditions over other events name the row
	prefix    string      // the name that is taken off its columns; empty if the binder knows it
	hasSchema bool        // it is written schema.table, without an alias
	inner     *ast.Select // the flat subselect, or the members of a segment; nil without
	at        ast.Span
}

// flatSelect returns a SELECT as one over a table of the base.
func (f *flattener) flatSelect(s *ast.Select) (*ast.Select, error) {
	defer func(with *namedSelect, rows *outerRows) {
		f.with = with
		f.rows = rows
	}(f.with, f.rows)
	if err := f.declare(s.With); err != nil {
		return nil, err
	}
	if hasSubquery(s.AsOf) {
		return nil, diag.New(diag.Syntax, s.AsOf.Span(), "a subselect cannot stand in AS OF").WithHint("ask it by itself, and put in its answer")
	}
	if err := cmp.Or(refuseGenerated(s.Source), refuseGeneralForms(s)); err != nil {
		return nil, err
	}
	switch input := s.Input(); {
	case s.Compound != nil:
		return f.combined(s)
	case input == nil:
		return f.withoutFrom(s)
	case input.Join != nil:
		return f.joined(s)
	}
	from, err := f.source(s.Input())
	if err != nil {
		return nil, err
	}
	q, err := f.ownClauses(s, rowsOf(from))
	if err != nil {
		return nil, err
	}
	written := q.Clauses()
	q, err = f.into(q, from)
	if err == nil {
		err = f.unreachedRow(written, []string{rowsOf(from).name}, q.From)
	}
	if err != nil {
		return nil, err
	}
	return f.finished(q, s.DistinctOn)
}

// refuseGenerated refuses a FROM, which may be nil, with a table that no shard has.
func refuseGenerated(s *ast.Source) error {
	switch {
	case s == nil:
	case s.Join != nil:
		return cmp.Or(refuseGenerated(s.Join.Left), refuseGenerated(s.Join.Right))
	case s.Lateral || s.Table == nil && s.Query == nil:
		return notOnePlan(s.At, "only a SELECT can have LATERAL, VALUES and generate_series").WithHint("write the values after IN, or keep them in a list or a look-up")
	}
	return nil
}

// ownClauses returns a copy of a SELECT without WITH and FROM, whose subqueries are rewritten as far as they can be without its table.
// The key of DISTINCT ON becomes its first term of ORDER BY, where its names are replaced like all others.
func (f *flattener) ownClauses(s *ast.Select, rows *outerRows) (*ast.Select, error) {
	q := *s
	q.With = nil
	q.DistinctOn = nil
	q.SetInput(nil)
	if len(s.DistinctOn) > 1 {
		return nil, noDistinctOn(s.DistinctOn[0].Span().To(s.DistinctOn[len(s.DistinctOn)-1].Span()))
	}
	if len(s.DistinctOn) == 1 {
		q.Order = append([]ast.OrderItem{{X: s.DistinctOn[0]}}, q.Order...)
	}
	f.rows = rows
	q.Where = f.withoutLookupTests(s)
	return f.withoutSubqueries(&q)
}

// finished rewrites what had to wait for the table that a statement reads in the end.
func (f *flattener) finished(q *ast.Select, distinctOn []ast.Expr) (_ *ast.Select, err error) {
	if len(distinctOn) > 0 {
		q, err = f.distinctOn(q, distinctOn[0].Span())
	}
	if err != nil {
		return nil, err
	}
	return f.withAnswers(q)
}

// withoutFrom rewrites a SELECT of nothing but the values of subselects.
func (f *flattener) withoutFrom(s *ast.Select) (*ast.Select, error) {
	q, err := f.ownClauses(s, &outerRows{})
	if err != nil {
		return nil, err
	}
	at := ast.Span{}
	if len(s.Items) > 0 {
		at = s.Items[0].At
	}
	clauses := &ast.Select{Where: q.Where, Group: q.Group, Having: q.Having, Qualify: q.Qualify, Order: q.Order}
	if !waitsIn(q) || !onlyTotals(q) || finds(q, isTotal) || len(clauses.Clauses()) > 0 {
		return nil, notOnePlan(at, "this SELECT has no FROM").WithHint("write its values without SELECT")
	}
	q.From = ast.Ident{Name: contactsTable, At: at}
	return f.sideBySide(q)
}

// subselect returns a SELECT that stands in another as a flat one. columns are new names for its first columns.
func (f *flattener) subselect(s *ast.Select, columns []ast.Ident) (*ast.Select, error) {
	if s.Offset != nil {
		return nil, notOnePlan(s.Offset.At, "a subselect cannot have OFFSET").WithHint("write it at the end of the whole statement")
	}
	flat, err := f.flatSelect(s)
	if err != nil || len(columns) == 0 {
		return flat, err
	}
	return f.renamed(flat, columns)
}

// source resolves a table of FROM that is no join.
func (f *flattener) source(written *ast.Source) (from source, err error) {
	from.at = written.At
	switch {
	case written.Query != nil:
		from.inner, err = f.subselect(written.Query, nil)
	case written.Schema != nil:
		from.prefix = written.Table.Name
		from.hasSchema = written.Alias == nil
		if members := written.Members(); members != nil {
			from.inner = &ast.Select{Items: []ast.Item{{Star: true, At: members.At}}, From: ast.Ident{Name: contactsTable, At: members.At}, Where: members}
		}
	case f.named(written.Table.Name) != nil:
		from.prefix = written.Table.Name
		from.inner, err = f.use(f.named(written.Table.Name))
	}
	if err == nil && len(written.Columns) > 0 {
		from.inner, err = f.renamed(cmp.Or(from.inner, &ast.Select{Items: []ast.Item{{Star: true}}}), written.Columns)
	}
	if err != nil {
		return from, err
	}
	if written.Alias != nil {
		from.prefix = written.Alias.Name
	}
	if from.inner != nil {
		from.table = from.inner.From
		return from, nil
	}
	from.table = *written.Table
	if from.table.Name != contactsTable {
		from.alias = written.Alias
	}
	return from, nil
}

// into gives a statement, which the caller owns, the source as its table.
func (f *flattener) into(q *ast.Select, s source) (_ *ast.Select, err error) {
	if s.inner != nil {
		s.inner, err = f.fitted(s, q)
		if err != nil {
			return nil, err
		}
		s.table = s.inner.From
		s.alias = s.inner.As
	}
	q.From = s.table
	q.As = s.alias
	if s.prefix == "" && s.inner == nil || s.alias != nil && s.inner == nil && q.MixesEvents(s.alias.Name) {
		return q, nil
	}
	c := f.newColumns(s, q)
	if err := c.outOfReach(q); err != nil {
		return nil, err
	}
	c.statement(q)
	if c.err == nil && s.prefix != "" && !s.hasSchema && (s.alias == nil || s.inner != nil) {
		return q, leftOver(q, s.prefix)
	}
	return q, c.err
}

// fitted returns a subselect in the form in which a statement takes it in. It is plain, or the statement only chooses among its rows.
func (f *flattener) fitted(from source, outer *ast.Select) (*ast.Select, error) {
	inner, at := from.inner, from.at
	if isPlain(inner) && len(inner.Order) == 0 {
		return inner, nil
	}
	inner, err := f.withoutAliases(inner)
	if err != nil {
		return nil, err
	}
	if len(inner.Group) == 0 && inner.Limit == nil && !inner.Distinct && hasWindows(inner) {
		written := inner
		inner = f.ranked(written, outer)
		if inner == nil {
			return nil, f.noRanks(written, at)
		}
	}
	refuse := func(why, hint string) (*ast.Select, error) {
		return nil, notOnePlan(at, "%s", why).WithHint("%s", hint)
	}
	switch groups := len(inner.Group) > 0; {
	case inner.Limit != nil && (makesGroups(outer) || hasWindows(outer) || outer.Where != nil || len(outer.Order) > 0 || outer.Limit != nil || outer.Offset != nil):
		return refuse("of a subselect with LIMIT only columns can be chosen", "the best contacts are IN TOP 100 BY x; else this takes two statements")
	case len(inner.Order) > 0 && !makesGroups(outer) && slices.ContainsFunc(outer.Clauses(), picksAmongPeers):
		return refuse("a window function cannot follow the order of a subselect here", "write that order inside OVER (…)")
	case inner.Distinct:
		return refuse("a subselect cannot have DISTINCT beside * or aggregates", "write GROUP BY with the columns whose values are to differ")
	case slices.ContainsFunc(inner.Group, namesColumns):
		return refuse("a subselect cannot group by ALL, by a constant or by a column that it lacks", "name the columns behind GROUP BY")
	case !groups && finds(inner, isUnnest):
		return refuse("a subselect with unnest needs GROUP BY", unnestHint(print.Name(inner.From))+", without a subselect")
	case !groups && (makesGroups(inner) || hasWindows(inner)):
		return refuse("a subselect with aggregates needs GROUP BY", ungroupedHint)
	case !groups:
		return inner, nil
	}
	chooses := !makesGroups(outer) && (!hasWindows(outer) || !hasWindows(inner))
	if chooses && (len(inner.Order) > 0 || hasWindows(inner) || !waitsIn(outer)) { // contacts can be asked more than groups can
		return inner, nil
	}
	if contacts := f.overContacts(inner); contacts != nil {
		return contacts, nil
	} else if chooses {
		return inner, nil
	}
	if hasWindows(inner) && len(inner.Group) == 1 && columnOf(inner.Group[0], inner.From) == contactColumn {
		return refuse("the contacts of a subselect can be aggregated again only if its window functions are ntile of a value that each of them has",
			"leave out those without a value, as in HAVING sum(amount) IS NOT NULL, or order by coalesce(sum(amount), 0)")
	}
	return refuse("the groups of a subselect can be aggregated again only if it is GROUP BY contact, with count, sum, avg, min, max and ntile", f.regroupedHint(source{inner: inner, prefix: from.prefix}, outer))
}

const ungroupedHint = "a contact's aggregates nest, as in SELECT avg(sum(purchase.amount)) FROM contacts; " +
	"single values stand side by side, as in SELECT (SELECT count(*) FROM open) / (SELECT count(*) FROM sent)"

// regroupedHint says how the aggregates of a statement over the groups of a subselect are asked. That is not run in its place,
// since it answers no row where SQL answers one with a count of 0.
func (f *flattener) regroupedHint(from source, outer *ast.Select) string {
	inner := from.inner
	const general = "an aggregate over all groups is a window function: SELECT avg(sum(amount)) OVER () FROM purchase GROUP BY order_id LIMIT 1; " +
		"contacts that have such a group are counted by COUNT DID purchase PER category [count(*) > 1]; other groups of groups cannot be asked"
	if hasWindows(inner) || hasWindows(outer) || outer.Having != nil || len(outer.Group) > 0 || !onlyTotals(outer) {
		return general
	}
	fits := true
	q := &ast.Select{Where: outer.Where, Limit: &ast.Literal{Kind: ast.LitInt, Text: "1"}}
	q.Items = ast.RewriteOwn(outer.Items, func(x ast.Expr) ast.Expr {
		if !isTotal(x) {
			return nil
		}
		over := overAll(x)
		fits = fits && over != nil
		return cmp.Or(over, x)
	})
	c := f.newColumns(from, &ast.Select{})
	if fits {
		c.statement(q)
	}
	q.From, q.As = inner.From, inner.As
	if text := print.Stmt(q); fits && c.err == nil && len(text) <= 2*maxHint {
		return "write " + text + ", which has no row if there are no groups"
	}
	return general
}

// overAll returns a total as the window function of that name over all groups; nil if there is none.
func overAll(x ast.Expr) ast.Expr {
	a, ok := x.(*ast.Aggregate)
	if !ok || a.Distinct || len(a.Options) > 0 || !slices.Contains(simpleTotals, a.Fn.Name) {
		return nil
	}
	if a.Star {
		return &ast.Over{Fn: a.Fn, At: a.At}
	}
	return &ast.Over{Fn: a.Fn, Args: []ast.Expr{a.Argument()}, At: a.At}
}

// takeClauses gives a statement, whose names are replaced already, the clauses of its subselect.
func takeClauses(q, inner *ast.Select) {
	keepsOrder := len(inner.Group) > 0 || !makesGroups(q)
	switch {
	case len(inner.Group) == 0:
		q.Where = both(inner.Where, q.Where)
	case hasWindows(inner):
		q.Qualify = both(inner.Qualify, q.Where)
		q.Where = inner.Where
		q.Group = inner.Group
		q.Having = inner.Having
	default:
		q.Having = both(inner.Having, q.Where)
		q.Where = inner.Where
		q.Group = inner.Group
	}
	if keepsOrder && len(inner.Order) > 0 {
		takeOrder(q, inner)
	}
	q.Limit = cmp.Or(q.Limit, inner.Limit)
}
