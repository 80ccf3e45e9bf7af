package listener

import (
	"container/list"
	"io"
	"net"
	"net/netip"
	"sync"
	"time"
)

// One address may begin a burst of handshakes at once, and after it one for each interval. A handshake costs the
// server about a third of a millisecond, and needs no login.
const (
	handshakeInterval = 4 * time.Millisecond
	handshakeBurst    = 256
)

// table counts the open connections, in all and by client.
type table struct {
	limit int

	mu      sync.Mutex
	counts  Stats
	pending list.List // of *conn before the end of the handshake, oldest first
	clients map[netip.Prefix]*client
}

// client is one IPv4 address or one IPv6 network of 64 bits.
type client struct {
	open    int
	pending list.List
	paidAt  time.Time // when the handshakes so far would have begun, at one for each interval
}

// conn is a connection that is counted until it is closed.
type conn struct {
	net.Conn
	table  *table
	client *client
	first  []byte        // read to tell the protocol, and not yet by the server
	gone   chan struct{} // closed when it is no longer counted
	grpc   bool          // goes to Listener.GRPC

	inTable, inClient *list.Element // while it is pending; guarded by table.mu

	writing sync.Mutex // TLS also writes while it reads: alerts and new keys
	unsent  *[]byte    // the records of a coalescingConn's Write so far
}

func newTable(limit int) *table { return &table{limit: limit, clients: map[netip.Prefix]*client{}} }

func (t *table) stats() Stats {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.counts
}

func (t *table) clientAt(addr net.Addr) *client {
	var key netip.Prefix
	if tcp, ok := addr.(*net.TCPAddr); ok {
		ip := tcp.AddrPort().Addr().Unmap()
		key, _ = ip.Prefix(min(ip.BitLen(), 64)) // the length fits the address
	}
	if t.clients[key] == nil {
		if len(t.clients) >= 2*t.limit {
			for key, c := range t.clients {
				if c.open == 0 {
					delete(t.clients, key)
				}
			}
		}
		t.clients[key] = &client{}
	}
	return t.clients[key]
}

// admit counts a new connection, or returns nil. At a limit the oldest pending connection gives way, so that stalled
// handshakes keep nobody out.
func (t *table) admit(raw net.Conn) *conn {
	t.mu.Lock()
	defer t.mu.Unlock()
	from := t.clientAt(raw.RemoteAddr())
	if from.open >= (t.limit+1)/2 && !t.evict(&from.pending) || t.counts.Open >= t.limit && !t.evict(&t.pending) {
		t.counts.Refused++
		return nil
	}
	c := &conn{Conn: raw, table: t, client: from, gone: make(chan struct{})}
	c.inTable, c.inClient = t.pending.PushBack(c), from.pending.PushBack(c)
	t.counts.Open++
	from.open++
	return c
}

func (t *table) evict(pending *list.List) bool {
	if pending.Len() == 0 {
		return false
	}
	oldest := pending.Front().Value.(*conn)
	t.remove(oldest)
	_ = oldest.Conn.Close()
	return true
}

func (t *table) remove(c *conn) {
	select {
	case <-c.gone:
		return
	default:
	}
	close(c.gone)
	if t.endPending(c) {
		t.counts.Failed++
	}
	t.counts.Open--
	c.client.open--
}

func (t *table) endPending(c *conn) (was bool) {
	if c.inTable == nil {
		return false
	}
	t.pending.Remove(c.inTable)
	c.client.pending.Remove(c.inClient)
	c.inTable, c.inClient = nil, nil
	return true
}

func (t *table) established(c *conn) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.endPending(c)
}

// pace waits for a connection's turn among the handshakes of its client. It returns false if that takes longer than
// patience, or the connection is closed meanwhile.
func (t *table) pace(c *conn, patience time.Duration) bool {
	t.mu.Lock()
	debt := max(time.Until(c.client.paidAt), 0) + handshakeInterval
	wait := debt - handshakeBurst*handshakeInterval
	if wait <= patience {
		c.client.paidAt = time.Now().Add(debt)
	}
	t.mu.Unlock()
	if wait <= 0 {
		return true
	}
	select {
	case <-time.After(min(wait, patience)):
		return wait <= patience
	case <-c.gone:
		return false
	}
}

// peek reads the bytes that tell the protocol.
func (c *conn) peek() error {
	c.first = make([]byte, detectBytes)
	_, err := io.ReadFull(c.Conn, c.first)
	return err
}

// Read gives the bytes that peek took before all others.
func (c *conn) Read(p []byte) (int, error) {
	if len(c.first) == 0 {
		return c.Conn.Read(p)
	}
	n := copy(p, c.first)
	c.first = c.first[n:]
	return n, nil
}

// CloseWrite lets a server end its answer without resetting a client that still sends.
func (c *conn) CloseWrite() error {
	if tcp, ok := c.Conn.(*net.TCPConn); ok {
		return tcp.CloseWrite()
	}
	return nil
}

// Close frees the connection's place.
func (c *conn) Close() error {
	c.table.mu.Lock()
	c.table.remove(c)
	c.table.mu.Unlock()
	return c.Conn.Close()
}
