package bind

import (
	"errors"
	"math"
	"slices"
	"strconv"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// ContactsTable is the name of the table of contacts.
const ContactsTable = names.ContactsTable

// selectQuery binds a SELECT over one table as a plain count, a grouped statement or a list of rows.
func (b *binder) selectQuery(q *plan.Query, s *ast.Select) error {
	if err := b.from(q, s.From); err != nil {
		return err
	}
	if err := b.nameRow(s.As); err != nil {
		return err
	}
	if err := b.checkOpeningDistinct(s); err != nil {
		return err
	}
	s, err := b.desugar(b.countingRows(s))
	if err != nil {
		return err
	}
	if err := b.asOfAndWhere(q, s.Where, s.AsOf); err != nil {
		return err
	}
	switch {
	case b.countOnly(s):
		q.Count = true
	case b.grouped(s):
		err = b.groups(q, s, false)
	case !b.scope.Table && s.RanksContacts():
		// Window functions run over groups, so each contact becomes a group.
		each := *s
		each.Group = s.ContactTerms(b.knownName)
		err = b.groups(q, &each, true)
	default:
		err = b.rows(q, s)
	}
	if err != nil {
		return err
	}
	if err := b.limit(&q.Limit, s.Limit); err != nil {
		return err
	}
	err = b.limit(&q.Offset, s.Offset)
	if q.Limit > 0 {
		q.Limit += min(q.Offset, math.MaxInt64-q.Limit)
	}
	return err
}

// rows binds the select list and ORDER BY of an ungrouped statement.
func (b *binder) rows(q *plan.Query, s *ast.Select) error {
	b.selecting = true
	if err := b.items(q, s.Items); err != nil {
		return err
	}
	if s.Qualify != nil {
		return b.misplacedQualifyError(s.Qualify)
	}
	q.Visible = len(q.Items)
	return b.orderBy(q, s)
}

// orderBy binds ORDER BY. NULLS FIRST becomes an extra, hidden sort key.
func (b *binder) orderBy(q *plan.Query, s *ast.Select) error {
	if len(s.Order) == 0 {
		return nil
	}
	columns := columnsOf(q, s)
	ordered := map[int]bool{}
	for i, o := range s.Order {
		if err := checkWidth(i+1, "ORDER BY", o.X.Span()); err != nil {
			return err
		}
		n, err := b.orderItem(q, columns, o.X)
		if err != nil {
			return err
		}
		if t := q.Items[n].X.Type(); t.Kind == schema.KindSet || t.Kind == schema.KindKey {
			return diag.New(diag.Type, o.X.Span(), "%s has no order", t)
		}
		if ordered[n] { // a repeated column cannot change the order
			continue
		}
		ordered[n] = true
		n = sortedItem(b, q, n)
		if b.nullsFirst(o, q.Items[n].X) {
			q.Order = append(q.Order, plan.Order{Item: len(q.Items), Desc: true})
			q.Items = append(q.Items, plan.Item{Name: q.Items[n].Name + " IS NULL", X: &plan.IsNull{X: q.Items[n].X}})
		}
		q.Order = append(q.Order, plan.Order{Item: n, Desc: o.Desc})
	}
	if !b.forOperators { // these do it when they send a piece to the shards
		q.OrderBySortKeys(!HasOlderDefaults(b.tables))
	}
	return nil
}

// columnIndex finds the items of a select list for ORDER BY.
type columnIndex struct {
	byName map[string]int
	byText map[string]int // of their expressions, also of those that have an alias
}

func columnsOf(q *plan.Query, s *ast.Select) columnIndex {
	c := columnIndex{make(map[string]int, q.Visible), map[string]int{}}
	for i, item := range q.Items[:q.Visible] {
		c.byName[item.Name] = i
	}
	if len(s.Items) == q.Visible {
		for i, item := range slices.Backward(s.Items) { // backwards, so that the first duplicate wins
			if !item.Star {
				c.byText[print.Expr(item.X)] = i
			}
		}
	}
	return c
}

// from finds the table: contacts, or an event type.
func (b *binder) from(q *plan.Query, n ast.Ident) error {
	r, ok := names.FindRelation(b.sch, n.Name)
	switch {
	case !ok:
		return AsMissingTable(names.UnknownRelation(b.sch, n), b.dialect)
	case r.Table != nil: // package relational selects from these
		return names.NotInShards(b.sch, n)
	case r.Event != nil:
		q.From = r.Event.ID
		q.KeepFrom = b.keptFrom(r.Event)
		q.WithFuture = n.WithFuture && !HasOlderDefaults(b.tables)
		b.scope = b.eventScope([]*schema.EventType{r.Event}, true)
		b.scope.Row = &names.Row{Name: r.Name, Event: r.Event}
	}
	return nil
}

// countOnly reports whether a statement is SELECT count(*) FROM contacts [WHERE …] and nothing else, which
// needs no groups.
func (b *binder) countOnly(s *ast.Select) bool {
	if s.From.Name != ContactsTable || len(s.Items) != 1 || len(s.Group) > 0 || s.Having != nil || len(s.Order) > 0 || s.Limit != nil || s.Offset != nil || s.Qualify != nil {
		return false
	}
	a, ok := ast.Bare(s.Items[0].X).(*ast.Aggregate)
	alias := s.Items[0].Alias
	return ok && a.Star && a.Fn.Name == "count" && (alias == nil || b.postgres() && alias.Name == "count")
}

func (b *binder) items(q *plan.Query, items []ast.Item) error {
	seen := make(map[string]bool, min(len(items), maxColumns))
	for _, i := range items {
		before := len(q.Items)
		if _, err := b.item(q, i); err != nil {
			return err
		}
		for _, added := range q.Items[before:] {
			if seen[added.Name] && !b.postgres() {
				return diag.New(diag.Invalid, i.At, "two columns are called %s", phrase.Name(added.Name)).
					WithHint("give one of them another name: … AS other_name")
			}
			seen[added.Name] = true
		}
		if err := checkWidth(len(q.Items), "the answer", i.At); err != nil {
			return err
		}
	}
	return nil
}

// item adds the columns of one item of the list. Unless that is a star, it returns its value.
func (b *binder) item(q *plan.Query, i ast.Item) (plan.Expr, error) {
	if i.Star {
		if b.scope.group != nil {
			return nil, starInGroups(i)
		}
		return nil, b.star(q, i.At)
	}
	b.wholeColumn = i.X
	e, err := b.expr(i.X)
	b.wholeColumn = nil
	if err != nil {
		return nil, err
	}
	if _, written := ast.Bare(i.X).(*ast.Literal); written && plan.Nothing(e) {
		e = &plan.Const{T: plan.Of(schema.KindText)}
	} else if plan.Nothing(e) {
		return nil, diag.New(diag.Type, i.X.Span(), "a column of NULL has no type").WithHint("leave it out")
	}
	q.Items = append(q.Items, b.column(itemName(i), b.asDay(i.X, e)))
	b.markValue(q, i.X)
	noteDays(b, e)
	return b.held(e), nil
}

// star expands *. For contacts that is id, created_at, the attributes and the named values. For events it is contact, time,
// event_id if the type has ids, and the properties.
func (b *binder) star(q *plan.Query, at diag.Span) error {
	if b.scope.Table {
		b.starOfEvents(q)
		return nil
	}
	for _, a := range append(schema.SystemAttributes(), b.sch.Attrs...) {
		q.Items = append(q.Items, plan.Item{Name: a.Name, X: b.pastColumn(a, at)})
	}
	if b.omitsValues {
		return nil
	}
	return b.starOfValues(q, at)
}

// itemName is the alias, an attribute's own name or the canonical text.
func itemName(i ast.Item) string {
	if i.Alias != nil {
		return i.Alias.Name
	}
	x := ast.WithoutDialect(i.X) // a trigger's field is named as it was written
	if n, ok := ast.Bare(x).(*ast.Name); ok {
		return ast.Dotted(n.Parts)
	}
	return print.Expr(x)
}

// orderItem binds one term of ORDER BY: a column number, an alias, or an expression, which becomes a hidden
// item unless it is a column already.
func (b *binder) orderItem(q *plan.Query, columns columnIndex, x ast.Expr) (int, error) {
	if l, ok := x.(*ast.Literal); ok {
		return position(q, l)
	}
	text := print.Expr(x)
	name := text
	if n, ok := x.(*ast.Name); ok {
		name = ast.Dotted(n.Parts)
	}
	if i, ok := columns.byName[name]; ok {
		return i, nil
	}
	if i, ok := columns.byText[text]; ok {
		return i, nil
	}
	e, err := b.expr(x)
	if err != nil {
		return 0, b.orderHint(q, x, err)
	}
	q.Items = append(q.Items, b.column(name, e))
	return len(q.Items) - 1, nil
}

// orderHint adds the columns' names to the error of an unknown name.
func (b *binder) orderHint(q *plan.Query, x ast.Expr, err error) error {
	d, ok := errors.AsType[*diag.Error](err)
	_, call := ast.Bare(x).(*ast.Call)
	if !ok || d.Code != diag.Name || call && d.Hint != "" {
		return err
	}
	var columns []string
	for _, i := range q.Items[:q.Visible] {
		columns = append(columns, i.Name)
	}
	if n, ok := ast.Bare(x).(*ast.Name); ok {
		near, ok := diag.Suggest(ast.Dotted(n.Parts), append(columns, names.Attributes(b.sch)...))
		if ok {
			return d.WithHint("did you mean %s?", phrase.Name(near))
		}
	}
	return d.WithHint("ORDER BY takes an expression or a column: %s", phrase.List(columns))
}

func position(q *plan.Query, l *ast.Literal) (int, error) {
	return columnNumber(l, q.Visible, "order by")
}

// columnNumber reads the number of one of n columns, from 1 on, as an index.
func columnNumber(l *ast.Literal, n int, to string) (int, error) {
	i, err := strconv.Atoi(l.Text)
	if l.Kind != ast.LitInt || err != nil || i < 1 || i > n {
		return 0, diag.New(diag.Invalid, l.At, "there is no column %s to %s", phrase.Short(l.Text), to).
			WithHint("write a number from 1 to %d, or a name", n)
	}
	return i - 1, nil
}

func (b *binder) limit(rows *int64, l *ast.Literal) error {
	l, err := Limit(l, b.params)
	if l == nil {
		return err
	}
	n, err := strconv.ParseInt(l.Text, 10, 64)
	if l.Kind != ast.LitInt || err != nil || n < 0 {
		return diag.New(diag.Invalid, l.At, "LIMIT takes a whole number").WithHint("write LIMIT 100")
	}
	*rows = n
	return nil
}
