package client

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
)

const (
	failoverWithin    = 20 * time.Second // how long a request goes round the servers: an election takes far less
	failoverPause     = 200 * time.Millisecond
	defaultProbeEvery = 3 * time.Second
)

// request is what may go to one server after the other.
type request struct {
	method, path string
	header       http.Header
	body         io.Reader // only a *bytes.Reader can be sent twice
	pieces       *pieces   // in place of body; they can too
	repeatable   bool      // it may be sent again when its outcome is unknown
	resent       bool      // it was
}

func newRequest(method, path, contentType string, body io.Reader) *request {
	r := &request{method: method, path: path, header: http.Header{}, body: body, repeatable: method == http.MethodGet}
	if contentType != "" {
		r.header.Set("Content-Type", contentType)
	}
	return r
}

// rewinds says whether the body can be sent twice.
func (r *request) rewinds() bool {
	_, inMemory := r.body.(*bytes.Reader)
	return inMemory || r.pieces != nil
}

// newAttempt returns the request for one server, without its headers. It uses up no body that rewinds.
func (r *request) newAttempt(ctx context.Context, server string) (*http.Request, error) {
	body := r.body
	if whole, ok := body.(*bytes.Reader); ok {
		body = new(*whole)
	} else if body != nil {
		body = io.NopCloser(body) // net/http would close it even if it cannot connect
	}
	req, err := http.NewRequestWithContext(ctx, r.method, server+r.path, body)
	if err != nil || r.pieces == nil {
		return req, err
	}
	req.ContentLength = r.pieces.size()
	req.GetBody = r.pieces.open
	req.Body, err = req.GetBody()
	return req, err
}

// repeatablePost is a POST that changes nothing when it comes again.
func repeatablePost(path, contentType string, body []byte) *request {
	r := newRequest(http.MethodPost, path, contentType, bytes.NewReader(body))
	r.repeatable = true
	return r
}

// prepareFailover lets a statement go to another server if it reads, doubles nothing, or takes effect once with a key.
func (r *request) prepareFailover(s Statement) {
	stmt, _, err := parse.StatementIn(s.Text, s.Dialect)
	if err != nil {
		return
	}
	repeat := ast.TraitsOf(stmt).Repeat
	if repeat != ast.RepeatNever {
		r.repeatable = true
	}
	if repeat == ast.RepeatWithKey {
		r.header.Set("Idempotency-Key", rand.Text())
	}
}

// send sends a request, to the next server if one is gone. An answer that is not 2xx becomes an error.
func (c *Client) send(ctx context.Context, r *request) (*http.Response, error) {
	servers, unreachable := uint32(len(c.servers)), uint32(0)
	var giveUp time.Time
	var unknown error // of an attempt that may have taken effect
	for at, attempt := c.current.Load(), uint32(1); ; at, attempt = (at+1)%servers, attempt+1 {
		resp, err := c.sendTo(ctx, c.servers[at], r)
		if err == nil || servers == 1 || ctx.Err() != nil || !serverGone(err) {
			return resp, err
		}
		c.leave(at)
		if attempt == 1 {
			giveUp = time.Now().Add(failoverWithin)
		}
		said, answered := errors.AsType[*ServerError](err)
		switch {
		case errors.As(err, new(*ConnectError)):
			unreachable++
		case r.rewinds() && (r.repeatable || answered && (said.Reason == "RECOVERING" || said.Reason == "NOT_A_MEMBER")):
			unreachable, unknown, r.resent = 0, err, true
		default:
			return nil, fmt.Errorf("%w; the request may have taken effect, and was not sent to another server", err)
		}
		if unreachable == servers || attempt >= servers && time.Now().After(giveUp) {
			return nil, cmp.Or(unknown, err)
		}
		if attempt%servers == 0 {
			time.Sleep(failoverPause)
		}
	}
}

// leave has requests go to the server after one, unless they go elsewhere already.
func (c *Client) leave(server uint32) {
	c.current.CompareAndSwap(server, (server+1)%uint32(len(c.servers)))
}

