package living

import (
	"slices"

	"github.com/musterdb/muster/engine/past"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// site is a network in one shard. It is valid until the schema changes.
type site struct {
	net     *network
	view    *storage.View
	index   *past.Index
	cells   [][]column.Cells // by slot and property of the layout
	sheets  [][]truth        // of tables; 0 where a text was not met yet
	classes [][]*ruledOut    // of each gate of a text: of null, and by code
}

// contact evaluates a network for one contact of a shard after the other. It reads what it is asked for, once. It is the
// scalar.Row of the contact, and of one of its events while a filter is evaluated.
type contact struct {
	site

	row     uint32
	clock   int64
	visit   uint64 // counts moveTo: what was remembered under another number is of another contact
	truths  []truth
	attrs   []textCodes
	decoded bool
	history past.History
	lists   []selected // by selector
	numbers []measured // by measure
	noted   []uint64   // by measure: the visit in which a step noted it
	failed  bool       // the term at hand met an error
	id      []byte
	fetched int64 // the clock of the last step that read most tables

	event      past.Event // that a filter is asked of
	joint      *jointScratch
	aggregator scalar.Aggregator
	wholes     []int64
}

// textCodes is a TEXT or SET attribute of the contact.
type textCodes struct {
	visit uint64
	chunk *column.Chunk // nil if the value is null
	codes []uint32      // none of a text that no dictionary has
}

func newSite(net *network, view *storage.View, index *past.Index) site {
	s := site{
		net: net, view: view, index: index,
		cells: make([][]column.Cells, len(net.layout)), sheets: make([][]truth, len(net.widths)), classes: make([][]*ruledOut, len(net.gates)),
	}
	for slot, t := range net.layout {
		for _, prop := range t.Props {
			s.cells[slot] = append(s.cells[slot], view.Events.Cells(t.Event, prop))
		}
	}
	return s
}

// contact returns a contact of the site, to be released.
func (s *site) contact() *contact {
	c, ok := s.net.contacts.Get().(*contact)
	if net := s.net; !ok {
		c = &contact{
			truths: make([]truth, len(net.terms)), attrs: make([]textCodes, len(net.attrs)), lists: make([]selected, len(net.bySelector)),
			numbers: make([]measured, len(net.measures)), noted: make([]uint64, len(net.measures)), joint: &jointScratch{},
		}
	}
	c.site = *s
	return c
}

// release forgets the site, because the runtime holds a pool for two collections, and with it the network of every change since.
func (c *contact) release() {
	pool := c.net.contacts
	c.site = site{}
	pool.Put(c)
}

// moveTo goes to a contact under a clock.
func (c *contact) moveTo(row uint32, clock int64) {
	c.row, c.clock, c.decoded = row, clock, false
	c.visit++
	clear(c.truths)
}

// The truths of a contact have two sets for each term: its value now, and shifted by formerly its value before the step.
const formerly = 4

// evaluate computes a term, and takes it for unchanged.
func (c *contact) evaluate(term int32) (t truth) {
	x := &c.net.terms[term]
	if x.measure != noMeasure {
		if v := c.measure(x.measure); v.state != tooLarge {
			t = x.of(v, c.clock)
		}
	}
	if t == 0 {
		t = truthOf(x.test(c))
	}
	if c.failed {
		t, c.failed = truthOf(scalar.Unknown), false
	}
	t |= t << formerly
	c.truths[term] = t
	return t
}

func (c *contact) truth(term int32) truth {
	if t := c.truths[term]; t != 0 {
		return t
	}
	return c.evaluate(term)
}

// isMember walks a formula from a branch on, by the values of now, or with when = formerly by those of before.
func (c *contact) isMember(next int32, when uint) bool {
	for next >= 0 {
		b := &c.net.branches[next]
		next = b.after(c.truth(b.term) >> when)
	}
	return next == member
}

// isAndWas is isMember of now and of before, in one walk up to the first term that has changed.
func (c *contact) isAndWas(next int32) (is, was bool) {
	for next >= 0 {
		b := &c.net.branches[next]
		t := c.truth(b.term)
		now, then := b.after(t), b.after(t>>formerly)
		if now != then {
			return now == member || now >= 0 && c.isMember(now, 0), then == member || then >= 0 && c.isMember(then, formerly)
		}
		next = now
	}
	return next == member, next == member
}

// check notes an error, which makes the term at hand unknown.
func (c *contact) check(err error) { c.failed = c.failed || err != nil }

// column returns the chunk of the attribute at a place of the network, nil if the contact's value is null.
func (c *contact) column(place int) *column.Chunk {
	if chunk := c.view.Column(c.net.attrs[place], int(c.row>>16)); chunk != nil && c.place() < chunk.Len() && !chunk.Null(c.place()) {
		return chunk
	}
	return nil
}

func (c *contact) texts(place int) *textCodes {
	a := &c.attrs[place]
	if a.visit == c.visit {
		return a
	}
	if *a = (textCodes{visit: c.visit, chunk: c.column(place), codes: a.codes[:0]}); a.chunk != nil {
		if a.chunk.Type().Kind == schema.KindSet {
			a.codes = a.chunk.AppendSet(a.codes, c.place())
		} else if a.chunk.Enc() != column.Plain {
			a.codes = append(a.codes, a.chunk.Code(c.place()))
		}
	}
	return a
}

// place returns the contact's row within its chunk.
func (c *contact) place() int { return int(c.row & 0xffff) }

// events returns the contact's events of a type.
func (c *contact) events(slot int) []past.Event {
	if !c.decoded {
		c.index.Read(c.row, &c.history)
		c.decoded = true
	}
	return c.history.Of(slot)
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
func (c *contact) valueOf(p property, e past.Event) schema.Value {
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
	if chunk, i := v.Column(id, int(row>>16)), int(row&0xffff); chunk != nil && i < chunk.Len() {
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
	return attrOf(c.view, id, c.row)
}

func (c *contact) ID() []byte {
	c.id = c.view.AppendID(c.id[:0], c.row)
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
