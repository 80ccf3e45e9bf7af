package placement

import (
	"fmt"
	"slices"
	"testing"
)

func TestSpreadIsLevelAndKeepsZonesApart(t *testing.T) {
	for _, c := range []struct{ voters, nodes, zones int }{{3, 3, 0}, {3, 4, 0}, {3, 6, 3}, {5, 7, 0}, {3, 20, 4}} {
		var nodes []Node
		for i := range c.nodes {
			nodes = append(nodes, Node{ID: fmt.Sprint("id", i), Name: fmt.Sprint("n", i), Address: fmt.Sprint("a", i)})
			if c.zones > 0 {
				nodes[i].Zone = fmt.Sprint("z", i*c.zones/c.nodes)
			}
		}
		table, err := Spread("c", c.voters, nodes)
		if err != nil {
			t.Fatal(err)
		}
		for group, g := range table.Groups {
			if g.voters() != c.voters || !g.votesOn(g.Leader) || table.CriticalZone(group) != "" || group != Meta && len(g.Replicas) != c.voters {
				t.Errorf("%+v: %s is %+v", c, GroupName(group), g)
			}
		}
		var loads []int
		for _, n := range nodes {
			loads = append(loads, table.load(n.ID))
		}
		if slices.Max(loads)-slices.Min(loads) > 1 || len(table.Groups[Meta].Replicas) != c.nodes {
			t.Errorf("%+v: the loads are %v, and %d nodes have the catalog", c, loads, len(table.Groups[Meta].Replicas))
		}
	}
}
