package placement

import (
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/pattern"
)

// MaxNodes bounds a cluster. Every node asks every other one for its state, and follows the catalog's log.
const MaxNodes = 64

var validName = pattern.Lazy(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)

// CheckName refuses a name that a node cannot have. The empty one lets the cluster choose.
func CheckName(name string) error {
	if name != "" && !validName().MatchString(name) {
		return invalid("%q cannot be the name of a node", name).WithHint("use up to 63 letters, digits, dots, - and _")
	}
	return nil
}

func invalid(format string, args ...any) *diag.Error {
	return diag.New(diag.Invalid, diag.Span{}, format, args...)
}

func (t *Table) named(name string) *Node {
	return find(t.Nodes, func(n Node) bool { return name != "" && (n.Name == name || n.ID == name || n.Address == name) })
}

func (t *Table) addNode(n Node) {
	for i := len(t.Nodes) + len(t.Removed) + 1; n.Name == ""; i++ {
		if name := fmt.Sprint("n", i); t.named(name) == nil {
			n.Name = name
		}
	}
	n.State = Active
	t.Nodes = append(t.Nodes, n)
}

// Join adds a node, which gets the catalog at once and data by Plan. A node that is a member already changes nothing.
func (t *Table) Join(n Node) error {
	switch {
	case t.Node(n.ID) != nil:
		return nil
	case slices.Contains(t.Removed, n.ID):
		return invalid("this node was removed from the cluster").WithHint("join with an empty data folder")
	case len(t.Nodes) >= MaxNodes:
		return invalid("the cluster has %d nodes, the most there can be", MaxNodes)
	}
	for _, taken := range []string{n.Name, n.Address} {
		if old := t.named(taken); old != nil {
			return invalid("another node of the cluster is known as %s", taken).
				WithHint("if this one replaces it, start it with --name %s --replace, or run `muster admin remove %[1]s` first; else choose another --name or --peer", old.Name)
		}
	}
	t.addNode(n)
	t.Groups[Meta].Replicas = append(t.Groups[Meta].Replicas, Replica{n.ID, n.ID, Learner})
	t.Balancing = true
	return nil
}

// Vacate begins to remove the member that has the name of a new node, and frees its name and address for Join. The caller must
// know that the member is down.
func (t *Table) Vacate(successor Node, o *Observation) error {
	old := t.Predecessor(successor)
	if old == nil {
		return nil
	}
	if err := t.SetState(old.ID, Removing, o); err != nil {
		return err
	}
	if old.Name = fmt.Sprintf("%s-replaced-%.8s", old.Name, old.ID); old.Address == successor.Address {
		old.Address = ""
	}
	return nil
}

// Predecessor returns the other member that has a node's name, nil if there is none.
func (t *Table) Predecessor(n Node) *Node {
	return find(t.Nodes, func(old Node) bool { return old.Name == n.Name && old.ID != n.ID })
}

// Find returns the node with a name, id or address.
func (t *Table) Find(name string) (*Node, error) {
	if n := t.named(name); n != nil {
		return n, nil
	}
	var names []string
	for _, n := range t.Nodes {
		names = append(names, n.Name)
	}
	return nil, diag.New(diag.Name, diag.Span{}, "the cluster has no node %q", name).WithHint("its nodes are %s", strings.Join(names, ", "))
}

// FindGroup returns the number of the group with a name.
func FindGroup(name string) (int, error) {
	for group := range Groups {
		if GroupName(group) == name {
			return group, nil
		}
	}
	return 0, diag.New(diag.Name, diag.Span{}, "there is no group %q", name).WithHint("the groups are meta and d00 to d%d", Meta-1)
}

// SetState drains or removes a node, or takes a drained one back. The nodes that stay and are up must be enough for a majority.
func (t *Table) SetState(name string, state State, o *Observation) error {
	n, err := t.Find(name)
	if err != nil {
		return err
	}
	need := 1
	if t.Groups[Meta].voters() > 1 {
		need = majority(min(t.Voters, len(t.Nodes)+len(t.Removed)))
	}
	stay := count(t.Nodes, func(other Node) bool { return other.ID != n.ID && other.State == Active && o.Up[other.ID] })
	switch {
	case n.State == Removing && state != Removing:
		return invalid("%s is being removed", n.Name).WithHint("when it is gone, join it again with an empty data folder")
	case n.State == Active && state != Active && stay < need:
		return invalid("without %s, %d of the active nodes would be up, and a quorum needs %d", n.Name, stay, need).
			WithHint("start the nodes that are down, or add a node first")
	}
	n.State, t.Balancing = state, true
	return nil
}

// voter returns the node with a name if it votes in a group.
func (t *Table) voter(group int, name string) (*Node, error) {
	n, err := t.Find(name)
	if err == nil && !t.Groups[group].votesOn(n.ID) {
		return nil, invalid("%s is no voter of the group %s", n.Name, GroupName(group)).WithHint("SHOW GROUPS lists the voters")
	}
	return n, err
}

// Move gives one node's vote in a group to another node.
func (t *Table) Move(group int, from, to string, o *Observation) error {
	source, err := t.voter(group, from)
	if err != nil {
		return err
	}
	target, err := t.Find(to)
	if err != nil {
		return err
	}
	if !slices.Contains(t.candidates(&t.Groups[group], o), target.ID) {
		return invalid("%s cannot take the group %s", target.Name, GroupName(group)).WithHint("choose an active node that is up and does not hold the group")
	}
	if t.crowding(&t.Groups[group], source.ID, target.ID) > 0 {
		return invalid("the group %s would have more of its voters in the zone %s, and the cluster would move one away again", GroupName(group), target.Zone).
			WithHint("choose a node in the zone of %s, or in one where the group has fewer voters", source.Name)
	}
	t.giveVote(group, target.ID)
	t.takeVote(group, source.ID)
	t.placeLeaders(false)
	return nil
}

// Moved says whether the table is as Move leaves it.
func (t *Table) Moved(group int, from, to string) bool {
	g, source, target := &t.Groups[group], t.named(from), t.named(to)
	return source != nil && target != nil && !g.votesOn(source.ID) && g.votesOn(target.ID)
}

// Lead makes a voter the leader of a group.
func (t *Table) Lead(group int, name string, o *Observation) error {
	n, err := t.voter(group, name)
	switch {
	case err != nil:
		return err
	case !o.Up[n.ID]:
		return invalid("%s is down", n.Name).WithHint("start it, or choose another voter")
	}
	t.Groups[group].Leader = n.ID
	return nil
}
