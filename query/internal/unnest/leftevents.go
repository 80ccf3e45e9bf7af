package unnest

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/query/ast"
)

// After contacts LEFT JOIN events, a row is an event or a contact without one, and no table has both. Two forms are still one plan
// over contacts: the contacts without an event, and aggregates of the events by values of their contacts.

func (t *joinedTable) isOptionalEvents() bool { return t.kind == ofEvents && t.optional }

// optionalEvents returns the events after LEFT JOIN, or nil if there are none or the statement keeps none of them.
func (j *join) optionalEvents() *joinedTable {
	at := slices.IndexFunc(j.tables, func(t *joinedTable) bool { return t.isOptionalEvents() && t.joined && !t.unmatched })
	if at < 0 {
		return nil
	}
	return j.tables[at]
}

// linkOptionalEvents adds the rest of ON to the filter of the events. It may name nothing but their columns.
func (j *join) linkOptionalEvents(t, partner *joinedTable, on, further ast.Expr) {
	own, ok := j.inEvent(t, on)
	if !ok || further != nil || partner.kind != ofContacts || partner.matched != nil || asksEvents(t.filter) {
		j.refuse(t)
	}
	t.filter = both(t.filter, own)
}

// inEvent returns an expression in the own words of the events, and whether it has no other names than their columns.
func (j *join) inEvent(t *joinedTable, x ast.Expr) (_ ast.Expr, ok bool) {
	ok = !contains(x, isTotal) && !hasSubquery(x)
	own := ast.RewriteOwn(x, func(x ast.Expr) ast.Expr {
		n, isName := x.(*ast.Name)
		if !isName {
			return nil
		}
		c := j.columnAt(n)
		if c == nil || c.table != t || asksEvents(c.x) {
			ok = ok && c == nil && ast.ClockFunction(n) != ""
			return n
		}
		j.note(j.repeat(c.x))
		return bracketed(c.x)
	})
	return own, ok
}

// withoutUnmatchedEvents returns the WHERE of a statement without its test that a column which every event has is null. That test keeps
// the contacts without an event. A statement without it must aggregate the events.
func (j *join) withoutUnmatchedEvents(q *ast.Select) (rest ast.Expr) {
	t := j.optionalEvents()
	if t == nil {
		return q.Where
	}
	for _, term := range termsOf(q.Where, nil) {
		if test, ok := term.(*ast.IsNull); ok && !test.Not && !t.unmatched && j.isInEveryEvent(t, test.X) {
			t.unmatched = true
			j.where = both(j.where, j.hasAny(j.eventsOf(t).selector(nil), true, test.At))
			continue
		}
		rest = both(rest, term)
	}
	if !t.unmatched && len(q.Group) == 0 && !finds(q, isTotal) {
		j.refuse(t)
	}
	return rest
}

func (j *join) isInEveryEvent(t *joinedTable, x ast.Expr) bool {
	c := j.columnAt(x)
	ev, _ := j.sch.Event(t.from.Name)
	return c != nil && c.table == t && (c.is(contactColumn) || c.is("time") && !ev.Object)
}

func (j *join) eventsOf(t *joinedTable) *byContact {
	return &byContact{flattener: j.flattener, table: t.from, filter: cmp.Or[ast.Expr](t.filter, truth(true, t.from.At))}
}

// totalWithEvents returns an aggregate over the rows of the join as one over contacts.
func (j *join) totalWithEvents(t *joinedTable, x ast.Expr) ast.Expr {
	total, ok := x.(*ast.Aggregate)
	if !ok || len(total.Options) > 0 {
		j.refuse(t)
		return x
	}
	events := j.eventsOf(t)
	var out ast.Expr
	own, ofEvents := j.inEvent(t, total.Argument())
	switch fn := total.Fn.Name; {
	case total.Star: // a contact without events is one row
		count := events.aggregate(total, nil)
		one := &ast.Literal{Kind: ast.LitInt, Text: "1", At: total.At}
		rows := &ast.Call{Fn: ast.Ident{Name: "greatest", At: total.At}, Args: []ast.Expr{count, one}, At: total.At}
		out = orZero(&ast.Aggregate{Fn: ast.Ident{Name: "sum", At: total.At}, Arg: rows, At: total.At}, total.At)
	case ofEvents && j.isNullWithoutEvent(total.Argument()):
		out = events.ofAll(total.WithArgument(own), filteredTotal)
	case total.Distinct || fn == "min" || fn == "max": // for which it makes no difference how often a contact is there
		out = total.WithArgument(j.inRow(total.Argument()))
	}
	if out == nil || events.failed {
		j.refuse(t)
		return x
	}
	return out
}

// isNullWithoutEvent tells whether a value of the events' columns is plainly null in the row of a contact that has none.
func (j *join) isNullWithoutEvent(x ast.Expr) bool {
	switch x := ast.Bare(x).(type) {
	case *ast.Name:
		return j.columnAt(x) != nil
	case *ast.Binary:
		return x.Op >= ast.OpAdd && (j.isNullWithoutEvent(x.X) || j.isNullWithoutEvent(x.Y))
	}
	return false
}
