package transport

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"time"
)

// marksEvery is how often the server sends a progress mark.
const marksEvery = 5 * time.Second

// Watch reads an answer without an end, for one goroutine. After its first line it connects again for as long as it takes.
type Watch struct {
	client  *Client
	ctx     context.Context
	request *Request
	accept  func(*Attempt) error
	retries *retries

	attempt *Attempt
	lines   *bufio.Reader // nil without a connection
}

// Watch returns a watch that has not connected yet, and must be closed. accept judges the header of each answer, like read in Call.
// The caller keeps the position of the last line in the request.
func (c *Client) Watch(ctx context.Context, r *Request, accept func(*Attempt) error) *Watch {
	r.Repeatable = true
	return &Watch{client: c, ctx: ctx, request: r, accept: accept, retries: c.newRetries()}
}

// Begin connects at once, for a caller that relies on getting all that happens from now on. A break before the first line then ends
// the watch, because there is no position to resume from.
func (w *Watch) Begin() error {
	w.retries.lasting = 0
	return w.client.Call(w.ctx, w.request, w.follow)
}

func (w *Watch) follow(a *Attempt) error {
	if err := w.accept(a); err != nil {
		return err
	}
	a.marksEvery = marksEvery
	w.attempt, w.lines = a, bufio.NewReaderSize(a, 64<<10)
	return nil
}

// Next waits for a whole line that parse accepts. parse says whether the line has a time: the mark that opens a connection has none,
// and does not show that the connection lasts. Unless interrupted is nil, it is called once before the watch tries to resume.
func (w *Watch) Next(parse func(line []byte) (timed bool, err error), interrupted func(error)) error {
	for {
		timed, err := w.read(parse)
		if err == nil {
			if w.retries.endless = true; timed {
				w.retries.pause = firstPause
			}
			return nil
		}
		w.lines = nil
		failure, temporary := errors.AsType[*Failure](w.attempt.abandon(err))
		if !temporary {
			return cmp.Or(w.ctx.Err(), err)
		}
		if interrupted != nil && w.retries.endless {
			interrupted(failure.Err)
			interrupted = nil
		}
		if !w.retries.wait(w.ctx, failure) {
			return cmp.Or(w.ctx.Err(), failure.Err)
		}
	}
}

func (w *Watch) read(parse func([]byte) (bool, error)) (timed bool, err error) {
	if w.lines == nil {
		w.attempt = w.client.newAttempt(w.ctx, w.request)
		if err := w.attempt.run(w.follow); err != nil {
			return false, err
		}
	}
	if err := w.ctx.Err(); err != nil {
		return false, err
	}
	line, err := w.lines.ReadBytes('\n')
	if err != nil {
		return false, w.attempt.broken(err)
	}
	return parse(line)
}

// Ready says whether another line has arrived.
func (w *Watch) Ready() bool {
	if w.lines == nil {
		return false
	}
	arrived, _ := w.lines.Peek(w.lines.Buffered())
	return bytes.IndexByte(arrived, '\n') >= 0
}

// Close ends the connection.
func (w *Watch) Close() {
	if w.lines != nil {
		_ = w.attempt.Close()
		w.lines = nil
	}
}
