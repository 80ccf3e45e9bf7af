// Package peer connects the nodes of a cluster: one port with mutual TLS, which carries calls and streams.
//
// A connection starts with a preface that names the cluster, both nodes and a service. It then
// carries one call at a time and waits in a pool between calls, so a large message delays no other call (pool.go).
//
// The package does not know who the members are, and it never repeats a call: its errors say whether that is safe.
package peer

import (
	"container/list"
	"context"
	"crypto/tls"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// Config says who this node is and how it finds the others. Its functions are called concurrently.
type Config struct {
	Node    string                   // this node's UUID
	Cluster func() string            // the cluster's id; "" while the node is in none
	Address func(node string) string // "" if unknown
	Admit   func(node string) error  // asked for every incoming connection and call; nil admits all

	// Card returns what this node says of itself when it connects to another, at most 3 KiB. Vet gets the card of a caller that
	// has one, once for each connection, and may refuse it. Misdialled hears of a member of a cluster that has looked for another
	// node at this address. Each may be nil.
	Card       func(to string) string
	Vet        func(ctx context.Context, from, card string) error
	Misdialled func(cluster, card string)

	ServerTLS, ClientTLS *tls.Config                                                 // mutual; nil only with a Dial of tests
	Dial                 func(ctx context.Context, address string) (net.Conn, error) // default TCP

	// DoorTLS, if not nil, has the certificate of the frontends. A client that comes to this port by mistake is told under it where to go.
	DoorTLS *tls.Config

	// Silence is how long a connection may be silent, or take to open, before the other end counts as gone; default DefaultSilence.
	Silence time.Duration

	Errors []error // sentinels that keep their identity across a call, matched by text
	Logger *slog.Logger
}

// Network is one node's end of the connections between nodes.
type Network struct {
	cfg     Config
	ctx     context.Context // ends with Close
	cancel  context.CancelFunc
	running sync.WaitGroup
	hosts   hosts

	mu          sync.Mutex
	closed      bool
	handlers    map[string]handler
	sockets     map[*socket]struct{}
	reserved    map[string]string // the pools of calls, by their names; see Reserve
	pools       map[poolKey]*pool
	relays      map[string]string  // see SetRelays; replaced, never changed
	dials       map[*dial]struct{} // that are under way
	handshakes  list.List          // of *socket, the oldest first
	lastRefusal time.Time          // when a refusal was last logged
}

// New returns a network that can call at once, and can be called after Serve.
func New(cfg Config) *Network {
	if cfg.Cluster == nil {
		cfg.Cluster = func() string { return "" }
	}
	if cfg.Address == nil {
		cfg.Address = func(string) string { return "" }
	}
	if cfg.Admit == nil {
		cfg.Admit = func(string) error { return nil }
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.Silence <= 0 {
		cfg.Silence = DefaultSilence
	}
	// ErrUnreachable is not among them: a handler that could not reach a third node has run all the same.
	cfg.Errors = append(slices.Clone(cfg.Errors), context.Canceled, context.DeadlineExceeded, ErrBroken, ErrTooLarge)
	n := &Network{
		cfg:      cfg,
		hosts:    hosts{known: map[netip.Prefix]bool{}},
		handlers: map[string]handler{},
		sockets:  map[*socket]struct{}{},
		dials:    map[*dial]struct{}{},
		reserved: map[string]string{},
		pools:    map[poolKey]*pool{},
	}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	n.Handle(relayCall, n.serveRelay)
	n.Reserve(relayCall) // it carries the links of reserved calls too, and each is the dial of another pool
	return n
}

// Close ends all listeners and connections, and waits for the handlers.
func (n *Network) Close() error {
	n.mu.Lock()
	n.closed = true
	sockets := slices.Collect(maps.Keys(n.sockets))
	n.mu.Unlock()
	for _, s := range sockets {
		_ = s.Close()
	}
	n.cancel()
	n.running.Wait()
	return nil
}

// Disconnect closes all connections from and to a node. Its next ones are vetted anew, and this node's go to its present address.
func (n *Network) Disconnect(node string) {
	n.closeIdle(node)
	n.mu.Lock()
	defer n.mu.Unlock()
	for s := range n.sockets {
		if s.node == node {
			_ = s.raw.Close() // its link notices, and closes the socket
		}
	}
}

// spawn runs f in a goroutine that Close waits for, unless the network is closed.
func (n *Network) spawn(f func()) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.closed {
		n.running.Go(f)
	}
	return !n.closed
}

// socket is a connection that ends with its network.
type socket struct {
	net.Conn // TLS over raw
	raw      net.Conn
	network  *Network
	node     string // the other end, once the preface is accepted; under Network.mu
}

// track makes a socket of a connection. After Close the socket is closed already.
func (n *Network) track(raw net.Conn) *socket {
	s := &socket{Conn: raw, raw: raw, network: n}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed {
		_ = raw.Close()
	} else {
		n.sockets[s] = struct{}{}
	}
	return s
}

// leadsTo notes the node at the other end.
func (s *socket) leadsTo(node string) {
	s.network.mu.Lock()
	defer s.network.mu.Unlock()
	s.node = node
}

// Close leaves out the closing alert of TLS, which would wait seconds for a peer that does not read.
func (s *socket) Close() error {
	s.network.mu.Lock()
	delete(s.network.sockets, s)
	s.network.mu.Unlock()
	return s.raw.Close()
}
