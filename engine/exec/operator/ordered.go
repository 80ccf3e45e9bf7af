package operator

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// orderedTotal computes an ordered aggregate for all groups. It sorts their values together, by the slot of the group first, and then
// goes through them once. Percentiles come here only while some node does not know plan.TotalQuantile.
type orderedTotal struct {
	*relational.OrderedResult
	e     *execution
	first int // the place of the value in the input, which the other columns follow
	rows  *rowStore
	order *ordering
	seen  *keyCoder // with Distinct: slots and values

	held    *holding
	counts  []int64        // by slot: how many values it has
	results []scalar.Value // by slot, after reduce
}

// The first columns of orderedTotal.rows. A percentile has no argumentColumn. The keys of the order follow.
const (
	slotColumn = iota
	valueColumn
	argumentColumn
)

// newOrderedTotal adds what the aggregate reads to the columns of an input.
func (e *execution) newOrderedTotal(op *relational.OrderedResult, input *[]plan.Expr) *orderedTotal {
	t := &orderedTotal{OrderedResult: op, e: e, first: len(*input), held: e.newHolding()}
	columns := []plan.Expr{plan.IntConst(schema.KindInt, 0), op.X}
	if op.Fn == plan.PercentileCont || op.Fn == plan.PercentileDisc {
		t.order = e.newOrdering(nil, &columns)
		t.order.keys = []sortKey{{column: valueColumn, digits: allDigits}}
	} else {
		columns = append(columns, op.Argument)
		t.order = e.newOrdering(op.Order, &columns)
	}
	t.order.keys = slices.Insert(t.order.keys, 0, sortKey{column: slotColumn})
	t.seen = e.newKeyCoder(typesOf(columns[:argumentColumn]))
	t.rows = e.newStore(typesOf(columns))
	*input = append(*input, columns[valueColumn:]...)
	return t
}

func (t *orderedTotal) reset() {
	t.rows.reset()
	t.order.release()
	t.seen.reset()
	t.held.release()
	t.counts = nil
	t.results = nil
}

// add adds the rows of a batch to the groups with some slots.
func (t *orderedTotal) add(b batch, slots []int32) (err error) {
	e := t.e
	columns := append([]values{e.ofSlots(slots)}, b.columns[t.first:][:len(t.rows.columns)-1]...)
	required := valueColumn
	if t.Fn.KeepsNulls() {
		required = argumentColumn
	}
	rows := e.knownRows(columns[required], b.rows)
	if t.Distinct && len(rows) > 0 {
		columns = e.takeAll(nil, columns, rows)
		_, rows, err = t.seen.number(batch{len(rows), columns})
	}
	if err != nil || len(rows) == 0 {
		return err
	}
	columns = e.takeAll(nil, columns, rows)
	for _, slot := range columns[slotColumn].vector.U32() {
		if err := extend(t.held, &t.counts, int(slot)+1); err != nil {
			return err
		}
		t.counts[slot]++
	}
	return t.rows.add(batch{len(rows), columns})
}

// reduce computes the results of so many groups.
func (t *orderedTotal) reduce(groups int) error {
	if t.Fn.Joins() {
		if err := t.e.countJoined(t.counts); err != nil {
			return err
		}
	}
	if err := extend(t.held, &t.results, groups); err != nil {
		return err
	}
	sorted, err := t.order.sortAll(t.rows, -1)
	for slot := 0; slot < len(t.counts) && err == nil; slot++ {
		rows := sorted[:t.counts[slot]]
		sorted = sorted[len(rows):]
		if len(rows) > 0 {
			t.results[slot], err = t.reduceGroup(rows)
			err = cmp.Or(err, t.held.add(textBytes(&t.results[slot])))
		}
		if err == nil && (slot%rowsPerCheck == 0 || len(rows) >= rowsPerCheck) {
			err = t.e.ctx.Err()
		}
	}
	return err
}

func (t *orderedTotal) value(row uint32) scalar.Value {
	return t.e.storedValue(&t.rows.columns[valueColumn], row)
}

