package hashtable

import (
	"unsafe"

	"github.com/musterdb/muster/engine/internal/recycle"
)

// A table that is cleared after some thousand keys stays in the processor's cache. Watching its ranges and overlapping its misses would
// cost more than the look-ups, so it has an index of a fixed size, which takes one pass over a batch.

const (
	smallSlotBits = 15
	smallSlots    = 1 << smallSlotBits
	smallKeys     = smallSlots / 2
)

// smallIndex numbers the fingerprints of fewer than smallKeys keys from 1, by linear probing.
type smallIndex struct {
	slots [smallSlots]uint16 // 0 is empty
	// fingerprints is by number. The first is set to the one that is looked for, so that a hit and an empty slot take the same branch.
	fingerprints [smallKeys]uint64
}

// ExpectFew tells an empty table that it will probably be cleared after some thousand keys. It still takes any number. Until it is cleared,
// keys may be added only by Intern.
func (t *Table[T]) ExpectFew(m Memory) {
	if t.small == nil {
		const bytes = int64(unsafe.Sizeof(smallIndex{}))
		if bytes > m.Spare || m.charge(bytes) != nil { // the index only saves time
			return
		}
		t.small = recycle.Dirty[uint64](int(bytes / 8))
	}
	clear(t.smallIndex().slots[:])
	t.isSmall = true
}

func (t *Table[T]) smallIndex() *smallIndex { return (*smallIndex)(unsafe.Pointer(&t.small[0])) }

// fingerprint sets the hashes of a batch. Keys that differ only in their last column get different ones.
//
//go:noinline
func (b *batch) fingerprint() []uint64 {
	hashes := b.hashes[:b.len]
	sums := viewAs[uint64](b.keys[0])[:len(hashes)]
	for _, values := range b.keys[1:] {
		for i, value := range values[:len(hashes)] {
			hashes[i] = sums[i]*fingerprintFactor + uint64(value)
		}
		sums = hashes
	}
	return sums
}

// fingerprintFactor is odd, and unrelated to golden, by which a fingerprint is multiplied for its slot.
const fingerprintFactor = 0xD6E8FEB86659FD93

// probe returns the slot and the number of a fingerprint, or an empty slot and 0.
func (s *smallIndex) probe(fingerprint uint64) (slot, number uint64) {
	s.fingerprints[0] = fingerprint
	for slot = fingerprint * golden >> (64 - smallSlotBits); ; slot++ {
		number = uint64(s.slots[slot%smallSlots])
		if s.fingerprints[number%smallKeys] == fingerprint {
			return slot % smallSlots, number
		}
	}
}

// intern adds fingerprints to so many earlier ones, and returns how many are new. No branch depends on whether one is.
//
//go:noinline
func (s *smallIndex) intern(ordinals []int32, fingerprints []uint64, newRows *rowList, earlier uint64) (added uint64) {
	ordinals = ordinals[:len(fingerprints)]
	next := earlier + 1
	for row, fingerprint := range fingerprints {
		slot, number := s.probe(fingerprint)
		isNew := (number - 1) >> 63
		number |= next & -isNew
		s.slots[slot] = uint16(number)
		s.fingerprints[next%smallKeys] = fingerprint
		newRows[added%batchRows] = uint32(row)
		ordinals[row] = int32(number) - 1
		next += isNew
		added += isNew
	}
	return added
}

//go:noinline
func (s *smallIndex) find(ordinals []int32, fingerprints []uint64) {
	ordinals = ordinals[:len(fingerprints)]
	for row, fingerprint := range fingerprints {
		_, number := s.probe(fingerprint)
		ordinals[row] = int32(number) - 1
	}
}

// internSmall is internBatch of a small table. It changes to a layout when the index is full, or two keys have one fingerprint.
func (t *Table[T]) internSmall(m Memory, b *batch, ordinals []int32) (newRows []uint32, _ error) {
	if t.len+b.len < smallKeys {
		newRows = b.newRows[:t.smallIndex().intern(ordinals, b.fingerprint(), &b.newRows, uint64(t.len))]
		if err := t.appendKeys(m, b, newRows); err != nil {
			return nil, err
		}
		if len(newRows) == b.len || t.verify(b, ordinals, len(b.keys)-1) {
			return newRows, nil
		}
		t.dropLastKeys(len(newRows))
	}
	if err := t.Reindex(m); err != nil {
		return nil, err
	}
	return t.internBatch(m, b, ordinals)
}

func (t *Table[T]) findSmall(b *batch, ordinals []int32) {
	t.smallIndex().find(ordinals, b.fingerprint())
	t.verify(b, ordinals, len(b.keys)-1)
}
