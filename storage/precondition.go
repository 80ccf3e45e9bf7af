package storage

import (
	"bytes"
	"slices"
	"strconv"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// Preconditions are checked against the shard as it is before the change, and before anything of the change is prepared. So a stale row leaves
// no trace: no tombstone, no watermark and no text in a dictionary.

// foundRows spares an UPDATE the second search for its contacts.
type foundRows struct {
	of   *change.Upsert
	rows []uint32
}

// withoutStale returns a part without the rows that its precondition rules out; nil if none is left. isOnly says that the change has no other part.
func (p *Prepared) withoutStale(part change.Part, isOnly bool) change.Part {
	precondition := change.PreconditionOf(part)
	if precondition == nil {
		return part
	}
	stale := make([]bool, change.PartRowCount(part))
	switch c := part.(type) {
	case *change.Objects:
		p.checkObjects(c, stale)
	case *change.Delete:
		p.checkContacts(&change.Upsert{IDs: c.IDs, Precondition: precondition}, stale)
	case *change.Upsert:
		if rows := p.checkContacts(c, stale); isOnly {
			p.found = foundRows{c, rows}
		}
	}
	if !precondition.OnlyChecks && !slices.Contains(stale, true) {
		return part
	}
	for i, isStale := range stale {
		if isStale {
			p.dropped.Stale = append(p.dropped.Stale, rowKeyOf(part, i))
		}
	}
	return change.Filter(part, func(i int) bool { return !stale[i] && !precondition.OnlyChecks })
}

func rowKeyOf(part change.Part, i int) change.RowKey {
	if c, ok := part.(*change.Objects); ok {
		return change.RowKey{Contact: string(c.Contact(i)), Object: string(c.Objects.At(i))}
	}
	if c, ok := part.(*change.Upsert); ok && c.IntegerIDs != nil {
		return change.RowKey{Contact: strconv.FormatInt(c.IntegerIDs[i], 10)}
	}
	return change.RowKey{Contact: string(change.ContactIDs(part).At(i))}
}

// checkContacts marks the stale rows of a part, and returns the shard's rows of the contacts that exist.
func (p *Prepared) checkContacts(c *change.Upsert, stale []bool) []uint32 {
	rows, missing := p.findExisting(c)
	if c.OnlyNew {
		markAll(stale, allBut(len(stale), missing))
		p.dropped.Skipped += uint64(len(rows))
		return rows
	}
	markAll(stale, missing)
	p.dropped.Missing += uint64(len(missing))
	byPlace := rows
	if len(missing) > 0 { // these are compared with row 0, and stay stale
		byPlace = make([]uint32, len(stale))
		for k, i := range allBut(len(stale), missing) {
			byPlace[i] = rows[k]
		}
	}
	for k := range c.Precondition.Cells {
		read := &c.Precondition.Cells[k]
		// An attribute that was dropped, or has got another type, makes the writer bind its statement again.
		if attr, ok := p.schema.AttrByID(schema.AttrID(read.ID)); ok && attr.Type == read.Type {
			markChanged(stale, p.s.AttrChunks(attr.ID), byPlace, read)
		} else {
			markAll(stale, allBut(len(stale), nil))
		}
	}
	return rows
}

func markAll(stale []bool, places []uint32) {
	for _, i := range places {
		stale[i] = true
	}
}

// comparedRun is the most neighbouring cells that are decoded at once.
const comparedRun = 1024

// markChanged compares an attribute of each row of a part with what was read.
func markChanged(stale []bool, stored []column.AttrChunk, rows []uint32, read *change.Column) {
	var buffer column.TextBuffer
	nextRun := 0
	for i := 0; i < len(rows); {
		c, at := column.CellAt(stored, rows[i])
		isClose := i >= nextRun && i+denseGap < len(rows) && rows[i+denseGap]-rows[i] < comparedRun/4
		if isClose && c != nil && c.Enc() != column.Plain && !stored[rows[i]/schema.ChunkRows].Sparse() {
			equal := equalRun(c, rows, read, i)
			// Rows that a query has reordered may be close and not ascend. A short run has not paid for its decoding.
			if equal < denseGap {
				nextRun = i + comparedRun/4
			}
			if equal > 0 {
				i += equal
				continue
			}
		}
		stale[i] = stale[i] || !isAsRead(c, at, read, i, &buffer)
		i++
	}
}

// equalRun returns how many rows from one on are certainly as they were read. It serves the rows of an UPDATE, which lie close together
// in the dense chunk c.
func equalRun(c *column.Chunk, rows []uint32, read *change.Column, from int) int {
	isText := read.Type.Kind == schema.KindText
	if !isText && len(read.Ints) == 0 {
		return 0
	}
	var room [comparedRun]int64
	first := int(rows[from] % schema.ChunkRows)
	cells := room[:min(comparedRun, c.Len()-first)]
	c.ReadInts(cells, first)
	rows = rows[from:]
	if !isText && read.Ops == nil && c.NullCount() == 0 {
		return equalInts(cells, rows, read.Ints[from:])
	}
	var texts [64]string // of the first codes, which are the frequent ones
	var buffer column.TextBuffer
	for k, row := range rows {
		at, i := int(row-rows[0]), from+k
		var isEqual bool
		switch op := read.Op(i); {
		case uint(at) >= uint(len(cells)) || c.Null(first+at) != (op == change.OpNull):
		case op != change.OpSet:
			isEqual = true
		case !isText:
			isEqual = cells[at] == read.Ints[i]
		case cells[at] >= int64(len(texts)):
			isEqual = bytes.Equal(c.TextIn(&buffer, first+at), read.Text(i))
		default:
			if texts[cells[at]] == "" {
				texts[cells[at]] = c.Dict().Text(uint32(cells[at]))
			}
			isEqual = texts[cells[at]] == string(read.Text(i))
		}
		if !isEqual {
			return k
		}
	}
	return len(rows)
}

// equalInts is equalRun without nulls. cells begins at the first of the rows.
func equalInts(cells []int64, rows []uint32, read []int64) int {
	first := rows[0]
	for k, value := range read[:len(rows)] {
		if at := uint(rows[k] - first); at >= uint(len(cells)) || cells[at] != value {
			return k
		}
	}
	return len(rows)
}

// isAsRead says whether a stored cell is what a precondition expects for its row i. c is nil for a null.
func isAsRead(c *column.Chunk, at int, read *change.Column, i int, buffer *column.TextBuffer) bool {
	switch op := read.Op(i); {
	case op != change.OpSet || c == nil:
		return (c == nil) == (op == change.OpNull)
	case len(read.Ints) > 0:
		return c.Int(at) == read.Ints[i]
	case read.Type.Kind == schema.KindText:
		return bytes.Equal(c.TextIn(buffer, at), read.Text(i))
	}
	return change.OpSet.Expects(c.Value(at), read.Value(i))
}

// checkObjects marks the stale rows of a part.
func (p *Prepared) checkObjects(c *change.Objects, stale []bool) {
	ev, known := p.schema.EventByID(c.Event)
	isOutdated := !known || slices.ContainsFunc(c.Precondition.Cells, func(read change.Column) bool {
		prop, ok := ev.PropByID(schema.PropID(read.ID))
		return !ok || prop.Type != read.Type
	})
	objects := map[uint32]map[string]tile.Ref{} // by contact and id
	readers := make([]tile.PropReader, len(c.Precondition.Cells))
	var buffer column.TextBuffer
	for i := range stale {
		var object tile.Ref
		row, exists := p.s.Lookup(c.Contact(i))
		if exists {
			if objects[row] == nil {
				objects[row] = p.s.Events.ObjectsOf(c.Event, row)
			}
			object, exists = objects[row][string(c.Objects.At(i))]
		}
		switch mustBeNew := c.If == change.MustBeNew; {
		case exists && mustBeNew:
			p.dropped.Skipped++
		case !exists && !mustBeNew:
			p.dropped.Missing++
		}
		stale[i] = isOutdated || exists == (c.If == change.MustBeNew)
		for k := 0; k < len(readers) && exists && !stale[i]; k++ {
			read := &c.Precondition.Cells[k]
			cell, at := readers[k].At(object.Block, schema.PropID(read.ID), object.Index)
			stale[i] = !isAsRead(cell, at, read, i, &buffer)
		}
	}
}
