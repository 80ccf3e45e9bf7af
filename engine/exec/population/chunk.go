package population

import (
	"math"
	"math/bits"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/storage/kernel"
)

// chunk is the members of a population in one chunk of a shard, with their values: base + one of the slices,
// indexed by row. What the slices hold of other rows does not matter.
type chunk struct {
	members []uint64 // nil: none
	n       int      // of members
	base    int64
	u8      []uint8
	u16     []uint16
	u32     []uint32
	u64     []uint64
	lo, hi  int64 // bounds of the members' values
}

// unsigned is what a chunk's values may be stored as.
type unsigned interface {
	~uint8 | ~uint16 | ~uint32 | ~uint64
}

// setNumbers takes the values of the members from the integers of a vector, and returns the bytes that it allocated.
func (c *chunk) setNumbers(s *vector.Scratch, x *vector.Vector, stored bool) int64 {
	if x.Valid != nil {
		kernel.And(c.members, x.Valid)
	}
	if c.n = kernel.Count(c.members); c.n == 0 {
		c.members = nil
		return 0
	}
	switch c.base = x.Base(); x.Width() {
	case 1:
		return setStored(c, &c.u8, x.U8(), stored)
	case 2:
		return setStored(c, &c.u16, x.U16(), stored)
	case 4:
		return setStored(c, &c.u32, x.U32(), stored)
	}
	return c.setInts(s.Ints(x))
}

// setStored takes values that are stored in the view, or makes narrower ones of them.
func setStored[T unsigned](c *chunk, slot *[]T, values []T, stored bool) int64 {
	lo, hi := extremes(values, c.members)
	c.lo, c.hi = c.base+int64(lo), c.base+int64(hi)
	if stored {
		*slot = values
		return 0
	}
	c.base = c.lo
	return narrow(c, values, uint64(lo))
}

// setInts makes narrow values.
func (c *chunk) setInts(values []int64) int64 {
	c.lo, c.hi = extremes(values, c.members)
	c.base = c.lo
	return narrow(c, values, uint64(c.lo))
}

// narrow stores values less the least of them in as few bits as they need, and returns the bytes that it took.
func narrow[V unsigned | ~int64](c *chunk, values []V, least uint64) int64 {
	switch most := uint64(c.hi) - uint64(c.lo); {
	case most <= math.MaxUint8:
		c.u8 = less[uint8](values, least)
		return int64(len(values))
	case most <= math.MaxUint16:
		c.u16 = less[uint16](values, least)
		return 2 * int64(len(values))
	case most <= math.MaxUint32:
		c.u32 = less[uint32](values, least)
		return 4 * int64(len(values))
	}
	c.u64 = less[uint64](values, least)
	return 8 * int64(len(values))
}

func less[T unsigned, V unsigned | ~int64](values []V, least uint64) []T {
	out := make([]T, len(values))
	for i, v := range values {
		out[i] = T(uint64(v) - least)
	}
	return out
}

// extremes returns the bounds of the values of some rows, of which there is one at least.
func extremes[T unsigned | ~int64](values []T, rows []uint64) (lo, hi T) {
	first := true
	for w, word := range rows {
		if word == 0 {
			continue
		}
		part := values[w<<6 : min(w<<6+64, len(values))]
		if first {
			lo = part[bits.TrailingZeros64(word)]
			hi, first = lo, false
		}
		if word == ^uint64(0) {
			for _, v := range part {
				lo, hi = min(lo, v), max(hi, v)
			}
			continue
		}
		for ; word != 0; word &= word - 1 {
			v := part[bits.TrailingZeros64(word)]
			lo, hi = min(lo, v), max(hi, v)
		}
	}
	return lo, hi
}

// value returns the value of a row.
func (c *chunk) value(row int) int64 {
	switch {
	case c.u8 != nil:
		return c.base + int64(c.u8[row])
	case c.u16 != nil:
		return c.base + int64(c.u16[row])
	case c.u32 != nil:
		return c.base + int64(c.u32[row])
	}
	return c.base + int64(c.u64[row])
}

// within sets out to the members whose values lie in [lo, hi].
func (c *chunk) within(out []uint64, lo, hi int64) {
	lo, hi = max(lo, c.lo), min(hi, c.hi)
	switch {
	case lo > hi:
		clear(out)
		return
	case lo == c.lo && hi == c.hi:
		copy(out, c.members)
		return
	}
	from, to := uint64(lo)-uint64(c.base), uint64(hi)-uint64(c.base)
	switch {
	case c.u8 != nil:
		kernel.Range8(out, c.u8, uint8(from), uint8(to))
	case c.u16 != nil:
		kernel.Range16(out, c.u16, uint16(from), uint16(to))
	case c.u32 != nil:
		kernel.Range32(out, c.u32, uint32(from), uint32(to))
	default:
		kernel.Range64(out, c.u64, from, to)
	}
	kernel.And(out, c.members)
}

// eachBit calls f with the numbers of the bits set, ascending, until it fails.
func eachBit(words []uint64, f func(int) error) error {
	for w, word := range words {
		for ; word != 0; word &= word - 1 {
			if err := f(w<<6 + bits.TrailingZeros64(word)); err != nil {
				return err
			}
		}
	}
	return nil
}

// countRaw counts the members by what is stored of their values, which are bytes.
func (c *chunk) countRaw(n *[256]uint64) {
	rows := c.members
	if c.n == len(c.u8) {
		rows = nil
	}
	aggregate.CountCodes(n[:], c.u8, rows)
}
