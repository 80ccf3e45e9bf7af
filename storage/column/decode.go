package column

import "github.com/musterdb/muster/storage/kernel"

// ReadInts sets dst to what Int returns of the rows from `from` on, which must lie below Len. The values of null rows
// mean nothing.
func (c *Chunk) ReadInts(dst []int64, from int) {
	switch c.enc {
	case Const:
		fill(dst, c.base)
	case Bits:
		words := c.Bits()
		for i := range dst {
			dst[i] = int64(words[(from+i)>>6] >> ((from + i) & 63) & 1)
		}
	case Narrow, Codes:
		c.readNarrow(dst, from)
	default:
		clear(dst)
	}
}

func (c *Chunk) readNarrow(dst []int64, from int) {
	switch unit := c.Unit(); {
	case c.width == 1 && unit == 1:
		kernel.Widen8(dst, c.U8()[from:][:len(dst)], c.base)
	case c.width == 1:
		for i, raw := range c.U8()[from:][:len(dst)] {
			dst[i] = (c.base + int64(raw)) * unit
		}
	case c.width == 2:
		kernel.Scale16(dst, c.U16()[from:][:len(dst)], c.base*unit, uint32(unit))
	case c.width == 4:
		kernel.Scale32(dst, c.U32()[from:][:len(dst)], c.base*unit, uint32(unit))
	default:
		for i, raw := range c.U64()[from:][:len(dst)] {
			dst[i] = (c.base + int64(raw)) * unit
		}
	}
	if c.ms != nil {
		for i, ms := range c.ms[from:][:len(dst)] {
			dst[i] += int64(ms)
		}
	}
}

func fill[T int64 | float64](dst []T, v T) {
	for i := range dst {
		dst[i] = v
	}
}