func (t *orderedTotal) argument(row uint32) scalar.Value {
	return t.e.storedValue(&t.rows.columns[argumentColumn], row)
}

// reduceGroup returns the result of the sorted rows of one group.
func (t *orderedTotal) reduceGroup(rows []uint32) (result scalar.Value, _ error) {
	switch t.Fn {
	case plan.StringAgg, plan.ArrayAgg:
		return t.join(rows)
	case plan.Mode:
		return t.mode(rows), nil
	case plan.OrderedSum:
		return t.sum(rows)
	case plan.NthValue:
		for place, row := range rows {
			if scalar.Compare(t.argument(row), scalar.Number(exact.FromInt(int64(place+1)))) == 0 {
				result = t.value(row)
			}
		}
		return result, nil
	}
	return aggregate.QuantileOf(t.Quantile(), uint64(len(rows)), func(rank uint64) scalar.Value { return t.value(rows[rank-1]) }), nil
}

// rowsPerCheck is after how many rows or groups a loop looks whether its statement has ended. That reads a clock.
const rowsPerCheck = 256

// join is string_agg or array_agg.
func (t *orderedTotal) join(rows []uint32) (scalar.Value, error) {
	held := holding{e: t.e}
	defer held.release()
	var room [128]byte
	joined := room[:0]
	for place, row := range rows {
		before := len(joined)
		switch {
		case t.Fn == plan.StringAgg && place == 0:
			joined = append(joined, t.text(valueColumn, row)...)
		case t.Fn == plan.StringAgg:
			joined = append(joined, t.text(argumentColumn, row)...)
			joined = append(joined, t.text(valueColumn, row)...)
		case t.value(row).Null():
			joined = append(joined, ",NULL"...)
		default:
			joined = scalar.AppendSQLElement(append(joined, ','), t.text(valueColumn, row))
		}
		// The text is there twice for a moment, and the buffer has room to spare.
		err := held.add(3 * int64(len(joined)-before))
		if err == nil && (place+1)%rowsPerCheck == 0 {
			err = t.e.ctx.Err()
		}
		if err != nil {
			return scalar.Value{}, err
		}
	}
	if t.Fn == plan.ArrayAgg {
		joined[0] = '{'
		joined = append(joined, '}')
	}
	return scalar.Text(string(joined)), nil
}

// text returns a row's text, which is empty for null. It is valid until the next call.
func (t *orderedTotal) text(column int, row uint32) []byte {
	c := &t.rows.columns[column]
	if c.isBoxed || c.typ.Kind != schema.KindText || c.isNull(row) {
		return []byte(t.e.storedValue(c, row).S)
	}
	return c.texts.dictionary().Text(int(c.words[row]), &t.e.textBuffer)
}

func (t *orderedTotal) sum(rows []uint32) (total scalar.Value, err error) {
	if c := &t.rows.columns[valueColumn]; c.typ.IsFraction() {
		var sum exact.QuotientSum
		for _, row := range rows {
			sum.Add(c.quotient(row))
		}
		total.Num, err = sum.Value(false)
		return scalar.Number(total.Num), err
	}
	total = t.value(rows[0])
	for _, row := range rows[1:] {
		total.Num, err = exact.Add(total.Num, t.value(row).Num)
		if err != nil {
			return total, err
		}
	}
	return scalar.Number(total.Num), nil
}

func (t *orderedTotal) mode(rows []uint32) scalar.Value {
	c := &t.rows.columns[valueColumn]
	equal := func(a, b uint32) bool {
		// The words of boxed values do not tell, nor do those of the two zeros of FLOAT.
		if c.isBoxed || c.typ.Kind == schema.KindFloat {
			return scalar.Compare(t.value(a), t.value(b)) == 0
		}
		return c.words[a] == c.words[b]
	}
	best := rows[0]
	run, longestRun := 0, 0
	for place, row := range rows {
		if place > 0 && !equal(rows[place-1], row) {
			run = 0
		}
		run++
		if run > longestRun {
			longestRun = run
			best = row
		}
	}
	return t.value(best)
}
