package unnest

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// A subselect that does not name the row has one answer for the whole statement. How that is asked depends on the table and the groups
// that the statement has in the end, so until then it waits in the tree, with a flat SELECT.

// waitsIn tells whether a subselect waits in a statement.
func waitsIn(q *ast.Select) bool { return slices.ContainsFunc(q.Clauses(), hasSubquery) }

// waitingValue returns the SELECT of a subquery that waits in the place of a value, or nil.
func waitingValue(x ast.Expr) *ast.Select {
	if waiting, ok := x.(*ast.Subquery); ok {
		return waiting.Query
	}
	return nil
}

// isOneRow tells whether a statement aggregates all its rows into one.
func isOneRow(s *ast.Select) bool {
	return len(s.Group) == 0 && s.Having == nil && s.Limit == nil && !hasWindows(s) && finds(s, isTotal) && onlyTotals(s)
}

// answers writes out the subselects that wait in one statement.
type answers struct {
	*flattener
	q     *ast.Select
	count int
	err   error
}

// maxAnswers bounds them, since each is compared with the whole statement.
const maxAnswers = 256

// withAnswers returns a statement in which no subselect waits.
func (f *flattener) withAnswers(q *ast.Select) (*ast.Select, error) {
	if !waitsIn(q) {
		return q, nil
	}
	a := answers{flattener: f, q: q}
	out := *q
	out.Where, out.Group = answered(&a, q.Where, a.ofAllContacts), answered(&a, q.Group, a.ofAllContacts)
	a.q = &out
	if a.err == nil && isOneRow(q) && a.besideTotals() {
		return f.sideBySide(&out)
	}
	out.Items = slices.Clone(q.Items)
	places := placesOf(q.Items)
	for _, term := range q.Group { // a column that rows are grouped by is asked of each of them
		if at, ok := places[termKey(term)]; ok {
			out.Items[at] = answered(&a, out.Items[at], a.ofAllContacts)
			delete(places, termKey(term))
		}
	}
	out.Having = answered(&a, q.Having, a.besideGroup)
	out.Items = answered(&a, out.Items, a.besideGroups)
	out.Qualify = answered(&a, q.Qualify, a.besideGroups)
	out.Order = answered(&a, q.Order, a.besideGroups)
	return &out, a.err
}

// besideTotals tells whether a subselect stands in the columns, outside of the aggregates.
func (a *answers) besideTotals() (found bool) {
	for _, i := range a.q.Items {
		ast.WalkOwn(i.X, func(x ast.Expr) bool {
			found = found || waitingValue(x) != nil
			return !isTotal(x)
		})
	}
	return found
}

// answered replaces the subselects of a clause. value writes those outside of aggregates, and gives nil if it cannot.
func answered[T any](a *answers, clause T, value func(*ast.Select) ast.Expr) T {
	return ast.RewriteOwn(clause, func(x ast.Expr) ast.Expr {
		if in, ok := x.(*ast.InSubquery); ok {
			return a.listed(in)
		}
		if s := waitingValue(x); s != nil {
			a.count++
			if a.count > maxAnswers && a.err == nil {
				a.err = diag.New(diag.Limit, x.Span(), "a statement has at most %d subselects of one value", maxAnswers).WithHint("ask in several statements")
			}
			if a.err != nil {
				return x
			}
			return a.checked(value(s), x, noValue(x.Span()))
		}
		if isTotal(x) {
			return ast.RewriteOwn(x, func(part ast.Expr) ast.Expr {
				if isTotal(part) {
					return nil
				}
				return answered(a, part, a.ofAllContacts)
			})
		}
		return nil
	})
}

// checked returns what was written for a subselect, and notes the first mistake.
func (a *answers) checked(written, place ast.Expr, otherwise error) ast.Expr {
	if a.err == nil && written == nil {
		a.err = otherwise
	} else if a.err == nil {
		a.err = a.repeat(written)
	}
	if a.err != nil {
		return place
	}
	return bracketed(written)
}

