package operator

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/internal/stoppable"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// sort keeps the wanted columns, and the keys after them.
func (e *execution) sort(op *relational.Sort, wanted []relational.ColumnID) producer {
	exprs := e.refs(wanted)
	order := e.newOrdering(op.Keys, &exprs)
	return e.sorted(e.evaluated(op.Input, exprs), typesOf(exprs), len(wanted), order, op.Limit)
}

// sorted returns a producer of the first wanted columns of the first limit rows of another, or of all rows if that is −1.
func (e *execution) sorted(input producer, types []plan.Type, wanted int, order *ordering, limit int64) producer {
	rows := e.newStore(types)
	spare := e.newStore(types)
	return func(next consumer) error {
		defer func() {
			rows.reset()
			spare.reset()
			order.release()
		}()
		err := input(func(b batch) error {
			if err := rows.add(b); err != nil || limit < 0 || int64(rows.rows-e.batchRows)/2 < limit {
				return err
			}
			// Only the first rows so far can be among the first of all. Their texts are copied, so that those of the others are freed.
			spare.internTexts(rows)
			err := order.produce(rows, limit, len(types), spare.add)
			rows, spare = spare, rows
			spare.reset()
			return err
		})
		if err != nil {
			return err
		}
		return order.produce(rows, limit, wanted, next)
	}
}

// internTexts has an empty store intern the texts of the columns for which another one does.
func (s *rowStore) internTexts(like *rowStore) {
	for i := range s.columns {
		if like.columns[i].texts.interned != nil {
			s.columns[i].texts.interned = &internedTexts{}
		}
	}
}

// placeOf returns the place of an expression in a list, to which it is added unless it is a column that the list has.
func placeOf(x plan.Expr, list *[]plan.Expr) int {
	if id, isColumn := relational.ColumnOf(x); isColumn {
		for place, other := range *list {
			if otherID, ok := relational.ColumnOf(other); ok && otherID == id && other.Type() == x.Type() {
				return place
			}
		}
	}
	*list = append(*list, x)
	return len(*list) - 1
}

// ordering sorts the rows of a store, stably and with nulls last. It sorts by the first key, and then each run of ties by the next one.
// So a key is read only where those before it do not decide, and most comparisons are of integers.
type ordering struct {
	e     *execution
	keys  []sortKey
	held  *holding
	store *rowStore

	// peerKeys is how many first keys make rows peers. isPeer says, by position, whether a row ties in these with the one before it.
	peerKeys int
	isPeer   []bool

	entries []sortEntry
	ranks   []int64 // by position: equal where rows tie in the key at hand
	spare   []sortEntry
	all     []uint32
}

type sortKey struct {
	column int
	desc   bool
}

// sortEntry is a row, with a number that is ordered as its value of the key at hand.
type sortEntry struct {
	rank uint64
	row  uint32
}

// newOrdering adds some keys to the columns of a store.
func (e *execution) newOrdering(keys []plan.OverOrder, columns *[]plan.Expr) *ordering {
	o := &ordering{e: e, held: e.newHolding()}
	for _, key := range keys {
		o.keys = append(o.keys, sortKey{placeOf(key.X, columns), key.Desc})
	}
	return o
}

func (o *ordering) release() {
	if !o.held.isWorthKeeping() {
		o.held.release()
		*o = ordering{e: o.e, keys: o.keys, held: o.held, peerKeys: o.peerKeys}
	}
}

// sortAll returns the first limit rows of a store in order, or all if that is −1.
func (o *ordering) sortAll(store *rowStore, limit int64) ([]uint32, error) {
	if err := zeroed(o.held, &o.all, store.rows); err != nil {
		return nil, err
	}
	for i := range o.all {
		o.all[i] = uint32(i)
	}
	needed := store.rows
	if limit >= 0 {
		needed = int(min(limit, int64(needed)))
	}
	return o.all[:needed], o.sort(store, o.all, needed)
}

// produce hands out so many first columns of the rows of sortAll.
func (o *ordering) produce(store *rowStore, limit int64, columns int, next consumer) error {
	sorted, err := o.sortAll(store, limit)
	if err != nil {
		return err
	}
	return o.e.inBatches(len(sorted), maxBatchRows, func(from, rows int) error { return next(store.take(sorted[from:from+rows], columns)) })
}

