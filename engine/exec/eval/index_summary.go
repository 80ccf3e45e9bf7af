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

// summary is a plan.Summary. The events of a contact that have one key are a bundle, which is a range of the index.
type summary struct {
	indexed
	totals []bundleTotal
	scalar *scalar.Expr // nil if the summary has no expression
	expr   *vector.Expr // nil if it has no vector
	inputs []input      // of the contact, for each of expr.Inputs; nil for the key and for totals
}

type bundleTotal struct {
	*plan.Agg
	column int // −1 for count(*)
}

func (c *compiler) summary(sel *plan.Selector, win plan.Window, key plan.Expr, x plan.Summary) (m *summary, err error) {
	m, c.slow = &summary{indexed: indexed{win: win, keys: make([]*eventWords, 1)}}, true
	if m.sel, err = c.selectorWithin(sel, win); err != nil {
		return nil, err
	}
	if m.keys[0], err = c.eventWords(key, c.env); err != nil || x.X == nil {
		return m, err
	}
	if err := c.bundleTotals(m, x.Totals); err != nil {
		return nil, err
	}
	if m.scalar, err = scalar.Compile(x.X, c.env); err != nil {
		return nil, err
	}
	return m, c.summaryInputs(m, vector.Compile(x.X, c.env))
}

// bundleTotals gives totals of the same value one column.
func (c *compiler) bundleTotals(m *summary, totals []plan.Total) error {
	var texts []string
	for _, t := range totals {
		column := -1
		if t.X != nil {
			text := plan.String(t.X)
			if column = slices.Index(texts, text); column < 0 {
				value, err := c.eventWords(t.X, c.env)
				if err != nil {
					return err
				}
				column, texts, m.columns = len(texts), append(texts, text), append(m.columns, value)
			}
		}
		m.totals = append(m.totals, bundleTotal{t.AsAgg(), column})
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
		if usesOf(x).bundle {
			return nil
		}
		if m.inputs[i], err = c.input(x, ofContact); m.inputs[i] == nil || err != nil {
			return err
		}
	}
	m.expr = e
	return nil
}

// bundles are those of some contacts, which follow each other.
type bundles struct {
	*chunkIndex
	chunk    int
	bounds   []uint32 // bundle i is the entries from bounds[i] up to bounds[i+1]
	contacts []uint16 // of each bundle
}

// bundleBatch is the number of events from which on no further contact is added to those that are evaluated together.
const bundleBatch = 4096

