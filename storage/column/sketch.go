package column

import (
	"math"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// A column sketch (Hentschel, Kester, Idreos: "Column Sketches", SIGMOD 2018) is a byte a row that says between
// which of up to 255 marks the row's raw value lies. Marks are chosen so that about as many rows lie between any two,
// so a range is decided for all rows but about one of 256 at each of its ends, and a quarter or an eighth of the
// column is read. Any marks give right answers; a sketch is kept up with each value that is stored.
type sketch struct {
	codes []uint8  // of schema.ChunkRows rows; nil: there is no sketch
	marks []uint64 // ascending, marksLen of them; what is left over is the greatest number
	rows  int      // as many as there were when the marks were chosen
}

const (
	marksLen = math.MaxUint8

	// sketchRows is the length from which a chunk has a sketch: below, the column is read as fast.
	sketchRows = 16 << 10

	// sketchSample is the number of rows by which marks are chosen.
	sketchSample = 2048
)

// Settle makes the histogram or the sketch that a chunk of an attribute should have after values were stored: integers of four bytes
// and more, many of them, have a sketch, and a new one when they have doubled. It costs about 4 ns a row.
func (c *Chunk) Settle() {
	if c.hist == nil && c.enc == Codes && c.width == 1 && c.n >= histogramRows {
		c.makeHistogram()
	}
	if c.enc != Narrow || c.width < 4 || c.n < max(sketchRows, 2*c.sketch.rows) || c.n > schema.ChunkRows {
		return
	}
	if c.sketch.codes == nil {
		c.sketch.codes = slab.Make[uint8](c.alloc, schema.ChunkRows)[:schema.ChunkRows]
		c.sketch.marks = slab.Make[uint64](c.alloc, marksLen)[:marksLen]
	}
	c.chooseMarks()
	if c.width == 4 {
		codeAll(&c.sketch, c.U32())
	} else {
		codeAll(&c.sketch, c.U64())
	}
}

// codeAll codes the values of a chunk. Where marks are not too close together a table of equal parts of the range says
// which is the first that a value may be above, which is three times as fast as to search.
func codeAll[T uint32 | uint64](s *sketch, vals []T) {
	const tableBits, most = 13, 12
	marks := (*[marksLen]uint64)(s.marks)
	// The table ends with the last mark, since a few values of a long tail would leave most others in its first parts.
	used, _ := slices.BinarySearch(s.marks, math.MaxUint64)
	top := marks[max(used, 1)-1]
	shift := max(0, bits.Len64(top)-tableBits)
	var table [1 << tableBits]uint8 // the code of the least value of each part
	at := 0
	for i := range table {
		before := at
		for at < marksLen && marks[at] <= uint64(i)<<shift {
			at++
		}
		table[i] = uint8(at)
		if at-before > most || i == len(table)-1 && int(s.code(top))-at > most {
			codeSome(s, s.codes, vals)
			return
		}
	}
	for i, v := range vals {
		at := table[min(uint64(v), top)>>shift]
		for at < marksLen && marks[at] <= uint64(v) {
			at++
		}
		s.codes[i] = at
	}
}

// chooseMarks takes the quantiles of a sample. A value that is several of them gets a code of its own.
func (c *Chunk) chooseMarks() {
	sample := make([]uint64, 0, sketchSample)
	for k := range sketchSample {
		if i := k * c.n / sketchSample; !c.Null(i) {
			sample = append(sample, c.raw(i))
		}
	}
	slices.Sort(sample)
	marks, last := c.sketch.marks[:0], uint64(0)
	for k := 1; k <= marksLen && len(sample) > 0 && len(marks) < marksLen; k++ {
		v := sample[(k*len(sample)-1)/(marksLen+1)]
		if v == last && v < math.MaxUint64 {
			v++
		}
		if v > last {
			marks, last = append(marks, v), v
		}
	}
	for i := len(marks); i < marksLen; i++ {
		c.sketch.marks[i] = math.MaxUint64
	}
	c.sketch.rows = c.n
}

// code returns how many marks are not above a raw value.
func (s *sketch) code(raw uint64) uint8 {
	marks := (*[marksLen]uint64)(s.marks)
	at := 0
	for step := 128; step > 0; step >>= 1 {
		next := at + step
		if marks[next-1] <= raw {
			at = next
		}
	}
	return uint8(at)
}

// codeSome codes raw values, four at a time: a search waits for each of its steps, so others go on meanwhile. No step
// branches, for nobody could foretell where to.
func codeSome[T uint32 | uint64](s *sketch, codes []uint8, raw []T) {
	marks := (*[marksLen]uint64)(s.marks)
	for ; len(raw) >= 4; codes, raw = codes[4:], raw[4:] {
		var a, b, c, d uint64
		v, w, x, y := uint64(raw[0]), uint64(raw[1]), uint64(raw[2]), uint64(raw[3])
		for step := uint64(128); step > 0; step >>= 1 {
			_, above := bits.Sub64(v, marks[(a+step-1)&0xff], 0)
			a += step &^ -above
			_, above = bits.Sub64(w, marks[(b+step-1)&0xff], 0)
			b += step &^ -above
			_, above = bits.Sub64(x, marks[(c+step-1)&0xff], 0)
			c += step &^ -above
			_, above = bits.Sub64(y, marks[(d+step-1)&0xff], 0)
			d += step &^ -above
		}
		codes[0], codes[1], codes[2], codes[3] = uint8(a), uint8(b), uint8(c), uint8(d)
	}
	for i, v := range raw {
		codes[i] = s.code(uint64(v))
	}
}

// Sketch returns a byte for each row that rises with its value, or nil if the chunk has none: rows with a lesser
// byte than a value's SketchCode hold a lesser value, rows with a greater one a greater value. Null rows have that of
// raw 0.
func (c *Chunk) Sketch() []uint8 {
	if c.sketch.codes == nil {
		return nil
	}
	return c.sketch.codes[:c.n]
}

// SketchCode returns the byte of a value (a TIMESTAMP in ms) between the bounds of MinMax.
func (c *Chunk) SketchCode(v int64) uint8 {
	if c.secs {
		v = floorDiv(v, 1000)
	}
	return c.sketch.code(uint64(v) - uint64(c.base))
}

func (s *sketch) clone(a *slab.Arena) sketch {
	return sketch{slab.Clone(a, s.codes), slab.Clone(a, s.marks), s.rows}
}

func (s *sketch) free(a *slab.Arena) {
	slab.Release(a, s.codes)
	slab.Release(a, s.marks)
	*s = sketch{}
}

func (s *sketch) bytes() int { return cap(s.codes) + 8*cap(s.marks) }