// sort sorts some rows of a store, as far as the first needed ones.
func (o *ordering) sort(store *rowStore, rows []uint32, needed int) error {
	o.store = store
	if len(rows) > min(len(o.entries), len(o.ranks), len(o.isPeer)) {
		if err := cmp.Or(extend(o.held, &o.entries, len(rows)), extend(o.held, &o.ranks, len(rows)), extend(o.held, &o.isPeer, len(rows))); err != nil {
			return err
		}
	}
	clear(o.isPeer[:len(rows)])
	return o.sortRun(rows, 0, 0, needed)
}

// sortRun sorts rows that tie in the keys before one. The first of them is at a position among all.
func (o *ordering) sortRun(rows []uint32, key, position, needed int) error {
	if len(rows) < 2 || position >= needed {
		return nil
	}
	if key == o.peerKeys {
		for i := 1; i < len(rows); i++ {
			o.isPeer[position+i] = true
		}
	}
	if key == len(o.keys) {
		return nil
	}
	if words := o.wordsIfSorted(o.keys[key], rows, position); words != nil {
		return o.sortTies(rows, words, key, position, needed)
	}
	entries, err := o.ranked(o.keys[key], rows, o.entries[position:position:position+len(rows)])
	if err != nil {
		return err
	}
	if err := o.sortEntries(entries); err != nil {
		return err
	}
	ranks := o.ranks[position:][:len(entries)]
	for i := range entries {
		rows[i] = entries[i].row
		ranks[i] = int64(entries[i].rank)
	}
	if err := o.sortTies(rows, ranks, key, position, needed); err != nil {
		return err
	}
	return o.sortRun(rows[len(entries):], key+1, position+len(entries), needed)
}

// wordsIfSorted returns the words of rows that are in the order of a key already, as events are by their time. Otherwise it returns nil.
func (o *ordering) wordsIfSorted(key sortKey, rows []uint32, position int) []int64 {
	c := &o.store.columns[key.column]
	if key.desc || len(c.nulls) > 0 || !c.isOrdered() {
		return nil
	}
	words := o.ranks[position:][:len(rows)]
	kernel.Take(words, c.words, rows)
	if !slices.IsSorted(words) {
		return nil
	}
	return words
}

// sortTies sorts each run of rows with equal ranks by the keys after one. A run overwrites only its own ranks.
func (o *ordering) sortTies(rows []uint32, ranks []int64, key, position, needed int) error {
	for from, to := nextTies(ranks, 0); from < to; from, to = nextTies(ranks, to) {
		if err := o.sortRun(rows[from:to], key+1, position+from, needed); err != nil {
			return err
		}
	}
	return nil
}

// nextTies returns the first run of two or more equal ranks from a position on, or an empty one.
//
//go:noinline
func nextTies(ranks []int64, position int) (from, to int) {
	for from = position; from+1 < len(ranks); from++ {
		if ranks[from] == ranks[from+1] {
			to = from + 2
			for to < len(ranks) && ranks[to] == ranks[from] {
				to++
			}
			return from, to
		}
	}
	return 0, 0
}

// ranked appends an entry for each row whose key is not null, and moves the other rows to the end.
func (o *ordering) ranked(key sortKey, rows []uint32, entries []sortEntry) (_ []sortEntry, err error) {
	const sign = 1 << 63
	c := &o.store.columns[key.column]
	nulls := 0
	for _, row := range rows {
		if c.isNull(row) {
			rows[nulls] = row
			nulls++
		} else {
			entries = append(entries, sortEntry{uint64(c.words[row]) ^ sign, row})
		}
	}
	copy(rows[len(entries):], rows[:nulls])
	switch {
	case c.isOrdered():
	case c.typ.Kind == schema.KindFloat && !c.isBoxed:
		for i := range entries {
			entries[i].rank = uint64(exact.RankFloat(math.Float64frombits(entries[i].rank^sign)+0)) ^ sign
		}
	default:
		err = o.rankValues(c, entries)
	}
	for i := 0; i < len(entries) && key.desc; i++ {
		entries[i].rank = ^entries[i].rank
	}
	return entries, err
}

