package storage

import (
	"slices"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
	"github.com/musterdb/muster/storage/tile"
)

// An export copies the contacts of a shard into one or several others, with what only shards know: write times, message ids, serials and
// watermarks. It comes in pieces that are small enough to commit without a stall. Unlike an image it has nothing of deleted contacts.

// The first byte of a piece.
const (
	pieceChange     = 1 // an encoded change
	pieceWatermarks = 2 // see exportWatermarks
)

// A piece ends with the row that reaches one of these.
const (
	pieceRows  = 4096
	pieceBytes = 512 << 10
	cellBytes  = 8 // what a cell counts beside its texts
)

// SchemaPiece returns the piece with which an import begins.
func SchemaPiece(sch *schema.Schema) []byte { return pieceOf(&change.Schema{To: sch}) }

func pieceOf(part change.Part) []byte {
	return change.Encode([]byte{pieceChange}, &change.Change{Parts: []change.Part{part}})
}

// Export gives each target the pieces for PrepareImport. targetOf has an index into targets for each live row. The contacts of a target
// get its next rows, in the order of their present ones. Values that a pending change of types has made are left out.
func Export(v *View, targetOf []uint8, targets []func(piece []byte) error) error {
	x := &exporter{View: v, targetOf: targetOf, targets: targets, batches: make([]exportBatch, len(targets))}
	if err := x.exportContacts(); err != nil {
		return err
	}
	for i := range v.schema.Events {
		if err := x.exportEvents(&v.schema.Events[i]); err != nil {
			return err
		}
	}
	return x.exportWatermarks()
}

type exporter struct {
	*View
	targetOf []uint8
	targets  []func([]byte) error
	batches  []exportBatch     // by target
	event    *schema.EventType // of the rows in batches; nil for contacts
	id       []byte
}

// exportBatch is the rows of a target's next piece.
type exportBatch struct {
	cells             change.Rows
	contacts, objects change.Strings
	times             []int64
	eventIDs          []uint64
	bytes             int
}

func (b *exportBatch) put(id uint32, typ schema.Type, v schema.Value) {
	b.cells.Put(id, typ, change.OpSet, v)
	b.bytes += cellBytes + len(v.S)
	for _, text := range v.Set {
		b.bytes += cellBytes + len(text)
	}
}

func (b *exportBatch) part(ev *schema.EventType) change.Part {
	switch {
	case ev == nil:
		return &change.Upsert{IDs: b.contacts, Cols: b.cells.Columns()}
	case ev.Object:
		return &change.Objects{Event: ev.ID, IDs: b.contacts, Objects: b.objects, Props: b.cells.Columns()}
	}
	events := &change.Track{Event: ev.ID, IDs: b.contacts, Times: b.times, Props: b.cells.Columns()}
	if slices.Max(b.eventIDs) != 0 {
		events.EventIDs = b.eventIDs
	}
	return events
}

// beginRow adds a row of a contact to the batch of its target, and returns that batch.
func (x *exporter) beginRow(row uint32) (*exportBatch, error) {
	target := int(x.targetOf[row])
	b := &x.batches[target]
	if b.cells.Len() >= pieceRows || b.bytes >= pieceBytes {
		if err := x.flush(target); err != nil {
			return nil, err
		}
	}
	x.id = x.AppendID(x.id[:0], row)
	b.cells.Begin()
	b.contacts.Append(x.id)
	b.bytes += len(x.id)
	return b, nil
}

func (x *exporter) flush(target int) error {
	b := x.batches[target]
	if b.cells.Len() == 0 {
		return nil
	}
	x.batches[target] = exportBatch{}
	return x.targets[target](pieceOf(b.part(x.event)))
}

func (x *exporter) flushAll() error {
	for target := range x.targets {
		if err := x.flush(target); err != nil {
			return err
		}
	}
	return nil
}

func (x *exporter) exportContacts() error {
	cols := slices.DeleteFunc(slices.Clone(x.cols), func(col attrColumn) bool {
		_, declared := x.schema.AttrByID(ownerOf(col.id))
		return !declared
	})
	for row := range uint32(x.rows) {
		if !x.Alive(row) {
			continue
		}
		b, err := x.beginRow(row)
		if err != nil {
			return err
		}
		for i := range cols {
			if values, place := column.CellAt(cols[i].chunks, row); values != nil {
				b.put(uint32(cols[i].id), cols[i].typ, values.Value(place))
			}
		}
		for i := range x.rosters {
			if joined, member := x.Joined(x.rosters[i].id, row); member {
				b.put(uint32(x.rosters[i].id), schema.MemberType, schema.Value{Kind: schema.MemberType.Kind, I: joined})
			}
		}
	}
	return x.flushAll()
}

// exportEvents goes in the stored order, which keeps that of a contact's events at equal times.
func (x *exporter) exportEvents(ev *schema.EventType) error {
	x.event = ev
	props := append(slices.Clip(ev.Props), schema.Property{ID: schema.PropSerial, Type: schema.Type{Kind: schema.KindKey}})
	for chunk := range x.Chunks() {
		events := x.Tile(ev.ID, chunk)
		if events == nil {
			continue
		}
		for _, block := range events.Blocks() {
			if err := x.exportBlock(block, chunk, props); err != nil {
				return err
			}
		}
	}
	return x.flushAll()
}

func (x *exporter) exportBlock(block tile.Block, chunk int, props []schema.Property) error {
	values := make([]column.Chunk, len(props))
	stored := make([]bool, len(props))
	for k := range props {
		stored[k] = block.PropInto(props[k].ID, &values[k])
	}
	ids := block.IDs()
	for i, inChunk := range block.Rows() {
		row := uint32(chunk*schema.ChunkRows) + uint32(inChunk)
		if !x.Alive(row) {
			continue
		}
		b, err := x.beginRow(row)
		if err != nil {
			return err
		}
		var id uint64
		if ids != nil {
			id = ids[i]
		}
		b.eventIDs = append(b.eventIDs, id)
		b.times = append(b.times, block.Time(i))
		for k := range props {
			switch {
			case !stored[k] || values[k].Null(i):
			case x.event.Object && k == 0:
				b.objects.AppendString(values[k].Value(i).S)
			default:
				b.put(uint32(props[k].ID), props[k].Type, values[k].Value(i))
			}
		}
	}
	return nil
}

// exportWatermarks gives every target all watermarks, because their hashes do not tell whose they are. A piece has orderedSince, the
// hash key, and the entries as in an image.
func (x *exporter) exportWatermarks() error {
	rest := x.watermarks.log
	for first := true; first || len(rest) > 0; first = false {
		some := rest[:min(len(rest), pieceRows)]
		rest = rest[len(some):]
		e := section.Encoder{B: []byte{pieceWatermarks}}
		e.Int(x.orderedSince)
		e.Uint(x.watermarks.hashKey[0])
		e.Uint(x.watermarks.hashKey[1])
		encodeWatermarks(&e, some)
		for _, send := range x.targets {
			if err := send(e.B); err != nil {
				return err
			}
		}
	}
	return nil
}
