package eval

import (
	"errors"
	"reflect"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// aggregate is an aggregate over each contact's events. It supplies the event blocks, and vector.Scratch.Aggregate does the
// arithmetic.
type aggregate struct {
	original      *plan.Agg
	normalised    plan.Agg // in the form that Aggregate takes
	sel           *selector
	arg           *Values // of an event; nil for count
	reads         *Column // set if arg is a stored column
	known         node    // the contacts whose window bounds are not null; nil if all share the window
	enough        int64   // of a distinct count in a comparison: from this value on the result is the same. 0 if none is known
	uses          int     // its occurrences in the statement
	rowByRowTerms int     // terms in it that are evaluated row by row
}

// maxShared limits the aggregates that repeated occurrences can share.
const maxShared = freeMemoVectors

// aggregate compiles an aggregate that vector.Compile leaves as an input, or returns nil if it has no vector path.
func (c *compiler) aggregate(x *plan.Agg) (*aggregate, error) {
	for _, a := range c.aggregates {
		if a.original == x || a.original.Fn == x.Fn && a.original.Window.From == x.Window.From && reflect.DeepEqual(a.original, x) {
			a.uses++
			c.rowByRowTerms += a.rowByRowTerms
			return a, nil
		}
	}
	a := &aggregate{original: x, normalised: *x, uses: 1}
	byRows := c.rowByRowTerms
	var err error
	a.sel, err = c.selectorWithin(x.Sel, x.Window)
	if err != nil {
		return nil, err
	}
	a.known, err = c.windowKnown(x.Window, false)
	if err != nil {
		return nil, err
	}
	if x.Fn != plan.AggCount {
		if err := c.argument(a); a.arg == nil || err != nil {
			return nil, err
		}
	}
	switch {
	case x.Fn == plan.AggCount, x.Fn == plan.AggSum, a.isLastTime():
	case a.normalised.Fn == plan.AggDistinct && a.reads != nil && a.reads.Type.Kind == schema.KindText:
		c.distinctCounts = append(c.distinctCounts, a)
	default:
		c.slow = true
	}
	a.rowByRowTerms = c.rowByRowTerms - byRows
	if len(c.aggregates) < maxShared {
		c.aggregates = append(c.aggregates, a)
	}
	return a, nil
}

// noteEnough tells a distinct count that is compared with a constant how far it needs to count.
func (c *compiler) noteEnough(x plan.Expr, values *Values) {
	comparison, ok := x.(*plan.Cmp)
	if !ok || len(values.inputs) != 1 {
		return
	}
	a, ok := values.inputs[0].(*aggregate)
	if !ok || a.original.Fn != plan.AggDistinct || comparison.X != plan.Expr(a.original) {
		return
	}
	if v, ok := c.constant(comparison.Y); ok && v.IsNumber() && fastpath.On(fastpath.AggregateComparison) {
		op := plan.Gt
		if comparison.Op == plan.Ge || comparison.Op == plan.Lt {
			op = plan.Ge
		}
		if same := scan.IntSpan(op, v.Num, 0); !same.Empty() {
			a.enough = max(same.Lo, 0)
		}
	}
}

// maxEventsUnderLatch is the number of events whose distinct values can be counted in about a millisecond.
const maxEventsUnderLatch = 1 << 15

// hasFewEvents reports whether a distinct count can run under the latch of a shard. Taking a pin would dominate its time.
func (a *aggregate) hasFewEvents(v *storage.View) bool {
	events := 0
	for _, event := range a.sel.events {
		for chunk := range v.Chunks() {
			t := v.Tile(event, chunk)
			if t == nil {
				continue
			}
			if t.About(a.original.Window.From, a.original.Window.To) > maxEventsUnderLatch { // the estimate avoids visiting the blocks
				return false
			}
			events += inBlocks(t, a.original.Window)
			if events > maxEventsUnderLatch {
				return false
			}
		}
	}
	return true
}

// argument compiles the aggregate's argument, and normalises the function.
func (c *compiler) argument(a *aggregate) (err error) {
	x := a.original
	env := c.env
	arg := x.Value()
	switch {
	case x.Fn == plan.AggDays:
		if x.Zone != "" {
			env.Zone, err = calendar.Load(x.Zone)
			if err != nil {
				return err
			}
		}
		arg = &plan.Cast{X: x.LastTime().Prop, T: plan.Of(schema.KindDate)}
		a.normalised.Fn = plan.AggDistinct
		a.normalised.Prop = &plan.Prop{T: arg.Type()}
	case isTimeAggregate(x, plan.AggFirst, plan.AggMin):
		a.normalised.Fn = plan.AggMin
	case isTimeAggregate(x, plan.AggLast, plan.AggMax):
		a.normalised.Fn = plan.AggMax
	}
	a.arg, err = c.values(arg, eventScope, env)
	if a.arg != nil {
		if col, ok := a.arg.Column(); ok {
			a.reads = &col
		}
	}
	return err
}

func (a *aggregate) isLastTime() bool { return isTimeAggregate(a.original, plan.AggLast, plan.AggMax) }

func (a *aggregate) isExtremeTime() bool {
	return isTimeAggregate(&a.normalised, plan.AggMin, plan.AggMax)
}

func (a *aggregate) cost() int {
	if a.normalised.Fn >= plan.AggMedian {
		return 2000 + a.sel.cost()
	}
	return 400*len(a.sel.events) + a.sel.cost()
}

func (a *aggregate) supportsSelection(w *Worker, s *Source) bool { return a.lastByLifetime(w, s) }

func (a *aggregate) read(w *Worker, s *Source, rows []uint64) (*vector.Vector, error) {
	if a.uses > 1 && s.rows == nil {
		return w.memoVector(a, s.chunk)
	}
	return a.compute(w, s, rows)
}

// compute evaluates the aggregate, from the lifetime columns if possible. A nil vector requests the row-by-row path.
func (a *aggregate) compute(w *Worker, s *Source, rows []uint64) (*vector.Vector, error) {
	if a.lastByLifetime(w, s) {
		return a.lastTimes(w, s), nil
	}
	if counts := a.countByLifetime(w, s); counts != nil {
		return counts, nil
	}
	reserved := int64(0)
	wanted := w.wantedOf(a.sel, rows)
	defer func() { w.Unreserve(reserved) }()
	v, err := w.Aggregate(&a.normalised, &vector.Events{
		Contacts:     s.n,
		Most:         maxEventsPerRow(w, a.sel, a.original.Window, s.chunk),
		OneType:      len(a.sel.events) == 1,
		Wanted:       rows,
		Enough:       a.enough * int64(kernel.Bit(a.uses == 1)),
		About:        a.sel.estimateEvents(w, a.original.Window, s.chunk),
		Texts:        a.storedTexts(w),
		Done:         w.done,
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

	// The aggregate is null where a bound of the contact's window is null.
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

// eachBlock implements vector.Events.Each and EachBackward. It releases the worker's stack after each block.
func (a *aggregate) eachBlock(w *Worker, chunk int, wanted *[kernel.RowWords]uint64, backward bool, f func(*vector.Block) error) error {
	s := w.pushSource()
	block := new(vector.Block)
	defer w.popSource()
	c := w.cursorFor(a.sel, a.original.Window, chunk, wanted)
	for mark := w.Mark(); backward && c.retreat() || !backward && c.advance(); w.Release(mark) {
		*s = c.source()
		*block = vector.Block{Rows: c.block.Rows(), Times: c.block, InTimeOrder: c.block.InTimeOrder()}
		if !c.selectsWholeBlock() {
			taken, err := c.events()
			if err != nil {
				return err
			}
			block.Taken = taken
			if !kernel.Any(taken) {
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
	if a.isExtremeTime() && rows != nil && 3*kernel.Count(rows) < s.n {
		events := w.list(rows)
		times := s.block.TimesAt(vector.Buffer[int64](&w.Scratch, len(events)), events)
		values := w.OfInts(schema.KindTimestamp, times, nil, s.block.MinTime(), s.block.MaxTime())
		*block = vector.Block{Rows: valuesAt(w, block.Rows, events), Values: values}
		return nil
	}
	if rows == nil {
		rows = w.Words(s.n)
		kernel.Fill(rows, s.n)
	}
	block.Values, err = a.arg.Read(w, s, rows)
	if block.Values == nil && err == nil {
		return vector.ErrGaveUp
	}
	return err
}
