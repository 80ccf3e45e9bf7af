package oracle

import (
	"math/big"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// Answer is what a statement says. Count and IDs are the contacts that match, IDs in byte order, neither
// HAVING nor LIMIT applied; of a statement over an event Count is the number of events and IDs is empty; OVERLAP
// has rows only.
// Rows are SELECT's rows: ordered as ORDER BY says, equal ones (all, without ORDER BY) by contact id, then
// an event's time and arrival; groups by their terms.
type Answer struct {
	Count   int
	IDs     []string
	Columns []string
	Rows    [][]Cell
}

// Eval answers a query under a clock in ms, which is at least the newest write's stamp. An error
// is a *diag.Error whose Code is meant and whose text is not. Nothing is skipped: a statement fails with
// OVERFLOW wherever a value of it overflows, except in arms of CASE and COALESCE that are not reached.
func (db *DB) Eval(stmt ast.Stmt, clockMS int64) (Answer, error) {
	clock := max(clockMS, db.newest)
	c := &compiler{db: db, now: clock, clock: clock}
	switch s := stmt.(type) {
	case *ast.Count:
		return c.count(s, clock)
	case *ast.Select:
		return c.selectRows(s, clock)
	case *ast.Overlap:
		return c.overlap(s, clock)
	case *ast.Funnel:
		return c.funnel(s, clock)
	case *ast.Affinity:
		return c.affinity(s, clock)
	}
	return Answer{}, refuse(diag.Invalid, "the oracle answers queries only")
}

// asOf moves the clock.
func (c *compiler) asOf(e ast.Expr, clock int64) (int64, error) {
	if e == nil {
		return clock, nil
	}
	at, err := c.edge(e, scope{noData: true})
	if err != nil {
		return 0, err
	}
	x := at(&env{db: c.db, clock: clock})
	if x.null {
		return 0, diag.New(diag.Invalid, e.Span(), "AS OF is null")
	}
	c.clock = c.start(x.moment)
	return c.clock, nil
}

// match returns the rows of a source that satisfy the condition, in the order in which equal ones come, and
// checks the condition even if there are none.
func (c *compiler) match(where ast.Expr, src source, clock int64) ([]*env, error) {
	cond := constant(typ{kind: kBool}, boolean(true), diag.Span{})
	if where != nil {
		var err error
		if cond, err = c.condition(where, src.scope); err != nil {
			return nil, err
		}
	}
	var out []*env
	for _, en := range src.rows(clock) {
		if cond.ev(en).isTrue() {
			out = append(out, en)
		}
		if en.err != nil {
			return nil, en.err
		}
	}
	return out, nil
}

func (c *compiler) count(s *ast.Count, clock int64) (Answer, error) {
	clock, err := c.asOf(s.AsOf, clock)
	if err != nil {
		return Answer{}, err
	}
	found, err := c.match(s.Where, c.contacts(), clock)
	if err != nil {
		return Answer{}, err
	}
	a := answerOf(found)
	a.Columns, a.Rows = []string{"count"}, [][]Cell{{cell(typ{kind: kInt}, integer(int64(a.Count)))}}
	return a, nil
}

func answerOf(found []*env) Answer {
	a := Answer{Count: len(found)}
	for _, en := range found {
		if en.e == nil {
			a.IDs = append(a.IDs, en.c.id)
		}
	}
	return a
}

// column is one item of a select list.
type column struct {
	name string
	node
}

// selection is a compiled SELECT whose rows are contacts, events or groups of them.
type selection struct {
	cols   []column
	order  []sortKey
	limit  int
	offset int // −1: none
}

func (c *compiler) selectRows(s *ast.Select, clock int64) (Answer, error) {
	s = c.countingAsSQL(s)
	src, err := c.source(s.From, s.As)
	if err != nil {
		return Answer{}, err
	}
	if clock, err = c.asOf(s.AsOf, clock); err != nil {
		return Answer{}, err
	}
	if s, err = c.writtenOut(s, src.scope); err != nil {
		return Answer{}, err
	}
	if c.isGrouped(s, src.scope) {
		return c.groupedRows(s, src, clock)
	}
	if !src.scope.table && s.RanksContacts() {
		each := *s
		each.Group = s.ContactTerms(func(n *ast.Name) bool {
			_, err := c.expr(n, src.scope)
			return err == nil
		})
		return c.groupedRows(&each, src, clock)
	}
	if s.Qualify != nil {
		return Answer{}, diag.New(diag.Invalid, s.Qualify.Span(), "QUALIFY tests groups")
	}
	sel, err := c.selection(s, src.scope, src.scope)
	if err != nil {
		return Answer{}, err
	}
	found, err := c.match(s.Where, src, clock)
	if err != nil {
		return Answer{}, err
	}
	return sel.answer(answerOf(found), found)
}

// selection compiles list, ORDER BY and LIMIT; order is the scope of ORDER BY, in which aliases have a meaning.
func (c *compiler) selection(s *ast.Select, list, order scope) (sel selection, err error) {
	if sel.cols, err = c.columns(s.Items, list); err != nil {
		return sel, err
	}
	if sel.order, err = c.order(s.Order, sel.cols, order); err != nil {
		return sel, err
	}
	if sel.limit, err = limitOf(s.Limit); err == nil {
		sel.offset, err = limitOf(s.Offset)
	}
	return sel, err
}

// answer fills an answer with the rows of envs.
func (sel selection) answer(a Answer, envs []*env) (Answer, error) {
	for _, col := range sel.cols {
		a.Columns = append(a.Columns, col.name)
	}
	var err error
	a.Rows, err = rows(envs, sel.cols, sel.order, max(sel.offset, 0), sel.limit)
	return a, err
}

// countingAsSQL applies rule 19.5 outside of WHERE and of other aggregates: count of the table's name counts its rows, and count of an
// attribute its values.
func (c *compiler) countingAsSQL(s *ast.Select) *ast.Select {
	table := s.From.Name
	if s.As != nil {
		table = s.As.Name
	}
	et, ofEvents := c.s().Event(s.From.Name)
	changed := false
	out := ast.RewriteOwn(s, func(x ast.Expr) ast.Expr {
		a, ok := x.(*ast.Aggregate)
		if !ok {
			return nil
		}
		name, isName := a.Argument().(*ast.Name)
		if !isName || a.Fn.Name != "count" || a.Distinct || len(name.Parts) > 1 {
			return x
		}
		counted := name.Parts[0].Name
		_, isEvent := c.s().Event(counted)
		switch {
		case ofEvents && counted == table && !hasProperty([]*schema.EventType{et}, counted):
			changed = true
			return &ast.Aggregate{Fn: a.Fn, Star: true, At: a.At}
		case !ofEvents && isEvent && c.s().Readable(counted):
			changed = true
			return &ast.Aggregate{Fn: a.Fn, Arg: &ast.Paren{X: name}, At: a.At}
		}
		return x
	})
	if !changed {
		return s
	}
	out.Where = s.Where
	for i, item := range s.Items {
		if !item.Star && item.Alias == nil && print.Expr(item.X) != print.Expr(out.Items[i].X) {
			out.Items[i].Alias = &ast.Ident{Name: print.Expr(item.X)}
		}
	}
	return out
}

func limitOf(l *ast.Literal) (int, error) {
	if l == nil {
		return -1, nil
	}
	n, ok := new(big.Int).SetString(l.Text, 10)
	if l.Kind != ast.LitInt || !ok || n.Sign() < 0 {
		return 0, diag.New(diag.Invalid, l.At, "LIMIT takes a whole number")
	}
	return int(min(n.Uint64(), 1<<40)), nil
}

func (c *compiler) columns(items []ast.Item, sc scope) ([]column, error) {
	var out []column
	for _, it := range items {
		if it.Star && sc.g != nil {
			return nil, diag.New(diag.Invalid, it.At, "* has no meaning in a grouped statement")
		}
		if it.Star {
			star, err := c.star(sc, it.At)
			if err != nil {
				return nil, err
			}
			out = append(out, star...)
			continue
		}
		n, err := c.expr(it.X, sc)
		if err != nil {
			return nil, err
		}
		if n.t.kind == kindVersion || n.calendar() {
			return nil, diag.New(diag.Type, n.at, "a %s cannot be shown", n.t)
		}
		if n.t.kind == kTimestamp && showsDays(it.X) {
			n = mapped(n, typ{kind: kDate}, func(_ *env, v val) val { return instant(c.db.zone.dayOf(v.i)) })
		}
		name := ""
		if it.Alias != nil {
			name = it.Alias.Name
		}
		out = append(out, column{name, shownInDays(n)})
	}
	return out, nil
}

// showsDays says whether a column is date_trunc by at least a day, whose instants are all midnights, or min or max of it.
func showsDays(e ast.Expr) bool {
	for p, ok := e.(*ast.Paren); ok; p, ok = e.(*ast.Paren) {
		e = p.X
	}
	if o, ok := e.(*ast.Over); ok {
		return o.Picks() && showsDays(o.Args[0])
	}
	if f, ok := e.(*ast.Filtered); ok {
		return showsDays(f.X)
	}
	if a, ok := e.(*ast.Aggregate); ok && a.Arg != nil && slices.Contains([]string{"min", "max"}, strings.ToLower(a.Fn.Name)) {
		return showsDays(a.Arg)
	}
	call, ok := e.(*ast.Call)
	if !ok || ast.WasDayColumn(call) || !strings.EqualFold(call.Fn.Name, "date_trunc") || len(call.Args) == 0 {
		return false
	}
	unit, ok := call.Args[0].(*ast.Literal)
	return ok && slices.Contains([]string{"day", "week", "month", "quarter", "year"}, strings.ToLower(unit.Text))
}

// star is every attribute (id, created_at, then in creation order), or contact, time, event_id of a type
// that has one, and every property.
func (c *compiler) star(sc scope, at diag.Span) ([]column, error) {
	names := []string{"id", "created_at"}
	for _, a := range c.s().Attrs {
		names = append(names, a.Name)
	}
	for _, v := range c.s().Values {
		names = append(names, v.Name)
	}
	if sc.table {
		names = []string{"contact", "time"}
		if sc.types[0].Object {
			names = names[:1]
		}
		if sc.types[0].HasID {
			names = append(names, "event_id")
		}
		for _, p := range sc.types[0].Props {
			names = append(names, p.Name)
		}
	}
	var out []column
	for _, name := range names {
		n, err := c.name(&ast.Name{Parts: []ast.Ident{{Name: name, At: at}}}, sc)
		if err != nil {
			return nil, err
		}
		out = append(out, column{name, n})
	}
	return out, nil
}

// sortKey is one term of ORDER BY: nulls come last, up and down.
type sortKey struct {
	node
	desc, nullsFirst bool
}

func (c *compiler) order(items []ast.OrderItem, cols []column, sc scope) ([]sortKey, error) {
	var out []sortKey
	for _, it := range items {
		n, err := c.orderTerm(it.X, cols, sc)
		if err != nil {
			return nil, err
		}
		if n.t.kind == kKey || n.t.kind == kSet {
			return nil, diag.New(diag.Type, it.X.Span(), "%s has no order", n.t)
		}
		out = append(out, sortKey{n, it.Desc, it.NullsFirst})
	}
	return out, nil
}

// orderTerm is a column number, an alias or an expression, in this order of preference.
func (c *compiler) orderTerm(e ast.Expr, cols []column, sc scope) (node, error) {
	if l, ok := e.(*ast.Literal); ok {
		n, ok := new(big.Int).SetString(l.Text, 10)
		if !ok || l.Kind != ast.LitInt || n.Sign() <= 0 || n.Cmp(big.NewInt(int64(len(cols)))) > 0 {
			return node{}, diag.New(diag.Invalid, l.At, "there is no column %s", l.Text)
		}
		return cols[n.Int64()-1].node, nil
	}
	if name, ok := e.(*ast.Name); ok && len(name.Parts) == 1 {
		for _, col := range cols {
			if col.name == name.Parts[0].Name {
				return col.node, nil
			}
		}
	}
	return c.expr(e, sc)
}

// shown is the value as a column shows it.
func (n node) shown(en *env) val {
	v := n.ev(en)
	switch {
	case !v.ok:
	case n.t.kind == kInt && !v.r.Num().IsInt64():
		return en.fail(diag.New(diag.Overflow, n.at, "a column of INT holds 64 bits"))
	case n.t.kind == kDecimal:
		r, _ := new(big.Rat).SetString(shown(v.r, n.t.scale))
		if n.t.scale = min(n.t.scale, schema.MaxScale); !fits128(r, typ{kind: kDecimal, scale: n.t.scale}) {
			return en.fail(diag.New(diag.Overflow, n.at, "a column of DECIMAL holds 128 bits"))
		}
		v.r = r
	}
	return v
}

// ordered is the value by which ORDER BY orders: what is shown, and for a quotient all its digits.
func (n node) ordered(en *env) val {
	if v := n.shown(en); !n.t.exact || n.t.kind != kDecimal {
		return v
	}
	return n.ev(en)
}

type row struct {
	cells []Cell
	keys  []val
}

func rows(envs []*env, cols []column, order []sortKey, offset, limit int) ([][]Cell, error) {
	var all []row
	for _, en := range envs {
		var r row
		for _, col := range cols {
			r.cells = append(r.cells, cell(col.t, col.shown(en)))
		}
		for _, k := range order {
			r.keys = append(r.keys, k.ordered(en))
		}
		if en.err != nil {
			return nil, en.err
		}
		all = append(all, r)
	}
	slices.SortStableFunc(all, func(a, b row) int { return compareKeys(order, a.keys, b.keys) })
	var out [][]Cell
	for i, r := range all[min(offset, len(all)):] {
		if i == limit {
			break
		}
		out = append(out, r.cells)
	}
	return out, nil
}

// sortedBy sorts rows by their keys; equal ones keep their order.
func sortedBy(rows []*env, keys []sortKey) []*env {
	out := slices.Clone(rows)
	slices.SortStableFunc(out, func(a, b *env) int { return compareKeys(keys, a.keys, b.keys) })
	return out
}

func compareKeys(order []sortKey, a, b []val) int {
	for i, k := range order {
		var cmp int
		switch {
		case k.nullsFirst && a[i].ok != b[i].ok:
			cmp = boolToInt(a[i].ok) - boolToInt(b[i].ok)
		case !a[i].ok || !b[i].ok:
			cmp = boolToInt(!a[i].ok) - boolToInt(!b[i].ok)
		case k.desc:
			cmp = compare(k.t.kind, b[i], a[i])
		default:
			cmp = compare(k.t.kind, a[i], b[i])
		}
		if cmp != 0 {
			return cmp
		}
	}
	return 0
}
