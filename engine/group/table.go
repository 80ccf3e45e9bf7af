package group

import (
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
	keys    keys
	tallies []tally
	budget  int64
	used    int64
	lease   reserve.Lease
	width   int64 // bytes of a slot's states at least
}

// New returns an empty table for a grouped query that may hold so many bytes.
func New(q *plan.Query, budget int64) *Table {
	t := &Table{query: q, budget: budget, width: keyBytes}
	for i := range q.Totals {
		y := newTally(&q.Totals[i])
		t.tallies = append(t.tallies, y)
		t.width += y.width()
	}
	return t
}

// ReserveFrom has the table reserve from an account as it grows.
func (t *Table) ReserveFrom(a reserve.Account) { t.lease.Account = a }

// Len returns the number of groups.
func (t *Table) Len() int { return t.keys.len() }

func (t *Table) mayAdd(groups int) bool {
	need := t.used + int64(groups)*t.width
	return need <= t.budget && t.lease.Cover(need) == nil
}

// Expect makes room for so many more groups, to save growing step by step.
func (t *Table) Expect(groups int) {
	if !t.mayAdd(groups) {
		return
	}
	t.keys.expect(t.Len() + groups)
}

// Room makes room for so many groups by Append.
func (t *Table) Room(groups int) {
	if !t.mayAdd(groups) {
		return
	}
	t.keys.end = slices.Grow(t.keys.end, groups)
	t.keys.text = slices.Grow(t.keys.text, 12*groups)
	for _, y := range t.tallies {
		y.grow(t.Len() + groups)
		y.grow(t.Len())
	}
}

// Append adds a group whose values no other group of the table has, and which will not be looked for: Slot must
// not be called any more. It costs a fraction of Slot.
func (t *Table) Append(key []byte) (int32, error) {
	return t.put(t.keys.append(key), key)
}

// Slot returns the slot of the group whose values were appended to key, in the order of Query.Group.
func (t *Table) Slot(key []byte) (int32, error) {
	slot, fresh := t.keys.find(key)
	if !fresh {
		return slot, nil
	}
	return t.put(slot, key)
}

// put makes the states of a new slot.
func (t *Table) put(slot int32, key []byte) (int32, error) {
	for _, y := range t.tallies {
		y.grow(int(slot) + 1)
	}
	t.used += t.width + 2*int64(len(key))
	return slot, t.check()
}

func (t *Table) check() error {
	if t.used > t.budget {
		return diag.New(diag.Limit, diag.Span{}, "too many groups: %d of them need more than the statement's %d MiB of memory", t.Len(), t.budget>>20).
			WithHint("group by something with fewer values, or narrow the condition")
	}
	return t.lease.Cover(t.used)
}

// Rows adds n rows to total i of a slot, which must be a count, or of contacts as ByContact says.
func (t *Table) Rows(i int, slot int32, n uint64) { t.tallies[i].(*count).n[slot] += n }

// AddSum adds n words that come to a sum to total i of a slot, a sum or avg that is no FLOAT.
func (t *Table) AddSum(i int, slot int32, n uint64, words int64) {
	s := t.tallies[i].(*sum)
	s.n[slot] += n
	s.whole[slot].AddInt64(words)
}

// AddWord adds a word to total i of a slot, where Words says that it takes them.
func (t *Table) AddWord(i int, slot int32, w int64) error {
	switch y := t.tallies[i].(type) {
	case *count:
		y.n[slot]++
	case *sum:
		y.n[slot]++
		y.whole[slot].AddInt64(w)
	case *wordExtreme:
		y.addWord(slot, w)
	case *median:
		return t.added(i, y.addWord(slot, w, 1))
	}
	return nil
}

// AddWords adds a word n times, more than none, to total i of a slot, a median that Words says takes words.
func (t *Table) AddWords(i int, slot int32, w int64, n uint64) error {
	return t.added(i, t.tallies[i].(*median).addWord(slot, w, n))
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

// Stored says how total i, a count of different values, takes them as they are stored: by AddText, or by
// AddNumber.
func (t *Table) Stored(i int) (texts, numbers bool) {
	switch t.tallies[i].(type) {
	case *textSets:
		return true, false
	case *wordSets:
		return false, true
	}
	return false, false
}

// AddText adds a text to total i of a slot: a count of different TEXTs, or the min, max or median of a TEXT.
func (t *Table) AddText(i int, slot int32, text []byte) error {
	grew := int64(0)
	switch y := t.tallies[i].(type) {
	case *textSets:
		grew = y.addText(slot, text)
	case *extreme:
		grew = y.addText(slot, text)
	case *median:
		grew = y.addText(slot, text)
	}
	return t.added(i, grew)
}

// Text returns the number that total i, a count of different TEXTs, gives a text, for AddCode. Texts that are fresh
// no other call has numbered, nor will any.
func (t *Table) Text(i int, text []byte, fresh bool) (code int32, err error) {
	d := t.tallies[i].(*textSets)
	if fresh {
		code = d.texts.append(text)
	} else if code, fresh = d.texts.find(text); !fresh {
		return code, nil
	}
	t.used += keyBytes + 2*int64(len(text))
	return code, t.checkTotal(i)
}

// Texts returns how many texts total i, a count of different TEXTs, has numbered.
func (t *Table) Texts(i int) int { return t.tallies[i].(*textSets).texts.len() }

// AddCode adds a text to total i of a slot by the number that Text gave it.
func (t *Table) AddCode(i int, slot, code int32) error {
	return t.added(i, t.tallies[i].(*textSets).addCode(slot, code))
}

// AddNumber adds a word to total i of a slot, a count of different words.
func (t *Table) AddNumber(i int, slot int32, w int64) error {
	return t.added(i, t.tallies[i].(*wordSets).addWord(slot, uint64(w)))
}

// AddFloatNumber adds a FLOAT to total i of a slot, a count of different FLOATs or the median of FLOATs.
func (t *Table) AddFloatNumber(i int, slot int32, f float64) error {
	if m, ok := t.tallies[i].(*median); ok {
		return t.added(i, m.addFloat(slot, f))
	}
	return t.added(i, t.tallies[i].(*wordSets).addFloat(slot, f))
}

// added counts the bytes by which total i grew.
func (t *Table) added(i int, grew int64) error {
	if grew == 0 {
		return nil
	}
	t.used += grew
	return t.checkTotal(i)
}

// AddFloat adds a FLOAT to total i of a slot, a sum or avg of FLOATs.
func (t *Table) AddFloat(i int, slot int32, f float64) error {
	s := t.tallies[i].(*floatSum)
	sum, grew := s.sum(slot)
	sum.Add(f)
	s.n[slot]++
	if grew == 0 {
		return nil
	}
	t.used += grew
	return t.check()
}

// Add adds a value to total i of a slot; null counts for nothing, except to count(*), which needs none.
func (t *Table) Add(i int, slot int32, v scalar.Value) error {
	y := t.tallies[i]
	if v.Null() && t.query.Totals[i].Fn != plan.TotalRows {
		return nil
	}
	return t.added(i, y.add(slot, v))
}

func (t *Table) checkTotal(i int) error {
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
