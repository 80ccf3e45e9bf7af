// Package eventindex owns the events of a chunk in the order of contact, key and time, and the aggregates of ranges of them.
// An equality and a window then choose one range, and so does each value of PER. It does not find events or evaluate their
// values: engine/exec/eval puts them in.
//
// Events are appended as their blocks give them, into one array for each field. Counting passes then find their order, and each
// array is gathered once. No event is written to a random place, and a field that nobody needs costs nothing.
//
// Keys that mostly belong to one contact, as the ids of orders do, need no search (keytable.go), and their sums no order ([DirectGroups]).
package eventindex

import (
	"sync"

	"github.com/musterdb/muster/storage/kernel"
)

// Range is the entries from Lo up to Hi, which is not one of them.
type Range struct{ Lo, Hi uint32 }

// Len returns the number of entries.
func (r Range) Len() int { return int(r.Hi - r.Lo) }

// Index has an entry for each event. After Reset it is filled in pieces of ascending contacts, each by Add and then Sort. It is of
// one goroutine.
type Index struct {
	Contacts []uint16
	Keys     []int64  // empty if the index has no keys
	Times    []int64  // ms
	Refs     []uint32 // the caller's numbers of the events. Of events of one instant, the earlier in total order has the lower one
	Columns  []Column

	keyed  bool
	sorted int // entries before the piece that is being added

	// starts[i] is where the entries of contact i begin, and starts[i+1] where they end. Only the contacts of sorted pieces have them.
	starts *[kernel.Rows + 1]uint32

	keyTable []Range // by the low bits of a key; empty unless it was made

	sortScratch
}

var indexes = sync.Pool{New: func() any { return &Index{starts: new([kernel.Rows + 1]uint32)} }}

// keptEntries is the size up to which Close keeps the memory of an index for another statement.
const keptEntries = 1 << 21

// New returns an index that must be Reset.
func New() *Index { return indexes.Get().(*Index) }

// Close gives the memory back. The index must not be used then.
func (x *Index) Close() {
	for i := range x.Columns {
		x.Columns[i].Coder = nil // it may point into a view
		x.Columns[i].long = nil
		x.Columns[i].scanned = nil
	}
	if cap(x.Times) <= keptEntries {
		indexes.Put(x)
	}
}

// Bytes returns the memory of an index of so many events, columns and contacts, whose largest piece has so many events.
func Bytes(events, piece, columns, contacts int, keyed bool) int64 {
	const contactTimeAndRef, key, value = 2 + 8 + 4, 8, 8 + 1
	entry := contactTimeAndRef + key*int64(kernel.Bit(keyed)) + value*int64(columns)
	return int64(events)*entry + int64(piece)*sortBytes + 4*int64(contacts)
}

// Reset empties the index, and makes room for at most so many events. It has a column for each coder.
func (x *Index) Reset(events int, keyed bool, coders []*Coder) {
	x.keyed = keyed
	x.sorted = 0
	x.keyTable = x.keyTable[:0]
	x.Contacts = sized(x.Contacts, events)[:0]
	x.Keys = sized(x.Keys, events*int(kernel.Bit(keyed)))[:0]
	x.Times = sized(x.Times, events)[:0]
	x.Refs = sized(x.Refs, events)[:0]
	x.Columns = sized(x.Columns, len(coders))
	for i := range x.Columns {
		c := &x.Columns[i]
		*c = Column{Coder: coders[i], words: sized(c.words, events)[:0], nulls: sized(c.nulls, events)[:0]}
	}
}

func sized[T any](x []T, n int) []T {
	if cap(x) < n {
		return make([]T, n, n+n/16) // the next chunk will differ a little
	}
	return x[:n]
}

// Len returns the number of entries.
func (x *Index) Len() int { return len(x.Times) }

// Batch is events that are added together. The last three slices are indexed by the elements of Events.
type Batch struct {
	Events   []uint32 // ascending
	FirstRef uint32   // the Ref of an event is this plus its element of Events

	Contacts    []uint16
	Keys, Times []int64
}

