package storage

import (
	"fmt"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// removeStep counts the events that a part removes; the removal is the transaction's.
type removeStep struct {
	event            schema.EventID
	rows             []uint32
	removed, missing int
}

func (p *Prepared) deleteEvents(c *change.DeleteEvents) error {
	if _, ok := p.schema.EventByID(c.Event); !ok {
		if c.Event == 0 || c.Event >= p.schema.NextEvent {
			return fmt.Errorf("the base has no event type %d", c.Event)
		}
		p.steps = append(p.steps, removeStep{missing: c.Rows()}) // dropped since the change was made
		return nil
	}
	rows, known := p.rowsOf(&c.IDs)
	r := tile.Removal{Event: c.Event}
	for i := range c.Rows() {
		at := i
		if c.Codes != nil {
			at = int(c.Codes[i])
		}
		if known[at] {
			r.Rows = append(r.Rows, rows[at])
			r.Times = append(r.Times, c.Times[i])
			r.Hashes = append(r.Hashes, c.Hashes[i])
		}
	}
	n := p.tx.Remove(&r)
	p.steps = append(p.steps, removeStep{c.Event, r.Rows, n, c.Rows() - n})
	return nil
}

// removeResent removes the stored events that those of a batch are to replace.
func (p *Prepared) removeResent(b *tile.Batch) {
	r := tile.Removal{Event: b.Event, ByID: true}
	for i, id := range b.IDs {
		if id != 0 && int(b.Rows[i]) < p.s.rows {
			r.Rows = append(r.Rows, b.Rows[i])
			r.Times = append(r.Times, b.Times[i])
			r.Hashes = append(r.Hashes, id)
		}
	}
	p.steps = append(p.steps, removeStep{event: b.Event, rows: r.Rows, removed: p.tx.Remove(&r)})
}

// rowsOf returns the rows of contacts, and which of them exist.
func (p *Prepared) rowsOf(ids *change.Strings) (rows []uint32, known []bool) {
	rows, known = make([]uint32, ids.Len()), make([]bool, ids.Len())
	for i := range rows {
		k := keyOf(ids.At(i))
		rows[i], known[i] = p.resolve(&k)
	}
	return rows, known
}

func (st removeStep) commit(s *Shard, r *change.Result) {
	s.touchEvents(st.event, st.rows)
	r.Removed += uint64(st.removed)
	r.Missing += uint64(st.missing)
}
