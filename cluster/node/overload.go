package node

import "github.com/musterdb/muster/cluster/admission"

// WriteQueue returns the queue in which the writes of a node's clients take their places.
func WriteQueue(n *Node) *admission.WriteQueue { return n.limiters.writes }

// AdmitRows returns a refusal while as many writes are in progress as the node takes at once.
//
// Deprecated: it reserves nothing. The writes of cluster/api wait for their places by themselves.
func (n *Node) AdmitRows() error { return n.limiters.writes.Check() }
