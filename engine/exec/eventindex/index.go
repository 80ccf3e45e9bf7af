// Package eventindex owns the events of a chunk in the order of contact, key and time, and the aggregates of ranges of them.
// An equality and a window then choose one range, and so does each value of PER. It does not find events or evaluate their
// values: engine/exec/eval puts them in.
package eventindex

import (
	"runtime"
	"sync"
	"unsafe"

	"github.com/musterdb/muster/storage/kernel"
)

// Entry is one event.
type Entry struct {
	Key     int64
	Time    int64  // ms
	Ref     uint32 // the caller's number of the event. Of events of one instant, the earlier in total order has the lower one
	Contact uint16
}

// earlier returns 1 if the entry lies before a key and an instant, else 0. It takes no branch, which could not be predicted.
func (e *Entry) earlier(key, time int64) uint64 {
	return kernel.Bit(e.Key < key) | kernel.Bit(e.Key == key)&kernel.Bit(e.Time < time)
}

// Range is the entries from Lo up to Hi, which is not one of them.
type Range struct{ Lo, Hi uint32 }

// Len returns the number of entries.
func (r Range) Len() int { return int(r.Hi - r.Lo) }

// Index is filled by Reset, Add and Sort, and then read. It is of one goroutine.
type Index struct {
	Entries []Entry
	Columns []Column

	// starts[i] is where the entries of contact i begin, and the last element where all end. Until Sort, starts[i+1] is where
	// the next one of contact i goes.
	starts []uint32
	added  int
	counts *[kernel.Rows]uint32

	// Scratch of Sort, for one contact.
	order, spareOrder, places []uint32
	spareEntries              []Entry
	packed                    []uint64
	words                     []int64
	nulls                     []bool
}

var indexes = sync.Pool{New: func() any { return new(Index) }}

// keptEntries is the size up to which Close keeps the memory of an index for another statement.
const keptEntries = 1 << 21

// New returns an index that must be Reset.
func New() *Index { return indexes.Get().(*Index) }

// Counts returns memory in which the caller can count the events of each contact for Reset, with whatever is in it.
func (x *Index) Counts() *[kernel.Rows]uint32 {
	if x.counts == nil {
		x.counts = new([kernel.Rows]uint32)
	}
	return x.counts
}

// Close gives the memory back. The index must not be used then.
func (x *Index) Close() {
	for i := range x.Columns {
		x.Columns[i].Coder, x.Columns[i].long = nil, nil // a coder may point into a view
	}
	if cap(x.Entries) <= keptEntries {
		indexes.Put(x)
	}
}

// Bytes returns the memory of an index of so many events, columns and contacts.
func Bytes(events, columns, contacts int) int64 {
	return int64(events)*(int64(unsafe.Sizeof(Entry{}))+9*int64(columns)) + 4*int64(contacts)
}

// Reset empties the index, and makes room for at most counts[i] events of contact i. It has a column for each coder.
func (x *Index) Reset(counts []uint32, coders []*Coder) {
	total := uint32(0)
	x.starts = sized(x.starts, len(counts)+1)
	x.starts[0] = 0
	next := x.starts[1:][:len(counts)]
	for i, n := range counts {
		next[i] = total
		total += n
	}
	x.Entries = sized(x.Entries, int(total))
	x.Columns = sized(x.Columns, len(coders))
	x.added = 0
	for i := range x.Columns {
		c := &x.Columns[i]
		*c = Column{Coder: coders[i], words: sized(c.words, int(total)), nulls: sized(c.nulls, int(total))}
	}
}

func sized[T any](x []T, n int) []T {
	if cap(x) < n {
		return make([]T, n, n+n/16) // the next chunk will differ a little
	}
	return x[:n]
}

// Batch is events that are added together. The last three slices are indexed by the elements of Events.
type Batch struct {
	Events       []uint32 // ascending
	FirstRef     uint32   // the Ref of an event is this plus its element of Events
	FirstContact uint16   // the one of Contacts that is contact 0 of the index

	Contacts    []uint16
	Keys, Times []int64
}

// Add adds events, and sets places[i] to where the one of b.Events[i] has its values in the columns.
//
// Contacts, places and entries have a loop each. Where speculative store bypass is off, as in many virtual machines, a load waits
// for the addresses of all stores before it. So each address comes from one load that does not miss the cache.
func (x *Index) Add(b *Batch, places []uint32) {
	next, entries := x.starts[1:], x.Entries
	events, contacts, keys, times := b.Events, b.Contacts, b.Keys, b.Times
	firstRef, firstContact := b.FirstRef, b.FirstContact
	places = places[:len(events)]
	for i, event := range events {
		places[i] = uint32(contacts[event] - firstContact)
	}
	for i, contact := range places {
		places[i] = next[contact]
		next[contact]++
	}
	for i, event := range events {
		entries[places[i]] = Entry{keys[event], times[event], firstRef + event, contacts[event] - firstContact}
	}
	x.added += len(b.Events)
}

// Run returns all events of a contact.
func (x *Index) Run(contact int) Range { return Range{x.starts[contact], x.starts[contact+1]} }

// Runs sets runs[i] to the Run of contacts[events[i]], and brings these entries into the cache. Contacts that ask in the order of
// time lie anywhere in the index, and this way their waits for memory overlap.
func (x *Index) Runs(runs []Range, contacts []uint16, events []uint32) {
	for i, event := range events {
		runs[i] = x.Run(int(contacts[event]))
	}
	if len(x.Entries) == 0 {
		return
	}
	last := uint32(len(x.Entries) - 1)
	var read int64
	for _, run := range runs[:len(events)] {
		middle := min(run.Lo+(run.Hi-run.Lo)/2, last)
		read += x.Entries[middle].Time
	}
	runtime.KeepAlive(read)
}

// Find returns the events of a run that have a key, from one instant to another, both included. to is below math.MaxInt64.
func (x *Index) Find(run Range, key, from, to int64) Range {
	lo := run.Lo + firstFrom(x.Entries[run.Lo:run.Hi], key, from)
	// Most ranges are short, so the end is looked for in steps that double.
	rest, step := x.Entries[lo:run.Hi], 1
	for step <= len(rest) && rest[step-1].earlier(key, to+1) != 0 {
		step *= 2
	}
	known := step / 2 // so many entries lie in the range at least
	return Range{lo, lo + uint32(known) + firstFrom(rest[known:min(step-1, len(rest))], key, to+1)}
}

// firstFrom returns the number of entries that lie before a key and an instant. It searches by halves, without branches on them.
func firstFrom(entries []Entry, key, time int64) uint32 {
	if len(entries) == 0 {
		return 0
	}
	var first uint64
	for n := uint64(len(entries)); n > 1; n -= n / 2 {
		first += n / 2 & -entries[first+n/2-1].earlier(key, time)
	}
	return uint32(first + entries[first].earlier(key, time))
}

// Bundles divides entries from the first of a contact on into the ranges of one contact and one key. It takes about so many
// entries, and whole contacts. Range i of the result is from element i up to element i+1.
func (x *Index) Bundles(dst []uint32, from uint32, about int) []uint32 {
	last := x.Entries[min(int(from)+about, len(x.Entries))-1]
	to := x.Run(int(last.Contact)).Hi
	entries := x.Entries[from:to]
	dst = sized(dst, len(entries)+1)
	n := uint64(1)
	for i := 1; i < len(entries); i++ {
		dst[n] = from + uint32(i)
		n += kernel.Bit(entries[i].Contact != entries[i-1].Contact) | kernel.Bit(entries[i].Key != entries[i-1].Key)
	}
	dst[0], dst[n] = from, to
	return dst[:n+1]
}
