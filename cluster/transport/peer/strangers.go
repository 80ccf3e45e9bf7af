package peer

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/netip"
	"sync"

	"github.com/musterdb/muster/cluster/listener"
)

const wrongPort = "This port of Muster speaks the protocol between the nodes of its cluster. Clients use the address of --http."

var (
	errNotANode = errors.New("it speaks another protocol than nodes do")
	errTooMany  = errors.New("too many connections from unknown addresses wait")
)

// acceptTLS returns nil once the caller has shown the certificate of a node. A client is told what the port is for.
func (n *Network) acceptTLS(s *socket) error {
	plain := &listener.Peeked{Conn: s.raw}
	protocol, err := plain.Peek()
	if err != nil {
		return err
	}
	if !n.hosts.awaitTurn(n.ctx, s.RemoteAddr()) {
		return errTooMany
	}
	if protocol != listener.TLS {
		plain.Explain(protocol, wrongPort)
		return errNotANode
	}
	cfg, isClient := n.cfg.ServerTLS.Clone(), false
	cfg.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if n.cfg.DoorTLS == nil || hello.ServerName == n.cfg.ClientTLS.ServerName {
			return nil, nil
		}
		frontend := n.cfg.DoorTLS.Clone()
		frontend.NextProtos, frontend.SessionTicketsDisabled, isClient = []string{"http/1.1", "h2"}, true, true
		return frontend, nil
	}
	secure := tls.Server(plain, cfg)
	if err := secure.Handshake(); err != nil {
		return err
	}
	if isClient { // it was asked for no certificate
		inner := &listener.Peeked{Conn: secure}
		if protocol, err := inner.Peek(); err == nil {
			inner.Explain(protocol, wrongPort)
		}
		return errNotANode
	}
	s.Conn = secure
	n.hosts.add(s.RemoteAddr())
	return nil
}

// hosts paces the connections of addresses from which no node has called yet. A node may open hundreds at once.
type hosts struct {
	strangers listener.Strangers

	mu      sync.Mutex
	known   map[netip.Prefix]bool
	waiting context.Context // ends when an address becomes known; nil if nobody has asked since
	release context.CancelFunc
}

// awaitTurn returns false if too many wait already. The context is the network's.
func (h *hosts) awaitTurn(ctx context.Context, from net.Addr) bool {
	h.mu.Lock()
	if h.waiting == nil {
		h.waiting, h.release = context.WithCancel(ctx)
	}
	known, waiting := h.known[listener.NetworkOf(from)], h.waiting
	h.mu.Unlock()
	return known || h.strangers.HoldBack(waiting, from.String())
}

func (h *hosts) add(from net.Addr) {
	h.mu.Lock()
	defer h.mu.Unlock()
	network := listener.NetworkOf(from)
	if !h.known[network] && h.waiting != nil {
		h.release()
		h.waiting = nil
	}
	h.known[network] = true
}
