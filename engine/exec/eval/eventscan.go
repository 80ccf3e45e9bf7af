package eval

import (
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// EventScan reads the events of a selector in a window, for a statement over contacts that processes them itself.
type EventScan struct {
	sel *selector
	win plan.Window
}

// EventScan compiles an EventScan.
func (b *Builder) EventScan(sel *plan.Selector, win plan.Window) (*EventScan, error) {
	s, err := b.c.selectorWithin(sel, win)
	return &EventScan{s, win}, err
}

// About returns about how many events of a chunk are in the window.
func (s *EventScan) About(w *Worker, chunk int) int { return s.sel.estimateEvents(w, s.win, chunk) }

// Each calls f with each block that has matching events of the given contacts, and a bitmap of these events. It releases the
// worker's stack after each block.
func (s *EventScan) Each(w *Worker, chunk int, contacts *[kernel.RowWords]uint64, f func(*Source, []uint64) error) error {
	src := w.pushSource()
	defer w.popSource()
	mark := w.Mark()
	defer w.Release(mark)
	for c := w.cursorFor(s.sel, s.win, chunk, contacts); c.advance(); w.Release(mark) {
		taken, err := c.eventsOf(contacts)
		if err == nil && kernel.Any(taken) {
			*src = c.source()
			err = f(src, taken)
		}
		if err == nil {
			err = w.Check()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// EventValue is an expression of one event of an EventScan. It cannot refer to other events.
type EventValue struct {
	values *Values // nil if it has no vector path
	exact  *scalar.Expr
	typ    plan.Type
}

// EventValue compiles an EventValue.
func (b *Builder) EventValue(x plan.Expr) (v *EventValue, err error) {
	v = &EventValue{typ: x.Type()}
	v.exact, err = scalar.Compile(x, b.env)
	if err == nil {
		v.values, err = b.c.values(x, eventScope, b.env)
	}
	return v, err
}

// Read is like Values.Read. If it returns nil, use At.
func (v *EventValue) Read(w *Worker, s *Source, rows []uint64) (*vector.Vector, error) {
	if v.values == nil {
		return nil, nil
	}
	return v.values.Read(w, s, rows)
}

// At returns the value of one event of a source.
func (v *EventValue) At(w *Worker, s *Source, i int) (schema.Value, error) {
	r := w.Row(nil)
	r.MoveTo(s, i)
	value, err := v.exact.Value(&r)
	if err != nil {
		return schema.Value{}, err
	}
	return scalar.Output(value, v.typ)
}
