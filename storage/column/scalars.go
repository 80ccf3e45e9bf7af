package column

func (c *Chunk) setBool(i int, v bool) {
	var bit int64
	if v {
		bit = 1
	}
	switch {
	case c.enc == AllNull:
		c.startConst(i, bit)
		return
	case c.enc == Const && c.base == bit:
		c.place(i)
		return
	case c.enc == Const:
		c.unConstBool()
	}
	c.place(i)
	c.note(bit)
	if v {
		c.data[i>>3] |= 1 << (i & 7)
	} else {
		c.data[i>>3] &^= 1 << (i & 7)
	}
}

// unConstBool writes a constant BOOL out as bits.
func (c *Chunk) unConstBool() {
	was := c.base
	c.enc, c.base = Bits, 0
	c.reserve(max(c.n, 1))
	c.syncArray()
	if was == 0 {
		return
	}
	words := c.Bits()
	for w := range words {
		words[w] = c.validWord(w)
	}
}

// validWord returns the valid bits of 64 rows, whether or not there are null bits.
func (c *Chunk) validWord(w int) uint64 {
	if c.valid != nil {
		return c.valid[w]
	}
	left := c.n - w*64
	switch {
	case left >= 64:
		return ^uint64(0)
	case left <= 0:
		return 0
	}
	return 1<<left - 1
}
