package node

import (
	"context"
	"slices"
	"sync"

	"github.com/musterdb/muster/cluster/transport/peer"
)

// Broadcast names a call to all other nodes, by which higher layers collect what each node keeps, such as its running statements.
type Broadcast[Q, A any] string

// Reply is what one node answers to a Broadcast.
type Reply[A any] struct {
	Node   string // its name
	Answer A
	Err    error
}

// Serve has f answer the other nodes.
func (b Broadcast[Q, A]) Serve(n *Node, f func(context.Context, Q) (A, error)) {
	if n.network != nil {
		peer.HandleCall(n.network, string(b), f)
	}
}

// AskOthers calls all other nodes of the cluster at once.
func (b Broadcast[Q, A]) AskOthers(ctx context.Context, n *Node, q Q) []Reply[A] {
	if n.Name() == "" {
		return nil
	}
	return b.ask(ctx, n, n.member.Others(), q)
}

// AskThoseUp is AskOthers without the nodes that are known to be down, so that it does not wait for them.
func (b Broadcast[Q, A]) AskThoseUp(ctx context.Context, n *Node, q Q) []Reply[A] {
	if n.Name() == "" {
		return nil
	}
	isDown := func(node string) bool { return !n.member.IsUp(node) }
	return b.ask(ctx, n, slices.DeleteFunc(n.member.Others(), isDown), q)
}

func (b Broadcast[Q, A]) ask(ctx context.Context, n *Node, others []string, q Q) []Reply[A] {
	replies := make([]Reply[A], len(others))
	var wg sync.WaitGroup
	for i, node := range others {
		wg.Go(func() {
			a, err := peer.Call[Q, A](ctx, n.network, node, string(b), q)
			replies[i] = Reply[A]{n.member.NameOf(node), a, err}
		})
	}
	wg.Wait()
	return replies
}

// Name returns what people call this node, empty if it is in no cluster.
func (n *Node) Name() string {
	if n.network == nil || n.cat.Placement() == nil {
		return ""
	}
	return n.member.NameOf(n.id)
}