func noValue(at ast.Span) error {
	return notOnePlan(at, "the value of this subselect cannot be had within the statement").
		WithHint("this takes two statements: ask the subselect by itself, and put in its answer")
}

// listed writes x IN (SELECT …) of a statement over a subselect.
func (a *answers) listed(in *ast.InSubquery) ast.Expr {
	rows := &outerRows{contacts: a.q.From.Name == contactsTable}
	if a.err != nil || !rows.isContact(withoutTable(in.X, a.q.From), false) {
		return a.checked(nil, in, noSubselect(in.At))
	}
	var cond ast.Expr
	cond, a.err = a.isListed(rows, in.Query, in.Not, in.At)
	return a.checked(cond, in, noSubselect(in.At))
}

// ofAllContacts writes a subselect where one row is asked, which only a contact can compare with all others.
func (a *answers) ofAllContacts(s *ast.Select) ast.Expr {
	if a.q.From.Name != contactsTable {
		return nil
	}
	return a.totalsOfContacts(s, s.Items[0].X, func(total *ast.Aggregate, among ast.Expr) ast.Expr {
		if total.Distinct || len(total.Options) > 0 || !slices.Contains(simpleTotals, total.Fn.Name) {
			return nil
		}
		out := &ast.Population{Fn: total.Fn, X: total.Argument(), At: total.At}
		if total.Star {
			out.X = nameAt(idColumn, total.At)
		}
		if among != nil {
			out.Among = bracketed(among)
		}
		return out
	})
}

// besideGroup writes a subselect where a group may be asked. Its value is that of any row of the group.
func (a *answers) besideGroup(s *ast.Select) ast.Expr {
	x := a.ofAllContacts(s)
	if x == nil || len(a.q.Group) == 0 {
		return x
	}
	if strings.EqualFold(termKey(a.q.Group[0]), ".all") && onlyTotals(a.q) { // the one group may have no row
		return nil
	}
	return &ast.Aggregate{Fn: ast.Ident{Name: "max", At: x.Span()}, Arg: x, At: x.Span()}
}

// besideGroups writes a subselect where all groups are known. If they have its rows, each once, it adds them up.
func (a *answers) besideGroups(s *ast.Select) ast.Expr {
	total, _ := ast.Bare(s.Items[0].X).(*ast.Aggregate)
	if total == nil || overAll(total) == nil || total.Fn.Name == "avg" || !a.splits(s) {
		return a.besideGroup(s)
	}
	fn := total.Fn
	if fn.Name == "count" {
		fn.Name = "sum"
	}
	return &ast.Over{Fn: fn, Args: []ast.Expr{total}, At: total.At}
}

// splits tells whether each row of a subselect is in exactly one group of the statement.
func (a *answers) splits(s *ast.Select) bool {
	q := a.q
	several := func(x ast.Expr) bool {
		_, sets := x.(*ast.GroupSets)
		return sets || isUnnest(ast.Bare(x))
	}
	same := s.Where == nil && q.Where == nil || s.Where != nil && q.Where != nil && print.Expr(ast.Bare(s.Where)) == print.Expr(ast.Bare(q.Where))
	return same && s.From.Name == q.From.Name && !asksEvents(s.Where) && q.Having == nil && len(q.Group) > 0 &&
		!slices.ContainsFunc(q.Group, several) && !finds(q, several)
}

// sideBySide writes a statement of one row, and the subselects beside its aggregates, as aggregates over all contacts.
func (f *flattener) sideBySide(q *ast.Select) (*ast.Select, error) {
	a := answers{flattener: f, q: &ast.Select{From: ast.Ident{Name: contactsTable, At: q.From.At}, Limit: q.Limit, Offset: q.Offset, AsOf: q.AsOf}}
	for _, i := range q.Items {
		if i.Alias == nil {
			i.Alias = nameAsWritten(i)
		}
		i.X = a.checked(f.totalsOfContacts(q, i.X, filteredTotal), i.X, noValue(i.At))
		i.X = answered(&a, i.X, func(s *ast.Select) ast.Expr { return f.totalsOfContacts(s, s.Items[0].X, filteredTotal) })
		a.q.Items = append(a.q.Items, i)
	}
	return a.q, a.err
}

