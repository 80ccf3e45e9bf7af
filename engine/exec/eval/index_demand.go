package eval

import (
	"slices"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// An event index is probed block by block, but built once for a chunk. The first probing block identifies the scan that it
// belongs to, and so predicts the rows that will probe. Only events that these rows can match are indexed. If the prediction
// fails, the index is rebuilt for all rows.

// blockScan describes the scan of a cursor. It is only a hint: verify each block with demand.covers.
type blockScan struct {
	sel    *selector // nil means nothing is known
	win    plan.Window
	wanted *[kernel.RowWords]uint64 // as cursor.wanted
}

// demand is the set of probing rows that an index was built for.
type demand struct {
	all bool // any row of the chunk; otherwise the fields below apply

	events   []schema.EventID
	win      plan.Window
	contacts [kernel.RowWords]uint64
}

// setAll makes d the demand of all rows of a chunk.
func (d *demand) setAll(w *Worker, chunk int) {
	d.all = true
	clear(d.contacts[copy(d.contacts[:], w.alive(chunk)):])
}

// setScan sets d to the rows of the scan that the block belongs to.
func (d *demand) setScan(w *Worker, s *Source) {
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

// covers reports whether the demand includes the given events of a block, ignoring those of deleted contacts.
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
	alive := w.alive(s.chunk)
	contacts := s.block.Rows()
	for i := range scan.RowsOf(missing) {
		if row := contacts[i]; alive[row>>6]>>(row&63)&1 != 0 {
			return false
		}
	}
	return true
}

// prepare reports whether the current index can serve the given events. If not, it sets the demand to build it for. forAll
// skips the prediction and demands all rows.
func (x *chunkIndex) prepare(w *Worker, s *Source, rows []uint64, forAll bool) (ready bool) {
	switch {
	case x.chunk == s.chunk:
	case forAll:
		x.demand.setAll(w, s.chunk)
	default:
		x.demand.setScan(w, s)
	}
	if x.demand.covers(w, s, rows) {
		return x.chunk == s.chunk
	}
	x.demand.setAll(w, s.chunk)
	return false
}
