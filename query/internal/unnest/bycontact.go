package unnest

import (
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/ast"
)

// overContacts writes a SELECT of events with GROUP BY contact as one of contacts, which is plain: each total becomes an aggregate of
// the contact's events. It returns nil if there are no such words for it. The SELECT has no aliases in its clauses.
func (f *flattener) overContacts(s *ast.Select) *ast.Select {
	if s.From.Name == contactsTable || s.From.WithFuture || len(s.Group) != 1 || s.Qualify != nil || s.Limit != nil || slices.ContainsFunc(s.Items, isStar) {
		return nil
	}
	t := byContact{flattener: f, table: s.From, filter: withoutTable(s.Where, s.From)}
	if !t.isContact(s.Group[0]) || asksEvents(s.Where) {
		return nil
	}
	out := &ast.Select{From: ast.Ident{Name: contactsTable, At: s.From.At}}
	out.Where = both(t.hasAny(t.selector(nil), false, s.From.At), t.value(s.Having))
	t.among = out.Where
	t.having = s.Having
	for _, i := range s.Items {
		if name := columnName(i); i.Alias == nil && name != "" {
			i.Alias = &ast.Ident{Name: name, At: i.At}
		}
		i.X = t.value(i.X)
		out.Items = append(out.Items, i)
	}
	if t.failed {
		return nil
	}
	return out
}

// byContact writes values of the groups of one contact each as values of contacts.
type byContact struct {
	*flattener
	table  ast.Ident
	filter ast.Expr // of the events
	among  ast.Expr // the contacts that have a group
	having ast.Expr // as it was written
	failed bool
}

func (t *byContact) isContact(x ast.Expr) bool {
	return columnOf(x, t.table) == contactColumn
}

func (t *byContact) selector(also ast.Expr) *ast.Selector {
	filter := both(t.filter, also)
	t.failed = t.failed || filter != nil && t.repeat(filter) != nil
	return &ast.Selector{Events: []ast.Ident{t.table}, Filter: filter, At: t.table.At}
}

func (t *byContact) value(x ast.Expr) ast.Expr {
	return ast.RewriteOwn(x, func(x ast.Expr) ast.Expr {
		switch x := x.(type) {
		case *ast.Name:
			t.failed = t.failed || !t.isContact(x) && ast.ClockFunction(x) == ""
			if t.isContact(x) {
				return nameAt(idColumn, x.Span())
			}
		case *ast.Aggregate:
			return t.aggregate(x, nil)
		case *ast.Filtered:
			if a, ok := x.X.(*ast.Aggregate); ok && !asksEvents(x.Where) {
				return t.aggregate(a, withoutTable(x.Where, t.table))
			}
		case *ast.Over:
			return t.ntile(x)
		}
		t.failed = t.failed || isTotal(x) || len(ast.Selectors(x)) > 0
		return nil
	})
}

func (t *byContact) aggregate(x *ast.Aggregate, only ast.Expr) ast.Expr {
	arg, out := withoutTable(x.Argument(), t.table), &ast.Aggregate{Fn: x.Fn, At: x.At}
	switch fn := x.Fn.Name; {
	case !isTotal(x) || len(x.Options) > 0 || asksEvents(arg) || x.Distinct && fn != "count" || !slices.Contains(simpleTotals, fn):
		t.failed = true
	case x.Star:
		out.Sel = t.selector(only)
	case fn == "count" && !x.Distinct:
		out.Sel = t.selector(both(only, &ast.IsNull{X: bracketed(arg), Not: true, At: arg.Span()}))
	default:
		if x.Distinct {
			out.Fn.Name = "distinct"
		}
		t.ofEvents(out, arg, only)
	}
	return out
}

// ofEvents makes an aggregate one of a calculation with the columns of the table.
func (t *byContact) ofEvents(out *ast.Aggregate, arg, only ast.Expr) {
	if n, ok := ast.Bare(arg).(*ast.Name); ok {
		out.Sel, out.Prop = t.selector(only), n.Parts
		return
	}
	out.Fn.At = out.At // see WasOverRows
	mentions := false
	out.Arg = ast.RewriteOwn(arg, func(x ast.Expr) ast.Expr {
		n, ok := x.(*ast.Name)
		if !ok || ast.ClockFunction(n) != "" {
			return nil
		}
		first := !mentions
		mentions = true
		if first && (t.filter != nil || only != nil) { // one mention chooses the events for all
			return &ast.EventProp{Sel: t.selector(only), Prop: n.Parts, At: n.Span()}
		}
		return &ast.Name{Parts: append([]ast.Ident{t.table}, n.Parts...)}
	})
	t.failed = t.failed || !mentions
}

