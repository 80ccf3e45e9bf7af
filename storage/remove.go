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
	times            []int64 // for each of rows
	removed, missing int
}

// deleteEvents removes events. isReplaced says that the next part has their corrections.
func (p *Prepared) deleteEvents(c *change.DeleteEvents, isReplaced bool) error {
	if _, ok := p.schema.EventByID(c.Event); !ok {
		if c.Event == 0 || c.Event >= p.schema.NextEvent {
			return fmt.Errorf("the base has no event type %d", c.Event)
		}
		p.steps = append(p.steps, removeStep{missing: c.Rows()}) // dropped since the change was made
		return nil
	}
	rows, known := p.rowsOf(&c.IDs)
	r := tile.Removal{Event: c.Event}
	var places []int
	for i := range c.Rows() {
		at := i
		if c.Codes != nil {
			at = int(c.Codes[i])
		}
		if known[at] {
			r.Rows = append(r.Rows, rows[at])
			r.Times = append(r.Times, c.Times[i])
			r.Hashes = append(r.Hashes, c.Hashes[i])
			places = append(places, i)
		}
	}
	if isReplaced {
		r.Removed = make([]tile.Removed, len(places))
	}
	n := p.tx.Remove(&r)
	if isReplaced {
		p.replaced = scatter(r.Removed, places, c.Rows())
	}
	p.steps = append(p.steps, removeStep{c.Event, r.Rows, r.Times, n, c.Rows() - n})
	return nil
}

// replaceEvents removes the events that the rows of the next part replace.
func (p *Prepared) replaceEvents(c *change.DeleteEvents, next *change.Track) error {
	if err := p.deleteEvents(c, true); err != nil || next.Check == nil {
		return err
	}
	for row, old := range p.replaced {
		if old.Found {
			continue
		}
		if p.unreplaced == nil {
			p.unreplaced = map[*change.Track][]uint32{}
		}
		p.unreplaced[next] = append(p.unreplaced[next], uint32(row))
	}
	return nil
}

// Unreplaced returns, of the parts that have a Check, the rising rows whose old events are gone. Commit would store them all the same.
func (p *Prepared) Unreplaced() map[*change.Track][]uint32 { return p.unreplaced }

// removeByID removes the stored events that have the ids of a batch's, and returns them by its rows. Without anyTime they must have
// the same times too.
func (p *Prepared) removeByID(b *tile.Batch, anyTime bool) []tile.Removed {
	r := tile.Removal{Event: b.Event, ByID: true}
	var places []int
	for i, id := range b.IDs {
		if id == 0 {
			continue
		}
		ms, mayExist := b.Times[i], int(b.Rows[i]) < p.s.rows
		if anyTime {
			ms, mayExist = p.tx.TimeOfID(b.Event, b.Rows[i], id)
		}
		if mayExist {
			r.Rows = append(r.Rows, b.Rows[i])
			r.Times = append(r.Times, ms)
			r.Hashes = append(r.Hashes, id)
			places = append(places, i)
		}
	}
	r.Removed = make([]tile.Removed, len(places))
	p.steps = append(p.steps, removeStep{event: b.Event, rows: r.Rows, times: r.Times, removed: p.tx.Remove(&r)})
	return scatter(r.Removed, places, len(b.Rows))
}

// scatter returns n elements, of which those in some places are given.
func scatter(some []tile.Removed, places []int, n int) []tile.Removed {
	all := make([]tile.Removed, n)
	for i, place := range places {
		all[place] = some[i]
	}
	return all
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

// timesOfRemoved returns Edited.Times.
func (st removeStep) timesOfRemoved() []int64 {
	if st.removed == 0 {
		return []int64{}
	}
	return st.times
}

func (st removeStep) commit(s *Shard, r *change.Result) {
	s.touchEvents(st.event, st.rows)
	r.Removed += uint64(st.removed)
	r.Missing += uint64(st.missing)
}
