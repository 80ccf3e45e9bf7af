package groupby

import (
	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/internal/hashtable"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/column"
)

// codeOrdinals maps the dictionary codes of one property to array indexes (ordinals), without reading texts. The ordinal is
// the code itself, unless the dictionary has far more codes than the statement reads rows. The zero value is ready for use.
type codeOrdinals struct {
	dict   *column.Dict
	texts  vector.Dictionary       // dict as a vector.Dictionary
	size   int                     // the dictionary's length at first use; the view has no later code
	sparse *hashtable.Table[int64] // nil means a code is its ordinal
}

// len returns an exclusive upper bound of the ordinals.
func (c *codeOrdinals) len() int {
	if c.sparse != nil {
		return c.sparse.Len()
	}
	return c.size
}

// code returns the code that has an ordinal.
func (c *codeOrdinals) code(ordinal int) uint32 {
	if c.sparse != nil {
		return uint32(c.sparse.Column(0)[ordinal])
	}
	return uint32(ordinal)
}

// begin chooses between the direct and the sparse form on its first call.
func (c *codeOrdinals) begin(g *grouper, v *vector.Vector) {
	if c.dict != nil {
		return
	}
	c.dict = v.Stored()
	c.texts = v.Dict
	c.size = c.dict.Len()
	if c.size > max(cheapCodes, codesPerRow*g.prog.rows) {
		c.sparse = &hashtable.Table[int64]{}
	}
}

// intern returns the ordinals of non-null rows, indexed by row. The result is valid until the next call.
func (c *codeOrdinals) intern(g *grouper, v *vector.Vector, rows []uint32) ([]int32, error) {
	c.begin(g, v)
	ordinals := scan.Sized(&g.texts, v.Len())
	if c.sparse == nil {
		g.widenCodes(ordinals, v, 0)
		return ordinals, nil
	}
	memory := hashtable.Memory{Charge: g.chargeStep, Spare: g.table.Budget() / 256}
	return ordinals, c.sparse.Intern(memory, ordinals, [][]int64{g.w.Ints(v)}, rows, nil)
}

// widenCodes sets ordinals[row] to the code of each row of a TEXT, plus an offset. That of a null means nothing.
func (g *grouper) widenCodes(ordinals []int32, v *vector.Vector, offset int64) {
	switch v.Width() {
	case 2:
		widen(ordinals, v.U16(), v.Base()+offset)
	case 4:
		widen(ordinals, v.U32(), v.Base()+offset)
	default:
		widen(ordinals, g.w.Ints(v), offset)
	}
}

func widen[C aggregate.Word](ordinals []int32, codes []C, base int64) {
	codes = codes[:len(ordinals)]
	for i, code := range codes {
		ordinals[i] = int32(base + int64(code))
	}
}
