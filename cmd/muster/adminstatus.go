package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/musterdb/muster/cluster/node"
)

type adminStatusCmd struct {
	operationFlags
	JSON bool `help:"Print everything, as JSON."`
}

// Help explains the exit codes.
func (adminStatusCmd) Help() string {
	return "The cluster is settled when nothing is left to move and every voter is up and has caught up. --wait waits for that.\n\n" +
		"The exit code is 0 if it is settled and has no alarm, 4 if it serves but is not settled or has an alarm, 5 if a group has no leader, and 3 if the server does not answer."
}

// Run prints the nodes, and the groups that are not settled.
func (c *adminStatusCmd) Run(ctx context.Context, io streams) error {
	ctx, cancel, err := c.limited(ctx)
	if err != nil {
		return err
	}
	defer cancel()
	server, err := c.connect(ctx, io)
	if err != nil {
		return err
	}
	return c.show(ctx, io, server.ClusterStatus)
}

// alarmGrace is how long --wait gives the alarms of a settled cluster to end. Some outlast their cause by a report or two.
const alarmGrace = 2 * time.Second

func (c *adminStatusCmd) show(ctx context.Context, io streams, status statusSource) error {
	var settled time.Time
	st, err := c.awaitStatus(ctx, io, status, func(st node.Status) string {
		if why := node.Unsettled(st); why != "" && !st.Removed {
			settled = time.Time{}
			return why
		}
		if settled = cmp.Or(settled, time.Now()); c.exitCode(st) != exitOK && time.Since(settled) < alarmGrace {
			return "the cluster is settled, but has alarms"
		}
		return ""
	})
	if len(st.Nodes) == 0 {
		return err
	}
	if err := c.print(io, st); err != nil {
		return err
	}
	if code := c.exitCode(st); err == nil && code != exitOK {
		return &exitError{code: code}
	}
	return err
}

// exitCode passes over the alarm about few voters: a settled cluster with so few is as it was asked for, or is still being set up.
// With --wait it also passes over those of live segments, triggers and backups: a receiver or a store that is away must not hold up an upgrade.
func (c *adminStatusCmd) exitCode(st node.Status) int {
	harmless := st.AlarmKinds[node.AlarmFewVoters]
	if c.Wait {
		harmless += st.AlarmKinds[node.AlarmLive] + st.AlarmKinds[node.AlarmBackup]
	}
	if st.Removed || node.Unsettled(st) != "" || len(st.Alarms) > harmless {
		return unwellCode(st)
	}
	return exitOK
}

// unwellCode returns the exit code for a cluster that is not as it should be.
func unwellCode(st node.Status) int {
	if !st.Removed && slices.ContainsFunc(st.Groups, func(g node.GroupStatus) bool { return g.Leader == "" }) {
		return exitNoLeader
	}
	return exitUnwell
}

func (c *adminStatusCmd) print(io streams, st node.Status) error {
	if c.JSON {
		return json.NewEncoder(io.out).Encode(st)
	}
	w := tabwriter.NewWriter(io.out, 0, 0, 2, ' ', 0)
	zoned := slices.ContainsFunc(st.Nodes, func(n node.NodeStatus) bool { return n.Zone != "" })
	zone := func(text string) string {
		if !zoned {
			return ""
		}
		return "\t" + cmp.Or(text, "-")
	}
	fmt.Fprintln(w, "node\taddress\tstate\tup\treplicas\tleads"+zone("zone"))
	for _, n := range st.Nodes {
		up := "no"
		if n.Up {
			up = "yes"
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%d\t%d%s\n", n.Name, n.Address, n.State, up, n.Replicas, n.Leads, zone(n.Zone))
	}
	for _, n := range st.Nodes {
		if n.Error != "" {
			fmt.Fprintf(w, "%s does not answer: %s\n", n.Name, n.Error)
		}
	}
	for _, alarm := range st.Alarms {
		fmt.Fprintln(w, "alarm:", alarm)
	}
	for _, warning := range st.Warnings {
		fmt.Fprintln(w, "warning:", warning)
	}
	fmt.Fprintln(w, summaryOf(st))
	return w.Flush()
}

func summaryOf(st node.Status) string {
	switch {
	case len(st.Nodes) == 0:
		return "the server has not answered"
	case st.Cluster == "":
		return fmt.Sprintf("the node is alone, at version %d", st.Version)
	case st.Removed:
		return "this node was removed from the cluster"
	}
	return cmp.Or(node.Unsettled(st), fmt.Sprintf("the cluster is settled, at version %d", st.Version))
}
