package eval

import (
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// Expr is a value of each of the statement's rows. Scalar always computes it; the other fields say where it can be read
// instead.
type Expr struct {
	Type   plan.Type
	Scalar *scalar.Expr // to be asked with a Row that has the expression's Timelines
	Stored *Column      // the column that it is, if it is one of the rows themselves
	IsID   bool         // it is the contact's id
	IsTime bool         // it is the event's time

	OfContact *Column // the attribute that it is, if the rows are events

	events []eventsOf
}

// Expr compiles a value of the statement's rows.
func (b *Builder) Expr(x plan.Expr) (e Expr, err error) {
	ofEvents := b.query.From != 0
	e = Expr{
		Type:   x.Type(),
		IsID:   plan.IsContactID(x) || ofEvents && plan.IsPseudo(x, schema.PropContact),
		IsTime: ofEvents && plan.IsPseudo(x, schema.PropTime),
	}
	if col, ok := b.Column(x); ok && col.Type == e.Type.Type {
		switch {
		case (col.Props != nil) == ofEvents:
			e.Stored = &col
		case ofEvents:
			e.OfContact = &col
		}
	}
	if e.Scalar, err = scalar.Compile(x, b.env); err != nil {
		return e, err
	}
	e.events, err = b.c.eventsOf(usesOf(x).events)
	return e, err
}

// NeedsTimelines says whether the expression looks at the events of the row's contact.
func (e *Expr) NeedsTimelines() bool { return len(e.events) > 0 }

// Timelines are events that were gathered by contact. They count against the budget until Worker.Free.
type Timelines []*timeline

// AppendTimelines gathers the events that an expression needs of some rows of a source.
func (w *Worker) AppendTimelines(dst Timelines, e *Expr, s *Source, rows []uint64) (Timelines, error) {
	lines, err := w.gatherAll(e.events, s, rows)
	if dst == nil {
		return lines, err
	}
	return append(dst, lines...), err
}

// Row returns a row that finds its contact's events in lines. It is nowhere until MoveTo.
func (w *Worker) Row(lines Timelines) Row { return Row{w: w, lines: lines} }

// Index returns the row's place in its source.
func (r *Row) Index() int { return r.i }

// Contact returns where the row's contact is.
func (r *Row) Contact() (chunk, row int) { return r.chunk, r.row }

// AppendID appends the id of the row's contact.
func (r *Row) AppendID(dst []byte) []byte { return r.w.view.AppendID(dst, rowNumber(r.chunk, r.row)) }

// Column returns the chunk that has the row's own value at Index; nil if all are null. It lasts until another property
// is asked for.
func (r *Row) Column(col *Column) *column.Chunk {
	if col.Props == nil {
		return r.w.denseChunk(col.Attr, r.chunk)
	}
	id, ok := col.Props[r.event]
	if !ok {
		return nil
	}
	return r.w.props.at(r.block, id)
}
