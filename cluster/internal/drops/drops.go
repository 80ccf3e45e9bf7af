// Package drops says what a change of a schema removes, and where that stays on disk until it is purged.
package drops

import (
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// Depth says where dropped data may be left. Each includes those before it, and costs more to purge.
type Depth int

// The depths.
const (
	InCatalog Depth = iota + 1 // in the catalog's log and images
	InGroups                   // in the logs and images of the base's groups
	InShards                   // in blocks of events and in dictionaries, until they are swept
)

// Leftovers is what the drops in one base have left on disk.
type Leftovers struct {
	Depth Depth  `json:"depth"`
	Index uint64 `json:"index"` // of the last drop, in the catalog's log
}

// Between returns where going from one schema to the next leaves data, or 0.
func Between(old, next *schema.Schema) Depth {
	switch {
	case dropsValues(old, next):
		return InShards
	case dropsMembers(old, next), dropsTables(old, next), dropsLiveSegments(old, next):
		return InGroups
	}
	return 0
}

// FromShards says whether going from one schema to the next removes data of shards, changes its retention, or moves it to other ids.
func FromShards(old, next *schema.Schema) bool {
	return dropsValues(old, next) || dropsMembers(old, next)
}

func dropsValues(old, next *schema.Schema) bool {
	if old.Converting() && !next.Converting() || EventID(old, next) {
		return true
	}
	for i := range old.Attrs {
		if id := old.Attrs[i].ID; i >= len(next.Attrs) || next.Attrs[i].ID != id { // nearly all keep their places
			if _, ok := next.AttrByID(id); !ok {
				return true
			}
		}
	}
	for i := range old.Events {
		e := &old.Events[i]
		kept, ok := next.EventByID(e.ID)
		if !ok || kept.Keep != e.Keep || kept.IDAdded != e.IDAdded {
			return true
		}
		for k := range e.Props {
			if id := e.Props[k].ID; k >= len(kept.Props) || kept.Props[k].ID != id {
				if _, ok := kept.PropByID(id); !ok {
					return true
				}
			}
		}
	}
	return false
}

// EventID says whether an event type has an ID in the old schema and none in the new one.
func EventID(old, next *schema.Schema) bool {
	for i := range old.Events {
		if e := &old.Events[i]; e.HasID {
			if kept, ok := next.EventByID(e.ID); ok && !kept.HasID {
				return true
			}
		}
	}
	return false
}

// dropsMembers looks at static segments, whose members are stored as hidden attributes.
func dropsMembers(old, next *schema.Schema) bool {
	for i := range old.Segments {
		if seg := &old.Segments[i]; seg.Static() {
			if _, ok := next.AttrByID(seg.Attr); !ok {
				return true
			}
		}
	}
	return false
}

// dropsTables includes a look-up or list that another replaces. The groups have copies of those that live segments have read.
func dropsTables(old, next *schema.Schema) bool { return len(next.Tables) < len(old.Tables) }

func dropsLiveSegments(old, next *schema.Schema) bool {
	isDropped := func(seg schema.Segment) bool {
		_, remains := next.Definition(seg.ID)
		return seg.Live() && !remains
	}
	return len(next.Segments) < len(old.Segments) && slices.ContainsFunc(old.Segments, isDropped)
}
