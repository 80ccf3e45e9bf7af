package column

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
	switch c.width {
	case 1:
		addBase(dst, c.U8()[from:], c.base)
	case 2:
		addBase(dst, c.U16()[from:], c.base)
	case 4:
		addBase(dst, c.U32()[from:], c.base)
	default:
		addBase(dst, c.U64()[from:], c.base)
	}
	if !c.secs {
		return
	}
	for i := range dst {
		dst[i] *= 1000
	}
	if c.ms != nil {
		for i, ms := range c.ms[from:][:len(dst)] {
			dst[i] += int64(ms)
		}
	}
}

func addBase[T uint8 | uint16 | uint32 | uint64](dst []int64, raw []T, base int64) {
	for i, v := range raw[:len(dst)] {
		dst[i] = base + int64(v)
	}
}

func fill[T int64 | float64](dst []T, v T) {
	for i := range dst {
		dst[i] = v
	}
}
