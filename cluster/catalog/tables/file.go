package tables

import (
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/storage/change"
)

// FromFile returns the change that stores rows of a look-up that were read from a file.
func FromFile(in *ingest.LookupRows) *Change {
	ch := &Change{Rows: make([]Row, in.Keys.Len()), Extended: in.Inferred}
	for i := range ch.Rows {
		ch.Rows[i].Key = string(in.Keys.At(i))
		for c := range in.Columns {
			col := &in.Columns[c]
			if col.Op(i) != change.OpSkip {
				ch.Rows[i].Cells = append(ch.Rows[i].Cells, Cell{Column: int(col.ID), Value: col.Stored(i)})
			}
		}
	}
	return ch
}
