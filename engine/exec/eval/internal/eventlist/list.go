package eventlist

import (
	"slices"

	"github.com/musterdb/muster/engine/exec/eventindex"
	"github.com/musterdb/muster/engine/exec/internal/pairtable"
	"github.com/musterdb/muster/storage/kernel"
)

// List holds events of one chunk, with a slice for each field. A field that is not needed is empty.
type List struct {
	Rows  []uint16
	Times []int64  // ms
	Pairs []uint32 // equal where the contact and the key are
	Refs  []int64  // not negative, and within a contact equal only for the same event

	// Of a sequence that has got as far as the event:
	Deadlines []int64 // the last instant for its next step
	SpanEnds  []int64 // the last instant for all further steps

	order, spare []uint32
}

// Len returns the number of events.
func (l *List) Len() int { return len(l.Rows) }

// Reset empties the list and keeps its memory.
func (l *List) Reset() { l.Keep(nil) }

// Keep drops the events whose bits are not set.
func (l *List) Keep(events []uint64) {
	l.order = kernel.AppendRowsFrom(l.order[:0], events, 0)
	l.Rows = pairtable.Keep(l.Rows, l.order)
	l.Times = pairtable.Keep(l.Times, l.order)
	l.Pairs = pairtable.Keep(l.Pairs, l.order)
	l.Refs = pairtable.Keep(l.Refs, l.order)
	l.Deadlines = pairtable.Keep(l.Deadlines, l.order)
	l.SpanEnds = pairtable.Keep(l.SpanEnds, l.order)
}

// SortByTime orders a list that has a few ascending runs, and no deadlines yet.
func (l *List) SortByTime() {
	l.order, l.spare = eventindex.OrderByTime(l.Times, l.order, l.spare)
	permute(&l.Rows, l.order)
	permute(&l.Times, l.order)
	permute(&l.Pairs, l.order)
	permute(&l.Refs, l.order)
}

// permute uses the field's spare capacity for a copy.
func permute[T kernel.Plain](field *[]T, order []uint32) {
	if n := len(*field); n > 0 {
		twice := append(*field, *field...)
		kernel.Take(twice, twice[n:], order)
		*field = twice[:n]
	}
}

// Reverse turns a list round that has no deadlines yet.
func (l *List) Reverse() {
	slices.Reverse(l.Rows)
	slices.Reverse(l.Times)
	slices.Reverse(l.Pairs)
	slices.Reverse(l.Refs)
}

// RowsBetween returns the rows of the events from one instant to another, both included.
func (l *List) RowsBetween(from, to int64) []uint16 {
	first, _ := slices.BinarySearch(l.Times, from)
	end, _ := slices.BinarySearch(l.Times, to+1)
	return l.Rows[first:end]
}

// Extend lengthens a field by n elements with any content, and returns them.
func Extend[T any](field *[]T, n int) []T {
	before := len(*field)
	*field = slices.Grow(*field, n)[:before+n]
	return (*field)[before:]
}
