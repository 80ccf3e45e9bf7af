package muster

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"net/url"
	"time"
)

// marksEvery is how often the server sends a progress mark.
const marksEvery = 5 * time.Second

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
		if err := c.follow(ctx, query, func(line WatchLine) bool { return yield(line, nil) }); err != nil {
			yield(WatchLine{}, cmp.Or(ctx.Err(), err))
		}
	}
}

// follow returns nil when handle has returned false.
func (c *Client) follow(ctx context.Context, query url.Values, handle func(WatchLine) bool) error {
	base, err := c.basePath()
	if err != nil {
		return err
	}
	for retries := c.newRetries(); ; {
		r := &request{method: http.MethodGet, path: base + "/watch?" + query.Encode(), silence: c.options.Silence, marksEvery: marksEvery}
		a := c.newAttempt(ctx, r)
		err := a.readLines(func(line WatchLine) bool {
			query.Set("from", line.Position)
			if retries.endless = true; !line.At.IsZero() { // the mark that opens a connection does not show that it lasts
				retries.pause = firstPause
			}
			return handle(line)
		})
		failure, temporary := errors.AsType[*temporaryError](a.explain(err))
		if !temporary || ctx.Err() != nil {
			return err
		}
		if c.nodes.leave(a.node, failure); !retries.wait(ctx, failure) {
			return failure.cause
		}
	}
}

// readLines hands on the whole lines of one connection.
func (a *attempt) readLines(handle func(WatchLine) bool) error {
	defer a.close()
	if err := a.open(); err != nil {
		return err
	}
	if a.response.StatusCode != http.StatusOK {
		return a.refusal(a.document().Error)
	}
	for lines := bufio.NewReader(a); a.caller.Err() == nil; {
		text, err := lines.ReadBytes('\n')
		if err != nil {
			return connectionError(a.node.url, err, true)
		}
		if line, err := parseLine(text); err != nil || !handle(line) {
			return err
		}
	}
	return a.caller.Err()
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
			return line, &temporaryError{cause: sent.Error}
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
