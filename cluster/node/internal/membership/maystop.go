package membership

import (
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/query/diag"
)

// Judgements for operators, from a status alone: whether a node may be stopped, and whether a cluster has settled.

// StopAnswer says whether a node may be stopped now.
type StopAnswer = protocol.StopAnswer

// MayStop says whether every group of a status would go on without a node. That is named by its name, id or peer address; the empty
// name is the node that gave the status. The answer reserves nothing: of two nodes that may stop, only one may.
func MayStop(st Status, name string) (StopAnswer, error) {
	i := slices.IndexFunc(st.Nodes, func(m NodeStatus) bool {
		return name == "" && m.Self || name != "" && (m.Name == name || m.ID == name || m.Address == name)
	})
	if i < 0 {
		var names []string
		for _, m := range st.Nodes {
			names = append(names, m.Name)
		}
		return StopAnswer{}, diag.New(diag.Name, diag.Span{}, "the cluster has no node %q", name).WithHint("its nodes are %s", strings.Join(names, ", "))
	}
	a := StopAnswer{Node: st.Nodes[i].Name}
	switch {
	case st.Cluster == "":
		a.Reason = "it is in no cluster, so nothing answers in its place"
	case st.Removed && !st.Nodes[i].Self:
		a.Reason = "the node that was asked has left the cluster; ask another one"
	case !st.Removed:
		for _, g := range st.Groups {
			a.Reason = whyNeeded(st, g, a.Node)
			if a.Reason != "" {
				break
			}
		}
	}
	a.MayStop = a.Reason == ""
	return a, nil
}

// whyNeeded says why a group cannot do without a node, or nothing.
func whyNeeded(st Status, g GroupStatus, node string) string {
	voters := slices.DeleteFunc(slices.Clone(g.Replicas), func(r ReplicaStatus) bool { return !r.Voter })
	if !slices.ContainsFunc(voters, func(r ReplicaStatus) bool { return r.Node == node }) && g.Name != metaGroup.String() {
		return ""
	}
	if g.Leader == "" { // of the catalog: the status may not know where the replicas are
		return fmt.Sprintf("the group %s has no leader", g.Name)
	}
	var fit, unfit []string
	for _, r := range voters {
		if r.Node == node {
			continue
		}
		if why := whyUnfit(st, r); why != "" {
			unfit = append(unfit, why)
		} else {
			fit = append(fit, r.Node)
		}
	}
	// The node may be the relay between the others.
	for _, c := range st.CutLinks {
		if slices.Contains(fit, c.From) && slices.Contains(fit, c.To) {
			fit = slices.DeleteFunc(fit, func(other string) bool { return other == c.From })
			unfit = append(unfit, fmt.Sprintf("the link from %s to %s is cut", c.From, c.To))
		}
	}
	need := len(voters)/2 + 1
	if len(fit) >= need {
		return ""
	}
	why := fmt.Sprintf("the group %s needs %d of its %d voters, and would have %d", g.Name, need, len(voters), len(fit))
	if len(unfit) > 0 {
		why += ": " + strings.Join(unfit, ", ")
	}
	return why
}

// whyUnfit says why a voter cannot be counted on, or nothing.
func whyUnfit(st Status, r ReplicaStatus) string {
	i := slices.IndexFunc(st.Nodes, func(m NodeStatus) bool { return m.Name == r.Node })
	switch {
	case i < 0 || !st.Nodes[i].Up:
		return r.Node + " is down"
	case r.Problem != "":
		return "the replica on " + r.Node + " has stopped"
	case st.Nodes[i].Short != "":
		return r.Node + " is short of " + st.Nodes[i].Short
	case r.Behind:
		return r.Node + " has not caught up"
	}
	return ""
}

// Unsettled says what keeps a cluster from being settled, or nothing.
func Unsettled(st Status) string {
	switch pending := unsettledGroups(st); {
	case len(pending) > 0:
		return fmt.Sprintf("%d of %d groups are not settled, such as %s", len(pending), len(st.Groups), pending[0])
	case !st.Settled:
		return "the cluster is not settled yet"
	}
	return ""
}

// unsettledGroups returns the groups that have something left to do or a voter that is unfit, each with the reason.
func unsettledGroups(st Status) (pending []string) {
	for _, g := range st.Groups {
		why := g.Pending
		for _, r := range g.Replicas {
			if r.Voter && why == "" && st.Cluster != "" {
				why = whyUnfit(st, r)
			}
		}
		if why != "" {
			pending = append(pending, g.Name+": "+why)
		}
	}
	return pending
}
