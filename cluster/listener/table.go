package listener

import (
	"container/list"
	"context"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/internal/rate"
)

// One address may begin a burst of handshakes at once, and after it one for each interval. A handshake costs the
// server about a third of a millisecond, and needs no login.
const (
	handshakeInterval = 4 * time.Millisecond
	handshakeBurst    = 256
)

// An address whose handshakes lead to no login more often than wasteRate gets slowHandshakes. That does not apply while somebody is
// logged in from it: pools open connections that they never use, and a proxy passes on anybody's.
var (
	wasteRate      = rate.Limit{Interval: 50 * time.Millisecond, Burst: 100}
	slowHandshakes = rate.Limit{Interval: 50 * time.Millisecond, Burst: 20}
)

// maxPenalty is how long that lasts after the last such handshake.
const maxPenalty = 30 * time.Second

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
	open, loggedIn            int
	pending                   list.List
	handshakes, wasted, reads rate.Bucket
}

// conn is a connection that is counted until it is closed.
type conn struct {
	Peeked
	table     *table
	client    *client
	probation *Probation
	gone      chan struct{} // closed when it is no longer counted
	to        *branch       // nil if it goes to Listener.Accept

	inTable, inClient *list.Element // while it is pending; guarded by table.mu
	paced, loggedIn   bool          // guarded by table.mu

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
	key := NetworkOf(addr)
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
	if from.open >= t.limitOfClient() && !t.evict(&from.pending) || t.counts.Open >= t.limit && !t.evict(&t.pending) {
		t.counts.Refused++
		return nil
	}
	c := &conn{Peeked: Peeked{Conn: raw}, table: t, client: from, gone: make(chan struct{})}
	c.inTable, c.inClient = t.pending.PushBack(c), from.pending.PushBack(c)
	t.counts.Open++
	from.open++
	return c
}

func (t *table) limitOfClient() int { return (t.limit + 1) / 2 }

// Crowding returns how much of the limit of connections is used, in all or by the client of a request, whichever is more. At 1, that client's
// next connection is closed without an answer.
func Crowding(ctx context.Context) float64 {
	c, _ := ctx.Value(connKey{}).(*conn)
	if c == nil {
		return 0
	}
	t := c.table
	t.mu.Lock()
	defer t.mu.Unlock()
	return max(float64(t.counts.Open)/float64(t.limit), float64(c.client.open)/float64(t.limitOfClient()))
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
	if c.loggedIn {
		c.client.loggedIn--
	} else if c.paced && c.client.loggedIn == 0 {
		wasteRate.Reserve(&c.client.wasted, maxPenalty)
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

// loggedIn ends the penalty of a connection's address, and gives it back some quanta of readRate.
func (t *table) loggedIn(c *conn, quanta int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	readRate.Refund(&c.client.reads, quanta)
	if wasteRate.Exceeded(&c.client.wasted) {
		c.client.handshakes.Reset()
	}
	c.client.wasted.Reset()
	select {
	case <-c.gone:
	default:
		c.loggedIn = true
		c.client.loggedIn++
	}
}

// pace waits for a connection's turn among the handshakes of its client. It returns false if that takes longer than
// patience, or the connection is closed meanwhile.
func (t *table) pace(c *conn, patience time.Duration) bool {
	t.mu.Lock()
	allowed, longest := rate.Limit{Interval: handshakeInterval, Burst: handshakeBurst}, patience
	if wasteRate.Exceeded(&c.client.wasted) {
		// In a long queue every client would give up before its turn, so none could log in and end the penalty.
		allowed, longest = slowHandshakes, min(patience, slowHandshakes.Interval)
	}
	wait, granted := allowed.Reserve(&c.client.handshakes, longest)
	c.paced = true
	t.mu.Unlock()
	if !granted {
		wait = patience
	}
	if wait == 0 {
		return granted
	}
	select {
	case <-time.After(wait):
		return granted
	case <-c.gone:
		return false
	}
}

// Read keeps to the pace of a probation.
func (c *conn) Read(p []byte) (int, error) {
	if c.probation.pacesReads() {
		return c.probation.read(p)
	}
	return c.Peeked.Read(p)
}

// Close frees the connection's place.
func (c *conn) Close() error {
	c.table.mu.Lock()
	c.table.remove(c)
	c.table.mu.Unlock()
	return c.Conn.Close()
}
