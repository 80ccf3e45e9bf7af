package engine

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Inputs is the data of a contact from which a value is computed.
type Inputs struct {
	Attrs  []schema.AttrID  // including the hidden ones of static segments
	Events []schema.EventID // including types of objects
}

// Add adds what an expression reads. x may be nil.
func (in *Inputs) Add(x plan.Expr) {
	if x == nil {
		return
	}
	plan.Walk(x, func(part plan.Expr) {
		switch part := part.(type) {
		case *plan.Attr:
			in.Attrs = append(in.Attrs, part.ID)
		case *plan.Member:
			in.Attrs = append(in.Attrs, part.Attr)
		}
		plan.Selections(part, func(s *plan.Selector, _ *plan.Window) { in.Events = append(in.Events, s.Events...) })
	})
}

// MayChange says whether a part of a change can give a contact another value, or delete it.
func (in *Inputs) MayChange(part change.Part) bool {
	switch part := part.(type) {
	case *change.Upsert:
		return slices.ContainsFunc(part.Cols, func(c change.Column) bool { return slices.Contains(in.Attrs, schema.AttrID(c.ID)) })
	case *change.Track:
		return slices.Contains(in.Events, part.Event)
	case *change.DeleteEvents:
		return slices.Contains(in.Events, part.Event)
	case *change.Objects:
		return slices.Contains(in.Events, part.Event)
	case *change.Delete:
		return true
	}
	return false
}

// ValueChange is what one commit has done to a value of a contact. The value may be the same as before.
type ValueChange[T any] struct {
	ID      []byte // valid during the call
	Was, Is T      // zero while the contact does not exist
	Created bool
	Deleted bool
	// Assigned says that a cell of ValueWatch.Assignable was written, and HasNewRows that events or objects were.
	Assigned   bool
	HasNewRows bool
	// MadeAt is the time of the message or the version that has written a cell, in ms, or 0.
	MadeAt    int64
	IsVersion bool
}

// ValueWatch is an Observer that reads a value of each contact before and after a commit writes its inputs. It depends on nothing but
// the log, so every replica and every replay sees the same changes. Values that only time changes are not seen.
type ValueWatch[T any] struct {
	Inputs
	Assignable []schema.AttrID // some of the inputs
	View       *storage.View   // Shard.OwnView
	// Read fills values with those of some living rows, which are ascending.
	Read func(rows []uint32, values []T)
	// Report gets the deleted contacts first, and then the others in the order of their rows.
	Report func(*ValueChange[T])

	touches []touch // of the commit at hand, one for each row
	was     []T
}

type touch struct {
	row                                        uint32
	existed, assigned, hasNewRows, isOfVersion bool
	madeAt                                     int64
}

// Before implements Observer.
func (w *ValueWatch[T]) Before(e *storage.Effects) {
	w.reportDeleted(e.Deleted)
	w.collect(e)
	var rows []uint32
	for i := range w.touches {
		if t := &w.touches[i]; int(t.row) < w.View.Rows() && w.View.Alive(t.row) {
			t.existed = true
			rows = append(rows, t.row)
		}
	}
	w.was = w.read(rows)
}

func (w *ValueWatch[T]) read(rows []uint32) []T {
	values := make([]T, len(rows))
	if len(rows) > 0 {
		w.Read(rows, values)
	}
	return values
}

func (w *ValueWatch[T]) reportDeleted(deleted []uint32) {
	rows := slices.DeleteFunc(slices.Sorted(slices.Values(deleted)), func(row uint32) bool { return int(row) >= w.View.Rows() || !w.View.Alive(row) })
	c := ValueChange[T]{Deleted: true}
	for i, value := range w.read(rows) {
		c.ID, c.Was = w.View.AppendID(c.ID[:0], rows[i]), value
		w.Report(&c)
	}
}

