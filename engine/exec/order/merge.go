package order

import (
	"bytes"
	"context"
	"math"
	"slices"
	"sort"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/gather"
)

// Merge writes the first limit rows of sorted runs to out, or all rows if limit is negative. A run is a list of records with one
// schema. Ties go to the earlier run.
//
// Each round takes a prefix of every run, such that no remaining row sorts before a taken one, and sorts the prefixes together.
// A round is small enough to stay in the CPU cache until its rows are copied.
func Merge(runs [][]arrow.Record, terms []Term, limit int64, out *Output) error {
	m := merger{terms: terms}
	left := int64(0)
	for _, records := range runs {
		for _, rec := range records {
			left += rec.NumRows()
		}
		if r := (&run{rest: records}); r.nextRecord(terms) {
			m.runs = append(m.runs, r)
		}
	}
	if limit >= 0 {
		left = min(left, limit)
	}
	out.Batch.Expect(int(left))
	for left > 0 {
		places, err := m.round(int(min(left, math.MaxInt32)))
		if err != nil {
			return err
		}
		if err := out.add(out.sources(m.records), places); err != nil {
			return err
		}
		left -= int64(len(places))
	}
	return out.flush()
}

// roundRows is how many rows the runs offer to a round together.
const roundRows = 4096

// merger holds the unfinished runs, and the buffers that rounds reuse.
type merger struct {
	terms []Term
	runs  []*run

	records       [][]gather.Array // that give rows to the round
	taken, sorted []gather.Place
	rows          []int32
	key, last     Key
}

// run is a cursor over a sorted run.
type run struct {
	arrays  []gather.Array // of the current record
	keys    keyEncoder
	at, end int // its rows that are left
	rest    []arrow.Record
}

// nextRecord moves to the next record that has rows; false if there is none.
func (r *run) nextRecord(terms []Term) bool {
	for len(r.rest) > 0 {
		rec := r.rest[0]
		r.rest = r.rest[1:]
		if rec.NumRows() > 0 {
			r.arrays = gather.Arrays(rec)
			r.keys = newKeyEncoder(r.arrays, terms)
			r.at, r.end = 0, int(rec.NumRows())
			return true
		}
	}
	return false
}

// round returns the next rows in order, at least one and at most so many, as places in m.records.
func (m *merger) round(most int) ([]gather.Place, error) {
	m.take(max(1, min(roundRows/len(m.runs), most)))
	if len(m.records) == 1 {
		return m.taken, nil
	}
	m.rows = slices.Grow(m.rows[:0], len(m.taken))[:len(m.taken)]
	in := recordRows{terms: m.terms, records: m.records, places: m.taken}
	rows, err := in.sort(context.Background(), m.rows, most)
	m.sorted = slices.Grow(m.sorted[:0], len(rows))[:len(rows)]
	for i, row := range rows {
		m.sorted[i] = m.taken[row]
	}
	return m.sorted, err
}

// take collects the rows of a round, at most offered from each run.
func (m *merger) take(offered int) {
	m.records, m.taken = m.records[:0], m.taken[:0]
	closing := m.findLast(offered)
	for i, r := range m.runs {
		n := min(offered, r.end-r.at)
		if closing >= 0 && i != closing {
			n = m.countBeforeLast(r, n, i < closing)
		}
		if n == 0 {
			continue
		}
		// The runs may be more streams than the hardware prefetcher can follow.
		for k := range r.arrays {
			r.arrays[k].Fetch(r.at, r.at+n)
		}
		m.taken = appendPlaces(m.taken, len(m.records), r.at, n)
		m.records = append(m.records, r.arrays)
		r.at += n
	}
	m.runs = slices.DeleteFunc(m.runs, func(r *run) bool { return r.at == r.end && !r.nextRecord(m.terms) })
}

// appendPlaces appends n rows of a record that follow each other.
func appendPlaces(dst []gather.Place, record, first, n int) []gather.Place {
	dst = slices.Grow(dst, n)
	added := dst[len(dst) : len(dst)+n]
	for i := range added {
		added[i] = gather.Place{Record: uint32(record), Row: uint32(first + i)}
	}
	return dst[:len(dst)+n]
}

// findLast sets m.last to the key of the round's last row, and returns that row's run. It is the least of the last offered rows,
// among the runs that continue past their offer. The result is −1 if no run does.
func (m *merger) findLast(offered int) (closing int) {
	closing = -1
	for i, r := range m.runs {
		if r.at+offered >= r.end && len(r.rest) == 0 {
			continue
		}
		m.key = r.keys.append(m.key[:0], min(r.at+offered, r.end)-1)
		if closing < 0 || bytes.Compare(m.key, m.last) < 0 {
			closing, m.key, m.last = i, m.last, m.key
		}
	}
	return closing
}

// countBeforeLast returns how many of a run's next n rows sort before the round's last row. For stability, equal keys count only
// in an earlier run.
func (m *merger) countBeforeLast(r *run, n int, isEarlier bool) int {
	comesAfter := func(i int) bool {
		m.key = r.keys.append(m.key[:0], r.at+i)
		order := bytes.Compare(m.key, m.last)
		return order > 0 || order == 0 && !isEarlier
	}
	if comesAfter(0) { // as in most rounds, where the runs hardly overlap
		return 0
	}
	return sort.Search(n, comesAfter)
}
