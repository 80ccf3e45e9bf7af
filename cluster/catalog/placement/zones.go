package placement

import "slices"

// The voters of a group are spread over the zones as evenly as the nodes allow. With three zones or more, none then has a majority.

// CheckZone refuses a name that a zone cannot have. The empty one is no zone.
func CheckZone(zone string) error {
	if zone != "" && !validName().MatchString(zone) {
		return invalid("%q cannot be the name of a zone", zone).WithHint("use up to 63 letters, digits, dots, - and _")
	}
	return nil
}

// HasZones says whether any node has a zone.
func (t *Table) HasZones() bool {
	return slices.ContainsFunc(t.Nodes, func(n Node) bool { return n.Zone != "" })
}

// zoneMates returns how many of some other nodes are in the zone of a node.
func (t *Table) zoneMates(node string, others []string) int {
	zone := t.Node(node).Zone
	return count(others, func(other string) bool { return zone != "" && other != node && t.Node(other).Zone == zone })
}

// stayingVoters returns the voters of a group that need no successor.
func (t *Table) stayingVoters(g *Group, o *Observation) []string {
	return slices.DeleteFunc(g.votingNodes(), func(node string) bool { return t.Node(node).State != Active || o.Lost[node] })
}

// crowding returns with how many more voters of a group a vote would share its zone after a move.
func (t *Table) crowding(g *Group, from, to string) int {
	others := slices.DeleteFunc(g.votingNodes(), func(node string) bool { return node == from })
	return t.zoneMates(to, others) - t.zoneMates(from, others)
}

// spreadVoters moves one vote of a group that is at rest to a zone that has fewer.
func (t *Table) spreadVoters(group int, o *Observation) {
	g := &t.Groups[group]
	if !t.HasZones() || len(t.stayingVoters(g, o)) < g.voters() || slices.ContainsFunc(g.Replicas, func(r Replica) bool { return r.Role == Leaving }) {
		return
	}
	if t.moveOneVote(group, o, func(from, to string, _ int) bool { return t.crowding(g, from, to) < 0 }) {
		t.Balancing = true
	}
}

// CriticalZone returns the zone that has a majority of a group's voters, empty if none has. A group of fewer than three voters
// survives no loss wherever they are, and has none.
func (t *Table) CriticalZone(group int) string {
	voters := t.Groups[group].votingNodes()
	for _, node := range voters {
		if len(voters) >= 3 && t.zoneMates(node, voters)+1 >= majority(len(voters)) {
			return t.Node(node).Zone
		}
	}
	return ""
}
