package client

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"

	"github.com/musterdb/muster/cluster/client/internal/transport"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
)

func getRequest(path string) *transport.Request {
	return &transport.Request{Method: http.MethodGet, Path: path, Repeatable: true}
}

func postRequest(path, contentType string, body []byte) *transport.Request {
	return &transport.Request{Method: http.MethodPost, Path: path, ContentType: contentType, Body: body}
}

// streamedPost is a POST whose body can be sent twice only if it is in memory.
func streamedPost(path, contentType string, body io.Reader) *transport.Request {
	r := postRequest(path, contentType, nil)
	if inMemory, ok := body.(*bytes.Reader); ok {
		r.Body, _ = io.ReadAll(inMemory) // it does not fail
	} else {
		r.Once = body
	}
	return r
}

// repeatablePost is a POST that changes nothing when it comes again.
func repeatablePost(path, contentType string, body []byte) *transport.Request {
	r := postRequest(path, contentType, body)
	r.Repeatable = true
	return r
}

// prepareFailover lets a statement go to another server if it reads, doubles nothing, or takes effect once with a key.
func prepareFailover(r *transport.Request, s Statement) {
	stmt, _, err := parse.StatementIn(s.Text, s.Dialect)
	if err != nil {
		return
	}
	repeat := ast.TraitsOf(stmt).Repeat
	r.Repeatable = repeat != ast.RepeatNever
	if repeat == ast.RepeatWithKey {
		r.Key = rand.Text()
	}
}

// send returns the answer to a request, to be closed. One that is not 2xx becomes an error.
func (c *Client) send(ctx context.Context, r *transport.Request) (answer *transport.Attempt, err error) {
	err = c.transport.Call(ctx, r, func(a *transport.Attempt) error {
		if answer = a; a.Response.StatusCode < http.StatusMultipleChoices {
			return nil
		}
		said := serverError(a)
		return a.Refusal(said, said.Code, said.Reason)
	})
	switch {
	case err == nil:
		return answer, nil
	case c.failsOver && r.Uncertain != nil && !r.Repeatable:
		return nil, fmt.Errorf("%w; the request may have taken effect, and was not sent to another server", err)
	}
	return nil, explainUnreachable(r, err)
}

// explainUnreachable returns a *ConnectError only if no attempt may have taken effect.
func explainUnreachable(r *transport.Request, err error) error {
	failed, ok := errors.AsType[*transport.ConnectionError](err)
	if !ok || failed.Connected {
		return err
	}
	if r.Uncertain != nil {
		return r.Uncertain
	}
	if op, ok := errors.AsType[*net.OpError](err); ok { // it repeats the address
		return &ConnectError{URL: failed.URL, Err: op.Err}
	}
	return &ConnectError{URL: failed.URL, Err: failed.Err}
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
