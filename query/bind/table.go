package bind

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/internal/unnest"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/views"
	"github.com/musterdb/muster/storage/schema"
)

// Rows binds a query for the rows of a table that satisfy a condition. It selects the contact's id, or for events and
// objects their contact and time.
func Rows(table string, where ast.Expr, sch *schema.Schema, opt Options) (*plan.Query, error) {
	return RowsAs(table, nil, where, sch, opt)
}

// RowsAs is Rows for a flattened condition, in which an alias may have remained: where a filter on other events names the row.
func RowsAs(table string, as *ast.Ident, where ast.Expr, sch *schema.Schema, opt Options) (*plan.Query, error) {
	count, err := views.Expand(&ast.Count{Where: where}, sch, opt.Dialect)
	if err != nil {
		return nil, err
	}
	where, err = unnest.Condition(table, count.Where, sch)
	if err == nil {
		where, err = Durations(where, opt.Params)
	}
	if err != nil {
		return nil, err
	}
	b, err := newBinder(sch, opt, names.Scope{})
	if err != nil {
		return nil, err
	}
	q := b.newQuery()
	if err := b.from(q, ast.Ident{Name: table}); err != nil {
		return nil, err
	}
	if as != nil && isQualifiedBy(where, as.Name) {
		if err := b.nameRow(as); err != nil {
			return nil, err
		}
	}
	if err := b.asOfAndWhere(q, where, nil); err != nil {
		return nil, err
	}
	b.identify(q)
	q.Visible = len(q.Items)
	q.Relatives = b.rels.list
	return q, checkPlanSize(q.Size(maxNodes), diag.Span{})
}

func isQualifiedBy(x ast.Expr, alias string) (found bool) {
	ast.Walk(x, func(x ast.Expr) bool {
		n, isName := x.(*ast.Name)
		found = found || isName && len(n.Parts) > 1 && n.Parts[0].Name == alias
		return !found
	})
	return found
}

// identify adds the columns that identify a row.
func (b *binder) identify(q *plan.Query) {
	if !b.scope.Table {
		id, _ := b.sch.AttrByID(schema.AttrIDOf)
		q.Items = append(q.Items, plan.Item{Name: id.Name, X: names.Attr(id)})
		return
	}
	for _, id := range []schema.PropID{schema.PropContact, schema.PropTime} {
		p, _ := schema.PseudoProp(id)
		q.Items = append(q.Items, plan.Item{Name: p.Name, X: propExpr(b.scope.Events[0], p)})
	}
}

func (b *binder) starOfEvents(q *plan.Query) {
	ev := b.scope.Events[0]
	for _, p := range names.StarOf(ev) {
		q.Items = append(q.Items, plan.Item{Name: p.Name, X: propExpr(ev, p)})
	}
}

func propExpr(ev *schema.EventType, p schema.Property) *plan.Prop {
	return &plan.Prop{Name: p.Name, ByEvent: map[schema.EventID]schema.PropID{ev.ID: p.ID}, T: plan.Type{Type: p.Type}}
}

// contactIn binds contact IN (condition) in a statement over events. ok is false for a list of values; the type of the first
// element decides.
func (b *binder) contactIn(x *ast.In) (e plan.Expr, ok bool, err error) {
	if !isContact(x.X) || b.scope.Kind != names.OfEvent || len(x.Values) == 0 {
		return nil, false, nil
	}
	first := ast.Bare(x.Values[0])
	_, isParam := first.(*ast.Param)
	if isParam || phrase.IsLiteral(first) && !isBoolLiteral(first) {
		return nil, false, nil
	}
	sc := b.scope
	err = b.withScope(b.contactScope(), func() error {
		e, err = b.expr(x.Values[0])
		return err
	})
	if err == nil && e.Type().Kind != schema.KindBool {
		return nil, false, nil
	}
	if _, asProp := first.(*ast.Name); err != nil && asProp {
		return nil, false, nil // a property, or the list's own error
	}
	return b.contactCondition(x, sc, e, err)
}

func isBoolLiteral(x ast.Expr) bool { return x.(*ast.Literal).Kind == ast.LitBool }

func (b *binder) contactCondition(x *ast.In, sc scope, e plan.Expr, err error) (plan.Expr, bool, error) {
	switch {
	case err != nil:
		return nil, true, err
	case sc.group != nil:
		return nil, true, diag.New(diag.Invalid, x.At, "contact IN (condition) is asked of each event, but the statement answers groups").
			WithHint("write it after WHERE")
	case !sc.Table:
		return nil, true, diag.New(diag.Invalid, x.At, "inside […] a condition is about one event").
			WithHint("put the condition on the contact outside the brackets and join it with AND")
	case len(x.Values) > 1:
		return nil, true, diag.New(diag.Invalid, x.Values[1].Span(), "contact IN (…) holds one condition, or ids of contacts").
			WithHint("join conditions with AND or OR: contact IN (a AND b)")
	}
	return negated(x.Not, &plan.IsTrue{X: e}), true, nil
}

// RelationColumns returns the columns of SELECT * FROM any table. tables may be nil.
func RelationColumns(r names.Relation, sch *schema.Schema, tables Tables) (columns []schema.Column) {
	switch r.Kind {
	case names.ListRelation:
		return []schema.Column{{Name: names.ListColumn, Type: textType.Type}}
	case names.LookupRelation, names.ChoicesRelation, names.TransitionsRelation:
		return append([]schema.Column{{Name: r.Table.Key, Type: KeyType(r.Table, sch, tables)}}, r.Table.Columns...)
	}
	for _, item := range AllColumns(r.Name, sch) {
		columns = append(columns, schema.Column{Name: item.Name, Type: item.X.Type().Type})
	}
	return columns
}

// AllColumns returns the items of SELECT * FROM a table, none if there is no such table. Those of named values have only their types.
func AllColumns(table string, sch *schema.Schema) []plan.Item {
	items := StoredColumns(table, sch)
	if table != ContactsTable {
		return items
	}
	for i, a := range ValueAttributes(sch) {
		items = append(items, plan.Item{Name: a.Name, X: &plan.Const{T: plan.Type{Type: a.Type}}, Value: sch.Values[i].ID})
	}
	return items
}

// StoredColumns is AllColumns without the named values: the columns that can be written.
func StoredColumns(table string, sch *schema.Schema) []plan.Item {
	stored := *sch
	stored.Values = nil
	q, err := bindQuery(&ast.Select{Items: []ast.Item{{Star: true}}, From: ast.Ident{Name: table}}, &stored, Options{})
	if err != nil {
		return nil
	}
	return q.Items
}
