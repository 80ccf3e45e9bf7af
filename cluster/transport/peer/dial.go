package peer

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"syscall"
)

// connect returns a connection whose preface was accepted, through a relay if one is named. Every error is an ErrUnreachable.
func (n *Network) connect(ctx context.Context, address, relay string, p preface) (*socket, error) {
	if address == "" {
		return nil, unreachable(p.to, errors.New("its address is not known"))
	}
	limit := n.cfg.Silence
	if relay != "" { // two connections are opened, one after the other
		limit *= 2
	}
	bounded, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	var raw net.Conn
	var err error
	if relay == "" {
		raw, err = n.dialRaw(bounded, address)
	} else {
		raw, err = n.dialThrough(bounded, relay, p.to)
	}
	if relay == "" && errors.Is(err, syscall.ECONNREFUSED) {
		return nil, unreachable(address, errRefused)
	}
	if err != nil {
		return nil, unreachable(address, cmp.Or(ctx.Err(), opaque(err)))
	}
	s := n.track(raw)
	stop := context.AfterFunc(bounded, func() { _ = s.Close() })
	err = n.introduce(s, p)
	if !stop() {
		err = cmp.Or(ctx.Err(), n.silenceError())
	}
	if err != nil {
		_ = s.Close()
		return nil, unreachable(address, err)
	}
	return s, nil
}

func (n *Network) dialRaw(ctx context.Context, address string) (net.Conn, error) {
	switch {
	case n.ctx.Err() != nil:
		return nil, net.ErrClosed
	case n.cfg.Dial != nil:
		return n.cfg.Dial(ctx, address)
	case n.cfg.ClientTLS == nil:
		return nil, errNoTLS
	}
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

// introduce sends the preface and returns the other side's verdict.
func (n *Network) introduce(s *socket, p preface) error {
	if n.cfg.ClientTLS != nil {
		s.Conn = tls.Client(s.raw, n.cfg.ClientTLS)
	}
	if _, err := s.Write(p.encode()); err != nil {
		return opaque(err)
	}
	kind, verdict, err := readFrame(s, maxPreface)
	if err != nil {
		return opaque(err)
	}
	if kind != frameVerdict {
		return errProtocol
	}
	return n.decodeError(verdict)
}

func (n *Network) preface(to, service string) preface {
	return preface{version: protocolVersion, cluster: n.cfg.Cluster(), from: n.cfg.Node, to: to, service: service}
}

// dialNode returns a link to a node at its present address, which may serve many calls of a pool.
func (n *Network) dialNode(ctx context.Context, node string, pool *pool) (*link, error) {
	p := n.preface(node, callService)
	if n.cfg.Card != nil {
		p.card = n.cfg.Card(node)
	}
	l, err := n.dialRouted(ctx, p)
	if err == nil {
		l.mu.Lock()
		l.pool = pool
		l.mu.Unlock()
		l.socket.leadsTo(node)
	}
	return l, err
}

func (n *Network) dialLink(ctx context.Context, address, relay string, p preface) (*link, error) {
	s, err := n.connect(ctx, address, relay, p)
	if err != nil {
		return nil, err
	}
	l := newLink(s, cmp.Or(p.to, address), p.service)
	l.relay = relay
	if !n.spawn(l.readFrames) {
		return nil, unreachable(address, net.ErrClosed)
	}
	return l, nil
}
