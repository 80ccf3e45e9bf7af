package eventlist

import (
	"slices"

	"github.com/musterdb/muster/storage/kernel"
)

// Window is a sliding time window over a list, with its events chained by row. It only moves forward. If a sequence has
// a short time bound, the window fits the CPU cache where the whole list does not.
type Window struct {
	list     *List  // its periods must be in ascending order
	from, to int    // the current periods
	first    uint32 // the position of their first event
	maxLen   int    // the most events that it may hold
	Rows     RowSet // of their events

	// The chains go from later positions to earlier ones. They hold a position plus one, and end with 0.
	last   [kernel.Rows]uint32 // by row: the head of its chain; valid only for the list's rows
	before []uint32            // by position

	found []Event // scratch of Within
}

// shortChain is the mean number of events of a row up to which walking them beats grouping and sorting the list.
const shortChain = 4

// Begin positions the window before the first event of l.
func (n *Window) Begin(l *List) {
	n.list = l
	n.from = 0
	n.to = 0
	n.maxLen = max(len(l.added)/2, shortChain*kernel.Count(l.Rows[:]))
	n.before = n.before[:0]
	if len(l.addedRows) > kernel.Rows/16 { // at one row for each cache line, clearing everything is as cheap
		clear(n.last[:])
		return
	}
	for _, row := range l.addedRows {
		n.last[row] = 0
	}
}

// MoveTo advances the window to cover at least [from, to]. It returns false if that holds more than limit events, or over
// half the list in long chains.
func (n *Window) MoveTo(from, to int64, limit int) bool {
	l := n.list
	for n.from < len(l.periods) && l.periods[n.from].to < from {
		n.from++
	}
	for n.to = max(n.to, n.from); n.to < len(l.periods) && l.periods[n.to].from <= to; {
		n.to++
	}
	first := l.startOf(n.from)
	end := l.startOf(n.to)
	if end-first > min(limit, n.maxLen) {
		return false
	}
	n.link(end)
	n.first = uint32(first)
	clear(n.Rows[:])
	kernel.SetRows((*[kernel.RowWords]uint64)(&n.Rows), l.addedRows[first:end])
	return true
}

// link chains the events before a position that are not chained yet.
func (n *Window) link(end int) {
	first := len(n.before)
	if first >= end {
		return
	}
	n.before = slices.Grow(n.before, end-first)[:end]
	before := n.before[first:]
	last := &n.last
	for i, row := range n.list.addedRows[first:end] {
		before[i] = last[row]
		last[row] = uint32(first + i + 1)
	}
}

// startOf returns the position of a period's first event, or the number of events behind the last period.
func (l *List) startOf(period int) int {
	if period == len(l.periods) {
		return len(l.added)
	}
	return l.periods[period].first
}

// Within returns a row's events in [from, to], unordered and valid until the next call. The row must be in the window. It
// returns false if the row has more than limit events there.
func (n *Window) Within(row uint16, from, to int64, limit int) ([]Event, bool) {
	found := n.found[:0]
	for at, walk := n.last[row], 0; at > n.first; at, walk = n.before[at-1], walk+1 {
		if walk == limit {
			return nil, false
		}
		if e := &n.list.added[at-1]; uint64(e.Time-from) <= uint64(to-from) {
			found = append(found, *e)
			n.found = found
		}
	}
	return found, true
}