// filteredTotal returns an aggregate over the contacts of a condition, which may be missing.
func filteredTotal(total *ast.Aggregate, among ast.Expr) ast.Expr {
	if among == nil {
		return total
	}
	return &ast.Filtered{X: total, Where: among, At: total.At}
}

// nameAsWritten returns the text of a column as its alias, since what takes its place may read like another column: count(*) is then
// that of contacts. It is nil for a calculation with a subselect, and for a text that is too long.
func nameAsWritten(i ast.Item) *ast.Ident {
	name := ""
	if s := waitingValue(i.X); s != nil {
		name = "(" + print.Stmt(s) + ")"
	} else if !waitsIn(&ast.Select{Items: []ast.Item{i}}) {
		name = print.Expr(i.X)
	}
	if name == "" || len(name) > schema.MaxNameBytes {
		return nil
	}
	return &ast.Ident{Name: name, Quoted: true, At: i.At}
}

// totalsOfContacts writes the aggregates over the rows of a statement, in a value, as such over contacts; nil if one has no such form.
// over makes one of an aggregate and the contacts that it is among, or gives nil.
func (f *flattener) totalsOfContacts(s *ast.Select, value ast.Expr, over func(*ast.Aggregate, ast.Expr) ast.Expr) ast.Expr {
	failed := false
	value = ast.RewriteOwn(withoutTable(value, s.From), func(x ast.Expr) ast.Expr {
		if !isTotal(x) {
			return nil
		}
		where, written := s.Where, ast.Expr(nil)
		if filtered, ok := x.(*ast.Filtered); ok {
			x, where = filtered.X, both(where, filtered.Where)
		}
		total, ok := x.(*ast.Aggregate)
		switch where = withoutTable(where, s.From); {
		case !ok || where != nil && f.repeat(where) != nil:
		case s.From.Name == contactsTable:
			written = over(total, where)
		case !asksEvents(where):
			written = (&byContact{flattener: f, table: s.From, filter: where}).ofAll(total, over)
		}
		failed = failed || written == nil
		if failed {
			return x
		}
		return written
	})
	if failed {
		return nil
	}
	return value
}

// ofAll writes an aggregate over all events as one over the aggregates of the contacts; nil if there is none.
func (t *byContact) ofAll(x *ast.Aggregate, over func(*ast.Aggregate, ast.Expr) ast.Expr) ast.Expr {
	named := func(fn string) ast.Ident { return ast.Ident{Name: fn, At: x.Fn.At} }
	nested := func(outer, inner string) ast.Expr {
		each := *x
		each.Fn = named(inner)
		return over(&ast.Aggregate{Fn: named(outer), Arg: t.aggregate(&each, nil), At: x.At}, nil)
	}
	var out ast.Expr
	switch fn := x.Fn.Name; {
	case fn == "count" && x.Distinct && len(x.Options) == 0 && t.isContact(x.Argument()):
		out = over(&ast.Aggregate{Fn: x.Fn, Star: true, At: x.At}, t.hasAny(t.selector(nil), false, x.At))
	case overAll(x) == nil:
	case fn == "count": // a base may have no contacts
		out = orZero(nested("sum", fn), x.At)
	case fn == "avg":
		out = bracketed(&ast.Binary{Op: ast.OpDiv, X: nested("sum", "sum"), Y: nested("sum", "count"), OpAt: x.At})
	default:
		out = nested(fn, fn)
	}
	if t.failed {
		return nil
	}
	return out
}
