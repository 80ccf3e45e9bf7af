package incremental

import (
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// contact is a cursor on one contact of a batch, for terms that are evaluated row by row. It implements scalar.Row for the
// contact, and for one of its events while a filter runs.
type contact struct {
	*batch

	pos     int // its index in the batch
	history *eventcache.History
	visit   uint64     // identifies this contact and state of its events, for memoising
	lists   []selected // by selector
	failed  bool       // the current term failed
	id      []byte

	event      eventcache.Event // the event that a filter is being evaluated on
	joint      *jointScratch
	aggregator scalar.Aggregator
	ints       []int64
}

// contact moves the cursor to contact i, whose history must be decoded, and clears its failure.
func (b *batch) contact(i int) *contact {
	c := &b.current
	c.pos = i
	c.history = &b.histories[i&63]
	c.visit = b.eventEpoch*batchRows + uint64(i)
	c.failed = false
	return c
}

func (c *contact) row() uint32 { return c.rows[c.pos] }

// recordError marks the current term as failed if err is not nil.
func (c *contact) recordError(err error) {
	if err != nil {
		c.failed = true
		c.sawError = true
	}
}

// property maps each event type's slot in the layout to the property's cell index, or to one of the negative constants
// below.
type property []int

const (
	absent = -1 - iota
	eventTime
	eventContact
)

func (l *linker) property(p *plan.Prop) property {
	out := make(property, len(l.layout))
	for slot, t := range l.layout {
		switch id := p.ByEvent[t.Event]; id {
		case schema.PropTime:
			out[slot] = eventTime
		case schema.PropContact:
			out[slot] = eventContact
		default:
			out[slot] = slices.Index(t.Props, id)
		}
	}
	return out
}

// valueOf returns a property of one of the contact's events.
func (c *contact) valueOf(p property, e eventcache.Event) schema.Value {
	switch i := p[e.Slot]; i {
	case absent:
	case eventTime:
		return schema.Value{Kind: schema.KindTimestamp, I: e.Time}
	case eventContact:
		return c.Attr(schema.AttrIDOf)
	default:
		if cell := c.history.Cell(e, i); cell.Valid {
			return c.cells[e.Slot][i].Value(cell.Bits)
		}
	}
	return schema.Value{}
}

// attrOf returns a stored attribute of a contact. The hidden attribute of a static segment is the time at which the contact
// was added.
func attrOf(v *storage.View, id schema.AttrID, row uint32) schema.Value {
	if chunk, i := v.Cell(id, row); chunk != nil {
		return chunk.Value(i)
	}
	if added, ok := v.Joined(id, row); ok {
		return schema.Value{Kind: schema.KindTimestamp, I: added}
	}
	return schema.Value{}
}

// The methods below implement the row interfaces of package scalar.

var (
	_ scalar.HistoryRow = (*contact)(nil)
	_ scalar.StepRow    = (*contact)(nil)
)

func (c *contact) Attr(id schema.AttrID) schema.Value {
	switch id {
	case clockAttr:
		return schema.Value{Kind: schema.KindDuration, I: c.clock}
	case schema.AttrIDOf:
		return schema.Value{Kind: schema.KindText, S: string(c.ID())}
	}
	return attrOf(c.view, id, c.row())
}

func (c *contact) ID() []byte {
	c.id = c.view.AppendID(c.id[:0], c.row())
	return c.id
}

func (c *contact) Prop(p *plan.Prop) schema.Value { return c.valueOf(c.net.props[p], c.event) }

func (c *contact) Step(p *plan.StepProp) schema.Value {
	return c.valueOf(c.net.props[p.Prop], c.joint.chosen[p.Step])
}

func (c *contact) Agg(x *plan.Agg) (scalar.Value, error)   { return c.net.values[x](c) }
func (c *contact) Did(x *plan.Did) (bool, error)           { return c.holds(x) }
func (c *contact) Nth(x *plan.Nth) (bool, error)           { return c.holds(x) }
func (c *contact) Sequence(x *plan.Sequence) (bool, error) { return c.holds(x) }
func (c *contact) LastOf(x *plan.LastOf) (bool, error)     { return c.holds(x) }

func (c *contact) holds(x plan.Expr) (bool, error) { return c.net.tests[x](c) == scalar.True, nil }
