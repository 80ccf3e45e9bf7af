package eval

import (
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// Expr is a compiled expression of the statement's rows. Scalar can always compute it; the other fields offer cheaper ways
// to read it.
type Expr struct {
	Type   plan.Type
	Scalar *scalar.Expr // needs a Row that has the expression's Timelines
	Stored *Column      // set if it is a stored column of the rows
	IsID   bool         // it is the contact's id
	IsTime bool         // it is the event's time

	OfContact *Column // set if the rows are events and it is an attribute of their contact

	events []timelineSpec
}

// Expr compiles a value of the statement's rows.
func (b *Builder) Expr(x plan.Expr) (Expr, error) {
	return part(b, asExpr, x, func() (Expr, error) { return b.compileExpr(x) })
}

func (b *Builder) compileExpr(x plan.Expr) (e Expr, err error) {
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
	e.Scalar, err = scalar.Compile(x, b.env)
	if err != nil {
		return e, err
	}
	e.events, err = b.c.timelineSpecs(dependenciesOf(x).events)
	return e, err
}

// NeedsTimelines reports whether the expression reads the events of the row's contact.
func (e *Expr) NeedsTimelines() bool { return len(e.events) > 0 }

// Timelines are events that were gathered by contact. They count against the budget until Worker.Free.
type Timelines []*timeline

// AppendTimelines gathers the events that an expression needs of the given rows of a source.
func (w *Worker) AppendTimelines(dst Timelines, e *Expr, s *Source, rows []uint64) (Timelines, error) {
	timelines, err := w.gatherFor(e.Scalar, e.events, s, rows)
	if dst == nil {
		return timelines, err
	}
	return append(dst, timelines...), err
}

// Row returns a row that reads events from the timelines. Position it with MoveTo before use.
func (w *Worker) Row(timelines Timelines) Row { return Row{w: w, timelines: timelines} }

// Index returns the row's position in its source.
func (r *Row) Index() int { return r.i }

// Contact returns where the row's contact is.
func (r *Row) Contact() (chunk, row int) { return r.chunk, r.row }

// Column returns the chunk that has the row's own value at Index; nil if all are null. It is valid until another property
// is asked for.
func (r *Row) Column(col *Column) *column.Chunk {
	if col.Props == nil {
		return r.w.denseChunk(col.Attr, r.chunk)
	}
	id, ok := col.Props[r.event]
	if !ok {
		return nil
	}
	return r.w.props.all(r.block, id)
}
