package peer

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"sync"

	"github.com/musterdb/muster/cluster/internal/wait"
)

// window is how many bytes of messages may wait for Recv before Send blocks. The last message may go beyond it.
const window = 1 << 20

// Stream is one end of a call with any number of messages both ways. One goroutine may send while another
// receives, and any may close.
type Stream struct {
	link  *link
	codec *codec

	sending   wait.Mutex
	encodeErr error // gob cannot go on after one

	// Under link.mu:
	changed        sync.Cond
	inbox          [][]byte
	sent, received int                // bytes for which no credit was given yet
	taken          int                // the part of received that has left the inbox
	writingLarge   bool               // Send may be blocked in the socket
	ended          error              // why nothing more comes from the other end
	closed         error              // why this end has stopped
	otherPosition  []byte             // of the handler's codec at its end
	cancelHandler  context.CancelFunc // at the handler's end
	unwatch        func() bool        // at the caller's end: stops watching its context
}

// Send sends a value, and waits while the other end is a window behind. After the handler has returned, it gives
// the handler's error or io.EOF, and Recv still has what the handler sent.
func (s *Stream) Send(v any) error {
	s.sending.Lock()
	defer s.sending.Unlock()
	frames, err := s.encode(v)
	if err != nil {
		return err
	}
	written := s.link.write(s, frames)
	s.link.mu.Lock()
	defer s.link.mu.Unlock()
	s.writingLarge = false
	if !written {
		return cmp.Or(s.closed, s.ended)
	}
	return nil
}

// encode waits for room in the window and returns the frames to write. Large ones are valid until the next encode.
func (s *Stream) encode(v any) ([]byte, error) {
	l := s.link
	l.mu.Lock()
	for s.sent >= window && s.closed == nil && s.ended == nil {
		s.changed.Wait()
	}
	if err := cmp.Or(s.encodeErr, s.closed, s.ended); err != nil {
		l.mu.Unlock()
		return nil, err
	}
	s.codec.encoded.Add(1) // from here on, no other call gets the codec until this message has arrived
	l.mu.Unlock()
	size, err := s.codec.encode(v)
	if err != nil {
		s.encodeErr = err
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	s.sent += size
	s.writingLarge = size > maxKeptMessage
	frames := s.codec.out.Bytes()
	if s.codec.out.Reset(); !s.writingLarge { // the next call may get the codec before the write has returned; a large one is dropped
		frames = bytes.Clone(frames)
	}
	return frames, nil
}

// Recv reads the next value into v, which should be zero: gob leaves out zero fields. After the last value the caller
// gets io.EOF or the handler's error. A handler whose caller has gone gets context.Canceled or ErrBroken, never io.EOF.
func (s *Stream) Recv(v any) error {
	message, credit, err := s.take()
	if err != nil {
		if !s.link.incoming {
			s.close(err)
		}
		return err
	}
	if credit > 0 {
		s.link.write(s, appendFrame(nil, frameCredit, binary.BigEndian.AppendUint32(nil, uint32(credit))))
	}
	return s.codec.decode(message, v)
}

func (s *Stream) take() (message []byte, credit int, err error) {
	s.link.mu.Lock()
	defer s.link.mu.Unlock()
	for len(s.inbox) == 0 {
		if err := cmp.Or(s.closed, s.ended); err != nil {
			return nil, 0, err
		}
		s.changed.Wait()
	}
	message, s.inbox[0] = s.inbox[0], nil
	s.inbox = s.inbox[1:]
	if s.taken += frameHeader + len(message); s.taken >= window/4 {
		credit, s.taken = s.taken, 0
		s.received -= credit
	}
	return message, credit, nil
}

// Close ends the call and the handler's context, without waiting. A handler need not call it.
func (s *Stream) Close() { s.close(context.Canceled) }

func (s *Stream) close(why error) {
	l := s.link
	l.mu.Lock()
	defer l.mu.Unlock()
	if s.closed != nil {
		return
	}
	s.closed, s.inbox = why, nil
	s.changed.Broadcast()
	if l.incoming {
		s.cancelHandler()
		return
	}
	if s.unwatch != nil {
		s.unwatch()
	}
	switch {
	case s.ended != nil:
		l.release()
	case s.writingLarge:
		l.failLocked(why)
	default: // the link is released when the handler has returned, which saves the next call a handshake
		l.network.spawn(func() { l.write(s, appendFrame(nil, frameCancel, nil)) })
	}
}

// end notes, under link.mu, that nothing more comes from the other end.
func (s *Stream) end(why error) {
	if s.ended != nil {
		return
	}
	s.ended = why
	s.changed.Broadcast()
	if s.link.incoming {
		s.cancelHandler()
	} else if s.closed != nil {
		s.link.release()
	}
}