// Add appends events. Each column must then get their values by Column.Add.
func (x *Index) Add(b *Batch) {
	x.Contacts = appendSome(x.Contacts, b.Contacts, b.Events)
	x.Times = appendSome(x.Times, b.Times, b.Events)
	if x.keyed {
		x.Keys = appendSome(x.Keys, b.Keys, b.Events)
	}
	before := len(x.Refs)
	x.Refs = x.Refs[:before+len(b.Events)]
	refs, first := x.Refs[before:], b.FirstRef
	for i, event := range b.Events {
		refs[i] = first + event
	}
}

// appendSome appends the values at ascending places to a slice that has the capacity for them.
func appendSome[T kernel.Plain](dst, values []T, places []uint32) []T {
	if len(places) == len(values) {
		return append(dst, values...)
	}
	before := len(dst)
	dst = dst[:before+len(places)]
	kernel.Take(dst[before:], values, places)
	return dst
}

// Run returns all events of a contact.
func (x *Index) Run(contact int) Range { return Range{x.starts[contact], x.starts[contact+1]} }

// Probe asks for the events of a contact that have a key, from one instant to another, both included. An index without keys
// does not look at Key.
type Probe struct {
	Key, From, To int64
	Contact       uint16
}

// Find sets found[i] to the events that probes[i] asks for.
func (x *Index) Find(found []Range, probes []Probe) {
	found = found[:len(probes)]
	if len(x.keyTable) > 0 {
		x.findByKeys(found, probes)
		return
	}
	// Contacts that ask in the order of time lie anywhere in the index. In a loop of their own their waits for memory overlap.
	for i := range probes {
		found[i] = x.Run(int(probes[i].Contact))
	}
	for i, run := range found {
		switch p := &probes[i]; {
		case run.Lo == run.Hi:
		case x.keyed:
			found[i] = x.searchKeysAndTimes(run, p)
		default:
			found[i] = x.searchTimes(run, p)
		}
	}
}

// searchTimes searches a run that is not empty by halves, for both ends of the range at once. It takes no branch on an entry, which
// could not be predicted.
func (x *Index) searchTimes(run Range, p *Probe) Range {
	times, from, to := x.Times, p.From, p.To
	lo, hi := uint64(run.Lo), uint64(run.Lo)
	for n := uint64(run.Len()); n > 1; n -= n / 2 {
		lo += n / 2 & -kernel.Bit(times[lo+n/2-1] < from)
		hi += n / 2 & -kernel.Bit(times[hi+n/2-1] <= to)
	}
	lo += kernel.Bit(times[lo] < from)
	hi += kernel.Bit(times[hi] <= to)
	return Range{uint32(lo), uint32(max(lo, hi))}
}

// searchKeysAndTimes is searchTimes in an index with keys.
func (x *Index) searchKeysAndTimes(run Range, p *Probe) Range {
	keys, times := x.Keys, x.Times
	key, from, to := p.Key, p.From, p.To
	lo, hi := uint64(run.Lo), uint64(run.Lo)
	for n := uint64(run.Len()); n > 1; n -= n / 2 {
		lo += n / 2 & -earlier(keys[lo+n/2-1], times[lo+n/2-1], key, from)
		hi += n / 2 & (earlier(key, to, keys[hi+n/2-1], times[hi+n/2-1]) - 1)
	}
	lo += earlier(keys[lo], times[lo], key, from)
	hi += 1 - earlier(key, to, keys[hi], times[hi])
	return Range{uint32(lo), uint32(max(lo, hi))}
}

// earlier returns 1 if a key and an instant lie before two others, else 0.
func earlier(key, time, otherKey, otherTime int64) uint64 {
	return kernel.Bit(key < otherKey) | kernel.Bit(key == otherKey)&kernel.Bit(time < otherTime)
}

// Bundles divides entries from the first of a contact on into the ranges of one contact and one key. It takes about so many
// entries, and whole contacts. Range i of the result is from element i up to element i+1.
func (x *Index) Bundles(dst []uint32, from uint32, about int) []uint32 {
	last := x.Contacts[min(int(from)+about, x.Len())-1]
	to := x.Run(int(last)).Hi
	contacts, keys := x.Contacts[from:to], x.Keys[from:to]
	dst = sized(dst, len(contacts)+1)
	n := uint64(1)
	for i := 1; i < len(contacts); i++ {
		dst[n] = from + uint32(i)
		n += kernel.Bit(contacts[i] != contacts[i-1]) | kernel.Bit(keys[i] != keys[i-1])
	}
	dst[0], dst[n] = from, to
	return dst[:n+1]
}
