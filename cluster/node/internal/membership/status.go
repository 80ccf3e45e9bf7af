package membership

import (
	"cmp"
	"maps"
	"reflect"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/protocol"
)

// The status of the cluster is put together from the placement and the newest reports. It calls no other node.

// The description of a cluster, as clients get it.
type (
	Status        = protocol.Status
	NodeStatus    = protocol.NodeStatus
	GroupStatus   = protocol.GroupStatus
	ReplicaStatus = protocol.ReplicaStatus
)

// Status returns what the nodes have reported.
func (n *Member) Status() Status {
	t := n.cat.Placement()
	if t == nil {
		t = n.placementAlone()
	}
	o := n.placer.observe(t)
	// The cluster is placed only if the reconciler would change nothing.
	planned := t.Clone()
	planned.Plan(o)
	st := Status{Cluster: n.marker.ClusterID(), Version: n.cat.ClusterVersion(), Placed: reflect.DeepEqual(planned, t), Alarms: []string{}}
	st.Removed = n.removed.Load()
	st.AlarmKinds = map[string]int{}
	st.CutLinks = n.health.linkStatus(t)
	all := map[string]*report{}
	for _, m := range t.Nodes {
		h := n.health.stateOf(m.ID)
		all[m.ID] = cmp.Or(h.report, &report{})
		s := NodeStatus{ID: m.ID, Name: m.Name, Address: m.Address, State: string(m.State), Up: o.Up[m.ID], Self: m.ID == n.id}
		st.Placed = st.Placed && (h.up || h.failed) // else it has not been probed yet
		s.Release = all[m.ID].Release
		s.Knows = all[m.ID].Knows
		s.Skew = h.skew - n.clockOffset.Load()
		s.Address = cmp.Or(h.address, all[m.ID].Address, m.Address)
		s.Zone = h.zone(m)
		s.Error = h.err
		for group := range placement.Meta {
			if r := t.Groups[group].On(m.ID); r != nil {
				s.Replicas++
				if r.ID == o.Groups[group].Leader {
					s.Leads++
				}
			}
		}
		if m.State == placement.Draining && s.Replicas == 0 {
			s.State = stateDrained
		}
		n.capacity.capacityOf(m.ID).describe(&st, &s)
		if h.up { // what a node that is down has said may be mended by now
			for _, alarm := range h.Certificates {
				raise(&st, AlarmCertificate, "on "+cmp.Or(m.Name, "the server")+": "+alarm)
			}
			for _, r := range h.Replicas {
				if r.FileTrouble != "" {
					raise(&st, AlarmReplica, "on "+cmp.Or(m.Name, "the server")+": "+r.FileTrouble)
				}
			}
		}
		st.Nodes = append(st.Nodes, s)
	}
	healthy := *o // nothing waits for an unhealthy node to catch up or to lead
	healthy.Up = maps.Clone(o.Up)
	maps.DeleteFunc(healthy.Up, func(node string, _ bool) bool { return n.placer.leaderPenalty(node) > 0 })
	for group := range t.Groups {
		g := groupStatus(t, group, &healthy, all)
		st.Groups = append(st.Groups, g)
		st.Placed = st.Placed && g.Pending == ""
	}
	if why := n.host.Restoring(); why != nil {
		st.Placed = false
		raise(&st, AlarmBackup, why.Error())
	}
	st.Settled = st.Placed && len(unsettledGroups(st)) == 0
	raiseAlarms(&st)
	raise(&st, AlarmLive, n.host.LiveAlarms()...)
	raise(&st, AlarmIdentity, n.identity.alarms(t)...)
	raise(&st, AlarmBackup, n.host.BackupAlarms()...)
	countOtherAlarms(&st)
	return st
}

// stateDrained is shown for a draining node that has no data left.
const stateDrained = "drained"

// placementAlone describes a node that is in no cluster.
func (n *Member) placementAlone() *placement.Table {
	self := placement.Node{ID: n.id}
	if n.cfg.Cluster != nil {
		self = n.self()
	}
	t := placement.New("", 1, self)
	for _, id := range rpc.AllGroups {
		if g := n.host.Replica(id); g != nil {
			t.Groups[id].Replicas[0].ID = g.ID() // an old folder has other ids
		}
	}
	return t
}

func groupStatus(t *placement.Table, group int, o *placement.Observation, of map[string]*report) GroupStatus {
	g := GroupStatus{Name: placement.GroupName(group), Pending: t.Pending(group, o)}
	seen := &o.Groups[group]
	for _, r := range t.Groups[group].Replicas {
		g.Term = max(g.Term, of[r.Node].Replicas[group].Term)
		g.Applied = max(g.Applied, of[r.Node].Replicas[group].Applied)
	}
	for _, r := range t.Groups[group].Replicas {
		said := &of[r.Node].Replicas[group]
		s := ReplicaStatus{Node: t.NameOf(r.Node), Voter: r.Role == placement.Voter, Lag: g.Applied - said.Applied, Elections: said.Elections, Problem: said.Problem}
		// The leader's Raft configuration says who really votes. The placement only says who should.
		if seen.Leader != "" {
			s.Voter = slices.ContainsFunc(seen.Members, func(m placement.Member) bool { return m.ID == r.ID && m.Voter })
			s.Behind = r.ID != seen.Leader && !slices.ContainsFunc(seen.Members, func(m placement.Member) bool { return m.ID == r.ID && m.CaughtUp })
		}
		if r.ID == seen.Leader {
			g.Leader = s.Node
		}
		g.Replicas = append(g.Replicas, s)
	}
	return g
}

// Alarms are the alarms of the status. A node that is alone has those of its capacity, files, live segments, triggers, backups and certificates only.
func (n *Member) Alarms() (notes []string) {
	if !n.marker.InCluster() {
		st := Status{AlarmKinds: map[string]int{}}
		n.capacity.read().describe(&st, &NodeStatus{Name: "the server"})
		for _, id := range rpc.AllGroups {
			if g := n.host.Replica(id); g != nil {
				if err := g.FileTrouble(); err != nil {
					raise(&st, AlarmReplica, err.Error())
				}
			}
		}
		return slices.Concat(st.Alarms, n.host.LiveAlarms(), n.host.BackupAlarms(), n.certificates.alarms())
	}
	return n.Status().Alarms
}
