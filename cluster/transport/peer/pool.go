package peer

import (
	"container/list"
	"context"
	"slices"
	"time"
)

// A link carries one call at a time, and a new link costs both nodes a TLS handshake. If hundreds of calls dialled at once, all their
// handshakes would time out and be begun again, and the cluster would do nothing else. So:
//
//   - A call takes an idle link of its pool. If there is none it dials, unless maxDials of the pool are under way.
//   - Otherwise it waits, and takes the first link that a call gives back, or the turn of a dial that has ended.
//   - A dial that fails also fails those who wait. They would learn the same, one time-out after another.
//
// All calls to a node share one pool, except the reserved ones. Their pools have no bound on dials.

const (
	maxDials     = 4   // of a shared pool at once
	maxIdleLinks = 512 // in one pool
	idleTimeout  = time.Minute
)

type poolKey struct {
	node        string
	reservedFor string // the first of its calls; empty for the shared pool
}

// pool is guarded by Network.mu. Calls wait only while it has no idle link, and maxDials are under way.
type pool struct {
	poolKey
	idle    []*link // the last used at the end
	dials   int
	waiting list.List // of chan handover, each with room for one
}

// handover ends the wait of a call. Its zero value is a turn to dial.
type handover struct {
	link *link
	err  error
}

// Reserve gives some calls a pool of their own, so that no crowd of other calls can make them wait for a handshake. Their number at
// once must be bounded by something other than the clients.
func (n *Network) Reserve(names ...string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, name := range names {
		n.reserved[name] = names[0]
	}
}

func (n *Network) poolOf(node, call string) *pool {
	n.mu.Lock()
	defer n.mu.Unlock()
	key := poolKey{node, n.reserved[call]}
	p := n.pools[key]
	if p == nil {
		p = &pool{poolKey: key}
		n.pools[key] = p
	}
	return p
}

// awaitLink returns the link that was used last, so that the others can expire. If it returns neither a link nor an error, the caller
// dials, and then calls endDial.
func (n *Network) awaitLink(ctx context.Context, p *pool) (*link, error) {
	n.mu.Lock()
	if last := len(p.idle) - 1; last >= 0 {
		defer n.mu.Unlock()
		l := p.idle[last]
		p.idle = slices.Delete(p.idle, last, last+1)
		return l, nil
	}
	if p.reservedFor != "" || p.dials < maxDials {
		defer n.mu.Unlock()
		p.dials++
		return nil, nil
	}
	handed := make(chan handover, 1)
	waiter := p.waiting.PushBack(handed)
	n.mu.Unlock()
	select {
	case h := <-handed:
		return h.link, h.err
	case <-ctx.Done():
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	select {
	case h := <-handed: // in the same moment; the next call gets it
		if h.link != nil && !n.offer(p, h.link) {
			_ = h.link.socket.raw.Close() // its reader notices, and closes the socket
		} else if h == (handover{}) {
			p.passDial()
		}
	default:
		p.waiting.Remove(waiter)
	}
	return nil, unreachable(p.node, ctx.Err())
}

// endDial ends a turn that awaitLink has given. failure is nil unless the dial has shown that the node cannot be reached.
func (n *Network) endDial(p *pool, failure error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for failure != nil && p.waiting.Len() > 0 {
		p.hand(handover{err: failure})
	}
	p.passDial()
}

func (p *pool) passDial() {
	if p.waiting.Len() > 0 {
		p.hand(handover{})
	} else {
		p.dials--
	}
}

// hand ends the wait of the first call.
func (p *pool) hand(h handover) { p.waiting.Remove(p.waiting.Front()).(chan handover) <- h }

// putIdle takes a link back after a call, under its mu. It returns false if the link is to be closed.
func (n *Network) putIdle(l *link) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return l.pool != nil && n.offer(l.pool, l)
}

// offer is putIdle under Network.mu.
func (n *Network) offer(p *pool, l *link) bool {
	switch {
	case l.relay != n.relays[l.node], len(p.idle) >= maxIdleLinks:
		return false
	case p.waiting.Len() > 0:
		p.hand(handover{link: l})
	default:
		p.idle = append(p.idle, l)
	}
	return true
}

// removeIdle is called under the link's mu.
func (n *Network) removeIdle(l *link) {
	if l.pool == nil {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if i := slices.Index(l.pool.idle, l); i >= 0 {
		l.pool.idle = slices.Delete(l.pool.idle, i, i+1)
	}
}

// closeIdleBeside follows a broken call, under the mu of its link: the other links to that node are likely dead too, and each would break
// a call. But a client's call may have broken because the node is overloaded, so it leaves the reserved links alone.
func (n *Network) closeIdleBeside(broken *link) {
	isReserved := broken.pool != nil && broken.pool.reservedFor != ""
	n.closeIdleOf(func(key poolKey) bool { return key.node == broken.node && (isReserved || key.reservedFor == "") })
}

func (n *Network) closeIdle(node string) {
	n.closeIdleOf(func(key poolKey) bool { return key.node == node })
}

func (n *Network) closeIdleOf(matches func(poolKey) bool) {
	var idle []*link
	n.mu.Lock()
	for key, p := range n.pools {
		if matches(key) {
			idle = append(idle, p.idle...)
			p.idle = nil
		}
	}
	n.mu.Unlock()
	for _, l := range idle {
		_ = l.socket.Close()
	}
}
