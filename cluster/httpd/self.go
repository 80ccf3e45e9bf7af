package httpd

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"net/http"

	"github.com/musterdb/muster/cluster/client"
)

// selfClient returns a client whose requests go to this server's routes without a connection, with the login and the address of a
// request's sender. It is for short answers: each is whole in memory.
func (s *server) selfClient(r *http.Request) (*client.Client, error) {
	bearer, err := s.session(r).Ticket()
	if err != nil {
		return nil, err
	}
	return client.Open(client.Config{URL: "http://localhost", Token: bearer, Transport: selfTransport{s.handler, r.RemoteAddr}})
}

type selfTransport struct {
	handler http.Handler
	sender  string
}

// RoundTrip runs the handler. Like a server, it lets a panic end the request and not the program.
func (t selfTransport) RoundTrip(sent *http.Request) (_ *http.Response, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("the request was given up: %v", cause)
		}
	}()
	r, w := sent.Clone(sent.Context()), &keptAnswer{header: http.Header{}}
	if r.RemoteAddr = t.sender; r.Body == nil {
		r.Body = http.NoBody
	} else if r.ContentLength == 0 && r.Body != http.NoBody { // how a client says that the length is unknown
		r.ContentLength = -1
	}
	defer r.Body.Close()
	if t.handler.ServeHTTP(w, r); sent.Context().Err() != nil {
		return nil, sent.Context().Err()
	}
	return &http.Response{StatusCode: cmp.Or(w.status, http.StatusOK), Header: w.header, Body: io.NopCloser(&w.Buffer), Request: sent}, nil
}

type keptAnswer struct {
	bytes.Buffer
	header http.Header
	status int
}

// Header is part of http.ResponseWriter.
func (w *keptAnswer) Header() http.Header { return w.header }

// WriteHeader is part of http.ResponseWriter.
func (w *keptAnswer) WriteHeader(status int) { w.status = cmp.Or(w.status, status) }
