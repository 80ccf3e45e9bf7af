package tile

import (
	"unsafe"

	"github.com/musterdb/muster/storage/schema"
)

// Bytes returns the memory of a type's events, as BytesByType has it.
func (v *View) Bytes(event schema.EventID) int64 { return v.BytesByType()[event] }

// BytesByType returns the memory of each type's events: blocks with their headers and vectors, lifetime columns, the tables of
// their ids and dictionaries. A shared dictionary is divided among its types by their numbers of events.
func (v *View) BytesByType() map[schema.EventID]int64 {
	bytes := make(map[schema.EventID]int64, len(v.types))
	for i := range v.types {
		t := &v.types[i]
		total := int64(len(t.tiles)) * int64(unsafe.Sizeof((*Tile)(nil)))
		for _, tile := range t.tiles {
			if tile != nil {
				total += tile.bytes()
			}
		}
		bytes[t.info.id] = total + int64(len(t.info.props))*int64(unsafe.Sizeof(propInfo{}))
	}
	for _, use := range dictUses(v.types) {
		left, events := use.dict.Bytes(), use.events(v.types)
		for _, user := range use.users {
			t := &v.types[user.typ]
			share, own := left, t.events()
			if own < events {
				share = int64(float64(left) * float64(own) / float64(events))
			}
			bytes[t.info.id] += share
			left -= share
			events -= own
		}
	}
	return bytes
}

// DroppedBytes returns the memory of dropped event types that is yet to be given back.
func (s *Store) DroppedBytes() (total int64) {
	for _, t := range s.doomed {
		total += t.bytes()
	}
	return total
}

func (t *Tile) bytes() int64 {
	total := int64(unsafe.Sizeof(*t)) + int64(cap(t.starts)+cap(t.before)+cap(t.changed))*4 + int64(cap(t.blocks))*int64(unsafe.Sizeof(Block{}))
	for _, b := range t.blocks {
		total += int64(unsafe.Sizeof(*b.h)) + int64(b.h.nl)*int64(unsafe.Sizeof(vector{})) + int64(b.h.size)*64
	}
	total += t.idBytes
	if t.life != nil {
		total += t.life.Bytes()
	}
	return total
}
