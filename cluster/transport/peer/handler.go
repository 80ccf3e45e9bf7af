package peer

import (
	"context"
	"fmt"
	"runtime/debug"
)

type handler struct {
	// run may return frames, which go out in one write with the end of the call.
	run    func(context.Context, *Stream) ([]byte, error)
	guests bool
}

// Handle serves the streams that other nodes Open under a name. The context ends when the caller goes.
func (n *Network) Handle(name string, f func(context.Context, *Stream) error) {
	n.register(name, handler{run: func(ctx context.Context, s *Stream) ([]byte, error) { return nil, f(ctx, s) }})
}

// HandleCall serves Call. With an error, the answer is not sent.
func HandleCall[Q, A any](n *Network, name string, f func(context.Context, Q) (A, error)) {
	n.register(name, handler{run: answerOnce(f)})
}

// HandleGuest serves CallAddress as well as Call.
func HandleGuest[Q, A any](n *Network, name string, f func(context.Context, Q) (A, error)) {
	n.register(name, handler{run: answerOnce(f), guests: true})
}

func answerOnce[Q, A any](f func(context.Context, Q) (A, error)) func(context.Context, *Stream) ([]byte, error) {
	return func(ctx context.Context, s *Stream) ([]byte, error) {
		var q envelope[Q]
		if err := s.Recv(&q); err != nil {
			return nil, err
		}
		a, err := f(ctx, q.Value)
		if err != nil {
			return nil, err
		}
		return s.encode(&envelope[A]{a})
	}
}

func (n *Network) register(name string, h handler) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.handlers[name] = h
}

// serve answers the calls of an incoming link until it fails. One goroutine runs them all, since growing the stack of a new one
// would take as long as a small call does.
func (l *link) serve() {
	l.incoming = true
	l.calls = make(chan func(), 1)
	defer close(l.calls)
	l.network.running.Go(func() {
		for call := range l.calls {
			call()
		}
	})
	l.readFrames()
}

func (l *link) startHandler(name string, keepCodec bool) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.failed || l.stream != nil || keepCodec && l.codec == nil {
		return errProtocol
	}
	if !keepCodec {
		l.codec = nil
	}
	s := l.begin()
	ctx, cancel := context.WithCancel(context.Background()) // the failure of the link ends it, also at Close
	s.cancelHandler = cancel
	// The channel has room, because the call before has begun to finish.
	l.calls <- func() { l.finish(l.runHandler(ctx, name, s)) }
	return nil
}

// runHandler returns the last frames of the call.
func (l *link) runHandler(ctx context.Context, name string, s *Stream) (frames []byte) {
	n := l.network
	n.mu.Lock()
	h, found := n.handlers[name]
	n.mu.Unlock()
	err := n.cfg.Admit(l.node)
	if err == nil && (!found || l.guest && !h.guests) {
		err = fmt.Errorf("%w: %q", errNotServed, name)
	}
	if err != nil {
		s.Close()
		return appendFrame(nil, frameRefused, n.encodeError(err))
	}
	defer func() {
		if p := recover(); p != nil {
			n.cfg.Logger.Error("a call of another node panicked", "call", name, "panic", p, "stack", string(debug.Stack()))
			err = fmt.Errorf("the call %s failed on node %s, which is a fault of Muster: %v", name, n.cfg.Node, p)
		}
		s.Close()
		frames = appendFrame(frames, frameEnd, append(s.codec.position(), n.encodeError(err)...))
	}()
	frames, err = h.run(ctx, s)
	return frames
}

// finish writes the last frames of a call. The link is free before the last byte leaves, since the next call may
// follow at once; up to then, silence ends a write that the caller does not read.
func (l *link) finish(frames []byte) {
	l.writing.Lock()
	defer l.writing.Unlock()
	if last := len(frames) - 1; last > maxKeptMessage {
		if _, err := l.socket.Write(frames[:last]); err != nil {
			l.fail(err)
		}
		frames = frames[last:]
	}
	l.mu.Lock()
	l.stream = nil
	l.timer.Stop()
	if l.codec.large.Load() {
		l.codec = nil
	}
	l.mu.Unlock()
	if _, err := l.socket.Write(frames); err != nil {
		l.fail(err)
	}
}
