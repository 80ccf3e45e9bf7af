package node

import (
	"github.com/musterdb/muster/cluster/internal/telemetry"
	"github.com/musterdb/muster/cluster/transport/certs"
	"github.com/musterdb/muster/storage/schema"
)

// Vitals tell a slow disk or link from a slow statement, and what takes the disk.
type Vitals struct {
	Syncs, Commits *telemetry.Histogram            // see replica.Config
	RoundTrips     map[string]*telemetry.Histogram // of the reports, by the name of each other node that has answered one
	Replicas       []ReplicaSize
	Certificates   []certs.End
}

// ReplicaSize is what a replica takes on disk, in bytes.
type ReplicaSize struct {
	Group      string
	Log, Image int64 // the newest image
}

// Vitals returns the current ones. It calls no other node.
func (n *Node) Vitals() Vitals {
	v := Vitals{Syncs: &n.syncs, Commits: &n.commits, RoundTrips: n.member.RoundTrips()}
	for _, g := range n.replicas() {
		st := g.Stats()
		v.Replicas = append(v.Replicas, ReplicaSize{g.Name(), st.LogBytes, st.ImageBytes})
	}
	if n.cfg.Certificates != nil {
		v.Certificates = n.cfg.Certificates()
	}
	return v
}

// WaitingTransitions returns how many transitions of a base wait in this node's replicas for a load, a merge or a refresh to end.
func (n *Node) WaitingTransitions(sch *schema.Schema) (count int64) {
	for _, g := range n.ownFragment(sch).groups {
		shard := g.sm.Live(sch.Base)
		for i := 0; shard != nil && i < len(sch.Segments); i++ {
			if sch.Segments[i].Live() {
				count += shard.Waiting(sch.Segments[i].ID)
			}
		}
	}
	return count
}
