package flightd

import (
	"encoding/json"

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
	if w.Tables != nil {
		return arrow.NewSchema([]arrow.Field{
			column("table", text), column("change", text), column("at", instant), column("position", text), column("expired", text),
			column("key", text), column("contact", text), column("time", instant), column("rows", text), column("initial", flag),
			column("cause", text), column("into", text), column("into_key", text),
		}, nil)
	}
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
	if w.All {
		columns = append(columns, column("segment_key", text), column("segments", text))
	}
	return arrow.NewSchema(columns, nil)
}

func column(name string, t schema.Type) arrow.Field {
	return arrow.Field{Name: name, Type: answer.ArrowType(plan.Type{Type: t}), Nullable: true}
}

// BeginWatch sends the schema.
func (s *sink) BeginWatch(w *bind.Watched) error {
	s.watched = w
	s.setSegments(w.Segments)
	return s.Begin(watchSchema(w))
}

func (s *sink) setSegments(all []*schema.Segment) {
	s.segments = map[schema.SegmentID]*schema.Segment{}
	for _, seg := range all {
		s.segments[seg.ID] = seg
	}
}

// Changes sends a row for each.
func (s *sink) Changes(batch []node.Change) error {
	names := map[schema.EventID]string{schema.ContactsTable: bind.ContactsTable}
	for _, table := range s.watched.Tables {
		names[table.ID] = table.Name
	}
	rows := make([][]any, len(batch))
	for i := range batch {
		c := &batch[i]
		rows[i] = []any{
			names[c.Table], c.Kind.String(), arrow.Timestamp(c.At), c.Position.String(), nil,
			string(c.Key.Append(nil)), nullUnless(len(c.ID) > 0, string(c.ID)), nullUnless(c.Timed, arrow.Timestamp(c.Time)), "[" + string(c.Rows) + "]", c.Initial,
			nullUnless(!c.Initial, c.Cause.String()), nullUnless(c.Into != "", c.Into), nullUnless(c.Into != "", string(c.IntoKey.Append(nil))),
		}
	}
	return s.rows(rows)
}

func nullUnless(isGiven bool, cell any) any {
	if isGiven {
		return cell
	}
	return nil
}

func textOfJSON(texts map[string]string) string {
	encoded, _ := json.Marshal(texts) // texts never fail
	return string(encoded)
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
		rows[i] = []any{s.segments[t.Segment].Name, contact, direction, t.Initial, arrow.Timestamp(t.At), string(t.Position.Append(nil))}
		for k, attr := range s.watched.Fields {
			if v := t.Fields[k]; !v.Null() && (v.Kind != attr.Type.Kind || v.Scale != attr.Type.Scale) {
				return diag.New(diag.Conflict, diag.Span{}, "the attribute %s has another type now, and a stream cannot change its columns", phrase.Name(attr.Name)).
					WithHint("watch again from the last position")
			}
			rows[i] = append(rows[i], t.Fields[k])
		}
		rows[i] = append(rows[i], s.afterFields(t)...)
		if s.watched.All {
			rows[i] = append(rows[i], api.SegmentKey(s.segments[t.Segment]))
		}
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
	if s.watched.Tables != nil {
		return s.rows([][]any{{nil, "progress", at, p.Position.String(), nullUnless(p.Expired != nil, textOfJSON(p.ExpiredTimes()))}})
	}
	row := make([]any, s.columns.NumFields())
	copy(row, []any{nil, nil, "progress", false, at, p.Position.String()})
	if s.watched.All {
		s.setSegments(p.Segments)
		row[len(row)-1] = textOfJSON(p.SegmentNames())
	}
	return s.rows([][]any{row})
}
