package aggregate

import (
	"reflect"
	"slices"

	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Table is the groups of some rows and the states of their totals. Slots are numbered from 0. It is used
// by one goroutine at a time.
type Table struct {
	query   *plan.Query
	terms   []termValues
	pairs   []pairTable // combine the numbers of the terms; see Slots
	seeded  bool        // of a query without terms: its one group exists
	contact int         // the first term that is the contact; −1: none
	coded   []bool      // of a chunk table: the terms whose numbers are the caller's; else nil
	byKeys  bool        // groups have come by their keys, as in records, so that a contact may come again

	// Pruned is how many groups there were after the last attempt to drop some. It is kept for whoever calls Keep.
	Pruned int

	chunkGroups int // that the next chunk table expects

	defers   bool    // see Defer
	direct   *Direct // what it holds is missing in the slots; may be nil
	rowsSeen int64   // that DirectFor was told of

	tallies  []tally
	slots    int   // that the tallies have
	capacity int   // of the tallies, in slots
	width    int64 // bytes of a slot in all tallies

	budget int64
	used   int64
	lease  reserve.Lease

	scratch *keyScratch
}

// maxBudget keeps the numbers of a table, and the places of its texts, within 32 bits.
const maxBudget = 2 << 30

// New returns an empty table for a grouped query that may hold so many bytes.
func New(q *plan.Query, budget int64) *Table {
	t := &Table{
		query:   q,
		terms:   make([]termValues, len(q.Group)),
		pairs:   make([]pairTable, max(0, len(q.Group)-1)),
		contact: slices.IndexFunc(q.Group, plan.IsContact),
		budget:  min(budget, maxBudget),
	}
	for i, x := range q.Group {
		t.terms[i].typ = x.Type()
		t.terms[i].null = -1
	}
	for i := range q.Totals {
		y := newTally(&q.Totals[i])
		if m, ok := y.(*median); ok {
			t.share(m, q.Totals[i].X)
		}
		if sets, ok := y.(*textSets); ok {
			sets.others.patience = patienceFor(budget / int64(len(q.Totals)))
		}
		t.tallies = append(t.tallies, y)
		t.width += y.width()
	}
	return t
}

// share has a median read the values that an earlier one keeps of the same expression, if there is one.
func (t *Table) share(m *median, x plan.Expr) {
	for i, y := range t.tallies {
		if first, ok := y.(*median); ok && reflect.DeepEqual(t.query.Totals[i].X, x) {
			m.multisets, m.follows = first.multisets, true
			return
		}
	}
}

// Follows says whether total i is found from what is added to another, so that nothing need be added to it.
func (t *Table) Follows(i int) bool {
	m, ok := t.tallies[i].(*median)
	return ok && m.follows
}

// ReserveFrom has the table reserve from an account as it grows.
func (t *Table) ReserveFrom(a reserve.Account) { t.lease.Account = a }

// Budget returns the bytes that the table may hold.
func (t *Table) Budget() int64 { return t.budget }

// Len returns the number of groups.
func (t *Table) Len() int {
	switch {
	case len(t.pairs) > 0:
		return t.pairs[len(t.pairs)-1].Len()
	case len(t.terms) > 0:
		return t.terms[0].len()
	case t.seeded:
		return 1
	}
	return 0
}

// growSlots gives the groups that are new their states.
func (t *Table) growSlots() error {
	slots := t.Len()
	if slots == t.slots {
		return nil
	}
	if err := t.reserveSlots(slots); err != nil {
		return err
	}
	for _, y := range t.tallies {
		y.grow(slots)
	}
	t.slots = slots
	return nil
}

// reserveSlots gives the tallies the capacity for so many slots.
func (t *Table) reserveSlots(slots int) error {
	if slots <= t.capacity {
		return nil
	}
	capacity := capacityFor(slots)
	if err := t.take(t.width * int64(capacity-t.capacity)); err != nil {
		return err
	}
	t.capacity = capacity
	for _, y := range t.tallies {
		switch y := y.(type) {
		case *count:
			enlarge(&y.n, slots)
		case *sum:
			enlarge(&y.states, slots)
		default:
			y.grow(slots)
			y.grow(t.slots)
		}
	}
	return nil
}

// settle has the medians give up piles that take much of the budget, or what is missing of it.
func (t *Table) settle() {
	for _, y := range t.tallies {
		if m, ok := y.(*median); ok && (m.pileBytes > t.budget/4 || m.pileBytes > 0 && t.used > t.budget) {
			t.used += m.settleAll()
		}
	}
}

// take counts bytes that the groups need, and reserves them.
func (t *Table) take(bytes int64) error {
	if bytes == 0 {
		return nil
	}
	t.used += bytes
	return t.check()
}

func (t *Table) check() error {
	if t.used > t.budget {
		t.settle()
	}
	if t.used > t.budget {
		return diag.New(diag.Limit, diag.Span{}, "too many groups: %d of them need more than the statement's %d MiB of memory", t.Len(), t.budget>>20).
			WithHint("group by something with fewer values, or narrow the condition")
	}
	return t.lease.Cover(t.used)
}

// Release gives back the memory that the table has reserved. It must not be used afterwards.
func (t *Table) Release() {
	t.dropDirect()
	t.lease.Release()
}

// Rows adds n rows to total i of a slot, which must be a count, or of contacts as ByContact says.
func (t *Table) Rows(i int, slot int32, n uint64) { t.tallies[i].(*count).n[slot] += n }

// AddSum adds n words that come to a sum to total i of a slot, a sum or avg that is no FLOAT.
func (t *Table) AddSum(i int, slot int32, n uint64, words int64) {
	t.tallies[i].(*sum).addWord(slot, n, words)
}

// AddWord adds a word to total i of a slot, as AddWords does.
func (t *Table) AddWord(i int, slot int32, w int64) error {
	if m, ok := t.tallies[i].(*median); ok {
		return t.added(i, m.addWord(slot, w, 1))
	}
	return t.AddWords(i, []int32{slot}, []int64{w}, []uint32{0})
}

// AddValues adds a value n times, more than none, to total i of a slot, a median; null counts for nothing.
func (t *Table) AddValues(i int, slot int32, v scalar.Value, n uint64) error {
	if v.Null() {
		return nil
	}
	return t.added(i, t.tallies[i].(*median).addTimes(slot, v, n))
}

// Words says whether a total is a count, a sum, an avg, a min, a max or a median whose values are words: INT or DECIMAL at
// the scale of the expression's type, BOOL, DATE, TIMESTAMP or DURATION.
func Words(t *plan.Total) bool {
	if t.X == nil || t.Fn == plan.TotalDistinct || t.X.Type().Kind == schema.KindText || t.X.Type().Kind == schema.KindFloat {
		return false
	}
	switch y := newTally(t).(type) {
	case *count, *sum, *wordExtreme:
		return true
	case *median:
		return y.words
	}
	return false
}

// CountsTexts says whether total i is a count of different TEXTs, which takes them by NumberDistinct and AddDistinct too.
func (t *Table) CountsTexts(i int) bool {
	_, ok := t.tallies[i].(*textSets)
	return ok
}

// DistinctCounts returns total i of all slots, a count of different TEXTs. It is read only.
func (t *Table) DistinctCounts(i int) []uint64 { return t.tallies[i].(*textSets).Counts() }

// AddText adds a text to total i of a slot, which is of TEXTs.
func (t *Table) AddText(i int, slot int32, text []byte) error {
	grew := int64(0)
	switch y := t.tallies[i].(type) {
	case *count:
		y.n[slot]++
	case *textSets:
		grew = y.addText(slot, text)
	case *extreme:
		grew = y.addText(slot, text)
	case *median:
		grew = y.addText(slot, text)
	}
	return t.added(i, grew)
}

// BestText returns what a slot has so far for total i, a min or a max of TEXTs; false if it has nothing. The text is read only.
func (t *Table) BestText(i int, slot int32) (string, bool) {
	best := &t.tallies[i].(*extreme).best[slot]
	return best.S, !best.Null()
}

// NumberDistinct sets numbers[k] to the number that total i, a count of different TEXTs, gives text k of a batch.
func (t *Table) NumberDistinct(i int, numbers []int32, batch *TextBatch) error {
	sets := t.tallies[i].(*textSets)
	// A large index is reserved before it is allocated.
	growth := sets.texts.growth(batch.Len())
	if err := t.added(i, growth); err != nil {
		return err
	}
	return t.added(i, sets.number(numbers, batch)-growth)
}

// AddDistinct adds the text of each row to total i of its slot, by the number that NumberDistinct gave it.
func (t *Table) AddDistinct(i int, slots, numbers []int32, rows []uint32) error {
	return t.added(i, t.tallies[i].(*textSets).Add(slots, numbers, rows))
}

// added counts the bytes by which total i grew.
func (t *Table) added(i int, grew int64) error {
	if grew == 0 {
		return nil
	}
	t.used += grew
	return t.checkTotal(i)
}

// Add adds a value to total i of a slot; null counts for nothing, except to count(*), which needs none.
func (t *Table) Add(i int, slot int32, v scalar.Value) error {
	y := t.tallies[i]
	if v.Null() && t.query.Totals[i].Fn != plan.TotalRows {
		return nil
	}
	return t.added(i, y.add(slot, v))
}

// checkTotal is check after total i has grown.
func (t *Table) checkTotal(i int) error {
	t.settle()
	if t.used <= t.budget {
		return t.lease.Cover(t.used)
	}
	const message = "%s over too many values: they need more than the statement's %d MiB of memory"
	switch t.query.Totals[i].Fn {
	case plan.TotalDistinct:
		return diag.New(diag.Limit, diag.Span{}, message, "count(DISTINCT …)", t.budget>>20).
			WithHint("narrow the condition, or count something with fewer values")
	case plan.TotalMedian:
		return diag.New(diag.Limit, diag.Span{}, message, "median(…)", t.budget>>20).
			WithHint("narrow the condition, or round the values, as in median(round(ltv)); POPULATION(median, ltv) of all contacts needs no such memory")
	}
	return t.check()
}

// Seed makes the groups that exist also over nothing: the one of a query without GROUP BY, and each of one that
// groups by sets alone.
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
