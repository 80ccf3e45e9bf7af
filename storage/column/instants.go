package column

import (
	"math"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// Instants with fractions take 6 bytes as seconds and milliseconds. While all lie within 49 days of the base, they are
// packed into 1, 2 or 4 bytes of milliseconds over the same base. That suits created_at, since the contacts of a chunk
// are created one after the other. Packing keeps base and bounds, so an image does not show whether it was done.

// packedInstants says whether the chunk holds instants in that form.
func (c *Chunk) packedInstants() bool {
	return c.typ.Kind == schema.KindTimestamp && c.enc == Narrow && !c.secs && c.width < 8
}

// packInstants packs a chunk of seconds and milliseconds if its bounds allow it.
func (c *Chunk) packInstants() {
	const far = math.MaxInt64 / 2000 // within it a base does not overflow as milliseconds
	if c.ms == nil || c.base < -far || c.base > far {
		return
	}
	width := widthOf(uint64(c.max) - uint64(c.base*1000))
	if width == 8 {
		return
	}
	seconds, ms := c.U32(), c.ms
	c.sketch.free(c.alloc)
	old := c.data
	c.base, c.width, c.secs, c.data, c.ms = c.base*1000, width, false, nil, nil
	c.reserve(c.n)
	c.syncArray()
	for i, s := range seconds {
		c.putRaw(i, uint64(s)*1000+uint64(ms[i]))
	}
	slab.Release(c.alloc, old)
	slab.Release(c.alloc, ms)
}

// unpackInstants is the inverse of packInstants.
func (c *Chunk) unpackInstants() {
	c.sketch.free(c.alloc)
	old := c.data
	*c = *c.inSeconds(c.alloc)
	c.syncArray()
	slab.Release(c.alloc, old)
}

// inSeconds returns a copy of the header of packed instants, with seconds and milliseconds in memory of src.
func (c *Chunk) inSeconds(src slab.Source) *Chunk {
	d, seconds, ms := *c, slab.Make[uint32](src, c.n), slab.Make[uint16](src, c.n)
	for i := range c.n {
		raw := c.raw(i)
		seconds[i], ms[i] = uint32(raw/1000), uint16(raw%1000)
	}
	d.base, d.width, d.secs, d.data, d.ms = c.base/1000, 4, true, slab.Bytes(seconds), ms
	return &d
}
