package past

import (
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// Layout is what is read of events, ascending by type. The place of a type is its slot.
type Layout []Type

// Type is what is read of the events of one type.
type Type struct {
	Event schema.EventID
	Props []schema.PropID // ascending; schema.PropEventID is the only pseudo-property that may be among them
	// Events are read from the instant From on, and from Reach before the clock on, whichever is earlier; ms.
	From, Reach int64
	Keep        int64 // the type's retention, ms: under another one the tiles may lack what the cache has
}

func (t *Type) since(clock int64) int64 { return max(0, min(t.From, clock-t.Reach)) }

// Slot returns the place of a type.
func (l Layout) Slot(event schema.EventID) (int, bool) {
	return slices.BinarySearchFunc(l, event, func(t Type, e schema.EventID) int { return int(t.Event) - int(e) })
}
