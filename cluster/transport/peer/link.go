package peer

import (
	"bufio"
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/internal/wait"
)

const (
	// heartbeatInterval is the same on all nodes, whatever silence each of them bears.
	heartbeatInterval = 500 * time.Millisecond
	// DefaultSilence is the default of Config.Silence.
	DefaultSilence = 5 * heartbeatInterval
	// MinSilence is the least that lets a heartbeat be late.
	MinSilence = 3 * heartbeatInterval
)

// silentIntervals counts silence in intervals, not in time, so that a node that was paused does not blame its peers.
func (n *Network) silentIntervals() int32 {
	return int32((n.cfg.Silence + heartbeatInterval - 1) / heartbeatInterval)
}

func (n *Network) silenceError() error { return fmt.Errorf("it was silent for %v", n.cfg.Silence) }

// link is a connection that carries one call after another. Both ends always read, which the window of a stream
// makes safe. So heartbeats and cancellations arrive however slowly messages are taken.
//
// The order of locks is writing, mu, Network.mu.
type link struct {
	network  *Network
	socket   *socket
	node     string      // the other end
	incoming bool        // this end runs the handlers
	calls    chan func() // for the goroutine that runs them
	relay    string      // the node through which this end has dialled, if any
	guest    bool

	writing wait.Mutex
	silence atomic.Int32 // intervals since the last byte

	mu        sync.Mutex
	pool      *pool   // in which it waits between calls; nil if it serves only one
	stream    *Stream // nil between calls
	codec     *codec  // of the last call, if it can serve the next
	timer     *time.Timer
	idleSince time.Time
	failed    bool
}

func newLink(s *socket, node, service string) *link {
	return &link{network: s.network, socket: s, node: node, guest: service == guestService}
}

// Read takes every byte as a sign of life, because one message may take longer than Config.Silence.
func (l *link) Read(p []byte) (int, error) {
	n, err := l.socket.Read(p)
	l.silence.Store(0)
	return n, err
}

func (l *link) readFrames() {
	r := bufio.NewReader(l)
	for {
		kind, payload, err := readFrame(r, maxMessage)
		switch {
		case err != nil:
		case l.incoming && (kind == frameOpen || kind == frameReopen):
			err = l.startHandler(string(payload), kind == frameReopen)
		default:
			err = l.receive(kind, payload)
		}
		if err != nil {
			l.fail(err)
			return
		}
	}
}

// receive passes a frame to the open call.
func (l *link) receive(kind frameKind, payload []byte) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := l.stream
	switch {
	case s == nil || kind == frameHeartbeat: // frames may cross the end of their call
		return nil
	case kind == frameMessage && s.received < window:
		s.received += frameHeader + len(payload)
		if s.closed == nil {
			s.inbox = append(s.inbox, payload)
		}
	case kind == frameCredit && len(payload) == 4:
		s.sent -= int(binary.BigEndian.Uint32(payload))
	case kind == frameCancel && l.incoming:
		s.end(context.Canceled)
	case kind == frameEnd && !l.incoming && len(payload) >= positionSize:
		s.otherPosition = payload[:positionSize]
		s.end(cmp.Or(l.network.decodeError(payload[positionSize:]), io.EOF))
	case kind == frameRefused && !l.incoming:
		s.end(unreachable(l.node, cmp.Or(l.network.decodeError(payload), errProtocol)))
	default:
		return errProtocol
	}
	s.changed.Broadcast()
	return nil
}

// begin starts a call, under mu.
func (l *link) begin() *Stream {
	if l.codec == nil {
		l.codec = newCodec()
	}
	l.stream = &Stream{link: l, codec: l.codec}
	l.stream.changed.L = &l.mu
	l.silence.Store(0)
	if l.timer == nil {
		l.timer = time.AfterFunc(heartbeatInterval, l.tick)
	} else {
		l.timer.Reset(heartbeatInterval)
	}
	return l.stream
}

// release returns a caller's link to the pool, under mu, when both ends are done with the call.
func (l *link) release() {
	if !l.codec.reusable(l.stream.otherPosition) {
		l.codec = nil
	}
	l.stream, l.idleSince = nil, time.Now()
	if l.failed || !l.network.putIdle(l) {
		_ = l.socket.Close()
		return
	}
	l.timer.Reset(idleTimeout)
}

// tick sends a heartbeat and misses those of the other end while a call is open, and else lets the link expire.
func (l *link) tick() {
	l.mu.Lock()
	s := l.stream
	open := s != nil && !l.failed && (l.incoming || s.ended == nil)
	switch {
	case open && l.silence.Add(1) >= l.network.silentIntervals():
		l.failLocked(l.network.silenceError())
	case open:
		l.timer.Reset(heartbeatInterval)
	case s == nil && !l.incoming && time.Since(l.idleSince) >= idleTimeout:
		l.failLocked(net.ErrClosed)
	}
	l.mu.Unlock()
	if open && l.writing.TryLock() { // a write under way is as good as a heartbeat
		defer l.writing.Unlock()
		_, _ = l.socket.Write(appendFrame(nil, frameHeartbeat, nil)) // the reader meets the error too
	}
}

// write sends frames of a call, unless that call is over. A failure ends the call.
func (l *link) write(s *Stream, frames []byte) bool {
	l.writing.Lock()
	defer l.writing.Unlock()
	l.mu.Lock()
	current := l.stream == s && s.ended == nil
	l.mu.Unlock()
	if !current {
		return false
	}
	_, err := l.socket.Write(frames)
	if err != nil {
		l.fail(err)
	}
	return err == nil
}

func (l *link) fail(cause error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.failLocked(cause)
}

func (l *link) failLocked(cause error) {
	if l.failed {
		return
	}
	l.failed = true
	_ = l.socket.Close()
	if l.timer != nil {
		l.timer.Stop()
	}
	s := l.stream
	if s == nil {
		l.network.removeIdle(l)
		return
	}
	if !l.incoming && (s.closed == nil || l.silence.Load() >= l.network.silentIntervals()) {
		l.network.closeIdleBeside(l)
	}
	s.end(fmt.Errorf("%w: %s: %w", ErrBroken, l.node, opaque(cause)))
}
