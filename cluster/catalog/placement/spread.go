package placement

import (
	"cmp"
	"reflect"
	"slices"
)

// Spread returns the table of a cluster that begins with all its nodes, and has nothing to move.
func Spread(cluster string, voters int, nodes []Node) (*Table, error) {
	if voters < 1 || len(nodes) < voters {
		return nil, invalid("%d voters need as many nodes, and there are %d", voters, len(nodes))
	}
	if len(nodes) > MaxNodes {
		return nil, invalid("a cluster has at most %d nodes", MaxNodes)
	}
	t, o := New(cluster, voters, nodes[0]), &Observation{Up: map[string]bool{}}
	for i, n := range nodes {
		if err := cmp.Or(CheckName(n.Name), CheckZone(n.Zone)); err != nil {
			return nil, err
		}
		if slices.ContainsFunc(nodes[:i], func(other Node) bool { return other.Name == n.Name || other.Address == n.Address }) {
			return nil, invalid("%s at %s has the name or the address of another node", n.Name, n.Address)
		}
		if err := t.Join(n); err != nil {
			return nil, err
		}
		o.Up[n.ID] = true
	}
	for before := (*Table)(nil); !reflect.DeepEqual(before, t); {
		before = t.Clone()
		t.Plan(o)
		for group := range t.Groups { // nothing has to be copied, so each move is done at once
			g := &t.Groups[group]
			g.Replicas = slices.DeleteFunc(g.Replicas, func(r Replica) bool { return r.Role == Leaving })
		}
	}
	t.Revision = 1
	return t, nil
}
