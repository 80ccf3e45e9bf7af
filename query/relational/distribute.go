package relational

import (
	"reflect"
	"slices"

	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
)

// AllowShipping turns correlated subqueries into joins, and lets Place send subtrees to the shards. It must come after the rules of access
// have been applied to Pieces, since placing copies their plans, and nothing looks at the copies.
func (p *Plan) AllowShipping() {
	p.unplaced = map[*Operator]Operator{}
	d := newDistributor(p, nil)
	for _, shared := range d.shared {
		p.unplaced[&shared.Input] = d.decorrelate(shared.Input)
	}
	for _, column := range slices.Clone(p.Columns) {
		if sub := column.Subquery; sub != nil {
			p.unplaced[&sub.Input] = d.decorrelate(sub.Input)
		}
	}
	p.unplaced[&p.Root] = d.decorrelate(p.Root)
}

// Runner computes what would travel with a subtree, so that Place decides by facts. It keeps the results for the run of the plan.
type Runner interface {
	// ComputeBroadcast computes the rows of a Broadcast, whose input is placed already. It returns their share of all that may travel with one
	// subtree, which is more than 1 if they are too many.
	ComputeBroadcast(*Broadcast) (share float64, err error)
	// ComputeParameter computes an uncorrelated subquery. It has no value if it fails in a way that counts only where a row reads it.
	ComputeParameter(ColumnID) (hasValue bool, err error)
}

// Place has the shards run the largest subtrees that are partitioned (partition.go). It does nothing without AllowShipping.
// With a nil runner it assumes that every input which is estimated to be small can travel. Such a plan can be shown, but not run.
func (p *Plan) Place(runner Runner) error {
	if p.unplaced == nil {
		return nil
	}
	d := newDistributor(p, runner)
	d.isPlacing = true
	d.unseen = map[*Scan]bool{}
	d.findUnseenOrders(p.unplaced[&p.Root], true)
	d.placeRoot(&p.Root, true)
	return d.failed
}

// distributor decides where operators run. It changes none, so that a subtree can be tried in several ways.
type distributor struct {
	*planner
	runner Runner // may be nil
	failed error  // the first of runner
	// isPlacing is false during decorrelation, which only asks what is partitioned, and must find all subqueries unplaced.
	isPlacing bool

	decorrelated map[Operator]Operator
	placed       map[request]Operator
	byContact    *partitioner
	broadcasts   map[*Index]*Broadcast
	shares       map[*Broadcast]float64 // see Runner.ComputeBroadcast
	unseen       map[*Scan]bool         // see findUnseenOrders
}

func newDistributor(p *Plan, runner Runner) *distributor {
	p.Broadcasts = nil
	d := &distributor{
		planner:      p.planner,
		runner:       runner,
		decorrelated: map[Operator]Operator{},
		placed:       map[request]Operator{},
		broadcasts:   map[*Index]*Broadcast{},
		shares:       map[*Broadcast]float64{},
	}
	d.byContact = newPartitioner(d, nil)
	return d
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
	return slices.ContainsFunc(o.Ordered, OrderedResult.showsOrder)
}

func (r OrderedResult) showsOrder() bool { return r.Fn.Joins() || r.Fn == plan.NthValue }

// placeRoot places the operators of the statement, of a CTE or of a subquery.
func (d *distributor) placeRoot(root *Operator, ordered bool) {
	*root = d.place(d.unplaced[root], ordered)
}

// place returns an operator for the node that was asked. All subqueries and CTEs that it reads are placed too, so it can run at once.
func (d *distributor) place(op Operator, ordered bool) Operator {
	key := request{op, ordered}
	if d.placed[key] == nil {
		d.placed[key] = d.placeOnce(op, ordered)
	}
	return d.placed[key]
}

func (d *distributor) placeOnce(op Operator, ordered bool) Operator {
	if scan, ok := op.(*Scan); ok && hasWindowsOverContacts(scan.Query) {
		return d.place(d.liftWindows(scan, ordered), ordered)
	}
	if shipped := d.ship(op, ordered); shipped != nil {
		return shipped
	}
	for _, sub := range d.Subqueries(op) {
		d.placeRoot(&sub.Input, false)
	}
	switch op := op.(type) {
	case *Scan:
		if d.mayLeaveUnsorted(op) {
			unsorted := *op
			unsorted.Query = new(*op.Query)
			unsorted.Query.InAnyOrder = true
			return &unsorted
		}
	case *CTEScan:
		d.placeRoot(&op.CTE.Input, d.sharedSelectOf(op).ordered)
	case *Index:
		if computed := d.broadcasts[op]; computed != nil {
			return withInputs(op, func(Operator) Operator { return computed })
		}
	}
	return withInputs(op, func(input Operator) Operator { return d.place(input, seesOrder(op, ordered)) })
}

