package node

import "github.com/musterdb/muster/cluster/admission"

// WriteQueue returns the queue in which the writes of a node's clients take their places.
func WriteQueue(n *Node) *admission.WriteQueue { return n.limiters.writes }
