package listener

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"slices"
	"time"
)

// GRPC returns the connections of gRPC clients, if Config.GRPC is set. Closing it leaves the socket open.
func (l *Listener) GRPC() net.Listener { return l.grpc }

// RefuseOthers answers the connections that go to no branch with Config.Speaks, until the listener is closed.
func (l *Listener) RefuseOthers() {
	for {
		c, err := l.Accept()
		if err != nil {
			return
		}
		go func() {
			defer c.Close() //nolint:errcheck // nobody is left to tell
			_ = c.SetDeadline(time.Now().Add(l.cfg.Handshake))
			_, _ = c.Read(make([]byte, 16<<10)) // clients discard an answer that comes before their request
			_, _ = c.Write(httpAnswer("400 Bad Request", "", l.cfg.Speaks))
			_, _ = io.CopyN(io.Discard, c, 256<<10)
		}()
	}
}

// branch is a listener for some of another's connections.
type branch struct {
	addr   net.Addr
	ready  chan net.Conn
	closed context.Context
	close  context.CancelFunc
}

func (l *Listener) newBranch() *branch {
	b := &branch{addr: l.Addr(), ready: make(chan net.Conn)}
	b.closed, b.close = context.WithCancel(l.closed)
	return b
}

// branchGRPC makes the branch. gRPC clients offer h2 without HTTP/1.1 in their TLS hello, while browsers, curl and libraries of HTTP
// offer HTTP/1.1 too, or nothing.
func (l *Listener) branchGRPC() {
	l.grpc = l.newBranch()
	if l.cfg.TLS == nil {
		return
	}
	choose := l.cfg.TLS.GetConfigForClient
	l.cfg.TLS = l.cfg.TLS.Clone()
	l.cfg.TLS.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if slices.Contains(hello.SupportedProtos, "h2") && !slices.Contains(hello.SupportedProtos, "http/1.1") {
			hello.Conn.(*conn).to = l.grpc
		}
		if choose == nil {
			return nil, nil
		}
		return choose(hello)
	}
}

// Accept returns the next connection.
func (b *branch) Accept() (net.Conn, error) {
	select {
	case c := <-b.ready:
		return c, nil
	case <-b.closed.Done():
		return nil, net.ErrClosed
	}
}

// Close has the branch's connections closed from now on.
func (b *branch) Close() error {
	b.close()
	return nil
}

// Addr returns the address of the socket.
func (b *branch) Addr() net.Addr { return b.addr }