// ntile writes ntile(n) OVER (ORDER BY x), the one window function that contacts have. Theirs leaves out those without a
// value, which SQL counts and puts last, so the value must be one that every group has.
func (t *byContact) ntile(x *ast.Over) ast.Expr {
	tiles := t.asNtile(x, t.among)
	if tiles == nil || !t.neverNull(tiles.X) {
		t.failed = true
		return x
	}
	tiles.X = t.value(tiles.X)
	return tiles
}

// nullOnlyOfNull are the functions that have a value wherever their arguments have one.
var nullOnlyOfNull = []string{"now", "today", "date_trunc", "floor", "ceil", "round", "abs", "date"}

// neverNull tells whether every group plainly has a value.
func (t *byContact) neverNull(x ast.Expr) bool {
	if isKnownWhere(x, t.having) {
		return true
	}
	switch x := ast.Bare(x).(type) {
	case *ast.Literal:
		return x.Kind != ast.LitNull
	case *ast.Name:
		return t.isContact(x) || ast.ClockFunction(x) != ""
	case *ast.Unary:
		return t.neverNull(x.X)
	case *ast.TryCast:
		return x.Strict && t.neverNull(x.X)
	case *ast.Binary:
		divisor, constant := ast.Bare(x.Y).(*ast.Literal)
		mayDivideByZero := x.Op == ast.OpDiv && (!constant || !strings.ContainsAny(divisor.Text, "123456789"))
		return !mayDivideByZero && t.neverNull(x.X) && t.neverNull(x.Y)
	case *ast.Call:
		if x.Fn.Name == "coalesce" {
			return slices.ContainsFunc(x.Args, t.neverNull)
		}
		return slices.Contains(nullOnlyOfNull, x.Fn.Name) && !slices.ContainsFunc(x.Args, func(arg ast.Expr) bool { return !t.neverNull(arg) })
	case *ast.Filtered:
		total, ok := x.X.(*ast.Aggregate)
		return ok && total.Fn.Name == "count"
	case *ast.Aggregate:
		arg := withoutTable(x.Argument(), t.table)
		return x.Fn.Name == "count" || arg != nil && (columnOf(arg, t.table) == "time" || isKnownWhere(arg, t.filter))
	}
	return false
}

// asNtile returns ntile(n) OVER (ORDER BY x) as the ntile of the contacts of a condition; nil for any other window function.
func (f *flattener) asNtile(x *ast.Over, among ast.Expr) *ast.Ntile {
	if x.Fn.Name != "ntile" || len(x.Args) != 1 || len(x.Partition) > 0 || len(x.Order) != 1 || among == nil || f.repeat(among) != nil {
		return nil
	}
	if l := literalOf(x.Args[0], ast.LitInt); l != nil {
		if n, err := strconv.ParseUint(l.Text, 10, 32); err == nil && n >= 2 {
			return &ast.Ntile{N: n, X: x.Order[0].X, Desc: x.Order[0].Desc, Among: bracketed(among), At: x.At}
		}
	}
	return nil
}

// withoutTable takes the name of a table from before its columns.
func withoutTable(x ast.Expr, table ast.Ident) ast.Expr {
	return ast.ReplaceColumns(x, func(n *ast.Name, _ bool) ast.Expr {
		if len(n.Parts) > 1 && n.Parts[0].Name == table.Name {
			return &ast.Name{Parts: n.Parts[1:]}
		}
		return nil
	})
}

// columnOf returns the column of a table that a value is, whether it names the table or not.
func columnOf(x ast.Expr, table ast.Ident) string {
	return columnName(ast.Item{X: withoutTable(x, table)})
}

// asksEvents tells whether a condition is about other events than the row, which square brackets cannot hold.
func asksEvents(cond ast.Expr) (asks bool) {
	ast.WalkOwn(cond, func(x ast.Expr) bool {
		asks = asks || len(ast.Selectors(x)) > 0
		return !asks
	})
	return asks
}
