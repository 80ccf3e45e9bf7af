package node

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/protocol"
)

// The description of a cluster, as clients get it.
type (
	Status        = protocol.Status
	NodeStatus    = protocol.NodeStatus
	GroupStatus   = protocol.GroupStatus
	ReplicaStatus = protocol.ReplicaStatus
)

// FreshStatus is Status after the other nodes were asked once more.
func (n *Node) FreshStatus(ctx context.Context) Status {
	n.probeNow(ctx)
	current := n.TrySyncCatalog(ctx)
	st := n.Status()
	st.Settled = st.Settled && current
	return st
}

// Status returns what the nodes have reported.
func (n *Node) Status() Status {
	t := n.cat.Placement()
	if t == nil {
		t = n.placementAlone()
	}
	o := n.observe(t)
	planned := t.Clone()
	planned.Plan(o)
	st := Status{Cluster: n.clusterID(), Version: n.cat.ClusterVersion(), Settled: reflect.DeepEqual(planned, t), Alarms: []string{}}
	st.Removed = n.removed.Load()
	all := map[string]*report{}
	for _, m := range t.Nodes {
		h := n.heardOf(m.ID)
		all[m.ID] = cmp.Or(h.report, &report{})
		s := NodeStatus{ID: m.ID, Name: m.Name, Address: m.Address, State: string(m.State), Up: o.Up[m.ID], Self: m.ID == n.id}
		st.Settled = st.Settled && (h.up || h.failed) // else it has not been asked yet
		s.Release, s.Knows, s.Skew = all[m.ID].Release, all[m.ID].Knows, h.skew-n.clockOffset.Load()
		s.Address, s.Zone, s.Error = cmp.Or(h.address, all[m.ID].Address, m.Address), h.zone(m), h.err
		for group := range placement.Meta {
			if r := t.Groups[group].On(m.ID); r != nil {
				if s.Replicas++; r.ID == o.Groups[group].Leader {
					s.Leads++
				}
			}
		}
		st.Nodes = append(st.Nodes, s)
		if h.up {
			st.Alarms = append(st.Alarms, h.Short.alarms(m.Name)...)
		}
	}
	for group := range t.Groups {
		g := groupStatus(t, group, o, all)
		st.Groups, st.Settled = append(st.Groups, g), st.Settled && g.Pending == ""
	}
	raiseAlarms(&st)
	st.Alarms = append(st.Alarms, n.liveAlarms()...)
	st.Alarms = append(st.Alarms, n.identityAlarms(t)...)
	st.Alarms = append(st.Alarms, n.backupAlarms()...)
	return st
}

// placementAlone describes a node that is in no cluster.
func (n *Node) placementAlone() *placement.Table {
	self := placement.Node{ID: n.id}
	if n.cfg.Cluster != nil {
		self = n.self()
	}
	t := placement.New("", 1, self)
	for _, id := range allGroups {
		if g := n.replicaOf(id); g != nil {
			t.Groups[id].Replicas[0].ID = g.ID() // an old folder has other ids
		}
	}
	return t
}

func groupStatus(t *placement.Table, group int, o *placement.Observation, of map[string]*report) GroupStatus {
	g, seen := GroupStatus{Name: placement.GroupName(group), Pending: t.Pending(group, o)}, &o.Groups[group]
	for _, r := range t.Groups[group].Replicas {
		g.Term, g.Applied = max(g.Term, of[r.Node].Replicas[group].Term), max(g.Applied, of[r.Node].Replicas[group].Applied)
	}
	for _, r := range t.Groups[group].Replicas {
		said := &of[r.Node].Replicas[group]
		s := ReplicaStatus{Node: t.NameOf(r.Node), Voter: r.Role == placement.Voter, Lag: g.Applied - said.Applied, Elections: said.Elections, Problem: said.Problem}
		if seen.Leader != "" {
			s.Voter = slices.ContainsFunc(seen.Members, func(m placement.Member) bool { return m.ID == r.ID && m.Voter })
		}
		if r.ID == seen.Leader {
			g.Leader = s.Node
		}
		g.Replicas = append(g.Replicas, s)
	}
	return g
}

// alarmSkew is how far a clock may be off without an alarm.
const alarmSkew = time.Second

func raiseAlarms(st *Status) {
	alarm := func(format string, args ...any) { st.Alarms = append(st.Alarms, fmt.Sprintf(format, args...)) }
	for _, m := range st.Nodes {
		if skew := time.Duration(m.Skew) * time.Millisecond; !m.Up {
			alarm("%s is down", m.Name)
		} else if skew.Abs() > alarmSkew {
			alarm("the clock of %s is off by %s", m.Name, skew.Round(100*time.Millisecond))
		}
	}
	var leaderless, fragile []string
	for _, g := range st.Groups {
		voters := 0
		for _, r := range g.Replicas {
			if r.Voter {
				voters++
			}
			if r.Problem != "" {
				alarm("on %s: %s", r.Node, r.Problem)
			}
		}
		if g.Leader == "" {
			leaderless = append(leaderless, g.Name)
		} else if voters < 3 && st.Cluster != "" {
			fragile = append(fragile, g.Name)
		}
	}
	if len(leaderless) > 0 {
		alarm("these groups have no leader: %s", someOf(leaderless))
	}
	if len(fragile) > 0 {
		alarm("these groups have fewer than 3 voters, and stop if one fails: %s", someOf(fragile))
	}
}
