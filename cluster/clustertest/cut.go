package clustertest

import (
	"net"
	"sync/atomic"
)

// Cut has all that travels on the connections from one node to another vanish without an error, as a firewall does it. Those that
// the other one dials go on.
func (c *Cluster) Cut(from, to int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cutOf(from, to).Store(true)
}

// Mend ends a Cut for new connections. The old ones have lost bytes, and stay cut.
func (c *Cluster) Mend(from, to int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.cuts, [2]int{from, to})
}

// cutOf is called under mu.
func (c *Cluster) cutOf(from, to int) *atomic.Bool {
	if c.cuts == nil {
		c.cuts = map[[2]int]*atomic.Bool{}
	}
	key := [2]int{from, to}
	if c.cuts[key] == nil {
		c.cuts[key] = new(atomic.Bool)
	}
	return c.cuts[key]
}

// cuttable is the dialling end of a connection that may be cut.
type cuttable struct {
	net.Conn
	cut      *atomic.Bool
	received *atomic.Int64
}

// Traffic returns the bytes that nodes have received so far in answer to their requests.
func (c *Cluster) Traffic() int64 { return c.received.Load() }

// Write loses the bytes while the connection is cut.
func (c cuttable) Write(p []byte) (int, error) {
	if c.cut.Load() {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

// Read loses the bytes while the connection is cut.
func (c cuttable) Read(p []byte) (int, error) {
	for {
		if n, err := c.Conn.Read(p); err != nil || !c.cut.Load() {
			c.received.Add(int64(n))
			return n, err
		}
	}
}
