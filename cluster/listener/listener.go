// Package listener owns what happens to a connection before a server reads from it: the limits of connections, the
// TLS handshake with its deadline, and the answer to a wrong protocol. It also paces clients without a login. It parses no
// requests: the servers tell it who has logged in.
package listener

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"time"
)

// Defaults of Config.
const (
	DefaultMaxConnections = 4096
	defaultHandshake      = 5 * time.Second
)

// Config describes a guarded listener.
type Config struct {
	// TLS, if not nil, is required of every connection. Its NextProtos are the caller's: gRPC needs "h2".
	TLS *tls.Config
	// Plain is the protocol of a port without TLS. Unknown accepts all.
	Plain Protocol
	// GRPC hands the connections of gRPC clients to Listener.GRPC instead of Accept.
	GRPC bool
	// Postgres hands the connections of PostgreSQL's clients to Listener.Postgres instead of Accept.
	Postgres bool
	// Speaks is the sentence that a client of another protocol gets: what the port speaks, and what to do.
	Speaks string
	// Handshake is the time that a connection has for its first bytes and for TLS; default 5 seconds.
	Handshake time.Duration
	// MaxConnections bounds the open connections. One address may have half of them.
	MaxConnections int
}

// Listener hands out connections that have begun to speak the right protocol. With TLS their
// handshake is done, so the server behind it needs no TLS of its own. The client must speak first.
type Listener struct {
	net.Listener
	cfg    Config
	table  *table
	ready  chan net.Conn
	closed context.Context
	close  context.CancelFunc

	grpc, postgres *branch
	postgresTLS    *tls.Config // nil without TLS

	turningAway chan struct{} // has an element for each connection that turnAway listens to
}

// Guard takes over a listener.
func Guard(inner net.Listener, cfg Config) *Listener {
	cfg.Handshake = cmp.Or(cfg.Handshake, defaultHandshake)
	l := &Listener{Listener: inner, cfg: cfg, table: newTable(cmp.Or(cfg.MaxConnections, DefaultMaxConnections)), ready: make(chan net.Conn)}
	l.turningAway = make(chan struct{}, maxTurningAway)
	l.closed, l.close = context.WithCancel(context.Background())
	if cfg.Postgres { // first, as it copies the configuration of TLS before branchGRPC hooks into it
		l.branchPostgres()
	}
	if cfg.GRPC {
		l.branchGRPC()
	}
	go l.acceptAll()
	return l
}

// Accept returns the next connection.
func (l *Listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.ready:
		return c, nil
	case <-l.closed.Done():
		return nil, net.ErrClosed
	}
}

// Close closes the socket and the connections that Accept has not returned.
func (l *Listener) Close() error {
	l.close()
	return l.Listener.Close()
}

// Stats counts connections.
type Stats struct {
	Open    int
	Refused int64 // beyond a limit
	Failed  int64 // closed before Accept: silent, stalled, a wrong protocol, a failed handshake
}

// Stats returns the counts of this moment.
func (l *Listener) Stats() Stats { return l.table.stats() }

// acceptAll never waits for a client.
func (l *Listener) acceptAll() {
	defer l.close()
	for l.closed.Err() == nil {
		raw, err := l.Listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil { // out of descriptors, which passes
			time.Sleep(20 * time.Millisecond)
			continue
		}
		if c := l.table.admit(raw); c != nil {
			go l.greet(c)
			continue
		}
		l.turnAway(raw)
	}
}

// Bounds on listening to connections beyond the limit.
const (
	maxTurningAway = 32
	turnAwayWithin = 250 * time.Millisecond
)

// turnAway closes a connection beyond the limit, on a port of plain HTTP after a 503. An EventSource gets none: it tries again after
// a broken connection, and never after a status.
func (l *Listener) turnAway(raw net.Conn) {
	end := func(answer bool) {
		if answer {
			_, _ = raw.Write(tooManyConnections) // fits the empty buffer of a new socket
		}
		_ = raw.Close()
	}
	if l.cfg.TLS != nil || l.cfg.Plain != HTTP1 {
		end(false)
		return
	}
	select {
	case l.turningAway <- struct{}{}:
	default:
		end(true)
		return
	}
	go func() {
		defer func() { <-l.turningAway }()
		_ = raw.SetReadDeadline(time.Now().Add(turnAwayWithin))
		head := make([]byte, 8<<10)
		n, _ := raw.Read(head) // a silent client gets the answer too
		end(!bytes.HasPrefix(head, []byte("GET ")) || !bytes.Contains(head[:n], []byte("text/event-stream")))
	}()
}

// greet hands a connection to Accept, or closes it.
func (l *Listener) greet(c *conn) {
	stop := context.AfterFunc(l.closed, func() { _ = c.Close() })
	ready := l.handshake(c)
	if stop() && ready != nil && c.SetDeadline(time.Time{}) == nil {
		l.table.established(c)
		to, closed := l.ready, l.closed
		if c.to != nil {
			to, closed = c.to.ready, c.to.closed
		}
		select {
		case to <- ready:
			return
		case <-closed.Done():
		}
	}
	_ = c.Close()
}

// handshake returns the connection as the server reads it, or nil.
func (l *Listener) handshake(c *conn) net.Conn {
	if c.SetDeadline(time.Now().Add(l.cfg.Handshake)) != nil {
		return nil
	}
	got, err := c.Peek()
	if err != nil {
		return nil
	}
	want := l.cfg.Plain
	if l.cfg.TLS != nil {
		want = TLS
	}
	postgres := l.cfg.Postgres && got == Postgres
	switch {
	case want == TLS:
	case postgres:
		return l.negotiatePostgres(c)
	case l.cfg.GRPC && got == HTTP2:
		c.to = l.grpc
		return c
	case want == Unknown, got == want:
		return c
	}
	if !l.table.pace(c, l.cfg.Handshake) || c.SetDeadline(time.Now().Add(l.cfg.Handshake)) != nil {
		return nil
	}
	if postgres {
		return l.negotiatePostgres(c)
	}
	if got != want {
		c.Explain(got, l.cfg.Speaks)
		return nil
	}
	secure := tls.Server(c, l.cfg.TLS)
	if secure.Handshake() != nil {
		return nil
	}
	negotiated := secure.ConnectionState().NegotiatedProtocol
	if negotiated == PostgresALPN {
		c.to = l.postgres
	}
	http2 := negotiated == "h2"
	c.probation = newProbation(c, http2)
	switch {
	case c.to != nil:
		return coalescingConn{secure, c}
	case !http2:
		return &http1Conn{Conn: secure, speaks: l.cfg.Speaks}
	}
	return secure
}
