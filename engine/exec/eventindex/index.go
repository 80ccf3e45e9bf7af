// Package eventindex owns the bundles of a chunk's events, and their aggregates. A bundle is the events with one contact and one
// key. It does not find events or evaluate their values: engine/exec/eval puts them in.
//
// An [Index] has the events of each bundle together, in time order. An equality and a window then choose one range of it. Events are
// appended as their blocks give them, into one array for each field, and one counting sort moves each array once. A field that
// nobody needs costs nothing.
//
// Counts, sums and extremes of whole bundles need no order, so [DirectGroups] moves no event.
package eventindex

import (
	"sync"

	"github.com/musterdb/muster/engine/exec/internal/pairtable"
	"github.com/musterdb/muster/storage/kernel"
)

// Range is the entries from Lo up to Hi, which is not one of them.
type Range struct{ Lo, Hi uint32 }

// Len returns the number of entries.
func (r Range) Len() int { return int(r.Hi - r.Lo) }

// Fields says what an index has of each event, apart from its columns.
type Fields struct {
	Keys  bool
	Times bool // without them, the batches must follow each other in time, unless the order of the entries does not matter
	Refs  bool

	ByContact bool // the bundles of a contact are neighbours
}

// Index has an entry for each event. After Reset it is filled in pieces of ascending contacts, each by Add and then Sort. It is of
// one goroutine.
type Index struct {
	// By entry:
	Times   []int64  // ms
	Refs    []uint32 // the caller's numbers of the events. Of events of one instant, the earlier in total order has the lower one
	Columns []Column

	// By bundle. Without keys, bundle i is contact i, and there are only Bounds. While a piece is added,
	// Contacts and Keys also have an element for each of its events.
	Bounds   []uint32 // bundle i is the entries from element i up to element i+1
	Contacts []uint16
	Keys     []int64

	fields  Fields
	bundles int // the elements of Contacts before the piece that is being added
	pairs   pairtable.Table
	isBuilt bool     // pairs is that of all bundles
	isMixed bool     // the times of the piece do not ascend
	present []uint64 // scratch of Find
	sortScratch
}

var indexes = sync.Pool{New: func() any { return new(Index) }}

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
	if cap(x.Contacts) <= keptEntries {
		indexes.Put(x)
	}
}

// Bytes returns the memory of an index of so many events, columns and contacts, whose largest piece has so many events.
func Bytes(events, piece, columns, contacts int, fields Fields) int64 {
	const contact, keyAndBound, time, ref, value = 2, 8 + 4, 8, 4, 8 + 1
	entry := contact + keyAndBound*kernel.Bit(fields.Keys) + time*kernel.Bit(fields.Times) + ref*kernel.Bit(fields.Refs) + value*uint64(columns)
	bytes := int64(events)*int64(entry) + int64(piece)*sortBytes + 4*int64(contacts)
	if fields.Keys {
		bytes += pairtable.Bytes(piece)
	}
	return bytes
}

// Reset empties the index, and makes room for at most so many events. It has a column for each coder.
func (x *Index) Reset(events int, fields Fields, coders []*Coder) {
	x.fields = fields
	x.bundles = 0
	x.isBuilt = false
	x.isMixed = false
	x.Bounds = append(x.Bounds[:0], 0)
	x.Contacts = sized(x.Contacts, events)[:0]
	x.Keys = sized(x.Keys, events*int(kernel.Bit(fields.Keys)))[:0]
	x.Times = sized(x.Times, events*int(kernel.Bit(fields.Times)))[:0]
	x.Refs = sized(x.Refs, events*int(kernel.Bit(fields.Refs)))[:0]
	x.Columns = sized(x.Columns, len(coders))
	for i := range x.Columns {
		c := &x.Columns[i]
		*c = Column{Coder: coders[i], words: sized(c.words, events)[:0], nulls: sized(c.nulls, events)[:0]}
	}
}

// Len returns the number of entries that are sorted.
func (x *Index) Len() int { return int(x.Bounds[len(x.Bounds)-1]) }

// Add appends events. Each column must then get their values by Column.Add.
func (x *Index) Add(b *Batch) {
	x.Contacts = appendEvents(x.Contacts, b.Contacts, b)
	if x.fields.Keys {
		x.Keys = appendEvents(x.Keys, b.Keys, b)
	}
	if x.fields.Times {
		before := len(x.Times)
		x.Times = appendEvents(x.Times, b.Times, b)
		x.isMixed = x.isMixed || x.Len() < before && before < len(x.Times) && x.Times[before] < x.Times[before-1]
	}
	if x.fields.Refs {
		x.Refs = appendRefs(x.Refs, b)
	}
}

// FindBytes returns the memory that PrepareFind takes beyond that of sorting.
func (x *Index) FindBytes() int64 {
	return max(0, pairtable.Bytes(len(x.Keys))-pairtable.Bytes(len(x.pairs.Firsts)))
}

// PrepareFind must be called before Find, once the pieces of all contacts of the chunk are sorted.
func (x *Index) PrepareFind(chunkLen int) {
	if x.fields.Keys && !x.isBuilt {
		x.pairs.Build(chunkLen, x.Contacts, x.Keys)
	}
}

// Find sets found[i] to the bundle of contacts[i] and keys[i], which may be empty. An index without keys does not look at them.
func (x *Index) Find(found []Range, contacts []uint16, keys []int64) {
	found, bounds := found[:len(contacts)], x.Bounds
	if !x.fields.Keys {
		for i, contact := range contacts {
			found[i] = Range{bounds[contact], bounds[int(contact)+1]}
		}
		return
	}
	clear(found)
	x.present = sized(x.present, kernel.Words(len(contacts)))
	x.Has(x.present, contacts, keys)
	x.spare32 = kernel.AppendRowsFrom(x.spare32[:0], x.present, 0)
	for _, i := range x.spare32 {
		found[i] = Range{bounds[x.places[i]], bounds[x.places[i]+1]}
	}
}

// Has sets bit i of out if an index with keys has an event of contacts[i] and keys[i].
func (x *Index) Has(out []uint64, contacts []uint16, keys []int64) {
	x.places = sized(x.places, len(contacts))
	x.pairs.Find(x.places, contacts, keys)
	kernel.Range32(out, x.places, 0, pairtable.Absent-1)
}

// Narrow sets found[i] to the events of bundles[i] from the instant from[i] to the instant to[i], both included.
func (x *Index) Narrow(found, bundles []Range, from, to []int64) {
	for i, bundle := range bundles {
		if bundle.Lo < bundle.Hi {
			bundle = searchTimes(x.Times, bundle, from[i], to[i])
		}
		found[i] = bundle
	}
}

// searchTimes searches a bundle that is not empty by halves, for both ends of the range at once. It takes no branch on an entry, which
// could not be predicted.
func searchTimes(times []int64, bundle Range, from, to int64) Range {
	lo, hi := uint64(bundle.Lo), uint64(bundle.Lo)
	for n := uint64(bundle.Len()); n > 1; n -= n / 2 {
		lo += n / 2 & -kernel.Bit(times[lo+n/2-1] < from)
		hi += n / 2 & -kernel.Bit(times[hi+n/2-1] <= to)
	}
	lo += kernel.Bit(times[lo] < from)
	hi += kernel.Bit(times[hi] <= to)
	return Range{uint32(lo), uint32(max(lo, hi))}
}
