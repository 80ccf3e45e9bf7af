package lookup

import (
	"math"
	"slices"

	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/storage/schema"
)

// Columns is all rows of one state of a look-up. It never changes.
type Columns struct {
	*Index
	columns []*Column

	// A projection has these instead.
	scan      Scan
	projected []lazy[Column]
}

// Cells returns a value of the i-th changed row. It is called once for each, column after column. A SET is any bytes in S.
type Cells func(i, column int) schema.Value

// Empty returns columns of some types without rows.
func Empty(types []schema.Type) *Columns {
	c := &Columns{Index: newIndex(nil)}
	for _, typ := range types {
		c.columns = append(c.columns, newColumn(typ, []int64{0}, []uint64{0}))
	}
	return c
}

// Value returns one of a row. A text refers to the column's memory.
func (c *Columns) Value(row uint32, column int) schema.Value { return c.columns[column].value(row) }

// Bytes returns the memory of the columns and their index.
func (c *Columns) Bytes() int64 {
	total := c.bytes()
	for _, column := range c.columns {
		total += column.bytes()
	}
	for i := range c.projected {
		if column := c.projected[i].built.Load(); column != nil {
			total += column.bytes()
		}
	}
	return total
}

// WithValues returns a later state with the same keys, in which some rows have changed. It shares the index and the columns that stay the
// same. It is nil if there is no memory for it.
func (c *Columns) WithValues(rows []uint32, cells Cells, memory *Budget) *Columns {
	return c.merged(c.Index, nil, rows, cells, memory)
}

// WithKeys is WithValues for other keys. kept[i] is the row whose values keys[i] keeps, or 0 if it is the next changed row.
func (c *Columns) WithKeys(keys []string, kept []uint32, cells Cells, memory *Budget) *Columns {
	if !memory.takeIndex(keys) {
		return nil
	}
	index := newIndex(keys)
	sources := make([]uint32, len(keys)+1)
	var changed []uint32
	for i, row := range index.order {
		sources[row] = kept[i]
		if kept[i] == 0 {
			changed = append(changed, row)
		}
	}
	return c.merged(index, sources, changed, cells, memory)
}

// merged returns the columns for an index. sources has the former number of each row, or is nil if all stay.
func (c *Columns) merged(index *Index, sources, changed []uint32, cells Cells, memory *Budget) *Columns {
	rows := len(index.order) + 1
	if !memory.Take(rows*buildBytesPerRow + len(changed)*buildBytesPerChange) {
		return nil
	}
	next := &Columns{Index: index, columns: slices.Clone(c.columns)}
	values := make([]schema.Value, len(changed))
	for number, old := range c.columns {
		isSame := sources == nil
		for i, row := range changed {
			values[i] = cells(i, number)
			isSame = isSame && old.has(row, &values[i])
		}
		if isSame {
			continue
		}
		next.columns[number] = old.merged(rows, sources, changed, values, memory)
		if next.columns[number] == nil {
			return nil
		}
	}
	return next
}

// Budget reserves the memory for building columns. The zero value grants everything.
type Budget struct {
	lease reserve.Lease
	taken int64
}

// Take reports whether so many more bytes may be allocated.
func (b *Budget) Take(bytes int) bool {
	b.taken += int64(bytes)
	return b.lease.Cover(b.taken) == nil
}

// takeTexts is Take for a textArray.
func (b *Budget) takeTexts(texts []string) bool {
	bytes := 4 * len(texts)
	for _, text := range texts {
		bytes += len(text)
	}
	return bytes <= math.MaxInt32 && b.Take(bytes) // Arrow's offsets have 32 bits
}

// takeIndex is Take for a newIndex.
func (b *Budget) takeIndex(keys []string) bool {
	return b.takeTexts(keys) && b.Take(len(keys)*indexBytesPerRow)
}
