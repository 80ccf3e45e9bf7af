package muster

import (
	"context"
	"fmt"
	"iter"
	"net/http"
	"net/url"
	"time"

	"github.com/musterdb/muster/cluster/client/go/internal/transport"
)

// WatchLine is a transition, or a progress mark, which has only Position, At and Stalled.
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
}

// Watch yields who enters and leaves live segments, with the given fields, and progress marks. The position is that of the last
// line that was handled, "start" for the members first, or empty for what happens from then on.
//
// It connects when the loop begins, and after its first line it resumes for as long as it takes. It ends with the error of the
// context, or with one that does not pass, such as POSITION_EXPIRED.
func (c *Client) Watch(ctx context.Context, segments []string, position string, fields ...string) iter.Seq2[WatchLine, error] {
	return func(yield func(WatchLine, error) bool) {
		query := url.Values{"segment": segments, "field": fields}
		if position != "" {
			query.Set("from", position)
		}
		err := c.follow(ctx, query, func(line WatchLine) bool { return yield(line, nil) })
		if said := asError(err); said != nil {
			yield(WatchLine{}, said)
		} else if err != nil {
			yield(WatchLine{}, err)
		}
	}
}

// follow returns nil when handle has returned false.
func (c *Client) follow(ctx context.Context, query url.Values, handle func(WatchLine) bool) error {
	base, err := c.basePath()
	if err != nil {
		return err
	}
	r := &transport.Request{Method: http.MethodGet, Silence: c.options.Silence}
	watch := c.transport.Watch(ctx, r, func(a *transport.Attempt) error {
		if a.Response.StatusCode != http.StatusOK {
			return refusal(a, readDocument(a).Error)
		}
		return nil
	})
	defer watch.Close()
	for {
		r.Path = base + "/watch?" + query.Encode()
		var line WatchLine
		err := watch.Next(func(text []byte) (_ bool, err error) {
			line, err = parseLine(text)
			return !line.At.IsZero(), err
		}, nil)
		if err != nil || !handle(line) {
			return err
		}
		query.Set("from", line.Position)
	}
}

func parseLine(text []byte) (WatchLine, error) {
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
	switch {
	case sent.Error != nil:
		if sent.Error.Status = http.StatusOK; sent.Error.Code == codeUnavailable {
			return line, &transport.Failure{Err: sent.Error}
		}
		return line, sent.Error
	case err != nil || line.Position == "":
		return line, &Error{Code: codeBadAnswer, Message: fmt.Sprintf("a line is not of a watch: %.200q", text), Status: http.StatusOK}
	}
	for name, cell := range line.Fields {
		line.Fields[name] = decodeCell(cell, "")
	}
	return line, nil
}
