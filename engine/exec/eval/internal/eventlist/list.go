package eventlist

import (
	"cmp"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/storage/kernel"
)

// List holds events of one chunk. They are added block by block, and then looked up by row. Grouping and sorting happen
// on the first lookup that needs them.
type List struct {
	Rows RowSet // the rows that have an event

	// In insertion order:
	added     []Event
	addedRows []uint16
	periods   []period

	grouped, sorted bool
	ranks           [kernel.RowWords]uint32 // how many rows with events lie before each word
	starts          []uint32                // by the rank of a row: where its events start, with a final end offset
	events          []Event

	pairs pairFilter // built by the first call of MayHave
}

// Event is an entry of a list.
type Event struct {
	Time int64
	End  int64 // in a sequence: when the steps from this event on are complete
	Key  uint64
	Ref  uint32 // the same for one event in all lists of a run
}

// period describes the events that came from one block.
type period struct {
	from, to int64 // bounds of their times
	first    int   // position of the first one
}

// Reset empties the list and keeps its memory.
func (l *List) Reset() {
	clear(l.Rows[:])
	l.grouped, l.sorted = false, false
	l.pairs.bits = l.pairs.bits[:0]
	l.added = l.added[:0]
	l.addedRows = l.addedRows[:0]
	l.periods = l.periods[:0]
}

// BeginBlock must be called before the events of each block are added. from and to bound their times.
func (l *List) BeginBlock(from, to int64) {
	l.periods = append(l.periods, period{from, to, len(l.added)})
}

// Len returns the number of events.
func (l *List) Len() int { return len(l.added) }

// At returns the row and the time of event i, in insertion order.
func (l *List) At(i int) (row uint16, time int64) { return l.addedRows[i], l.added[i].Time }

// Add appends an event of a row, with its completion time.
func (l *List) Add(row uint16, e *sequence.Event, end int64) {
	l.added = append(l.added, Event{e.Time, end, e.Key, e.Ref})
	l.addedRows = append(l.addedRows, row)
}

// Finish must be called after the last event is added and before any lookup.
func (l *List) Finish() { kernel.SetRows((*[kernel.RowWords]uint64)(&l.Rows), l.addedRows) }

// rank returns the number of earlier rows that have events.
func (l *List) rank(row uint16) uint32 {
	return l.ranks[row>>6] + uint32(bits.OnesCount64(l.Rows[row>>6]&(1<<(row&63)-1)))
}

// group is a stable counting sort by row.
func (l *List) group() {
	l.grouped = true
	rows := uint32(0)
	for i, word := range &l.Rows {
		l.ranks[i] = rows
		rows = rows + uint32(bits.OnesCount64(word))
	}
	// starts[rank+2] counts a row's events. Summed up, starts[rank+1] is where they go, and ends as the next row's start.
	starts := append(l.starts[:0], make([]uint32, rows+2)...)
	for _, row := range l.addedRows {
		starts[l.rank(row)+2]++
	}
	for i := range rows {
		starts[i+2] += starts[i+1]
	}
	events := slices.Grow(l.events[:0], len(l.added))[:len(l.added)]
	var positions [64]uint32 // found before any event is stored, so that no load waits for the address of such a store
	for from := 0; from < len(events); from += len(positions) {
		subset := l.addedRows[from:min(from+len(positions), len(events))]
		for i, row := range subset {
			next := &starts[l.rank(row)+1]
			positions[i] = *next
			*next++
		}
		for i := range subset {
			events[positions[i]] = l.added[from+i]
		}
	}
	l.starts = starts[:rows+1]
	l.events = events
}

// sort sorts each row's events by time. Blocks arrive in time order, so most rows are sorted already.
func (l *List) sort() {
	l.sorted = true
	for i, end := range l.starts[1:] {
		events := l.events[l.starts[i]:end]
		for k := 1; k < len(events); k++ {
			if events[k].Time < events[k-1].Time {
				slices.SortFunc(events, func(a, b Event) int { return cmp.Compare(a.Time, b.Time) })
				break
			}
		}
	}
}

// Of returns the events of a row.
func (l *List) Of(row uint16) []Event {
	if !l.Rows.Has(row) {
		return nil
	}
	if !l.grouped {
		l.group()
	}
	rank := l.rank(row)
	return l.events[l.starts[rank]:l.starts[rank+1]]
}

// Since returns the events of a row from an instant on, in the order of time.
func (l *List) Since(row uint16, time int64) []Event {
	events := l.Of(row)
	if len(events) == 0 {
		return nil
	}
	if !l.sorted {
		l.sort()
	}
	// A branch-free binary search: the sign of the difference reports whether an event is too early.
	first := 0
	for n := len(events); n > 1; n -= n / 2 {
		first += n / 2 & int((events[first+n/2-1].Time-time)>>63)
	}
	return events[first-int((events[first].Time-time)>>63):]
}

// pairFilter is a Bloom filter of the rows and keys of a list's events, with one bit for each.
type pairFilter struct {
	bits  []uint64
	shift uint
}

func (f *pairFilter) bitOf(row uint16, key uint64) uint64 {
	return (key + uint64(row)*0xD6E8FEB86659FD93) * 0x9E3779B97F4A7C15 >> (f.shift & 63)
}

// MayHave probes the Bloom filter for at most 64 events. Bit k of the result is set if the list may have an event with
// rows[positions[k]] and keys[k].
func (l *List) MayHave(rows []uint16, positions []uint32, keys []uint64) (may uint64) {
	f := &l.pairs
	if len(f.bits) == 0 {
		sizeBits := max(bits.Len(uint(len(l.added)))+4, 6) // at most one bit in 16 is set
		f.bits = append(f.bits, make([]uint64, 1<<sizeBits/64)...)
		f.shift = uint(64 - sizeBits)
		for i, row := range l.addedRows {
			at := f.bitOf(row, l.added[i].Key)
			f.bits[at>>6] |= 1 << (at & 63)
		}
	}
	for k, position := range positions {
		at := f.bitOf(rows[position], keys[k])
		may |= f.bits[at>>6] >> (at & 63) & 1 << (k & 63)
	}
	return may
}
