// Package eventindex owns the events of a chunk in the order of contact, key and time, and the aggregates of ranges of them.
// An equality and a window then choose one range, and so does each value of PER. It does not find events or evaluate their
// values: engine/exec/eval puts them in.
package eventindex

import (
	"cmp"
	"slices"
	"sync"
	"unsafe"

	"github.com/musterdb/muster/storage/kernel"
)

// Entry is one event.
type Entry struct {
	Key  int64
	Time int64  // ms
	Ref  uint32 // the caller's number of the event. Of events of one instant, the earlier in total order has the lower one
	from uint32 // where it was added
}

// Range is the entries from Lo up to Hi, which is not one of them.
type Range struct{ Lo, Hi uint32 }

// Len returns the number of entries.
func (r Range) Len() int { return int(r.Hi - r.Lo) }

// Index is filled by Reset, Add and Sort, and then read. It is of one goroutine.
type Index struct {
	Entries []Entry
	Columns []Column
	// Contacts has the contact of each entry. The loops that run along it have no branch for each contact, which could not be predicted.
	Contacts []uint16
	runs     []Range // by contact. Until Sort there may be unused entries between them
	added    int
	words    []int64 // scratch of Sort
	nulls    []bool
}

var indexes = sync.Pool{New: func() any { return new(Index) }}

// keptEntries is the size up to which Close keeps the memory of an index for another statement.
const keptEntries = 1 << 21

// New returns an index that must be Reset.
func New() *Index { return indexes.Get().(*Index) }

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
	return int64(events)*(int64(unsafe.Sizeof(Entry{}))+2+9*int64(columns)) + 8*int64(contacts)
}

// Reset empties the index, and makes room for at most counts[i] events of contact i. It has a column for each coder.
func (x *Index) Reset(counts []uint32, coders []*Coder) {
	total := uint32(0)
	x.runs = sized(x.runs, len(counts))
	for i, n := range counts {
		x.runs[i] = Range{total, total}
		total += n
	}
	x.Entries, x.Columns = sized(x.Entries, int(total)), sized(x.Columns, len(coders))
	x.Contacts, x.added = sized(x.Contacts, int(total)), 0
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

// Add adds an event of a contact, and returns its place in the columns.
func (x *Index) Add(contact int, key, time int64, ref uint32) uint32 {
	place := x.runs[contact].Hi
	x.runs[contact].Hi++
	x.Entries[place], x.Contacts[place] = Entry{key, time, ref, place}, uint16(contact)
	x.added++
	return place
}

// fewEntries are sorted by insertion, and counted where more are searched.
const fewEntries = 32

// Sort puts the events of each contact in order.
func (x *Index) Sort() {
	if x.added < len(x.Entries) {
		x.closeGaps()
	}
	entries, contacts := x.Entries, x.Contacts[:len(x.Entries)]
	for i := 1; i < len(entries); i++ {
		e, last := &entries[i], &entries[i-1]
		early := kernel.Bit(e.Key < last.Key) | kernel.Bit(e.Key == last.Key)&kernel.Bit(e.Time < last.Time)
		if early&kernel.Bit(contacts[i] == contacts[i-1]) != 0 {
			run := x.runs[contacts[i]]
			sortEntries(entries[run.Lo:run.Hi])
			x.follow(run)
			i = int(run.Hi)
		}
	}
}

// closeGaps moves the runs together.
func (x *Index) closeGaps() {
	to := uint32(0)
	for contact, run := range x.runs {
		x.runs[contact] = Range{to, to + uint32(run.Len())}
		for from := run.Lo; from < run.Hi; from, to = from+1, to+1 {
			x.Entries[to], x.Contacts[to] = x.Entries[from], uint16(contact)
			x.Entries[to].from = to
			for i := range x.Columns {
				word, null := x.Columns[i].At(from)
				x.Columns[i].Set(to, word, null)
			}
		}
	}
	x.Entries, x.Contacts = x.Entries[:to], x.Contacts[:to]
}

// sortEntries sorts entries that were added in the order of Ref.
func sortEntries(entries []Entry) {
	if len(entries) > fewEntries {
		slices.SortFunc(entries, compareEntries)
		return
	}
	for i := 1; i < len(entries); i++ {
		e, k := entries[i], i
		for ; k > 0 && e.before(entries[k-1].Key, entries[k-1].Time); k-- {
			entries[k] = entries[k-1]
		}
		entries[k] = e
	}
}

func compareEntries(a, b Entry) int {
	switch {
	case a.Key != b.Key:
		return cmp.Compare(a.Key, b.Key)
	case a.Time != b.Time:
		return cmp.Compare(a.Time, b.Time)
	}
	return cmp.Compare(a.Ref, b.Ref)
}

func (e *Entry) before(key, time int64) bool { return e.Key < key || e.Key == key && e.Time < time }

// follow moves the values of the columns to where their entries are now.
func (x *Index) follow(run Range) {
	for i := range x.Columns {
		c := &x.Columns[i]
		words, nulls := c.words[run.Lo:run.Hi], c.nulls[run.Lo:run.Hi]
		x.words, x.nulls = sized(x.words, len(words)), sized(x.nulls, len(words))
		for k := range words { // most runs are too short for copy to pay
			x.words[k], x.nulls[k] = words[k], nulls[k]
		}
		for k, e := range x.Entries[run.Lo:run.Hi] {
			words[k], nulls[k] = x.words[e.from-run.Lo], x.nulls[e.from-run.Lo]
		}
	}
}

// Run returns all events of a contact.
func (x *Index) Run(contact int) Range { return x.runs[contact] }

// Find returns the events of a run that have a key, from one instant to another, both included. to is below math.MaxInt64.
func (x *Index) Find(run Range, key, from, to int64) Range {
	lo := x.first(run, key, from)
	return Range{lo, x.first(Range{lo, run.Hi}, key, to+1)}
}

// first returns the place of the first entry that is not before a key and an instant.
func (x *Index) first(r Range, key, time int64) uint32 {
	for r.Len() > fewEntries/4 {
		if mid := r.Lo + (r.Hi-r.Lo)/2; x.Entries[mid].before(key, time) {
			r.Lo = mid + 1
		} else {
			r.Hi = mid
		}
	}
	for r.Lo < r.Hi && x.Entries[r.Lo].before(key, time) {
		r.Lo++
	}
	return r.Lo
}

// Bundles divides entries from the first of a contact on into the ranges of one contact and one key. It takes about so many
// entries, and whole contacts. Range i of the result is from element i up to element i+1.
func (x *Index) Bundles(dst []uint32, from uint32, about int) []uint32 {
	to := x.runs[x.Contacts[min(int(from)+about, len(x.Entries))-1]].Hi
	entries, contacts := x.Entries[from:to], x.Contacts[from:to]
	dst = sized(dst, len(entries)+1)
	n := uint64(1)
	for i := 1; i < len(entries); i++ {
		dst[n] = from + uint32(i)
		n += kernel.Bit(contacts[i] != contacts[i-1]) | kernel.Bit(entries[i].Key != entries[i-1].Key)
	}
	dst[0], dst[n] = from, to
	return dst[:n+1]
}
