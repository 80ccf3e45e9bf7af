package storage

import (
	"fmt"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// A row of a Track gets its serial (schema.PropSerial) from the event that it corrects, or else from its part, as the copies of a merge
// do, or else a new one if it fires a trigger.

// SerialSeeds says whether the new events of a type get serials in the change at hand. The seed must be the same on all replicas, and
// differ between changes that store events.
type SerialSeeds func(schema.EventID) (seed uint64, wanted bool)

// DrawSerials has new events get serials from now on.
func (s *Shard) DrawSerials(seeds SerialSeeds) { s.serialSeeds = seeds }

// PrepareSerials prepares a change that gives stored events serials.
func (s *Shard) PrepareSerials(serials []tile.NewSerial) *Prepared {
	s.created = s.created[:0]
	p := &Prepared{s: s, tx: s.store.Begin(), schema: s.schema, next: s.rows}
	p.tx.SetSerials(serials)
	return p
}

// traceLineage removes the events that a part corrects by their ids, and gives its batch the serials and the lineage.
func (p *Prepared) traceLineage(st *trackStep, c *change.Track) error {
	b := &st.batch
	if c.Corrects || c.Messages.Resent {
		st.replaced = p.removeByID(b, c.Corrects)
	}
	origins, err := takeColumn(b, schema.PropOrigin, schema.KindText)
	if err != nil {
		return err
	}
	if p.s.records && (st.replaced != nil || origins != nil) {
		b.Lineage = make([]tile.Lineage, len(b.Rows))
	}
	for i := range b.Lineage {
		b.Lineage[i].Corrects = st.corrects(i)
		if origins != nil && origins.Op(i) == change.OpSet {
			b.Lineage[i].Origin = origins.Text(i)
		}
	}
	return p.setSerials(st, c)
}

func (st *trackStep) corrects(row int) bool { return st.replaced != nil && st.replaced[row].Found }

func (p *Prepared) setSerials(st *trackStep, c *change.Track) error {
	var seed uint64
	var fires bool
	if p.s.serialSeeds != nil {
		seed, fires = p.s.serialSeeds(c.Event)
	}
	if !fires && !slices.ContainsFunc(st.replaced, func(r tile.Removed) bool { return r.Serial != 0 }) {
		return nil
	}
	given, err := takeColumn(&st.batch, schema.PropSerial, schema.KindKey)
	if err != nil {
		return err
	}
	serials := change.Column{ID: uint32(schema.PropSerial), Type: schema.Type{Kind: schema.KindKey}, Ints: make([]int64, c.Rows())}
	for i := range serials.Ints {
		switch {
		case st.corrects(i):
			serials.Ints[i] = int64(st.replaced[i].Serial)
		case given != nil && given.Op(i) == change.OpSet:
			serials.Ints[i] = given.Ints[i]
		case fires:
			// Two shards may have the same seed, and a merge brings their events together. The contacts keep these apart.
			p.serials++
			serials.Ints[i] = int64(xxh3.HashSeed(c.Contact(i), seed+p.serials*oddStep) | 1)
		}
		if serials.Ints[i] == 0 {
			if serials.Ops == nil {
				serials.Ops = slices.Repeat([]change.Op{change.OpSet}, c.Rows())
			}
			serials.Ops[i] = change.OpNull
		}
	}
	st.batch.Props = append(slices.Clip(st.batch.Props), serials)
	return nil
}

// oddStep puts the seeds of two rows far apart. With seeds that are close, the hashes of short ids that are close can be equal.
const oddStep = 0x9E3779B97F4A7C15

// takeColumn takes a hidden property out of a batch, and returns it or nil.
func takeColumn(b *tile.Batch, prop schema.PropID, kind schema.Kind) (*change.Column, error) {
	for i := range b.Props {
		col := &b.Props[i]
		if col.ID != uint32(prop) {
			continue
		}
		if col.Type.Kind != kind {
			return nil, fmt.Errorf("the hidden property %d is %v, the change holds %v", prop, kind, col.Type)
		}
		b.Props = slices.Concat(b.Props[:i], b.Props[i+1:])
		return col, col.Check(len(b.Rows))
	}
	return nil, nil
}

// lastOfEachID returns a part without the rows whose contact and event id a later row has.
func lastOfEachID(c *change.Track) *change.Track {
	if c.EventIDs == nil {
		return c
	}
	type event struct {
		contact string
		id      uint64
	}
	last := make(map[event]int, c.Rows())
	for i, id := range c.EventIDs {
		last[event{string(c.Contact(i)), id}] = i
	}
	isLast := func(i int) bool { return c.EventIDs[i] == 0 || last[event{string(c.Contact(i)), c.EventIDs[i]}] == i }
	return change.Filter(c, isLast).(*change.Track)
}
