package node

import (
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/engine/incremental/transition"
)

// FirstReplicaOf returns this node's replica of the first group of a base, or nil.
func (n *Node) FirstReplicaOf(base string) *replica.Group {
	sch, _ := n.cat.Base(base)
	return n.replicaOf(groupsOfBase(sch)[0])
}

// TamperWithShard gives that replica an event that is in no log.
func (n *Node) TamperWithShard(base string) error {
	n.WarmLive(n.running) // nothing else may touch the shard meanwhile
	sch, _ := n.cat.Base(base)
	g := n.local(groupsOfBase(sch)[0])
	_, err := g.sm.Shard(sch.Base).Apply(events(sch, 1), g.LastStamp())
	return err
}

// TamperWithFeed gives that replica a transition that follows from no log.
func (n *Node) TamperWithFeed(base string) error {
	n.WarmLive(n.running) // nothing else may touch the shard meanwhile
	sch, _ := n.cat.Base(base)
	g := n.local(groupsOfBase(sch)[0])
	f := g.sm.Live(sch.Base).Feed()
	f.Add(&transition.Contact{Stamp: g.LastStamp(), ID: []byte("c0"), Moves: []transition.Move{transition.MoveOf(1, true)}})
	f.Flush()
	return nil
}
