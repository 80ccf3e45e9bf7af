package flightd

import (
	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/live/fields"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// watchSchema returns the columns of a WATCH. Positions and progress marks are in the rows, because drivers drop a batch's metadata.
func watchSchema(w *bind.Watched) *arrow.Schema {
	text, flag, instant := schema.Type{Kind: schema.KindText}, schema.Type{Kind: schema.KindBool}, schema.Type{Kind: schema.KindTimestamp}
	columns := []arrow.Field{
		column("segment", text), column("contact", text), column("transition", text), column("initial", flag),
		column("at", instant), column("position", text),
	}
	for _, attr := range w.Fields {
		columns = append(columns, column("fields."+attr.Name, attr.Type))
	}
	if w.Items != nil {
		columns = append(columns, column("fields."+bind.FieldErrors, text))
	}
	// These come last, so that the others have the places at which programs read them.
	columns = append(columns, column("cause", text), column("due", instant), column("silent", flag))
	return arrow.NewSchema(columns, nil)
}

func column(name string, t schema.Type) arrow.Field {
	return arrow.Field{Name: name, Type: answer.ArrowType(plan.Type{Type: t}), Nullable: true}
}

// BeginWatch sends the schema.
func (s *sink) BeginWatch(w *bind.Watched) error {
	s.watched, s.segments = w, map[schema.SegmentID]string{}
	for _, seg := range w.Segments {
		s.segments[seg.ID] = seg.Name
	}
	return s.Begin(watchSchema(w))
}

// Transitions sends a row for each.
func (s *sink) Transitions(batch []node.Transition) error {
	rows := make([][]any, len(batch))
	for i := range batch {
		t := &batch[i]
		var contact any
		if t.Contact != "" {
			contact = t.Contact
		}
		direction := "left"
		if t.Entered || t.Initial {
			direction = "entered"
		}
		rows[i] = []any{s.segments[t.Segment], contact, direction, t.Initial, arrow.Timestamp(t.At), string(t.Position.Append(nil))}
		for k, attr := range s.watched.Fields {
			if v := t.Fields[k]; !v.Null() && (v.Kind != attr.Type.Kind || v.Scale != attr.Type.Scale) {
				return diag.New(diag.Conflict, diag.Span{}, "the attribute %s has another type now, and a stream cannot change its columns", phrase.Name(attr.Name)).
					WithHint("watch again from the last position")
			}
			rows[i] = append(rows[i], t.Fields[k])
		}
		rows[i] = append(rows[i], s.afterFields(t)...)
	}
	return s.rows(rows)
}

// afterFields returns the cells of a transition that follow its fields.
func (s *sink) afterFields(t *node.Transition) []any {
	var failed, cause, due any
	if t.FieldErrors != nil {
		failed = string(fields.Values{Errors: t.FieldErrors}.AppendErrors(nil, s.watched.FieldNames()))
	}
	if t.Cause != transition.Unknown {
		cause, due = t.Cause.String(), arrow.Timestamp(t.Due)
	}
	if s.watched.Items == nil {
		return []any{cause, due, t.Silent}
	}
	return []any{failed, cause, due, t.Silent}
}

// Progress sends a mark.
func (s *sink) Progress(p api.Progress) error {
	var at any
	if p.CaughtUp {
		at = arrow.Timestamp(p.Clock)
	}
	return s.rows([][]any{{nil, nil, "progress", false, at, string(p.Position.Append(nil))}})
}
