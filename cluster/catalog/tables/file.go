package tables

import (
	"slices"

	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/storage/change"
)

// FromFile returns the change that stores rows of a look-up that were read from a file.
func FromFile(in *ingest.LookupRows) *Change {
	ch := &Change{Rows: make([]Row, in.Keys.Len()), Extended: in.Inferred}
	var cells []Cell
	for i := range ch.Rows {
		cells = roomForCells(cells, len(in.Columns), len(ch.Rows)-i)
		for c := range in.Columns {
			col := &in.Columns[c]
			if col.Op(i) != change.OpSkip {
				cells = append(cells, Cell{Column: int(col.ID), Value: col.Stored(i)})
			}
		}
		ch.Rows[i] = Row{Key: string(in.Keys.At(i)), Cells: slices.Clip(cells)}
	}
	return ch
}
