package flightd

import (
	"net"
	"sync"
	"sync/atomic"
)

// budget counts bytes against a limit.
type budget struct {
	limit int64
	used  atomic.Int64
}

func (b *budget) reserve(n int64) bool {
	if b.used.Add(n) > b.limit {
		b.release(n)
		return false
	}
	return true
}

func (b *budget) release(n int64) { b.used.Add(-n) }

// meteredListener hands out meteredConns.
type meteredListener struct {
	net.Listener
	budget *budget
}

// Accept returns the next connection.
func (l meteredListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &meteredConn{Conn: c, budget: l.budget}, nil
}

// meteredConn counts messages that have come in part. gRPC holds them and does not say how much of them there is, so all that
// is read while a call waits for a message counts, until a whole message accounts for it.
type meteredConn struct {
	net.Conn
	budget *budget

	mu      sync.Mutex
	waiting int64 // calls
	partial int64 // bytes
}

// meteredAddr leads from a call, which knows its peer's address, to its connection.
type meteredAddr struct {
	net.Addr
	conn *meteredConn
}

// RemoteAddr returns a meteredAddr.
func (c *meteredConn) RemoteAddr() net.Addr { return meteredAddr{c.Conn.RemoteAddr(), c} }

// Read fails, and so closes the connection, if long messages arrive for which the budget has no room.
func (c *meteredConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if c.count(0, int64(n)) > streamWindow && c.budget.used.Load() > c.budget.limit {
		return 0, busy("uploads")
	}
	return n, err
}

func (c *meteredConn) beginMessage()         { c.count(1, 0) }
func (c *meteredConn) endMessage(size int64) { c.count(-1, -size) }

func (c *meteredConn) count(calls, size int64) (partial int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.waiting += calls
	partial = min(max(c.partial+size, 0), c.waiting*maxUploadMessage)
	c.budget.used.Add(partial - c.partial)
	c.partial = partial
	return partial
}
