package membership

import "github.com/musterdb/muster/query/diag"

// negligibleFanOut is how many bytes a log may get without a check. Dropping or pausing something must work on a full disk too.
const negligibleFanOut = 64 << 10

// CheckFanOut refuses a change that would write some bytes to the log of each of some groups, if that takes a node's disk below its
// reserve. It comes before the catalog accepts the change: from then on the groups must take it, whatever room is left.
func (n *Member) CheckFanOut(groups []groupID, bytes int64) error {
	if bytes <= negligibleFanOut {
		return nil
	}
	t := n.cat.Placement()
	if t == nil || !n.marker.InCluster() {
		return n.capacity.measure().checkDisk("the server", bytes*int64(len(groups)))
	}
	needs := map[string]int64{}
	for _, id := range groups {
		for _, r := range t.Groups[id].Replicas {
			needs[r.Node] += bytes
		}
	}
	for _, m := range t.Nodes {
		room := n.capacity.capacityOf(m.ID)
		// A node that is short already has withdrawn its replicas, if the others have a majority with room.
		if room.Short.Disk && n.CheckRoom(groups) == nil {
			continue
		}
		if err := room.checkDisk("the node "+m.Name, needs[m.ID]); err != nil {
			return err
		}
	}
	return nil
}

func (r capacity) checkDisk(whose string, bytes int64) error {
	spare := r.DiskFree - r.DiskLimit
	if r.DiskLimit == 0 || bytes == 0 || bytes <= spare {
		return nil
	}
	return diag.New(diag.Unavailable, diag.Span{}, "the tables that live segments read pass through the log of each group, which takes %d MiB, and the disk of %s has %d MiB to spare",
		(bytes+1<<20-1)>>20, whose, max(spare, 0)>>20).
		WithHint("free some space there, or let the segment read a smaller look-up or list").Because(diag.DiskFull)
}
