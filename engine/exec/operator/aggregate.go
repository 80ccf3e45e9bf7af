package operator

import (
	"cmp"
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// grouper runs an Aggregate. A keyCoder numbers the groups, and an aggregate.Table has the states of their totals.
//
// The table of a partial Aggregate outlasts the ranges and the shards, and is merged with those of other workers. It therefore knows the
// groups by their values, which are read once for each group of a range. Any other table has a slot for each number of the keyCoder.
type grouper struct {
	*relational.Aggregate
	e      *execution
	input  producer // the terms, the kept columns, and then what the totals read
	query  *plan.Query
	unnest int // the term that is one; −1: none

	keys      *keyCoder
	firstRows *rowStore // of each group: the terms and the kept columns that are wanted
	stored    []int     // the places of these in the input
	totals    []total
	ordered   []*orderedTotal
	results   *groupResults
	columns   []values

	table    *aggregate.Table
	ownTable *aggregate.Table // unless it is partial; a shard keeps it for the next run
	held     *holding
	slotOf   []int32 // of a partial Aggregate: by the number of a key

	shared map[tableTexts]*sharedTexts // likewise

	// Scratch for a partial Aggregate.
	slots       []int32
	termNumbers [][]int32
	texts       aggregate.TextBatch
}

// total says how the values of a total reach its state.
type total struct {
	place    int             // in the input; −1 for count(*)
	seen     *keyCoder       // the groups and values so far, if only different ones are added; else nil
	contacts *contactSets    // in the place of seen, for one of the ContactCounts
	repeats  *vector.Repeats // of any other distinct count
}

var intType = plan.Of(schema.KindInt)

// tableQuery returns the terms and the totals of the aggregate.Table of an Aggregate. A distinct count becomes a plain one where no value
// can reach the table twice.
func tableQuery(op *relational.Aggregate) *plan.Query {
	q := &plan.Query{Grouped: true, Totals: slices.Clone(op.Totals), Limit: -1}
	for i, t := range q.Totals {
		if t.Fn != plan.TotalDistinct {
			continue
		}
		switch of := t.X.Type(); {
		case !of.Quotient && (!op.Partial || slices.Contains(op.ContactCounts, i)):
			q.Totals[i].Fn = plan.TotalCount
		case of.Quotient || of.Kind == schema.KindInt || of.Kind == schema.KindDecimal:
			// The table would take a column for a stored property, all of whose values fit 64 bits.
			q.Totals[i].X = &plan.Cast{X: t.X, T: of}
		}
	}
	for i := 0; i < len(op.Terms) && op.Partial; i++ {
		q.Group = append(q.Group, op.Terms[i].X)
	}
	return q
}

func (e *execution) newGrouper(op *relational.Aggregate, wanted []relational.ColumnID) (*grouper, layout) {
	g := &grouper{Aggregate: op, e: e, query: tableQuery(op), unnest: -1, held: e.newHolding(), results: e.newGroupResults(op.Results)}
	g.shared = map[tableTexts]*sharedTexts{}
	var exprs []plan.Expr
	out := layoutOf()
	for i, term := range op.Terms {
		exprs = append(exprs, term.X)
		if slices.Contains(wanted, term.Column) {
			out.add(term.Column)
			g.stored = append(g.stored, i)
		}
	}
	g.termNumbers = make([][]int32, len(op.Terms))
	g.keys = e.newKeyCoder(typesOf(exprs))
	for i, x := range exprs {
		if unnest, ok := x.(*plan.Unnest); ok {
			g.unnest = i
			exprs[i] = unnest.X
		}
	}
	if op.KeepsFirstRow {
		for _, id := range e.inputLayout(op.Input, wanted).ids {
			if !out.has(id) {
				out.add(id)
				g.stored = append(g.stored, len(exprs))
				exprs = append(exprs, e.plan.Columns[id].Ref)
			}
		}
	}
	g.firstRows = e.newStore(typesOf(e.refs(out.ids)))
	for i, t := range op.Totals {
		g.totals = append(g.totals, total{place: -1})
		if t.X != nil {
			g.totals[i].place = len(exprs)
			exprs = append(exprs, t.X)
		}
		// Where the table must have the values, texts are still told apart by their codes first.
		if t.Fn == plan.TotalDistinct && (g.query.Totals[i].Fn == plan.TotalCount || t.X.Type().Kind == schema.KindText) {
			g.totals[i].seen = e.newKeyCoder([]plan.Type{t.X.Type(), intType}[:1+min(len(op.Terms), 1)])
		} else if t.Fn == plan.TotalDistinct {
			g.totals[i].repeats = new(vector.Repeats)
		}
	}
	for _, i := range op.ContactCounts {
		g.totals[i].contacts = newContactSets(e)
	}
	for i := range op.Ordered {
		g.ordered = append(g.ordered, e.newOrderedTotal(&op.Ordered[i], &exprs))
		out.add(op.Ordered[i].Column)
	}
	for _, result := range op.Results {
		out.add(result.Column)
	}
	if e.shard != nil {
		e.shard.atClose = append(e.shard.atClose, g.freeTable)
	}
	g.input = e.evaluated(op.Input, exprs)
	return g, out
}

func (g *grouper) produce(next consumer) (err error) {
	e := g.e
	if g.ownTable == nil {
		g.ownTable = aggregate.New(g.query, e.Budget)
		g.ownTable.ReserveFrom(e.memory)
	}
	table := g.ownTable
	defer func() {
		if err != nil || e.shard == nil || !table.Clear() {
			g.freeTable()
		}
	}()
	g.restart()
	defer g.restart()
	if err := g.addTo(table); err != nil {
		return err
	}
	groups := g.keys.len
	if len(g.Terms) == 0 { // that group exists without rows too
		groups = 1
	}
	if err := cmp.Or(table.Extend(groups), table.Complete()); err != nil {
		return answer.Failure(err)
	}
	for _, total := range g.ordered {
		if err := total.reduce(groups); err != nil {
			return err
		}
	}
	return e.inBatches(groups, maxBatchRows, func(from, rows int) error {
		if g.firstRows.rows == 0 {
			g.columns = append(g.columns[:0], g.firstRows.take([]uint32{noRow}, len(g.stored)).columns...)
		} else {
			g.columns = append(g.columns[:0], g.firstRows.slice(from, rows, len(g.stored)).columns...)
		}
		for _, total := range g.ordered {
			g.columns = append(g.columns, e.ofBoxed(e.plan.Columns[total.Column].Ref.T, total.results[from:from+rows]))
		}
		return g.results.produce(table, from, batch{rows, g.columns}, next)
	})
}

func (g *grouper) freeTable() {
	if g.ownTable != nil {
		g.ownTable.Recycle()
		g.ownTable.Release()
		g.ownTable = nil
	}
}

// addTo reads the input into a table. restart must follow.
func (g *grouper) addTo(table *aggregate.Table) error {
	g.table = table
	if g.unnest >= 0 {
		return g.input(g.addElements)
	}
	return g.input(g.add)
}

func (g *grouper) restart() {
	g.table = nil
	g.keys.reset()
	g.firstRows.reset()
	g.slotOf = g.slotOf[:0]
	for _, t := range g.totals {
		if t.seen == nil {
			continue
		}
		t.seen.reset()
		if t.contacts != nil {
			t.contacts.bits = t.contacts.bits[:0]
		}
	}
	for _, t := range g.ordered {
		t.reset()
	}
}

// addElements adds each row once for each element of the set that a term unnests.
func (g *grouper) addElements(b batch) error {
	e := g.e
	for row := range b.rows {
		set := e.valueAt(b.columns[g.unnest], row).Set
		err := e.inBatches(len(set), maxBatchRows, func(from, rows int) error {
			elements := make([]scalar.Value, rows)
			for i := range elements {
				elements[i] = scalar.Text(set[from+i])
			}
			columns := e.takeAll(nil, b.columns, vector.Fill(e.rowList(rows)[:rows], uint32(row)))
			columns[g.unnest] = values{boxed: elements}
			return g.add(batch{rows, columns})
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (g *grouper) add(b batch) error {
	e := g.e
	defer e.release(e.mark())
	slots, newRows, err := g.keys.number(b)
	if err != nil {
		return err
	}
	if g.Partial {
		slots, err = g.slotsByValues(b, slots, newRows)
	} else {
		err = g.addGroups(b, newRows)
	}
	if err != nil {
		return answer.Failure(err)
	}
	for _, total := range g.ordered {
		if err := total.add(b, slots); err != nil {
			return err
		}
	}
	for i := range g.totals {
		if err := g.addTotal(i, b, slots); err != nil {
			return answer.Failure(err)
		}
	}
	return nil
}

func (g *grouper) addGroups(b batch, firstRows []uint32) error {
	if len(firstRows) == 0 {
		return nil
	}
	g.columns = g.columns[:0]
	for _, place := range g.stored {
		g.columns = append(g.columns, g.e.take(b.columns[place], firstRows))
	}
	return cmp.Or(g.firstRows.add(batch{len(firstRows), g.columns}), g.table.Extend(g.keys.len))
}

// ofSlots returns slots as a column.
func (e *execution) ofSlots(slots []int32) values {
	return values{vector: vector.OfCounts(&e.scratch, asRows(slots), math.MaxInt32)}
}

// countedRows lists the rows whose values a total takes.
func (g *grouper) countedRows(t total, b batch, slots []int32) ([]uint32, error) {
	if t.place < 0 {
		return allRows[:b.rows], nil
	}
	v := b.columns[t.place]
	if t.repeats != nil && v.vector != nil {
		v.vector = g.e.scratch.Restrict(v.vector, t.repeats.Drop(&g.e.scratch, b.rows, nil, func(starts []uint64) {
			kernel.MarkChanges(starts, slots[:b.rows])
			v.vector.MarkChanges(starts)
		}))
	}
	if t.seen == nil {
		return g.e.knownRows(v, b.rows), nil
	}
	if t.contacts != nil {
		if t.contacts.suits(v, g.table.Len()) {
			return t.contacts.add(v, slots), nil
		}
		if err := t.contacts.giveUp(t.seen); err != nil {
			return nil, err
		}
	}
	keys := []values{v, {}}
	if len(g.Terms) > 0 {
		keys[1] = g.e.ofSlots(slots)
	}
	_, newRows, err := t.seen.number(batch{b.rows, keys})
	if v.vector != nil && v.vector.Valid == nil {
		return newRows, err
	}
	return slices.DeleteFunc(newRows, func(row uint32) bool { return v.isNull(int(row)) }), err
}

func (g *grouper) addTotal(i int, b batch, slots []int32) error {
	e, table, total := g.e, g.table, &g.query.Totals[i]
	if t := g.totals[i]; t.contacts != nil && len(g.Terms) == 0 {
		if added, ok := t.contacts.addToOnly(b.columns[t.place]); ok {
			table.AddCount(i, 0, uint64(added))
			return nil
		}
	}
	rows, err := g.countedRows(g.totals[i], b, slots)
	if err != nil || len(rows) == 0 || table.SharesInput(i) {
		return err
	}
	if total.Fn == plan.TotalRows || total.Fn == plan.TotalCount {
		if len(g.Terms) == 0 {
			table.AddCount(i, 0, uint64(len(rows)))
		} else {
			table.AddRows(i, slots, rows)
		}
		return nil
	}
	v, t := b.columns[g.totals[i].place], total.X.Type()
	switch {
	case t.IsFraction():
		quotients := fractionsOf(e, v)
		err = table.AddQuotients(i, slots, &quotients, rows)
	case t.Quotient || !v.isWords(t):
		for k := 0; k < len(rows) && err == nil; k++ {
			err = table.Add(i, slots[rows[k]], e.valueAt(v, int(rows[k])))
		}
	case table.CountsTexts(i):
		numbers := g.totals[i].seen.numbers // that table has no more use for them
		err = g.numberTexts(v.vector, rows, numbers, tableTexts{table: table, index: i, isTotal: true})
		if err == nil {
			err = table.AddDistinct(i, slots, numbers, rows)
		}
	case t.Kind == schema.KindText:
		for k := 0; k < len(rows) && err == nil; k++ {
			err = table.AddText(i, slots[rows[k]], v.vector.Text(int(rows[k]), &e.textBuffer))
		}
	case t.Kind == schema.KindFloat:
		floats := vector.Buffer[float64](&e.scratch, b.rows)
		for _, row := range rows {
			floats[row] = v.vector.Float(int(row))
		}
		err = table.AddFloats(i, slots, floats, rows, vector.Buffer[int64](&e.scratch, b.rows))
	default:
		err = table.AddWords(i, slots, e.scratch.Ints(v.vector), rows)
	}
	return err
}