// serverGone says whether another server may do better.
func serverGone(err error) bool {
	said, answered := errors.AsType[*ServerError](err)
	return !answered || http.StatusBadGateway <= said.Status && said.Status <= http.StatusGatewayTimeout
}

// sendTo makes one attempt.
func (c *Client) sendTo(ctx context.Context, server string, r *request) (*http.Response, error) {
	var connected atomic.Bool
	attempt, cancel := context.WithCancelCause(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GetConn: func(string) { connected.Store(false) }, // net/http tries again only where that is safe
		GotConn: func(httptrace.GotConnInfo) { connected.Store(true) },
	}))
	if len(c.servers) > 1 {
		defer c.watchHealth(ctx, server, cancel)()
	}
	resp, err := c.roundTrip(attempt, server, r)
	if err == nil && resp.StatusCode < http.StatusMultipleChoices {
		resp.Body = cancelOnClose{resp.Body, cancel}
		return resp, nil
	}
	defer cancel(nil)
	switch {
	case err == nil:
		defer resp.Body.Close()
		return nil, serverError(resp)
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case !connected.Load():
		return nil, &ConnectError{URL: server, Err: rootCause(err)}
	}
	return nil, fmt.Errorf("the connection to %s broke: %w", server, err)
}

func (c *Client) roundTrip(ctx context.Context, server string, r *request) (*http.Response, error) {
	req, err := r.newAttempt(ctx, server)
	if err != nil {
		return nil, err
	}
	maps.Copy(req.Header, r.header)
	if c.authorization != "" {
		req.Header.Set("Authorization", c.authorization)
	}
	req.Header.Set("User-Agent", "Muster")
	c.fresh.demand(req.Header)
	resp, err := c.http.Do(req)
	if err == nil {
		c.fresh.follow(resp)
	}
	return resp, err
}

type cancelOnClose struct {
	io.ReadCloser
	cancel context.CancelCauseFunc
}

// Close also frees the attempt's context.
func (b cancelOnClose) Close() error {
	defer b.cancel(nil)
	return b.ReadCloser.Close()
}

// watchHealth tells a slow statement from a server that hangs or is cut off: until stop is called, it gives up an attempt
// whose server lets /healthz wait as well.
func (c *Client) watchHealth(ctx context.Context, server string, giveUp context.CancelCauseFunc) (stop func()) {
	ctx, stop = context.WithCancel(ctx)
	go func() {
		for {
			if wait.For(ctx, c.probeEvery) != nil {
				return
			}
			probe, cancel := context.WithTimeout(ctx, c.probeEvery)
			resp, err := c.roundTrip(probe, server, newRequest(http.MethodGet, "/healthz", "", nil))
			if err == nil {
				resp.Body.Close()
			} else if errors.Is(err, context.DeadlineExceeded) { // one that refuses may be finishing its requests
				giveUp(errSilent)
			}
			cancel()
		}
	}()
	return stop
}

// ConnectError is returned when the server could not be reached at all.
type ConnectError struct {
	URL string
	Err error
}

// Error says what to check.
func (e *ConnectError) Error() string {
	switch {
	case errors.Is(e.Err, http.ErrSchemeMismatch):
		return fmt.Sprintf("the server at %s speaks no TLS; write http://, or start it with --certs DIR --tls", e.URL)
	case errors.As(e.Err, new(x509.UnknownAuthorityError)):
		return fmt.Sprintf("the certificate of %s is signed by an authority that is not known here; name the server's ca.crt with --ca", e.URL)
	case errors.As(e.Err, new(*tls.CertificateVerificationError)):
		return fmt.Sprintf("the certificate of %s is not accepted: %v; muster admin certs renews it, and its --host names the hosts", e.URL, e.Err)
	}
	return fmt.Sprintf("no Muster answers at %s: %v; is it running? start one with: muster serve --data DIR", e.URL, e.Err)
}

// Unwrap returns the cause.
func (e *ConnectError) Unwrap() error { return e.Err }

// rootCause returns an error without the URL and the address that net/http puts before it.
func rootCause(err error) error {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return op.Err
	}
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		return wrapped.Err
	}
	return err
}
