package eventindex

import (
	"cmp"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/storage/kernel"
)

// sortScratch is the memory in which a piece is sorted.
type sortScratch struct {
	order    []uint32 // for each entry in its new place, where it was added, from the beginning of the piece
	places   []uint32
	spare32  []uint32 // also the counters of a pass
	spare64  []int64
	spare16  []uint16
	spareBit []bool
	sketch   []uint8
	descents []uint64
}

// sortBytes is what a sortScratch takes for an entry at most.
const sortBytes = 4 + 4 + 4 + 8 + 2 + 1 + 2*cellsPerEntry

// Sort ends a piece, which has events of the contacts from one up to another, and puts its entries in the order of contact, key
// and time. Entries that tie keep their order.
//
// It may drop the events of a contact and a key that are fewer than least, and then drops all of them.
func (x *Index) Sort(from, to, least int) {
	// The passes move only the numbers of the entries. Each is stable, so the last one gives the first term of the order.
	x.listPiece(least)
	if x.keyed {
		x.sortByKey()
	}
	x.sortByContact(from, to)

	x.Contacts, x.spare16 = permuteTail(x.Contacts, x.sorted, x.order, x.spare16)
	x.Times, x.spare64 = permuteTail(x.Times, x.sorted, x.order, x.spare64)
	if x.keyed {
		x.Keys, x.spare64 = permuteTail(x.Keys, x.sorted, x.order, x.spare64)
	}
	x.sortRuns()

	x.Refs, x.spare32 = permuteTail(x.Refs, x.sorted, x.order, x.spare32)
	for i := range x.Columns {
		c := &x.Columns[i]
		c.words, x.spare64 = permuteTail(c.words, x.sorted, x.order, x.spare64)
		c.nulls, x.spareBit = permuteTail(c.nulls, x.sorted, x.order, x.spareBit)
	}
	x.sorted = x.Len()
}

// cellsPerEntry is the least number of counters of the sketch for an entry. With fewer, too many rare keys would share one.
const cellsPerEntry = 2

// listPiece sets x.order to the entries of the piece, without most of those whose contact has their key less than least times.
//
// Those are found by a count-min sketch of one row. All entries of a contact and key share a counter, which others can only raise.
func (x *Index) listPiece(least int) {
	n := x.Len() - x.sorted
	x.order = sized(x.order, n)
	order := x.order
	if least < 2 || n == 0 {
		for i := range order {
			order[i] = uint32(i)
		}
		return
	}

	cellBits := min(bits.Len(uint(cellsPerEntry*n)), 32)
	x.sketch = sized(x.sketch, 1<<cellBits)
	x.places = sized(x.places, n)
	sketch, cells := x.sketch, x.places
	clear(sketch)
	keys := x.Keys[x.sorted:]
	for i, contact := range x.Contacts[x.sorted:] {
		hash := (uint64(keys[i])*0x9e3779b97f4a7c15 + uint64(contact)) * 0xd6e8feb86659fd93
		cells[i] = uint32(hash >> ((64 - cellBits) & 63))
	}
	enough := uint8(min(least, 255))
	for _, cell := range cells {
		count := sketch[cell]
		sketch[cell] = count + uint8(kernel.Bit(count < enough))
	}
	for i, cell := range cells {
		cells[i] = uint32(kernel.Bit(sketch[cell] == enough))
	}
	kept := uint32(0)
	for i, keep := range cells {
		order[kept] = uint32(i)
		kept += keep
	}
	x.order = order[:kept]
}

// sortByKey is a counting pass over the keys, if they are codes or numbers that lie close together. Other keys are left to sortRuns.
func (x *Index) sortByKey() {
	keys, order := x.Keys[x.sorted:], x.order
	if len(order) == 0 {
		return
	}
	keys = chosen(&x.spare64, keys, order)
	lo, hi := kernel.Bounds(keys)
	x.descents = sized(x.descents, kernel.Words(len(keys)-1))
	kernel.Greater(x.descents, keys[:len(keys)-1], keys[1:])
	// Ids of orders and messages rise with time, so they are nearly in order as they come.
	if kernel.Count(x.descents) <= len(order)/16 || uint64(hi-lo) >= uint64(len(order)) {
		return
	}
	x.places = sized(x.places, len(order))
	digits := x.places
	for i, key := range keys {
		digits[i] = uint32(key - lo)
	}
	x.spare32 = sized(x.spare32, int(hi-lo)+1)
	x.countingPass(x.spare32, 0)
}

// sortByContact is a counting pass over the contacts, whose counters become their starts.
func (x *Index) sortByContact(from, to int) {
	x.places = sized(x.places, len(x.order))
	digits, contacts := x.places, x.Contacts[x.sorted:]
	for i, entry := range x.order {
		digits[i] = uint32(contacts[entry]) - uint32(from)
	}
	x.starts[from] = uint32(x.sorted)
	x.countingPass(x.starts[from+1:to+1], uint32(x.sorted))
}

// countingPass sorts x.order stably by the digits in x.places. It sets ends[d] to first plus the number of digits up to d.
//
// Each step has a loop of its own. Where speculative store bypass is off, as in many virtual machines, a load waits for the addresses
// of all stores before it. So each address comes from one load that does not miss the cache.
func (x *Index) countingPass(ends []uint32, first uint32) {
	places := x.places
	clear(ends)
	for _, digit := range places {
		ends[digit]++
	}
	sum := first
	for digit, n := range ends {
		ends[digit] = sum
		sum += n
	}
	for i, digit := range places {
		place := ends[digit]
		ends[digit] = place + 1
		places[i] = place - first
	}
	x.spare32 = sized(x.spare32, len(places)) // the counters of keys, which may lie there, are done with
	sorted, order := x.spare32, x.order[:len(places)]
	for i, place := range places {
		sorted[place] = order[i]
	}
	x.order, x.spare32 = sorted, order
}

