// Package bycontact brings the events of a chunk, which are stored in time order, into the order of their contacts.
//
// It is a stable counting sort, in steps, so that a caller can feed it block by block and copy only the columns that it needs:
//
//  1. Count the events of each contact, as kernel.Count32 does.
//  2. [ToStarts] turns the counts into the place of each contact's first event.
//  3. For each block in order, [Place] says where its events go, and [Scatter] puts a column there.
//
// Afterwards the array has the end of each contact's events.
package bycontact

import (
	"github.com/musterdb/muster/storage/kernel"
)

// ToStarts replaces each count by the sum of those before it, and returns the sum of all.
func ToStarts(counts []uint32) (total uint32) {
	for contact, count := range counts {
		counts[contact] = total
		total += count
	}
	return total
}

// The loops are not inlined, because within a large caller their variables would not stay in registers.

// Place gives each of some events the next place of its contact.
//
//go:noinline
func Place(places []uint32, contacts []uint16, next *[kernel.Rows]uint32) {
	places = places[:len(contacts)]
	_ = next[0]
	for i, contact := range contacts {
		place := next[contact]
		next[contact] = place + 1
		places[i] = place
	}
}

// Scatter sets dst[places[i]] = base + values[i] for all of places.
//
//go:noinline
func Scatter[To, From kernel.Integer](dst []To, values []From, base To, places []uint32) {
	values = values[:len(places)]
	for i, place := range places {
		dst[place] = base + To(values[i])
	}
}
