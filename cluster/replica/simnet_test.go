package replica

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// simNetwork connects nodes in memory. Bytes take a little time, so that virtual time passes under load. Between nodes that are
// cut from each other they wait, as in TCP, and arrive late when the cut heals.
type simNetwork struct {
	writes, open atomic.Int64
	dials        atomic.Int64

	mu        sync.Mutex
	listeners map[string]*simListener
	isolated  map[string]bool
	healed    chan struct{}
	jitter    *rand.Rand
}

// simLatency is the longest time that a write takes; the shortest is half of it.
const simLatency = time.Millisecond

func newSimNetwork(seed uint64) *simNetwork {
	return &simNetwork{listeners: map[string]*simListener{}, isolated: map[string]bool{}, healed: make(chan struct{}), jitter: rand.New(rand.NewPCG(seed, 1))}
}

func (n *simNetwork) latency() time.Duration {
	n.mu.Lock()
	defer n.mu.Unlock()
	return simLatency - time.Duration(n.jitter.Int64N(int64(simLatency/2)))
}

// isolate cuts nodes from the others, but not from each other.
func (n *simNetwork) isolate(nodes ...string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, node := range nodes {
		n.isolated[node] = true
	}
}

func (n *simNetwork) heal() {
	n.mu.Lock()
	defer n.mu.Unlock()
	clear(n.isolated)
	close(n.healed)
	n.healed = make(chan struct{})
}

// cut returns nil if two nodes reach each other, else a channel that is closed when they do.
func (n *simNetwork) cut(a, b string) <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.isolated[a] == n.isolated[b] {
		return nil
	}
	return n.healed
}

func (n *simNetwork) listen(node string) net.Listener {
	n.mu.Lock()
	defer n.mu.Unlock()
	l := &simListener{accepted: make(chan net.Conn)}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	n.listeners[node] = l
	return l
}

func (n *simNetwork) dial(from, to string) (net.Conn, error) {
	n.mu.Lock()
	l := n.listeners[to]
	n.mu.Unlock()
	if l == nil || n.cut(from, to) != nil {
		return nil, errors.New("no route")
	}
	near, far := net.Pipe()
	select {
	case l.accepted <- &simConn{Conn: far, network: n, from: to, to: from, closed: make(chan struct{})}:
		n.open.Add(2)
		n.dials.Add(1)
		return &simConn{Conn: near, network: n, from: from, to: to, closed: make(chan struct{})}, nil
	case <-l.ctx.Done():
		return nil, errors.New("refused")
	}
}

type simListener struct {
	accepted chan net.Conn
	ctx      context.Context
	cancel   context.CancelFunc
}

func (l *simListener) Addr() net.Addr { return &net.UnixAddr{} }
func (l *simListener) Close() error   { l.cancel(); return nil }

func (l *simListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.accepted:
		return c, nil
	case <-l.ctx.Done():
		return nil, net.ErrClosed
	}
}

type simConn struct {
	net.Conn
	network  *simNetwork
	from, to string
	closed   chan struct{}
	once     sync.Once
}

func (c *simConn) Write(p []byte) (int, error) {
	c.network.writes.Add(1)
	time.Sleep(c.network.latency())
	if healed := c.network.cut(c.from, c.to); healed != nil {
		select {
		case <-healed:
		case <-c.closed:
		}
	}
	return c.Conn.Write(p)
}

func (c *simConn) Close() error {
	c.once.Do(func() {
		close(c.closed)
		c.network.open.Add(-1)
	})
	return c.Conn.Close()
}
