package describe

import (
	"context"
	"slices"
	"strings"
)

func (x *Statement) showNodes(ctx context.Context) error {
	var rows [][]any
	for _, n := range x.Node.FreshStatus(ctx).Nodes {
		up := "no"
		if n.Up {
			up = "yes"
		}
		rows = append(rows, []any{n.Name, orNil(n.Address), n.State, up, int64(n.Replicas), int64(n.Leads), orNil(n.Release), n.ID, orNil(n.Zone)})
	}
	return x.table([]column{
		{"node", textColumn}, {"address", textColumn}, {"state", textColumn}, {"up", textColumn},
		{"replicas", intColumn}, {"leads", intColumn}, {"release", textColumn}, {"id", textColumn}, {"zone", textColumn},
	}, rows...)
}

func (x *Statement) showGroups(ctx context.Context) error {
	var rows [][]any
	for _, g := range x.Node.FreshStatus(ctx).Groups {
		var voters, learners []string
		lag := uint64(0)
		for _, r := range g.Replicas {
			lag = max(lag, r.Lag)
			if r.Voter {
				voters = append(voters, r.Node)
			} else {
				learners = append(learners, r.Node)
			}
		}
		slices.Sort(voters)
		rows = append(rows, []any{
			g.Name, orNil(g.Leader), strings.Join(voters, " "), orNil(strings.Join(learners, " ")), int64(g.Term), int64(g.Applied), int64(lag), orNil(g.Pending),
		})
	}
	return x.table([]column{
		{"group", textColumn}, {"leader", textColumn}, {"voters", textColumn}, {"learners", textColumn},
		{"term", intColumn}, {"applied", intColumn}, {"lag", intColumn}, {"pending", textColumn},
	}, rows...)
}
