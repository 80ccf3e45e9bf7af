package tables

import (
	"github.com/musterdb/muster/engine/exec/lookup"
	"github.com/musterdb/muster/storage/schema"
)

// Settling needs a second copy of all rows for a moment, and neither a write nor a start can be refused that memory. So a large
// look-up stays in its overlay, and statements copy only the columns that they read.

const (
	maxSettleBytes    = 64 << 20
	settleBytesPerRow = 350 // besides its values
)

func (r *Rows) canSettle() bool { return r.bytes+int64(r.n)*settleBytesPerRow <= maxSettleBytes }

// project returns a projection of the rows, or nil if there is no memory for it.
func (r *Rows) project(memory *lookup.Budget) *lookup.Columns {
	columns := r.reproject()
	if columns == nil && memory.Take(r.n*bytesPerKey) {
		keys := make([]string, 0, r.n)
		for e := range r.all {
			keys = append(keys, r.key(e))
		}
		columns = lookup.Project(keys, len(r.base.types), r.scan, memory)
	}
	if columns != nil {
		r.base.projected.Store(&settlement{r, columns})
	}
	return columns
}

// reproject derives a projection from the last one. It returns nil if there is none with the same keys.
func (r *Rows) reproject() *lookup.Columns {
	last := r.base.projected.Load()
	if last == nil || last.of.n != r.n {
		return nil
	}
	hasSameKeys := true
	isChanged := make([]bool, len(r.base.types))
	r.eachDifference(last.of, func(was, is row) {
		hasSameKeys = hasSameKeys && was != "" && is != ""
		if !hasSameKeys {
			return
		}
		before, after := was.cells(), is.cells()
		for column := range isChanged {
			if before.cellBytes() != after.cellBytes() {
				isChanged[column] = true
			}
		}
	})
	if !hasSameKeys {
		return nil
	}
	return last.columns.Reproject(isChanged, r.scan)
}

// forgetOutdatedProjection drops the last projection once many rows have changed, since it keeps those of its state in memory.
func (r *Rows) forgetOutdatedProjection() {
	if last := r.base.projected.Load(); last != nil && r.changes-last.of.changes > r.n/16 {
		r.base.projected.Store(nil)
	}
}

func (r *Rows) scan(column int, use func(schema.Value)) {
	for e := range r.all {
		if column == lookup.KeyColumn {
			use(schema.Value{Kind: schema.KindText, S: r.key(e)})
		} else {
			use(r.cell(e, column))
		}
	}
}
