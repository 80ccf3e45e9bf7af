package ingest

import (
	"fmt"

	"github.com/musterdb/muster/storage/change"
)

// Upper bounds on a row's overhead in a change, excluding its texts. See change.Size.
const (
	perRow  = 512
	perCell = 96
)

// checkSizes rejects oversized rows here, because a shard could only refuse their whole block.
func (t *mappedBatch) checkSizes(cols []change.Column) {
	total := 0 // an upper bound for any single row
	for i := range cols {
		total += len(cols[i].Texts.Bytes)
	}
	most := change.MaxRowSize - perRow - perCell*len(cols)
	if total <= most {
		return
	}
	sizes := make([]int, t.b.Rows)
	for i := range cols {
		addSizes(sizes, &cols[i])
	}
	for i, size := range sizes {
		if size > most {
			t.reject(i, "", fmt.Sprintf("the texts of the row take %d bytes together; the most is %d", size, most))
		}
	}
}

// addSizes adds a column's text bytes to the size of each row.
func addSizes(sizes []int, c *change.Column) {
	switch {
	case len(c.Texts.Off) == 0:
	case c.SetOff != nil:
		for i := range sizes {
			for j := range c.SetLen(i) {
				sizes[i] += len(c.SetElem(i, j)) + 8
			}
		}
	default:
		for i := range sizes {
			sizes[i] += len(c.Text(i))
		}
	}
}
