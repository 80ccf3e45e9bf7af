package transport

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptrace"
	"sync/atomic"
	"time"
)

var (
	errSilent   = errors.New("the server is silent")
	errTimedOut = errors.New("nothing has come for too long")
)

// Request is what may go to one node after the other.
type Request struct {
	Method, Path string
	ContentType  string
	Key          string // the idempotency key, if it has one
	LastEventID  string // where a watch resumes

	// The body is one of these.
	Body   []byte
	Pieces Pieces
	Once   io.Reader // is not sent again after a connection was made

	Silence     time.Duration // without a byte for so long, the connection counts as broken; zero is no limit
	IsStatement bool          // it is not sent again if that time passes on a healthy node
	Spreads     bool          // it is a read that takes its turn among the nodes
	Repeatable  bool          // it may be sent again when its outcome is unknown

	// Uncertain is set by Call, to the error of the last attempt that has failed and may have taken effect.
	Uncertain error
}

// Pieces is a body that is not one slice, and can be read several times.
type Pieces interface {
	Size() int64
	Open() (io.ReadCloser, error)
}

func (r *Request) maySendAgain(after *Attempt, failure *Failure) bool {
	if r.Once != nil && !after.unsent.Load() {
		return false
	}
	return (r.Repeatable || failure.harmless) && !failure.slow
}

// to returns the request for one node.
func (r *Request) to(ctx context.Context, n *node) (*http.Request, error) {
	var body io.Reader = bytes.NewReader(r.Body)
	if r.Once != nil {
		body = io.NopCloser(r.Once) // net/http would close it even if it cannot connect
	}
	outgoing, err := http.NewRequestWithContext(ctx, r.Method, n.url+r.Path, body)
	if err != nil {
		return nil, err
	}
	for name, value := range map[string]string{
		"Content-Type": r.ContentType, "Idempotency-Key": r.Key, "Last-Event-ID": r.LastEventID, "User-Agent": "Muster",
	} {
		if value != "" {
			outgoing.Header.Set(name, value)
		}
	}
	if r.Pieces != nil {
		outgoing.ContentLength, outgoing.GetBody = r.Pieces.Size(), r.Pieces.Open
		outgoing.Body, err = r.Pieces.Open()
	}
	return outgoing, err
}

// Attempt is one sending of a request. It reads the answer's body.
type Attempt struct {
	Response *http.Response

	client     *Client
	node       *node
	request    *Request
	unsent     atomic.Bool   // it is known to have no connection yet; an http.RoundTripper that does not tell may have sent it
	waitBegan  time.Time     // of the last wait for the node
	marksEvery time.Duration // how often an answer without an end has a line

	caller context.Context
	ctx    context.Context // also ends with errSilent or errTimedOut
	cancel context.CancelCauseFunc
}

func (c *Client) newAttempt(ctx context.Context, r *Request) *Attempt {
	a := &Attempt{client: c, node: c.nodes.pick(r.Spreads), request: r, caller: ctx}
	var hadConnection atomic.Bool
	a.ctx, a.cancel = context.WithCancelCause(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		// net/http replaces a stale connection by itself. It does so for a write only if nothing was sent, or if the write has a key.
		GetConn: func(string) { a.unsent.Store(r.Key == "" || !hadConnection.Load()) },
		GotConn: func(httptrace.GotConnInfo) {
			a.unsent.Store(false)
			hadConnection.Store(true)
			c.everConnected.Store(true)
		},
	}))
	return a
}

// run sends the request, and calls read when the answer has begun.
func (a *Attempt) run(read func(*Attempt) error) error {
	config := &a.client.config
	outgoing, err := a.request.to(a.ctx, a.node)
	if err != nil {
		return err
	}
	config.Sending(outgoing.Header)
	err = a.await(probeEvery, func() (err error) {
		a.Response, err = config.HTTP.Do(outgoing) //nolint:bodyclose // Close does
		return err
	})
	if err != nil {
		return a.broken(err)
	}
	a.client.everConnected.Store(true) // not every http.RoundTripper reports it
	config.Answered(a.Response)
	return read(a)
}

// Read reads the body of the answer.
func (a *Attempt) Read(p []byte) (n int, err error) {
	err = a.await(max(probeEvery, a.marksEvery+heardFor), func() (err error) {
		n, err = a.Response.Body.Read(p)
		return err
	})
	return n, err
}

// Close ends the attempt. It does not fail.
func (a *Attempt) Close() error {
	if a.Response != nil {
		_ = a.Response.Body.Close() // what was read has been judged
	}
	a.cancel(nil)
	return nil
}

// await runs a step that waits for the node. Only this time counts as silence, not that which the caller takes for a line.
func (a *Attempt) await(firstProbe time.Duration, step func() error) error {
	if err := a.caller.Err(); err != nil {
		return err
	}
	nodes, began := a.client.nodes, time.Now()
	a.waitBegan = began
	if a.request.Silence != 0 {
		watchdog := time.AfterFunc(a.request.Silence, func() { a.cancel(errTimedOut) })
		defer watchdog.Stop()
	}
	if len(nodes.all) > 1 { // without another node, waiting is the best chance
		waiting, stop := context.WithCancel(a.ctx)
		defer stop()
		prober := time.AfterFunc(firstProbe, func() { a.watchHealth(waiting, began) })
		defer prober.Stop()
	}
	err := step()
	switch {
	case err == nil:
		nodes.hear(a.node)
	case a.caller.Err() != nil:
		nodes.doubt(a.node)
	}
	return err
}

// watchHealth ends the attempt if its node turns out to be silent while it is waited for.
func (a *Attempt) watchHealth(waiting context.Context, since time.Time) {
	for !a.client.nodes.isSilent(waiting, a.node, since) {
		select {
		case <-waiting.Done():
			return
		case <-time.After(probeEvery):
		}
	}
	a.cancel(errSilent)
}

// abandon closes an attempt that has ended with an error. If another attempt may do better, it leaves the node and returns a [Failure].
func (a *Attempt) abandon(err error) error {
	_ = a.Close()
	err = a.explain(err)
	if a.caller.Err() != nil {
		return a.caller.Err()
	}
	if failure, temporary := errors.AsType[*Failure](err); temporary {
		a.client.nodes.leave(a.node, failure)
	}
	return err
}

// explain tells a silent node from a slow statement, if the attempt has failed because it was no longer waited for.
func (a *Attempt) explain(err error) error {
	failure, temporary := errors.AsType[*Failure](err)
	if !temporary {
		failure = &Failure{Err: err}
	}
	switch cause := context.Cause(a.ctx); {
	case errors.Is(cause, errSilent):
		failure.silent = true
	case !errors.Is(cause, errTimedOut) || !a.request.IsStatement || a.unsent.Load():
		return err
	case a.client.nodes.isSilent(a.caller, a.node, a.waitBegan):
		failure.silent = true
	case a.caller.Err() != nil:
		a.client.nodes.doubt(a.node)
	default:
		failure.slow = true
		failure.Err = &SlowError{URL: a.node.url, After: a.request.Silence, Err: failure.Err}
	}
	return failure
}
