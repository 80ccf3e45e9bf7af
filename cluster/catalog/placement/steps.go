package placement

import (
	"fmt"
	"slices"
)

// Action is a change that a group's leader makes.
type Action string

// The actions, in the order in which a move takes them.
const (
	AddLearner Action = "add learner"
	Promote    Action = "promote"
	Transfer   Action = "transfer"
	Demote     Action = "demote"
	Remove     Action = "remove"
)

// Step is one change of one group.
type Step struct {
	Group   int
	Action  Action
	Replica string
	Index   uint64 // of the configuration that it was made for
}

// maxBuilding is how many replicas one node builds at once. Each reads an image at full speed.
const maxBuilding = 4

// Steps returns what can be done now, at most one step for each group.
func (t *Table) Steps(o *Observation) (steps []Step) {
	building := map[string]int{}
	for group := range Meta {
		for _, r := range t.Groups[group].Replicas {
			if m := o.Groups[group].member(r.ID); m != nil && !m.Voter && !m.CaughtUp {
				building[r.Node]++
			}
		}
	}
	for group := range t.Groups {
		g, c := &t.Groups[group], &o.Groups[group]
		if !c.Committed {
			continue
		}
		action, replica := g.shrink(c, o)
		if action == "" {
			action, replica = g.grow(c, building)
		}
		if r := g.On(g.Leader); action == "" && r != nil && r.ID != c.Leader && canLead(*r, c, o) {
			action, replica = Transfer, r.ID
		}
		if action != "" {
			steps = append(steps, Step{group, action, replica, c.Index})
		}
	}
	return steps
}

func canLead(r Replica, c *Seen, o *Observation) bool {
	m := c.member(r.ID)
	return r.Role == Voter && o.Up[r.Node] && m != nil && m.Voter && m.CaughtUp
}

// grow adds a replica without a vote, and gives it one once it has caught up.
func (g *Group) grow(c *Seen, building map[string]int) (Action, string) {
	// A second voter alone would only add a way to fail.
	mayPromote := count(c.Members, func(m Member) bool { return m.Voter }) > 1 ||
		count(c.Members, func(m Member) bool { return m.CaughtUp }) >= min(3, g.voters())
	for _, r := range g.Replicas {
		switch m := c.member(r.ID); {
		case r.Role == Leaving:
		case m == nil:
			if slices.Contains(c.Open, r.ID) && building[r.Node] < maxBuilding {
				building[r.Node]++
				return AddLearner, r.ID
			}
		case r.Role == Voter && !m.Voter && m.CaughtUp && mayPromote:
			return Promote, r.ID
		}
	}
	return "", ""
}

// shrink takes a vote away only when its successor has one, or when its replica is of no use.
func (g *Group) shrink(c *Seen, o *Observation) (Action, string) {
	complete := !slices.ContainsFunc(g.Replicas, func(r Replica) bool {
		m := c.member(r.ID)
		return r.Role == Voter && (m == nil || !m.Voter)
	})
	for _, r := range g.withStrays(c) {
		switch m := c.member(r.ID); {
		case r.Role == Voter:
		case m == nil || !m.Voter:
			if r.Role == Leaving { // if it is no member, the step confirms that
				return Remove, r.ID
			}
		case !complete && !slices.Contains(c.Broken, r.ID), !c.canSpare(r.ID):
		case r.ID == c.Leader:
			if next := find(g.Replicas, func(r Replica) bool { return canLead(r, c, o) }); next != nil {
				return Transfer, next.ID
			}
		case r.Role == Learner:
			return Demote, r.ID
		default:
			return Remove, r.ID
		}
	}
	return "", ""
}

// withStrays returns the replicas, and as leaving ones the members that a late step of an earlier reconciler has added.
func (g *Group) withStrays(c *Seen) []Replica {
	all := slices.Clone(g.Replicas)
	for _, m := range c.Members {
		if !slices.ContainsFunc(all, func(r Replica) bool { return r.ID == m.ID }) {
			all = append(all, Replica{ID: m.ID, Role: Leaving})
		}
	}
	return all
}

// Pending says what a group lacks to be as the table wants it, or nothing.
func (t *Table) Pending(group int, o *Observation) string {
	g, c := &t.Groups[group], &o.Groups[group]
	if c.Leader == "" {
		return "no leader"
	}
	for _, r := range g.Replicas {
		switch m := c.member(r.ID); {
		case slices.Contains(c.Broken, r.ID):
			return "broken on " + t.NameOf(r.Node)
		case r.Role == Leaving:
		case m == nil || r.Role == Voter && !m.Voter:
			return "being copied to " + t.NameOf(r.Node)
		case o.Up[r.Node] && !m.CaughtUp:
			return "catching up on " + t.NameOf(r.Node)
		}
	}
	for _, r := range g.Replicas {
		if r.Role == Leaving || c.member(r.ID).Voter && (r.Role == Learner || t.Node(r.Node).State != Active) {
			return "leaving " + t.NameOf(r.Node)
		}
	}
	switch r := g.On(g.Leader); {
	case g.voters() < t.wanted(g):
		return fmt.Sprintf("%d of %d voters", g.voters(), t.wanted(g))
	case !c.Committed:
		return "changing its members"
	case r != nil && o.Up[r.Node] && r.ID != c.Leader:
		return "being handed to " + t.NameOf(r.Node)
	}
	return ""
}
