package tile

import (
	"slices"

	"github.com/musterdb/muster/storage/internal/intpack"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// A packed vector holds its values as an intpack.Array. Its width, base and validity bits are those of the unpacked form, so
// readers need only unpack it. Nothing writes to it: a change of the block makes an unpacked copy.

// canPack reports whether a vector may be packed. Sets are read one by one, which packing would slow down.
func (l *vector) canPack(kind schema.Kind) bool {
	return l.width != 0 && l.width != widthBits && kind != schema.KindSet
}

func (h *header) packedArray(l *vector) *intpack.Array {
	return &intpack.Array{Words: sliceAt[uint64](h, int(l.off)*8, int(l.packed)), Len: int(h.n), Width: int(l.width)}
}

// unpacked returns a vector's values at their width, in whole words. It calls allocate only if they are packed.
func (h *header) unpacked(l *vector, allocate func(words int) []uint64) []uint64 {
	switch {
	case l.packed > 0:
		return h.packedArray(l).Unpack(allocate)
	case l.width == 0:
		return nil
	case l.width == widthBits:
		return h.bits(l.off)
	}
	return sliceAt[uint64](h, int(l.off)*8, (l.bytesFor(int(h.n))+7)/8)
}

// buffer is memory for one unpacked vector after the other.
type buffer []uint64

func (b *buffer) allocate(words int) []uint64 {
	*b = resize(*b, words)
	return *b
}

func onHeap(words int) []uint64 { return make([]uint64, words) }

// pack writes block i anew in time order, without spare room or dropped properties, and packs the vectors for which that pays.
func (tx *Tx) pack(d *draft, i int) {
	tx.sort(d, i)
	h, scr := d.blocks[i].h, tx.s.scr
	sp := spec{span: h.span, k: h.k, cap: int(h.n), ids: h.has(flagIDs), res: h.resw > 0, vectors: h.addVectors(d.info, nil)}
	sp.vectors = slices.Clone(sp.vectors) // without spare capacity
	scr.packed = scr.packed[:0]
	for j := range sp.vectors {
		l := &sp.vectors[j]
		if kind := d.info.props[l.slot].typ.Kind; l.canPack(kind) {
			scr.packVector(l, h, kind)
		}
	}
	g := tx.newHeader(d.info, sp)
	tx.pending = append(tx.pending, g)
	g.flags |= flagPacked
	tx.take(g, source{h: h})
	packed := scr.packed
	for _, l := range g.vectorList() {
		if l.packed > 0 {
			copy(g.packedArray(&l).Words, packed)
			packed = packed[l.packed:]
		}
	}
	tx.replace(d, i, g)
}

// packVector appends h's values of a property to s.packed if that pays, and then makes l describe them.
func (s *scratch) packVector(l *vector, h *header, kind schema.Kind) {
	c := &s.cells
	c.loadAllValues(h, h.vector(l.slot))
	if kind == schema.KindText && l.flags&vectorNulls == 0 {
		l.min, l.max = kernel.Bounds(kernel.Lanes[int64](c.v)) // the parts of a split block have the bounds of the whole
	}
	base := l.base
	if l.flags&vectorNulls != 0 && kind != schema.KindText && l.width < 8 && l.min > base {
		// Nulls are stored as 0, so the room below the least value would cost bits.
		room := uint64(l.min) - uint64(base)
		for i, v := range c.v {
			c.v[i] = max(v, room) - room
		}
		base = l.min
	}
	before := len(s.packed)
	s.packed = s.packer.Append(s.packed, c.v, int(l.width))
	if len(s.packed) > before {
		l.packed = uint32(len(s.packed) - before)
		l.base = base
	}
}

// loadAllValues sets c.v to the values of a vector that canPack.
func (c *cells) loadAllValues(h *header, l *vector) {
	c.resize(int(h.n))
	dst, words := kernel.Lanes[int64](c.v), h.unpacked(l, c.unpacked.allocate)
	switch l.width {
	case 1:
		kernel.Widen8(dst, kernel.Lanes[uint8](words)[:h.n], 0)
	case 2:
		kernel.Widen16(dst, kernel.Lanes[uint16](words)[:h.n], 0)
	case 4:
		kernel.Widen32(dst, kernel.Lanes[uint32](words)[:h.n], 0)
	default:
		copy(c.v, words)
	}
}

// replaceAndRepack is replace for a block without new events, which is packed if the old one was. Such changes may reach all blocks
// at once, and are admitted when memory is full, so they must not leave the shard larger.
func (tx *Tx) replaceAndRepack(d *draft, i int, h *header) {
	wasPacked := d.blocks[i].h.has(flagPacked)
	tx.replace(d, i, h)
	if wasPacked {
		tx.pack(d, i)
	}
}
