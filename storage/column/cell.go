package column

import (
	"math"
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// Cell returns what the function Cell makes of row i of a property's chunk. The row must not be null.
func (c *Chunk) Cell(i int) int64 {
	switch c.typ.Kind {
	case schema.KindFloat:
		return int64(math.Float64bits(c.Float(i)))
	case schema.KindText:
		return int64(c.Code(i))
	case schema.KindSet:
		return int64(c.DictCode(i))
	}
	return c.Int(i)
}

// Cells turns the cells of one property back into values.
type Cells struct {
	Type        schema.Type
	Texts, Sets *Dict
}

// Value is the inverse of Cell. Texts alias the dictionary.
func (c *Cells) Value(cell int64) schema.Value {
	v := schema.Value{Kind: c.Type.Kind, Scale: c.Type.Scale}
	switch v.Kind {
	case schema.KindFloat:
		v.F = math.Float64frombits(uint64(cell))
	case schema.KindText:
		v.S = c.Texts.Text(uint32(cell))
	case schema.KindSet:
		entry := stringAsBytes(c.Sets.Text(uint32(cell)))
		n, _ := SetEntryLen(entry)
		for j := range n {
			v.Set = append(v.Set, c.Texts.Text(entryCode(entry, j)))
		}
		slices.Sort(v.Set)
	default:
		v.I = cell
	}
	return v
}