// permuteTail keeps of the values from first on those at some places, in that order. It returns them, and scratch for the next call.
func permuteTail[T kernel.Plain](values []T, first int, places []uint32, scratch []T) (kept, nextScratch []T) {
	scratch = sized(scratch, len(places))
	kernel.Take(scratch, values[first:], places)
	return append(values[:first], scratch...), scratch
}

// sortRuns sorts the contacts of the piece that the counting passes have left out of order. Blocks come in the order of time, so these
// are the contacts with late events, events of several types, or keys that had no pass.
func (x *Index) sortRuns() {
	for i := x.nextDescent(x.sorted + 1); i < x.Len(); {
		run := x.Run(int(x.Contacts[i]))
		x.sortRun(run)
		i = x.nextDescent(int(run.Hi) + 1)
	}
}

// nextDescent returns the first entry from i on that belongs before its predecessor, or one beyond the last.
func (x *Index) nextDescent(i int) int {
	contacts := x.Contacts
	times := x.Times[:len(contacts)]
	keys := x.keysOrTimes()[:len(contacts)]
	for ; i < len(contacts); i++ {
		if kernel.Bit(contacts[i] == contacts[i-1])&earlier(keys[i], times[i], keys[i-1], times[i-1]) != 0 {
			break
		}
	}
	return i
}

// keysOrTimes returns the first term of the order within a contact.
func (x *Index) keysOrTimes() []int64 {
	if x.keyed {
		return x.Keys
	}
	return x.Times
}

// sortRun sorts the keys and times of one contact, and its part of x.order with them.
func (x *Index) sortRun(run Range) {
	r := runEntries{
		keys:  x.keysOrTimes()[run.Lo:run.Hi],
		times: x.Times[run.Lo:run.Hi],
		order: x.order[int(run.Lo)-x.sorted : int(run.Hi)-x.sorted],
	}
	// Insertion is fastest for short runs, and for ids that rise with time. In a long run of other keys, sorting the keys alone
	// leaves only the disorder within blocks to it. The general sort is for the rest.
	sorted := r.insertionSort() || x.sortRunByKeys(r) && r.insertionSort()
	if !sorted {
		x.sortRunByComparing(r)
	}
}

// runEntries is the entries of one contact. In an index without keys, keys and times are the same slice.
type runEntries struct {
	keys, times []int64
	order       []uint32
}

// movesPerEntry bounds the work of insertionSort: about what a general sort takes for an entry.
const movesPerEntry = 8

// insertionSort gives up and returns false if the entries are far from their places.
func (r runEntries) insertionSort() bool {
	const headStart = 16 // entries, so that short runs always finish
	keys := r.keys
	times, order := r.times[:len(keys)], r.order[:len(keys)]
	moves := 0
	for i := 1; i < len(keys); i++ {
		key, time, entry := keys[i], times[i], order[i]
		k := i
		for ; k > 0 && earlier(key, time, keys[k-1], times[k-1]) != 0; k-- {
			keys[k], times[k], order[k] = keys[k-1], times[k-1], order[k-1]
		}
		keys[k], times[k], order[k] = key, time, entry
		moves += i - k
		if moves > movesPerEntry*(i+headStart) {
			return false
		}
	}
	return true
}

// sortRunByKeys is a stable sort by key alone, of words that hold a key and a place. It returns false if these do not fit a word.
func (x *Index) sortRunByKeys(r runEntries) bool {
	lo, hi := slices.Min(r.keys), slices.Max(r.keys)
	placeBits := bits.Len(uint(len(r.keys)))
	if bits.Len64(uint64(hi-lo))+placeBits > 63 {
		return false
	}
	x.spare64 = sized(x.spare64, len(r.keys))
	packed := x.spare64
	for i, key := range r.keys {
		packed[i] = (key-lo)<<placeBits | int64(i)
	}
	slices.Sort(packed)
	x.places = sized(x.places, len(packed))
	for i, word := range packed {
		x.places[i] = uint32(word & (1<<placeBits - 1))
	}
	x.moveRun(r, x.places)
	return true
}

func (x *Index) sortRunByComparing(r runEntries) {
	x.places = sized(x.places, len(r.keys))
	for i := range x.places {
		x.places[i] = uint32(i)
	}
	slices.SortFunc(x.places, func(i, k uint32) int {
		switch {
		case r.keys[i] != r.keys[k]:
			return cmp.Compare(r.keys[i], r.keys[k])
		case r.times[i] != r.times[k]:
			return cmp.Compare(r.times[i], r.times[k])
		}
		return cmp.Compare(r.order[i], r.order[k])
	})
	x.moveRun(r, x.places)
}

// moveRun puts the entries of a contact in the sequence that places lists them in.
func (x *Index) moveRun(r runEntries, places []uint32) {
	x.spare32 = permute(r.order, places, x.spare32)
	x.spare64 = permute(r.times, places, x.spare64)
	if x.keyed {
		x.spare64 = permute(r.keys, places, x.spare64)
	}
}

// permute sets values[i] to what values[places[i]] was. It returns its scratch for the next call.
func permute[T kernel.Plain](values []T, places []uint32, scratch []T) []T {
	scratch = append(scratch[:0], values...)
	kernel.Take(values, scratch, places)
	return scratch
}
