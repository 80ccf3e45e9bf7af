// Package pairtable owns the hash table that finds which events of a chunk have the same contact and key, without reordering them.
// The position of the first such event stands for the pair, so a caller keeps the state of each pair in a plain array.
//
// The table never probes, because whether a slot is taken cannot be predicted. A slot belongs to the first event that comes to it.
// The events of other pairs go to a smaller table with another hash function, and so on. Few keys, and ids that belong to one
// contact, get slots of their own.
package pairtable

import (
	"math"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/storage/kernel"
)

// Table is the memory for one list of events after the other, of fewer than 2^31. The zero value is ready. It is not safe for
// concurrent use.
type Table struct {
	Firsts []uint32 // by event: the position of the first one with its contact and key

	events
	slots []uint32 // the position of a pair's first event, or Absent

	// The slot of a pair is key·keyFactor + contact·contactFactor, read as a fraction of 2^64 of the table.
	keyFactor, contactFactor uint64

	collided []uint32 // the positions of the events whose slot another pair has
	overflow *Table   // of copies of these events
	depth    uint64   // how many tables have overflowed into this one

	heads []uint64 // empty until they are asked for

	// Scratch:
	bitmap, missed   []uint64
	positions, found []uint32
	wide             []int64
	sought           events
}

type events struct {
	contacts []uint16
	keys     []int64
}

// take makes e a copy of some events.
func (e *events) take(from events, positions []uint32) {
	e.contacts = sized(e.contacts, len(positions))
	e.keys = sized(e.keys, len(positions))
	kernel.Take(e.contacts, from.contacts, positions)
	kernel.Take(e.keys, from.keys, positions)
}

func sized[T any](x []T, n int) []T { return slices.Grow(x[:0], n)[:n] }

// Absent is what Find gives a pair that no event has.
const Absent = math.MaxUint32

const (
	// cachedSlots fit the CPU cache. Beyond them, free slots cost more than the collisions that they avoid.
	cachedSlots = 1 << 17
	// The slots for each event: with a hash function, and at most where all keys get their own.
	hashedSlots, directSlots = 6, 16
	// batchLen events are handled together, so that their scratch stays in the CPU cache.
	batchLen = 512
)

// slotsFor returns the size of a table that should have so many slots for each event.
func slotsFor(events, each int) int { return max(min(each*events, cachedSlots), 2*events) + 1 }

// Bytes returns about the memory of a table of so many events, if all pairs differ. Like other scratch, cachedSlots do not count.
func Bytes(events int) int64 {
	const first, slots, overflow = 4, 2 * 4, 7
	return int64(events) * (first + slots + overflow)
}

// Build sets Firsts. All contacts are below chunkLen. Neither they nor the keys must change while Find is used.
func (t *Table) Build(chunkLen int, contacts []uint16, keys []int64) {
	n := len(contacts)
	t.events = events{contacts, keys[:n]}
	t.heads = t.heads[:0]
	lo, hi := kernel.Bounds(t.keys)
	most := slotsFor(n, directSlots)
	keyRange := int(min(uint64(hi-lo), uint64(most))) + 1
	switch {
	case keyRange <= most/max(chunkLen, 1):
		t.fillDensely(keyRange, chunkLen)
	case keyRange >= n/16 && uint64(hi-lo)/4 < uint64(most) && !t.contactsShareKeys() && t.fillByKeys(min(keyRange, most)):
	default:
		t.fillByHashes()
	}
}

// contactsShareKeys looks at the first events, to spare fillByKeys most attempts that would fail.
func (t *Table) contactsShareKeys() bool {
	const sample, tolerated = 128, 3
	var last [256]uint8 // by the low byte of a key: an event
	shared := uint64(0)
	for i, key := range t.keys[:min(len(t.keys), sample)] {
		other := last[uint8(key)]
		shared += kernel.Bit(t.keys[other] == key) & kernel.Bit(t.contacts[other] != t.contacts[i])
		last[uint8(key)] = uint8(i)
	}
	return shared > tolerated
}

// reset frees so many slots. It returns the factor that leads from one to the next, and skips at most one on its way round.
func (t *Table) reset(slots int) (step uint64) {
	t.Firsts = sized(t.Firsts, len(t.keys))
	t.collided = t.collided[:0]
	t.slots = sized(t.slots, slots)
	t.slots[0] = Absent
	for done := 1; done < slots; {
		done += copy(t.slots[done:], t.slots[:min(done, batchLen)])
	}
	return math.MaxUint64/uint64(slots) + 1
}

// fillDensely gives every possible pair a slot, so that none collides.
func (t *Table) fillDensely(keyRange, chunkLen int) {
	t.contactFactor = t.reset(keyRange*chunkLen + 1)
	t.keyFactor = t.contactFactor * uint64(chunkLen)
	t.setSlots(t.Firsts, t.events)
	claim(t.slots, t.Firsts, 0)
}

// fillByKeys is for the ids of orders, sessions and messages, each of which belongs to one contact, and whose codes lie close together.
// It returns false if the keys are not like that.
func (t *Table) fillByKeys(keyRange int) bool {
	t.keyFactor = t.reset(keyRange + 1)
	t.contactFactor = 0
	return t.fill(true)
}