// maxBroadcastRows bounds the estimated rows of a Broadcast. A larger input goes straight into its index on the node that was asked.
const maxBroadcastRows = 200_000

// broadcast returns the right side of a join as rows that are computed beforehand, or nil if they are too many. The join reads them
// wherever it runs in the end. A trial goes by the estimate, and leaves no trace.
func (d *distributor) broadcast(join *Join, isTrial bool) *Broadcast {
	index := join.Right.(*Index)
	if known, isKnown := d.broadcasts[index]; isKnown {
		return known
	}
	isLarge := d.estimateRows(index.Input) > maxBroadcastRows
	keyRunner, readsKeys := d.runner.(KeyRunner)
	readsKeys = readsKeys && join.KeyScan() != nil
	if isLarge && !readsKeys || !fastpath.On(fastpath.Broadcast) {
		return nil
	}
	b := &Broadcast{Columns: index.Columns}
	if isTrial {
		return b
	}
	d.broadcasts[index] = b
	if !d.isPlacing {
		return b
	}
	input := d.place(index.Input, index.IsOrdered)
	b.Number = len(d.Broadcasts)
	d.Broadcasts = append(d.Broadcasts, input)
	switch {
	case d.runner == nil || d.failed != nil:
	case readsKeys:
		var areFew bool
		d.shares[b], areFew, d.failed = keyRunner.ComputeKeys(join, b, isLarge)
		if !areFew {
			d.broadcasts[index] = nil
		}
	default:
		d.shares[b], d.failed = d.runner.ComputeBroadcast(b)
	}
	return d.broadcasts[index]
}

// canTravel says whether all that a subtree needs can be sent with it: the rows of its broadcasts, and the values of its parameters.
func (d *distributor) canTravel(subtree Operator) bool {
	var share float64
	for _, b := range Leaves[*Broadcast](subtree) {
		share += d.shares[b]
	}
	if share > 1 || !fastpath.On(fastpath.Shipping) {
		return false
	}
	for _, id := range d.parametersOf(subtree) {
		d.placeRoot(&d.Columns[id].Subquery.Input, false)
		if d.runner == nil || d.failed != nil {
			continue
		}
		var hasValue bool
		hasValue, d.failed = d.runner.ComputeParameter(id)
		if !hasValue {
			return false
		}
	}
	return true
}

// ship returns an operator of which the shards do all, or all but the merging. It is nil if they cannot, or need not.
func (d *distributor) ship(op Operator, ordered bool) Operator {
	if part := d.byContact.partition(op, ordered); part != nil {
		if !part.pays || !d.canTravel(part.op) {
			return nil
		}
		shipped := &Shipped{Input: part.op, ByKey: part.key != nil}
		// An answer without an order need not be sorted by positions, which would keep it from streaming.
		if ordered && (len(part.order) > 0 || op != d.unplaced[&d.Root]) {
			shipped.Order = part.wholeOrder()
		}
		return shipped
	}
	if !d.readsOnlyInput(op) {
		return nil
	}
	switch op := op.(type) {
	case *Aggregate:
		return d.shipPartially(op)
	case *Limit:
		return d.shipFirstRows(op)
	case *Scan:
		if q := op.Query; !op.extensible() && d.byContact.isWorthLifting(q) && !slices.ContainsFunc(q.Items, d.byContact.isUnnamedValue) {
			return d.shipFirstRows(&Limit{Input: d.unfold(op, true), Count: q.Limit, Offset: q.Offset})
		}
	}
	return nil
}

// shipPartially has the shards make groups that several ranges may have.
func (d *distributor) shipPartially(op *Aggregate) Operator {
	input := d.byContact.partition(op.Input, false)
	if input == nil || len(op.Ordered) > 0 || op.KeepsFirstRow {
		return nil
	}
	partial := *op
	partial.Input = input.op
	partial.Partial = true
	for i, total := range op.Totals {
		if total.Fn == plan.TotalDistinct && input.isKey(total.X) {
			partial.ContactCounts = append(partial.ContactCounts, i)
		}
	}
	if !d.canTravel(&partial) {
		return nil
	}
	return &Shipped{Input: &partial, ByKey: input.key != nil}
}

// shipFirstRows has each range send only its first rows.
func (d *distributor) shipFirstRows(op *Limit) Operator {
	input := d.byContact.partition(op.Input, true)
	if input == nil || !input.pays || op.Count <= 0 || !d.canTravel(input.op) {
		return nil
	}
	shipped := &Shipped{Input: &Limit{Input: input.op, Count: op.Count}, ByKey: input.key != nil}
	if len(input.order) > 0 {
		shipped.Order = input.wholeOrder()
		shipped.Input = &Sort{Input: input.op, Keys: shipped.Order, Limit: op.Count}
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
