package main

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/node"
)

type backupPlanCmd struct {
	backupChoice
	Node   []string `help:"Nodes of the new cluster, with their peer addresses and zones." required:"" placeholder:"NAME=HOST:PORT[@ZONE]"`
	Voters int      `help:"Copies of each group: 3 or 5." default:"3"`
	Base   *string  `help:"Restore only this base." placeholder:"NAME"`
	Plan   string   `help:"File to write the plan to." required:"" placeholder:"FILE"`
}

// Help is the example that --help shows.
func (backupPlanCmd) Help() string {
	return "Example:\n  muster admin backup plan --from /backups --plan plan.json --node a=a:7201,b=b:7201,c=c:7201,d=d:7201\n\n" +
		"Copy the file to every machine, and run there:\n  muster admin backup restore --from /backups --plan plan.json --name NODE --data DIR"
}

// Run writes the plan and says what each node gets.
func (c *backupPlanCmd) Run(ctx context.Context, io streams) error {
	nodes, err := plannedNodes(c.Node)
	if err != nil {
		return err
	}
	_, m, err := c.open(ctx)
	if err != nil {
		return err
	}
	plan, err := node.PlanRestore(m, c.Base, c.Voters, nodes)
	if err != nil {
		return err
	}
	if err := writeNewFile(c.Plan, plan.Encode(), "folders may have been restored by it"); err != nil {
		return err
	}
	for _, n := range nodes {
		fmt.Fprintf(io.out, "%s gets %d of %d groups\n", n.Name, len(plan.Groups(n.Name)), placement.Meta)
	}
	_, err = fmt.Fprintf(io.out, "the plan for backup %s is in %s; restore every node by it\n", m.ID, c.Plan)
	return err
}

func plannedNodes(given []string) (nodes []node.PlannedNode, _ error) {
	for _, text := range given {
		name, rest, named := strings.Cut(text, "=")
		address, zone, zoned := strings.Cut(rest, "@")
		if !named || name == "" || zoned && zone == "" {
			return nil, usagef("--node: %q is not a node; write NAME=HOST:PORT, or NAME=HOST:PORT@ZONE", text)
		}
		if err := checkPeerAddress(address); err != nil {
			return nil, err
		}
		nodes = append(nodes, node.PlannedNode{Name: name, Address: address, Zone: zone})
	}
	return nodes, nil
}

// byPlan writes the folder of one node of a cluster.
func (c *backupRestoreCmd) byPlan(ctx context.Context, io streams) error {
	switch {
	case c.Plan == nil || c.Name == "":
		return usagef("--plan and --name must be used together; muster admin backup plan makes a plan")
	case c.Base != nil:
		return usagef("the plan says which base is restored; give --base to muster admin backup plan")
	}
	text, err := os.ReadFile(*c.Plan)
	if err != nil {
		return fmt.Errorf("--plan: %w", err)
	}
	plan, err := node.ReadRestorePlan(text)
	if err != nil {
		return fmt.Errorf("%s: %w", *c.Plan, err)
	}
	if c.ID != "" && c.ID != plan.Backup() {
		return usagef("%s is a plan for the backup %s, not for %s; name no backup, or make a new plan", *c.Plan, plan.Backup(), c.ID)
	}
	c.ID = plan.Backup()
	store, m, err := c.open(ctx)
	if err != nil {
		return err
	}
	self, err := plan.Restore(ctx, store, c.Name, c.Data)
	if err != nil {
		return err
	}
	warnOfRestore(ctx, io, store, m, plan.Base())
	options := "--peer " + self.Address
	if self.Zone != "" {
		options += " --zone " + self.Zone
	}
	options += triggerAdvice(ctx, store, m, plan.Base())
	_, err = fmt.Fprintf(io.out, "%d groups of backup %s are restored for %s; start it with: muster serve --data %s --certs DIR %s\n",
		len(plan.Groups(c.Name)), c.ID, self.Name, c.Data, options)
	return err
}
