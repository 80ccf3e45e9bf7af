package groupby

import (
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/column"
)

// codeNumbers gives the codes of one property places in an array, without reading a text. The place is the code itself, unless the
// dictionary has far more codes than the statement reads rows. The zero value has met no code.
type codeNumbers struct {
	dict   *column.Dict
	texts  vector.Dictionary    // the same
	size   int                  // of the dictionary when it was met: the view has no later code
	sparse *aggregate.WordTable // nil: a code is its number
}

// len returns a number above all that were given out.
func (c *codeNumbers) len() int {
	if c.sparse != nil {
		return c.sparse.Len()
	}
	return c.size
}

// code returns the code that has a number.
func (c *codeNumbers) code(number int) uint32 {
	if c.sparse != nil {
		return uint32(c.sparse.Word(int32(number)))
	}
	return uint32(number)
}

// codes returns the codes that have some numbers. It may return numbers itself.
func (c *codeNumbers) codes(numbers []uint32) []uint32 {
	if c.sparse == nil {
		return numbers
	}
	codes := make([]uint32, len(numbers))
	for i, number := range numbers {
		codes[i] = c.code(int(number))
	}
	return codes
}

// begin chooses the form for the dictionary of a vector of the property, unless that is done.
func (c *codeNumbers) begin(g *grouper, v *vector.Vector) {
	if c.dict != nil {
		return
	}
	c.dict = v.Stored()
	c.texts = v.Dict
	c.size = c.dict.Len()
	if c.size > max(fewCodes, codesPerRow*g.prog.rows) {
		c.sparse = &aggregate.WordTable{}
	}
}

// number returns the numbers of some rows of the property, none of them null, by row and until the next call.
func (c *codeNumbers) number(g *grouper, v *vector.Vector, rows []uint32) ([]int32, error) {
	c.begin(g, v)
	numbers := scan.Sized(&g.texts, v.Len())
	if c.sparse == nil {
		g.widenCodes(numbers, v, 0)
		return numbers, nil
	}
	words := g.w.Ints(v)
	for batch := range slices.Chunk(rows, aggregate.ProbeBatch) {
		if err := g.reserve(c.sparse.Growth(len(batch))); err != nil {
			return nil, err
		}
		c.sparse.Number(numbers, words, batch)
	}
	return numbers, nil
}

// widenCodes sets numbers[row] to the code of each row of a TEXT, plus an offset. That of a null means nothing.
func (g *grouper) widenCodes(numbers []int32, v *vector.Vector, offset int64) {
	switch v.Width() {
	case 2:
		widen(numbers, v.U16(), v.Base()+offset)
	case 4:
		widen(numbers, v.U32(), v.Base()+offset)
	default:
		widen(numbers, g.w.Ints(v), offset)
	}
}

func widen[C aggregate.Word](numbers []int32, codes []C, base int64) {
	codes = codes[:len(numbers)]
	for i, code := range codes {
		numbers[i] = int32(base + int64(code))
	}
}

// bytes returns the memory of the numbers.
func (c *codeNumbers) bytes() int64 {
	if c.sparse == nil {
		return 0
	}
	return c.sparse.Bytes()
}
