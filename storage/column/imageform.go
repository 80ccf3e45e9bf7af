package column

import (
	"slices"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// Two encodings exist only in memory, so that images stay readable by every version of their format: Scaled is written
// as Floats, and a TIMESTAMP in narrow milliseconds as seconds with their fractions.

// imageForm returns c, or a copy on the Go heap that has an encoding of images.
func (c *Chunk) imageForm() *Chunk {
	switch {
	case c.enc == Scaled:
		d, values := *c, make([]float64, c.n)
		c.expandFloats(values)
		d.enc, d.width, d.data = Floats, 8, bytesOf(values)
		return &d
	case c.enc == Narrow && c.typ.Kind == schema.KindTimestamp && !c.secs && c.width < 8:
		return c.inSeconds()
	case c.enc == Sets:
		d := *c
		d.width = setsImageWidth
		return &d
	}
	return c
}

func (c *Chunk) inSeconds() *Chunk {
	d, seconds, rest := *c, make([]uint32, c.n), make([]uint16, c.n)
	d.width, d.secs, d.base, d.data = 4, true, floorDiv(c.min, 1000), bytesOf(seconds)
	for i := range c.n {
		if !c.Null(i) {
			v := c.Int(i)
			s := floorDiv(v, 1000)
			seconds[i], rest[i] = uint32(s-d.base), uint16(v-s*1000)
		}
	}
	if anyFraction(rest) {
		d.ms = rest
	}
	return &d
}

func anyFraction(ms []uint16) bool {
	return slices.ContainsFunc(ms, func(v uint16) bool { return v != 0 })
}

// toMemoryForm is the inverse of imageForm for a chunk that was read and checked. It leaves a chunk as it is unless
// imageForm would give the same bytes back.
func (c *Chunk) toMemoryForm() {
	switch {
	case c.enc == Floats:
		c.scaleFloats()
	case c.secs && c.min <= c.max && c.base == floorDiv(c.min, 1000) && suitsMilliseconds(c.min, c.max, c.ms != nil) &&
		(c.ms == nil || anyFraction(c.ms)):
		c.toMilliseconds()
	}
}

func (c *Chunk) toMilliseconds() {
	old := *c
	c.encodeFor(c.min, c.max, false, c.ms != nil)
	c.data, c.ms = slab.Make[uint8](c.alloc, c.n*int(c.width)), nil
	for i := range c.n {
		if !c.Null(i) {
			c.put(i, old.Int(i))
		}
	}
	slab.Release(c.alloc, old.data)
	slab.Release(c.alloc, old.ms)
}
