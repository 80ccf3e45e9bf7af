package storage

import (
	"slices"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// created is a contact to be made, by element i of the ids.
type created struct {
	hash uint64
	num  int64 // the id, −1 if it is none of those that are kept as numbers
	i    uint32
	row  uint32
}

func createdBy(i int, k *key, row uint32) created {
	if !k.isNum {
		return created{k.hash, -1, uint32(i), row}
	}
	return created{k.hash, k.num, uint32(i), row}
}

// createAll makes the contacts that ids bring along. created_at is the stamp, but for those to whom the column at gives
// another. What a load brings are new rows, one next to the other, which are made together.
func (s *Shard) createAll(t *targets, stamp int64, at *change.Column) {
	col := s.column(schema.AttrCreatedAt, schema.Type{Kind: schema.KindTimestamp}, nil)
	for list := t.created; len(list) > 0; {
		n := s.nextRows(list)
		s.create(t.ids, list[:n])
		chunk, row := int(list[0].row>>16), int(list[0].row&0xffff)
		if at == nil && n > 1 {
			c := s.chunkFor(col, chunk).Values()
			c.ExtendNull(row)
			column.AppendRun(c, slices.Repeat([]int64{stamp}, n), nil)
		} else {
			for k := range n {
				if at == nil || !at.Op(int(list[k].i)).Sets() {
					s.chunkFor(col, chunk).Values().SetInt(row+k, stamp)
				}
			}
		}
		list = list[n:]
	}
}

// nextRows returns how many contacts, at least one, take the shard's next rows in one chunk, or 1 if the first does not.
func (s *Shard) nextRows(list []created) int {
	row, n := list[0].row, 1
	for int(row) == s.rows && n < len(list) && list[n].row == row+uint32(n) && list[n].row>>16 == row>>16 {
		n++
	}
	return n
}

// create puts contacts into rows of one chunk that follow one another: the next new ones, or a swept one.
func (s *Shard) create(ids *change.Strings, list []created) {
	first, n := list[0].row, len(list)
	c, i := int(first>>16), int(first&0xffff)
	if c == len(s.ids) {
		s.ids = append(s.ids, newIDs(s.arena))
		s.live = append(s.live, liveBits{born: s.arena.Epoch()})
	}
	if int(first) < s.rows {
		s.live[c].reused.add(uint16(i))
	}
	s.rows = max(s.rows, int(first)+n)
	s.ids[c] = s.ids[c].writable()
	s.ids[c].setAll(s.arena, i, ids, list)
	l := s.liveFor(c)
	if w := (i+n-1)>>6 + 1; w > len(l.words) {
		l.words = slab.Grow(s.arena, l.words, w)
	}
	for k := i; k < i+n; k++ {
		l.words[k>>6] |= 1 << (k & 63)
	}
	l.n += n
	s.alive += n
	for k := range list {
		s.index.insert(&s.View, list[k].hash, list[k].row)
		s.touch(list[k].row)
	}
}
