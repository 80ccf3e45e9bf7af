package listener

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/internal/rate"
)

// A client of HTTP/2 need not wait for answers, and most of its frames reach no handler, so Strangers cannot slow it down. Until
// somebody logs in on such a connection, its bytes are read at the pace of its address.
const (
	freeBytes    = 20 << 10 // of each connection: the preface and one whole TLS record
	readQuantum  = 16 << 10
	requestBytes = 1 << 10 // what a request counts beside its own bytes, which may be a dozen
	readPatience = time.Minute
)

// readRate is in quanta. The burst has room for clients that send a body first, and their password when they are asked for it.
var readRate = rate.Limit{Interval: 500 * time.Millisecond, Burst: 128}

var errNoLogin = errors.New("the client's address has sent too much without a login")

// Probation is a connection with TLS until somebody logs in on it. It is nil for other connections, and then its methods do nothing.
type Probation struct {
	conn   *conn
	http2  bool
	left   atomic.Int64 // bytes
	taken  atomic.Int64 // quanta
	lift   sync.Once
	lifted chan struct{}
}

func newProbation(c *conn, http2 bool) *Probation {
	p := &Probation{conn: c, http2: http2, lifted: make(chan struct{})}
	p.left.Store(freeBytes)
	return p
}

// ProbationOf returns the probation of a connection that a Listener has handed out.
func ProbationOf(c net.Conn) *Probation {
	if raw := countedOf(c); raw != nil {
		return raw.probation
	}
	return nil
}

// countedOf returns the conn below a connection, or nil if no Listener has handed it out.
func countedOf(c net.Conn) *conn {
	switch c := c.(type) {
	case *conn:
		return c
	case *tls.Conn:
		return countedOf(c.NetConn())
	case *http1Conn:
		return countedOf(c.Conn)
	case coalescingConn:
		return c.raw
	}
	return nil
}

type connKey struct{}

// WithProbation is the ConnContext of an http.Server whose handlers use ProbationIn or Crowding.
func WithProbation(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, countedOf(c))
}

// ProbationIn returns the probation of a request's connection.
func ProbationIn(ctx context.Context) *Probation {
	if c, _ := ctx.Value(connKey{}).(*conn); c != nil {
		return c.probation
	}
	return nil
}

// Lift ends the probation, and gives the address back what the connection has taken.
func (p *Probation) Lift() {
	if p == nil {
		return
	}
	p.lift.Do(func() {
		close(p.lifted)
		p.conn.table.loggedIn(p.conn, p.taken.Load())
	})
}

// CountRequest counts a request that had no valid login.
func (p *Probation) CountRequest() {
	if p != nil {
		p.left.Add(-requestBytes)
	}
}

func (p *Probation) pacesReads() bool {
	if p == nil || !p.http2 {
		return false
	}
	select {
	case <-p.lifted:
		return false
	default:
		return true
	}
}

// read waits until the connection may be read.
func (p *Probation) read(into []byte) (int, error) {
	for p.left.Load() <= 0 && p.pacesReads() {
		if err := p.refill(); err != nil {
			return 0, err
		}
	}
	n, err := p.conn.Peeked.Read(into[:min(len(into), readQuantum)])
	p.left.Add(-int64(n))
	return n, err
}

func (p *Probation) refill() error {
	c := p.conn
	wait, granted := readRate.Reserve(&c.client.reads, readPatience)
	if granted {
		p.taken.Add(1)
	}
	select {
	case <-p.lifted:
	case <-c.gone:
		return net.ErrClosed
	case <-time.After(wait):
		if !granted {
			return errNoLogin
		}
		p.left.Add(readQuantum)
	}
	return nil
}
