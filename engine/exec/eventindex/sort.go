package eventindex

import (
	"github.com/musterdb/muster/engine/exec/internal/bycontact"
	"github.com/musterdb/muster/engine/exec/internal/pairtable"
	"github.com/musterdb/muster/storage/kernel"
)

// sortScratch is the memory in which entries or bundles are sorted.
type sortScratch struct {
	next    *[kernel.Rows]uint32 // by contact
	places  []uint32             // where each element goes
	spare16 []uint16
	spare32 []uint32
	spare64 []int64
	spare8  []uint8
}

// sortBytes is what a sortScratch takes for an entry at most.
const sortBytes = 4 + 2 + 4 + 8 + 1

// Sort ends a piece, which has events of the contacts from one up to another. It puts its entries in the order of bundle and time.
// Entries that tie keep their order.
func (x *Index) Sort(from, to int) {
	first := x.Len()
	if x.isMixed {
		x.sortByTime(first)
		x.isMixed = false
	}
	if x.fields.Keys {
		x.sortByBundle(from, to)
		return
	}
	x.addBounds(x.placeByContact(x.Contacts, from, to))
	x.Contacts = x.Contacts[:0]
	x.moveEntries()
}

// addBounds appends where the bundles of a piece end within it.
func (x *Index) addBounds(ends []uint32) {
	first, before := uint32(x.Len()), len(x.Bounds)
	x.Bounds = append(x.Bounds, ends...)
	for i := before; first > 0 && i < len(x.Bounds); i++ {
		x.Bounds[i] += first
	}
}

// sortByTime merges the events of several types.
func (x *Index) sortByTime(first int) {
	x.spare32, x.places = OrderByTime(x.Times[first:], x.spare32, x.places)
	for place, entry := range x.spare32 {
		x.places[entry] = uint32(place)
	}
	moveTail(&x.Contacts, &x.spare16, x.places)
	moveTail(&x.Keys, &x.spare64, x.places)
	x.moveEntries()
}

// placeByContact sets s.places for a stable sort of contacts from one up to another, and returns where each of them ends.
func (s *sortScratch) placeByContact(contacts []uint16, from, to int) (ends []uint32) {
	if s.next == nil {
		s.next = new([kernel.Rows]uint32)
	}
	ends = s.next[from:to]
	clear(ends)
	kernel.Count32(s.next, contacts)
	bycontact.ToStarts(ends)
	s.places = sized(s.places, len(contacts))
	bycontact.Place(s.places, contacts, s.next)
	return ends
}

// sortByBundle also replaces the contacts and keys of the piece's events by those of its bundles.
func (x *Index) sortByBundle(from, to int) {
	contacts, keys := x.Contacts[x.bundles:], x.Keys[x.bundles:]
	x.pairs.Build(to, contacts, keys)
	events, bundles := len(contacts), kernel.Count(x.pairs.Heads())
	areSingle := bundles == events && !x.fields.ByContact
	x.isBuilt = areSingle && x.bundles == 0
	x.bundles += bundles
	if areSingle {
		x.places = ascending(x.places, bundles+1)
		x.addBounds(x.places[1:])
		return
	}

	contacts = pairtable.KeepHeads(&x.pairs, contacts)
	pairtable.KeepHeads(&x.pairs, keys)
	x.Contacts = x.Contacts[:x.bundles]
	x.Keys = x.Keys[:x.bundles]
	if x.fields.ByContact {
		x.placeByContact(contacts, from, to)
		moveTail(&x.Contacts, &x.spare16, x.places)
		moveTail(&x.Keys, &x.spare64, x.places)
	} else {
		x.places = ascending(x.places, bundles)
	}

	// The place of a bundle is its number. The first event gets it, and the others take it from there.
	x.spare32 = sized(x.spare32, events)
	numbers := x.places
	for heads := range x.pairs.EachHeads {
		bycontact.Scatter(x.spare32, numbers, 0, heads)
		numbers = numbers[len(heads):]
	}
	x.places = sized(x.places, events)
	kernel.Take(x.places, x.spare32, x.pairs.Firsts)

	ends := x.spare32[:bundles]
	placeByNumber(x.places, ends)
	x.addBounds(ends)
	x.moveEntries()
}

// ascending returns the numbers below n, in a buffer.
func ascending(buffer []uint32, n int) []uint32 {
	buffer = sized(buffer, n)
	for i := range buffer {
		buffer[i] = uint32(i)
	}
	return buffer
}

// placeByNumber replaces numbers by their places in a stable sort. It sets ends to where each number ends.
func placeByNumber(numbers, ends []uint32) {
	clear(ends)
	for _, number := range numbers {
		ends[number]++
	}
	bycontact.ToStarts(ends)
	for i, number := range numbers {
		place := ends[number]
		ends[number] = place + 1
		numbers[i] = place
	}
}

// moveEntries moves the entries of the piece to x.places.
func (x *Index) moveEntries() {
	moveTail(&x.Times, &x.spare64, x.places)
	moveTail(&x.Refs, &x.spare32, x.places)
	for i := range x.Columns {
		c := &x.Columns[i]
		moveTail(&c.words, &x.spare64, x.places)
		if c.hasNulls {
			moveTail(&c.nulls, &x.spare8, x.places)
		}
	}
}

// moveTail moves the last values of a field to their places among each other. A field that is not in use is empty.
func moveTail[T uint8 | uint16 | uint32 | int64](field, spare *[]T, places []uint32) {
	if len(*field) == 0 {
		return
	}
	tail := (*field)[len(*field)-len(places):]
	*spare = sized(*spare, len(places))
	bycontact.Scatter(*spare, tail, 0, places)
	copy(tail, *spare)
}

// OrderByTime returns the positions of some times in ascending order, with ties as they came, and spare memory of the same length.
// It reuses two buffers. It merges ascending runs, so it is fast for the events of a few types, one after the other.
func OrderByTime(times []int64, a, b []uint32) (order, spare []uint32) {
	order, spare = sized(a, len(times)), sized(b, len(times))
	bounds := []int{0}
	for i := range order {
		order[i] = uint32(i)
		if i+1 == len(times) || times[i+1] < times[i] {
			bounds = append(bounds, i+1)
		}
	}
	runs := len(bounds) - 1
	for width := 1; width < runs; width *= 2 {
		for run := 0; run < runs; run += 2 * width {
			from, middle, to := bounds[run], bounds[min(run+width, runs)], bounds[min(run+2*width, runs)]
			mergeRuns(spare[from:to], order[from:middle], order[middle:to], times)
		}
		order, spare = spare, order
	}
	return order, spare
}

func mergeRuns(dst, left, right []uint32, times []int64) {
	i, k := 0, 0
	for i < len(left) && k < len(right) {
		if times[right[k]] < times[left[i]] {
			dst[i+k] = right[k]
			k++
		} else {
			dst[i+k] = left[i]
			i++
		}
	}
	copy(dst[i+k:], left[i:])
	copy(dst[i+k:], right[k:])
}
