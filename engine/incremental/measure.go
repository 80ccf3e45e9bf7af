package incremental

import (
	"fmt"
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// measure is an integer computed for a contact: an attribute, an aggregate or an event time. All thresholds on it share one
// computation.
type measure struct {
	number int32
	attr   int // the attribute's index, if sel is nil
	sel    *selector
	win    window
	newest int // if n > 0, the time of the nth newest event up to the window's end; otherwise fn applies
	fn     plan.AggFn
	prop   property
	zone   *calendar.Zone
}

// measured is the value of a measure for one contact.
type measured struct {
	value int64
	state measuredState
}

type measuredState uint8

const (
	fits measuredState = iota
	null
	tooLarge // a sum beyond 64 bits
)

// measure returns the shared measure for an aggregate, or nil if it has no integer form.
func (l *linker) measure(x *plan.Agg) *measure {
	if x.Arg != nil {
		return nil
	}
	m := &measure{fn: x.Fn}
	switch x.Fn {
	case plan.AggCount, plan.AggDays, plan.AggRecency:
	case plan.AggSum, plan.AggDistinct:
		m.prop = l.property(x.Prop)
		// Each type has dictionaries of its own, so the cells of two cannot be compared.
		if x.Prop.T.Kind == schema.KindFloat || slices.Min(m.prop) < absent || x.Fn == plan.AggDistinct && len(x.Sel.Events) > 1 {
			return nil
		}
	case plan.AggMin, plan.AggMax:
		kind := x.Prop.T.Kind
		m.prop = l.property(x.Prop)
		if kind != schema.KindInt && kind != schema.KindDecimal || len(x.Sel.Events) > 1 {
			return nil
		}
	default:
		return nil
	}
	m.sel = l.selector(x.Sel, x.Sel.Filter)
	m.win = l.window(x.Window)
	m.zone = l.zone(x.Zone)
	return l.share(plan.String(x), m)
}

// newest returns the measure for the time of the nth newest event of another measure. It does not depend on the window's
// start.
func (l *linker) newest(of *measure, n int) *measure {
	key := fmt.Sprintf("\x00newest %d of %d up to %d", n, of.sel.number, of.win.to)
	return l.share(key, &measure{sel: of.sel, win: window{to: of.win.to}, newest: n})
}

// share returns the network's measure for key, and registers m if there is none.
func (l *linker) share(key string, m *measure) *measure {
	if l.measureByKey[key] == nil {
		m.number = int32(len(l.measures))
		l.measureByKey[key] = m
		l.measures = append(l.measures, m)
	}
	return l.measureByKey[key]
}

func (l *linker) zone(name string) *calendar.Zone {
	if name != "" {
		if zone, err := calendar.Load(name); err == nil { // the binder has loaded it
			return zone
		}
	}
	return l.env.Zone
}

// vector holds a measure's values for the contacts of a batch.
type vector struct {
	vectorState
	values [batchRows]int64
}

type vectorState struct {
	known, null, tooLarge mask
	failed                mask // their evaluation failed
	ofEvents              bool
}

type usedVector struct {
	epoch uint64
	*vector
}

// vector returns a measure's values, computed at least for the wanted contacts.
func (b *batch) vector(number int32, wanted mask) *vector {
	u := &b.vectorOf[number]
	if u.epoch != b.epoch || wanted&^u.known != 0 {
		b.measure(b.net.measures[number], wanted, u)
	}
	return u.vector
}

func (b *batch) measure(m *measure, wanted mask, u *usedVector) {
	if u.epoch != b.epoch {
		if b.used == len(b.vectors) {
			b.vectors = append(b.vectors, new(vector))
		}
		*u = usedVector{b.epoch, b.vectors[b.used]}
		b.used = b.used + 1
		u.vectorState = vectorState{ofEvents: m.sel != nil}
	}
	v := u.vector
	wanted &^= v.known
	switch {
	case m.sel == nil:
		null, _ := column.GatherInts(b.view.AttrChunks(b.net.attrs[m.attr]), b.rows, wanted, &v.values)
		v.null |= null
	case m.newest > 0:
		b.findNewest(m, wanted, v)
	default:
		b.aggregate(m, wanted, v)
	}
	v.known |= wanted
}

// findNewest and aggregate can run in the middle of another term of the current contact, so they restore its failed flag.

func (b *batch) findNewest(m *measure, contacts mask, v *vector) {
	to := resolve(m.win.to, b.clock)
	whole := m.sel.unfilteredSlot
	newest := m.newest
	outerFailed := b.current.failed
	found := mask(0)
	b.decode(contacts)
	for i := range scan.BitsOf(contacts) {
		var events []eventcache.Event
		if whole != absent {
			events = b.histories[i&63].Of(whole)
		} else {
			events = b.contact(i).filtered(m.sel)
		}
		if endsAfter(events, to) {
			events = between(events, 0, to)
		}
		if len(events) >= newest {
			v.values[i&63] = events[len(events)-newest].Time
			found |= 1 << (i & 63)
		}
	}
	v.null = v.null | contacts&^found
	b.current.failed = outerFailed
}

func (b *batch) aggregate(m *measure, contacts mask, v *vector) {
	outerFailed := b.current.failed
	b.decode(contacts)
	for i := range scan.BitsOf(contacts) {
		c := b.contact(i)
		got := c.aggregate(m)
		v.values[i&63] = got.value
		if got.state != fits || c.failed {
			v.null |= mask(oneIf(got.state == null)) << i
			v.tooLarge |= mask(oneIf(got.state == tooLarge)) << i
			v.failed |= mask(oneIf(c.failed)) << i
		}
	}
	b.current.failed = outerFailed
}

// measure returns a measure of the current contact.
func (c *contact) measure(number int32) measured {
	v := c.vector(number, 1<<c.pos)
	c.failed = c.failed || v.failed>>c.pos&1 != 0
	return measured{v.values[c.pos], measuredState(v.null>>c.pos&1)*null | measuredState(v.tooLarge>>c.pos&1)*tooLarge}
}

func (c *contact) aggregate(m *measure) measured {
	events, known := c.within(m.sel, &m.win)
	switch {
	case !known, m.fn == plan.AggRecency && len(events) == 0:
		return measured{state: null}
	case m.fn == plan.AggCount:
		return measured{value: int64(len(events))}
	case m.fn == plan.AggRecency:
		return measured{value: c.clock - events[len(events)-1].Time}
	case m.fn == plan.AggDays:
		return measured{value: c.days(events, m.zone)}
	case m.fn == plan.AggDistinct:
		return measured{value: countDistinct(c.cellsOf(m.prop, events))}
	}
	switch values := c.cellsOf(m.prop, events); {
	case len(values) == 0:
		return measured{state: null}
	case m.fn == plan.AggMin:
		return measured{value: slices.Min(values)}
	case m.fn == plan.AggMax:
		return measured{value: slices.Max(values)}
	default:
		return sum(values)
	}
}

// cellsOf returns the cells of a property that are not null, in scratch.
func (c *contact) cellsOf(p property, events []eventcache.Event) []int64 {
	c.ints = c.ints[:0]
	for _, e := range events {
		if i := p[e.Slot]; i != absent && c.history.Cell(e, i).Valid {
			c.ints = append(c.ints, c.history.Cell(e, i).Bits)
		}
	}
	return c.ints
}

func (c *contact) days(events []eventcache.Event, zone *calendar.Zone) int64 {
	if len(events) < 2 {
		return int64(len(events))
	}
	c.ints = c.ints[:0]
	for _, e := range events {
		c.ints = append(c.ints, zone.DayOf(e.Time))
	}
	return countDistinct(c.ints)
}

func countDistinct(values []int64) int64 {
	slices.Sort(values)
	return int64(len(slices.Compact(values)))
}

func sum(values []int64) measured {
	var total exact.Int128
	for _, v := range values {
		total.AddInt64(v)
	}
	if v, ok := total.Int64(); ok {
		return measured{value: v}
	}
	return measured{state: tooLarge}
}
