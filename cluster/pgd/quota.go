package pgd

import (
	"sync"

	"github.com/musterdb/muster/query/diag"
)

// What things count against Config.Memory, in bytes.
const (
	freeBytes     = 128 << 10 // of each connection do not count, so that short statements always pass
	entryBytes    = 512       // a statement or a portal, beside its text and its values
	suspendedSize = 2 << 20   // a portal that waits for its client to ask for more rows
	copyInSize    = 32 << 20  // a COPY FROM: its buffers, and rows on their way to the log
)

var errNoRoom = diag.New(diag.Unavailable, diag.Span{}, "the server has no more room for the statements, portals and long messages of this login").
	WithHint("close prepared statements and cursors, or try again in a moment").Because(diag.Busy)

// quota counts bytes against a limit, of which one token or user may have half.
type quota struct {
	limit int64

	mu    sync.Mutex
	used  int64
	ofOne map[string]int64
}

// take counts bytes. A negative number gives them back, and never fails.
func (q *quota) take(principal string, bytes int64) error {
	if bytes == 0 {
		return nil
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if bytes > 0 && (q.used+bytes > q.limit || q.ofOne[principal]+bytes > q.limit/2) {
		return errNoRoom
	}
	if q.ofOne == nil {
		q.ofOne = map[string]int64{}
	}
	q.used += bytes
	if q.ofOne[principal] += bytes; q.ofOne[principal] == 0 {
		delete(q.ofOne, principal)
	}
	return nil
}

// hold counts bytes that the connection keeps, until release.
func (c *conn) hold(bytes int64) error {
	if err := c.server.memory.take(c.principal, max(c.held+bytes, freeBytes)-max(c.held, freeBytes)); err != nil {
		return err
	}
	c.held += bytes
	return nil
}

func (c *conn) release(bytes int64) { _ = c.hold(-bytes) }
