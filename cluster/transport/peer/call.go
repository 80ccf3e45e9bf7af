package peer

import (
	"context"
	"errors"
	"io"
	"net"
)

// envelope lets gob carry nil pointers and interfaces, which it refuses at the top of a message.
type envelope[T any] struct{ Value T }

// Open starts a stream to a handler of a node. It ends with the context, with Close, or when Recv has given its end.
// Open does not wait for the node's answer, so ErrUnreachable may also come from Send or Recv.
func (n *Network) Open(ctx context.Context, node, name string) (*Stream, error) {
	s, err := n.prepare(ctx, node, name)
	if err != nil {
		return nil, err
	}
	frames := s.codec.out.Bytes()
	s.codec.out.Reset()
	s.link.write(s, frames)
	s.watch(ctx)
	return s, nil
}

// Call sends one value to a node and returns its answer. If the context ends, the handler may or may not have run.
func Call[Q, A any](ctx context.Context, n *Network, node, name string, q Q) (a A, err error) {
	s, err := n.prepare(ctx, node, name)
	if err != nil {
		return a, err
	}
	return exchange[Q, A](ctx, s, q)
}

// CallAddress calls a handler of HandleGuest at whichever node has an address. Either node may be in no cluster yet.
func CallAddress[Q, A any](ctx context.Context, n *Network, address, name string, q Q) (a A, err error) {
	return callOnce[Q, A](ctx, n, address, n.preface("", guestService), name, q)
}

// CallAt calls a node at an address that need not be its present one. It shows no card, so a Config.Vet may use it.
func CallAt[Q, A any](ctx context.Context, n *Network, address, node, name string, q Q) (A, error) {
	return callOnce[Q, A](ctx, n, address, n.preface(node, callService), name, q)
}

// callOnce makes a call on a connection of its own.
func callOnce[Q, A any](ctx context.Context, n *Network, address string, p preface, name string, q Q) (a A, err error) {
	l, err := n.dialLink(ctx, address, "", p)
	if err != nil {
		return a, err
	}
	s, err := l.prepare(name)
	if err != nil {
		return a, err
	}
	return exchange[Q, A](ctx, s, q)
}

func exchange[Q, A any](ctx context.Context, s *Stream, q Q) (none A, err error) {
	defer s.Close()
	frames, err := s.encode(&envelope[Q]{q})
	if err != nil {
		s.Close()
		s.link.fail(err) // the other end knows nothing of the call, and would never end it
		return none, err
	}
	// A cancellation must not overtake the start of the call. That of a large one closes the link instead.
	if s.writingLarge {
		s.watch(ctx)
		s.link.write(s, frames)
	} else {
		s.link.write(s, frames)
		s.watch(ctx)
	}
	var a envelope[A]
	if err := s.Recv(&a); errors.Is(err, io.EOF) {
		return none, errProtocol
	} else if err != nil {
		return none, err
	}
	_, _, _ = s.take() // the end came in the same write, and frees the link for the caller's next call
	return a.Value, nil
}

// prepare starts a call on an idle or a new link. Its first frame waits in the codec.
func (n *Network) prepare(ctx context.Context, node, name string) (*Stream, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	pool := n.poolOf(node, name)
	for {
		l, err := n.awaitLink(ctx, pool)
		if err != nil {
			return nil, err
		}
		if l == nil {
			break
		}
		if s, err := l.prepare(name); err == nil {
			return s, nil
		}
	}
	l, err := n.dialNode(ctx, node, pool)
	failure := err
	if ctx.Err() != nil { // the caller has left, which says nothing of the node
		failure = nil
	}
	n.endDial(pool, failure)
	if err != nil {
		return nil, err
	}
	return l.prepare(name)
}

func (l *link) prepare(name string) (*Stream, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.failed {
		return nil, unreachable(l.node, net.ErrClosed)
	}
	kind := frameReopen
	if l.codec == nil {
		kind = frameOpen
	}
	s := l.begin()
	s.codec.out.Write(appendFrame(s.codec.out.AvailableBuffer(), kind, []byte(name)))
	return s, nil
}

// watch closes the stream when the context ends.
func (s *Stream) watch(ctx context.Context) {
	s.link.mu.Lock()
	defer s.link.mu.Unlock()
	s.unwatch = context.AfterFunc(ctx, func() { s.close(ctx.Err()) })
}
