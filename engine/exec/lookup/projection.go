package lookup

import (
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// A look-up that is too large to be copied whole stays in its owner's rows. Its Columns are then a projection: they have the keys, and
// each column from its first use. Value, WithValues and WithKeys do not apply to them.

// Scan calls use with the value of a column in each row, in the order of the keys.
type Scan func(column int, use func(schema.Value))

// Project returns the projection of rows with some keys and so many columns, or nil if there is no memory for it.
func Project(keys []string, columns int, scan Scan, memory *Budget) *Columns {
	if !memory.takeIndex(keys) {
		return nil
	}
	return &Columns{Index: newIndex(keys), scan: scan, projected: make([]lazy[Column], columns)}
}

// Reproject returns the projection of another state with the same keys. It shares the index and the unchanged columns.
func (c *Columns) Reproject(isChanged []bool, scan Scan) *Columns {
	next := &Columns{Index: c.Index, scan: scan, projected: make([]lazy[Column], len(c.projected))}
	for number := range c.projected {
		if !isChanged[number] {
			next.projected[number].built.Store(c.projected[number].built.Load())
		}
	}
	return next
}

// column returns a stored or a projected one. The latter is nil while building it does not pay, or there is no memory for that.
func (c *Columns) column(number int, typ schema.Type, d Demand) *Column {
	if c.scan == nil {
		return c.columns[number]
	}
	rows := len(c.order) + 1
	return c.projected[number].get(rows, d, func(memory *Budget) *Column {
		if !memory.Take(rows * projectBytesPerRow) {
			return nil
		}
		return c.project(number, typ, memory)
	})
}

// What a row and a distinct text take at most while a column is projected, besides the text's bytes.
const (
	projectBytesPerRow  = 16
	projectBytesPerText = 80
)

func (c *Columns) project(number int, typ schema.Type, memory *Budget) *Column {
	words := make([]int64, len(c.order)+1)
	valid := make([]uint64, kernel.Words(len(words)))
	var texts []string
	codes := map[string]int64{}
	rows, fits := c.order, true
	c.scan(number, func(v schema.Value) {
		row := rows[0]
		rows = rows[1:]
		if v.Null() || !fits {
			return
		}
		valid[row>>6] |= 1 << (row & 63)
		words[row] = wordOf(&v)
		if typ.Kind != schema.KindText {
			return
		}
		code, known := codes[v.S]
		if !known {
			code = int64(len(texts))
			codes[v.S] = code
			texts = append(texts, v.S)
			fits = memory.Take(projectBytesPerText)
		}
		words[row] = code
	})
	if !fits {
		return nil
	}
	return newColumn(typ, words, valid).withTexts(texts, memory)
}
