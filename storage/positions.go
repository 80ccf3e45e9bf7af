package storage

import (
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// writePositions reads and writes the positionsColumn of one attribute for the rows of an upsert. The upsert gets that column only
// if a position changes, so an attribute that no stream writes costs nothing.
type writePositions struct {
	upsert  *orderedRows
	attr    schema.AttrID
	stored  []column.AttrChunk
	changed *change.Column
}

func (o *orderedRows) positionsOf(attr schema.AttrID) writePositions {
	return writePositions{upsert: o, attr: attr, stored: o.s.AttrChunks(attr | positionsColumn)}
}

// last returns the position of the last write of the cell that row i of the upsert writes, or 0.
func (w *writePositions) last(i int) int64 {
	row := w.upsert.rows[i]
	position, pending := w.upsert.order.positions[cell{row, w.attr}]
	if !pending {
		position, _ = intAt(w.stored, row)
	}
	return position
}

// set notes the position, or 0, with which row i of the upsert writes its cell.
func (w *writePositions) set(i int, position int64) {
	if position == w.last(i) {
		return
	}
	o := w.upsert
	if w.changed == nil {
		id := w.attr | positionsColumn
		w.changed = &change.Column{ID: uint32(id), Type: positionType, Ops: make([]change.Op, len(o.rows))}
		w.changed.Ints = make([]int64, len(o.rows))
		o.hidden = append(o.hidden, upsertColumn{src: w.changed, attr: id})
	}
	if o.order.positions == nil {
		o.order.positions = make(map[cell]int64, len(o.rows))
	}
	o.order.positions[cell{o.rows[i], w.attr}] = position
	w.changed.Ints[i] = position
	w.changed.Ops[i] = change.OpSet
	if position == 0 {
		w.changed.Ops[i] = change.OpNull
	}
}

// withdraw notes an author's null in row i of the upsert, and returns what it does to the value.
func (w *writePositions) withdraw(i int, authorship int64) change.Op {
	last := w.last(i)
	switch {
	case last == 0, change.IsWithdrawn(last):
		w.set(i, change.Withdrawn(authorship))
	case change.SameAuthor(authorship, last):
		w.set(i, change.Withdrawn(authorship))
		return change.OpNull
	}
	return change.OpSkip
}

// clearWritten takes the positions from the cells to which a statement or a file gives write times.
func (w *writePositions) clearWritten(times *change.Column) {
	if len(w.stored) == 0 && w.upsert.order.positions == nil {
		return
	}
	for i := range w.upsert.rows {
		if times.Op(i) != change.OpSkip {
			w.set(i, 0)
		}
	}
}
