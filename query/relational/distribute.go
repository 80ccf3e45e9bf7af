package relational

import (
	"cmp"
	"reflect"
	"slices"

	"github.com/musterdb/muster/query/plan"
)

// Distribute has the shards run the largest subtrees that are partitioned by contact (partition.go). It must come after the rules of access
// have been applied to Pieces, since it copies their plans, and nothing looks at the copies.
func (p *Plan) Distribute() {
	d := &distributor{
		planner: p.planner, decorrelated: map[Operator]Operator{}, placed: map[request]Operator{},
		partitions: map[request]*partitioned{}, partitionedCTEs: map[*CTE]*CTE{},
	}
	// CTEs and subqueries are read by several operators, each of which must find them unplaced. So all are changed only at the end.
	inputs := map[*Operator]Operator{}
	for _, shared := range d.shared {
		shared.Input = d.decorrelate(shared.Input)
		inputs[&shared.Input] = d.place(shared.Input, shared.ordered)
	}
	for _, column := range slices.Clone(p.Columns) {
		if sub := column.Subquery; sub != nil {
			inputs[&sub.Input] = d.place(d.decorrelate(sub.Input), false)
		}
	}
	p.Root = d.place(d.decorrelate(p.Root), true)
	for place, input := range inputs {
		*place = input
	}
}

// distributor decides where operators run. It changes none, so that a subtree can be tried in several ways.
type distributor struct {
	*planner
	decorrelated    map[Operator]Operator
	placed          map[request]Operator
	partitions      map[request]*partitioned
	partitionedCTEs map[*CTE]*CTE
}

// request is an operator, and whether anybody sees the order of its rows.
type request struct {
	op      Operator
	ordered bool
}

// withInputs returns a copy of an operator, with each input as a function makes it.
func withInputs(op Operator, replace func(Operator) Operator) Operator {
	if len(Inputs(op)) == 0 {
		return op
	}
	value := reflect.New(reflect.TypeOf(op).Elem())
	value.Elem().Set(reflect.ValueOf(op).Elem())
	copied := value.Interface().(Operator)
	inputs, _, _ := copied.parts()
	for _, input := range inputs {
		*input = replace(*input)
	}
	return copied
}

// seesOrder says whether the order of an operator's input counts, if that of its own rows does or does not.
func seesOrder(op Operator, ordered bool) bool {
	switch op := op.(type) {
	case *Limit, *Window:
		return true
	case *Join:
		return ordered && op.KeepsOrder
	case *Index:
		return op.IsOrdered
	case *Aggregate:
		return op.KeepsFirstRow || op.joinsInOrder()
	}
	return ordered
}

// joinsInOrder says whether the order of the input breaks the ties of an ordered aggregate.
func (o *Aggregate) joinsInOrder() bool {
	return slices.ContainsFunc(o.Ordered, func(r OrderedResult) bool { return r.Fn.Joins() || r.Fn == plan.NthValue })
}

// place returns an operator for the node that was asked.
func (d *distributor) place(op Operator, ordered bool) Operator {
	key := request{op, ordered}
	if scan, ok := op.(*Scan); ok && d.placed[key] == nil && hasLargeWindows(scan.Query) {
		d.placed[key] = d.place(d.liftWindows(scan, ordered), ordered)
	}
	if d.placed[key] == nil {
		unshipped := withInputs(op, func(input Operator) Operator { return d.place(input, seesOrder(op, ordered)) })
		d.placed[key] = cmp.Or(d.ship(op, ordered, unshipped), unshipped)
	}
	return d.placed[key]
}

// ship returns an operator of which the shards do all, or all but the merging. It is nil if they cannot, or need not.
func (d *distributor) ship(op Operator, ordered bool, unshipped Operator) Operator {
	if part := d.partition(op, ordered); part != nil {
		if !part.pays {
			return nil
		}
		shipped := &Shipped{Input: part.op, Unshipped: unshipped}
		if ordered {
			shipped.Order = part.order
		}
		return shipped
	}
	if !d.readsOnlyInput(op) {
		return nil
	}
	switch op := op.(type) {
	case *Aggregate:
		return d.shipPartially(op, unshipped)
	case *Limit:
		return d.shipFirstRows(op, unshipped.(*Limit))
	}
	return nil
}

// shipPartially has the shards make groups that several contacts may have.
func (d *distributor) shipPartially(op *Aggregate, unshipped Operator) Operator {
	input := d.partition(op.Input, false)
	if input == nil || len(op.Ordered) > 0 || op.KeepsFirstRow {
		return nil
	}
	partial := *op
	partial.Input = input.op
	partial.Partial = true
	for i, total := range op.Totals {
		if total.Fn == plan.TotalDistinct && input.isContact(total.X) {
			partial.ContactCounts = append(partial.ContactCounts, i)
		}
	}
	return &Shipped{Input: &partial, Unshipped: unshipped}
}

// shipFirstRows has each range send only its first rows.
func (d *distributor) shipFirstRows(op, unshipped *Limit) Operator {
	input := d.partition(op.Input, true)
	if input == nil || !input.pays || op.Count <= 0 {
		return nil
	}
	shipped := &Shipped{Input: &Limit{Input: input.op, Count: op.Count}, Unshipped: unshipped.Input}
	if len(input.order) > 0 {
		shipped.Input = &Sort{Input: input.op, Keys: input.order, Limit: op.Count}
		shipped.Order = input.order
	}
	return &Limit{Input: shipped, Count: op.Count, Offset: op.Offset}
}

// readsOnlyInput says whether an operator needs neither an outer row nor a subquery for each of its rows.
func (p *Plan) readsOnlyInput(op Operator) bool {
	_, exprs, _ := op.parts()
	own := written(op)
	only := true
	for _, x := range exprs {
		plan.Walk(x, func(x plan.Expr) {
			if id, ok := ColumnOf(x); ok && !own[id] && !p.IsParameter(id) {
				only = false
			}
		})
	}
	return only
}
