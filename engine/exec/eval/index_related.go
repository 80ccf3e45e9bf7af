package eval

import (
	"cmp"
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/eval/internal/rewrite"
	"github.com/musterdb/muster/engine/exec/eventindex"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// related evaluates a plan.Related: a correlated subquery over other events of the row's contact. It is an index join. The
// inner events are indexed once for each chunk, equalities and time bounds select a range for each outer row, and the
// residual filter is tested pair by pair.
type related struct {
	indexSpec
	did     *plan.Did // nil for an aggregate
	agg     plan.Agg  // computed over the range; a count for DID
	rowKeys []*eventExpr
	ranges  []keyRange // of those keys that are stored on both sides
	bounds  []timeBound

	residual *scalar.Expr // nil if keys and bounds cover the whole correlation
	pairArg  *eventExpr   // the aggregate's argument if it refers to the outer row; otherwise the index stores it
}

// timeBound is a lower or upper bound for the time of inner events, computed from the outer row.
type timeBound struct {
	at            *eventExpr
	isUpper       bool
	isExclusive   bool
	isWindowBound bool // a null bound makes the result unknown, rather than the range empty

	followsRowTime bool  // the bound is the row's time plus offset
	offset         int64 // in ms
}

// related compiles x once. The vector path, the row-by-row path and the negation share the result.
func (c *compiler) related(x *plan.Related) (*related, error) {
	if n := c.relations[x]; n != nil {
		return n, nil
	}
	key := plan.String(x)
	if c.relations == nil {
		c.relations = map[*plan.Related]*related{}
		c.relationsByText = map[string]*related{}
	}
	n := c.relationsByText[key]
	if n == nil {
		n = &related{}
		c.slow = true
		if err := c.initRelated(n, x.X); err != nil {
			return nil, err
		}
		n.fields = n.neededFields()
	}
	c.relations[x] = n
	c.relationsByText[key] = n
	return n, nil
}

func (n *related) neededFields() eventindex.Fields {
	orderMatters := n.needsPairs() || len(n.columns) > 0
	return eventindex.Fields{
		Keys:  len(n.keys) > 0,
		Times: len(n.bounds) > 0 || orderMatters && len(n.sel.events) > 1,
		Refs:  n.needsPairs(),
	}
}

// initRelated splits the subquery into the inner selector, the join keys, the time bounds and the residual filter.
func (c *compiler) initRelated(n *related, x plan.Expr) (err error) {
	n.did, _ = x.(*plan.Did)
	if n.did == nil {
		n.agg = *x.(*plan.Agg)
	} else {
		// A test for events is evaluated as their count.
		n.agg = plan.Agg{Sel: n.did.Sel, Window: n.did.Window, Zone: n.did.Zone}
		if n.did.Days {
			n.agg.Fn = plan.AggDays
		}
	}
	sel := *n.agg.Sel
	own := n.agg.Window.Own
	n.win = plan.Window{From: n.agg.Window.From, To: n.agg.Window.To}
	sel.Filter, err = c.splitFilter(n, sel.Filter)
	if err != nil {
		return err
	}
	if own != nil && own.From != nil {
		err = c.addBound(n, own.From, timeBound{isWindowBound: true})
	}
	if own != nil && own.To != nil && err == nil {
		err = c.addBound(n, own.To, timeBound{isUpper: true, isWindowBound: true})
	}
	if err == nil {
		n.sel, err = c.selector(&sel)
	}
	if err != nil {
		return err
	}
	return c.relatedValue(n)
}

// relatedValue compiles the argument of the aggregate. Counting days becomes counting distinct dates.
func (c *compiler) relatedValue(n *related) (err error) {
	value := n.agg.Value()
	env := c.env
	if n.agg.Fn == plan.AggDays {
		if n.agg.Zone != "" {
			env.Zone, err = calendar.Load(n.agg.Zone)
			if err != nil {
				return err
			}
		}
		n.agg.Fn = plan.AggDistinct
		value = &plan.Cast{X: n.agg.LastTime().Prop, T: plan.Of(schema.KindDate)}
	}
	if value == nil {
		return nil
	}
	if plan.NamesRow(value) {
		n.pairArg, err = c.eventExpr(value, env)
		if err != nil {
			return err
		}
		value = &plan.Const{T: value.Type()} // a placeholder: only the column's coder is used
	}
	column, err := c.eventExpr(value, env)
	column.isAddend = onlyAdds(n.agg.Fn)
	n.columns = []*eventExpr{column}
	return err
}

// splitFilter moves the correlated conjuncts of a filter into n. It returns the uncorrelated rest, or nil.
func (c *compiler) splitFilter(n *related, filter plan.Expr) (_ plan.Expr, err error) {
	var uncorrelated, residual []plan.Expr
	for _, x := range allTerms(filter) {
		if !plan.NamesRow(x) {
			uncorrelated = append(uncorrelated, x)
			continue
		}
		used, err := c.addJoinTerm(n, x)
		if err != nil {
			return nil, err
		}
		if !used {
			residual = append(residual, x)
		}
	}
	if len(residual) > 0 {
		n.residual, err = scalar.Compile(rewrite.AllOf(residual), c.env)
	}
	if len(uncorrelated) == 0 {
		return nil, err
	}
	return rewrite.AllOf(uncorrelated), err
}

// addJoinTerm turns a comparison of the inner event with the outer row into a key or time bound, and reports whether it
// could.
func (c *compiler) addJoinTerm(n *related, term plan.Expr) (bool, error) {
	cmp, ok := term.(*plan.Cmp)
	if !ok || cmp.Version || cmp.Op == plan.Ne {
		return false, nil
	}
	inner := cmp.X
	outer := cmp.Y
	op := cmp.Op
	if plan.NamesRow(inner) {
		inner, outer, op = outer, inner, op.Flipped()
	}
	row, ok := asOuterExpr(outer)
	switch {
	case !ok || plan.NamesRow(inner):
		return false, nil
	case op == plan.Eq:
		return c.addKey(n, inner, row)
	case !plan.IsPseudo(inner, schema.PropTime) || row.Type().Kind != schema.KindTimestamp:
		return false, nil
	}
	return true, c.addBound(n, row, timeBound{isUpper: op == plan.Lt || op == plan.Le, isExclusive: op == plan.Lt || op == plan.Gt})
}

// asOuterExpr rewrites x as an expression of the outer row. It returns false if x also reads the inner event.
func asOuterExpr(x plan.Expr) (_ plan.Expr, ok bool) {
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

// addKey adds an equality as a join key. It returns false if the two sides have no common 64-bit encoding.
func (c *compiler) addKey(n *related, inner, row plan.Expr) (bool, error) {
	if _, stored := row.(*plan.Prop); stored {
		inner = castToScale(inner, row.Type())
	}
	if _, stored := inner.(*plan.Prop); stored {
		row = castToScale(row, inner.Type())
	}
	t := inner.Type()
	if t != row.Type() || t.Quotient || t.Kind == schema.KindSet || t.Scale > schema.MaxScale {
		return false, nil
	}
	innerColumn, innerStored := c.column(inner)
	outerColumn, rowStored := c.column(row)
	if innerStored && rowStored && innerColumn.Props != nil && outerColumn.Props != nil {
		n.ranges = append(n.ranges, keyRange{probing: outerColumn.Props, inner: innerColumn.Props})
	}
	key, err := c.eventExpr(inner, c.env)
	if err != nil {
		return false, err
	}
	rowKey, err := c.eventExpr(row, c.env)
	n.keys = append(n.keys, key)
	n.rowKeys = append(n.rowKeys, rowKey)
	return true, err
}

// castToScale casts an exact number to the DECIMAL type of the property that it is compared with. A value that does not fit
// becomes null, and correctly matches nothing.
func castToScale(x plan.Expr, with plan.Type) plan.Expr {
	t := x.Type()
	if t.Kind == schema.KindFloat || !t.Numeric() || t.Quotient || with.Kind != schema.KindDecimal || with.Quotient || with.Scale < t.Scale || t == with {
		return x
	}
	return &plan.Cast{X: x, T: with}
}

func (c *compiler) addBound(n *related, at plan.Expr, b timeBound) (err error) {
	base, offset := c.splitOffset(at)
	b.followsRowTime = plan.IsPseudo(base, schema.PropTime)
	b.offset = offset
	b.at, err = c.eventExpr(at, c.env)
	n.bounds = append(n.bounds, b)
	return err
}

var instants = eventindex.NewCoder(schema.Type{Kind: schema.KindTimestamp})

// narrow restricts the times from from[i] to to[i] by the bound, whose value for that row is at[i].
func (b *timeBound) narrow(from, to, at []int64) {
	gap := int64(kernel.Bit(b.isExclusive))
	if b.isUpper {
		for i, time := range at[:len(to)] {
			to[i] = min(to[i], max(time, math.MinInt64+1)-gap)
		}
		return
	}
	for i, time := range at[:len(from)] {
		from[i] = max(from[i], min(time, math.MaxInt64-1)+gap)
	}
}

// index returns an index that serves some events of a block.
func (n *related) index(w *Worker, s *Source, rows []uint64) (*chunkIndex, error) {
	x := w.indexOf(&n.indexSpec)
	if x.prepare(w, s, rows, false) {
		return x, nil
	}
	return x, n.build(w, x, s.chunk)
}

// wholeIndex returns an index that serves any row of a chunk.
func (n *related) wholeIndex(w *Worker, chunk int) (*chunkIndex, error) {
	x := w.indexOf(&n.indexSpec)
	if x.chunk == chunk && x.demand.all {
		return x, nil
	}
	x.demand.setAll(w, chunk)
	return x, n.build(w, x, chunk)
}

// build indexes the events that the rows of the index's demand can relate to.
func (n *related) build(w *Worker, x *chunkIndex, chunk int) error {
	sel := n.sel
	win := n.win
	if d := &x.demand; !d.all {
		for i := range n.bounds {
			win = n.bounds[i].narrowWindow(win, d.win)
		}
		for _, keys := range n.ranges {
			sel = keys.narrow(w, sel, chunk, d.events, d.win)
		}
	}
	err := x.selectEvents(w, sel, win, chunk, x.demand.contacts[:])
	if err == nil {
		err = x.fill(w, chunk, x.partitions)
	}
	if err == nil {
		x.entryBytes += x.FindBytes()
		err = x.chargeMemory(w)
	}
	if err != nil {
		x.drop(w)
		return err
	}
	x.PrepareFind(w.view.ChunkLen(chunk))
	x.chunk = chunk
	return nil
}

// narrowWindow restricts win to the times that the bound allows for outer rows in the window rows.
func (b *timeBound) narrowWindow(win, rows plan.Window) plan.Window {
	switch {
	case !b.followsRowTime:
	case b.isUpper && rows.To < longestOffset:
		win.To = min(win.To, max(rows.To, -longestOffset)+b.offset)
	case !b.isUpper && rows.From > -longestOffset:
		win.From = max(win.From, min(rows.From, longestOffset)+b.offset)
	}
	return win
}

// probe returns the outer events whose window is not null, and the index range that each matches. The results are valid
// until the next call, and the first is on the worker's stack. x.bundles has the bundles of the ranges.
func (n *related) probe(w *Worker, s *Source, rows []uint64, x *chunkIndex) ([]uint32, []eventindex.Range, error) {
	keys, err := x.readKeys(w, s, rows, n.rowKeys)
	if err != nil {
		return nil, nil, err
	}
	known := append(w.Words(s.n)[:0], rows...)
	probing := append(w.Words(s.n)[:0], keys.valid...) // the rows whose keys and bounds are not null
	x.read = x.read[:0]
	for _, b := range n.bounds {
		at, err := b.at.read(w, s, rows, instants)
		if err != nil {
			return nil, nil, err
		}
		x.read = append(x.read, at)
		kernel.And(probing, at.valid)
		if b.isWindowBound {
			kernel.And(known, at.valid)
		}
	}

	events := w.list(known)
	x.bundles = slices.Grow(x.bundles[:0], len(events))[:len(events)]
	x.Find(x.bundles, valuesAt(w, s.block.Rows(), events), valuesAt(w, keys.values, events))
	found := n.withinBounds(w, x, events)

	// A null key or bound matches nothing, whatever its probe found.
	if kernel.Count(probing) < len(events) {
		for k, i := range events {
			if probing[i>>6]>>(i&63)&1 == 0 {
				found[k] = eventindex.Range{}
			}
		}
	}
	return events, found, w.Err()
}

// withinBounds narrows the bundles of some outer events by the values of their bounds, which are in x.read.
func (n *related) withinBounds(w *Worker, x *chunkIndex, events []uint32) []eventindex.Range {
	if len(n.bounds) == 0 {
		return x.bundles
	}
	from := vector.Fill(vector.Buffer[int64](&w.Scratch, len(events)), math.MinInt64)
	to := vector.Fill(vector.Buffer[int64](&w.Scratch, len(events)), math.MaxInt64)
	for b := range n.bounds {
		n.bounds[b].narrow(from, to, valuesAt(w, x.read[b].values, events))
	}
	x.found = slices.Grow(x.found[:0], len(events))[:len(events)]
	x.Narrow(x.found, x.bundles, from, to)
	return x.found
}

// each calls f with each outer event and the aggregate of its range.
func (n *related) each(w *Worker, s *Source, x *chunkIndex, events []uint32, found []eventindex.Range, f func(int, eventindex.Result)) error {
	if !n.needsPairs() && len(n.columns) == 0 {
		for k, i := range events {
			f(int(i), eventindex.Count(found[k].Len()))
		}
		return x.chargeMemory(w)
	}
	r := &pairRow{Row: w.Row(nil), outer: w.Row(nil)}
	for k, i := range events {
		if n.needsPairs() {
			r.outer.MoveTo(s, int(i))
		}
		result, err := n.result(x, r, x.bundles[k], found[k])
		if err != nil {
			return err
		}
		f(int(i), result)
	}
	return x.chargeMemory(w)
}

// needsPairs reports whether each inner event of a range must be evaluated together with the outer row.
func (n *related) needsPairs() bool { return n.residual != nil || n.pairArg != nil }

// result aggregates a range for the outer row of r.
func (n *related) result(x *chunkIndex, r *pairRow, run, found eventindex.Range) (eventindex.Result, error) {
	switch {
	case n.needsPairs():
		return n.pairByPair(x, r, found)
	case len(n.columns) == 0:
		return eventindex.Count(found.Len()), nil
	case found.Len() > eventindex.LongRange && n.agg.Fn == plan.AggMode:
		if err := r.w.Err(); err != nil {
			return eventindex.Result{}, err
		}
	}
	return x.Columns[0].Within(&n.agg, run, found)
}

// pairRow is the scalar.StepRow of an inner event together with its outer row.
type pairRow struct {
	Row
	outer Row
}

// Step returns a property of the outer row.
func (r *pairRow) Step(p *plan.StepProp) schema.Value { return r.outer.Prop(p.Prop) }

func (n *related) pairByPair(x *chunkIndex, r *pairRow, found eventindex.Range) (eventindex.Result, error) {
	fitting, err := n.countMatches(x, r, found)
	switch {
	case err != nil || len(n.columns) == 0:
		return eventindex.Count(fitting), err
	case n.agg.Fn != plan.AggFirst && n.agg.Fn != plan.AggLast:
		return x.columns[0].OfWords(&n.agg, x.matchValues)
	case len(x.matchValues) == 0:
		return eventindex.Result{}, nil
	}
	return eventindex.Result{Known: true, Word: x.matchValues[0]}, nil
}

// countMatches counts the events of a range that pass the residual filter, and collects their non-null values in
// x.matchValues. It stops once the result is decided.
func (n *related) countMatches(x *chunkIndex, r *pairRow, found eventindex.Range) (count int, err error) {
	r.chunk = r.outer.chunk
	r.row = r.outer.row
	x.matchValues = x.matchValues[:0]
	for k, enough := uint32(0), n.decisiveCount(); k < uint32(found.Len()) && uint64(count) < enough; k++ {
		position := found.Lo + k
		fits := scalar.True
		if n.agg.Fn == plan.AggLast {
			position = found.Hi - 1 - k
		}
		if n.needsPairs() {
			x.moveTo(&r.Row, x.Refs[position])
		}
		if n.residual != nil {
			fits, err = n.residual.Test(r)
		}
		if fits == scalar.True && err == nil {
			count = count + 1
			err = n.addValue(x, r, position)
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

// decisiveCount returns the number of events after which more do not change the answer.
func (n *related) decisiveCount() uint64 {
	switch {
	case n.agg.Fn == plan.AggFirst || n.agg.Fn == plan.AggLast:
		return 1
	case n.did == nil || n.did.Days:
		return math.MaxUint64
	case n.did.Max == math.MaxUint64:
		return n.did.Min
	}
	return n.did.Max + 1
}

func (n *related) addValue(x *chunkIndex, r *pairRow, position uint32) error {
	if n.pairArg != nil {
		word, known, err := n.pairArg.at(r, x.columns[0])
		if known {
			x.matchValues = append(x.matchValues, word)
		}
		return err
	}
	if len(n.columns) > 0 {
		if word, null := x.Columns[0].At(position); !null {
			x.matchValues = append(x.matchValues, word)
		}
	}
	return nil
}

func (n *related) cost() int { return 3000 + n.sel.cost() + 20_000*int(kernel.Bit(n.residual != nil)) }

func (x *chunkIndex) valueCoder() *eventindex.Coder {
	if len(x.columns) == 0 {
		return nil
	}
	return x.columns[0]
}

// read implements input for an aggregate.
func (n *related) read(w *Worker, s *Source, rows []uint64) (*vector.Vector, error) {
	x, err := n.index(w, s, rows)
	if err != nil {
		return nil, err
	}
	out := eventindex.NewResults(&w.Scratch, &n.agg, s.n)
	mark := w.Mark()
	events, found, err := n.probe(w, s, rows, x)
	if err != nil {
		return nil, err
	}
	last := n.agg.Fn == plan.AggLast
	if (last || n.agg.Fn == plan.AggFirst) && !n.needsPairs() {
		out.SetEnds(&x.Columns[0], last, events, found)
		err = x.chargeMemory(w)
	} else {
		err = n.each(w, s, x, events, found, out.Set)
	}
	w.Release(mark)
	if err != nil {
		return nil, err
	}
	return out.Vector(&w.Scratch, x.valueCoder()), nil
}

// holds reports whether a DID is true of a count.
func (n *related) holds(count eventindex.Result) bool {
	if !count.Known {
		return n.did.Max == 0
	}
	return n.did.Min <= uint64(count.Word) && uint64(count.Word) <= n.did.Max
}

// relatedNode is a correlated DID.
type relatedNode struct {
	*related
	negated bool
}

func (c *compiler) relatedNode(x *plan.Related, negated bool) (node, error) {
	if _, ok := x.X.(*plan.Did); !ok {
		return nil, nil
	}
	n, err := c.related(x)
	return &relatedNode{n, negated}, err
}

func (n *relatedNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	clear(out)
	if !kernel.Any(alive) {
		return nil
	}
	x, err := n.index(w, s, alive)
	if err != nil {
		return err
	}
	usual := n.holds(eventindex.Result{}) // the result for a null window; rows that differ are flipped below
	if usual != n.negated {
		copy(out, alive)
	}
	defer w.Release(w.Mark())
	if n.isSemiJoin() {
		return n.flipWithPartners(w, s, x, alive, out)
	}
	events, found, err := n.probe(w, s, alive, x)
	if err != nil {
		return err
	}
	if n.needsPairs() || len(n.columns) > 0 {
		return n.each(w, s, x, events, found, func(i int, r eventindex.Result) { out[i>>6] ^= kernel.Bit(n.holds(r) != usual) << (i & 63) })
	}
	least := n.did.Min
	limit := n.did.Max
	flip := kernel.Bit(usual)
	for k, i := range events { // branch-free, because matches are unpredictable
		count := uint64(found[k].Len())
		out[i>>6] ^= (kernel.Bit(least <= count)&kernel.Bit(count <= limit) ^ flip) << (i & 63)
	}
	return x.chargeMemory(w)
}

// isSemiJoin reports whether all that matters is whether some event has the row's keys.
func (n *relatedNode) isSemiJoin() bool {
	someOrNone := n.did.Min == 1 && n.did.Max == math.MaxUint64 || n.did.Min == 0 && n.did.Max == 0
	return someOrNone && n.fields == eventindex.Fields{Keys: true}
}

// flipWithPartners flips the bits of the rows whose keys some event has.
func (n *relatedNode) flipWithPartners(w *Worker, s *Source, x *chunkIndex, alive, out []uint64) error {
	keys, err := x.readKeys(w, s, alive, n.rowKeys)
	if err != nil {
		return err
	}
	has := w.Words(s.n)
	if 2*kernel.Count(keys.valid) > s.n {
		x.Has(has, s.block.Rows(), keys.values)
		for k, word := range has {
			out[k] ^= word & keys.valid[k]
		}
		return cmp.Or(w.Err(), x.chargeMemory(w))
	}
	events := w.list(keys.valid)
	x.Has(has, valuesAt(w, s.block.Rows(), events), valuesAt(w, keys.values, events))
	for k := range scan.RowsOf(has[:kernel.Words(len(events))]) {
		out[events[k]>>6] ^= 1 << (events[k] & 63)
	}
	return cmp.Or(w.Err(), x.chargeMemory(w))
}

// Related evaluates a correlated subquery for the current event.
func (r *Row) Related(of *plan.Related) (scalar.Value, error) {
	n := r.w.prog.relations[of]
	x, err := n.wholeIndex(r.w, r.chunk)
	if err != nil {
		return scalar.Value{}, err
	}
	bundle, found, known, err := n.probeOne(x, r)
	if err != nil {
		return scalar.Value{}, err
	}
	var result eventindex.Result
	if pair := (&pairRow{Row: r.w.Row(nil), outer: *r}); known {
		if n.agg.Fn == plan.AggValues {
			return n.values(x, pair, found)
		}
		result, err = n.result(x, pair, bundle, found)
	}
	if err == nil {
		err = x.chargeMemory(r.w)
	}
	if err != nil || n.did != nil {
		return scalar.Bool(scalar.Truth(n.did != nil && n.holds(result))), err
	}
	return result.Value(&n.agg, x.valueCoder())
}

// probeOne is probe for a single event. known is false if its window is null.
func (n *related) probeOne(x *chunkIndex, r *Row) (bundle, found eventindex.Range, known bool, err error) {
	key, canMatch, err := x.keyAt(r, n.rowKeys)
	if err != nil {
		return bundle, found, false, err
	}
	from, to := []int64{math.MinInt64}, []int64{math.MaxInt64}
	known = true
	for _, b := range n.bounds {
		at, valid, err := b.at.at(r, instants)
		if err != nil {
			return bundle, found, false, err
		}
		b.narrow(from, to, []int64{at})
		canMatch = canMatch && valid
		known = known && (valid || !b.isWindowBound)
	}
	ranges := make([]eventindex.Range, 1)
	if canMatch {
		x.Find(ranges, []uint16{uint16(r.row)}, []int64{key})
	}
	bundle = ranges[0]
	if len(n.bounds) > 0 {
		x.Narrow(ranges, ranges, from, to)
	}
	return bundle, ranges[0], known, nil
}

// values returns the SET of a range.
func (n *related) values(x *chunkIndex, r *pairRow, found eventindex.Range) (scalar.Value, error) {
	if _, err := n.countMatches(x, r, found); err != nil {
		return scalar.Value{}, err
	}
	return r.aggregator.Of(&n.agg, len(x.matchValues), func(i int) schema.Value { return x.columns[0].Value(x.matchValues[i]) })
}
