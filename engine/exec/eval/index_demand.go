package eval

import (
	"slices"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// An index is asked block by block, but built once for a chunk. The first block tells which walk over the blocks it belongs to,
// and so which rows will ask. Only the events that these rows can relate to are indexed. If other rows ask after all, the index
// is built a second time, for all rows.

// blockWalk is what a cursor goes through. It is a hint: whoever relies on it checks each block with demand.covers.
type blockWalk struct {
	sel    *selector // nil: nothing is known
	win    plan.Window
	wanted *[kernel.RowWords]uint64 // as cursor.wanted
}

// demand is the rows that an index serves.
type demand struct {
	all bool // any row of the chunk. Else:

	events   []schema.EventID
	win      plan.Window
	contacts [kernel.RowWords]uint64
}

// setAll makes d the demand of all rows of a chunk.
func (d *demand) setAll(w *Worker, chunk int) {
	d.all = true
	clear(d.contacts[copy(d.contacts[:], w.alive(chunk)):])
}

// setWalk makes d the demand of the rows of a block's walk.
func (d *demand) setWalk(w *Worker, s *Source) {
	walk := s.walk
	if walk.sel == nil {
		d.setAll(w, s.chunk)
		return
	}
	d.all = false
	d.events = walk.sel.events
	d.win = walk.win
	clear(d.contacts[:])
	for c := w.cursor(&selector{events: d.events}, d.win, s.chunk); c.advance(); {
		kernel.SetRows(&d.contacts, c.block.Rows())
	}
	alive := w.alive(s.chunk)
	kernel.And(d.contacts[:len(alive)], alive)
	if walk.wanted != nil {
		kernel.And(d.contacts[:], walk.wanted[:])
	}
}

// covers says whether some events of a block are among the rows. Those of deleted contacts need not be.
func (d *demand) covers(w *Worker, s *Source, rows []uint64) bool {
	if d.all {
		return true
	}
	walk := &s.walk
	if walk.sel == nil || !slices.Contains(d.events, s.event) || walk.win.From < d.win.From || walk.win.To > d.win.To {
		return false
	}
	defer w.Release(w.Mark())
	missing := w.Words(s.n)
	kernel.GatherBits(missing, &d.contacts, s.block.Rows())
	kernel.NotOf(missing, missing, s.n)
	kernel.And(missing, rows)
	alive, contacts := w.alive(s.chunk), s.block.Rows()
	for i := range scan.RowsOf(missing) {
		if row := contacts[i]; alive[row>>6]>>(row&63)&1 != 0 {
			return false
		}
	}
	return true
}

// prepare says whether an index is there for some events of a block. If not, it sets the demand that it must be built for, which
// with forAll is that of all rows at once.
func (x *chunkIndex) prepare(w *Worker, s *Source, rows []uint64, forAll bool) (ready bool) {
	switch {
	case x.chunk == s.chunk:
	case forAll:
		x.demand.setAll(w, s.chunk)
	default:
		x.demand.setWalk(w, s)
	}
	if x.demand.covers(w, s, rows) {
		return x.chunk == s.chunk
	}
	x.demand.setAll(w, s.chunk)
	return false
}
