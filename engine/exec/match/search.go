package match

import (
	"math/bits"
	"slices"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// Minute is the span, in ms, within which events without an id are candidates for a row. It is more than an instant because
// spreadsheets drop seconds.
const Minute = 60_000

// key names the stored events that a row may be: those of a contact with one id, or in one minute.
type key struct {
	row uint32 // of the contact in the shard
	at  uint64 // the id, or the number of the minute since 1970
}

// keyTable numbers keys. A Go map takes three times as long, and most of the time of a comparison.
type keyTable struct {
	first int32 // the number of keys[0]
	keys  []key
	slots []int32 // index in keys + 1
	shift int     // from a hash to its slot
}

// newKeyTable returns a table with room for so many keys, which are numbered from first on.
func newKeyTable(first int32, room int) *keyTable {
	size := bits.Len(uint(room)) + 1
	return &keyTable{first: first, keys: make([]key, 0, room), slots: make([]int32, 1<<size), shift: 64 - size}
}

// slot returns where a key is, or would be put.
func (t *keyTable) slot(k key) *int32 {
	at := int((uint64(k.row)<<32 ^ k.at) * 0x9E3779B97F4A7C15 >> t.shift)
	for t.slots[at] != 0 && t.keys[t.slots[at]-1] != k {
		at = (at + 1) & (len(t.slots) - 1)
	}
	return &t.slots[at]
}

// add returns the number of a key, and gives it the next one if it has none.
func (t *keyTable) add(k key) int32 {
	slot := t.slot(k)
	if *slot == 0 {
		t.keys = append(t.keys, k)
		*slot = int32(len(t.keys))
	}
	return t.first + *slot - 1
}

func (t *keyTable) find(k key) (number int32, ok bool) {
	slot := *t.slot(k)
	return t.first + slot - 1, slot != 0
}

// end returns the number after that of the last key.
func (t *keyTable) end() int32 { return t.first + int32(len(t.keys)) }

// hit is a stored event that has a key which was sought.
type hit struct {
	key   int32 // its number
	index int32 // in the block
	time  int64
	block tile.Block
}

// hitBytes is what a hit takes until the answer is made, without its cells.
const hitBytes = 64

// search finds the stored events of some keys. Hits of one block are next to each other.
type search struct {
	Shard
	event  schema.EventID
	lookup Lookup
	hits   []hit

	decimalIDs  []uint64 // hashes that make no hit, but set hasDecimals
	hasDecimals bool     // see Answer
}

// identifier reads what identifies events within their contact: the hash of the key under Spec.ByKey, and otherwise the event id.
type identifier struct {
	Shard
	spec    *Spec
	memory  tile.PropReader
	digests []uint64

	hasDecimals bool // some key so far may have had them
}

// of returns the identities of some events of a block, by their indexes in it. They are valid until the next call. It returns nil for
// a block without any.
func (id *identifier) of(block tile.Block, indexes []uint32) []uint64 {
	if !id.spec.ByKey {
		return block.IDs()
	}
	size := len(block.Rows())
	id.digests = slices.Grow(id.digests[:0], size)[:size]
	for _, i := range indexes {
		id.digests[i] = 0
		if id.spec.TimeInKey {
			id.digests[i] = id.spec.keySeed(block.Time(int(i)))
		}
	}
	for _, col := range id.spec.Columns {
		if !col.Key || len(indexes) == 0 {
			continue
		}
		h := id.spec.hasher(col, id.Zone)
		values := id.property(id.spec.Event, block, col.ID, &id.memory)
		for _, i := range indexes {
			id.digests[i] = Fold(id.digests[i], h.ofStored(values, int(i)))
		}
		id.hasDecimals = id.hasDecimals || h.hasDecimals
	}
	return id.digests
}

// byIdentity finds the events that have some ids or keys. These say nothing of an event's time, so it reads whole tiles, unless
// Lookup.Within narrows them.
func (s *search) byIdentity(sought *keyTable, spec *Spec) error {
	within := Always
	if spec.ByKey {
		within = spec.Within
	}
	filter := newBitFilter(len(sought.keys) + len(s.decimalIDs))
	for _, id := range s.decimalIDs {
		filter.add(id)
	}
	var strays []uint64                                                            // identities that pass the filter, and are not sought
	asked := make([]*[schema.ChunkRows / 64]uint64, s.View.Events.Chunks(s.event)) // the contacts, by chunk
	for _, k := range sought.keys {
		filter.add(k.at)
		chunk, row := int(k.row/schema.ChunkRows), uint16(k.row)
		if chunk >= len(asked) {
			continue
		}
		if asked[chunk] == nil {
			asked[chunk] = new([schema.ChunkRows / 64]uint64)
		}
		asked[chunk][row/64] |= 1 << (row % 64)
	}
	reader := identifier{Shard: s.Shard, spec: spec}
	var indexes []uint32
	var selected []uint64
	for chunk, contacts := range asked {
		t := s.View.Tile(s.event, chunk)
		if t == nil || contacts == nil {
			continue
		}
		for _, block := range t.Blocks()[t.From(within.From):] {
			if block.MinTime() >= within.To {
				break
			}
			rows := block.Rows()
			words := kernel.Words(len(rows))
			selected = slices.Grow(selected[:0], words)[:words]
			kernel.In16(selected, rows, contacts)
			indexes = kernel.AppendRowsFrom(indexes[:0], selected, 0)
			if within != Always {
				indexes = slices.DeleteFunc(indexes, func(i uint32) bool { return !within.Has(block.Time(int(i))) })
			}
			identities := reader.of(block, indexes)
			before := len(s.hits)
			for _, i := range indexes {
				if identities == nil || !filter.mayHave(identities[i]) {
					continue
				}
				if number, ok := sought.find(key{shardRow(chunk, rows[i]), identities[i]}); ok {
					s.hits = append(s.hits, hit{number, int32(i), block.Time(int(i)), block})
				} else if s.decimalIDs != nil {
					strays = append(strays, identities[i])
				}
			}
			if err := s.Memory.Take((len(s.hits) - before) * hitBytes); err != nil {
				return err
			}
			if len(strays) > len(s.decimalIDs) {
				s.hasDecimals = s.hasDecimals || intersect(strays, s.decimalIDs)
				strays = strays[:0]
			}
		}
	}
	s.hasDecimals = s.hasDecimals || reader.hasDecimals || intersect(strays, s.decimalIDs)
	return nil
}

// property returns the values of a property in a block, in memory; nil if all are null.
func (s Shard) property(event schema.EventID, block tile.Block, id uint32, memory *tile.PropReader) *column.Chunk {
	// A shard learns of a new property with the first rows that it gets after it.
	eventType, _ := s.View.Schema().EventByID(event)
	if _, known := eventType.PropByID(schema.PropID(id)); !known {
		return nil
	}
	return memory.All(block, schema.PropID(id))
}

func shardRow(chunk int, row uint16) uint32 { return uint32(chunk)*schema.ChunkRows + uint32(row) }

// byMinute finds the events in some minutes of some contacts. It reads the rows of each block once, however many contacts
// are sought there. withoutID leaves out the events that have an id.
func (s *search) byMinute(sought *keyTable, withoutID bool) error {
	blocks, visits := s.visits(sought.keys)
	visitsOf := groupByKey(int32(len(blocks)), len(visits), func(i int) int32 { return visits[i].block })
	s.hits = slices.Grow(s.hits, len(sought.keys))
	var asked [schema.ChunkRows / 64]uint64
	for number, block := range blocks {
		mine := visitsOf.at(int32(number))
		if len(mine) == 0 {
			continue
		}
		for _, v := range mine {
			row := uint16(visits[v].row)
			asked[row/64] |= 1 << (row % 64)
		}

		before := len(s.hits)
		chunk, ids := int(visits[mine[0]].row/schema.ChunkRows), block.IDs()
		for i, row := range block.Rows() {
			if asked[row/64]>>(row%64)&1 == 0 || withoutID && ids != nil && ids[i] != 0 {
				continue
			}
			ms := block.Time(i)
			if number, ok := sought.find(key{shardRow(chunk, row), s.lookup.MinuteOf(ms)}); ok {
				s.hits = append(s.hits, hit{number, int32(i), ms, block})
			}
		}
		if err := s.Memory.Take((len(s.hits) - before) * hitBytes); err != nil {
			return err
		}

		for _, v := range mine {
			asked[uint16(visits[v].row)/64] = 0
		}
	}
	return nil
}

// visit is a contact that is sought in a block.
type visit struct {
	block int32
	row   uint32
}

// visits returns the blocks of the tiles that have contacts of the keys, and in which of them each key may have events. A minute
// may lie in two blocks.
func (s *search) visits(keys []key) (blocks []tile.Block, visits []visit) {
	// tileBlocks is where the blocks of a tile lie among all, and the span of the one that the key before has led to.
	type tileBlocks struct {
		tile     *tile.Tile
		first    int32
		last     int32
		lastSpan Span
	}
	tiles := make([]tileBlocks, s.View.Events.Chunks(s.event))
	visits = make([]visit, 0, len(keys))
	for _, k := range keys {
		chunk := int(k.row / schema.ChunkRows)
		if chunk >= len(tiles) {
			continue
		}
		t := &tiles[chunk]
		if t.tile == nil {
			t.tile = s.View.Tile(s.event, chunk)
			if t.tile == nil {
				continue
			}
			t.first = int32(len(blocks))
			blocks = append(blocks, t.tile.Blocks()...)
		}
		from := int64(k.at)*Minute - s.lookup.Lead
		if t.lastSpan.Has(from) && t.lastSpan.Has(from+Minute-1) { // as nearly always, if the rows are in the order of time
			visits = append(visits, visit{t.last, k.row})
			continue
		}
		own := t.tile.Blocks()
		for i := t.tile.From(from); i < len(own) && own[i].Start() < from+Minute; i++ {
			t.last, t.lastSpan = t.first+int32(i), Span{own[i].Start(), own[i].End()}
			visits = append(visits, visit{t.last, k.row})
		}
	}
	return blocks, visits
}

// eachBlock calls f with the hits of each block, and with the index of the first of them.
func (s *search) eachBlock(f func(first int, hits []hit)) {
	for first := 0; first < len(s.hits); {
		end := first + 1
		for end < len(s.hits) && s.hits[end].block == s.hits[first].block {
			end++
		}
		f(first, s.hits[first:end])
		first = end
	}
}

// cells returns the cells of the hits.
func (s *search) cells(spec *Spec) (cellTable, error) {
	table, err := newCellTable(s.Shard, spec, len(s.hits))
	if err != nil || len(s.hits) == 0 {
		return table, err
	}
	var memory tile.PropReader
	indexes := make([]uint32, len(s.hits))
	for i := range s.hits {
		indexes[i] = uint32(s.hits[i].index)
	}
	for c, col := range spec.Columns {
		h := spec.hasher(col, s.Zone)
		s.eachBlock(func(first int, hits []hit) {
			values := s.property(s.event, hits[0].block, col.ID, &memory)
			h.ofEvents(table.cells[first*table.width+c:], table.width, values, indexes[first:][:len(hits)])
		})
	}
	if spec.CompareIDs {
		for i, found := range s.hits {
			if ids := found.block.IDs(); ids != nil {
				table.of(i)[len(spec.Columns)] = idCell(ids[found.index])
			}
		}
	}
	return table, nil
}

// contentHashes returns those by which the hits can be removed.
func (s *search) contentHashes() []uint64 {
	hashes := make([]uint64, 0, len(s.hits))
	var indexes []uint32
	s.eachBlock(func(_ int, hits []hit) {
		indexes = indexes[:0]
		for _, found := range hits {
			indexes = append(indexes, uint32(found.index))
		}
		hashes = s.View.Events.ContentHashesOf(hashes, hits[0].block, indexes)
	})
	return hashes
}

// newCellTable returns a table of nulls for so many rows.
func newCellTable(s Shard, spec *Spec, rows int) (cellTable, error) {
	width := spec.Width()
	if err := s.Memory.Take(8 * width * rows); err != nil {
		return cellTable{}, err
	}
	return cellTable{width, make([]uint64, width*rows)}, nil
}
