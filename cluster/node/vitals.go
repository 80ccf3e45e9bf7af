package node

import (
	"github.com/musterdb/muster/cluster/internal/telemetry"
	"github.com/musterdb/muster/cluster/transport/certs"
	"github.com/musterdb/muster/storage/schema"
)

// Identity says who a node is. What it does not have is empty: a node that is alone may have only an ID.
type Identity struct{ Name, ID, Cluster, Address, Zone string }

// Identity returns who the node is now. That changes when it begins or joins a cluster.
func (n *Node) Identity() Identity {
	me := Identity{ID: n.id, Cluster: n.marker.ClusterID()}
	if c := n.cfg.Cluster; c != nil {
		me.Name, me.Address, me.Zone = c.Name, c.Address, c.Zone
	}
	if name := n.nameOf(n.id); name != n.id {
		me.Name = name
	}
	return me
}

// LogAttrs returns the fields of a line of the log.
func (me Identity) LogAttrs() (attrs []any) {
	for _, field := range [][2]string{{"node", me.Name}, {"node_id", me.ID}, {"cluster_id", me.Cluster}, {"peer", me.Address}, {"zone", me.Zone}} {
		if field[1] != "" {
			attrs = append(attrs, field[0], field[1])
		}
	}
	return attrs
}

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

// Vitals returns those of now. It asks no other node.
func (n *Node) Vitals() Vitals {
	v := Vitals{Syncs: &n.syncs, Commits: &n.commits, RoundTrips: map[string]*telemetry.Histogram{}}
	for node := range n.members() {
		if trips := n.health.reports.get(node).roundTrips; trips != nil {
			v.RoundTrips[n.nameOf(node)] = trips
		}
	}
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
