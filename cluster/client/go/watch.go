package muster

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"net/http"
	"net/url"
	"time"

	"github.com/musterdb/muster/cluster/client/go/internal/transport"
)

// WatchLine is a transition, or a progress mark, which has only Position, At, Stalled and Segments.
type WatchLine struct {
	Transition string    // entered, left or progress
	Position   string    // where to go on after this line
	At         time.Time // a mark has it once the watch has caught up
	Segment    string
	Contact    string // empty if the id was erased
	Initial    bool   // a member that the position "start" lists
	Cause      string
	Due        time.Time
	Silent     bool
	Fields     map[string]any
	Stalled    []string // the segments that cannot go on

	// WatchSegments gives each segment a key, which stays when it is renamed and is never another segment's.
	SegmentKey string            `json:"segment_key"`
	Segments   map[string]string // in a mark: the names of all that are watched, by their keys
}

// Watch yields who enters and leaves live segments, with the given fields, and progress marks. The position is that of the last
// line that was handled, "start" for the members first, or empty for what happens from then on.
//
// It connects when the loop begins, and after its first line it resumes for as long as it takes. It ends with the error of the
// context, or with one that does not pass, such as POSITION_EXPIRED.
func (c *Client) Watch(ctx context.Context, segments []string, position string, fields ...string) iter.Seq2[WatchLine, error] {
	return watch(ctx, c, url.Values{"segment": segments, "field": fields}, position, parseWatchLine)
}

// WatchSegments is Watch for all live segments. One that is created later joins with its members.
func (c *Client) WatchSegments(ctx context.Context, position string, fields ...string) iter.Seq2[WatchLine, error] {
	return watch(ctx, c, url.Values{"segments": {"all"}, "field": fields}, position, parseWatchLine)
}

// ChangeLine is some rows of one contact as they are now, or a progress mark, which has only Position, At and Expired.
type ChangeLine struct {
	Change   string    // stored, updated, deleted, merged, erased or progress
	Position string    // where to go on after this line
	At       time.Time // a mark has it once the watch has caught up
	Table    string
	Key      string    // stands for the contact, also after an erasure
	Contact  string    // empty if the id was erased
	Time     time.Time // the line is about the contact's events at this time; zero: about all its rows in the table
	// Rows replace those that the line is about. Without any in the table contacts, the contact is gone from all tables.
	Rows    []map[string]any
	Initial bool // rows that the position "start" lists
	Cause   string
	Into    string               // of a merge: the contact that has the rows now
	IntoKey string               `json:"into_key"`
	Expired map[string]time.Time // by table: KEEP has ended the events up to this time
}

// WatchChanges yields the changes of contacts and of types of events and objects, and progress marks. The position "start" lists all
// rows first. It connects, resumes and ends as Watch does.
func (c *Client) WatchChanges(ctx context.Context, tables []string, position string) iter.Seq2[ChangeLine, error] {
	return watch(ctx, c, url.Values{"changes": tables}, position, parseChangeLine)
}

// followed is a line, with what is needed to go on after it.
type followed interface {
	progress() (position string, at time.Time)
}

func (l WatchLine) progress() (string, time.Time)  { return l.Position, l.At }
func (l ChangeLine) progress() (string, time.Time) { return l.Position, l.At }

func watch[Line followed](ctx context.Context, c *Client, what url.Values, position string, parse func([]byte) (Line, error)) iter.Seq2[Line, error] {
	return func(yield func(Line, error) bool) {
		query := maps.Clone(what)
		if position != "" {
			query.Set("from", position)
		}
		var none Line
		err := follow(ctx, c, query, parse, func(line Line) bool { return yield(line, nil) })
		if said := asError(err); said != nil {
			yield(none, said)
		} else if err != nil {
			yield(none, err)
		}
	}
}

// follow returns nil when handle has returned false.
func follow[Line followed](ctx context.Context, c *Client, query url.Values, parse func([]byte) (Line, error), handle func(Line) bool) error {
	base, err := c.basePath()
	if err != nil {
		return err
	}
	r := &transport.Request{Method: http.MethodGet, Silence: c.options.Silence}
	lines := c.transport.Watch(ctx, r, func(a *transport.Attempt) error {
		if a.Response.StatusCode != http.StatusOK {
			return refusal(a, readDocument(a).Error)
		}
		return nil
	})
	defer lines.Close()
	for {
		r.Path = base + "/watch?" + query.Encode()
		var line Line
		err := lines.Next(func(text []byte) (_ bool, err error) {
			line, err = parse(text)
			_, at := line.progress()
			return !at.IsZero(), err
		}, nil)
		if err != nil || !handle(line) {
			return err
		}
		position, _ := line.progress()
		query.Set("from", position)
	}
}

func parseWatchLine(text []byte) (WatchLine, error) {
	var sent struct {
		WatchLine
		Progress *WatchLine `json:"@progress"`
		Error    *Error     `json:"@error"`
	}
	err := decodeExactly(text, &sent)
	line := sent.WatchLine
	if sent.Progress != nil {
		line = *sent.Progress
		line.Transition = "progress"
	}
	decodeCells(line.Fields)
	return line, errorOfLine(text, sent.Error, err == nil && line.Position != "")
}

func parseChangeLine(text []byte) (ChangeLine, error) {
	var sent struct {
		ChangeLine
		Progress *ChangeLine `json:"@progress"`
		Error    *Error      `json:"@error"`
	}
	err := decodeExactly(text, &sent)
	line := sent.ChangeLine
	if sent.Progress != nil {
		line = *sent.Progress
		line.Change = "progress"
	}
	for _, row := range line.Rows {
		decodeCells(row)
	}
	return line, errorOfLine(text, sent.Error, err == nil && line.Position != "")
}

func decodeCells(row map[string]any) {
	for name, cell := range row {
		row[name] = decodeCell(cell, "")
	}
}

// errorOfLine returns why a line ends the connection, or nil. said is the error that the line has, if any.
func errorOfLine(text []byte, said *Error, isSound bool) error {
	switch {
	case said != nil:
		said.Status = http.StatusOK
		if said.Code == codeUnavailable {
			return &transport.Failure{Err: said}
		}
		return said
	case !isSound:
		return &Error{Code: codeBadAnswer, Message: fmt.Sprintf("a line is not of a watch: %.200q", text), Status: http.StatusOK}
	}
	return nil
}
