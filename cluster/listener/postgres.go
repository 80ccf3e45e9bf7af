package listener

import (
	"crypto/tls"
	"encoding/binary"
	"io"
	"net"
	"slices"
)

// PostgresALPN is the name of PostgreSQL's protocol in a TLS hello.
const PostgresALPN = "postgresql"

// What stands in the place of the protocol's version in a first message that is no startup message.
const (
	cancelRequest = 80877102
	sslRequest    = 80877103
	gssRequest    = 80877104
)

const postgresNeedsTLS = "This port of Muster requires TLS. Connect with sslmode=verify-full, and give the certificate of its authority as sslrootcert"

// Postgres returns the connections of PostgreSQL's clients, if Config.Postgres is set. Their encryption is settled, so the next bytes are
// a startup message or a request to cancel. Closing it leaves the socket open.
func (l *Listener) Postgres() net.Listener { return l.postgres }

// branchPostgres makes the branch. A client asks for TLS in plain text, or begins with a hello that offers PostgresALPN.
func (l *Listener) branchPostgres() {
	l.postgres = l.newBranch()
	if l.cfg.TLS == nil {
		return
	}
	l.postgresTLS, l.cfg.TLS = l.cfg.TLS.Clone(), l.cfg.TLS.Clone()
	l.postgresTLS.NextProtos = []string{PostgresALPN}
	l.cfg.TLS.NextProtos = slices.Concat(l.cfg.TLS.NextProtos, l.postgresTLS.NextProtos)
}

// negotiatePostgres answers a client's requests for encryption, and returns the connection as the server reads it, or nil. It reads
// nothing ahead, so no plain text can pass for a part of the encrypted stream.
func (l *Listener) negotiatePostgres(c *conn) net.Conn {
	c.to = l.postgres
	for range 3 { // GSSAPI, TLS, and the message itself
		head := make([]byte, 8)
		if _, err := io.ReadFull(c, head); err != nil {
			return nil
		}
		switch code := binary.BigEndian.Uint32(head[4:]); {
		case code == sslRequest && l.postgresTLS != nil:
			secure := tls.Server(c, l.postgresTLS)
			if _, err := c.Write([]byte{'S'}); err != nil || secure.Handshake() != nil {
				return nil
			}
			c.probation = newProbation(c, false)
			return coalescingConn{secure, c}
		case code == sslRequest, code == gssRequest:
			_, _ = c.Write([]byte{'N'}) // the next read fails too
		case code == cancelRequest, l.postgresTLS == nil: // most clients cancel without TLS
			c.first = head
			return c
		default:
			c.first = head
			c.Explain(Postgres, postgresNeedsTLS)
			return nil
		}
	}
	return nil
}
