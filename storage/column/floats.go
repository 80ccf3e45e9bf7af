package column

import (
	"math"

	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/slab"
)

// Coordinates, prices and scores are mostly read from texts with few decimals. A chunk of them is Scaled: a value is
// k / 10^scale for a 32-bit integer k, as in ALP (Afroozeh, Kuffó, Boncz: "ALP: Adaptive Lossless floating-Point
// Compression", SIGMOD 2024). A value is stored so only if that division gives it back exactly; the first that does not
// fit any scale makes the chunk Floats. The raw value is k + 2^31, so raw values are ordered as the values are.

const scaledZero = 1 << 31 // the raw value of 0

var powersOfTen = [...]float64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9}

// scaledRaw returns the raw value of v, or false if the scale has none.
func scaledRaw(v float64, scale uint8) (uint32, bool) {
	k := math.RoundToEven(v * powersOfTen[scale])
	if math.Abs(k) <= math.MaxInt32 && k/powersOfTen[scale] == v {
		return uint32(int32(k)) ^ scaledZero, true
	}
	return 0, false
}

func (c *Chunk) unscale(raw uint32) float64 {
	return float64(int32(raw^scaledZero)) / powersOfTen[c.scale]
}

// Float returns the value of row i of a FLOAT chunk. It is meaningless for a null row.
func (c *Chunk) Float(i int) float64 {
	switch c.enc {
	case Const:
		return math.Float64frombits(uint64(c.base))
	case Floats:
		return c.f64()[i]
	case Scaled:
		return c.unscale(c.U32()[i])
	}
	return 0
}

// ReadFloats sets dst to what Float returns of the rows from `from` on, which must lie below Len. The values of null rows
// mean nothing.
func (c *Chunk) ReadFloats(dst []float64, from int) {
	switch c.enc {
	case Floats:
		copy(dst, c.F64()[from:][:len(dst)])
	case Scaled:
		kernel.Unscale(dst, c.U32()[from:][:len(dst)], powersOfTen[c.scale])
	default:
		fill(dst, c.Float(0))
	}
}

// GatherFloats sets dst[k] to Float of rows[k].
func GatherFloats[R uint16 | uint32](dst []float64, c *Chunk, rows []R) {
	dst = dst[:len(rows)]
	switch c.enc {
	case Floats:
		values := c.F64()
		for k, row := range rows {
			dst[k] = values[row]
		}
	case Scaled:
		raw, power := c.U32(), powersOfTen[c.scale]
		for k, row := range rows {
			dst[k] = float64(int32(raw[row]^scaledZero)) / power
		}
	default:
		fill(dst, c.Float(0))
	}
}

// ScaledRange returns the least and the greatest raw value of a Scaled chunk that stand for a value from lo to hi, or
// false if none does.
func (c *Chunk) ScaledRange(lo, hi float64) (first, last uint32, ok bool) {
	from, to := c.rawsBelow(lo), c.rawsBelow(math.Nextafter(hi, math.Inf(1)))
	return uint32(from), uint32(to - 1), from < to
}

// rawsBelow returns how many raw values stand for less than v.
func (c *Chunk) rawsBelow(v float64) int64 {
	// The product is off by far less than one, so the answer is at most two above this.
	n := int64(min(max(math.Floor(v*powersOfTen[c.scale])+scaledZero-1, 0), 1<<32))
	for n < 1<<32 && c.unscale(uint32(n)) < v {
		n++
	}
	return n
}

// SetFloat stores a value of a FLOAT chunk; i may be at or beyond Len, rows between are null. A NaN is
// stored as null, and -0 as 0, so that equal values have equal bits.
func (c *Chunk) SetFloat(i int, v float64) {
	if v != v {
		c.SetNull(i)
		return
	}
	v += 0 // -0 becomes +0
	bits := int64(math.Float64bits(v))
	if c.enc == AllNull {
		c.enc, c.base = Const, bits
		c.fmin, c.fmax, c.zone = v, v, true
		c.startValid(i)
		return
	}
	c.place(i)
	c.fmin, c.fmax = min(c.fmin, v), max(c.fmax, v)
	if c.enc == Const && c.base == bits || c.putFloat(i, v) {
		return
	}
	c.toFloats()
	c.putFloat(i, v)
	c.scaleFloats()
}

// putFloat stores a value in a row that the buffer has room for, or returns false if the encoding cannot hold it.
func (c *Chunk) putFloat(i int, v float64) bool {
	switch c.enc {
	case Floats:
		c.f64()[i] = v
		return true
	case Scaled:
		raw, ok := scaledRaw(v, c.scale)
		view[uint32](c.data, i+1)[i] = raw
		return ok
	}
	return false
}

// AppendFloat adds a value of a FLOAT chunk.
func (c *Chunk) AppendFloat(v float64) { c.SetFloat(c.n, v) }

// AppendFloats adds values of a FLOAT as SetFloat does one by one.
func (c *Chunk) AppendFloats(vals []float64, present Present) {
	for i, v := range vals {
		if !present.At(i) {
			c.AppendNull()
			continue
		}
		v += 0 // -0 becomes +0
		if v != v || c.n&63 == 0 || int(c.width)*(c.n+1) > len(c.data) || !c.putFloat(c.n, v) {
			c.SetFloat(c.n, v)
			continue
		}
		c.fmin, c.fmax = min(c.fmin, v), max(c.fmax, v)
		if c.valid != nil {
			c.valid[c.n>>6] |= 1 << (c.n & 63) // of a word that is there, as the row before is in it
		}
		c.n++
	}
	c.syncBuffers()
}

// expandFloats sets dst to the values of all rows as Floats has them: 0 where null.
func (c *Chunk) expandFloats(dst []float64) {
	c.ReadFloats(dst, 0)
	for i := 0; c.nulls > 0 && i < len(dst); i++ {
		if c.Null(i) {
			dst[i] = 0
		}
	}
}

// toFloats makes a Const or Scaled chunk Floats.
func (c *Chunk) toFloats() {
	values := growTo[float64](c.alloc, nil, c.n)
	c.expandFloats(values)
	slab.Release(c.alloc, c.data)
	c.enc, c.base, c.width, c.data = Floats, 0, 8, slab.Bytes(values)
	c.syncArray()
}

// scaleFloats makes a Floats chunk Scaled if its values allow it. A chunk's scale never falls, so writes cost it at most
// one new encoding for each scale.
func (c *Chunk) scaleFloats() {
	raw := slab.Make[uint32](c.alloc, c.n)
	for ; int(c.scale) < len(powersOfTen); c.scale++ {
		if c.scaleInto(raw) {
			slab.Release(c.alloc, c.data)
			c.enc, c.width, c.data = Scaled, 4, slab.Bytes(raw)
			c.syncArray()
			return
		}
	}
	slab.Release(c.alloc, raw)
}

func (c *Chunk) scaleInto(raw []uint32) (ok bool) {
	for i, v := range c.F64() {
		if c.Null(i) {
			continue
		}
		if raw[i], ok = scaledRaw(v, c.scale); !ok {
			return false
		}
	}
	return true
}
