package tile

import (
	"slices"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/internal/splitmix"
	"github.com/musterdb/muster/storage/schema"
)

// ContentHashes appends to dst a hash of each of the block's events, taken of what a condition can ask of an
// event beyond its contact and time: its id and those properties of the view's type that are not null.
// Events of one type with equal contact, time and hash cannot be told apart, but for the one in 2^64 whose
// hashes are equal by chance. The hash depends neither on the layout nor on the dictionaries of a shard.
func (v *View) ContentHashes(dst []uint64, b Block) []uint64 {
	from := len(dst)
	dst = slices.Grow(dst, b.Len())[:from+b.Len()]
	b.h.contents(dst[from:], nil, v.find(b.h.info.id).info)
	return dst
}

// ContentHashesOf is ContentHashes of some of the block's events.
func (v *View) ContentHashesOf(dst []uint64, b Block, events []uint32) []uint64 {
	from := len(dst)
	dst = slices.Grow(dst, len(events))[:from+len(events)]
	b.h.contents(dst[from:], events, v.find(b.h.info.id).info)
	return dst
}

// contents sets sums to the hashes of the contents of the events of sel; nil is all.
func (h *header) contents(sums []uint64, sel []uint32, now *typeInfo) {
	clear(sums)
	if ids := h.ids(); ids != nil {
		for i := range sums {
			if id := ids[nth(sel, i)]; id != 0 {
				sums[i] = splitmix.Mix(id ^ 0x1D)
			}
		}
	}
	h.addProps(sums, sel, now)
}

// nth returns event i of a selection; nil is all.
func nth(sel []uint32, i int) int {
	if sel == nil {
		return i
	}
	return int(sel[i])
}

// addProps adds the hashes of the properties that the view's type has to the events'. The block may be
// older than a drop.
func (h *header) addProps(sums []uint64, sel []uint32, now *typeInfo) {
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
		if sel == nil {
			c := values.whole()
			for i := range sums {
				if !c.Null(i) {
					sums[i] += splitmix.Mix(seed ^ hasher.Hash(c, i))
				}
			}
		}
		for i, event := range sel {
			if c, e := values.at(int(event)); c != nil {
				sums[i] += splitmix.Mix(seed ^ hasher.Hash(c, e))
			}
		}
	}
}
