package tile

import (
	"slices"
	"sort"

	"github.com/musterdb/muster/storage/schema"
)

// comparer carries out the schema.IDCheck of one Append. It runs only for rows whose id was found, so new events do not pay for it. Events
// are named by their place in the joined batch.
type comparer struct {
	check  *schema.IDCheck
	info   *typeInfo
	list   []*Batch
	starts []int // the place of the first event of each batch; nil until it is needed
	reader PropReader

	event   uint32 // the one that is being looked up
	foundID bool   // an event with its id has been met

	time   int64          // of event, once foundID is set
	values []schema.Value // of event, by slot, once foundID is set
	other  []schema.Value
}

// begin starts the lookup of an event.
func (c *comparer) begin(event uint32) {
	c.event = event
	c.foundID = false
}

// locate returns the batch that has an event, and its place there.
func (c *comparer) locate(event uint32) (b *Batch, row int) {
	if c.starts == nil {
		start := 0
		for _, b := range c.list {
			c.starts = append(c.starts, start)
			start += len(b.Rows)
		}
	}
	i := sort.SearchInts(c.starts, int(event)+1) - 1
	return c.list[i], int(event) - c.starts[i]
}

// read returns the time of an event of the batches, and its values by slot in dst.
func (c *comparer) read(dst []schema.Value, event uint32) (time int64, _ []schema.Value) {
	dst = slices.Grow(dst[:0], len(c.info.props))[:len(c.info.props)]
	clear(dst)
	b, row := c.locate(event)
	for i := range b.Props {
		if slot, ok := c.info.slot(schema.PropID(b.Props[i].ID)); ok {
			dst[slot] = b.Props[i].Stored(row)
		}
	}
	return b.Times[row], dst
}

// matches says whether an event with the same id, of which the time and the values by slot are given, equals the one at hand.
func (c *comparer) matches(time int64, valueAt func(slot int) schema.Value) bool {
	if !c.foundID {
		c.time, c.values = c.read(c.values, c.event)
		c.foundID = true
	}
	if c.check.ComparesTimes && time != c.time {
		return false
	}
	for slot := range c.info.props {
		p := &c.info.props[slot]
		if p.dropped || p.id == schema.PropSerial || slices.Contains(c.check.Ignored, p.id) {
			continue
		}
		theirs, own := valueAt(slot), c.values[slot]
		if theirs.Kind == schema.KindSet { // a dictionary has them in the order of their codes
			slices.Sort(theirs.Set)
		}
		if theirs.Kind != own.Kind || theirs.I != own.I || theirs.F != own.F || theirs.S != own.S || !slices.Equal(theirs.Set, own.Set) {
			return false
		}
	}
	return true
}

// matchesStored is matches for event i of a block. A nil comparer accepts any event.
func (c *comparer) matchesStored(h *header, i int) bool {
	return c == nil || c.matches(h.time(i), func(slot int) schema.Value {
		c.reader.open(h, h.vectorOf(c.info.props[slot].id), c.info)
		if c.reader.vector == nil {
			return schema.Value{}
		}
		chunk, at := c.reader.at(i)
		if chunk == nil {
			return schema.Value{}
		}
		return chunk.Value(at)
	})
}

// matchesEarlier is matches for an earlier event of the batches. A nil comparer accepts any event.
func (c *comparer) matchesEarlier(event uint32) bool {
	if c == nil {
		return true
	}
	var time int64
	time, c.other = c.read(c.other, event)
	return c.matches(time, func(slot int) schema.Value { return c.other[slot] })
}

// reject notes that all events with the id of the one at hand differ from it.
func (c *comparer) reject() {
	b, row := c.locate(c.event)
	b.Conflicts = append(b.Conflicts, uint32(row))
}
