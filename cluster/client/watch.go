package client

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/query/diag"
)

const (
	// defaultSilence is how long a watch waits for a line before it takes its connection for dead. Progress marks come far more often.
	defaultSilence = 30 * time.Second
	firstRetry     = 20 * time.Millisecond
	longestRetry   = 2 * time.Second
)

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

	client          *Client
	ctx             context.Context
	base, statement string
	position        string
	silence         time.Duration
	retry           time.Duration // the next pause

	lines      *bufio.Reader // nil without a connection
	server     uint32        // of the connection, among the client's
	disconnect func()
	watchdog   *time.Timer // runs while the server is waited for
}

// Watch begins a WATCH statement. The watch must be closed. What goes wrong at this first attempt is returned, not tried again.
func (c *Client) Watch(ctx context.Context, base, statement string) (*Watch, error) {
	w := &Watch{client: c, ctx: ctx, base: base, statement: statement, silence: defaultSilence, retry: firstRetry}
	if err := w.connect(); err != nil {
		return nil, err
	}
	return w, nil
}

func (w *Watch) connect() error {
	ctx, cancel := context.WithCancelCause(w.ctx)
	w.watchdog = time.AfterFunc(w.silence, func() { cancel(errSilent) })
	defer w.watchdog.Stop()
	resp, err := w.request(ctx) //nolint:bodyclose // disconnect does
	if err != nil {
		cancel(nil)
		return err
	}
	w.lines = bufio.NewReaderSize(resp.Body, 64<<10)
	w.disconnect = func() {
		cancel(nil)
		resp.Body.Close()
	}
	return nil
}

var errSilent = errors.New("the server is silent")

func (w *Watch) request(ctx context.Context) (*http.Response, error) {
	path := "/v1/query?" + url.Values{"base": {w.base}, "format": {"ndjson"}}.Encode()
	req := repeatablePost(path, "text/plain; charset=utf-8", []byte(w.statement))
	if w.position != "" {
		req.header.Set("Last-Event-ID", w.position)
	}
	resp, err := w.client.send(ctx, req)
	w.server = w.client.current.Load()
	switch {
	case err != nil && ctx.Err() != nil && w.ctx.Err() == nil:
		return nil, fmt.Errorf("the connection to %s broke: %w", w.client.URL(), errSilent)
	case err != nil:
		return nil, err
	case resp.StatusCode != http.StatusOK || resp.Header.Get("Content-Type") != contentTypes["ndjson"]:
		defer resp.Body.Close()
		return nil, serverError(resp)
	}
	return resp, nil
}

// Next waits for the next line. The error is that of the context, or one after which there is no going on: a *ServerError such
// as POSITION_EXPIRED, or a break before the first line.
func (w *Watch) Next() (*WatchLine, error) {
	for first := true; ; first = false {
		line, err := w.read()
		if err == nil {
			if w.position = line.Position; !line.At.IsZero() { // the mark that opens a connection does not show that it lasts
				w.retry = firstRetry
			}
			return line, nil
		}
		w.Close()
		if w.ctx.Err() != nil {
			return nil, w.ctx.Err()
		}
		if w.position == "" || !temporary(err) {
			return nil, err
		}
		w.client.leave(w.server)
		if first && w.Interrupted != nil {
			w.Interrupted(err)
		}
		if err := wait.For(w.ctx, w.retry); err != nil {
			return nil, err
		}
		w.retry = min(2*w.retry, longestRetry)
	}
}

// temporary says whether trying again may help. An error without a code may be that of a proxy whose server is away.
func temporary(err error) bool {
	var said *ServerError
	return !errors.As(err, &said) || said.Code == string(diag.Unavailable) || said.RetryAfter > 0 || said.Code == "" && said.Status >= http.StatusBadGateway
}

// read returns the next whole line of the connection, which it makes if there is none.
func (w *Watch) read() (*WatchLine, error) {
	if w.lines == nil {
		if err := w.connect(); err != nil {
			return nil, err
		}
	}
	if !w.Ready() {
		w.watchdog.Reset(w.silence)
		defer w.watchdog.Stop()
	}
	text, err := w.lines.ReadBytes('\n')
	if err != nil {
		return nil, fmt.Errorf("the connection to %s broke: %w", w.client.URL(), err)
	}
	var got struct {
		WatchLine
		Mark  *WatchLine   `json:"@progress"`
		Error *ServerError `json:"@error"`
	}
	err = json.Unmarshal(text, &got)
	line := &got.WatchLine
	if got.Mark != nil {
		line, got.Mark.Progress = got.Mark, true
	}
	switch {
	case got.Error != nil:
		return nil, got.Error
	case err != nil || line.Position == "":
		return nil, &ServerError{Message: fmt.Sprintf("%s answered a line that is not of a WATCH: %.200q", w.client.URL(), text)}
	}
	line.JSON = text
	return line, nil
}

// Ready says whether another line has arrived. If not, it is time to flush what was made of the lines before.
func (w *Watch) Ready() bool {
	if w.lines == nil {
		return false
	}
	arrived, _ := w.lines.Peek(w.lines.Buffered())
	return bytes.IndexByte(arrived, '\n') >= 0
}

// Position returns that of the last line that Next returned, empty before the first.
func (w *Watch) Position() string { return w.position }

// Close ends the connection.
func (w *Watch) Close() {
	if w.lines != nil {
		w.disconnect()
		w.lines = nil
	}
}