func (w *ValueWatch[T]) collect(e *storage.Effects) {
	for i := range e.Written {
		w.collectCells(&e.Written[i])
	}
	for _, edited := range e.Edited {
		for i := 0; i < len(edited.Rows) && slices.Contains(w.Events, edited.Event); i++ {
			w.touches = append(w.touches, touch{row: edited.Rows[i], hasNewRows: true})
		}
	}
	for i := range e.Appended {
		events := &e.Appended[i]
		for k := 0; k < events.Len() && slices.Contains(w.Events, events.Event()); k++ {
			w.touches = append(w.touches, touch{row: events.Row(k), hasNewRows: true})
		}
	}
	byRow := func(a, b touch) int { return cmp.Compare(a.row, b.row) }
	if !slices.IsSortedFunc(w.touches, byRow) {
		slices.SortStableFunc(w.touches, byRow)
	}
	joined := w.touches[:0]
	for _, t := range w.touches {
		if n := len(joined) - 1; n >= 0 && joined[n].row == t.row {
			earlier := joined[n]
			if earlier.assigned && !t.assigned {
				t.assigned, t.madeAt, t.isOfVersion = true, earlier.madeAt, earlier.isOfVersion
			}
			t.hasNewRows = t.hasNewRows || earlier.hasNewRows
			joined = joined[:n]
		}
		joined = append(joined, t)
	}
	w.touches = joined
}

func (w *ValueWatch[T]) collectCells(written *storage.Written) {
	var inputs, assignable []*change.Column
	for k, attr := range written.Attrs {
		if slices.Contains(w.Attrs, attr) {
			inputs = append(inputs, written.Columns[k])
		}
		if slices.Contains(w.Assignable, attr) {
			assignable = append(assignable, written.Columns[k])
		}
	}
	if inputs == nil {
		return
	}
	w.touches = slices.Grow(w.touches, len(written.Rows))
	for i, row := range written.Rows {
		if !slices.ContainsFunc(inputs, func(c *change.Column) bool { return c.Op(i) != change.OpSkip }) {
			continue
		}
		// A cell that only fills a gap says nothing about the value that it finds.
		t := touch{row: row, assigned: slices.ContainsFunc(assignable, func(c *change.Column) bool { return c.Op(i) != change.OpSkip && c.Op(i) != change.OpFill })}
		if m := written.Messages; m.Times != nil {
			t.madeAt, t.isOfVersion = m.Times[i], m.AreVersions
		}
		w.touches = append(w.touches, t)
	}
}

// After implements Observer.
func (w *ValueWatch[T]) After() {
	rows := make([]uint32, 0, len(w.touches))
	for _, t := range w.touches {
		if w.View.Alive(t.row) {
			rows = append(rows, t.row)
		}
	}
	is, was := w.read(rows), w.was
	var c ValueChange[T]
	for _, t := range w.touches {
		c = ValueChange[T]{ID: c.ID, Created: !t.existed, Assigned: t.assigned, HasNewRows: t.hasNewRows, MadeAt: t.madeAt, IsVersion: t.isOfVersion}
		if t.existed {
			c.Was, was = was[0], was[1:]
		}
		if len(rows) > 0 && rows[0] == t.row {
			c.ID, c.Is = w.View.AppendID(c.ID[:0], t.row), is[0]
			rows, is = rows[1:], is[1:]
			w.Report(&c)
		}
	}
	w.touches, w.was = nil, nil
}

// EachRowWhere calls f with the index of each of some living rows, which are ascending, for which the condition of a plan is true.
func EachRowWhere(v *storage.View, q plan.Query, sch *schema.Schema, rows []uint32, f func(i int)) error {
	// Naming the contacts first spares the condition the events of all others.
	ids := &plan.In{X: &plan.Attr{ID: schema.AttrIDOf, T: plan.Of(schema.KindText)}, Values: make([]schema.Value, len(rows)), Rows: rows}
	for i, row := range rows {
		ids.Values[i] = schema.Value{Kind: schema.KindText, S: string(v.ID(row))}
	}
	q.Where = &plan.And{Terms: []plan.Expr{ids, q.Where}}
	q.Schema, q.Count, q.Limit = v.Schema().Version, true, -1
	program, err := eval.Compile(&q, sch, v)
	if err != nil {
		return err
	}
	var bits []uint64
	for i, row := range rows {
		if chunk := int(row >> 16); i == 0 || chunk != int(rows[i-1]>>16) {
			bits = make([]uint64, kernel.Words(v.ChunkLen(chunk)))
			if err := program.Bits(context.Background(), chunk, bits); err != nil {
				return err
			}
		}
		if bits[row&0xffff>>6]>>(row&63)&1 != 0 {
			f(i)
		}
	}
	return nil
}
