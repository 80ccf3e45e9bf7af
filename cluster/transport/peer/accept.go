package peer

import (
	"container/list"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"time"
)

const (
	handshakeTimeout = 5 * time.Second
	maxHandshakes    = 1024
	acceptPause      = 50 * time.Millisecond // after an error, such as too many open files
)

// Serve accepts other nodes until the listener or the network is closed. It returns nil after Close.
func (n *Network) Serve(l net.Listener) error {
	defer l.Close()
	if n.cfg.ServerTLS == nil && n.cfg.Dial == nil {
		return errNoTLS
	}
	ctx, stop := context.WithCancel(n.ctx)
	defer stop()
	if !n.spawn(func() { <-ctx.Done(); l.Close() }) {
		return nil
	}
	for {
		raw, err := l.Accept()
		var passing interface{ Temporary() bool }
		switch {
		case err == nil:
			s := n.track(raw)
			place := n.beginHandshake(s)
			n.spawn(func() { n.serveSocket(s, place) })
		case ctx.Err() != nil:
			return nil
		case errors.As(err, &passing) && passing.Temporary():
			n.logRefusal(l.Addr(), err)
			time.Sleep(acceptPause)
		default:
			return err
		}
	}
}

// beginHandshake makes room by closing the oldest handshake. Refusing the newest would let stalled
// connections lock the nodes out.
func (n *Network) beginHandshake(s *socket) *list.Element {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.handshakes.Len() >= maxHandshakes {
		_ = n.handshakes.Remove(n.handshakes.Front()).(*socket).raw.Close()
	}
	return n.handshakes.PushBack(s)
}

func (n *Network) serveSocket(s *socket, place *list.Element) {
	p, err := n.handshake(s)
	n.mu.Lock()
	n.handshakes.Remove(place)
	n.mu.Unlock()
	if err != nil {
		_ = s.Close()
		return
	}
	newLink(s, p.from, p.service).serve()
}

// handshake reads the preface and answers it.
func (n *Network) handshake(s *socket) (preface, error) {
	_ = s.SetDeadline(time.Now().Add(max(handshakeTimeout, 2*n.cfg.Silence)))
	if n.cfg.ServerTLS != nil {
		if err := n.acceptTLS(s); err != nil {
			n.logRefusal(s.RemoteAddr(), err)
			return preface{}, err
		}
	}
	p, err := readPreface(s)
	if err != nil {
		n.logRefusal(s.RemoteAddr(), err)
		return p, err
	}
	refusal := n.judge(p)
	if refusal != nil {
		n.logRefusal(s.RemoteAddr(), refusal)
	} else if p.card != "" {
		s.leadsTo(p.from)
	}
	_, err = s.Write(appendFrame(nil, frameVerdict, n.encodeError(refusal)))
	return p, errors.Join(refusal, err, s.SetDeadline(time.Time{}))
}

// errNotServed is normal while a node starts or stops.
var errNotServed = errors.New("it does not serve this now")

func (n *Network) judge(p preface) error {
	cluster, guest := n.cfg.Cluster(), p.service == guestService
	joining := guest && (cluster == "" || p.cluster == "")
	if !guest && p.cluster != "" && p.to != n.cfg.Node && n.cfg.Misdialled != nil {
		n.cfg.Misdialled(p.cluster, p.card)
	}
	switch {
	case p.version != protocolVersion:
		return fmt.Errorf("it speaks version %d of the nodes' protocol and the caller version %d; upgrade one release at a time", protocolVersion, p.version)
	case cluster == "" && p.cluster != "" && !joining:
		return fmt.Errorf("the node at this address is in no cluster, and the caller belongs to %q; it has an empty or another data folder, or has not joined yet", p.cluster)
	case p.cluster != cluster && !joining:
		return fmt.Errorf("it belongs to the cluster %q and the caller to %q; check the address", cluster, p.cluster)
	case p.to != n.cfg.Node && !guest:
		return fmt.Errorf("the node at this address is %q, not %q", n.cfg.Node, p.to)
	case p.service != callService && !guest:
		return fmt.Errorf("%w: %q", errNotServed, p.service)
	}
	if err := n.cfg.Admit(p.from); err != nil || p.card == "" || n.cfg.Vet == nil {
		return err
	}
	return n.cfg.Vet(n.ctx, p.from, p.card)
}

// logRefusal writes at most a line a second, and none for those who only look whether the port is open.
func (n *Network) logRefusal(from net.Addr, err error) {
	if errors.Is(err, io.EOF) || errors.Is(err, net.ErrClosed) {
		return
	}
	n.mu.Lock()
	due := time.Since(n.lastRefusal) >= time.Second
	if due {
		n.lastRefusal = time.Now()
	}
	n.mu.Unlock()
	if !due {
		return
	}
	msg := "the peer port refused a connection"
	if unfinished(err) {
		msg = "a handshake on the peer port did not finish: the caller gave up, or one side is too slow"
	}
	n.cfg.Logger.Warn(msg, "from", fmt.Sprint(from), "err", err)
}

// unfinished says whether a handshake ended before anything of the caller was judged.
func unfinished(err error) bool {
	return errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}