// each calls f with the bundles of the events that x has chosen, a batch at a time. What f takes of the worker's stack is released.
func (m *summary) each(w *Worker, x *chunkIndex, chunk int, f func(*bundles) error) error {
	b := &bundles{chunkIndex: x, chunk: chunk}
	for i := range x.pieces {
		if err := x.fill(w, chunk, x.pieces[i:i+1]); err != nil {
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

// moveTo makes b the batch of bundles that begins at an entry, and returns the entry after it.
func (b *bundles) moveTo(first uint32) uint32 {
	b.bounds = b.Bundles(b.bounds, first, bundleBatch)
	b.contacts = slices.Grow(b.contacts[:0], len(b.bounds))[:len(b.bounds)-1]
	contacts, ofEntries := b.contacts, b.Contacts
	for i, entry := range b.bounds[:len(contacts)] {
		contacts[i] = ofEntries[entry]
	}
	return b.bounds[b.len()]
}

func (b *bundles) len() int { return len(b.contacts) }

func (b *bundles) key(i int) int64 { return b.Keys[b.bounds[i]] }

func (b *bundles) total(t bundleTotal, i int) (eventindex.Result, error) {
	r := eventindex.Range{Lo: b.bounds[i], Hi: b.bounds[i+1]}
	if t.column < 0 {
		return eventindex.Count(r.Len()), nil
	}
	return b.columnOf(t).Of(t.Agg, r)
}

func (b *bundles) columnOf(t bundleTotal) *eventindex.Column {
	if t.column < 0 {
		return nil
	}
	return &b.Columns[t.column]
}

func (x *chunkIndex) coderOf(t bundleTotal) *eventindex.Coder {
	if t.column < 0 {
		return nil
	}
	return x.columns[t.column]
}

// bundleVectors has a row for each of some bundles. A vector is nil if its values have none.
type bundleVectors interface {
	keyVector(w *Worker, all []uint64) *vector.Vector
	totalVector(w *Worker, k int, t bundleTotal) *vector.Vector
}

func (b *bundles) keyVector(w *Worker, all []uint64) *vector.Vector {
	keys := vector.Buffer[int64](&w.Scratch, b.len())
	for i := range keys {
		keys[i] = b.key(i)
	}
	return b.keys[0].Vector(&w.Scratch, keys, all)
}

func (b *bundles) totalVector(w *Worker, _ int, t bundleTotal) *vector.Vector {
	out := eventindex.NewResults(&w.Scratch, t.Agg, b.len())
	if out.SetAll(&w.Scratch, b.columnOf(t), t.Agg, b.bounds) != nil {
		return nil
	}
	return out.Vector(&w.Scratch, b.coderOf(t))
}

// values returns the expression's value for the bundles of some contacts; nil if they must be evaluated one by one.
func (m *summary) values(w *Worker, chunk int, contacts []uint16, b bundleVectors) *vector.Vector {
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
			inputs[k] = b.totalVector(w, x.Index, m.totals[x.Index])
		default:
			if v, err := w.keptVector(m.inputs[k], chunk); v != nil && err == nil {
				inputs[k] = vector.Take(&w.Scratch, v, contacts)
			}
		}
		if inputs[k] == nil {
			return nil
		}
	}
	return m.expr.Eval(w.ctx, &w.Scratch, inputs, len(contacts), all)
}

// holding returns the bundles of which the expression is true, or all if there is none.
func (m *summary) holding(w *Worker, b *bundles) ([]uint64, error) {
	out := w.Words(b.len())
	if kernel.Fill(out, b.len()); m.scalar == nil {
		return out, nil
	}
	v := m.values(w, b.chunk, b.contacts, b)
	if v == nil {
		return out, m.holdingOneByOne(w, b, out)
	}
	return w.trueOf(v, out), nil
}

// trueOf returns those of some rows in which a BOOL is true.
func (w *Worker) trueOf(v *vector.Vector, rows []uint64) []uint64 {
	if v.Kind == schema.KindNull {
		return v.Valid
	}
	return w.Both(v.Len(), w.Both(v.Len(), rows, v.Bits()), v.Valid)
}

func (m *summary) holdingOneByOne(w *Worker, b *bundles, out []uint64) error {
	contact := &Row{w: w, chunk: b.chunk}
	row := &scalar.SummaryRow{Row: contact, Totals: make([]scalar.Value, len(m.totals))}
	for i := range b.len() {
		contact.row, row.Key = int(b.contacts[i]), scalar.Of(b.keys[0].Value(b.key(i)))
		for k, t := range m.totals {
			r, err := b.total(t, i)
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

// leadsNode is a plan.Leads. It finds the events that it is true of once a chunk.
type leadsNode struct {
	*summary
	keyRange keyRange // the zero value if the key is not stored
}

func (c *compiler) leads(x *plan.Leads, neg bool) (node, error) {
	key := plan.String(x)
	if c.leading[key] == nil {
		m, err := c.summary(x.Sel, x.Window, x.Key, x.Having)
		if err != nil {
			return nil, err
		}
		m.least = leastEvents(x.Having)
		if c.leading == nil {
			c.leading = map[string]node{}
		}
		n := &leadsNode{summary: m}
		if stored, ok := c.column(x.Key); ok {
			n.keyRange = keyRange{asking: stored.Props, asked: stored.Props}
		}
		c.leading[key] = n
	}
	if neg {
		return &complementNode{c.leading[key]}, nil
	}
	return c.leading[key], nil
}

// leastEvents returns a number of events that a bundle must have for a condition to be true of it.
func leastEvents(having plan.Summary) (least int) {
	for _, term := range allTerms(having.X) {
		cmp, ok := term.(*plan.Cmp)
		if !ok || cmp.Op == plan.Ne {
			continue
		}
		total, other, op := cmp.X, cmp.Y, cmp.Op
		if _, ok := other.(*plan.TotalRef); ok {
			total, other, op = other, total, op.Flipped()
		}
		ref, isTotal := total.(*plan.TotalRef)
		bound, isConst := other.(*plan.Const)
		if !isTotal || !isConst {
			continue
		}
		// No count of values exceeds the number of events.
		fn, v := having.Totals[ref.Index].Fn, scalar.Of(bound.Value)
		if (fn == plan.TotalRows || fn == plan.TotalCount || fn == plan.TotalDistinct) && v.IsNumber() {
			least = max(least, int(min(scan.IntSpan(op, v.Num, 0).Lo, math.MaxInt32)))
		}
	}
	return least
}

func (n *leadsNode) cost() int { return 3000 + n.sel.cost() }

func (n *leadsNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	x := w.indexOf(&n.indexed)
	if !x.prepare(w, s, alive, n.mostAsk(w, x, s)) {
		if err := n.find(w, x, s.chunk); err != nil {
			return err
		}
	}
	clear(out)
	if first, ok := x.numbers[s.block]; ok {
		copy(out, x.taken[first>>6:])
		kernel.And(out, alive)
	}
	return nil
}

// mostAsk says whether the walk of a chunk's first block goes through most of the events that PER takes. Finding out whose they are
// would then cost more than it saves.
func (n *leadsNode) mostAsk(w *Worker, x *chunkIndex, s *Source) bool {
	walk := &s.walk
	if x.chunk == s.chunk || walk.sel == nil {
		return false
	}
	if walk.wanted != nil && 2*kernel.Count(walk.wanted[:]) < w.view.ChunkLive(s.chunk) {
		return false
	}
	taken := n.sel.about(w, n.sel.narrow(w, n.win, s.chunk, nil), s.chunk)
	return 4*walk.sel.about(w, walk.win, s.chunk) >= 3*taken
}

// find leaves of the events that are taken those that lead.
func (n *leadsNode) find(w *Worker, x *chunkIndex, chunk int) error {
	defer x.drop(w)
	// An event that asks leads its own bundle or none. So the bundles of keys that no such event has are not needed.
	sel := n.sel
	if d := &x.demand; !d.all {
		sel = n.keyRange.narrow(w, sel, chunk, d.events, d.win)
	}
	if err := x.choose(w, sel, n.win, chunk, x.demand.contacts[:]); err != nil {
		return err
	}
	leading := make([]uint64, len(x.taken))
	err := n.leadingByTally(w, x, chunk, leading)
	if errors.Is(err, errNeedsIndex) {
		err = n.leadingByIndex(w, x, chunk, leading)
	}
	if err == nil {
		copy(x.taken, leading)
		x.chunk = chunk
	}
	return err
}

// leadingByIndex is leadingByTally for any bundles.
func (m *summary) leadingByIndex(w *Worker, x *chunkIndex, chunk int, leading []uint64) error {
	return m.each(w, x, chunk, func(b *bundles) error {
		holding, err := m.holding(w, b)
		for i := range scan.RowsOf(holding) {
			number := b.Refs[b.bounds[i]]
			leading[number>>6] |= 1 << (number & 63)
		}
		return err
	})
}

// rankedInput is a plan.Agg with a Rank.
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
	x, mode := w.indexOf(&in.indexed), plan.Agg{Fn: plan.AggMode}
	defer x.drop(w)
	out, rank := eventindex.NewResults(&w.Scratch, &mode, s.n), ranking{}
	if err := x.choose(w, in.sel, in.win, s.chunk, rows); err != nil {
		return nil, err
	}
	err := in.each(w, x, s.chunk, func(b *bundles) error {
		if !rank.of(w, b, in.values(w, b.chunk, b.contacts, b), in.by) {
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

// ranking orders bundles as plan.Rank says.
type ranking struct {
	*bundles
	by    words
	coder *eventindex.Coder // of by
	order []int
}

// of takes the values by which bundles are ordered; false if they have no words.
func (r *ranking) of(w *Worker, b *bundles, v *vector.Vector, t schema.Type) (ok bool) {
	if v == nil {
		return false
	}
	all := w.Words(v.Len())
	kernel.Fill(all, v.Len())
	r.bundles, r.coder, r.by = b, eventindex.NewCoder(t), words{valid: w.Both(v.Len(), all, v.Valid)}
	r.by.of, ok = r.coder.Words(&w.Scratch, v, r.by.valid)
	return ok || v.Kind == schema.KindNull
}

func (r *ranking) compare(i, k int) int {
	x, y := r.by.known(i), r.by.known(k)
	switch {
	case x != y:
		return int(kernel.Bit(y)) - int(kernel.Bit(x))
	case x && r.by.of[i] != r.by.of[k]:
		return r.coder.Compare(r.by.of[k], r.by.of[i])
	}
	return r.keys[0].Compare(r.key(i), r.key(k))
}

// fewRanks are found by keeping the best so far, without sorting all.
const fewRanks = 8

// nth returns the n-th, from 1 on, of the bundles from lo up to hi.
func (r *ranking) nth(lo, hi, n int) int {
	r.order = r.order[:0]
	for i := lo; i < hi; i++ {
		if r.order = append(r.order, i); n > fewRanks {
			continue
		}
		for k := len(r.order) - 1; k > 0 && r.compare(i, r.order[k-1]) < 0; k-- {
			r.order[k], r.order[k-1] = r.order[k-1], i
		}
		r.order = r.order[:min(n, len(r.order))]
	}
	if n > fewRanks {
		slices.SortFunc(r.order, r.compare)
	}
	return r.order[n-1]
}
