package eval

import (
	"errors"
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/eventindex"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// summary evaluates a plan.Summary, as in PER order_id HAVING …. It groups each contact's events by a key, so that a group
// is a range of the index, and evaluates an expression over each group's aggregates.
type summary struct {
	indexSpec
	aggregates []groupAggregate
	scalar     *scalar.Expr // nil if the summary has no expression
	expr       *vector.Expr // nil if it has no vector
	inputs     []input      // for each of expr.Inputs that reads the contact; nil for the key and the aggregates
}

// groupAggregate is an aggregate with the index column that holds its argument.
type groupAggregate struct {
	*plan.Agg
	column int // -1 for count(*)
}

func (c *compiler) summary(sel *plan.Selector, win plan.Window, key plan.Expr, x plan.Summary) (m *summary, err error) {
	m = &summary{indexSpec: indexSpec{win: win, keys: make([]*eventExpr, 1)}}
	c.slow = true
	m.sel, err = c.selectorWithin(sel, win)
	if err != nil {
		return nil, err
	}
	m.keys[0], err = c.eventExpr(key, c.env)
	if err != nil || x.X == nil {
		return m, err
	}
	if err := c.groupAggregates(m, x.Totals); err != nil {
		return nil, err
	}
	m.scalar, err = scalar.Compile(x.X, c.env)
	if err != nil {
		return nil, err
	}
	return m, c.summaryInputs(m, vector.Compile(x.X, c.env))
}

// groupAggregates compiles the aggregates. Those with the same argument share an index column.
func (c *compiler) groupAggregates(m *summary, totals []plan.Total) error {
	var texts []string
	for _, t := range totals {
		column := -1
		if t.X != nil {
			text := plan.String(t.X)
			column = slices.Index(texts, text)
			if column < 0 {
				value, err := c.eventExpr(t.X, c.env)
				if err != nil {
					return err
				}
				column = len(texts)
				texts = append(texts, text)
				m.columns = append(m.columns, value)
			}
		}
		m.aggregates = append(m.aggregates, groupAggregate{t.AsAgg(), column})
	}
	return nil
}

func (c *compiler) summaryInputs(m *summary, e *vector.Expr) (err error) {
	if e == nil {
		return nil
	}
	m.inputs = make([]input, len(e.Inputs))
	for i, x := range e.Inputs {
		switch x.(type) {
		case *plan.GroupRef, *plan.TotalRef:
			continue
		}
		if dependenciesOf(x).group {
			return nil
		}
		m.inputs[i], err = c.input(x, contactScope)
		if m.inputs[i] == nil || err != nil {
			return err
		}
	}
	m.expr = e
	return nil
}

// groupBatch holds the groups of consecutive contacts.
type groupBatch struct {
	*chunkIndex
	chunk    int
	bounds   []uint32 // group i is the entries from bounds[i] up to bounds[i+1]
	contacts []uint16 // of each group
}

// groupBatchEvents is the number of events after which a batch takes no further contact.
const groupBatchEvents = 4096

// each calls f with batches of the groups of the selected events. It releases the worker's stack after each call.
func (m *summary) each(w *Worker, x *chunkIndex, chunk int, f func(*groupBatch) error) error {
	b := &groupBatch{chunkIndex: x, chunk: chunk}
	for i := range x.partitions {
		if err := x.fill(w, chunk, x.partitions[i:i+1]); err != nil {
			return err
		}
		for next, mark := uint32(0), w.Mark(); int(next) < x.Len(); w.Release(mark) {
			next = b.moveTo(next)
			if err := w.Err(); err != nil {
				return err
			}
			if err := f(b); err != nil {
				return err
			}
		}
	}
	return nil
}

// moveTo makes b the batch of groups that begins at an entry, and returns the entry after it.
func (b *groupBatch) moveTo(first uint32) uint32 {
	b.bounds = b.Bundles(b.bounds, first, groupBatchEvents)
	b.contacts = slices.Grow(b.contacts[:0], len(b.bounds))[:len(b.bounds)-1]
	contacts := b.contacts
	ofEntries := b.Contacts
	for i, entry := range b.bounds[:len(contacts)] {
		contacts[i] = ofEntries[entry]
	}
	return b.bounds[b.len()]
}

func (b *groupBatch) len() int { return len(b.contacts) }

func (b *groupBatch) key(i int) int64 { return b.Keys[b.bounds[i]] }

func (b *groupBatch) aggregate(t groupAggregate, i int) (eventindex.Result, error) {
	r := eventindex.Range{Lo: b.bounds[i], Hi: b.bounds[i+1]}
	if t.column < 0 {
		return eventindex.Count(r.Len()), nil
	}
	return b.columnOf(t).Of(t.Agg, r)
}

func (b *groupBatch) columnOf(t groupAggregate) *eventindex.Column {
	if t.column < 0 {
		return nil
	}
	return &b.Columns[t.column]
}

func (x *chunkIndex) coderOf(t groupAggregate) *eventindex.Coder {
	if t.column < 0 {
		return nil
	}
	return x.columns[t.column]
}

// groupVectors provides the key and the aggregates of a batch of groups as vectors. A method returns nil if the values have
// no vector form.
type groupVectors interface {
	keyVector(w *Worker, all []uint64) *vector.Vector
	aggregateVector(w *Worker, k int, t groupAggregate) *vector.Vector
}

func (b *groupBatch) keyVector(w *Worker, all []uint64) *vector.Vector {
	keys := vector.Buffer[int64](&w.Scratch, b.len())
	for i := range keys {
		keys[i] = b.key(i)
	}
	return b.keys[0].Vector(&w.Scratch, keys, all)
}

func (b *groupBatch) aggregateVector(w *Worker, _ int, t groupAggregate) *vector.Vector {
	out := eventindex.NewResults(&w.Scratch, t.Agg, b.len())
	if out.SetAll(&w.Scratch, b.columnOf(t), t.Agg, b.bounds) != nil {
		return nil
	}
	return out.Vector(&w.Scratch, b.coderOf(t))
}

// values returns the expression's value for the groups of the given contacts, or nil if they must be evaluated one by one.
func (m *summary) values(w *Worker, chunk int, contacts []uint16, b groupVectors) *vector.Vector {
	if m.expr == nil {
		return nil
	}
	all := w.Words(len(contacts))
	kernel.Fill(all, len(contacts))
	inputs := make([]*vector.Vector, len(m.inputs))
	for k := range inputs {
		switch x := m.expr.Inputs[k].(type) {
		case *plan.GroupRef:
			inputs[k] = b.keyVector(w, all)
		case *plan.TotalRef:
			inputs[k] = b.aggregateVector(w, x.Index, m.aggregates[x.Index])
		default:
			if v, err := w.memoVector(m.inputs[k], chunk); v != nil && err == nil {
				inputs[k] = vector.Take(&w.Scratch, v, contacts)
			}
		}
		if inputs[k] == nil {
			return nil
		}
	}
	return m.expr.Eval(w.ctx, &w.Scratch, inputs, len(contacts), all)
}

// passingGroups returns the groups for which the expression is true. Without an expression, all pass.
func (m *summary) passingGroups(w *Worker, b *groupBatch) ([]uint64, error) {
	out := w.Words(b.len())
	kernel.Fill(out, b.len())
	if m.scalar == nil {
		return out, nil
	}
	v := m.values(w, b.chunk, b.contacts, b)
	if v == nil {
		return out, m.passingGroupsRowByRow(w, b, out)
	}
	return w.trueOf(v, out), nil
}

// trueOf returns those of the given rows in which a BOOL is true.
func (w *Worker) trueOf(v *vector.Vector, rows []uint64) []uint64 {
	if v.Kind == schema.KindNull {
		return v.Valid
	}
	return w.Both(v.Len(), w.Both(v.Len(), rows, v.Bits()), v.Valid)
}

func (m *summary) passingGroupsRowByRow(w *Worker, b *groupBatch, out []uint64) error {
	contact := &Row{w: w, chunk: b.chunk}
	row := &scalar.SummaryRow{Row: contact, Totals: make([]scalar.Value, len(m.aggregates))}
	for i := range b.len() {
		contact.row = int(b.contacts[i])
		row.Key = scalar.Of(b.keys[0].Value(b.key(i)))
		for k, t := range m.aggregates {
			r, err := b.aggregate(t, i)
			if err == nil {
				row.Totals[k], err = r.Value(t.Agg, b.coderOf(t))
			}
			if err != nil {
				return err
			}
		}
		truth, err := m.scalar.Test(row)
		if err == nil {
			err = w.Check()
		}
		if err != nil {
			return err
		}
		out[i>>6] &^= kernel.Bit(truth != scalar.True) << (i & 63)
	}
	return nil
}

// leadsNode evaluates a plan.Leads, which is true for the first event of each group that passes HAVING. It finds these
// events once for each chunk.
type leadsNode struct {
	*summary
	keyRange keyRange // the zero value if the key is not stored
}

func (c *compiler) leads(x *plan.Leads, negated bool) (node, error) {
	key := plan.String(x)
	if c.leading[key] == nil {
		m, err := c.summary(x.Sel, x.Window, x.Key, x.Having)
		if err != nil {
			return nil, err
		}
		m.minEvents = leastEvents(x.Having)
		if c.leading == nil {
			c.leading = map[string]node{}
		}
		n := &leadsNode{summary: m}
		if stored, ok := c.column(x.Key); ok {
			n.keyRange = keyRange{probing: stored.Props, inner: stored.Props}
		}
		c.leading[key] = n
	}
	if negated {
		return &complementNode{c.leading[key]}, nil
	}
	return c.leading[key], nil
}

// leastEvents returns a lower bound for the size of any group that passes HAVING.
func leastEvents(having plan.Summary) (least int) {
	for _, term := range allTerms(having.X) {
		cmp, ok := term.(*plan.Cmp)
		if !ok || cmp.Op == plan.Ne {
			continue
		}
		total := cmp.X
		other := cmp.Y
		op := cmp.Op
		if _, ok := other.(*plan.TotalRef); ok {
			total, other, op = other, total, op.Flipped()
		}
		ref, isTotal := total.(*plan.TotalRef)
		bound, isConst := other.(*plan.Const)
		if !isTotal || !isConst {
			continue
		}
		// No count of values exceeds the number of events.
		fn := having.Totals[ref.Index].Fn
		v := scalar.Of(bound.Value)
		if (fn == plan.TotalRows || fn == plan.TotalCount || fn == plan.TotalDistinct) && v.IsNumber() {
			least = max(least, int(min(scan.IntSpan(op, v.Num, 0).Lo, math.MaxInt32)))
		}
	}
	return least
}

func (n *leadsNode) cost() int { return 3000 + n.sel.cost() }

func (n *leadsNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	x := w.indexOf(&n.indexSpec)
	if !x.prepare(w, s, alive, n.scanCoversMost(w, x, s)) {
		if err := n.find(w, x, s.chunk); err != nil {
			return err
		}
	}
	clear(out)
	if first, ok := x.firstNumbers[s.block]; ok {
		copy(out, x.taken[first>>6:])
		kernel.And(out, alive)
	}
	return nil
}

// scanCoversMost reports whether the current scan visits most of the events that PER groups. Restricting the index to its
// contacts would then cost more than it saves.
func (n *leadsNode) scanCoversMost(w *Worker, x *chunkIndex, s *Source) bool {
	walk := &s.walk
	if x.chunk == s.chunk || walk.sel == nil {
		return false
	}
	if walk.wanted != nil && 2*kernel.Count(walk.wanted[:]) < w.view.ChunkLive(s.chunk) {
		return false
	}
	taken := n.sel.estimateEvents(w, n.sel.narrow(w, n.win, s.chunk, nil), s.chunk)
	return 4*walk.sel.estimateEvents(w, walk.win, s.chunk) >= 3*taken
}

// find reduces x.taken to the first event of each passing group.
func (n *leadsNode) find(w *Worker, x *chunkIndex, chunk int) error {
	defer x.drop(w)
	// A probing event can lead only its own group, so other keys are not needed.
	sel := n.sel
	if d := &x.demand; !d.all {
		sel = n.keyRange.narrow(w, sel, chunk, d.events, d.win)
	}
	if err := x.selectEvents(w, sel, n.win, chunk, x.demand.contacts[:]); err != nil {
		return err
	}
	leading := make([]uint64, len(x.taken))
	err := n.leadingDirectly(w, x, chunk, leading)
	if errors.Is(err, errNeedsSort) {
		err = n.leadingBySorting(w, x, chunk, leading)
	}
	if err == nil {
		copy(x.taken, leading)
		x.chunk = chunk
	}
	return err
}

// leadingBySorting is the general form of leadingDirectly: it groups by sorting.
func (m *summary) leadingBySorting(w *Worker, x *chunkIndex, chunk int, leading []uint64) error {
	return m.each(w, x, chunk, func(b *groupBatch) error {
		passing, err := m.passingGroups(w, b)
		for i := range scan.RowsOf(passing) {
			number := b.Refs[b.bounds[i]]
			leading[number>>6] |= 1 << (number & 63)
		}
		return err
	})
}

// rankedInput is a plan.Agg with a Rank: the key of each contact's n-th group in some order.
type rankedInput struct {
	*summary
	n  uint64
	by schema.Type
}

func (c *compiler) ranked(x *plan.Agg, in scope) (input, error) {
	m, err := c.summary(x.Sel, x.Window, x.Value(), x.Rank.By)
	if err != nil || m.expr == nil {
		return nil, err
	}
	return c.contactInput(&rankedInput{m, x.Rank.N, x.Rank.By.X.Type().Type}, in), nil
}

func (in *rankedInput) cost() int { return 3000 + in.sel.cost() }

func (in *rankedInput) read(w *Worker, s *Source, rows []uint64) (*vector.Vector, error) {
	x := w.indexOf(&in.indexSpec)
	mode := plan.Agg{Fn: plan.AggMode}
	defer x.drop(w)
	out := eventindex.NewResults(&w.Scratch, &mode, s.n)
	rank := ranking{}
	if err := x.selectEvents(w, in.sel, in.win, s.chunk, rows); err != nil {
		return nil, err
	}
	err := in.each(w, x, s.chunk, func(b *groupBatch) error {
		if !rank.reset(w, b, in.values(w, b.chunk, b.contacts, b), in.by) {
			return vector.ErrGaveUp
		}
		for lo, hi := 0, 0; lo < len(b.contacts); lo = hi {
			for hi < len(b.contacts) && b.contacts[hi] == b.contacts[lo] {
				hi++
			}
			if in.n <= uint64(hi-lo) {
				out.Set(int(b.contacts[lo]), eventindex.Result{Known: true, Word: b.key(rank.nth(lo, hi, int(in.n)))})
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return out.Vector(&w.Scratch, x.keys[0]), nil
}

// ranking orders groups as plan.Rank says.
type ranking struct {
	*groupBatch
	by    wordColumn
	coder *eventindex.Coder // of by
	order []int
}

// reset loads the sort values of a batch. It returns false if they have no 64-bit encoding.
func (r *ranking) reset(w *Worker, b *groupBatch, v *vector.Vector, t schema.Type) (ok bool) {
	if v == nil {
		return false
	}
	all := w.Words(v.Len())
	kernel.Fill(all, v.Len())
	r.groupBatch = b
	r.coder = eventindex.NewCoder(t)
	r.by = wordColumn{valid: w.Both(v.Len(), all, v.Valid)}
	r.by.values, ok = r.coder.Words(&w.Scratch, v, r.by.valid)
	return ok || v.Kind == schema.KindNull
}

// compare orders groups by descending value with nulls last, and then by key.
func (r *ranking) compare(i, k int) int {
	x, y := r.by.isValid(i), r.by.isValid(k)
	switch {
	case x != y:
		return int(kernel.Bit(y)) - int(kernel.Bit(x))
	case x && r.by.values[i] != r.by.values[k]:
		return r.coder.Compare(r.by.values[k], r.by.values[i])
	}
	return r.keys[0].Compare(r.key(i), r.key(k))
}

// maxInsertionRank is the largest rank that is found by insertion into a short list instead of a full sort.
const maxInsertionRank = 8

// nth returns the n-th, from 1 on, of the groups from lo up to hi.
func (r *ranking) nth(lo, hi, n int) int {
	r.order = r.order[:0]
	for i := lo; i < hi; i++ {
		r.order = append(r.order, i)
		if n > maxInsertionRank {
			continue
		}
		for k := len(r.order) - 1; k > 0 && r.compare(i, r.order[k-1]) < 0; k-- {
			r.order[k], r.order[k-1] = r.order[k-1], i
		}
		r.order = r.order[:min(n, len(r.order))]
	}
	if n > maxInsertionRank {
		slices.SortFunc(r.order, r.compare)
	}
	return r.order[n-1]
}
