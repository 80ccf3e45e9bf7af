package muster

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"slices"
	"strconv"
	"sync/atomic"
	"time"
)

const ndjson = "application/x-ndjson"

var (
	errSilent         = errors.New("the server is silent")
	errTimedOut       = errors.New("nothing has come for too long")
	temporaryStatuses = []int{http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout}
)

type request struct {
	method, path string
	body         []byte
	contentType  string
	key          string
	silence      time.Duration // without a byte for so long, the connection counts as broken
	isStatement  bool          // it is not sent again if that time passes on a healthy node
	marksEvery   time.Duration // how often an answer without an end has a line
	spreads      bool          // it is a read that takes its turn among the nodes
	writes       bool
	repeatable   bool // it may be sent again when its outcome is unknown
	copies       bool // its answer is lines of progress, and then one with the result
}

// answer has the members of all whole answers: of a statement, a script, a COPY, a batch, and of an error.
type answer struct {
	Columns []Column
	Rows    json.RawMessage // a number in the answer of a batch
	Stats   *struct{ Warnings []warning }

	Message  *string
	Secret   string
	Warnings []warning

	Statements []scriptStatement
	Result     *Copied

	batchReport
	Rejected *int
	Errors   []struct {
		Line           int
		Column, Reason string
	}

	Error *Error
}

type warning struct{ Message string }

// attempt is one sending of a request. It reads the answer's body, and must be closed.
type attempt struct {
	client    *Client
	node      *node
	request   *request
	response  *http.Response
	connected atomic.Bool
	waitBegan time.Time // of the last wait for the node

	caller context.Context
	ctx    context.Context // also ends with errSilent or errTimedOut
	cancel context.CancelCauseFunc
}

func (c *Client) newAttempt(ctx context.Context, r *request) *attempt {
	spread := r.spreads && !c.options.PreferFirst && !c.session.followsWrite()
	a := &attempt{client: c, node: c.nodes.pick(spread), request: r, caller: ctx}
	a.ctx, a.cancel = context.WithCancelCause(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GotConn: func(httptrace.GotConnInfo) { a.connected.Store(true); c.everConnected.Store(true) },
	}))
	return a
}

// open sends the request, and returns when the answer has begun.
func (a *attempt) open() error {
	c, r := a.client, a.request
	outgoing, err := http.NewRequestWithContext(a.ctx, r.method, a.node.url+r.path, bytes.NewReader(r.body))
	if err != nil {
		return err
	}
	for name, value := range map[string]string{
		"Authorization": c.authorization, "Muster-Consistency": c.session.consistency(), sessionHeader: c.session.get(),
		"Content-Type": r.contentType, "Idempotency-Key": r.key, "User-Agent": "Muster",
	} {
		if value != "" {
			outgoing.Header.Set(name, value)
		}
	}
	err = a.await(probeEvery, func() (err error) {
		a.response, err = c.http.Do(outgoing) //nolint:bodyclose // close does
		return err
	})
	if err != nil {
		return connectionError(a.node.url, err, a.connected.Load())
	}
	c.session.join(a.response.Header.Get(sessionHeader))
	return nil
}

