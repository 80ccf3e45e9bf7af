package aggregate

import (
	"reflect"
	"slices"

	"github.com/musterdb/muster/engine/exec/internal/hashtable"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Table maps GROUP BY keys to slots, numbered from 0, and holds the aggregate states of each slot. It is not safe for
// concurrent use.
type Table struct {
	query   *plan.Query
	terms   []termValues
	keys    hashtable.Table[int32] // with several terms: numbers the combinations of their ordinals
	seeded  bool                   // without GROUP BY: the single group exists
	unkeyed int                    // how many groups there are if the caller assigns the slots; see Extend
	contact int                    // the first term that is the contact; -1: none
	coded   []bool                 // in a chunk table, the terms for which the caller supplies codes; otherwise nil
	byKeys  bool                   // groups were added by encoded keys, so a contact may occur again

	// Pruned is how many groups there were after the last attempt to drop some. It is kept for whoever calls Keep.
	Pruned int

	deferral    deferral
	chunkGroups int // the size estimate for the next chunk table

	aggregators  []aggregator
	slots        int   // the current length of the aggregators
	capacity     int   // of the aggregators, in slots
	bytesPerSlot int64 // summed over all aggregators

	budget int64
	used   int64
	lease  reserve.Lease

	scratch *keyScratch
	memos   memos
}

// maxBudget keeps a table's ordinals and text offsets within 32 bits.
const maxBudget = 2 << 30

// New returns an empty table for a grouped query, with a memory budget in bytes.
func New(q *plan.Query, budget int64) *Table {
	t := &Table{
		query:   q,
		terms:   make([]termValues, len(q.Group)),
		contact: slices.IndexFunc(q.Group, plan.IsContact),
		budget:  min(budget, maxBudget),
	}
	for i, x := range q.Group {
		t.terms[i].typ = x.Type()
		t.terms[i].null = -1
	}
	for i := range q.Totals {
		agg := newAggregator(&q.Totals[i])
		if m, ok := agg.(*percentile); ok {
			t.shareDistributions(m, q.Totals[i].X)
		}
		if sets, ok := agg.(*textDistinct); ok {
			sets.others.compactAfter = compactionThreshold(budget / int64(len(q.Totals)))
		}
		if log := wordLogOf(agg); log != nil {
			log.compactAfter = compactionThreshold(budget / int64(len(q.Totals)))
		}
		t.aggregators = append(t.aggregators, agg)
		t.bytesPerSlot += agg.bytesPerSlot()
	}
	return t
}

// shareDistributions makes m reuse the values of an earlier percentile of the same expression, if there is one.
func (t *Table) shareDistributions(m *percentile, x plan.Expr) {
	for i, agg := range t.aggregators {
		if first, ok := agg.(*percentile); ok && reflect.DeepEqual(t.query.Totals[i].X, x) {
			m.distributions = first.distributions
			m.sharesInput = true
			return
		}
	}
}

// SharesInput reports whether aggregate i is computed from another aggregate's state, and so needs no input.
func (t *Table) SharesInput(i int) bool {
	m, ok := t.aggregators[i].(*percentile)
	return ok && m.sharesInput
}

// ReserveFrom sets the account from which the table reserves memory as it grows.
func (t *Table) ReserveFrom(a reserve.Account) { t.lease.Account = a }

// Budget returns the bytes that the table may hold.
func (t *Table) Budget() int64 { return t.budget }

// Len returns the number of groups.
func (t *Table) Len() int {
	switch {
	case len(t.terms) > 1:
		return t.keys.Len()
	case len(t.terms) > 0:
		return t.terms[0].len()
	case t.seeded:
		return 1
	}
	return t.unkeyed
}

// Extend sets the number of groups of a table without terms, for a caller that assigns slots itself. Such a table cannot be
// merged or sent.
func (t *Table) Extend(groups int) error {
	t.unkeyed = groups
	return t.growSlots()
}

// growSlots creates the states of new groups.
func (t *Table) growSlots() error {
	slots := t.Len()
	if slots == t.slots {
		return nil
	}
	if err := t.reserveSlots(slots); err != nil {
		return err
	}
	for _, agg := range t.aggregators {
		agg.grow(slots)
	}
	t.slots = slots
	return nil
}

// reserveSlots gives the aggregators the capacity for the given number of slots.
func (t *Table) reserveSlots(slots int) error {
	if slots <= t.capacity {
		return nil
	}
	capacity := hashtable.CapacityFor(slots)
	if err := t.charge(t.bytesPerSlot * int64(capacity-t.capacity)); err != nil {
		return err
	}
	t.capacity = capacity
	for _, agg := range t.aggregators {
		switch y := agg.(type) {
		case *count:
			enlarge(&y.n, slots)
		case *sum:
			enlarge(&y.states, slots)
		default:
			// The first call allocates the capacity, and the second restores the length.
			y.grow(slots)
			y.grow(t.slots)
		}
	}
	return nil
}

// shrinkHistograms flushes histograms that take over a quarter of the budget, or all of them if the budget is exceeded.
func (t *Table) shrinkHistograms() error {
	for _, agg := range t.aggregators {
		m, ok := agg.(*percentile)
		if ok && (m.histogramBytes > t.budget/4 || m.histogramBytes > 0 && t.used > t.budget) {
			if err := t.lease.Cover(t.used + m.bytesToFlush()); err != nil {
				return err
			}
			t.used += m.flushHistograms()
			t.lease.Shrink(t.used)
		}
	}
	return nil
}

// charge adds bytes to the table's memory use, and reserves them.
func (t *Table) charge(bytes int64) error {
	if bytes == 0 {
		return nil
	}
	t.used += bytes
	return t.checkBudget()
}

// memory returns the budget of the hash tables.
func (t *Table) memory() hashtable.Memory {
	return hashtable.Memory{Charge: t.charge, Spare: t.budget/4 - t.used/2}
}

func (t *Table) checkBudget() error {
	if t.used > t.budget {
		if err := t.shrinkHistograms(); err != nil {
			return err
		}
	}
	if t.used > t.budget {
		return diag.New(diag.Limit, diag.Span{}, "too many groups: %d of them need more than the statement's %d MiB of memory", t.Len(), t.budget>>20).
			WithHint("group by something with fewer values, or narrow the condition")
	}
	return t.lease.Cover(t.used)
}

// Release gives back the memory that the table has reserved. It must not be used afterwards.
func (t *Table) Release() {
	t.lease.Release()
	t.memos.release()
}

// AddCount adds n to aggregate i of a slot, which must be a count or satisfy IsDistinctContacts.
func (t *Table) AddCount(i int, slot int32, n uint64) { t.aggregators[i].(*count).n[slot] += n }

// AddSum adds n values with the given sum to aggregate i of a slot, which must be a sum or avg that is not FLOAT.
func (t *Table) AddSum(i int, slot int32, n uint64, partialSum int64) {
	t.aggregators[i].(*sum).addWord(slot, n, partialSum)
}

// AddWord adds a word to aggregate i of a slot, as AddWords does.
func (t *Table) AddWord(i int, slot int32, w int64) error {
	if m, ok := t.aggregators[i].(*percentile); ok {
		return t.chargeAggregate(i, m.addWord(slot, w, 1))
	}
	return t.AddWords(i, []int32{slot}, []int64{w}, []uint32{0})
}

// AddValues adds a value n > 0 times to aggregate i of a slot, which must be a percentile. Null is ignored.
func (t *Table) AddValues(i int, slot int32, v scalar.Value, n uint64) error {
	if v.Null() {
		return nil
	}
	return t.chargeAggregate(i, t.aggregators[i].(*percentile).addRepeated(slot, v, n))
}

// AcceptsWords reports whether an aggregate is a count, sum, avg, min, max or percentile whose input has a 64-bit form; see
// AddWords.
func AcceptsWords(t *plan.Total) bool {
	if t.X == nil || t.Fn == plan.TotalDistinct || t.X.Type().Kind == schema.KindText || t.X.Type().Kind == schema.KindFloat {
		return false
	}
	switch y := newAggregator(t).(type) {
	case *count, *sum, *wordMinMax:
		return true
	case *percentile:
		return y.isWordType
	}
	return false
}

// CountsTexts reports whether aggregate i is count(DISTINCT x) of TEXT, and so supports InternDistinct and AddDistinct.
func (t *Table) CountsTexts(i int) bool {
	_, ok := t.aggregators[i].(*textDistinct)
	return ok
}

// DistinctCounts returns aggregate i of all slots, a count of different values that all came by AddWords. It is read only.
func (t *Table) DistinctCounts(i int) []uint64 { return wordLogOf(t.aggregators[i]).counts() }

// AddText adds a text to aggregate i of a slot. The aggregate's argument must be a TEXT.
func (t *Table) AddText(i int, slot int32, text []byte) error {
	growth := int64(0)
	switch y := t.aggregators[i].(type) {
	case *count:
		y.n[slot]++
	case *textDistinct:
		growth = y.addText(slot, text)
	case *textMinMax:
		growth = y.addText(slot, text)
	case *percentile:
		growth = y.addText(slot, text)
	}
	return t.chargeAggregate(i, growth)
}

// InternDistinct interns a batch of texts for aggregate i, which must satisfy CountsTexts.
func (t *Table) InternDistinct(i int, ordinals []int32, batch *TextBatch) error {
	sets := t.aggregators[i].(*textDistinct)
	// A large index is reserved before it is allocated.
	growth := sets.texts.growth(batch.Len())
	if err := t.chargeAggregate(i, growth); err != nil {
		return err
	}
	return t.chargeAggregate(i, sets.intern(ordinals, batch)-growth)
}

// AddDistinct adds the text of each row to aggregate i of its slot, by the number that InternDistinct gave it.
func (t *Table) AddDistinct(i int, slots, ordinals []int32, rows []uint32) error {
	return t.chargeAggregate(i, t.aggregators[i].(*textDistinct).Add(slots, ordinals, rows))
}

// chargeAggregate charges the growth of aggregate i, in bytes, to the budget.
func (t *Table) chargeAggregate(i int, growth int64) error {
	if growth == 0 {
		return nil
	}
	t.used += growth
	return t.checkAggregateBudget(i)
}

// Add adds a value to aggregate i of a slot. Only count(*) counts a null.
func (t *Table) Add(i int, slot int32, v scalar.Value) error {
	agg := t.aggregators[i]
	if v.Null() && t.query.Totals[i].Fn != plan.TotalRows {
		return nil
	}
	return t.chargeAggregate(i, agg.add(slot, v))
}

// checkAggregateBudget is like checkBudget, but its error names aggregate i as the cause.
func (t *Table) checkAggregateBudget(i int) error {
	if err := t.shrinkHistograms(); err != nil {
		return err
	}
	if t.used <= t.budget {
		return t.lease.Cover(t.used)
	}
	const message = "%s over too many values: they need more than the statement's %d MiB of memory"
	switch t.query.Totals[i].Fn {
	case plan.TotalDistinct:
		return diag.New(diag.Limit, diag.Span{}, message, "count(DISTINCT …)", t.budget>>20).
			WithHint("narrow the condition, or count something with fewer values")
	case plan.TotalMedian, plan.TotalQuantile:
		return diag.New(diag.Limit, diag.Span{}, message, "median(…)", t.budget>>20).
			WithHint("narrow the condition, or round the values, as in median(round(ltv)); POPULATION(median, ltv) of all contacts needs no such memory")
	}
	return t.checkBudget()
}

// Seed creates the groups that exist even without input: the single group of a query without GROUP BY, or one for each set
// if the only term is a plan.InSets.
func (t *Table) Seed() error {
	if len(t.query.Group) == 0 {
		_, err := t.Slot(nil)
		return err
	}
	sets, ok := t.query.Group[0].(*plan.InSets)
	if !ok || len(t.query.Group) > 1 {
		return nil
	}
	for i := range sets.Conds {
		if _, err := t.Slot(AppendWord(nil, int64(i+1))); err != nil {
			return err
		}
	}
	return nil
}
