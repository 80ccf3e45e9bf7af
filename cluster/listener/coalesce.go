package listener

import (
	"crypto/tls"
	"sync"
)

// maxRecord is the payload of a TLS record.
const maxRecord = 16 << 10

// coalescingConn sends the TLS records of one Write with one system call. crypto/tls makes one for each record, and each wakes the reader.
// It takes one Write at a time. net/http speaks HTTP/2 only over a bare *tls.Conn.
type coalescingConn struct {
	*tls.Conn
	raw *conn
}

var recordBuffers = sync.Pool{New: func() any { return new([]byte) }}

// Write encrypts p and sends it.
func (c coalescingConn) Write(p []byte) (int, error) {
	if len(p) <= maxRecord {
		return c.Conn.Write(p)
	}
	records := recordBuffers.Get().(*[]byte)
	defer recordBuffers.Put(records)
	*records = (*records)[:0]
	c.raw.writing.Lock()
	c.raw.unsent = records
	c.raw.writing.Unlock()

	_, err := c.Conn.Write(p)

	c.raw.writing.Lock()
	defer c.raw.writing.Unlock()
	c.raw.unsent = nil
	if err == nil {
		_, err = c.raw.Conn.Write(*records)
	}
	if err != nil {
		return 0, err
	}
	return len(p), nil
}

// Close leaves out the closing alert of TLS, which would wait behind a Write to a client that does not read.
func (c coalescingConn) Close() error { return c.raw.Close() }

// Write sends p, or keeps it for a coalescingConn.
func (c *conn) Write(p []byte) (int, error) {
	c.writing.Lock()
	defer c.writing.Unlock()
	if c.unsent == nil {
		return c.Conn.Write(p)
	}
	*c.unsent = append(*c.unsent, p...)
	return len(p), nil
}
