package httpd

import (
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/live/fields"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/engine/tabular/rowtext"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

const (
	eventStream  = "text/event-stream"
	resumeHeader = "Last-Event-ID"
	// unbufferedHeader keeps nginx from holding lines back, and this server from compressing them.
	unbufferedHeader = "X-Accel-Buffering"
)

// watch carries out the WATCH that a URL describes: the EventSource of browsers cannot POST.
func (s *server) watch(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	if r.Method == http.MethodHead { // it would never end
		w.Header().Set("Allow", http.MethodGet)
		w.WriteHeader(http.StatusMethodNotAllowed)
		return
	}
	stmt, ok := watchOfURL(q)
	if !ok {
		refuse(w, http.StatusBadRequest, "the URL must name either segments or tables",
			"write ?segment=vip&segment=lapsed, ?segments=all or ?changes=contacts&changes=purchase, and if you like &from=start; segments also take &field=email")
		return
	}
	stmt.Start = strings.EqualFold(q.Get("from"), "start")
	if q.Has("from") && !stmt.Start {
		stmt.From = &ast.Literal{Kind: ast.LitText, Text: q.Get("from")}
	}
	s.answer(w, r, func(in *asked, to api.Sink) (_ api.Stats, err error) {
		if stmt.Items, err = s.watchFields(r); err != nil {
			return api.Stats{}, err
		}
		in.Base, in.Statement = r.PathValue("base"), print.Stmt(stmt)
		return s.session(r).Query(r.Context(), in.request(), to)
	})
}

// watchOfURL returns a WATCH with only what it watches, and false unless the URL says that in exactly one way.
func watchOfURL(q url.Values) (*ast.Watch, bool) {
	stmt := &ast.Watch{All: q.Get("segments") == "all"}
	for i, name := range q["segment"] {
		if segment := (ast.SegmentName{Name: ast.Ident{Name: name}}); i == 0 {
			stmt.Segment = segment
		} else {
			stmt.Others = append(stmt.Others, segment)
		}
	}
	for _, name := range q["changes"] {
		stmt.Tables = append(stmt.Tables, ast.Ident{Name: name})
	}
	switch {
	case q.Has("segments"):
		return stmt, stmt.All && !q.Has("segment") && !q.Has("changes")
	case q.Has("changes"):
		return stmt, !q.Has("segment") && !q.Has("field")
	}
	return stmt, q.Has("segment")
}

// BeginWatch makes the answer a stream: of server-sent events if the request accepts them and names no format, else NDJSON.
func (a *answer) BeginWatch(watched *bind.Watched) error {
	events := acceptsEvents(a.r)
	if !events && a.format.tabular != tabular.Auto && a.format.tabular != tabular.NDJSON {
		return diag.New(diag.Invalid, diag.Span{}, "WATCH does not answer as %s, which has no place for progress marks", a.format.name).
			WithHint("ask with format=ndjson, or with Accept: %s", eventStream)
	}
	a.watchStream = &watchStream{out: a.w, events: events, stall: a.stall, fields: watched.FieldNames(), heads: map[schema.SegmentID][]byte{}}
	for _, seg := range watched.Segments {
		a.heads[seg.ID] = append(rowtext.AppendJSONText([]byte(`{"segment":`), seg.Name), `,"contact":`...)
	}
	for _, table := range append(watched.Tables, bind.WatchedTable{ID: schema.ContactsTable, Name: bind.ContactsTable}) {
		a.heads[table.ID.ChangesID()] = append(rowtext.AppendJSONText([]byte(`{"table":`), table.Name), `,"change":"`...)
	}
	a.w.Header().Set("Content-Type", "application/x-ndjson")
	if events {
		a.w.Header().Set("Content-Type", eventStream)
	}
	a.w.Header().Set("Cache-Control", "no-store")
	a.w.Header().Set(unbufferedHeader, "no")
	return nil
}

// watchStream writes the answer of a WATCH.
type watchStream struct {
	out    http.ResponseWriter
	events bool // server-sent events, else NDJSON
	stall  time.Duration
	heads  map[schema.SegmentID][]byte // how the JSON of a transition or a change begins
	fields []string                    // their names

	buffer   []byte
	position []byte // of the last line
	at       int64  // of the last change
	atText   []byte
	pending  chan error // of a write that the client has not taken within stall
}

// Transitions sends a line for each.
func (s *watchStream) Transitions(batch []node.Transition) error {
	b := s.buffer[:0]
	for i := range batch {
		s.position = batch[i].Position.Append(s.position[:0])
		b = s.endLine(s.appendTransition(s.beginLine(b, ""), &batch[i]), "")
	}
	return s.send(b)
}

func (s *watchStream) appendTransition(b []byte, t *node.Transition) []byte {
	if b = append(b, s.heads[t.Segment]...); t.Contact == "" {
		b = append(b, "null"...)
	} else {
		b = rowtext.AppendJSONText(b, t.Contact)
	}
	switch {
	case t.Initial:
		b = append(b, `,"transition":"entered","initial":true`...)
	case t.Entered:
		b = append(b, `,"transition":"entered"`...)
	default:
		b = append(b, `,"transition":"left"`...)
	}
	b = appendAt(append(b, ','), t.At)
	if len(s.fields) > 0 {
		b = append(b, `"fields":`...)
		b = append(fields.Values{Values: t.Fields, Errors: t.FieldErrors}.AppendJSON(b, s.fields), ',')
	}
	if t.Cause != transition.Unknown {
		b = append(append(append(b, `"cause":"`...), t.Cause.String()...), `","due":"`...)
		b = append(calendar.AppendTimestamp(b, t.Due), `",`...)
	}
	if t.Silent {
		b = append(b, `"silent":true,`...)
	}
	return s.appendPosition(b)
}

func appendAt(b []byte, ms int64) []byte {
	return append(calendar.AppendTimestamp(append(b, `"at":"`...), ms), `",`...)
}

// appendPosition appends the last member of an object, and its end.
func (s *watchStream) appendPosition(b []byte) []byte {
	return append(append(append(b, `"position":"`...), s.position...), `"}`...)
}

// Progress sends a mark.
func (s *watchStream) Progress(p api.Progress) error {
	s.position = p.Position.Append(s.position[:0])
	b := append(s.beginLine(s.buffer[:0], "progress"), '{')
	if p.CaughtUp {
		b = appendAt(b, p.Clock)
	}
	if p.Stalled != nil {
		b = append(append(append(b, `"stalled":`...), mustJSON(p.Stalled.Segments)...), ',')
	}
	if p.Segments != nil {
		b = append(append(append(b, `"segments":`...), mustJSON(p.SegmentNames())...), ',')
		clear(s.heads)
		for _, seg := range p.Segments {
			s.heads[seg.ID] = append(rowtext.AppendJSONText([]byte(`{"segment":`), seg.Name), `,"segment_key":"`+api.SegmentKey(seg)+`","contact":`...)
		}
	}
	if p.Expired != nil {
		b = append(append(append(b, `"expired":`...), mustJSON(p.ExpiredTimes())...), ',')
	}
	return s.send(s.endLine(s.appendPosition(b), "progress"))
}

// Changes sends a line for each.
func (s *watchStream) Changes(batch []node.Change) error {
	b := s.buffer[:0]
	for i := range batch {
		s.position = batch[i].Position.Append(s.position[:0])
		b = s.endLine(s.appendChange(s.beginLine(b, ""), &batch[i]), "")
	}
	return s.send(b)
}

func (s *watchStream) appendChange(b []byte, c *node.Change) []byte {
	b = append(append(b, s.heads[c.Table.ChangesID()]...), c.Kind.String()...)
	b = append(c.Key.Append(append(b, `","key":"`...)), `","contact":`...)
	if len(c.ID) == 0 {
		b = append(b, "null,"...)
	} else {
		b = append(rowtext.AppendJSONText(b, string(c.ID)), ',')
	}
	if c.Into != "" {
		b = rowtext.AppendJSONText(append(b, `"into":`...), c.Into)
		b = append(c.IntoKey.Append(append(b, `,"into_key":"`...)), `",`...)
	}
	if c.Timed {
		b = append(calendar.AppendTimestamp(append(b, `"time":"`...), c.Time), `",`...)
	}
	b = append(append(append(b, `"rows":[`...), c.Rows...), "],"...)
	if c.Initial {
		b = append(b, `"initial":true,`...)
	} else {
		b = append(append(append(b, `"cause":"`...), c.Cause.String()...), `",`...)
	}
	if s.atText == nil || s.at != c.At { // the lines of one write share it
		s.at, s.atText = c.At, appendAt(s.atText[:0], c.At)
	}
	return s.appendPosition(append(b, s.atText...))
}

// beginLine appends what stands before the JSON of a transition, whose kind is empty, or of another kind of line.
func (s *watchStream) beginLine(b []byte, kind string) []byte {
	switch {
	case s.events && kind != "":
		return append(b, "event: "+kind+"\ndata: "...)
	case s.events:
		return append(b, "data: "...)
	case kind != "":
		return append(b, `{"@`+kind+`":`...)
	}
	return b
}

// endLine appends what stands behind it. The id follows the data, so that no client has the id of an event that was cut off.
func (s *watchStream) endLine(b []byte, kind string) []byte {
	switch {
	case s.events:
		return append(append(append(b, "\nid: "...), s.position...), "\n\n"...)
	case kind != "":
		return append(b, "}\n"...)
	}
	return append(b, '\n')
}

// send writes whole lines. The write has a goroutine of its own, so that the statement of a client that does not read can
// end without breaking the connection on which the client is to be told so.
func (s *watchStream) send(lines []byte) error {
	s.buffer = lines
	done := make(chan error, 1)
	go func() { done <- s.write(lines) }()
	select {
	case err := <-done:
		return err
	case <-time.After(s.stall):
		s.pending = done
		return diag.New(diag.Unavailable, diag.Span{}, "the watch was ended because its reader kept the server waiting for %s", s.stall).
			WithHint("go on with FROM '%s'", s.position)
	}
}

func (s *watchStream) write(lines []byte) error {
	if _, err := s.out.Write(lines); err != nil {
		return err
	}
	return http.NewResponseController(s.out).Flush()
}

// lastLineWithin is how long a client has to take the line that says why its watch ended.
const lastLineWithin = time.Minute

// close says why the watch has ended, unless the client has left.
func (s *watchStream) close(why error) {
	within := leaveWithin
	if s.pending != nil || why != nil && ProblemOf(why).Code == diag.PositionExpired { // the reader is slow
		within = lastLineWithin
	}
	_ = http.NewResponseController(s.out).SetWriteDeadline(time.Now().Add(within)) // net/http clears it for the next request
	if s.pending != nil && <-s.pending != nil || why == nil {
		return
	}
	_ = s.write(s.endLine(append(s.beginLine(nil, "error"), mustJSON(ProblemOf(why))...), "error")) // nobody else could be told
}
