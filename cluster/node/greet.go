package node

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/transport/peer"
)

// greetCall asks who is at an address. Every node answers it from the moment that its peer port is open.
const greetCall = "greet"

// seekEvery is how often a member looks for those that do not answer.
const seekEvery = time.Second

// greeting is the request and the answer of greetCall.
type greeting struct {
	Node, Cluster string
	Card          card
	Challenge     bool     // the caller is vetting a run, and must not be vetted in turn
	Stage         stage    // of a node that is in no cluster
	Reaches       []string // the addresses at which members answer it
}

func (n *Node) greetingFor(node string) greeting {
	// The stage is read first: a node that founds a cluster leaves its stage after it has written the marker.
	g := greeting{Node: n.id, Stage: stage(n.stage.Load()), Card: n.cardFor(node)}
	if n.marker.read().Founding > 0 {
		g.Stage = founding
	}
	g.Cluster = n.clusterID()
	g.Reaches, _ = n.addressesByAnswer()
	return g
}

// addressesByAnswer returns the addresses of the members that answer, and of those that do not.
func (n *Node) addressesByAnswer() (up, failed []string) {
	for node := range n.members() {
		if h := n.reports.get(node); h.up {
			up = append(up, n.addressOf(node))
		} else if h.failed {
			failed = append(failed, n.addressOf(node))
		}
	}
	return up, failed
}

func (n *Node) isFellow(g greeting) bool {
	return g.Cluster != "" && g.Cluster == n.clusterID() && g.Node != n.id
}

func (n *Node) answerGreeting(ctx context.Context, from greeting) (greeting, error) {
	if from.Node == n.id && from.Card.Run != n.run && from.Challenge {
		n.noteCopy(n.id, from.Card, n.cfg.Cluster.Address)
	} else if n.isFellow(from) && !from.Challenge {
		if err := n.vet(ctx, from.Node, from.Card); errors.Is(err, errCopy) { // of a rollback it learns by the answer
			return greeting{}, err
		}
	}
	return n.greetingFor(from.Node), nil
}

// greeted is what came back from an address.
type greeted struct {
	greeting
	address string
	err     error
}

// greetAll greets some addresses at once.
func (n *Node) greetAll(ctx context.Context, addresses []string) []greeted {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	answers := make([]greeted, len(addresses))
	var calls sync.WaitGroup
	for i, address := range addresses {
		calls.Go(func() {
			g, err := peer.CallAddress[greeting, greeting](ctx, n.network, address, greetCall, n.greetingFor(""))
			answers[i] = greeted{g, address, err}
		})
	}
	calls.Wait()
	return answers
}

// seekMembers looks for members that do not answer: at the addresses of Join, at each other's, and at those that other members
// reach. So a cluster forms again after all its nodes have moved.
func (n *Node) seekMembers() {
	up, failed := n.addressesByAnswer()
	if len(failed) == 0 || n.isCopy.Load() || n.removed.Load() {
		return
	}
	tried := append(slices.Clone(up), n.cfg.Cluster.Address, "")
	untried := func(addresses []string) (left []string) {
		for _, address := range addresses {
			if !slices.Contains(tried, address) {
				tried, left = append(tried, address), append(left, address)
			}
		}
		return left
	}
	next := untried(slices.Concat(n.cfg.Cluster.Join, failed))
	if len(up) > 0 {
		next = append(next, up[rand.IntN(len(up))])
	}
	for len(next) > 0 {
		var more []string
		for _, answer := range n.greetAll(n.running, next) {
			if n.leaveIfCopy(answer.err); answer.err == nil && n.isFellow(answer.greeting) {
				_ = n.vet(n.running, answer.Node, answer.Card) // it has noted the address, or raised the alarm
				more = append(more, answer.Reaches...)
			}
		}
		next = untried(more)
	}
}
