package policy

import (
	"slices"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// MaskColumns replaces by null each column of an answer that is just a hidden attribute or named value, and returns the names of those
// columns. Permit refuses every other use of a hidden attribute.
func (p Policy) MaskColumns(q *plan.Query) (masked []string) {
	if p.Mask == nil {
		return nil
	}
	for i, item := range q.Items[:q.Visible] {
		hidden := p.Mask.Column(item.X) || p.Mask.Segment(item.Value)
		// A column that orders the rows is left as it is, so Permit refuses the query. Masking it would silently change the order.
		if hidden && !slices.ContainsFunc(q.Order, func(o plan.Order) bool { return o.Item == i }) {
			q.Items[i].X = &plan.Const{T: item.X.Type()}
			masked = append(masked, item.Name)
		}
	}
	if len(masked) > 0 {
		q.DropUnusedRelatives()
	}
	return masked
}

// Permit refuses a plan that the caller may not run, and writes the caller's limits into one that it may.
func (p Policy) Permit(q *plan.Query) error {
	q.MaxBytes = p.MaxBytes
	// The mask holds for every role. Beyond it, the role read may see anything.
	if err := p.Mask.CheckPlan(q); err != nil || p.Roles.Has(auth.Read) {
		return err
	}
	if !p.Roles.Has(auth.Count) && q.Affinity != nil {
		return diag.New(diag.Forbidden, diag.Span{}, "AFFINITY needs the role count or read")
	}
	// Without read, only counts and aggregates are left.
	if !p.Roles.Has(auth.Count) || !q.Count && !q.Grouped && q.Affinity == nil {
		return needsRead("a SELECT of single rows").WithHint("the role count allows COUNT, OVERLAP, FUNNEL, AFFINITY, and SELECT with GROUP BY or aggregates")
	}
	// Even an aggregate can reveal one contact, if it can select or group by the id.
	if err := p.CheckSingling(q); err != nil || p.Minimum == 0 {
		return err
	}
	// Last, the plan is rewritten so that it returns nothing about fewer contacts than the minimum. A plain COUNT is left to MayKnow.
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

// StoredKeysOnly is bind.Options.StoredKeysOnly for the caller, who would otherwise read by counts what PermitTable refuses. A plan
// cannot decide that, since it does not tell the caller's keys from those of a stored definition.
func (p Policy) StoredKeysOnly() bool { return p.Roles.Has(auth.Count) && !p.Roles.Has(auth.Read) }

// PermitTable refuses a caller who may not select from a look-up or a list.
func (p Policy) PermitTable(t *schema.Table) error {
	if !p.Roles.Has(auth.Read) {
		return needsRead("a SELECT from a look-up or a list")
	}
	// The keys may be values of a PERSONAL attribute, and nothing records whether they are. So any mask hides them.
	if p.Mask != nil {
		return diag.New(diag.Forbidden, diag.Span{}, "a SELECT from %s needs the role personal, since its keys may be values of a PERSONAL attribute", phrase.Name(t.Name)).
			WithHint("without that role, write x IN LIST name, or name.column beside the events that point to a look-up")
	}
	return nil
}

// ErrIDs and ErrPopulation are the refusals of CheckSingling.
var (
	ErrIDs        = needsRead("using the ids of contacts").WithHint("the role count allows them in count(DISTINCT contact) only")
	ErrPopulation = needsRead("under a minimum, POPULATION or OF SAME").WithHint("they may be about one contact, however many match; compare with a fixed value")
)

// CheckSingling refuses, to a caller without read, a plan that can single out one contact. That is a plan that uses ids, or under a
// minimum one that compares with values of other contacts, for which the minimum does not hold.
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
	for _, item := range q.Items {
		if _, isMasked := item.X.(*plan.Const); !isMasked {
			c.note(m.CheckSegment(item.Value, diag.Span{}))
		}
	}
	plan.Visit(q, func(x plan.Expr) {
		switch x := x.(type) {
		case *plan.Attr:
			c.note(m.checkAttributeID(x.ID))
		case *plan.Prop:
			c.note(m.checkProp(x))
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

// onlyCounts says whether an aggregate is the number of a group's rows or contacts.
func onlyCounts(t plan.Total) bool {
	return t.Fn == plan.TotalRows || (t.Fn == plan.TotalDistinct || t.Fn == plan.TotalCount) && isID(t.X)
}

// usesIDs says whether a plan uses the ids of contacts for anything but counting them, and finding their refusals.
func usesIDs(q *plan.Query) bool {
	rest := *q
	rest.Totals = slices.DeleteFunc(slices.Clone(q.Totals), onlyCounts)
	ids := 0
	plan.Visit(&rest, func(x plan.Expr) {
		if isID(x) {
			ids++
		}
		// The key of this column has the id once, and no statement can compare it with anything.
		if look, ok := x.(*plan.Look); ok && look.Column <= schema.RecipientRefusedColumn {
			ids--
		}
	})
	return ids > 0
}

// dropSmallGroups adds to HAVING that a group has at least the minimum of contacts.
func (p Policy) dropSmallGroups(q *plan.Query) error {
	// Any other aggregate, such as a maximum or a sum, may be the value of one contact even in a large group.
	isKey := func(t plan.Total) bool { return t.Fn == plan.TotalMin && slices.Contains(q.Group, t.X) } // see plan.Query.KeepDigitsOfTerms
	if slices.ContainsFunc(q.Totals, func(t plan.Total) bool { return !onlyCounts(t) && !isKey(t) }) {
		return needsRead("under a minimum, any aggregate other than a count of rows or contacts").WithHint("write count(*) or count(DISTINCT contact)")
	}
	// A group of events may have many rows of one contact, so there the distinct contacts are counted.
	contacts := plan.Total{Fn: plan.TotalRows, T: plan.Of(schema.KindInt)}
	if q.From != 0 {
		contacts.Fn = plan.TotalDistinct
		contacts.X = &plan.Prop{Name: "contact", ByEvent: map[schema.EventID]schema.PropID{q.From: schema.PropContact}, T: plan.Of(schema.KindText)}
	}
	// Reuse the aggregate if the query has it already.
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
