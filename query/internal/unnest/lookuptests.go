package unnest

import (
	"reflect"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/storage/schema"
)

// A look-up has one row for each key. So IN and EXISTS that search it for the key of an event are conditions on that row.

// withoutLookupTests returns the WHERE of a SELECT with those rewritten. It takes only terms of AND, where unknown is as good as false.
func (f *flattener) withoutLookupTests(s *ast.Select) ast.Expr {
	ev, ok := f.sch.Event(s.From.Name)
	if !ok || s.Where == nil || f.rows.selected || !hasSubquery(s.Where) {
		return s.Where
	}
	var where ast.Expr
	rewritten := false
	for _, term := range termsOf(s.Where, nil) {
		if test := f.lookupTest(term, ev); test != nil {
			term, rewritten = test, true
		}
		where = both(where, term)
	}
	if !rewritten {
		return s.Where
	}
	return where
}

// lookupTest returns a term as a condition on the row that the event points to, or nil.
func (f *flattener) lookupTest(term ast.Expr, ev *schema.EventType) ast.Expr {
	switch x := term.(type) {
	case *ast.InSubquery:
		l := f.lookupRows(x.Query, ev)
		if l == nil || x.Not || x.Compare != "" || l.column(x.Query.Items[0].X) != l.Key {
			return nil
		}
		if name := columnName(ast.Item{X: x.X}); name == l.Key || name == f.rows.name+"."+l.Key {
			return l.hasRowWhere(x.Query.Where)
		}
	case *ast.Exists:
		l := f.lookupRows(x.Query, ev)
		if l == nil {
			return nil
		}
		links := func(own, outer ast.Expr) bool {
			return l.column(own) == l.Key && columnName(ast.Item{X: outer}) == f.rows.name+"."+l.Key
		}
		if rest, ok := without(x.Query.Where, func(eq *ast.Binary) bool { return links(eq.X, eq.Y) || links(eq.Y, eq.X) }); ok {
			return l.hasRowWhere(rest)
		}
	case *ast.Unary:
		exists, ok := ast.Bare(x.X).(*ast.Exists)
		if !ok || x.Op != ast.OpNot {
			return nil
		}
		if test := f.lookupTest(exists, ev); test != nil {
			return &ast.Case{Whens: []ast.When{{Cond: test, Then: truth(false, x.At)}}, Else: truth(true, x.At), At: x.At}
		}
	}
	return nil
}

// lookupRows is a subselect that only filters a look-up.
type lookupRows struct {
	*schema.Table
	alias string
	at    ast.Span
}

// lookupRows returns nil for any other subselect, and if the events do not point to the look-up.
func (f *flattener) lookupRows(s *ast.Select, ev *schema.EventType) *lookupRows {
	t, ok := f.sch.Table(s.From.Name, false)
	_, isEvent := f.sch.Event(s.From.Name)
	if !ok || isEvent || t.Name == contactsTable || f.named(t.Name) != nil || !slices.Contains(names.LookupsOf(f.sch, []*schema.EventType{ev}), t) {
		return nil
	}
	plain := ast.Select{Items: s.Items, From: s.From, As: s.As, Where: s.Where, Distinct: s.Distinct}
	if len(s.Items) != 1 || !reflect.DeepEqual(*s, plain) {
		return nil
	}
	l := &lookupRows{Table: t, alias: t.Name, at: s.From.At}
	if s.As != nil {
		l.alias = s.As.Name
	}
	// These names would mean something else among those of the event.
	hides := func(p schema.Property) bool { return strings.HasPrefix(p.Name, t.Name+".") }
	if f.rows.name == l.alias || f.rows.name == t.Name || slices.ContainsFunc(ev.Props, hides) {
		return nil
	}
	item := s.Items[0]
	if _, isLiteral := item.X.(*ast.Literal); !item.Star && !isLiteral && l.column(item.X) == "" {
		return nil
	}
	return l
}

// column returns the name of the key or the column that an expression is, or nothing.
func (l *lookupRows) column(x ast.Expr) string {
	name := strings.TrimPrefix(columnName(ast.Item{X: x}), l.alias+".")
	if name == l.Key || slices.ContainsFunc(l.Columns, func(c schema.Column) bool { return c.Name == name }) {
		return name
	}
	return ""
}

// hasRowWhere returns the condition that the event has a row that passes a filter, which may be nil. It returns nil if the filter reads
// anything but the row's columns. That includes the key, which the event may hold only as a hash.
func (l *lookupRows) hasRowWhere(filter ast.Expr) ast.Expr {
	named := func(column string, at ast.Span) ast.Expr {
		return &ast.Name{Parts: []ast.Ident{{Name: l.Name, At: at}, {Name: column, At: at}}}
	}
	fits := true
	filter = ast.Rewrite(filter, func(x ast.Expr) ast.Expr {
		switch x.(type) {
		case *ast.Name:
			column := l.column(x)
			fits = fits && column != "" && column != l.Key
			return named(column, x.Span())
		case *ast.Literal, *ast.Param, *ast.Paren, *ast.Unary, *ast.Binary, *ast.Between, *ast.In, *ast.IsNull, *ast.IsDistinct, *ast.Has, *ast.Call, *ast.Case, *ast.TryCast:
			return nil
		}
		fits = false
		return x
	})
	if !fits {
		return nil
	}
	return both(&ast.IsNull{X: named(l.Key, l.at), Not: true, At: l.at}, filter)
}
