package operator

import (
	"cmp"
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
)

// ordering sorts the rows of a store, stably and with nulls last. It sorts by the first key, and then each run of ties by the next one.
// It first compares all neighbours at once, and leaves the runs alone that are in order already, as events mostly are by their time.
type ordering struct {
	e        *execution
	keys     []sortKey
	held     *holding
	peerKeys int // how many first keys make rows peers
	topRanks int // unless it is 0, only so many first rows of a group and their peers need be in order

	// These bitmaps are by position, and have a bit after the last. They mark the first row of each group that was sorted by itself, of each
	// run of peers, and of each run that ties in the keys so far.
	groupStarts, peerStarts, runStarts []uint64
	// These mark the rows of a run that may belong after, and before, the one that they follow.
	rises, falls []uint64

	entries []sortEntry
	spare   []sortEntry
	all     []uint32
	// textRanks is by code, for the key at hand. It is empty unless that has few texts, and a run has needed them.
	textRanks []uint64
}

type sortKey struct {
	column int
	desc   bool
	digits sortedDigits
}

// sortPass is a pass over the runs of ties. The rank of a quotient does not fit one word, so its key takes a second pass.
type sortPass struct {
	sortKey
	isSecond bool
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
		o.keys = append(o.keys, sortKey{column: placeOf(key.X, columns), desc: key.Desc})
	}
	return o
}

func (o *ordering) release() {
	if !o.held.isWorthKeeping() {
		o.held.release()
		*o = ordering{e: o.e, keys: o.keys, held: o.held, peerKeys: o.peerKeys, topRanks: o.topRanks}
	}
}

// sortAll returns the first limit rows of a store in order, or all if that is −1.
func (o *ordering) sortAll(store *rowStore, limit int64) ([]uint32, error) {
	if err := zeroed(o.held, &o.all, store.rows); err != nil {
		return nil, err
	}
	countFrom(o.all, 0)
	needed := store.rows
	if limit >= 0 {
		needed = int(min(limit, int64(needed)))
	}
	return o.all[:needed], o.sort(store, &clusters{rows: o.all, starts: []uint32{0, uint32(store.rows)}, isInOrder: true}, needed)
}

// produce hands out so many first columns of the rows of sortAll.
func (o *ordering) produce(store *rowStore, limit int64, columns int, next consumer) error {
	sorted, err := o.sortAll(store, limit)
	if err != nil {
		return err
	}
	return o.e.inBatches(len(sorted), maxBatchRows, func(from, rows int) error { return next(store.take(sorted[from:from+rows], columns)) })
}

// sort sorts each group of some rows of a store, as far as the first needed rows.
func (o *ordering) sort(store *rowStore, groups *clusters, needed int) error {
	rows := groups.rows
	for _, bitmap := range [...]*[]uint64{&o.groupStarts, &o.peerStarts, &o.runStarts, &o.rises, &o.falls} {
		if err := zeroed(o.held, bitmap, kernel.Words(len(rows)+1)); err != nil {
			return err
		}
	}
	for _, start := range groups.starts {
		setBit(o.groupStarts, int(start))
	}
	copy(o.peerStarts, o.groupStarts)
	copy(o.runStarts, o.groupStarts)
	for i, key := range o.keys {
		c := &store.columns[key.column]
		o.textRanks = o.textRanks[:0]
		for pass := range 1 + kernel.Bit(c.typ.IsFraction()) {
			rows = rows[:nextSet(o.runStarts, needed, len(rows))]
			o.compareNeighbours(c, key.desc, rows, groups.isInOrder)
			groups.isInOrder = groups.isInOrder && !kernel.Any(o.falls)
			if err := o.sortRuns(c, sortPass{key, pass > 0}, rows); err != nil {
				return err
			}
		}
		if i < o.peerKeys {
			copy(o.peerStarts, o.runStarts)
		}
	}
	return nil
}

