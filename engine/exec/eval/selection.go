package eval

import (
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Selection is the events of a selector in a window, for a statement over contacts that reads them itself.
type Selection struct {
	sel *selector
	win plan.Window
}

// Selection compiles one.
func (b *Builder) Selection(sel *plan.Selector, win plan.Window) (*Selection, error) {
	s, err := b.c.selectorWithin(sel, win)
	return &Selection{s, win}, err
}

// About returns about how many events of a chunk lie in the window.
func (s *Selection) About(w *Worker, chunk int) int { return s.sel.about(w, s.win, chunk) }

// Each calls f with each block of a chunk that has events of some contacts, and with these events. What f takes of the worker's stack
// is released after each block.
func (s *Selection) Each(w *Worker, chunk int, contacts *[kernel.RowWords]uint64, f func(*Source, []uint64) error) error {
	src := w.source()
	defer w.endSource()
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

// EventValue is a value of the events of a Selection that looks at no other events.
type EventValue struct {
	values *Values // nil if it has no vector path
	exact  *scalar.Expr
	typ    plan.Type
}

// EventValue compiles one.
func (b *Builder) EventValue(x plan.Expr) (v *EventValue, err error) {
	v = &EventValue{typ: x.Type()}
	if v.exact, err = scalar.Compile(x, b.env); err == nil {
		v.values, err = b.c.values(x, ofEvent, b.env)
	}
	return v, err
}

// Read is Values.Read. Where it returns nil, At has the values.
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
