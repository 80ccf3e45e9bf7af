package chaos

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"sync"
	"time"
)

// floodTransport sends the requests of a flood from the cores that the nodes have too. http.Transport takes several goroutines for each
// connection, and closes and dials again whenever it has fallen behind. It then takes most of the cores, and the nodes are not what is
// measured. This one keeps every connection, and does all on its caller's goroutine.
type floodTransport struct {
	mu   sync.Mutex
	idle map[string][]*floodConnection // by address
}

type floodConnection struct {
	net.Conn
	in  *bufio.Reader
	out *bufio.Writer
}

func (f *floodTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	c, err := f.take(req.Context(), req.URL.Host)
	if err != nil {
		return nil, err
	}
	resp, err := c.exchange(req)
	if err != nil || resp.Close {
		c.Close()
		return resp, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.idle == nil {
		f.idle = map[string][]*floodConnection{}
	}
	f.idle[req.URL.Host] = append(f.idle[req.URL.Host], c)
	return resp, nil
}

func (f *floodTransport) take(ctx context.Context, address string) (*floodConnection, error) {
	f.mu.Lock()
	if idle := f.idle[address]; len(idle) > 0 {
		defer f.mu.Unlock()
		f.idle[address] = idle[:len(idle)-1]
		return idle[len(idle)-1], nil
	}
	f.mu.Unlock()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return &floodConnection{conn, bufio.NewReader(conn), bufio.NewWriter(conn)}, nil
}

// CloseIdleConnections ends a flood.
func (f *floodTransport) CloseIdleConnections() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, idle := range f.idle {
		for _, c := range idle {
			c.Close()
		}
	}
	f.idle = nil
}

// exchange returns the answer with its whole body in memory.
func (c *floodConnection) exchange(req *http.Request) (*http.Response, error) {
	deadline, hasDeadline := req.Context().Deadline()
	if !hasDeadline {
		deadline = time.Now().Add(slack(requestTimeout))
	}
	if err := c.SetDeadline(deadline); err != nil {
		return nil, err
	}
	if err := req.Write(c.out); err != nil {
		return nil, err
	}
	if err := c.out.Flush(); err != nil {
		return nil, err
	}
	resp, err := http.ReadResponse(c.in, req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return nil, err
	}
	resp.Body = io.NopCloser(bytes.NewReader(body))
	return resp, nil
}
