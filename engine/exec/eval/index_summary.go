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

// summary evaluates a plan.Summary, as in PER order_id HAVING …. It groups each contact's events by a key, and
// evaluates an expression over each group's aggregates.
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
	m.fields = eventindex.Fields{Keys: true, Times: len(m.sel.events) > 1, Refs: true}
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
				value.isAddend = true
				column = len(texts)
				texts = append(texts, text)
				m.columns = append(m.columns, value)
			}
			if !onlyAdds(t.AsAgg().Fn) {
				m.columns[column].isAddend = false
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

// groupBatch holds consecutive groups.
type groupBatch struct {
	*chunkIndex
	chunk     int
	direct    *eventindex.DirectGroups // nil if the groups are the bundles of the index
	first     int                      // the number of the first group
	contacts  []uint16                 // of each group
	groupKeys []int64
}

// groupBatchLen is the number of groups after which a batch takes no further contact.
const groupBatchLen = 2048

// each calls f with batches of the groups of the selected events. It releases the worker's stack after each call. If f returns
// errNeedsSort, it gets all groups again, from the index.
func (m *summary) each(w *Worker, x *chunkIndex, chunk int, f func(*groupBatch) error) error {
	if err := m.eachDirectly(w, x, chunk, f); !errors.Is(err, errNeedsSort) {
		return err
	}
	x.keys = codersOf(m.keys)
	b := &groupBatch{chunkIndex: x, chunk: chunk}
	for _, whole := range x.partitions {
		classes := x.keyClasses(w, chunk, whole)
		coders := codersOf(m.keys)
		for class := range classes {
			part, err := x.ofKeyClass(w, chunk, whole, class, classes, coders)
			if err != nil {
				return err
			}
			if err := x.fill(w, chunk, []partition{part}); err != nil {
				return err
			}
			if err := m.inBatches(w, b, x.Contacts, x.Keys, f); err != nil {
				return err
			}
		}
	}
	return nil
}

func (m *summary) inBatches(w *Worker, b *groupBatch, contacts []uint16, keys []int64, f func(*groupBatch) error) error {
	mark := w.Mark()
	for b.first = 0; b.first < len(contacts); b.first += b.len() {
		end := min(b.first+groupBatchLen, len(contacts))
		for m.fields.ByContact && end < len(contacts) && contacts[end] == contacts[end-1] {
			end++
		}
		b.contacts = contacts[b.first:end]
		b.groupKeys = keys[b.first:end]
		err := w.Err()
		if err == nil {
			err = f(b)
		}
		w.Release(mark)
		if err != nil {
			return err
		}
	}
	return nil
}

func (b *groupBatch) len() int { return len(b.contacts) }

func (b *groupBatch) key(i int) int64 { return b.groupKeys[i] }

// firstEvent returns the number of a group's first event.
func (b *groupBatch) firstEvent(i int) uint32 {
	if b.direct != nil {
		return b.direct.FirstRefs[b.first+i]
	}
	return b.Refs[b.Bounds[b.first+i]]
}

func (b *groupBatch) aggregate(t groupAggregate, i int) (eventindex.Result, error) {
	r := eventindex.Range{Lo: b.Bounds[b.first+i], Hi: b.Bounds[b.first+i+1]}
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

func (b *groupBatch) keyVector(w *Worker, all []uint64) *vector.Vector {
	keys := append(vector.Buffer[int64](&w.Scratch, b.len())[:0], b.groupKeys...)
	return b.keys[0].Vector(&w.Scratch, keys, all)
}

// aggregateVector returns nil if the values have no vector form.
func (b *groupBatch) aggregateVector(w *Worker, k int, t groupAggregate) *vector.Vector {
	if b.direct != nil {
		out := b.direct.Results(&w.Scratch, k, b.first, b.first+b.len())
		return out.Vector(&w.Scratch, b.coderOf(t))
	}
	out := eventindex.NewResults(&w.Scratch, t.Agg, b.len())
	if out.SetAll(&w.Scratch, b.columnOf(t), t.Agg, b.Bounds[b.first:][:b.len()+1]) != nil {
		return nil
	}
	return out.Vector(&w.Scratch, b.coderOf(t))
}

// values returns the expression's value for some groups, or nil if they must be evaluated one by one.
func (m *summary) values(w *Worker, b *groupBatch) *vector.Vector {
	if m.expr == nil {
		return nil
	}
	contacts := b.contacts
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
			if v, err := w.memoVector(m.inputs[k], b.chunk); v != nil && err == nil {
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
	v := m.values(w, b)
	if v == nil && b.direct != nil {
		return nil, errNeedsSort
	}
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
		row.Key = b.keys[0].Scalar(b.key(i))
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
	x.dropRareContacts(w, chunk, n.minEvents)
	leading := make([]uint64, len(x.taken))
	err := n.each(w, x, chunk, func(b *groupBatch) error {
		passing, err := n.passingGroups(w, b)
		for i := range scan.RowsOf(passing) {
			number := b.firstEvent(i)
			leading[number>>6] |= 1 << (number & 63)
		}
		return err
	})
	if err == nil {
		copy(x.taken, leading)
		x.chunk = chunk
	}
	return err
}

// rankedInput is a plan.Agg with a Rank: the key of each contact's n-th group in some order.
type rankedInput struct {
	*summary
	n  uint64
	by plan.Type
}

func (c *compiler) ranked(x *plan.Agg, in scope) (input, error) {
	m, err := c.summary(x.Sel, x.Window, x.Value(), x.Rank.By)
	if err != nil || m.expr == nil {
		return nil, err
	}
	m.fields.ByContact = true
	return c.contactInput(&rankedInput{m, x.Rank.N, x.Rank.By.X.Type()}, in), nil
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
		if !rank.reset(w, b, in.values(w, b), in.by) {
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

	isPlain bool // by has no nulls, and its words are in the order of its values
}

// reset loads the sort values of a batch. It returns false if they have no 64-bit encoding.
func (r *ranking) reset(w *Worker, b *groupBatch, v *vector.Vector, t plan.Type) (ok bool) {
	if v == nil {
		return false
	}
	all := w.Words(v.Len())
	kernel.Fill(all, v.Len())
	r.groupBatch = b
	r.coder = eventindex.CoderOf(t)
	r.by = wordColumn{valid: w.Both(v.Len(), all, v.Valid)}
	r.by.values, ok = r.coder.Words(&w.Scratch, v, r.by.valid)
	r.isPlain = r.coder.IsOrdered() && kernel.Count(r.by.valid) == v.Len()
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

// top returns the first of the groups from lo up to hi.
func (r *ranking) top(lo, hi int) int {
	best := lo
	for i := lo + 1; i < hi; i++ {
		if r.isPlain && r.by.values[i] < r.by.values[best] {
			continue
		}
		if r.compare(i, best) < 0 {
			best = i
		}
	}
	return best
}

// maxInsertionRank is the largest rank that is found by insertion into a short list instead of a full sort.
const maxInsertionRank = 8

// nth returns the n-th, from 1 on, of the groups from lo up to hi.
func (r *ranking) nth(lo, hi, n int) int {
	if n == 1 {
		return r.top(lo, hi)
	}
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
