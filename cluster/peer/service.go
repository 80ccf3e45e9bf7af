package peer

import (
	"context"
	"net"
)

// Listen returns the raw connections that other nodes Dial for a service. It closes an earlier listener of that service.
func (n *Network) Listen(service string) net.Listener {
	l := &serviceListener{network: n, name: service, sockets: make(chan *socket)}
	l.ctx, l.cancel = context.WithCancel(n.ctx)
	n.mu.Lock()
	defer n.mu.Unlock()
	if earlier := n.services[service]; earlier != nil {
		earlier.cancel()
	}
	n.services[service] = l
	return l
}

// Dial returns a raw connection to a service of a node. The context bounds the dialling alone, and there are no
// heartbeats: the caller sets deadlines.
func (n *Network) Dial(ctx context.Context, node, service string) (net.Conn, error) {
	s, err := n.connect(ctx, n.cfg.Address(node), node, service)
	if err != nil {
		return nil, err
	}
	return s, nil
}

type serviceListener struct {
	network *Network
	name    string
	sockets chan *socket
	ctx     context.Context
	cancel  context.CancelFunc
}

func (l *serviceListener) deliver(s *socket) {
	select {
	case l.sockets <- s:
	case <-l.ctx.Done():
		_ = s.Close()
	}
}

func (l *serviceListener) Accept() (net.Conn, error) {
	select {
	case s := <-l.sockets:
		return s, nil
	case <-l.ctx.Done():
		return nil, net.ErrClosed
	}
}

func (l *serviceListener) Close() error {
	l.cancel()
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	if l.network.services[l.name] == l {
		delete(l.network.services, l.name)
	}
	return nil
}

func (l *serviceListener) Addr() net.Addr { return nodeAddr(l.network.cfg.Node) }

type nodeAddr string

func (nodeAddr) Network() string  { return "peer" }
func (a nodeAddr) String() string { return string(a) }
