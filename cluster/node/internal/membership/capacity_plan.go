package membership

import (
	"slices"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/cluster/catalog/placement"
)

// Need is the memory that some work would take, in bytes.
type Need struct {
	Groups []groupID
	Data   int64 // that each replica of these groups keeps
	Work   int64 // that each takes for a while
	Here   int64 // that this node takes for a while besides
}

// Lack says which node has too little memory for a Need.
type Lack struct {
	Server       string // as errors call it
	Needed, Free int64  // bytes
}

// LackFor returns nil if this node and a majority of each group have the memory. This node reclaims what it can first.
func (n *Member) LackFor(need Need) *Lack {
	t := n.cat.Placement()
	if t == nil || !n.marker.InCluster() {
		return n.lackOf(n.id, "the server", need, len(need.Groups))
	}
	replicas := map[string]int{n.id: 0}
	for _, id := range need.Groups {
		for _, r := range t.Groups[id].Replicas {
			replicas[r.Node]++
		}
	}
	lacks := map[string]*Lack{}
	for node, count := range replicas {
		lacks[node] = n.lackOf(node, "the node "+t.NameOf(node), need, count)
	}
	if need.Here > 0 && lacks[n.id] != nil {
		return lacks[n.id]
	}
	for _, id := range need.Groups {
		voters := slices.DeleteFunc(slices.Clone(t.Groups[id].Replicas), func(r placement.Replica) bool { return r.Role != placement.Voter })
		lacking := slices.DeleteFunc(slices.Clone(voters), func(r placement.Replica) bool { return lacks[r.Node] == nil })
		if len(lacking) > 0 && 2*len(lacking) >= len(voters) {
			return lacks[lacking[0].Node]
		}
	}
	return nil
}

// lackOf checks a node that has replicas of so many of the groups.
func (n *Member) lackOf(node, name string, need Need, replicas int) *Lack {
	data := need.Data * int64(replicas)
	all := data + need.Work*int64(replicas)
	reported := n.capacity.capacityOf(node)
	level := admission.Level{Used: reported.MemoryUsed, Limit: reported.MemoryLimit}
	if node == n.id {
		all += need.Here
		level = n.cfg.Memory.LevelFor(all)
	}
	switch {
	case level.Limit == 0:
	// The reports of other nodes include their garbage, so they are held only to the higher mark.
	case node == n.id && data > max(0, level.RoomForData()):
		return &Lack{name, data, max(0, level.RoomForData())}
	case all > max(0, level.RoomForWork()):
		return &Lack{name, all, max(0, level.RoomForWork())}
	}
	return nil
}
