package tile

import (
	"slices"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/internal/splitmix"
	"github.com/musterdb/muster/storage/schema"
)

// ContentHashesOf appends to dst a hash of each of some events of a block, taken of what a condition can ask of an
// event beyond its contact and time: its id and those properties of the view's type that are not null.
// Events of one type with equal contact, time and hash cannot be told apart, but for the one in 2^64 whose
// hashes are equal by chance. The hash depends neither on the layout nor on the dictionaries of a shard.
func (v *View) ContentHashesOf(dst []uint64, b Block, events []uint32) []uint64 {
	from := len(dst)
	dst = slices.Grow(dst, len(events))[:from+len(events)]
	b.h.contents(dst[from:], events, v.find(b.h.info.id).info)
	return dst
}

// contents sets sums to the hashes of the contents of some events.
func (h *header) contents(sums []uint64, events []uint32, now *typeInfo) {
	clear(sums)
	if ids := h.ids(); ids != nil {
		for i, e := range events {
			if ids[e] != 0 {
				sums[i] = splitmix.Mix(ids[e] ^ 0x1D)
			}
		}
	}
	h.addProps(sums, events, now)
}

// allContents is contents of all events.
func (h *header) allContents(sums []uint64, now *typeInfo) {
	events := make([]uint32, len(sums))
	for i := range events {
		events[i] = uint32(i)
	}
	h.contents(sums, events, now)
}

// addProps adds the hashes of the properties that the view's type has to the events'. The block may be
// older than a drop.
func (h *header) addProps(sums []uint64, events []uint32, now *typeInfo) {
	var values PropReader
	var hasher column.ValueHasher
	vectors := h.vectorList()
	for j := range vectors {
		l := &vectors[j]
		p := &now.props[l.slot]
		if p.dropped || p.id == schema.PropSerial {
			continue
		}
		values.open(h, l, now)
		seed := splitmix.Mix(uint64(p.id))
		if !values.readsSingly(len(events)) {
			hasher.AddHashes(sums, values.whole(), events, seed)
			continue
		}
		for i, event := range events {
			if c, e := values.at(int(event)); c != nil {
				hasher.AddHashes(sums[i:], c, []uint32{uint32(e)}, seed)
			}
		}
	}
}
