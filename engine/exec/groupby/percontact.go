package groupby

import (
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// maxPerContact bounds the size of a plan of PerContact, in which the condition stands once for each total that is used.
const maxPerContact = 10_000

// PerContact returns an ordered SELECT over contacts that has the answer of a statement which groups events by their contact; nil if
// there is none. A group is then a row, and a total an aggregate of the contact. No table of groups is needed, and with a limit
// only the first rows are ever held.
func PerContact(q *plan.Query, sch *schema.Schema) *plan.Query {
	contact := slices.IndexFunc(q.Group, plan.IsContact)
	if !q.Grouped || q.From == 0 || contact < 0 || len(q.Relatives) > 0 || q.NeedsGroups() {
		return nil
	}
	if _, few := q.Asks(); few { // only their shards are asked as it is
		return nil
	}
	if ev, ok := sch.EventByID(q.From); !ok || ev.Object {
		return nil
	}
	r := perContact{query: q}
	where, ok := r.splitCondition()
	if !ok || !r.mapTerms(contact) || !r.mapTotals() {
		return nil
	}
	out := *q
	out.From, out.KeepFrom, out.Grouped, out.Group, out.Totals, out.Having = 0, 0, false, nil, nil, nil
	if q.Having != nil {
		where = append(where, plan.Terms(r.replace(q.Having))...)
	}
	out.Where, out.Items, out.Order = plan.Conjunction(where), nil, slices.Clone(q.Order)
	for _, it := range q.Items {
		out.Items = append(out.Items, plan.Item{Name: it.Name, X: r.replace(it.X)})
	}
	// Groups that tie are ordered by their terms, and rows that tie by the id. So the terms before the contact must be added.
	ties := r.terms[:contact]
	if len(q.Order)+contact == 0 {
		ties = r.terms[:1]
	}
	for _, x := range ties {
		out.Order, out.Items = append(out.Order, plan.Order{Item: len(out.Items)}), append(out.Items, plan.Item{X: x})
	}
	if out.Size(maxPerContact) >= maxPerContact {
		return nil
	}
	return &out
}

// perContact is the parts of a grouped statement as expressions of a contact.
type perContact struct {
	query  *plan.Query
	filter []plan.Expr // of the events
	window plan.Window
	terms  []plan.Expr
	totals []plan.Expr
}

// splitCondition deals the terms of the condition to the window and the filter, and returns those of the contact. The first of
// these is that it has such an event.
func (r *perContact) splitCondition() (ofContact []plan.Expr, ok bool) {
	r.window = plan.Window{From: plan.MinTime, To: r.query.Clock}
	if r.query.KeepFrom != 0 {
		r.window.From = r.query.KeepFrom
	}
	for _, x := range plan.Terms(r.query.Where) {
		switch event, aggregates := looksAt(x); {
		case !event:
			ofContact = append(ofContact, x)
		case aggregates:
			return nil, false
		case !r.narrow(x):
			r.filter = append(r.filter, x)
		}
	}
	return slices.Insert(ofContact, 0, plan.Expr(&plan.Did{Sel: r.selector(), Window: r.window, Min: 1, Max: 1<<64 - 1})), true
}

// narrow takes a comparison of the event's time with an instant into the window.
func (r *perContact) narrow(x plan.Expr) bool {
	cmp, ok := x.(*plan.Cmp)
	if !ok || cmp.Op == plan.Ne || !plan.IsPseudo(cmp.X, schema.PropTime) {
		return false
	}
	c, ok := plan.AsConst(cmp.Y)
	if !ok || c.Value.Kind != schema.KindTimestamp {
		return false
	}
	span := scan.IntSpan(cmp.Op, exact.FromInt(c.Value.I), 0)
	r.window.From, r.window.To = max(r.window.From, span.Lo), min(r.window.To, span.Hi)
	return true
}

// looksAt says whether an expression looks at the event at hand, and whether at other events of its contact.
func looksAt(x plan.Expr) (event, others bool) {
	switch x.(type) {
	case *plan.Prop:
		return true, false
	case *plan.Related:
		return true, true
	case *plan.Agg, *plan.Did, *plan.Nth, *plan.Sequence, *plan.LastOf:
		return false, true
	}
	for _, y := range plan.Operands(x) {
		e, o := looksAt(y)
		event, others = event || e, others || o
	}
	return event, others
}

// selector returns the events of a group that satisfy some more conditions.
func (r *perContact) selector(more ...plan.Expr) *plan.Selector {
	return &plan.Selector{Events: []schema.EventID{r.query.From}, Filter: plan.Conjunction(slices.Concat(r.filter, more))}
}

// mapTerms accepts terms that have one value for each contact.
func (r *perContact) mapTerms(contact int) bool {
	for i, x := range r.query.Group {
		_, sets := x.(*plan.InSets)
		switch event, _ := looksAt(x); {
		case plan.IsContact(x):
			x = &plan.Attr{ID: schema.AttrIDOf, T: x.Type()}
		case event || sets || i < contact && x.Type().Quotient: // groups are ordered by quotients, rows by their rounded cells
			return false
		}
		r.terms = append(r.terms, x)
	}
	return true
}

var aggregateOf = map[plan.TotalFn]plan.AggFn{
	plan.TotalDistinct: plan.AggDistinct, plan.TotalSum: plan.AggSum, plan.TotalAvg: plan.AggAvg,
	plan.TotalMin: plan.AggMin, plan.TotalMax: plan.AggMax, plan.TotalMedian: plan.AggMedian,
}

// mapTotals accepts totals that a contact has as aggregates.
func (r *perContact) mapTotals() bool {
	for i := range r.query.Totals {
		t := &r.query.Totals[i]
		agg := &plan.Agg{Fn: plan.AggCount, Sel: r.selector(), Window: r.window, T: t.T}
		prop, _ := t.X.(*plan.Prop)
		switch {
		case t.Fn == plan.TotalRows:
		case aggregate.ByContact(t):
			r.totals = append(r.totals, plan.IntConst(schema.KindInt, 1))
			continue
		case prop == nil || plan.IsContact(prop):
			return false
		case t.Fn == plan.TotalCount:
			agg.Sel = r.selector(&plan.Not{X: &plan.IsNull{X: prop}})
		case t.Fn == plan.TotalMedian && t.Percent != 50, t.Fn == plan.TotalSum && t.T != prop.T:
			return false
		default:
			agg.Fn, agg.Prop = aggregateOf[t.Fn], prop
		}
		r.totals = append(r.totals, agg)
	}
	return true
}

// replace returns a copy of an expression of a group as one of a contact.
func (r *perContact) replace(x plan.Expr) plan.Expr {
	return plan.Replace(x, func(x plan.Expr) plan.Expr {
		switch x := x.(type) {
		case *plan.GroupRef:
			return r.terms[x.Index]
		case *plan.TotalRef:
			return r.totals[x.Index]
		}
		return nil
	})
}
