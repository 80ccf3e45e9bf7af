package eval

import (
	"math"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// valueAt returns a column's value of row i; null if there is no column or no row i. Texts are copied.
func valueAt(c *column.Chunk, i int) schema.Value {
	if c == nil || i >= c.Len() || c.Null(i) {
		return schema.Value{}
	}
	t := c.Type()
	v := schema.Value{Kind: t.Kind, Scale: t.Scale}
	switch t.Kind {
	case schema.KindFloat:
		v.F = c.Float(i)
	case schema.KindText:
		var buf column.TextBuffer
		v.S = string(c.TextIn(&buf, i))
	case schema.KindSet:
		v.Set = setAt(c, i)
	default:
		v.I = c.Int(i)
	}
	return v
}

// setAt returns the texts of row i, sorted bytewise.
func setAt(c *column.Chunk, i int) []string {
	texts := make([]string, c.SetLen(i))
	for element := range texts {
		texts[element] = c.Dict().Text(c.SetCode(i, element))
	}
	return scalar.NewSet(texts).Set
}

// attrAt returns an attribute of a contact. The hidden attribute of a static segment is the time at which the contact was
// added.
func attrAt(v *storage.View, id schema.AttrID, chunk, row int) schema.Value {
	if id == schema.AttrIDOf {
		return schema.Value{Kind: schema.KindText, S: string(v.ID(rowNumber(chunk, row)))}
	}
	if at, ok := v.Joined(id, rowNumber(chunk, row)); ok {
		return schema.Value{Kind: schema.KindTimestamp, I: at}
	}
	return valueAt(v.Cell(id, rowNumber(chunk, row)))
}

func rowNumber(chunk, row int) uint32 { return uint32(chunk)*kernel.Rows + uint32(row) }

// propAt returns a property, pseudo or not, of event i of a block.
func (w *Worker) propAt(p *plan.Prop, event schema.EventID, b tile.Block, chunk, i int) schema.Value {
	switch id := propIn(p, event); id {
	case 0:
		return schema.Value{}
	case schema.PropTime:
		return schema.Value{Kind: schema.KindTimestamp, I: b.Time(i)}
	case schema.PropEventID:
		if ids := b.IDs(); ids != nil && ids[i] != 0 {
			return schema.Value{Kind: schema.KindKey, I: int64(ids[i])}
		}
		return schema.Value{}
	case schema.PropContact:
		return attrAt(w.view, schema.AttrIDOf, chunk, int(b.Rows()[i]))
	default:
		return valueAt(w.props.of(id).At(b, id, i))
	}
}

// Row is the scalar.Row of a contact, or of an event with its contact.
type Row struct {
	w         *Worker
	chunk     int
	row       int // of the contact in the chunk
	timelines []*timeline
	inWindow  []timedEvent // scratch of within

	aggregator scalar.Aggregator

	isEvent bool
	event   schema.EventID
	block   tile.Block
	i       int
}

var _ scalar.HistoryRow = (*Row)(nil)

// MoveTo moves to row or event i of a source.
func (r *Row) MoveTo(s *Source, i int) {
	r.chunk = s.chunk
	r.row = i
	r.i = i
	r.isEvent = s.isBlock
	r.event = s.event
	r.block = s.block
	if s.isBlock {
		r.row = int(s.block.Rows()[i])
	}
}

// Stopped is part of scalar.Stoppable.
func (r *Row) Stopped() error { return r.w.stopped() }

// Attr returns an attribute of the contact.
func (r *Row) Attr(id schema.AttrID) schema.Value { return attrAt(r.w.view, id, r.chunk, r.row) }

// Prop returns a property of the event; a contact has none.
func (r *Row) Prop(p *plan.Prop) schema.Value {
	if !r.isEvent {
		return schema.Value{}
	}
	return r.w.propAt(p, r.event, r.block, r.chunk, r.i)
}

// ID returns the contact's id.
func (r *Row) ID() []byte { return r.w.view.ID(rowNumber(r.chunk, r.row)) }

// timelineOf returns the gathered events of an expression.
func (r *Row) timelineOf(x plan.Expr) (*timeline, error) {
	for _, l := range r.timelines {
		if l.expr == x && l.coverage.ask(r.row) {
			return l, nil
		}
	}
	return nil, errNotGathered
}

// Did is evaluated on the gathered events.
func (r *Row) Did(d *plan.Did) (bool, error) {
	if d.Without != nil {
		return r.evalMerged(d)
	}
	l, events, known, err := r.within(d)
	if !known || err != nil {
		return d.Max == 0, err
	}
	n := uint64(len(events))
	if d.Days {
		n = uint64(l.days(events))
	}
	return d.Min <= n && n <= d.Max, nil
}

// Sequence is evaluated on the gathered events.
func (r *Row) Sequence(x *plan.Sequence) (bool, error) { return r.evalMerged(x) }

// LastOf is evaluated on the gathered events.
func (r *Row) LastOf(x *plan.LastOf) (bool, error) { return r.evalMerged(x) }

// Nth is evaluated on the gathered events, which are all up to the clock.
func (r *Row) Nth(x *plan.Nth) (bool, error) {
	if err := r.w.stopped(); err != nil {
		return false, err
	}
	l, err := r.timelineOf(x)
	if err != nil {
		return false, err
	}
	events := l.row(r.row)
	n := uint64(len(events))
	if n == 0 || x.N > n {
		return false, nil
	}
	win, ok, err := l.bounds.narrow(r, x.Window)
	if !ok || err != nil {
		return false, err
	}
	sortTimedEvents(events)
	at := events[n-1].time
	if x.N > 0 {
		at = events[x.N-1].time
	}
	return win.From <= at && at <= win.To, nil
}

// Agg computes an aggregate over the gathered events.
func (r *Row) Agg(a *plan.Agg) (scalar.Value, error) {
	if a.Fn == plan.AggShare {
		return r.share(a)
	}
	l, events, known, err := r.within(a)
	if err != nil || !known {
		return scalar.Value{}, err
	}
	switch a.Fn {
	case plan.AggCount:
		return scalar.Number(exact.FromUint(uint64(len(events)))), nil
	case plan.AggDays:
		return scalar.Number(exact.FromInt(int64(l.days(events)))), nil
	}
	if len(events) == 0 && a.Fn != plan.AggDistinct {
		return scalar.Value{}, nil
	}
	r.aggregator.Statement = (*statement)(r.w)
	if l.value != nil {
		return l.value.Of(&r.aggregator, &gatheredEvents{Row{w: r.w, chunk: r.chunk, row: r.row, isEvent: true}, l, events})
	}
	switch a.Fn {
	case plan.AggRecency:
		return recency(r.w.prog.env.Clock, events), nil
	case plan.AggFirst:
		return scalar.Of(r.value(l, a, extremeTimedEvent(events, -1))), nil
	case plan.AggLast:
		return scalar.Of(r.value(l, a, extremeTimedEvent(events, 1))), nil
	case plan.AggGap:
		return scalar.Gap(extremeTimedEvent(events, -1).time, extremeTimedEvent(events, 1).time, len(events))
	}
	return r.aggregator.Of(a, len(events), func(i int) schema.Value { return r.value(l, a, events[i]) })
}

// statement is a worker as a scalar.Stoppable.
type statement Worker

// Stopped is part of scalar.Stoppable.
func (s *statement) Stopped() error { return (*Worker)(s).stopped() }

// gatheredEvents implements scalar.Events for one contact's part of a timeline.
type gatheredEvents struct {
	at          Row
	line        *timeline
	timedEvents []timedEvent
}

// Len returns the number of events.
func (e *gatheredEvents) Len() int { return len(e.timedEvents) }

// Row moves to an event.
func (e *gatheredEvents) Row(i int) scalar.Row {
	b := &e.line.blocks[e.timedEvents[i].block]
	e.at.event = b.event
	e.at.block = b.block
	e.at.i = int(e.timedEvents[i].i)
	return &e.at
}

// value returns the aggregate's property of one event.
func (r *Row) value(l *timeline, a *plan.Agg, m timedEvent) schema.Value {
	b := &l.blocks[m.block]
	return r.w.propAt(a.Prop, b.event, b.block, r.chunk, int(m.i))
}

func recency(clock int64, events []timedEvent) scalar.Value {
	d, ok := subtract(clock, extremeTimedEvent(events, 1).time)
	if !ok {
		d = math.MaxInt64
	}
	return scalar.Value{Value: schema.Value{Kind: schema.KindDuration, I: d}}
}
