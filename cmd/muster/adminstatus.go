package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/node"
)

type adminStatusCmd struct {
	operationFlags
	JSON bool `help:"Print everything, as JSON."`
}

// Run prints the nodes, and the groups that are not settled.
func (c *adminStatusCmd) Run(ctx context.Context, io streams) error {
	server, err := c.connect(ctx, io)
	if err != nil {
		return err
	}
	st, err := server.ClusterStatus(ctx)
	for began := time.Now(); c.Wait && isStarting(err, time.Since(began)) && ctx.Err() == nil; st, err = server.ClusterStatus(ctx) {
		time.Sleep(settlePoll)
	}
	if err == nil && c.Wait {
		st, err = awaitSettled(ctx, io, server.ClusterStatus)
	}
	switch {
	case err != nil:
		return err
	case c.JSON:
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
	fmt.Fprintln(w, summaryOf(st))
	return w.Flush()
}

// portWait is how long --wait gives a server that was started just now to open its port.
const portWait = 10 * time.Second

func isStarting(err error, waited time.Duration) bool {
	if said, ok := errors.AsType[*client.ServerError](err); ok {
		return said.Reason == "RECOVERING"
	}
	return waited < portWait && errors.As(err, new(*client.ConnectError))
}

func summaryOf(st node.Status) string {
	pending := slices.DeleteFunc(slices.Clone(st.Groups), func(g node.GroupStatus) bool { return g.Pending == "" })
	switch {
	case st.Cluster == "":
		return fmt.Sprintf("the node is alone, at version %d", st.Version)
	case st.Removed:
		return "this node was removed from the cluster"
	case st.Settled:
		return fmt.Sprintf("the cluster is settled, at version %d", st.Version)
	case len(pending) == 0:
		return "the cluster is not settled yet"
	}
	return fmt.Sprintf("%d of %d groups are not settled, such as %s: %s", len(pending), len(st.Groups), pending[0].Name, pending[0].Pending)
}

const (
	settlePoll     = 200 * time.Millisecond
	settleProgress = 30 * time.Second
)

// awaitSettled returns when nothing is left to move, or the node that is asked has left. It says now and then what it waits for.
func awaitSettled(ctx context.Context, io streams, status func(context.Context) (node.Status, error)) (node.Status, error) {
	for said := time.Now(); ; {
		st, err := status(ctx)
		if err != nil || st.Settled || st.Removed {
			return st, err
		}
		if time.Since(said) > settleProgress {
			said = time.Now()
			fmt.Fprintln(io.err, "waiting:", strings.Join(append([]string{summaryOf(st)}, st.Alarms...), "; "))
		}
		select {
		case <-time.After(settlePoll):
		case <-ctx.Done():
			return st, fmt.Errorf("stopped waiting; the cluster goes on by itself: %s", summaryOf(st))
		}
	}
}
