package live

import (
	"math"

	"github.com/musterdb/muster/storage/schema"
)

// Segment returns a live segment as the definitions have it, or nil.
func (d *Definitions) Segment(id schema.SegmentID) *schema.Segment {
	if it := d.orNone().items[key{segmentKind, uint32(id)}]; it != nil && it.segment.Live() {
		return it.segment
	}
	return nil
}

// Unbound says why the conditions of some segments cannot be bound under a clock.
func (d *Definitions) Unbound(clock int64) map[*schema.Segment]error {
	if d == nil {
		return nil
	}
	all := map[*schema.Segment]error{}
	for id, err := range d.rules.Unbound(clock) {
		all[d.Segment(id)] = failure(d.Segment(id), err)
	}
	return all
}

// Check says why one of the segments cannot be evaluated under a clock, or nil.
func (d *Definitions) Check(seg *schema.Segment, clock int64) error {
	if err := d.items.check(seg, clock); err != nil {
		return failure(seg, err)
	}
	return nil
}

// NextBinding returns the first clock after one at which Unbound may say something else, ms.
func (d *Definitions) NextBinding(clock int64) int64 {
	if d == nil {
		return math.MaxInt64
	}
	return d.rules.ValidUntil(clock) + 1
}