func (t *Table) fillByHashes() {
	t.reset(slotsFor(len(t.keys), hashedSlots))
	t.keyFactor = kernel.Mix(2*t.depth+1) | 1
	t.contactFactor = kernel.Mix(2*t.depth+2) | 1
	t.fill(false)
}

// fill adds all events. If it may give up, it does so and returns false when many collide.
func (t *Table) fill(mayGiveUp bool) bool {
	for from := 0; from < len(t.keys); from += batchLen {
		to := min(from+batchLen, len(t.keys))
		firsts, batch := t.Firsts[from:to], events{t.contacts[from:to], t.keys[from:to]}
		t.setSlots(firsts, batch)
		claim(t.slots, firsts, uint32(from))
		t.collided = kernel.AppendRowsFrom(t.collided, t.differing(firsts, batch), uint32(from))
		if mayGiveUp && len(t.collided) > to/5 {
			return false
		}
	}
	if len(t.collided) == 0 {
		return true
	}

	if t.overflow == nil {
		t.overflow = &Table{depth: t.depth + 1}
	}
	t.overflow.take(t.events, t.collided)
	t.overflow.fillByHashes()
	for k, first := range t.overflow.Firsts {
		t.Firsts[t.collided[k]] = t.collided[first]
	}
	return true
}

// The loops are short and not inlined, so that their variables stay in registers.

//go:noinline
func (t *Table) setSlots(dst []uint32, of events) {
	keyFactor, contactFactor, slots := t.keyFactor, t.contactFactor, uint64(len(t.slots))
	contacts := of.contacts[:len(dst)]
	for i, key := range of.keys[:len(dst)] {
		slot, _ := bits.Mul64(uint64(key)*keyFactor+uint64(contacts[i])*contactFactor, slots)
		dst[i] = uint32(slot)
	}
}

// claim gives the events from a position on the slots that they want if these are free, and replaces each by what it then holds.
//
//go:noinline
func claim(slots, wanted []uint32, position uint32) {
	for i, slot := range wanted {
		first := min(slots[slot], position+uint32(i))
		slots[slot] = first
		wanted[i] = first
	}
}

// differing returns a bit for each event that has another pair than the table's event at a position. It is t.bitmap.
func (t *Table) differing(positions []uint32, of events) []uint64 {
	t.wide = sized(t.wide, len(positions))
	t.bitmap = sized(t.bitmap, kernel.Words(len(positions)))
	t.setDifferences(t.wide, positions, of)
	kernel.RangeI64(t.bitmap, t.wide, 0, 0)
	kernel.NotOf(t.bitmap, t.bitmap, len(positions))
	return t.bitmap
}

//go:noinline
func (t *Table) setDifferences(dst []int64, positions []uint32, of events) {
	ownContacts, ownKeys := t.contacts, t.keys[:len(t.contacts)]
	contacts, keys := of.contacts[:len(dst)], of.keys[:len(dst)]
	for i, own := range positions[:len(dst)] {
		dst[i] = (ownKeys[own] ^ keys[i]) | int64(ownContacts[own]^contacts[i])
	}
}

// Find sets dst[i] to the position of the first event with contacts[i] and keys[i], or to Absent.
func (t *Table) Find(dst []uint32, contacts []uint16, keys []int64) {
	dst = dst[:len(contacts)]
	t.setSlots(dst, events{contacts, keys})
	kernel.Take(dst, t.slots, dst)
	t.bitmap = sized(t.bitmap, kernel.Words(len(dst)))
	kernel.Range32(t.bitmap, dst, 0, Absent-1)
	t.positions = kernel.AppendRowsFrom(t.positions[:0], t.bitmap, 0)
	t.dropOthers(dst, events{contacts, keys})
	if len(t.collided) == 0 {
		return
	}

	// Those whose slot another pair has may be in the overflow.
	t.missed = sized(t.missed, len(t.bitmap))
	kernel.Range32(t.missed, dst, Absent, Absent)
	kernel.And(t.missed, t.bitmap)
	t.positions = kernel.AppendRowsFrom(t.positions[:0], t.missed, 0)
	t.sought.take(events{contacts, keys}, t.positions)
	t.found = sized(t.found, len(t.positions))
	t.overflow.Find(t.found, t.sought.contacts, t.sought.keys)
	for k, first := range t.found {
		if first != Absent {
			dst[t.positions[k]] = t.collided[first]
		}
	}
}

// dropOthers sets found to Absent at those of t.positions where it is an event of another pair than the one sought.
//
//go:noinline
func (t *Table) dropOthers(found []uint32, sought events) {
	ownContacts, ownKeys := t.contacts, t.keys[:len(t.contacts)]
	contacts, keys := sought.contacts[:len(found)], sought.keys[:len(found)]
	for _, i := range t.positions {
		own := found[i]
		differences := (ownKeys[own] ^ keys[i]) | int64(ownContacts[own]^contacts[i])
		found[i] = own | uint32((differences|-differences)>>63)
	}
}
