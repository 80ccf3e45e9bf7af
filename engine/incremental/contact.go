package incremental

import (
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// contact is one contact of a batch, for the terms that go one by one. It is the scalar.Row of the contact, and of one of its events
// while a filter is evaluated.
type contact struct {
	*batch

	at      int // its place in the batch
	history *eventcache.History
	visit   uint64     // differs from that of every other contact, and of the same with other events
	lists   []selected // by selector
	failed  bool       // the term at hand met an error
	id      []byte

	event      eventcache.Event // that a filter is asked of
	joint      *jointScratch
	aggregator scalar.Aggregator
	wholes     []int64
}

// contact goes to contact i, whose history is decoded, for a new term.
func (b *batch) contact(i int) *contact {
	c := &b.one
	c.at, c.history, c.visit, c.failed = i, &b.histories[i&63], b.visits*batchRows+uint64(i), false
	return c
}

func (c *contact) row() uint32 { return c.rows[c.at] }

// check notes an error, which makes the term at hand unknown.
func (c *contact) check(err error) {
	if err != nil {
		c.failed, c.erred = true, true
	}
}

// property says for each slot where a property is among the cells of an event, or what it is instead.
type property []int

const (
	lacking = -1 - iota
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
	case lacking:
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

// attrOf returns a stored attribute of a contact; of the hidden one of a static segment the instant of adding.
func attrOf(v *storage.View, id schema.AttrID, row uint32) schema.Value {
	if chunk, i := v.Cell(id, row); chunk != nil {
		return chunk.Value(i)
	}
	if added, ok := v.Joined(id, row); ok {
		return schema.Value{Kind: schema.KindTimestamp, I: added}
	}
	return schema.Value{}
}

// The rest makes a contact a row of engine/scalar.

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