// sortRuns sorts each run by a column, and splits it where that differs.
func (o *ordering) sortRuns(c *storedColumn, pass sortPass, rows []uint32) (err error) {
	checked := 0 // the position at which the context was looked at
	for at := nextSet(o.falls, 0, len(rows)); at < len(rows) && err == nil; {
		from, to := lastSet(o.runStarts, at), nextSet(o.runStarts, at, len(rows))
		if nextSet(o.rises, from, to) == to {
			o.reverseRun(rows, from, to)
		} else {
			fillBits(o.rises, from, to, 0)
			err = o.sortRun(c, pass, rows[from:to], from)
		}
		if to-checked > maxBatchRows {
			checked = to
			err = cmp.Or(err, o.e.ctx.Err())
		}
		at = nextSet(o.falls, to, len(rows))
	}
	kernel.Or(o.runStarts, o.rises)
	return err
}

// compareNeighbours sets rises and falls. A row has both where its word does not tell.
func (o *ordering) compareNeighbours(c *storedColumn, desc bool, rows []uint32, isInOrder bool) {
	clear(o.rises)
	clear(o.falls)
	tied := o.rises[:kernel.Words(len(rows))]
	kernel.NotOf(tied, o.runStarts[:len(tied)], len(rows))
	if c.isBoxed || len(c.nulls) > 0 || 32*kernel.Count(tied) < len(rows) { // a few ties are sorted sooner than all words are read
		copy(o.falls, tied)
		return
	}
	defer o.e.release(o.e.mark())
	words := vector.Buffer[int64](&o.e.scratch, min(len(rows), maxBatchRows)+1)
	for from := 0; from < len(rows); from += maxBatchRows {
		some := rows[from:min(from+maxBatchRows, len(rows))]
		words[0] = c.words[rows[max(from-1, 0)]]
		before, own := words[:len(some)], words[1:][:len(some)]
		switch {
		case !isInOrder:
			kernel.Take(own, c.words, some)
		case from == 0:
			copy(own, c.words)
		default:
			before, own = c.words[from-1:][:len(some)], c.words[from:][:len(some)]
		}
		kernel.Greater(o.rises[from>>6:][:kernel.Words(len(some))], own, before)
		kernel.Greater(o.falls[from>>6:][:kernel.Words(len(some))], before, own)
	}
	kernel.AndNot(o.rises, o.runStarts)
	kernel.AndNot(o.falls, o.runStarts)
	if !c.isOrdered() {
		kernel.Or(o.rises, o.falls)
		copy(o.falls, o.rises)
	} else if desc {
		o.rises, o.falls = o.falls, o.rises
	}
}

// reverseRun sorts a run in which no row rises.
func (o *ordering) reverseRun(rows []uint32, from, to int) {
	slices.Reverse(rows[from:to])
	fillBits(o.runStarts, from, to, math.MaxUint64)
	// Rows that tie get their order back, and stay one run.
	for second := nextClear(o.falls, from+1, to); second < to; {
		end := nextSet(o.falls, second, to)
		mirroredFrom, mirroredTo := from+to-end, from+to-(second-1)
		slices.Reverse(rows[mirroredFrom:mirroredTo])
		fillBits(o.runStarts, mirroredFrom+1, mirroredTo, 0)
		second = nextClear(o.falls, end, to)
	}
}

// sortRun sorts any run, whose first row is at a position.
func (o *ordering) sortRun(c *storedColumn, pass sortPass, rows []uint32, position int) error {
	if err := makeRoom(o.held, &o.entries, len(rows)); err != nil {
		return err
	}
	entries, err := o.ranked(c, pass, rows, o.entries)
	if err != nil {
		return err
	}
	if o.topRanks > 0 && len(entries) > 2*o.topRanks {
		entries = selectTop(entries, rows[:len(entries)], o.topRanks)
		fillBits(o.runStarts, position+len(entries), position+len(rows), math.MaxUint64)
	}
	if err := o.sortEntries(entries); err != nil {
		return err
	}
	var before uint64
	for i, entry := range entries {
		rows[i] = entry.row
		o.runStarts[(position+i)>>6] |= kernel.Bit(entry.rank != before) << ((position + i) & 63)
		before = entry.rank
	}
	setBit(o.runStarts, position+len(entries)) // where the nulls begin, or the next run
	return nil
}