// rankValues ranks the entries of a column whose words have no order. Equal words have equal values, so each is read only once.
func (o *ordering) rankValues(c *storedColumn, entries []sortEntry) error {
	if err := o.sortEntries(entries); err != nil || len(entries) == 0 || entries[0].rank == entries[len(entries)-1].rank {
		return err
	}
	if c.typ.Kind != schema.KindText || c.isBoxed {
		valueOf := func(row uint32) (scalar.Value, int64) {
			v := o.e.storedValue(c, row)
			return v, textBytes(&v)
		}
		return rankRuns(o.e, entries, valueOf, scalar.Compare)
	}
	dict := c.texts.dictionary()
	textOf := func(row uint32) (string, int64) {
		bytes := dict.Text(int(c.words[row]), &o.e.textBuffer)
		if _, stays := dict.(*internedTexts); stays {
			return text.String(bytes), 0
		}
		return string(bytes), int64(len(bytes))
	}
	return rankRuns(o.e, entries, textOf, strings.Compare)
}

// rankRuns gives each run of entries with one rank the rank of its value. valueOf also returns how many bytes it has allocated.
func rankRuns[T any](e *execution, entries []sortEntry, valueOf func(row uint32) (T, int64), compare func(a, b T) int) error {
	type run struct {
		value    T
		from, to int32
	}
	held := e.newHolding()
	defer held.release()
	var runs []run
	for i := range entries {
		if i == 0 || entries[i].rank != entries[i-1].rank {
			value, bytes := valueOf(entries[i].row)
			if err := cmp.Or(held.add(bytes), makeRoom(held, &runs, 1)); err != nil {
				return err
			}
			runs = append(runs, run{value: value, from: int32(i)})
		}
		runs[len(runs)-1].to = int32(i + 1)
	}
	if !stoppable.Sort(e.ctx.Done(), runs, func(a, b run) int { return compare(a.value, b.value) }) {
		return e.ctx.Err()
	}
	rank := uint64(0)
	for i := range runs {
		if i > 0 && compare(runs[i-1].value, runs[i].value) != 0 {
			rank++
		}
		for k := runs[i].from; k < runs[i].to; k++ {
			entries[k].rank = rank
		}
	}
	return nil
}

// sortEntries sorts stably by rank. Events come nearly in the order of their times, so most inputs are almost sorted, or almost reversed.
func (o *ordering) sortEntries(entries []sortEntry) error {
	if len(entries) < 2 {
		return nil
	}
	if entries[0].rank <= entries[len(entries)-1].rank {
		if insertionSort(entries) {
			return nil
		}
		return o.radixSort(entries)
	}
	// Sorting the reversed entries leaves each run of ties reversed.
	slices.Reverse(entries)
	if !insertionSort(entries) {
		if err := o.radixSort(entries); err != nil {
			return err
		}
	}
	for from, to := 0, 1; from < len(entries); to++ {
		if to == len(entries) || entries[to].rank != entries[from].rank {
			slices.Reverse(entries[from:to])
			from = to
		}
	}
	return nil
}

// insertionSort gives up, and returns false, once it has moved more entries than a radix sort would. Ties keep their order in any case.
func insertionSort(entries []sortEntry) bool {
	moves := 1024
	for i := 1; i < len(entries); i++ {
		entry, at := entries[i], i
		for ; at > 0 && entries[at-1].rank > entry.rank; at-- {
			entries[at] = entries[at-1]
		}
		entries[at] = entry
		moves += 4 - (i - at)
		if moves < 0 {
			return false
		}
	}
	return true
}

// radixSort sorts by one byte after the other, from the lowest, and skips the bytes in which no ranks differ.
func (o *ordering) radixSort(entries []sortEntry) error {
	if err := extend(o.held, &o.spare, len(entries)); err != nil {
		return err
	}
	var differing uint64
	for i := range entries {
		differing |= entries[i].rank ^ entries[0].rank
	}
	from, to := entries, o.spare[:len(entries)]
	for shift := 0; shift < 64; shift += 8 {
		if uint8(differing>>shift) == 0 {
			continue
		}
		var positions [256]uint32
		for i := range from {
			positions[uint8(from[i].rank>>shift)]++
		}
		total := uint32(0)
		for digit, count := range positions {
			positions[digit] = total
			total += count
		}
		for _, entry := range from {
			digit := uint8(entry.rank >> shift)
			to[positions[digit]] = entry
			positions[digit]++
		}
		from, to = to, from
	}
	copy(entries, from)
	return o.e.ctx.Err()
}
