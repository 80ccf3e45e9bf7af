package pgd

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/musterdb/muster/query/diag"
)

const (
	headerBytes = 5 // of a message: its type, and its length, which includes itself
	readBuffer  = 8 << 10
	flushAt     = 32 << 10  // bytes of an answer that are kept back at most
	writeStep   = 256 << 10 // a client must take so much within the stall time
	readStep    = 16 << 10  // and send so much

	watchAfter = time.Second // a query that takes longer is ended if its client leaves
	lastWords  = time.Second // how long a client has to read why it is cut off
)

var be = binary.BigEndian

// longAgo is a deadline that ends a read at once.
var longAgo = time.Unix(1, 0)

// errLeft is no fault to log.
var errLeft = diag.New(diag.Canceled, diag.Span{}, "the client has closed the connection")

// socket frames messages. A client may be silent for any time between two of them, and not within one.
type socket struct {
	conn  net.Conn
	stall time.Duration
	// broken is why no more messages can be exchanged.
	broken error

	in       *bufio.Reader
	unread   int           // bytes of the last message's body
	patient  bool          // reads have no deadline
	patience time.Duration // what is left of the stall time
	arrived  int           // bytes since that was whole

	out       []byte
	writeLost bool // a write has failed, perhaps within a message
}

func newSocket(conn net.Conn, stall time.Duration) *socket {
	s := &socket{conn: conn, stall: stall, patience: stall}
	s.in = bufio.NewReaderSize(s, readBuffer)
	return s
}

// Read fills the buffer. Only the time counts in which the server waits.
func (s *socket) Read(p []byte) (int, error) {
	if s.patient {
		return s.conn.Read(p)
	}
	begin := time.Now()
	_ = s.conn.SetReadDeadline(begin.Add(s.patience)) // the read fails too
	n, err := s.conn.Read(p)
	_ = s.conn.SetReadDeadline(time.Time{})
	if s.patience, s.arrived = s.patience-time.Since(begin), s.arrived+n; s.arrived >= readStep {
		s.patience, s.arrived = s.stall, 0
	}
	return n, err
}

// lose notes the error of a read or a write.
func (s *socket) lose(err error) error {
	if s.broken != nil || err == nil {
		return s.broken
	}
	if s.broken = errLeft; errors.Is(err, os.ErrDeadlineExceeded) {
		s.broken = s.stalled()
	}
	return s.broken
}

func (s *socket) stalled() error {
	return diag.New(diag.Canceled, diag.Span{}, "the client has sent or taken next to nothing for %s", s.stall).
		WithHint("read an answer before working on it, or start the server with a longer --stall")
}

// await waits until a message begins, or another goroutine sets a deadline that has passed.
func (s *socket) await() (woken bool, _ error) {
	s.patient = true
	_, err := s.in.Peek(1)
	s.patient, s.patience, s.arrived = false, s.stall, 0
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return true, nil
	}
	return false, s.lose(err)
}

// skipBody passes over what was not read of the last message.
func (s *socket) skipBody() error {
	_, err := s.in.Discard(s.unread)
	s.unread = 0
	return s.lose(err)
}

// header returns the type of the next message, and leaves its length in unread.
func (s *socket) header() (kind byte, _ error) {
	if err := s.skipBody(); err != nil {
		return 0, err
	}
	head, err := s.take(headerBytes)
	if err != nil {
		return 0, err
	}
	if s.unread = int(int32(be.Uint32(head[1:]))) - 4; s.unread < 0 {
		s.unread, s.broken = 0, violation("a message has a length below 4")
	}
	return head[0], s.broken
}

// body returns the body of a message whose length has been checked. It is valid until the next read.
func (s *socket) body() ([]byte, error) {
	size := s.unread
	s.unread = 0
	return s.take(size)
}

func (s *socket) take(size int) ([]byte, error) {
	if size > readBuffer {
		data := make([]byte, size)
		_, err := io.ReadFull(s.in, data)
		return data, s.lose(err)
	}
	data, err := s.in.Peek(size)
	_, _ = s.in.Discard(len(data)) // they are in the buffer
	return data, s.lose(err)
}

// executeFollows says whether the message that has arrived next is an Execute of a portal.
func (s *socket) executeFollows(portal string) bool {
	ahead, _ := s.in.Peek(s.in.Buffered())
	end := headerBytes + len(portal)
	return len(ahead) > end && ahead[0] == 'E' && string(ahead[headerBytes:end]) == portal && ahead[end] == 0
}

// watch has cancel called if the client leaves during a long query. Nothing else may read until stop has returned.
func (s *socket) watch(cancel func(error)) (stop func()) {
	done := make(chan struct{})
	s.patient = true
	timer := time.AfterFunc(watchAfter, func() {
		defer close(done)
		var err error
		for err == nil && s.in.Buffered() < readBuffer {
			_, err = s.in.Peek(s.in.Buffered() + 1)
		}
		if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
			cancel(errLeft)
		}
	})
	return func() {
		if !timer.Stop() {
			_ = s.conn.SetReadDeadline(longAgo)
			<-done
			_ = s.conn.SetReadDeadline(time.Time{})
		}
		s.patient = false
	}
}

// send adds a message to what is to be sent. An error comes back from the next read or write.
func (s *socket) send(m pgproto3.BackendMessage) {
	if out, err := m.Encode(s.out); err == nil {
		s.out = out
	} else if s.broken == nil {
		s.broken = diag.New(diag.Limit, diag.Span{}, "the answer does not fit into a message: %v", err)
	}
	if len(s.out) >= flushAt {
		_ = s.flush()
	}
}

// sendEncoded is send for whole messages in their wire form.
func (s *socket) sendEncoded(messages []byte) error {
	if len(s.out)+len(messages) < flushAt {
		s.out = append(s.out, messages...)
		return s.broken
	}
	_ = s.flush() // write returns its error too
	return s.write(messages)
}

func (s *socket) flush() error {
	err := s.write(s.out)
	if s.out = s.out[:0]; cap(s.out) > 2*flushAt {
		s.out = nil
	}
	return err
}

func (s *socket) write(data []byte) error {
	for len(data) > 0 && !s.writeLost {
		_ = s.conn.SetWriteDeadline(time.Now().Add(s.stall)) // the write fails too
		n, err := s.conn.Write(data[:min(len(data), writeStep)])
		data, s.writeLost = data[n:], err != nil
		_ = s.lose(err)
	}
	return s.broken
}

// hurry ends a write soon for which the client does not read. Any goroutine may call it.
func (s *socket) hurry() { _ = s.conn.SetWriteDeadline(time.Now().Add(lastWords)) }

// close sends what is left. A client that is still sending is read for a moment: to close on unread bytes resets the connection, and
// the client may lose the last message.
func (s *socket) close() {
	s.stall = min(s.stall, lastWords)
	if _ = s.flush(); s.unread > 0 && !s.writeLost {
		_ = s.conn.SetReadDeadline(time.Now().Add(lastWords))
		_, _ = io.CopyN(io.Discard, s.conn, int64(s.unread-s.in.Buffered()))
	}
	// Without the closing alert of TLS, libpq reports that its request to cancel has failed.
	if secure, ok := s.conn.(interface{ CloseWrite() error }); ok && !s.writeLost {
		_ = secure.CloseWrite()
	}
	_ = s.conn.Close()
}
