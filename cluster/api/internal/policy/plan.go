package policy

import (
	"slices"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// MaskColumns puts null in the place of each column of an answer that is a hidden attribute as it is stored, and returns their names.
// Permit refuses every other use of one.
func (p Policy) MaskColumns(q *plan.Query) (masked []string) {
	if p.Mask == nil {
		return nil
	}
	for i, item := range q.Items[:q.Visible] {
		a, ok := item.X.(*plan.Attr)
		if ok && p.Mask.Attribute(a.ID) && !slices.ContainsFunc(q.Order, func(o plan.Order) bool { return o.Item == i }) {
			q.Items[i].X = &plan.Const{T: a.T}
			masked = append(masked, item.Name)
		}
	}
	return masked
}

// Permit refuses a plan that the caller may not run, and writes the caller's limits into one that it may.
func (p Policy) Permit(q *plan.Query) error {
	q.MaxBytes = p.MaxBytes
	if err := p.Mask.CheckPlan(q); err != nil || p.Roles.Has(auth.Read) {
		return err
	}
	if !p.Roles.Has(auth.Count) && q.Affinity != nil {
		return diag.New(diag.Forbidden, diag.Span{}, "AFFINITY needs the role count or read")
	}
	if !p.Roles.Has(auth.Count) || !q.Count && !q.Grouped && q.Affinity == nil {
		return needsRead("a SELECT of single rows").WithHint("the role count allows COUNT, OVERLAP, FUNNEL, AFFINITY, and SELECT with GROUP BY or aggregates")
	}
	if err := p.CheckSingling(q); err != nil || p.Minimum == 0 {
		return err
	}
	switch {
	case q.Affinity != nil:
		return p.dropRarePairs(q.Affinity)
	case q.Stacked > 0:
		p.hideSmallSteps(q)
	case q.Grouped:
		return p.dropSmallGroups(q)
	}
	return nil
}

// ErrIDs and ErrPopulation are the refusals of CheckSingling.
var (
	ErrIDs        = needsRead("using the ids of contacts").WithHint("the role count allows them in count(DISTINCT contact) only")
	ErrPopulation = needsRead("under a minimum, POPULATION or OF SAME").WithHint("they may be about one contact, however many match; compare with a fixed value")
)

// CheckSingling refuses, to a caller without read, a plan that can tell of one contact: by its id, or under a minimum by a value of
// other contacts, for which the minimum does not hold.
func (p Policy) CheckSingling(q *plan.Query) error {
	switch {
	case p.Roles.Has(auth.Read):
	case usesIDs(q):
		return ErrIDs
	case p.Minimum > 0 && slices.ContainsFunc(q.Relatives, isOfPopulation):
		return ErrPopulation
	}
	return nil
}

func isOfPopulation(r plan.Relative) bool {
	switch r.(type) {
	case *plan.Overall, *plan.Same:
		return true
	}
	return false
}

func needsRead(what string) *diag.Error {
	return diag.New(diag.Forbidden, diag.Span{}, "%s needs the role read", what)
}

// CheckPlan refuses a plan that reads a hidden attribute, or the history of a hidden segment.
func (m *Mask) CheckPlan(q *plan.Query) error {
	if m == nil {
		return nil
	}
	c := checker{Mask: m}
	for _, r := range q.Relatives {
		if h, ok := r.(*plan.History); ok {
			c.note(m.CheckSegment(h.Segment, diag.Span{}))
		}
	}
	plan.Visit(q, func(x plan.Expr) {
		if a, ok := x.(*plan.Attr); ok {
			c.note(m.checkAttributeID(a.ID))
		}
	})
	return c.err
}

func isID(x plan.Expr) bool {
	switch x := x.(type) {
	case *plan.Attr:
		return x.ID == schema.AttrIDOf
	case *plan.Prop:
		for _, id := range x.ByEvent {
			if id == schema.PropContact {
				return true
			}
		}
	}
	return false
}

// onlyCounts says whether a total is the number of a group's rows or contacts.
func onlyCounts(t plan.Total) bool {
	return t.Fn == plan.TotalRows || (t.Fn == plan.TotalDistinct || t.Fn == plan.TotalCount) && isID(t.X)
}

func usesIDs(q *plan.Query) (uses bool) {
	rest := *q
	rest.Totals = slices.DeleteFunc(slices.Clone(q.Totals), onlyCounts)
	plan.Visit(&rest, func(x plan.Expr) { uses = uses || isID(x) })
	return uses
}

// dropSmallGroups adds to HAVING that a group has the minimum of contacts. Other totals are refused: they may be those of one contact
// in a large group.
func (p Policy) dropSmallGroups(q *plan.Query) error {
	if slices.ContainsFunc(q.Totals, func(t plan.Total) bool { return !onlyCounts(t) }) {
		return needsRead("under a minimum, any aggregate other than a count of rows or contacts").WithHint("write count(*) or count(DISTINCT contact)")
	}
	contacts := plan.Total{Fn: plan.TotalRows, T: plan.Of(schema.KindInt)}
	if q.From != 0 {
		contacts.Fn = plan.TotalDistinct
		contacts.X = &plan.Prop{Name: "contact", ByEvent: map[schema.EventID]schema.PropID{q.From: schema.PropContact}, T: plan.Of(schema.KindText)}
	}
	at := slices.IndexFunc(q.Totals, func(t plan.Total) bool { return t.Fn == contacts.Fn })
	if at < 0 {
		at = len(q.Totals)
		q.Totals = append(q.Totals, contacts)
	}
	var enough plan.Expr = &plan.Cmp{Op: plan.Ge, X: &plan.TotalRef{Index: at, T: contacts.T}, Y: plan.IntConst(schema.KindInt, p.Minimum)}
	if q.Having != nil {
		enough = &plan.And{Terms: []plan.Expr{enough, q.Having}}
	}
	q.Having = enough
	return nil
}
