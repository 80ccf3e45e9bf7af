// Package eventindex owns the events of a chunk in the order of contact, key and time, and the aggregates of ranges of them.
// An equality and a window then choose one range, and so does each value of PER. It does not find events or evaluate their
// values: engine/exec/eval puts them in.
package eventindex

import (
	"cmp"
	"slices"
	"sync"
	"unsafe"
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
	runs    []Range // by contact. There may be unused entries between them
	words   []int64 // scratch of Sort
	nulls   []bool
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
	return int64(events)*(int64(unsafe.Sizeof(Entry{}))+9*int64(columns)) + 8*int64(contacts)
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
	x.Entries[place] = Entry{key, time, ref, place}
	return place
}

// fewEntries are sorted by insertion, and counted where more are searched.
const fewEntries = 32

// Sort puts the events of each contact in order.
func (x *Index) Sort() {
	for _, run := range x.runs {
		if run.Len() > 1 && sortEntries(x.Entries[run.Lo:run.Hi]) {
			x.follow(run)
		}
	}
}

// sortEntries returns false if none has moved. They were added in the order of Ref.
func sortEntries(entries []Entry) (moved bool) {
	if len(entries) > fewEntries {
		slices.SortFunc(entries, compareEntries)
		return true
	}
	for i := 1; i < len(entries); i++ {
		e, k := entries[i], i
		for ; k > 0 && e.before(entries[k-1].Key, entries[k-1].Time); k-- {
			entries[k] = entries[k-1]
		}
		entries[k], moved = e, moved || k < i
	}
	return moved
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
		x.words, x.nulls = append(x.words[:0], words...), append(x.nulls[:0], nulls...)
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

// AppendBundles appends the ranges of a run in which the key is the same.
func (x *Index) AppendBundles(dst []Range, run Range) []Range {
	for lo := run.Lo; lo < run.Hi; {
		hi := lo + 1
		for hi < run.Hi && x.Entries[hi].Key == x.Entries[lo].Key {
			hi++
		}
		dst, lo = append(dst, Range{lo, hi}), hi
	}
	return dst
}
