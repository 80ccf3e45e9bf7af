package match

import (
	"slices"

	"github.com/musterdb/muster/storage/column"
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

// hit is a stored event that has a key which was sought.
type hit struct {
	key   int32 // its number
	index int32 // in the block
	block tile.Block
}

// hitBytes is what a hit takes until the answer is made, without its cells.
const hitBytes = 64

// search finds the stored events of some keys. Hits of one block are next to each other.
type search struct {
	Shard
	event schema.EventID
	keys  int32 // that have got a number
	hits  []hit
}

// number returns the number of a key, and gives it the next one if it is not in the table.
func (s *search) number(table map[key]int32, k key) int32 {
	number, known := table[k]
	if !known {
		number = s.keys
		s.keys++
		table[k] = number
	}
	return number
}

// byID finds the events that have some ids. An id says nothing of its event's time, so this reads the ids of whole tiles.
func (s *search) byID(sought map[key]int32) error {
	// Ids are hashes, so a few of their bits rule out nearly all events before the map is asked.
	const filterBits = 1 << 20
	filter := make([]uint64, filterBits/64)
	chunks := map[int]bool{}
	for k := range sought {
		filter[k.at%filterBits/64] |= 1 << (k.at % 64)
		chunks[int(k.row/schema.ChunkRows)] = true
	}
	for chunk := range chunks {
		t := s.View.Tile(s.event, chunk)
		if t == nil {
			continue
		}
		for _, block := range t.Blocks() {
			before := len(s.hits)
			rows := block.Rows()
			for i, id := range block.IDs() {
				if filter[id%filterBits/64]>>(id%64)&1 == 0 {
					continue
				}
				if number, ok := sought[key{shardRow(chunk, rows[i]), id}]; ok {
					s.hits = append(s.hits, hit{number, int32(i), block})
				}
			}
			if err := s.Memory.Take((len(s.hits) - before) * hitBytes); err != nil {
				return err
			}
		}
	}
	return nil
}

func shardRow(chunk int, row uint16) uint32 { return uint32(chunk)*schema.ChunkRows + uint32(row) }

// A visit is a contact that is sought in a block: its chunk, the block's index in the tile, and its row in the chunk. Sorted
// as numbers, the visits of a block are next to each other.
type visit uint64

func visitOf(row uint32, block int) visit {
	return visit(row/schema.ChunkRows)<<48 | visit(block)<<16 | visit(row%schema.ChunkRows)
}

func (v visit) chunk() int  { return int(v >> 48) }
func (v visit) block() int  { return int(uint32(v >> 16)) }
func (v visit) row() uint16 { return uint16(v) }

// byMinute finds the events in some minutes of some contacts. It reads the rows of each block once, however many contacts
// are sought there. withoutID leaves out the events that have an id.
func (s *search) byMinute(sought map[key]int32, withoutID bool) error {
	visits := s.visits(sought)
	var asked [schema.ChunkRows / 64]uint64
	for len(visits) > 0 {
		first, n := visits[0], 0
		for ; n < len(visits) && visits[n]>>16 == first>>16; n++ {
			asked[visits[n].row()/64] |= 1 << (visits[n].row() % 64)
		}

		before := len(s.hits)
		block := s.View.Tile(s.event, first.chunk()).Blocks()[first.block()]
		ids := block.IDs()
		for i, row := range block.Rows() {
			if asked[row/64]>>(row%64)&1 == 0 || withoutID && ids != nil && ids[i] != 0 {
				continue
			}
			if number, ok := sought[key{shardRow(first.chunk(), row), uint64(block.Time(i) / Minute)}]; ok {
				s.hits = append(s.hits, hit{number, int32(i), block})
			}
		}
		if err := s.Memory.Take((len(s.hits) - before) * hitBytes); err != nil {
			return err
		}

		for _, v := range visits[:n] {
			asked[v.row()/64] = 0
		}
		visits = visits[n:]
	}
	return nil
}

// visits returns, in order, the blocks that may hold events of the keys. A minute may lie in two blocks.
func (s *search) visits(sought map[key]int32) []visit {
	visits := make([]visit, 0, len(sought))
	for k := range sought {
		t := s.View.Tile(s.event, int(k.row/schema.ChunkRows))
		if t == nil {
			continue
		}
		from, blocks := int64(k.at)*Minute, t.Blocks()
		for i := t.From(from); i < len(blocks) && blocks[i].MinTime() < from+Minute; i++ {
			visits = append(visits, visitOf(k.row, i))
		}
	}
	slices.Sort(visits)
	return visits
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
	event, _ := s.View.Schema().EventByID(s.event)
	var values column.Chunk
	for c, col := range spec.Columns {
		// A shard learns of a new property with the first rows that it gets after it.
		if _, known := event.PropByID(schema.PropID(col.ID)); !known {
			continue
		}
		h := hasher{typ: col.Type, zone: s.Zone}
		s.eachBlock(func(first int, hits []hit) {
			if !hits[0].block.PropInto(schema.PropID(col.ID), &values) {
				return
			}
			for i := range hits {
				table.of(first + i)[c] = h.ofStored(&values, int(hits[i].index))
			}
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
	width := len(spec.Columns)
	if spec.CompareIDs {
		width++
	}
	if err := s.Memory.Take(8 * width * rows); err != nil {
		return cellTable{}, err
	}
	return cellTable{width, make([]uint64, width*rows)}, nil
}
