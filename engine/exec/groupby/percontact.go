package groupby

import (
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// maxPerContact limits the size of a rewritten plan, which repeats the condition for each use of an aggregate.
const maxPerContact = 10_000

// PerContact rewrites a statement that groups events by contact into an ordered SELECT over contacts, or returns nil if it
// cannot. Each group becomes a row, and each aggregate a per-contact aggregate. That needs no hash table, and with LIMIT
// only the top rows are kept.
func PerContact(q *plan.Query, sch *schema.Schema) *plan.Query {
	contact := slices.IndexFunc(q.Group, plan.IsContact)
	if !q.Grouped || q.From == 0 || contact < 0 || len(q.Relatives) > 0 || q.NeedsGroups() {
		return nil
	}
	if _, namesContacts := q.Asks(); namesContacts { // the original plan already reads only those contacts' shards
		return nil
	}
	if ev, ok := sch.EventByID(q.From); !ok || ev.Object {
		return nil
	}
	r := perContact{query: q}
	where, ok := r.splitCondition()
	if !ok || !r.mapTerms(contact) || !r.mapAggregates() {
		return nil
	}
	out := *q
	out.From = 0
	out.KeepFrom = 0
	out.Grouped = false
	out.Group = nil
	out.Totals = nil
	out.Having = nil
	if q.Having != nil {
		where = append(where, plan.Terms(r.replace(q.Having))...)
	}
	out.Where = plan.Conjunction(where)
	out.Items = nil
	out.Order = slices.Clone(q.Order)
	for _, it := range q.Items {
		out.Items = append(out.Items, plan.Item{Name: it.Name, X: r.replace(it.X)})
	}
	// Groups that tie are ordered by their terms, and rows that tie by the id. So the terms before the contact must be added.
	ties := r.terms[:contact]
	if len(q.Order)+contact == 0 {
		ties = r.terms[:1]
	}
	for _, x := range ties {
		out.Order = append(out.Order, plan.Order{Item: len(out.Items)})
		out.Items = append(out.Items, plan.Item{X: x})
	}
	if out.Size(maxPerContact) >= maxPerContact || !fastpath.On(fastpath.GroupsPerContact) {
		return nil
	}
	return &out
}

// perContact holds the parts of a grouped statement, rewritten as expressions of a contact.
type perContact struct {
	query      *plan.Query
	filter     []plan.Expr // of the events
	window     plan.Window
	terms      []plan.Expr
	aggregates []plan.Expr
}

// splitCondition sorts the conjuncts of WHERE into the time window, the event filter and the conditions on the contact. It
// returns the last, preceded by the condition that the contact has a matching event.
func (r *perContact) splitCondition() (ofContact []plan.Expr, ok bool) {
	r.window = plan.Window{From: plan.MinTime, To: r.query.Clock}
	if r.query.KeepFrom != 0 {
		r.window.From = r.query.KeepFrom
	}
	for _, x := range plan.Terms(r.query.Where) {
		switch event, aggregates := eventDependencies(x); {
		case !event:
			ofContact = append(ofContact, x)
		case aggregates:
			return nil, false
		case !r.narrowWindow(x):
			r.filter = append(r.filter, x)
		}
	}
	return slices.Insert(ofContact, 0, plan.Expr(&plan.Did{Sel: r.selector(), Window: r.window, Min: 1, Max: 1<<64 - 1})), true
}

// narrowWindow moves a comparison of the event's time with a constant into the window, and reports whether x was one.
func (r *perContact) narrowWindow(x plan.Expr) bool {
	cmp, ok := x.(*plan.Cmp)
	if !ok || cmp.Op == plan.Ne || !plan.IsPseudo(cmp.X, schema.PropTime) {
		return false
	}
	c, ok := plan.AsConst(cmp.Y)
	if !ok || c.Value.Kind != schema.KindTimestamp {
		return false
	}
	span := scan.IntSpan(cmp.Op, exact.FromInt(c.Value.I), 0)
	r.window.From = max(r.window.From, span.Lo)
	r.window.To = min(r.window.To, span.Hi)
	return true
}

// eventDependencies reports whether x reads the current event, and whether it reads other events of the contact.
func eventDependencies(x plan.Expr) (event, others bool) {
	switch x.(type) {
	case *plan.Prop:
		return true, false
	case *plan.Related:
		return true, true
	case *plan.Agg, *plan.Did, *plan.Nth, *plan.Sequence, *plan.LastOf:
		return false, true
	}
	for _, y := range plan.Operands(x) {
		e, o := eventDependencies(y)
		event = event || e
		others = others || o
	}
	return event, others
}

// selector returns the events of a group that satisfy some more conditions.
func (r *perContact) selector(more ...plan.Expr) *plan.Selector {
	return &plan.Selector{Events: []schema.EventID{r.query.From}, Filter: plan.Conjunction(slices.Concat(r.filter, more))}
}

// mapTerms rewrites the GROUP BY terms. It returns false unless each has a single value for a contact.
func (r *perContact) mapTerms(contact int) bool {
	for i, x := range r.query.Group {
		_, sets := x.(*plan.InSets)
		switch event, _ := eventDependencies(x); {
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

// mapAggregates rewrites the aggregates. It returns false if one has no per-contact equivalent.
func (r *perContact) mapAggregates() bool {
	for i := range r.query.Totals {
		t := &r.query.Totals[i]
		agg := &plan.Agg{Fn: plan.AggCount, Sel: r.selector(), Window: r.window, T: t.T}
		prop, _ := t.X.(*plan.Prop)
		switch {
		case t.Fn == plan.TotalRows:
		case aggregate.IsDistinctContacts(t):
			r.aggregates = append(r.aggregates, plan.IntConst(schema.KindInt, 1))
			continue
		case prop == nil || plan.IsContact(prop):
			return false
		case t.Fn == plan.TotalCount:
			agg.Sel = r.selector(&plan.Not{X: &plan.IsNull{X: prop}})
		case t.Fn.KeepsValues() && t.Percent != 50, t.Fn == plan.TotalSum && t.T != prop.T:
			return false
		default:
			agg.Fn = aggregateOf[t.Fn]
			agg.Prop = prop
		}
		r.aggregates = append(r.aggregates, agg)
	}
	return true
}

// replace returns a copy of x with references to terms and aggregates replaced by their rewritten forms.
func (r *perContact) replace(x plan.Expr) plan.Expr {
	return plan.Replace(x, func(x plan.Expr) plan.Expr {
		switch x := x.(type) {
		case *plan.GroupRef:
			return r.terms[x.Index]
		case *plan.TotalRef:
			return r.aggregates[x.Index]
		}
		return nil
	})
}
