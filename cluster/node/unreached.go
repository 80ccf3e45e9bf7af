package node

import (
	"context"
	"slices"
	"time"
)

// A node whose peer port is blocked can still dial. Raft then keeps it as a leader, though nobody can bring it a write or a read.
// It learns that from the reports of the others, and gives its groups away. They hand nothing back, since for them it is down.

// unreachedFor is how long that must last. After a start or a cut the others reach a node a little later than it reaches them.
const unreachedFor = time.Second

// unreached returns the nodes that do not answer this one's probes.
func (n *Node) unreached() (nodes []string) {
	for node := range n.members() {
		if node != n.id && !n.reports.get(node).up {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// isUnreached says whether most of the nodes that this one reaches cannot reach it.
func (n *Node) isUnreached() bool {
	up, blocked := 0, 0
	for node := range n.members() {
		if h := n.reports.get(node); h.up {
			if up++; slices.Contains(h.Unreached, n.id) {
				blocked++
			}
		}
	}
	return 2*blocked > up
}

// yieldIfUnreached is called again and again with what it returned last: when this node was last reached, or last yielded.
func (n *Node) yieldIfUnreached(since time.Time) time.Time {
	if !n.isUnreached() {
		return time.Now()
	}
	if time.Since(since) < unreachedFor {
		return since
	}
	ctx, cancel := context.WithTimeout(n.running, handOverTime)
	defer cancel()
	n.transferAll(ctx)
	return time.Now()
}