// await runs a step that waits for the node. Only this time counts as silence, not that which the caller takes for a line.
func (a *attempt) await(firstProbe time.Duration, step func() error) error {
	if err := a.caller.Err(); err != nil {
		return err
	}
	nodes, began := a.client.nodes, time.Now()
	a.waitBegan = began
	watchdog := time.AfterFunc(a.request.silence, func() { a.cancel(errTimedOut) })
	defer watchdog.Stop()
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
func (a *attempt) watchHealth(waiting context.Context, since time.Time) {
	for !a.client.nodes.isSilent(waiting, a.node, since) {
		select {
		case <-waiting.Done():
			return
		case <-time.After(probeEvery):
		}
	}
	a.cancel(errSilent)
}

// explain tells a silent node from a slow statement, if the attempt has failed because it was no longer waited for.
func (a *attempt) explain(err error) error {
	failure, temporary := errors.AsType[*temporaryError](err)
	if said, ok := errors.AsType[*Error](err); ok {
		failure = &temporaryError{cause: said}
	} else if !temporary {
		return err
	}
	switch cause := context.Cause(a.ctx); {
	case errors.Is(cause, errSilent):
		failure.silent = true
	case !errors.Is(cause, errTimedOut) || !a.request.isStatement || !a.connected.Load():
		return err
	case a.client.nodes.isSilent(a.caller, a.node, a.waitBegan):
		failure.silent = true
	case a.caller.Err() != nil:
		a.client.nodes.doubt(a.node)
	default:
		failure.slow = true
		failure.cause.Message = fmt.Sprintf("the statement has timed out after %v, although %s is healthy", a.request.silence, a.node.url)
		failure.cause.Hint = "raise Timeout, or see with EXPLAIN why it is slow"
	}
	return failure
}

func connectionError(server string, err error, connected bool) *temporaryError {
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		err = wrapped.Err
	}
	if connected {
		return &temporaryError{cause: &Error{Code: codeUnavailable, Message: fmt.Sprintf("the connection to %s broke: %v", server, err)}}
	}
	hint := "is the server running there?"
	if errors.As(err, new(*tls.CertificateVerificationError)) {
		hint = "give the text of the server's ca.crt as CA"
	}
	return &temporaryError{harmless: true, cause: &Error{Code: codeUnavailable, Message: fmt.Sprintf("cannot connect to %s: %v", server, err), Hint: hint}}
}

func (a *attempt) Read(p []byte) (n int, err error) {
	err = a.await(max(probeEvery, a.request.marksEvery+heardFor), func() (err error) {
		n, err = a.response.Body.Read(p)
		return err
	})
	return n, err
}

func (a *attempt) close() {
	if a.response != nil {
		_ = a.response.Body.Close() // what was read has been judged
	}
	a.cancel(nil)
}

// document returns an empty answer unless the body is one whole object.
func (a *attempt) document() *answer {
	var whole answer
	if body, err := io.ReadAll(a); err != nil || json.Unmarshal(body, &whole) != nil {
		return &answer{}
	}
	return &whole
}

func (a *attempt) answer() (*answer, error) {
	status := a.response.StatusCode
	if status == http.StatusOK && a.request.copies {
		return a.copied()
	}
	if status == http.StatusOK && a.response.Header.Get("Content-Type") == ndjson {
		return nil, &Error{Code: "INVALID", Message: "the answer of a WATCH has no end", Hint: "call Watch in place of Query"}
	}
	whole, incomplete := a.document(), &Error{Code: codeIncomplete, Message: "the answer lacks its end", Status: status}
	switch {
	case status != http.StatusOK && status != http.StatusUnprocessableEntity || whole.Error != nil:
		return nil, a.refusal(whole.Error)
	case whole.Stats != nil || whole.Message != nil || whole.Rejected != nil || whole.Statements != nil:
		return whole, nil
	case a.request.key != "":
		return nil, &temporaryError{cause: incomplete}
	}
	incomplete.Hint = "the connection broke, or the statement failed after its first rows"
	return nil, incomplete
}

// refusal returns the error of an answer whose body has said one, or nil.
func (a *attempt) refusal(said *Error) error {
	status := a.response.StatusCode
	temporary := slices.Contains(temporaryStatuses, status) || status == http.StatusRequestTimeout && a.request.key != ""
	seconds, err := strconv.ParseUint(a.response.Header.Get("Retry-After"), 10, 32)
	harmless := err == nil && said != nil && said.Code != "" && said.Reason != outcomeUnknown
	if said == nil || said.Code == "" { // a proxy has answered, which cannot know what the server did
		said = &Error{Code: codeBadAnswer, Message: fmt.Sprintf("the status is %d, and the answer is not Muster's", status)}
		if temporary {
			said.Code = codeUnavailable
		} else if status >= http.StatusMultipleChoices && status < http.StatusBadRequest {
			said.Hint = "redirects are not followed; give the address that it leads to"
		}
	}
	if said.Status = status; !temporary {
		return said
	}
	return &temporaryError{cause: said, harmless: harmless, retryAfter: time.Duration(seconds) * time.Second}
}
