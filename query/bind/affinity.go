package bind

import (
	"strconv"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// The default and the maximum number of partners that AFFINITY lists for a value. The result must fit the columns of a
// look-up.
const (
	defaultPartners = 3
	maxPartners     = schema.MaxProps
)

// affinity binds AFFINITY. The items of its plan only name and type the columns.
func (b *binder) affinity(q *plan.Query, s *ast.Affinity) (err error) {
	if s.Window != nil && s.Window.Kind == ast.WinEachOf {
		return eachOfError(s.Window, "AFFINITY has one window").WithHint("write one AFFINITY for each window")
	}
	if s.Sel != nil && s.Sel.Per != nil {
		return diag.New(diag.Invalid, s.Sel.Per.At, "the PER of AFFINITY stands behind the property").WithHint("write AFFINITY line.sku PER invoice")
	}
	if err := b.asOfAndWhere(q, s.Among, s.AsOf); err != nil {
		return err
	}
	a := &plan.Affinity{}
	var events []*schema.EventType
	a.Sel, events, err = b.selector(s.Sel)
	if err != nil {
		return err
	}
	a.Window, err = b.eventWindow(s.Window, events)
	if err != nil {
		return err
	}
	a.Item, err = b.affinityItem(&s.Item, events)
	if err != nil {
		return err
	}
	a.Per, err = b.affinityUnit(s.Per, events)
	if err != nil {
		return err
	}
	a.Partners, err = b.partners(s.Limit)
	if err != nil {
		return err
	}
	if a.Per != nil && determines(a.Per, a.Item) {
		return diag.New(diag.Invalid, s.Per.Span(), "events with the same %s have the same %s, so there are no pairs", phrase.Expr(s.Per), phrase.Expr(&s.Item)).
			WithHint("name what different values have in common, such as the number of an order, or leave PER out: a unit is a contact then")
	}

	// The executor fills the columns itself, so the items are typed placeholders.
	item := a.Item.Type()
	whole := plan.Of(schema.KindInt)
	share := typing.Quotient(typing.QuotientDecimals)
	column := func(name string, t plan.Type) plan.Item { return plan.Item{Name: name, X: &plan.Const{T: t}} }
	q.Items = []plan.Item{
		plan.AffinityItem: column("item", item), plan.AffinityRank: column("rank", whole), plan.AffinityPartner: column("partner", item),
		plan.AffinityTogether: column("together", whole), plan.AffinityConfidence: column("confidence", share), plan.AffinityLift: column("lift", share),
	}
	q.Affinity = a
	q.Visible = len(q.Items)
	return nil
}

// determines reports whether item is functionally dependent on unit: the same property, or a look-up by it.
func determines(unit, item plan.Expr) bool {
	look, ok := item.(*plan.Look)
	if ok && keyProperty(look) != nil && determines(unit, keyProperty(look)) {
		return true
	}
	return plan.String(unit) == plan.String(item) || ok && determines(unit, look.Key)
}

// eventColumn binds a property or a look-up column. It rejects, with hint, a value that is the same for all events of a
// contact.
func (b *binder) eventColumn(x *ast.Name, events []*schema.EventType, hint string) (plan.Expr, error) {
	if len(x.Parts) == 0 {
		return nil, diag.New(diag.Invalid, diag.Span{}, "AFFINITY takes a property").WithHint("write AFFINITY line.sku")
	}
	e, err := b.eventScope(events, false).Name(x)
	_, isAttr := e.(*plan.Attr)
	if isAttr || err == nil && ast.Dotted(x.Parts) == names.Contact {
		return nil, diag.New(diag.Invalid, x.Span(), "%s is the same in all events of a contact", phrase.Expr(x)).WithHint("%s", hint)
	}
	return e, err
}

func (b *binder) affinityItem(x *ast.Name, events []*schema.EventType) (plan.Expr, error) {
	const hint = "name a property such as a product or a category"
	e, err := b.eventColumn(x, events, hint)
	if err != nil {
		return nil, err
	}
	if k := e.Type().Kind; k != schema.KindText && k != schema.KindInt {
		return nil, diag.New(diag.Type, x.Span(), "AFFINITY takes a TEXT or an INT; %s", phrase.Typed(x, e.Type())).WithHint(hint)
	}
	return e, nil
}

// affinityUnit binds the property after PER, if there is one.
func (b *binder) affinityUnit(x *ast.Name, events []*schema.EventType) (plan.Expr, error) {
	if x == nil {
		return nil, nil
	}
	e, err := b.eventColumn(x, events, "leave PER out: a unit is a contact then")
	if err != nil {
		return nil, err
	}
	if k := e.Type().Kind; k == schema.KindFloat || k == schema.KindSet {
		return nil, diag.New(diag.Type, x.Span(), "PER takes no FLOAT and no SET; %s", phrase.Typed(x, e.Type())).
			WithHint("name what the events of a unit have in common, such as the number of an order")
	}
	return e, nil
}

func (b *binder) partners(limit *ast.Literal) (int, error) {
	l, err := Limit(limit, b.params)
	if l == nil {
		return defaultPartners, err
	}
	n, err := strconv.Atoi(l.Text)
	if l.Kind != ast.LitInt || err != nil || n < 1 || n > maxPartners {
		return 0, diag.New(diag.Limit, l.At, "the LIMIT of AFFINITY is the number of partners of each value, from 1 to %d", maxPartners).WithHint("write LIMIT 10")
	}
	return n, nil
}
