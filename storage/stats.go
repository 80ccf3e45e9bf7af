package storage

import (
	"unsafe"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// Stats says where a shard's memory goes: the lines of SHOW STORAGE. All sizes are bytes.
type Stats struct {
	Contacts, Rows, Unswept, Free int // Unswept and Free count deleted rows
	IDs, Index, Live              int64
	Order                         int64            // the write times of attributes, and the ids of messages
	Watermarks                    int64            // tombstones, and the write times of objects; on the Go heap
	ValueIndexes                  int64            // on the Go heap; the shard's owner has them, and fills this in
	IDOrder                       int64            // likewise
	Attributes                    []AttributeStats // the hidden ones of static segments come last
	Events                        []EventStats     // ascending by id
	Dropped                       int64            // events of dropped types that are yet to be freed
	Arena                         int64            // all that the shard holds outside the Go heap, what only pins keep included
	Pinned                        int64            // what only pins keep
	Pins                          int
}

// AttributeStats is the memory of one attribute.
type AttributeStats struct {
	ID        schema.AttrID
	Values    int64
	Dict      int64
	Entries   int                     // of the dictionary
	Encodings map[column.Encoding]int // chunks by encoding
}

// EventStats is the number of events of one type, those of unswept rows included, and their memory.
type EventStats struct {
	ID     schema.EventID
	Events int
	Bytes  int64
}

// Totals are what a shard holds in all.
type Totals struct {
	Contacts, Events int // events of unswept rows included
	Bytes            int64
	Pinned           int64 // those of Bytes that only pins keep
}

// Totals returns what the shard holds, without a look at where. It needs the latch that a reader needs.
func (s *Shard) Totals() Totals {
	t := Totals{Contacts: s.alive}
	for i := range s.schema.Events {
		t.Events += s.Events.Events(s.schema.Events[i].ID)
	}
	t.Bytes, t.Pinned = s.arena.Used()
	return t
}

// Headers lie on the Go heap. They are most of a small shard.
const dictHeader = int64(unsafe.Sizeof(column.Dict{}))

// Stats returns where the shard's memory goes. It needs the latch that a reader needs.
func (s *Shard) Stats() Stats {
	st := Stats{Contacts: s.alive, Rows: s.rows, Unswept: s.Unswept(), Free: len(s.free), Index: s.index.bytes(), Pins: s.arena.Pins()}
	for c := range s.ids {
		st.IDs += s.ids[c].values.HeaderBytes() + s.ids[c].values.Bytes()
		st.Live += int64(cap(s.live[c].words)) * 8
	}
	for k := range s.cols {
		col := s.cols[k].stats()
		if col.ID&hiddenColumn != 0 {
			st.Order += col.Values + col.Dict
		} else {
			st.Attributes = append(st.Attributes, col)
		}
	}
	st.Watermarks = s.watermarks.bytes()
	for k := range s.rosters {
		st.Attributes = append(st.Attributes, s.rosters[k].stats())
	}
	bytes := s.Events.BytesByType()
	for i := range s.schema.Events {
		id := s.schema.Events[i].ID
		st.Events = append(st.Events, EventStats{id, s.Events.Events(id), bytes[id]})
	}
	st.Dropped = s.store.DroppedBytes()
	st.Arena, st.Pinned = s.arena.Used()
	return st
}

func (col *attrColumn) stats() AttributeStats {
	st := AttributeStats{ID: col.id, Encodings: map[column.Encoding]int{}}
	for _, c := range col.chunks {
		if values := c.Values(); values != nil {
			st.Values += values.HeaderBytes() + c.Bytes()
			st.Encodings[values.Enc()]++
		}
	}
	if col.dict != nil {
		st.Dict, st.Entries = dictHeader+col.dict.Bytes(), col.dict.Len()
	}
	return st
}
