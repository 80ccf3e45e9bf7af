package listener

import (
	"io"
	"net"
)

// Peeked is a connection whose protocol can be told before it is read.
type Peeked struct {
	net.Conn
	first []byte // read to tell the protocol, and not yet by the server
}

// Peek waits for the first bytes.
func (c *Peeked) Peek() (Protocol, error) {
	first := make([]byte, detectBytes)
	if _, err := io.ReadFull(c.Conn, first); err != nil {
		return Unknown, err
	}
	c.first = first
	return detect(first), nil
}

// Read gives the bytes that Peek took before all others.
func (c *Peeked) Read(p []byte) (int, error) {
	if len(c.first) == 0 {
		return c.Conn.Read(p)
	}
	n := copy(p, c.first)
	c.first = c.first[n:]
	return n, nil
}

// CloseWrite lets a server end its answer without resetting a client that still sends.
func (c *Peeked) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return nil
}
