package eventindex

import (
	"cmp"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/storage/kernel"
)

// Sort ends the adding, and puts the events of each contact in the order of key and time. counts are those given to Reset.
func (x *Index) Sort(counts []uint32) {
	if x.added < len(x.Entries) {
		x.closeGaps(counts)
	}
	// Blocks come in the order of time, so many contacts are in order already. One pass finds the others.
	entries := x.Entries
	for i := 1; i < len(entries); i++ {
		e, last := &entries[i], &entries[i-1]
		if kernel.Bit(e.Contact == last.Contact)&e.earlier(last.Key, last.Time) != 0 {
			run := x.Run(int(e.Contact))
			x.sortRun(run)
			i = int(run.Hi)
		}
	}
}

// closeGaps moves the runs together, where contacts got fewer events than there was room for.
func (x *Index) closeGaps(counts []uint32) {
	var start, to uint32
	for contact, count := range counts {
		for from := start; from < x.starts[contact+1]; from++ {
			x.Entries[to] = x.Entries[from]
			for i := range x.Columns {
				c := &x.Columns[i]
				c.words[to], c.nulls[to] = c.words[from], c.nulls[from]
			}
			to++
		}
		start += count
		x.starts[contact+1] = to
	}
	x.Entries = x.Entries[:to]
}

// sortRun sorts the entries of one contact, and their values with them. Entries that tie keep their order, which is that of Ref.
func (x *Index) sortRun(run Range) {
	entries := x.Entries[run.Lo:run.Hi]
	x.order = sized(x.order, len(entries))
	order := x.order // where each entry stood before
	for i := range order {
		order[i] = uint32(i)
	}
	// Insertion is fastest for short runs, and for ids that rise with time. In a long run of other keys, sorting the keys alone
	// leaves only the disorder within blocks to it. The general sort is for the rest, such as the events of several types.
	sorted := insertionSort(entries, order) || x.sortByKeys(entries, order) && insertionSort(entries, order)
	if !sorted {
		x.sortByComparing(entries, order)
	}
	for i := range x.Columns {
		c := &x.Columns[i]
		x.words = permute(c.words[run.Lo:run.Hi], order, x.words)
		x.nulls = permute(c.nulls[run.Lo:run.Hi], order, x.nulls)
	}
}

// movesPerEntry bounds the work of insertionSort: about what a general sort takes for an entry.
const movesPerEntry = 8

// insertionSort sorts entries, and order with them. It gives up and returns false if they are far from their places.
func insertionSort(entries []Entry, order []uint32) bool {
	const headStart = 16 // entries, so that short runs always finish
	moves := 0
	for i := 1; i < len(entries); i++ {
		e, was := entries[i], order[i]
		k := i
		for ; k > 0 && e.earlier(entries[k-1].Key, entries[k-1].Time) != 0; k-- {
			entries[k], order[k] = entries[k-1], order[k-1]
		}
		entries[k], order[k] = e, was
		moves += i - k
		if moves > movesPerEntry*(i+headStart) {
			return false
		}
	}
	return true
}

// sortByKeys is a stable sort by key alone, of words that hold a key and a place. It returns false if these do not fit a word.
func (x *Index) sortByKeys(entries []Entry, order []uint32) bool {
	lo, hi := entries[0].Key, entries[0].Key
	for i := range entries {
		lo, hi = min(lo, entries[i].Key), max(hi, entries[i].Key)
	}
	placeBits := bits.Len(uint(len(entries)))
	if bits.Len64(uint64(hi-lo))+placeBits > 64 {
		return false
	}
	x.packed = sized(x.packed, len(entries))
	for i := range entries {
		x.packed[i] = uint64(entries[i].Key-lo)<<placeBits | uint64(i)
	}
	slices.Sort(x.packed)
	x.places = sized(x.places, len(entries))
	for i, word := range x.packed {
		x.places[i] = uint32(word & (1<<placeBits - 1))
	}
	x.moveTo(x.places, entries, order)
	return true
}

func (x *Index) sortByComparing(entries []Entry, order []uint32) {
	x.places = sized(x.places, len(entries))
	for i := range x.places {
		x.places[i] = uint32(i)
	}
	slices.SortFunc(x.places, func(i, k uint32) int {
		a, b := &entries[i], &entries[k]
		switch {
		case a.Key != b.Key:
			return cmp.Compare(a.Key, b.Key)
		case a.Time != b.Time:
			return cmp.Compare(a.Time, b.Time)
		}
		return cmp.Compare(a.Ref, b.Ref)
	})
	x.moveTo(x.places, entries, order)
}

// moveTo puts entries and order in the sequence that places lists them in.
func (x *Index) moveTo(places []uint32, entries []Entry, order []uint32) {
	x.spareEntries = permute(entries, places, x.spareEntries)
	x.spareOrder = permute(order, places, x.spareOrder)
}

// permute sets values[i] to what values[from[i]] was. It returns its scratch for the next call.
func permute[T any](values []T, from []uint32, scratch []T) []T {
	scratch = sized(scratch, len(values))
	copy(scratch, values)
	for i, place := range from {
		values[i] = scratch[place]
	}
	return scratch
}
