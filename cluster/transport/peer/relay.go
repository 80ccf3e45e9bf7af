package peer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
)

// Two nodes that have lost only the link between them talk through a third. It passes the bytes of each connection on, so TLS and
// the preface are still between the two ends, and the far end needs to know nothing of it.

const (
	relayCall  = "peer.relay"
	relayChunk = 32 << 10 // bytes of one message
)

// SetRelays says through which node each of some nodes is called from now on. All others are called directly, as is a node whose
// relay has a relay itself. Calls under way keep their connections, and those that wait for one dial again.
func (n *Network) SetRelays(via map[string]string) {
	relays := maps.Clone(via)
	maps.DeleteFunc(relays, func(_, relay string) bool { return via[relay] != "" })
	n.mu.Lock()
	before := n.relays
	n.relays = relays
	for d := range n.dials {
		if d.relay != relays[d.node] {
			d.cancel(errRerouted)
		}
	}
	n.mu.Unlock()
	for _, these := range []map[string]string{before, relays} {
		for node := range these {
			if before[node] != relays[node] {
				n.closeIdle(node)
			}
		}
	}
}

// Relays returns the nodes that are not called directly, each with its relay. The map must not be changed.
func (n *Network) Relays() map[string]string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.relays
}

// ReachesDirectly says whether a node accepts a connection that goes through no relay.
func (n *Network) ReachesDirectly(ctx context.Context, node string) bool {
	s, err := n.connect(ctx, n.cfg.Address(node), "", n.preface(node, callService))
	if err == nil {
		_ = s.Close()
	}
	return err == nil
}

// dial is an attempt to connect to a node.
type dial struct {
	node, relay string
	cancel      context.CancelCauseFunc
}

var errRerouted = errors.New("the way to the node has changed")

// dialRouted returns a link by the present way to a node. It does not wait out an attempt by a way that has been given up.
func (n *Network) dialRouted(ctx context.Context, p preface) (*link, error) {
	for {
		attempt, cancel := context.WithCancelCause(ctx)
		n.mu.Lock()
		d := &dial{p.to, n.relays[p.to], cancel}
		n.dials[d] = struct{}{}
		n.mu.Unlock()
		l, err := n.dialLink(attempt, n.cfg.Address(p.to), d.relay, p)
		n.mu.Lock()
		delete(n.dials, d)
		n.mu.Unlock()
		if cancel(nil); err == nil || !errors.Is(context.Cause(attempt), errRerouted) {
			return l, err
		}
	}
}

// dialThrough returns a connection that a relay has opened to a node. The context bounds only the opening.
func (n *Network) dialThrough(ctx context.Context, relay, node string) (net.Conn, error) {
	life, end := context.WithCancel(n.ctx)
	defer context.AfterFunc(ctx, end)()
	s, err := n.Open(life, relay, relayCall)
	if err == nil {
		_ = s.Send(node) // Recv meets the error too
		err = s.Recv(new(bool))
	}
	if NotServed(err) { // the text would say that of the far end
		err = errors.New("it relays nothing")
	}
	if err != nil {
		end()
		return nil, fmt.Errorf("through another node: %w", err)
	}
	near, far := net.Pipe()
	if !n.spawn(func() { defer end(); splice(s, far) }) {
		end()
		return nil, net.ErrClosed
	}
	return near, nil
}

// serveRelay connects the caller with a node. It takes no address from the caller, and dials only nodes that may call this one.
func (n *Network) serveRelay(ctx context.Context, s *Stream) error {
	var node string
	if err := s.Recv(&node); err != nil {
		return err
	}
	address := n.cfg.Address(node)
	if address == "" || n.cfg.Admit(node) != nil {
		return errors.New("the relay knows no such node")
	}
	ctx, cancel := context.WithTimeout(ctx, n.cfg.Silence)
	defer cancel()
	raw, err := n.dialRaw(ctx, address)
	if err != nil {
		return opaque(err)
	}
	far := n.track(raw)
	if err := s.Send(true); err != nil {
		return errors.Join(err, far.Close())
	}
	splice(s, far)
	return nil
}

// splice copies between a stream and a connection until either ends, and closes both.
func splice(s *Stream, conn net.Conn) {
	sent := make(chan struct{})
	go func() {
		defer close(sent)
		defer s.Close()
		for buffer := make([]byte, relayChunk); ; {
			size, err := conn.Read(buffer)
			if size > 0 && s.Send(buffer[:size]) != nil || err != nil {
				return
			}
		}
	}()
	for chunk := []byte(nil); s.Recv(&chunk) == nil; {
		if _, err := conn.Write(chunk); err != nil {
			break
		}
	}
	s.Close()
	_ = conn.Close()
	<-sent
}
