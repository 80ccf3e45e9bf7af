package eval

import (
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/eventindex"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// related is a plan.Related. The events that it asks for are indexed once a chunk. The equalities with the row and the bounds of
// their time then choose a range of them for each row, and only what is left of the filter is tried pair by pair.
type related struct {
	indexed
	did     *plan.Did // nil of an aggregate
	fold    plan.Agg  // what is computed of the range; a DID counts
	rowKeys []*eventWords
	ranges  []keyRange // of those keys that are stored on both sides
	bounds  []timeBound

	rest    *scalar.Expr // of the filter; nil if nothing is left
	pairArg *eventWords  // the aggregate's value, if it names the row. Else it is the one column, or there is none
}

// timeBound is an instant of the row from which on, or up to which, events count.
type timeBound struct {
	at       *eventWords
	last     bool
	open     bool // an event at that very instant does not count
	ofWindow bool // where it is null the answer is not known. Else there are no events

	ofRowTime bool  // the instant is the row's time plus a fixed time
	plus      int64 // that time, in ms
}

// related compiles a node once, though it is asked for on vectors and row by row, for the true rows and for the false ones.
func (c *compiler) related(x *plan.Related) (*related, error) {
	if n := c.relations[x]; n != nil {
		return n, nil
	}
	key := plan.String(x)
	if c.relations == nil {
		c.relations, c.relationsByText = map[*plan.Related]*related{}, map[string]*related{}
	}
	n := c.relationsByText[key]
	if n == nil {
		n, c.slow = &related{}, true
		if err := c.relate(n, x.X); err != nil {
			return nil, err
		}
	}
	c.relations[x], c.relationsByText[key] = n, n
	return n, nil
}

func (c *compiler) relate(n *related, x plan.Expr) (err error) {
	if n.did, _ = x.(*plan.Did); n.did == nil {
		n.fold = *x.(*plan.Agg)
	} else if n.fold = (plan.Agg{Sel: n.did.Sel, Window: n.did.Window, Zone: n.did.Zone}); n.did.Days {
		n.fold.Fn = plan.AggDays
	}
	sel, own := *n.fold.Sel, n.fold.Window.Own
	n.win = plan.Window{From: n.fold.Window.From, To: n.fold.Window.To}
	if sel.Filter, err = c.splitFilter(n, sel.Filter); err != nil {
		return err
	}
	if own != nil && own.From != nil {
		err = c.addBound(n, own.From, timeBound{ofWindow: true})
	}
	if own != nil && own.To != nil && err == nil {
		err = c.addBound(n, own.To, timeBound{last: true, ofWindow: true})
	}
	if err == nil {
		n.sel, err = c.selector(&sel)
	}
	if err != nil {
		return err
	}
	return c.relatedValue(n)
}

func (c *compiler) relatedValue(n *related) (err error) {
	value, env := n.fold.Value(), c.env
	if n.fold.Fn == plan.AggDays {
		if n.fold.Zone != "" {
			if env.Zone, err = calendar.Load(n.fold.Zone); err != nil {
				return err
			}
		}
		n.fold.Fn, value = plan.AggDistinct, &plan.Cast{X: n.fold.LastTime().Prop, T: plan.Of(schema.KindDate)}
	}
	if value == nil {
		return nil
	}
	if plan.NamesRow(value) {
		if n.pairArg, err = c.eventWords(value, env); err != nil {
			return err
		}
		value = &plan.Const{T: value.Type()} // the column gives its coder only
	}
	column, err := c.eventWords(value, env)
	n.columns = []*eventWords{column}
	return err
}

// splitFilter gives n the terms of a filter that name the row, and returns the others; nil for none.
func (c *compiler) splitFilter(n *related, filter plan.Expr) (_ plan.Expr, err error) {
	var alone, rest []plan.Expr
	for _, x := range allTerms(filter) {
		if !plan.NamesRow(x) {
			alone = append(alone, x)
			continue
		}
		used, err := c.narrowBy(n, x)
		if err != nil {
			return nil, err
		}
		if !used {
			rest = append(rest, x)
		}
	}
	if len(rest) > 0 {
		n.rest, err = scalar.Compile(allOf(rest), c.env)
	}
	if len(alone) == 0 {
		return nil, err
	}
	return allOf(alone), err
}

// narrowBy makes a key or a bound of a comparison of a value of the event with one of the row; false if a term is none.
func (c *compiler) narrowBy(n *related, term plan.Expr) (bool, error) {
	cmp, ok := term.(*plan.Cmp)
	if !ok || cmp.Version || cmp.Op == plan.Ne {
		return false, nil
	}
	own, other, op := cmp.X, cmp.Y, cmp.Op
	if plan.NamesRow(own) {
		own, other, op = other, own, op.Flipped()
	}
	row, ok := ofRowAlone(other)
	switch {
	case !ok || plan.NamesRow(own):
		return false, nil
	case op == plan.Eq:
		return c.addKey(n, own, row)
	case !plan.IsPseudo(own, schema.PropTime) || row.Type().Kind != schema.KindTimestamp:
		return false, nil
	}
	return true, c.addBound(n, row, timeBound{last: op == plan.Lt || op == plan.Le, open: op == plan.Lt || op == plan.Gt})
}

// ofRowAlone returns a part of a filter as an expression of the row; false if it looks at the other event too.
func ofRowAlone(x plan.Expr) (_ plan.Expr, ok bool) {
	ok = true
	return plan.Replace(x, func(x plan.Expr) plan.Expr {
		switch x := x.(type) {
		case *plan.Prop:
			ok = false
		case *plan.StepProp:
			return x.Prop
		}
		return nil
	}), ok
}

// addKey returns false if the two sides of an equality cannot have words.
func (c *compiler) addKey(n *related, own, row plan.Expr) (bool, error) {
	if _, stored := row.(*plan.Prop); stored {
		own = scaled(own, row.Type())
	}
	if _, stored := own.(*plan.Prop); stored {
		row = scaled(row, own.Type())
	}
	if t := own.Type(); t != row.Type() || t.Quotient || t.Kind == schema.KindSet || t.Scale > schema.MaxScale {
		return false, nil
	}
	asked, ownStored := c.column(own)
	asking, rowStored := c.column(row)
	if ownStored && rowStored && asked.Props != nil && asking.Props != nil {
		n.ranges = append(n.ranges, keyRange{asking: asking.Props, asked: asked.Props})
	}
	key, err := c.eventWords(own, c.env)
	if err != nil {
		return false, err
	}
	rowKey, err := c.eventWords(row, c.env)
	n.keys, n.rowKeys = append(n.keys, key), append(n.rowKeys, rowKey)
	return true, err
}

// scaled gives an exact number the decimals of a property that it is compared with. It is null where that could not hold it,
// and is then equal to none of its values.
func scaled(x plan.Expr, with plan.Type) plan.Expr {
	t := x.Type()
	if t.Kind == schema.KindFloat || !t.Numeric() || t.Quotient || with.Kind != schema.KindDecimal || with.Quotient || with.Scale < t.Scale || t == with {
		return x
	}
	return &plan.Cast{X: x, T: with}
}

func (c *compiler) addBound(n *related, at plan.Expr, b timeBound) (err error) {
	base, plus := c.splitOffset(at)
	b.ofRowTime = plan.IsPseudo(base, schema.PropTime)
	b.plus = plus
	b.at, err = c.eventWords(at, c.env)
	n.bounds = append(n.bounds, b)
	return err
}

var instants = eventindex.NewCoder(schema.Type{Kind: schema.KindTimestamp})

// anyTimeOf returns the probe for all events of a contact that have a key.
func anyTimeOf(contact uint16, key int64) eventindex.Probe {
	return eventindex.Probe{Contact: contact, Key: key, From: math.MinInt64, To: math.MaxInt64}
}

// narrow applies the bound, which lies at an instant, to a probe.
func (b *timeBound) narrow(p *eventindex.Probe, at int64) {
	if b.last {
		p.To = min(p.To, max(at, math.MinInt64+1)-int64(kernel.Bit(b.open)))
	} else {
		p.From = max(p.From, min(at, math.MaxInt64-1)+int64(kernel.Bit(b.open)))
	}
}

// index returns an index that serves some events of a block.
func (n *related) index(w *Worker, s *Source, rows []uint64) (*chunkIndex, error) {
	x := w.indexOf(&n.indexed)
	if x.prepare(w, s, rows, false) {
		return x, nil
	}
	return x, n.build(w, x, s.chunk)
}

// wholeIndex returns an index that serves any row of a chunk.
func (n *related) wholeIndex(w *Worker, chunk int) (*chunkIndex, error) {
	x := w.indexOf(&n.indexed)
	if x.chunk == chunk && x.demand.all {
		return x, nil
	}
	x.demand.setAll(w, chunk)
	return x, n.build(w, x, chunk)
}

// build indexes the events that the rows of the index's demand can relate to.
func (n *related) build(w *Worker, x *chunkIndex, chunk int) error {
	sel, win := n.sel, n.win
	if d := &x.demand; !d.all {
		for i := range n.bounds {
			win = n.bounds[i].reach(win, d.win)
		}
		for _, keys := range n.ranges {
			sel = keys.narrow(w, sel, chunk, d.events, d.win)
		}
	}
	err := x.choose(w, sel, win, chunk, x.demand.contacts[:])
	if err == nil {
		err = x.fill(w, chunk, x.pieces)
	}
	if err == nil && len(n.keys) > 0 && w.hasRoomFor(x.KeyTableBytes()) && x.MakeKeyTable() {
		x.entries += x.KeyTableBytes()
		err = x.account(w)
	}
	if err != nil {
		x.drop(w)
		return err
	}
	x.chunk = chunk
	return nil
}

// reach narrows a window to what the bound leaves for rows whose times lie in another.
func (b *timeBound) reach(win, rows plan.Window) plan.Window {
	switch {
	case !b.ofRowTime:
	case b.last && rows.To < longestOffset:
		win.To = min(win.To, max(rows.To, -longestOffset)+b.plus)
	case !b.last && rows.From > -longestOffset:
		win.From = max(win.From, min(rows.From, longestOffset)+b.plus)
	}
	return win
}

// find returns those of some events of a block whose windows are known, and for each of them the range of the index that it asks for.
// Both last until the next call, and the first lies on the stack.
func (n *related) find(w *Worker, s *Source, rows []uint64, x *chunkIndex) ([]uint32, []eventindex.Range, error) {
	keys, err := x.readKeys(w, s, rows, n.rowKeys)
	if err != nil {
		return nil, nil, err
	}
	known := append(w.Words(s.n)[:0], rows...)
	asking := append(w.Words(s.n)[:0], keys.valid...) // the rows whose keys and bounds are not null
	x.read = x.read[:0]
	for _, b := range n.bounds {
		at, err := b.at.read(w, s, rows, instants)
		if err != nil {
			return nil, nil, err
		}
		x.read = append(x.read, at)
		kernel.And(asking, at.valid)
		if b.ofWindow {
			kernel.And(known, at.valid)
		}
	}

	events, contacts := w.list(known), s.block.Rows()
	x.probes = slices.Grow(x.probes[:0], len(events))
	x.found = slices.Grow(x.found[:0], len(events))
	probes, found := x.probes[:len(events)], x.found[:len(events)]
	for k, i := range events {
		probes[k] = anyTimeOf(contacts[i], keys.of[i])
	}
	for b := range n.bounds {
		bound, at := n.bounds[b], x.read[b].of
		for k, i := range events {
			bound.narrow(&probes[k], at[i])
		}
	}
	x.Find(found, probes)
	if kernel.Count(asking) < len(events) {
		for k, i := range events {
			if asking[i>>6]>>(i&63)&1 == 0 {
				found[k] = eventindex.Range{}
			}
		}
	}
	return events, found, w.Err()
}

// each calls f with the result of each event of a block and its range.
func (n *related) each(w *Worker, s *Source, x *chunkIndex, events []uint32, found []eventindex.Range, f func(int, eventindex.Result)) error {
	if !n.byPairs() && len(n.columns) == 0 {
		for k, i := range events {
			f(int(i), eventindex.Count(found[k].Len()))
		}
		return x.account(w)
	}
	r, contacts := &pairRow{Row: w.Row(nil), of: w.Row(nil)}, s.block.Rows()
	for k, i := range events {
		if n.byPairs() {
			r.of.MoveTo(s, int(i))
		}
		result, err := n.result(x, r, x.Run(int(contacts[i])), found[k])
		if err != nil {
			return err
		}
		f(int(i), result)
	}
	return x.account(w)
}

// byPairs says whether each event of a range must be held against the row.
func (n *related) byPairs() bool { return n.rest != nil || n.pairArg != nil }

// result returns the aggregate of a range, for the row that r is held against.
func (n *related) result(x *chunkIndex, r *pairRow, run, found eventindex.Range) (eventindex.Result, error) {
	switch {
	case n.byPairs():
		return n.pairByPair(x, r, found)
	case len(n.columns) == 0:
		return eventindex.Count(found.Len()), nil
	case found.Len() > eventindex.LongRange && n.fold.Fn == plan.AggMode:
		if err := r.w.Err(); err != nil {
			return eventindex.Result{}, err
		}
	}
	return x.Columns[0].Within(&n.fold, run, found)
}

// pairRow is the scalar.StepRow of an event that is held against the row.
type pairRow struct {
	Row
	of Row
}

// Step returns a property of the row.
func (r *pairRow) Step(p *plan.StepProp) schema.Value { return r.of.Prop(p.Prop) }

func (n *related) pairByPair(x *chunkIndex, r *pairRow, found eventindex.Range) (eventindex.Result, error) {
	fitting, err := n.fitting(x, r, found)
	switch {
	case err != nil || len(n.columns) == 0:
		return eventindex.Count(fitting), err
	case n.fold.Fn != plan.AggFirst && n.fold.Fn != plan.AggLast:
		return x.columns[0].OfWords(&n.fold, x.some)
	case len(x.some) == 0:
		return eventindex.Result{}, nil
	}
	return eventindex.Result{Known: true, Word: x.some[0]}, nil
}

// fitting returns how many events of a range fit the row, and sets x.some to their values that are not null. It stops when the answer
// is known.
func (n *related) fitting(x *chunkIndex, r *pairRow, found eventindex.Range) (count int, err error) {
	r.chunk, r.row, x.some = r.of.chunk, r.of.row, x.some[:0]
	for k, enough := uint32(0), n.enough(); k < uint32(found.Len()) && uint64(count) < enough; k++ {
		place, fits := found.Lo+k, scalar.True
		if n.fold.Fn == plan.AggLast {
			place = found.Hi - 1 - k
		}
		if x.moveTo(&r.Row, x.Refs[place]); n.rest != nil {
			fits, err = n.rest.Test(r)
		}
		if fits == scalar.True && err == nil {
			count, err = count+1, n.addValue(x, r, place)
		}
		if err == nil {
			err = r.w.Check()
		}
		if err != nil {
			return 0, err
		}
	}
	return count, nil
}

// enough returns the number of events after which more do not change the answer.
func (n *related) enough() uint64 {
	switch {
	case n.fold.Fn == plan.AggFirst || n.fold.Fn == plan.AggLast:
		return 1
	case n.did == nil || n.did.Days:
		return math.MaxUint64
	case n.did.Max == math.MaxUint64:
		return n.did.Min
	}
	return n.did.Max + 1
}

func (n *related) addValue(x *chunkIndex, r *pairRow, place uint32) error {
	if n.pairArg != nil {
		word, known, err := n.pairArg.at(r, x.columns[0])
		if known {
			x.some = append(x.some, word)
		}
		return err
	}
	if len(n.columns) > 0 {
		if word, null := x.Columns[0].At(place); !null {
			x.some = append(x.some, word)
		}
	}
	return nil
}

func (n *related) cost() int { return 3000 + n.sel.cost() + 20_000*int(kernel.Bit(n.rest != nil)) }

func (x *chunkIndex) valueCoder() *eventindex.Coder {
	if len(x.columns) == 0 {
		return nil
	}
	return x.columns[0]
}

// read makes an aggregate an input.
func (n *related) read(w *Worker, s *Source, rows []uint64) (*vector.Vector, error) {
	x, err := n.index(w, s, rows)
	if err != nil {
		return nil, err
	}
	out := eventindex.NewResults(&w.Scratch, &n.fold, s.n)
	mark := w.Mark()
	events, found, err := n.find(w, s, rows, x)
	if err != nil {
		return nil, err
	}
	if last := n.fold.Fn == plan.AggLast; (last || n.fold.Fn == plan.AggFirst) && !n.byPairs() {
		out.SetEnds(&x.Columns[0], last, events, found)
		err = x.account(w)
	} else {
		err = n.each(w, s, x, events, found, out.Set)
	}
	w.Release(mark)
	if err != nil {
		return nil, err
	}
	return out.Vector(&w.Scratch, x.valueCoder()), nil
}

// holds says whether a DID is true of a count.
func (n *related) holds(count eventindex.Result) bool {
	if !count.Known {
		return n.did.Max == 0
	}
	return n.did.Min <= uint64(count.Word) && uint64(count.Word) <= n.did.Max
}

// relatedNode is a DID that names the row.
type relatedNode struct {
	*related
	neg bool
}

func (c *compiler) relatedNode(x *plan.Related, neg bool) (node, error) {
	if _, ok := x.X.(*plan.Did); !ok {
		return nil, nil
	}
	n, err := c.related(x)
	return &relatedNode{n, neg}, err
}

func (n *relatedNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	if clear(out); !kernel.Any(alive) {
		return nil
	}
	x, err := n.index(w, s, alive)
	if err != nil {
		return err
	}
	usual := n.holds(eventindex.Result{}) // of the rows whose window is not known
	if usual != n.neg {
		copy(out, alive)
	}
	defer w.Release(w.Mark())
	events, found, err := n.find(w, s, alive, x)
	if err != nil {
		return err
	}
	if n.byPairs() || len(n.columns) > 0 {
		return n.each(w, s, x, events, found, func(i int, r eventindex.Result) { out[i>>6] ^= kernel.Bit(n.holds(r) != usual) << (i & 63) })
	}
	least, most, flip := n.did.Min, n.did.Max, kernel.Bit(usual)
	for k, i := range events { // whether a row has events cannot be predicted
		count := uint64(found[k].Len())
		out[i>>6] ^= (kernel.Bit(least <= count)&kernel.Bit(count <= most) ^ flip) << (i & 63)
	}
	return x.account(w)
}

// Related answers for one event.
func (r *Row) Related(of *plan.Related) (scalar.Value, error) {
	n := r.w.prog.relations[of]
	x, err := n.wholeIndex(r.w, r.chunk)
	if err != nil {
		return scalar.Value{}, err
	}
	found, known, err := n.findOne(x, r)
	if err != nil {
		return scalar.Value{}, err
	}
	var result eventindex.Result
	if pair := (&pairRow{Row: r.w.Row(nil), of: *r}); known {
		if n.fold.Fn == plan.AggValues {
			return n.values(x, pair, found)
		}
		result, err = n.result(x, pair, x.Run(r.row), found)
	}
	if err == nil {
		err = x.account(r.w)
	}
	if err != nil || n.did != nil {
		return scalar.Bool(scalar.Truth(n.did != nil && n.holds(result))), err
	}
	return result.Value(&n.fold, x.valueCoder())
}

// findOne is find for one event. known is false if its window is not.
func (n *related) findOne(x *chunkIndex, r *Row) (_ eventindex.Range, known bool, err error) {
	key, asks, err := x.keyAt(r, n.rowKeys)
	if err != nil {
		return eventindex.Range{}, false, err
	}
	probe := [1]eventindex.Probe{anyTimeOf(uint16(r.row), key)}
	known = true
	for _, b := range n.bounds {
		at, valid, err := b.at.at(r, instants)
		if err != nil {
			return eventindex.Range{}, false, err
		}
		b.narrow(&probe[0], at)
		asks = asks && valid
		known = known && (valid || !b.ofWindow)
	}
	var found [1]eventindex.Range
	if asks {
		x.Find(found[:], probe[:])
	}
	return found[0], known, nil
}

// values returns the SET of a range.
func (n *related) values(x *chunkIndex, r *pairRow, found eventindex.Range) (scalar.Value, error) {
	if _, err := n.fitting(x, r, found); err != nil {
		return scalar.Value{}, err
	}
	return r.aggregator.Of(&n.fold, len(x.some), func(i int) schema.Value { return x.columns[0].Value(x.some[i]) })
}
