package relational

import (
	"context"
	"slices"

	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
)

// MergedGroups is the groups that the shards have made for a plan and that satisfy its HAVING. They are in the order of their terms
// if the plan SortsGroupsFirst.
type MergedGroups struct {
	Groups *Aggregate // without an input: it only names the columns of the terms and the results
}

func (o *MergedGroups) parts() ([]*Operator, []plan.Expr, []ColumnID) {
	_, _, writes := o.Groups.parts()
	return nil, nil, writes
}

// PlanWindows plans what a grouped plan does after HAVING, over MergedGroups. The offset is left to the caller, as the shards leave it.
func PlanWindows(q *plan.Query) *Plan {
	p, piece := plannerOf(q, bind.Options{})
	u := newUnfolder(p)
	u.groups = &Aggregate{}
	for _, term := range q.Group {
		u.groups.Terms = append(u.groups.Terms, Assignment{p.newColumn("", term.Type()), term})
	}
	u.op = &MergedGroups{u.groups}
	u.addWindowsOf(q)
	order := u.addItems(piece, u.resolve)
	if !q.SortsGroupsFirst() {
		order = u.breakTiesByTerms(order, !q.InAnyOrder)
	}
	// Even without keys a Sort reads all rows. So what fails for a group beyond the limit fails the statement, as in any grouped plan.
	if len(order) > 0 || q.Limit >= 0 {
		u.op = &Sort{Input: u.op, Keys: order, Limit: q.Limit}
	}
	p.Root = u.op
	return p.Plan
}

// breakTiesByTerms makes up for groups that are not sorted, in the windows and in the order of the answer, which it returns.
func (u *unfolder) breakTiesByTerms(order []plan.OverOrder, showsOrder bool) []plan.OverOrder {
	var terms []plan.OverOrder
	for _, term := range u.groups.Terms {
		terms = append(terms, plan.OverOrder{X: u.ref(term.Column)})
	}
	if u.window != nil && slices.ContainsFunc(u.window.Functions, tellsPeersApart) {
		u.window.Ties = terms
	}
	if !showsOrder {
		return nil
	}
	return withTies(order, terms)
}

// plannerOf returns a planner whose Answer is that of one piece.
func plannerOf(q *plan.Query, opt bind.Options) (*planner, *Scan) {
	p := newPlanner(context.Background(), nil, opt)
	p.Clock = q.Clock
	p.Zone = q.Zone
	piece := &Scan{Query: q}
	for _, item := range q.Items[:q.Visible] {
		id := p.newColumn(item.Name, plan.Type{Type: item.X.Type().Type})
		item.X = p.ref(id)
		piece.Columns = append(piece.Columns, id)
		p.Answer = append(p.Answer, item)
	}
	return p, piece
}
