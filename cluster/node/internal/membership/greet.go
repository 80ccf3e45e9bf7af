package membership

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/transport/peer"
)

// A greeting is the one call that needs no membership: it finds out which node, of which cluster, is at an address. Members use it to
// find each other again after their addresses have changed, and new nodes to avoid founding a second cluster.

// greetCall is answered by every node from the moment that its peer port is open.
const greetCall = "greet"

// seekEvery is how often a member looks for those that do not answer.
const seekEvery = time.Second

// greeting is the request and the answer of greetCall.
type greeting struct {
	Node, Cluster string
	Card          nodeCard
	Challenge     bool     // the caller is verifying a run, so verifying the caller in turn would never end
	Stage         stage    // of a node that is in no cluster
	Reaches       []string // the addresses at which members answer it
	Knows         uint64   // the newest version of the cluster; 0 from a program that has no floor
	Format        int      // of its data folder; likewise
}

func (me *identity) greetingFor(node string) greeting {
	n := me.node
	// The stage is read first: a node that founds a cluster leaves its stage after it has written the marker.
	g := greeting{Node: n.id, Stage: stage(n.bootstrap.stage.Load()), Card: me.cardFor(node)}
	if n.marker.Read().Founding > 0 {
		g.Stage = founding
	}
	g.Cluster = n.marker.ClusterID()
	g.Knows = n.cfg.NewestVersion
	g.Format = n.marker.Read().Format
	g.Reaches, _ = me.addressesByAnswer()
	return g
}

// addressesByAnswer returns the addresses of the members that answer, and of those that do not.
func (me *identity) addressesByAnswer() (up, failed []string) {
	n := me.node
	for node := range n.members() {
		if h := n.health.reports.get(node); h.up {
			up = append(up, n.addressOf(node))
		} else if h.failed {
			failed = append(failed, n.addressOf(node))
		}
	}
	return up, failed
}

func (me *identity) isOtherMember(g greeting) bool {
	return g.Cluster != "" && g.Cluster == me.node.marker.ClusterID() && g.Node != me.node.id
}

func (me *identity) answerGreeting(ctx context.Context, from greeting) (greeting, error) {
	n := me.node
	// A challenge under this node's own id comes from a process that is starting on a copy of its folder.
	if from.Node == n.id && from.Card.Run != me.run && from.Challenge {
		me.noteCopy(n.id, from.Card, n.cfg.Cluster.Address)
	} else if me.isOtherMember(from) && !from.Challenge {
		if err := me.verifyPeer(ctx, from.Node, from.Card); errors.Is(err, ErrCopy) { // of a rollback it learns by the answer
			return greeting{}, err
		}
	}
	return me.greetingFor(from.Node), nil
}

// greetResult is what came back from an address.
type greetResult struct {
	greeting
	address string
	err     error
}

// greetAll greets some addresses at once.
func (me *identity) greetAll(ctx context.Context, addresses []string) []greetResult {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	answers := make([]greetResult, len(addresses))
	var calls sync.WaitGroup
	for i, address := range addresses {
		calls.Go(func() {
			g, err := peer.CallAddress[greeting, greeting](ctx, me.node.network, address, greetCall, me.greetingFor(""))
			answers[i] = greetResult{g, address, err}
		})
	}
	calls.Wait()
	return answers
}

// seekMembers looks for members that do not answer: at the addresses of Join, at each other's, and at those that other members
// reach. So a cluster forms again after all its nodes have moved.
func (me *identity) seekMembers() {
	n := me.node
	up, failed := me.addressesByAnswer()
	if len(failed) == 0 || me.isCopy.Load() || n.removed.Load() {
		return
	}
	tried := append(slices.Clone(up), n.cfg.Cluster.Address, "")
	untried := func(addresses []string) (left []string) {
		for _, address := range addresses {
			if !slices.Contains(tried, address) {
				tried = append(tried, address)
				left = append(left, address)
			}
		}
		return left
	}
	next := untried(slices.Concat(n.cfg.Cluster.Join, failed))
	if len(up) > 0 {
		next = append(next, up[rand.IntN(len(up))])
	}
	// A breadth-first search: each member that answers names the addresses at which it reaches others.
	for len(next) > 0 {
		var more []string
		for _, answer := range me.greetAll(n.running, next) {
			me.leaveIfCopy(answer.err)
			if answer.err == nil && me.isOtherMember(answer.greeting) {
				_ = me.verifyPeer(n.running, answer.Node, answer.Card) // it has noted the address, or raised the alarm
				more = append(more, answer.Reaches...)
			}
		}
		next = untried(more)
	}
}
