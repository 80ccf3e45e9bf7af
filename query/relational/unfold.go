package relational

import (
	"slices"

	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
)

// A piece that groups or sorts is complete only when the answers of all shards are merged. Within a shipped subtree its rows are needed
// range by range, so it is taken apart again into a scan of single rows and operators.

// unfolder builds these for one piece.
type unfolder struct {
	selectBuilder
	rows *Scan
}

func newUnfolder(p *planner) *unfolder {
	return &unfolder{selectBuilder: selectBuilder{planner: p, computed: map[string]ColumnID{}}}
}

// canUnfold says whether operators can do all that a piece does after its condition.
func canUnfold(q *plan.Query) bool {
	return len(q.Relatives) == 0 && q.Affinity == nil && q.Stacked == 0 && !slices.ContainsFunc(q.Group, makesSeveralGroups)
}

// hasWindowsOverContacts says whether a piece has window functions over groups by contact. Taken apart, its groups need no merging, and the
// shards may compute its windows too. Any other piece hands its merged groups to the same operators (groupwindows.go).
func hasWindowsOverContacts(q *plan.Query) bool {
	return len(q.Overs) > 0 && canUnfold(q) && slices.ContainsFunc(q.Group, plan.IsContact)
}

// liftWindows returns a piece as operators over one that only makes its groups.
func (p *planner) liftWindows(piece *Scan, ordered bool) Operator {
	op := p.unfold(piece, true)
	if q := piece.Query; !piece.extensible() {
		op = &Limit{Input: op, Count: q.Limit, Offset: q.Offset}
	}
	return p.prune(p.pushDown(op, nil), setOf(piece.Columns...), ordered)
}

// unfold returns operators that have the rows of a piece before its limit, and its order if anybody sees that.
func (p *planner) unfold(piece *Scan, ordered bool) Operator {
	q := piece.Query
	u := newUnfolder(p)
	u.rows = &Scan{Query: &plan.Query{
		Base: q.Base, Schema: q.Schema, Clock: q.Clock, Zone: q.Zone, From: q.From, KeepFrom: q.KeepFrom, Where: q.Where, Limit: -1, MaxBytes: q.MaxBytes,
		WithFuture: q.WithFuture,
	}}
	u.op = u.rows
	valueOf := u.read
	if q.Grouped {
		u.addGroups(q, ordered)
		valueOf = u.resolve
	} else if ordered {
		u.op = &Sort{Input: u.op, Keys: p.tieKeys(u.rows), Limit: -1}
	}
	order := u.addItems(piece, valueOf)
	u.rows.noteParameters(p.Plan)
	if len(order) == 0 || !ordered {
		return u.op
	}
	return &Sort{Input: u.op, Keys: order, Limit: -1}
}

// addItems computes the columns of a piece, and returns the keys of its order.
func (u *unfolder) addItems(piece *Scan, valueOf func(plan.Expr) plan.Expr) (order []plan.OverOrder) {
	project := &Project{Input: u.op}
	columns := slices.Clone(piece.Columns)
	for i, item := range piece.Query.Items {
		if i == len(columns) {
			columns = append(columns, u.newColumn(item.Name, columnType(item.X.Type())))
		}
		project.Assignments = append(project.Assignments, Assignment{columns[i], valueOf(item.X)})
	}
	u.op = project
	for _, o := range piece.Query.Order {
		order = append(order, plan.OverOrder{X: u.ref(columns[o.Item]), Desc: o.Desc})
	}
	return order
}

// makesSeveralGroups says whether a term puts one row into several groups.
func makesSeveralGroups(term plan.Expr) bool {
	switch term.(type) {
	case *plan.Unnest, *plan.InSets:
		return true
	}
	return false
}

// read returns the column of an expression of a row.
func (u *unfolder) read(x plan.Expr) plan.Expr { return u.exactColumn(u.rows, plan.Item{X: x}) }

// addGroups adds GROUP BY, HAVING, the window functions and QUALIFY.
func (u *unfolder) addGroups(q *plan.Query, ordered bool) {
	u.groups = &Aggregate{Input: u.op, Totals: slices.Clone(q.Totals)}
	for _, term := range q.Group {
		u.groups.Terms = append(u.groups.Terms, Assignment{u.newColumn("", term.Type()), u.read(term)})
	}
	for i, total := range q.Totals {
		if total.X != nil {
			u.groups.Totals[i].X = u.read(total.X)
		}
	}
	u.op = u.groups
	if ordered || len(q.Overs) > 0 {
		u.op = u.inOrderOfTerms(u.groups)
	}
	u.op = filter(u.op, conjuncts(u.resolve(q.Having)))
	u.addWindowsOf(q)
}

// addWindowsOf adds the window functions and QUALIFY.
func (u *unfolder) addWindowsOf(q *plan.Query) {
	u.Selection = bind.Selection{Query: &plan.Query{}}
	for _, over := range q.Overs {
		over.Partition = slices.Clone(over.Partition)
		over.Order = slices.Clone(over.Order)
		u.Overs = append(u.Overs, over)
	}
	u.addWindows()
	u.op = filter(u.op, conjuncts(u.resolve(q.Qualify)))
}
