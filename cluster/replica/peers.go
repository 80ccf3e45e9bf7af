package replica

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/cluster/transport/peer"
)

// The names of the calls between replicas.
const (
	callAppend     = "replica.append"
	callVote       = "replica.vote"
	callCampaign   = "replica.campaign"
	callImage      = "replica.image"
	callHeartbeats = "replica.heartbeats"
	callHashes     = "replica.hashes"
	callStatus     = "replica.status"
	callReadIndex  = "replica.readindex"
)

// Peers connects the replicas of one node with those of the others. Its goroutines end with the calls of the network, so there is
// nothing to close.
type Peers struct {
	network       *peer.Network
	confirmations atomic.Uint64 // of reads, by other nodes

	mu     sync.RWMutex
	groups map[address]*Group
	links  map[string]*link // by node
}

// address names one replica in a message.
type address struct{ Group, ID string }

// link batches the requests that all groups have for one node.
type link struct {
	lastConfirmation atomic.Uint64 // its number among Peers.confirmations

	heartbeats  batcher[heartbeat, bool]
	status      batcher[address, status]
	hashes      batcher[address, []markedHash]
	readIndexes batcher[readRequest, commitNotice]
}

// NewPeers serves the calls of replicas on a network. A node has one for all its groups.
func NewPeers(network *peer.Network) *Peers {
	p := &Peers{network: network, groups: map[address]*Group{}, links: map[string]*link{}}
	// None of these may wait for a link behind clients. Heartbeats and read indexes are one call at a time, so they always find theirs
	// idle. Votes are rare, and take those that appends have left.
	network.Reserve(callHeartbeats)
	network.Reserve(callReadIndex)
	network.Reserve(callAppend, callVote, callCampaign, callImage, callStatus)
	handleAddressed(p, callAppend, (*transport).receiveAppend)
	handleAddressed(p, callVote, (*transport).receiveVote)
	handleAddressed(p, callCampaign, (*transport).receiveCampaign)
	network.Handle(callImage, p.serveImage)
	handleEach(p, callHeartbeats, p.receiveHeartbeat)
	handleEach(p, callHashes, p.hashesOf)
	handleEach(p, callStatus, p.statusOf)
	peer.HandleCall(network, callReadIndex, p.serveReadIndexes)
	return p
}

// NodeOf returns the node of a replica, whose id is "<node>" or "<node>/<n>".
func NodeOf(id string) string {
	node, _, _ := strings.Cut(id, "/")
	return node
}

func (g *Group) address() address { return address{g.cfg.Name, g.cfg.NodeID} }

func (p *Peers) add(g *Group) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.groups[g.address()] = g
}

func (p *Peers) remove(g *Group) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.groups[g.address()] == g {
		delete(p.groups, g.address())
	}
}

var errNoReplica = errors.New("replica: the node has no such replica")

// find returns a replica that takes part in its group. The id counts: one that was made anew must not answer for its
// predecessor, whose votes and entries it does not have.
func (p *Peers) find(to address) (*Group, error) {
	p.mu.RLock()
	g := p.groups[to]
	p.mu.RUnlock()
	if g == nil {
		return nil, fmt.Errorf("%w: %s of group %s", errNoReplica, to.ID, to.Group)
	}
	return g, g.transport.silenced()
}

// linkTo returns the link to a node.
func (p *Peers) linkTo(node string) *link {
	p.mu.Lock()
	defer p.mu.Unlock()
	l := p.links[node]
	if l == nil {
		l = new(link)
		l.heartbeats.call = caller[heartbeat, bool](p, node, callHeartbeats)
		l.hashes.call = caller[address, []markedHash](p, node, callHashes)
		l.status.call = caller[address, status](p, node, callStatus)
		l.readIndexes.call = func(ctx context.Context, requests []readRequest) ([]commitNotice, error) {
			return p.fetchReadIndexes(ctx, node, requests)
		}
		p.links[node] = l
	}
	return l
}

func caller[Q, A any](p *Peers, node, name string) func(context.Context, []Q) ([]A, error) {
	return func(ctx context.Context, requests []Q) ([]A, error) {
		return peer.Call[[]Q, []A](ctx, p.network, node, name, requests)
	}
}

// handleEach serves the calls of a batcher. respond must not block: the other groups of the message would wait.
func handleEach[Q, A any](p *Peers, name string, respond func(Q) A) {
	peer.HandleCall(p.network, name, func(_ context.Context, requests []Q) ([]A, error) {
		responses := make([]A, len(requests))
		for i, q := range requests {
			responses[i] = respond(q)
		}
		return responses, nil
	})
}

// handleAddressed serves a call of raft, which is for one replica.
func handleAddressed[Q interface{ recipient() address }](p *Peers, name string, receive func(*transport, context.Context, Q) (reply, error)) {
	peer.HandleCall(p.network, name, func(ctx context.Context, q Q) (reply, error) {
		g, err := p.find(q.recipient())
		if err != nil {
			return reply{}, err
		}
		return receive(g.transport, ctx, q)
	})
}

// status is what a replica says about itself. It is zero for one that is missing, has stopped or has withdrawn.
type status struct {
	Running   bool
	Term      uint64
	Applied   uint64
	Cut       uint64 // nothing up to this index is on its disk any more
	CutFailed bool   // its last attempt to cut further
}

func (p *Peers) statusOf(to address) status {
	g, err := p.find(to)
	if err != nil || g.Withdrawn() {
		return status{}
	}
	return status{Running: true, Term: g.Term(), Applied: g.Applied(), Cut: g.purge.done.Load(), CutFailed: g.purge.failed.Load()}
}
