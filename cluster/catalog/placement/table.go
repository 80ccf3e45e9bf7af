// Package placement decides which nodes hold which groups. A [Table] says where replicas should be, and the catalog stores it.
// Raft's configurations say where they are. [Table.Plan] adapts the table to nodes that come and go, and [Table.Steps] returns the
// next change of each configuration. Both are pure functions of the table and an [Observation], so a new leader of the catalog goes on
// where the last one stopped. cluster/node observes, and carries the steps out.
package placement

import (
	"fmt"
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// Groups are numbered: the data groups first, then the catalog's.
const (
	Meta   = schema.Groups
	Groups = schema.Groups + 1
)

// GroupName returns the name of a group, which is also that of its directory.
func GroupName(group int) string {
	if group == Meta {
		return "meta"
	}
	return fmt.Sprintf("d%02d", group)
}

// Table is the nodes of a cluster and the replicas that they should hold. One that was published is never changed.
type Table struct {
	Revision uint64        `json:"revision"`
	Cluster  string        `json:"cluster"` // a UUID
	Voters   int           `json:"voters"`  // of each group, where there are enough nodes
	Nodes    []Node        `json:"nodes"`
	Removed  []string      `json:"removed,omitempty"` // ids of nodes that may not come back
	Groups   [Groups]Group `json:"groups"`
	// Balancing is set from a change of the nodes until their loads are level. At other times an operator's moves stay.
	Balancing bool   `json:"balancing,omitempty"`
	Made      uint64 `json:"made,omitempty"` // how many replicas got a number
	// Restoring is set in a cluster whose nodes were made of a backup, until the erasures since then are repeated. It serves nothing before.
	Restoring bool `json:"restoring,omitempty"`
}

// Node is one server of the cluster.
type Node struct {
	ID      string `json:"id"`
	Name    string `json:"name"`
	Address string `json:"address"` // of its peer listener
	State   State  `json:"state"`
	// Zone names the nodes that may fail together. A node without one is a zone of its own.
	Zone string `json:"zone,omitempty"`
}

// State is what an operator wants of a node.
type State string

// The states of a node.
const (
	Active   State = "active"
	Draining State = "draining" // gives its data away and goes on answering
	Removing State = "removing" // gives its data away and leaves
)

// Group is the replicas of one group, at most one on each node.
type Group struct {
	Replicas []Replica `json:"replicas"`
	Leader   string    `json:"leader"` // the node that should lead while it is up
}

// Replica is one copy of a group. Its ID is never given again: an empty copy under an old ID would have forgotten its votes.
type Replica struct {
	ID   string `json:"id"`
	Node string `json:"node"`
	Role Role   `json:"role"`
}

// Role is what a replica should become.
type Role string

// The roles of a replica.
const (
	Voter   Role = "voter"
	Learner Role = "learner"
	Leaving Role = "leaving" // its node keeps it until raft has committed its removal
)

// New returns the table of a cluster whose first node holds everything.
func New(cluster string, voters int, first Node) *Table {
	t := &Table{Cluster: cluster, Voters: voters}
	t.addNode(first)
	for i := range t.Groups {
		t.Groups[i] = Group{Replicas: []Replica{{first.ID, first.ID, Voter}}, Leader: first.ID}
	}
	return t
}

// Clone returns a table that may be changed.
func (t *Table) Clone() *Table {
	c := *t
	c.Nodes, c.Removed = slices.Clone(t.Nodes), slices.Clone(t.Removed)
	for i := range c.Groups {
		c.Groups[i].Replicas = slices.Clone(c.Groups[i].Replicas)
	}
	return &c
}

// Node returns the node with an id, nil if there is none.
func (t *Table) Node(id string) *Node {
	return find(t.Nodes, func(n Node) bool { return n.ID == id })
}

// NameOf returns what people call the node with an id.
func (t *Table) NameOf(id string) string {
	if n := t.Node(id); n != nil {
		return n.Name
	}
	return id
}

// On returns the group's replica on a node, nil if there is none.
func (g *Group) On(node string) *Replica {
	return find(g.Replicas, func(r Replica) bool { return r.Node == node })
}

// Forget takes a leaving replica out, after which its node deletes it.
func (g *Group) Forget(replica string) {
	g.Replicas = slices.DeleteFunc(g.Replicas, func(r Replica) bool { return r.ID == replica && r.Role == Leaving })
}

func (g *Group) votesOn(node string) bool {
	r := g.On(node)
	return r != nil && r.Role == Voter
}

func (g *Group) voters() int {
	return count(g.Replicas, func(r Replica) bool { return r.Role == Voter })
}

func (g *Group) votingNodes() (nodes []string) {
	for _, r := range g.Replicas {
		if r.Role == Voter {
			nodes = append(nodes, r.Node)
		}
	}
	return nodes
}

// load returns in how many data groups a node should vote.
func (t *Table) load(node string) int {
	return count(t.Groups[:Meta], func(g Group) bool { return g.votesOn(node) })
}

// loads is load for all nodes.
func (t *Table) loads() map[string]int {
	all := make(map[string]int, len(t.Nodes))
	for _, g := range t.Groups[:Meta] {
		for _, r := range g.Replicas {
			if r.Role == Voter {
				all[r.Node]++
			}
		}
	}
	return all
}

// leads returns how many data groups a node should lead.
func (t *Table) leads(node string) int {
	return count(t.Groups[:Meta], func(g Group) bool { return g.Leader == node })
}

// giveVote makes a node a voter of a group.
func (t *Table) giveVote(group int, node string) {
	g := &t.Groups[group]
	if r := g.On(node); r != nil {
		r.Role = Voter
		return
	}
	t.Made++
	g.Replicas = append(g.Replicas, Replica{fmt.Sprintf("%s/%d", node, t.Made), node, Voter})
}

// takeVote ends a node's vote in a group. Every node keeps the catalog.
func (t *Table) takeVote(group int, node string) {
	r := t.Groups[group].On(node)
	if r.Role = Leaving; group == Meta {
		r.Role = Learner
	}
}

func find[T any](list []T, is func(T) bool) *T {
	if i := slices.IndexFunc(list, is); i >= 0 {
		return &list[i]
	}
	return nil
}

func count[T any](list []T, is func(T) bool) (n int) {
	for _, x := range list {
		if is(x) {
			n++
		}
	}
	return n
}

func majority(voters int) int { return voters/2 + 1 }
