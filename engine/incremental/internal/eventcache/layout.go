package eventcache

import (
	"math"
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

// since returns the time of the oldest event that is read under a clock. No statement reads one beyond the retention.
func (t *Type) since(clock int64) int64 {
	since := max(0, min(t.From, clock-t.Reach))
	if t.Keep > 0 {
		return max(since, clock-t.Keep+1)
	}
	return since
}

// expiry returns the first clock under which an event of a time is no longer read.
func (t *Type) expiry(time int64) int64 {
	expiry := int64(never)
	if time < t.From {
		expiry = time + t.Reach + 1
	}
	if t.Keep > 0 {
		return min(expiry, time+t.Keep)
	}
	return expiry
}

// Slot returns the place of a type.
func (l Layout) Slot(event schema.EventID) (int, bool) {
	return slices.BinarySearchFunc(l, event, func(t Type, e schema.EventID) int { return int(t.Event) - int(e) })
}

// version numbers the layouts that records were written under. A row without a record has 0.
type version uint8

// olderLayout is one that some records still have. They follow all changes, so that the tiles are searched only for what they lack.
type olderLayout struct {
	Layout
	types []olderType // by slot of the current layout
}

// olderType says what records of an older layout have of a type of the current one.
type olderType struct {
	from  int64 // all its events from this instant on
	slot  int
	cells []int // the place of each of the current properties, −1 where they lack it
}

const never = math.MaxInt64

// retired returns a layout that was current up to a clock. It must be matched before it is used.
func retired(l Layout, clock int64) *olderLayout {
	o := &olderLayout{Layout: l}
	for slot := range l {
		o.types = append(o.types, olderType{from: l[slot].since(clock), slot: slot})
	}
	return o
}

// match goes over to another current layout. A type that this lacks is given up for good, for its changes are no longer followed.
func (o *olderLayout) match(current Layout) {
	types := slices.Repeat([]olderType{{from: never}}, len(current))
	for _, t := range o.types {
		if t.from == never {
			continue
		}
		old := &o.Layout[t.slot]
		slot, ok := current.Slot(old.Event)
		if !ok || current[slot].Keep != old.Keep {
			continue
		}
		t.cells = nil
		for _, prop := range current[slot].Props {
			t.cells = append(t.cells, slices.Index(old.Props, prop))
		}
		types[slot] = t
	}
	o.types = types
}

// from returns the instant from which records have the events of a current slot. o is nil for rows without a record.
func (o *olderLayout) from(slot int) int64 {
	if o == nil {
		return never
	}
	return o.types[slot].from
}

// wholeFrom is from, for events with all current properties.
func (o *olderLayout) wholeFrom(slot int) int64 {
	if o == nil || slices.Contains(o.types[slot].cells, -1) {
		return never
	}
	return o.from(slot)
}
