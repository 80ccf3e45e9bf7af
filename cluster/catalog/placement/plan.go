package placement

import "slices"

// Observation is what the nodes have reported lately. It may be stale: steps name the configuration that they were made for.
type Observation struct {
	Up     map[string]bool // nodes that answer and are not stopping
	Lost   map[string]bool // nodes that have been away for so long that their replicas are made elsewhere
	Groups [Groups]Seen
}

// Seen is what is known of one group.
type Seen struct {
	Configuration
	Open   []string // replicas that run
	Broken []string // replicas that must be made anew
}

// Configuration is a group as its leader sees it.
type Configuration struct {
	Leader    string // a replica; empty if none is known, and then nothing else is set
	Index     uint64
	Committed bool
	Members   []Member
}

// Member is a replica in a configuration.
type Member struct {
	ID       string
	Voter    bool
	CaughtUp bool // it could take over
}

func (c *Configuration) member(id string) *Member {
	return find(c.Members, func(m Member) bool { return m.ID == id })
}

// canSpare says whether the voters other than one would have a healthy majority.
func (c *Configuration) canSpare(id string) bool {
	others := count(c.Members, func(m Member) bool { return m.Voter && m.ID != id })
	return count(c.Members, func(m Member) bool { return m.Voter && m.ID != id && m.CaughtUp }) >= majority(others)
}

// Plan changes the table so that every group has its voters on active nodes.
func (t *Table) Plan(o *Observation) {
	for group := range t.Groups {
		t.placeVoters(group, o)
		t.spreadVoters(group, o)
	}
	allUp := !slices.ContainsFunc(t.Nodes, func(n Node) bool { return n.State == Active && !o.Up[n.ID] && !o.Lost[n.ID] })
	level := t.Balancing && allUp && t.balanceVoters(o)
	t.placeLeaders(level)
	// A lost node that comes back is empty.
	t.Balancing = t.Balancing && !level || slices.ContainsFunc(t.Nodes, func(n Node) bool { return n.State == Active && o.Lost[n.ID] })
	t.finishRemovals()
}

// wanted returns how many voters a group should have. Two fail more often than one, so a group grows from one to three.
func (t *Table) wanted(g *Group) int {
	want := min(t.Voters, count(t.Nodes, func(n Node) bool { return n.State == Active }))
	if want == 2 && g.voters() == 1 {
		return 1
	}
	return want
}

func (t *Table) placeVoters(group int, o *Observation) {
	g := &t.Groups[group]
	want := t.wanted(g)
	if g.voters() == 1 && len(t.candidates(g, o)) < 2 {
		want = 1
	}
	for _, r := range slices.Clone(g.Replicas) {
		switch {
		case r.Role != Voter:
		case slices.Contains(o.Groups[group].Broken, r.ID) && group != Meta:
			if g.voters() > 2 && o.Groups[group].canSpare(r.ID) {
				t.takeVote(group, r.Node)
			}
		case t.Node(r.Node).State != Active || o.Lost[r.Node]:
			if g.voters() > want || t.addVoter(group, o) || t.keepLeaving(group, o) {
				t.takeVote(group, r.Node)
			}
		}
	}
	for more := true; more && g.voters() < want; {
		more = t.addVoter(group, o)
	}
}

// candidates returns the nodes that could become voters of a group, the emptiest first.
func (t *Table) candidates(g *Group, o *Observation) (nodes []string) {
	for _, n := range t.Nodes {
		if r := g.On(n.ID); n.State == Active && o.Up[n.ID] && (r == nil || r.Role == Learner) {
			nodes = append(nodes, n.ID)
		}
	}
	slices.SortStableFunc(nodes, func(a, b string) int { return t.load(a) - t.load(b) })
	return nodes
}

func (t *Table) addVoter(group int, o *Observation) bool {
	g := &t.Groups[group]
	nodes, staying := t.candidates(g, o), t.stayingVoters(g, o)
	if len(nodes) > 0 {
		t.giveVote(group, slices.MinFunc(nodes, func(a, b string) int { return t.zoneMates(a, staying) - t.zoneMates(b, staying) }))
	}
	return len(nodes) > 0
}

// keepLeaving calls off a move whose target is gone: a replica that was leaving stays. It still has all that it voted for.
func (t *Table) keepLeaving(group int, o *Observation) bool {
	r := find(t.Groups[group].Replicas, func(r Replica) bool {
		return r.Role == Leaving && t.Node(r.Node).State == Active && slices.Contains(o.Groups[group].Open, r.ID)
	})
	if r != nil {
		r.Role = Voter
	}
	return r != nil
}

// balanceVoters moves one replica of each group that is at rest, from a full node to an empty one. It says whether nothing is left to move.
func (t *Table) balanceVoters(o *Observation) (level bool) {
	level = true
	for group := range Meta {
		g := &t.Groups[group]
		if g.voters() < len(g.Replicas) {
			level = false
			continue
		}
		if t.moveOneVote(group, o, func(from, to string, gap int) bool { return gap > 1 && t.crowding(g, from, to) <= 0 }) {
			level = false
		}
	}
	return level
}

// moveOneVote makes the first move that is worth it, trying the fullest voters and the emptiest candidates first. gap is how many
// more replicas from has than to. It says whether there was one.
func (t *Table) moveOneVote(group int, o *Observation, worth func(from, to string, gap int) bool) bool {
	g := &t.Groups[group]
	voters := g.votingNodes()
	if len(voters) < 2 {
		return false
	}
	loads, candidates := t.loads(), t.candidates(g, o)
	slices.SortStableFunc(voters, func(a, b string) int { return loads[b] - loads[a] })
	for _, from := range voters {
		for _, to := range candidates {
			if worth(from, to, loads[from]-loads[to]) {
				t.giveVote(group, to)
				t.takeVote(group, from)
				return true
			}
		}
	}
	return false
}

// placeLeaders gives each group a voter as its leader. With balance, it also spreads the leaders, who answer the reads.
func (t *Table) placeLeaders(balance bool) {
	for changed := true; changed; {
		changed = false
		for group := range t.Groups {
			g := &t.Groups[group]
			voters := slices.DeleteFunc(slices.Clone(g.Replicas), func(r Replica) bool { return r.Role != Voter })
			best := slices.MinFunc(voters, func(a, b Replica) int { return t.leads(a.Node) - t.leads(b.Node) }).Node
			if !g.votesOn(g.Leader) || balance && group != Meta && t.leads(g.Leader) > t.leads(best)+1 {
				g.Leader, changed = best, true
			}
		}
	}
}

// finishRemovals takes the catalog from nodes that leave and have nothing else, and then forgets them.
func (t *Table) finishRemovals() {
	for _, n := range slices.Clone(t.Nodes) {
		if n.State != Removing || slices.ContainsFunc(t.Groups[:Meta], func(g Group) bool { return g.On(n.ID) != nil }) {
			continue
		}
		if r := t.Groups[Meta].On(n.ID); r == nil {
			t.Nodes = slices.DeleteFunc(t.Nodes, func(other Node) bool { return other.ID == n.ID })
			t.Removed = append(t.Removed, n.ID)
		} else if r.Role == Learner {
			r.Role = Leaving
		}
	}
}
