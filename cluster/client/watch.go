package client

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/musterdb/muster/cluster/client/internal/transport"
	"github.com/musterdb/muster/query/diag"
)

// watchSilence is how long a watch waits for a line before it takes its connection for dead. Progress marks come far more often.
const watchSilence = 30 * time.Second

// WatchLine is a transition or a progress mark.
type WatchLine struct {
	// Progress says that the line is a mark. It has a Position, and At if all transitions up to then have come.
	Progress   bool                       `json:"-"`
	Segment    string                     `json:"segment"`
	Contact    string                     `json:"contact"`    // empty if the id was erased
	Transition string                     `json:"transition"` // entered or left
	Initial    bool                       `json:"initial"`    // a member that FROM START lists
	At         time.Time                  `json:"at"`
	Fields     map[string]json.RawMessage `json:"fields"`
	Position   string                     `json:"position"`
	Stalled    []string                   `json:"stalled"` // of a mark: the segments that cannot go on, for which it has no At
	JSON       []byte                     `json:"-"`       // as the server sent it, with its line end

	// Cause is write, time, load, merge, delete, definition or refresh, and Due when the transition came true. A listed member has
	// neither, nor has what a release before data format 7 recorded.
	Cause  string    `json:"cause"`
	Due    time.Time `json:"due"`
	Silent bool      `json:"silent"` // no trigger sends it

	// A line of WATCH CHANGES has these in place of Segment, Transition and Fields.
	Table  string          `json:"table"`
	Change string          `json:"change"` // stored, updated, deleted, merged or erased
	Key    string          `json:"key"`
	Time   string          `json:"time"`
	Rows   json.RawMessage `json:"rows"`
	Into   string          `json:"into"`
}

// Entered says whether the contact entered the segment.
func (l *WatchLine) Entered() bool { return l.Transition == "entered" }

// FieldError says why a field could not be computed for the contact and is null. It is empty if nothing failed.
func (l *WatchLine) FieldError(name string) string {
	var all map[string]string
	if text, ok := l.Fields["@errors"]; !ok || json.Unmarshal(text, &all) != nil {
		return ""
	}
	return all[name]
}

// Watch is a WATCH under way, for one goroutine. When its connection breaks or the server restarts, it goes on by itself
// after the last line that Next returned, and tries until its context ends.
type Watch struct {
	// Interrupted, if set, is called by Next once for each break, before it tries to go on.
	Interrupted func(why error)

	client  *Client
	request *transport.Request // its LastEventID is the position
	lines   *transport.Watch
}

// Watch begins a WATCH statement. The watch must be closed. If it cannot begin, the error is that of any other request.
func (c *Client) Watch(ctx context.Context, base, statement string) (*Watch, error) {
	r := postRequest("/v1/query?"+url.Values{"base": {base}, "format": {"ndjson"}}.Encode(), "text/plain; charset=utf-8", []byte(statement))
	r.Silence = watchSilence
	w := &Watch{client: c, request: r, lines: c.transport.Watch(ctx, r, acceptWatch)}
	if err := w.lines.Begin(); err != nil {
		return nil, explainUnreachable(r, err)
	}
	return w, nil
}

func acceptWatch(a *transport.Attempt) error {
	if a.Response.StatusCode == http.StatusOK && a.Response.Header.Get("Content-Type") == contentTypes["ndjson"] {
		return nil
	}
	said := serverError(a)
	if a.IsTemporary() {
		return a.Refusal(said, said.Code, said.Reason)
	}
	return resumableIfUnavailable(said)
}

func resumableIfUnavailable(said *ServerError) error {
	if said.Code == string(diag.Unavailable) {
		return &transport.Failure{Err: said}
	}
	return said
}

// Next waits for the next line. The error is that of the context, or one after which there is no going on: a *ServerError such
// as POSITION_EXPIRED, or a break before the first line.
func (w *Watch) Next() (line *WatchLine, err error) {
	err = w.lines.Next(func(text []byte) (_ bool, err error) {
		line, err = w.parse(text)
		return err == nil && !line.At.IsZero(), err
	}, w.Interrupted)
	if err != nil {
		return nil, err
	}
	w.request.LastEventID = line.Position
	return line, nil
}

func (w *Watch) parse(text []byte) (*WatchLine, error) {
	var got struct {
		WatchLine
		Mark  *WatchLine   `json:"@progress"`
		Error *ServerError `json:"@error"`
	}
	err := json.Unmarshal(text, &got)
	line := &got.WatchLine
	if got.Mark != nil {
		line, got.Mark.Progress = got.Mark, true
	}
	switch {
	case got.Error != nil:
		return nil, resumableIfUnavailable(got.Error)
	case err != nil || line.Position == "":
		return nil, &ServerError{Message: fmt.Sprintf("%s answered a line that is not of a WATCH: %.200q", w.client.URL(), text)}
	}
	line.JSON = text
	return line, nil
}

// Ready says whether another line has arrived. If not, it is time to flush what was made of the lines before.
func (w *Watch) Ready() bool { return w.lines.Ready() }

// Position returns that of the last line that Next returned, empty before the first.
func (w *Watch) Position() string { return w.request.LastEventID }

// Close ends the connection.
func (w *Watch) Close() { w.lines.Close() }
