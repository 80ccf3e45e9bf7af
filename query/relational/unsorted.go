package relational

import (
	"slices"

	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/fastpath"
)

// Groups that are not sorted come in an order that depends on how the workers were scheduled. So they are left unsorted only where
// nothing of the answer depends on that order. This is stricter than seesOrder: a join promises no order, but its rows, and so the ties
// of a later sort, must be the same in each run.

// findUnseenOrders notes the pieces below an operator whose order cannot show. isSeen says whether that of the operator can.
func (d *distributor) findUnseenOrders(op Operator, isSeen bool) {
	switch op := op.(type) {
	case *Scan:
		d.unseen[op] = !isSeen
	case *Filter, *Project, *Append, *Join:
	case *Index:
		isSeen = isSeen || op.IsOrdered
	case *Sort:
		isSeen = (isSeen || op.Limit >= 0) && !d.leavesNoTies(op)
	case *Aggregate:
		isSeen = seesOrder(op, false) || isSeen && len(op.Terms) > 0
	default:
		isSeen = true
	}
	for _, input := range Inputs(op) {
		d.findUnseenOrders(input, isSeen)
	}
}

// leavesNoTies says whether a Sort orders groups by all their terms.
func (d *distributor) leavesNoTies(op *Sort) bool {
	for input := op.Input; ; input = Inputs(input)[0] {
		switch groups := input.(type) {
		case *Filter, *Project:
		case *Aggregate:
			return !slices.ContainsFunc(groups.Terms, func(term Assignment) bool { return !sortsBy(op.Keys, d.ref(term.Column)) })
		default:
			return false
		}
	}
}

// mayLeaveUnsorted says whether a piece can have plan.Query.InAnyOrder, which nodes before data format 19 do not know.
func (d *distributor) mayLeaveUnsorted(scan *Scan) bool {
	q := scan.Query
	hasPlainGroups := len(q.Group) > 0 && scan.extensible() && q.Stacked == 0
	return d.unseen[scan] && hasPlainGroups && !bind.HasOlderDefaults(d.opt.Tables) && fastpath.On(fastpath.UnsortedGroups)
}
