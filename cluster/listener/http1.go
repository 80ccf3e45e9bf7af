package listener

import (
	"crypto/tls"
	"io"
)

// http1Conn is a connection with TLS in which HTTP/1 is expected. It answers another protocol when the server first reads, for a
// client may open a connection long before it uses it.
type http1Conn struct {
	*tls.Conn
	speaks string
	begun  bool
}

// Read ends the connection if its first bytes are not HTTP/1. Where they are too few to tell, that is left to the server.
func (c *http1Conn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if c.begun {
		return n, err
	}
	if c.begun = true; n >= detectBytes {
		if got := detect(p[:detectBytes]); got != HTTP1 {
			(&Peeked{Conn: c.Conn, first: p[:n]}).Explain(got, c.speaks)
			return 0, io.EOF
		}
	}
	return n, err
}
