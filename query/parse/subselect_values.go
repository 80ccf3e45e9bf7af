package parse

import (
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// A subselect that does not name the row has one answer for the whole statement. How that is asked depends on the table and the groups
// that the statement has in the end, so until then a parameter holds its place, which no text can spell and no name is replaced in.

// The first characters of those parameters.
const (
	valueMark = '('
	listMark  = ','
)

// wait returns what holds the place of a subselect.
func (p *parser) wait(s *ast.Select, mark rune, at ast.Span) ast.Expr {
	p.waiting = append(p.waiting, s)
	return &ast.Param{Name: string(mark) + strconv.Itoa(len(p.waiting)-1), At: at}
}

// waitingAt returns the subselect whose place an expression holds, or nil.
func (p *parser) waitingAt(x ast.Expr, mark byte) *ast.Select {
	if param, ok := x.(*ast.Param); ok && param.Name[0] == mark {
		n, _ := strconv.Atoi(param.Name[1:])
		return p.waiting[n]
	}
	return nil
}

// waitsIn tells whether a subselect waits in a statement.
func (p *parser) waitsIn(q *ast.Select) (found bool) {
	for _, x := range ast.Expressions(q) {
		ast.Walk(x, func(x ast.Expr) bool {
			found = found || p.waitingAt(x, valueMark) != nil || p.waitingAt(x, listMark) != nil
			return !found
		})
	}
	return found
}

// isOneRow tells whether a statement aggregates all its rows into one.
func isOneRow(s *ast.Select) bool {
	return len(s.Group) == 0 && s.Having == nil && s.Limit == nil && !hasWindows(s) && finds(s, isTotal) && onlyTotals(s)
}

// answers writes out the subselects that wait in one statement.
type answers struct {
	*parser
	q     *ast.Select
	count int
	err   error
}

// maxAnswers bounds them, since each is compared with the whole statement.
const maxAnswers = 256

// withAnswers returns a statement in which no subselect waits.
func (p *parser) withAnswers(q *ast.Select) (*ast.Select, error) {
	if len(p.waiting) == 0 {
		return q, nil
	}
	a := answers{parser: p, q: q}
	out := *q
	out.Where, out.Group = answered(&a, q.Where, a.ofAllContacts), answered(&a, q.Group, a.ofAllContacts)
	if a.q = &out; a.err == nil && isOneRow(q) && a.besideTotals() {
		return p.sideBySide(&out)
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
	out.Items, out.Qualify, out.Order = answered(&a, out.Items, a.besideGroups), answered(&a, q.Qualify, a.besideGroups), answered(&a, q.Order, a.besideGroups)
	return &out, a.err
}

// besideTotals tells whether a subselect stands in the columns, outside of the aggregates.
func (a *answers) besideTotals() (found bool) {
	for _, i := range a.q.Items {
		ast.Walk(i.X, func(x ast.Expr) bool {
			found = found || a.waitingAt(x, valueMark) != nil
			return !isTotal(x)
		})
	}
	return found
}

// answered replaces the subselects of a clause. value writes those outside of aggregates, and gives nil if it cannot.
func answered[T any](a *answers, clause T, value func(*ast.Select) ast.Expr) T {
	return ast.Rewrite(clause, func(x ast.Expr) ast.Expr {
		if in, ok := x.(*ast.In); ok && len(in.Values) == 1 && a.waitingAt(in.Values[0], listMark) != nil {
			return a.listed(in)
		}
		if s := a.waitingAt(x, valueMark); s != nil {
			if a.count++; a.count > maxAnswers && a.err == nil {
				a.err = fail(diag.Limit, x.Span(), "a statement has at most %d subselects of one value", maxAnswers).WithHint("ask in several statements").failure()
			}
			if a.err != nil {
				return x
			}
			return a.checked(value(s), x, noValue(x.Span()))
		}
		if isTotal(x) {
			return ast.Rewrite(x, func(part ast.Expr) ast.Expr {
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
	return syntax(at, "the value of this subselect cannot be had within the statement").
		hint("this takes two statements: ask the subselect by itself, and put in its answer")
}

// listed writes x IN (SELECT …) of a statement over a subselect.
func (a *answers) listed(in *ast.In) ast.Expr {
	rows := &outerRows{contacts: a.q.From.Name == contactsTable}
	if a.err != nil || !rows.isContact(withoutTable(in.X, a.q.From), false) {
		return a.checked(nil, in, noSubselect(in.At))
	}
	var cond ast.Expr
	cond, a.err = a.isListed(rows, a.waitingAt(in.Values[0], listMark), in.Not, in.At)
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
			out.X = &ast.Name{Parts: []ast.Ident{{Name: idColumn, At: total.At}}}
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
func (p *parser) sideBySide(q *ast.Select) (*ast.Select, error) {
	a := answers{parser: p, q: &ast.Select{From: ast.Ident{Name: contactsTable, At: q.From.At}, Limit: q.Limit, Offset: q.Offset, AsOf: q.AsOf}}
	filtered := func(total *ast.Aggregate, among ast.Expr) ast.Expr {
		if among == nil {
			return total
		}
		return &ast.Filtered{X: total, Where: among, At: total.At}
	}
	for _, i := range q.Items {
		if i.Alias == nil {
			i.Alias = p.nameAsWritten(i)
		}
		i.X = a.checked(p.totalsOfContacts(q, i.X, filtered), i.X, noValue(i.At))
		i.X = answered(&a, i.X, func(s *ast.Select) ast.Expr { return p.totalsOfContacts(s, s.Items[0].X, filtered) })
		a.q.Items = append(a.q.Items, i)
	}
	return a.q, a.err
}

// nameAsWritten returns the text of a column as its alias, since what takes its place may read like another column: count(*) is then
// that of contacts. It is nil for a calculation with a subselect, and for a text that is too long.
func (p *parser) nameAsWritten(i ast.Item) *ast.Ident {
	name := ""
	if s := p.waitingAt(i.X, valueMark); s != nil {
		name = "(" + print.Stmt(s) + ")"
	} else if !p.waitsIn(&ast.Select{Items: []ast.Item{i}}) {
		name = print.Expr(i.X)
	}
	if name == "" || len(name) > schema.MaxNameBytes {
		return nil
	}
	return &ast.Ident{Name: name, Quoted: true, At: i.At}
}

// totalsOfContacts writes the aggregates over the rows of a statement, in a value, as such over contacts; nil if one has no such form.
// over makes one of an aggregate and the contacts that it is among, or gives nil.
func (p *parser) totalsOfContacts(s *ast.Select, value ast.Expr, over func(*ast.Aggregate, ast.Expr) ast.Expr) ast.Expr {
	failed := false
	value = ast.Rewrite(withoutTable(value, s.From), func(x ast.Expr) ast.Expr {
		if !isTotal(x) {
			return nil
		}
		where, written := s.Where, ast.Expr(nil)
		if f, ok := x.(*ast.Filtered); ok {
			x, where = f.X, both(where, f.Where)
		}
		total, ok := x.(*ast.Aggregate)
		switch where = withoutTable(where, s.From); {
		case !ok || where != nil && p.repeat(where) != nil:
		case s.From.Name == contactsTable:
			written = over(total, where)
		case !asksEvents(where):
			written = (&byContact{parser: p, table: s.From, filter: where}).ofAll(total, over)
		}
		if failed = failed || written == nil; failed {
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
		out = over(&ast.Aggregate{Fn: x.Fn, Star: true, At: x.At}, &ast.Did{Sel: t.selector(nil), At: x.At})
	case overAll(x) == nil:
	case fn == "count": // a base may have no contacts
		out, _ = t.written("coalesce($1, 0)", x.At, nested("sum", fn))
	case fn == "avg":
		out, _ = t.written("$1 / $2", x.At, nested("sum", "sum"), nested("sum", "count"))
	default:
		out = nested(fn, fn)
	}
	if t.failed {
		return nil
	}
	return out
}
