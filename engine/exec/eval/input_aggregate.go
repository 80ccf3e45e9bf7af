package eval

import (
	"errors"
	"reflect"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// aggregate is an aggregate of each contact's events. It finds the events, and vector.Scratch.Aggregate folds them.
type aggregate struct {
	written *plan.Agg
	fold    plan.Agg // the same as Aggregate takes it
	sel     *selector
	arg     *Values // of an event; nil for count
	reads   *Column // that arg is
	known   node    // the contacts whose own window is known; nil if the window is the same for all
	uses    int     // in the statement
	byRows  int     // terms in it that are evaluated row by row
}

// maxShared is the number of a statement's aggregates that are computed once however often they stand in it.
const maxShared = freeKept

// aggregate compiles an aggregate that vector.Compile leaves as an input; nil if it has no vector path.
func (c *compiler) aggregate(x *plan.Agg) (*aggregate, error) {
	for _, a := range c.aggregates {
		if a.written == x || a.written.Fn == x.Fn && a.written.Window.From == x.Window.From && reflect.DeepEqual(a.written, x) {
			a.uses++
			c.byRows += a.byRows
			return a, nil
		}
	}
	a, byRows := &aggregate{written: x, fold: *x, uses: 1}, c.byRows
	var err error
	if a.sel, err = c.selectorWithin(x.Sel, x.Window); err != nil {
		return nil, err
	}
	if a.known, err = c.windowKnown(x.Window, false); err != nil {
		return nil, err
	}
	if x.Fn != plan.AggCount {
		if err := c.argument(a); a.arg == nil || err != nil {
			return nil, err
		}
	}
	c.slow = c.slow || x.Fn != plan.AggCount && x.Fn != plan.AggSum && !a.isLastTime() && !c.countsFewTexts(a)
	if a.byRows = c.byRows - byRows; len(c.aggregates) < maxShared {
		c.aggregates = append(c.aggregates, a)
	}
	return a, nil
}

// fewForLatch is the number of events of a shard whose different values are counted in about a millisecond at worst.
const fewForLatch = 1 << 15

// countsFewTexts says whether an aggregate is distinct of a stored TEXT in so few events that it needs no pin, which would take a
// large part of the time.
func (c *compiler) countsFewTexts(a *aggregate) bool {
	if a.fold.Fn != plan.AggDistinct || a.reads == nil || a.reads.Type.Kind != schema.KindText || c.view == nil {
		return false
	}
	events := 0
	for _, event := range a.sel.events {
		for chunk := range c.view.Chunks() {
			t := c.view.Tile(event, chunk)
			if t == nil {
				continue
			}
			if t.About(a.written.Window.From, a.written.Window.To) > fewForLatch { // which spares looking at the blocks
				return false
			}
			events += inBlocks(t, a.written.Window)
			if events > fewForLatch {
				return false
			}
		}
	}
	c.own = true
	return true
}

// argument compiles what an aggregate takes of each event.
func (c *compiler) argument(a *aggregate) (err error) {
	x, env := a.written, c.env
	arg := x.Value()
	switch {
	case x.Fn == plan.AggDays:
		if x.Zone != "" {
			if env.Zone, err = calendar.Load(x.Zone); err != nil {
				return err
			}
		}
		arg = &plan.Cast{X: x.LastTime().Prop, T: plan.Of(schema.KindDate)}
		a.fold.Fn, a.fold.Prop = plan.AggDistinct, &plan.Prop{T: arg.Type()}
	case timed(x, plan.AggFirst, plan.AggMin):
		a.fold.Fn = plan.AggMin
	case timed(x, plan.AggLast, plan.AggMax):
		a.fold.Fn = plan.AggMax
	}
	if a.arg, err = c.values(arg, ofEvent, env); a.arg != nil {
		if col, ok := a.arg.Column(); ok {
			a.reads = &col
		}
	}
	return err
}

func (a *aggregate) isLastTime() bool { return timed(a.written, plan.AggLast, plan.AggMax) }

func (a *aggregate) cost() int {
	if a.fold.Fn >= plan.AggMedian {
		return 2000 + a.sel.cost()
	}
	return 400*len(a.sel.events) + a.sel.cost()
}

func (a *aggregate) few(w *Worker, s *Source) bool { return a.lastByLife(w, s) }

func (a *aggregate) read(w *Worker, s *Source, rows []uint64) (*vector.Vector, error) {
	if a.uses > 1 && s.rows == nil {
		return w.keptVector(a, s.chunk)
	}
	return a.compute(w, s, rows)
}

func (a *aggregate) compute(w *Worker, s *Source, rows []uint64) (*vector.Vector, error) {
	if a.lastByLife(w, s) {
		return a.lastTimes(w, s), nil
	}
	if counts := a.countByLife(w, s); counts != nil {
		return counts, nil
	}
	reserved, wanted := int64(0), w.wantedOf(a.sel, rows)
	defer func() { w.Unreserve(reserved) }()
	v, err := w.Aggregate(&a.fold, &vector.Events{
		Contacts: s.n, Most: mostEvents(w, a.sel, a.written.Window, s.chunk), OneType: len(a.sel.events) == 1, Wanted: rows, Done: w.done,
		About: a.sel.about(w, a.written.Window, s.chunk), Texts: a.storedTexts(w),
		Each:         func(f func(*vector.Block) error) error { return a.eachBlock(w, s.chunk, wanted, false, f) },
		EachBackward: func(f func(*vector.Block) error) error { return a.eachBlock(w, s.chunk, wanted, true, f) },
		Reserve: func(bytes int64) error {
			reserved += bytes
			return w.Reserve(bytes)
		},
	})
	switch {
	case errors.Is(err, vector.ErrGaveUp):
		return nil, nil
	case err != nil || a.known == nil:
		return v, err
	}
	known := w.Words(s.n)
	if err := a.known.eval(w, s, rows, known); err != nil {
		return nil, err
	}
	return w.Restrict(v, known), nil
}

// storedTexts returns the size of the largest dictionary of the argument; 0 if that is no stored TEXT.
func (a *aggregate) storedTexts(w *Worker) (n int) {
	if a.reads == nil {
		return 0
	}
	for event, prop := range a.reads.Props {
		if d := w.view.Events.Texts(event, prop); d != nil {
			n = max(n, d.Len())
		}
	}
	return n
}

// eachBlock implements vector.Events.Each and EachBackward. What f takes of the worker's stack is released after each block.
func (a *aggregate) eachBlock(w *Worker, chunk int, wanted *[kernel.RowWords]uint64, backward bool, f func(*vector.Block) error) error {
	s, block := w.source(), new(vector.Block)
	defer w.endSource()
	c := w.cursorFor(a.sel, a.written.Window, chunk, wanted)
	for mark := w.Mark(); backward && c.retreat() || !backward && c.advance(); w.Release(mark) {
		*s = c.source()
		*block = vector.Block{Rows: c.block.Rows(), Times: c.block}
		if !c.whole() {
			taken, err := c.events()
			if err != nil {
				return err
			}
			if block.Taken = taken; !kernel.Any(taken) {
				continue
			}
		}
		if err := a.readArgument(w, s, block); err != nil {
			return err
		}
		if err := f(block); err != nil {
			return err
		}
		if err := w.Check(); err != nil {
			return err
		}
	}
	return nil
}

func (a *aggregate) readArgument(w *Worker, s *Source, block *vector.Block) (err error) {
	if a.arg == nil {
		return nil
	}
	rows := block.Taken
	if rows == nil {
		rows = w.Words(s.n)
		kernel.Fill(rows, s.n)
	}
	if block.Values, err = a.arg.Read(w, s, rows); block.Values == nil && err == nil {
		return vector.ErrGaveUp
	}
	return err
}
