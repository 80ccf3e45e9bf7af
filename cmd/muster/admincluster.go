package main

import (
	"context"
	"fmt"
	"time"

	"github.com/alecthomas/kong"

	"github.com/musterdb/muster/cluster/node"
)

// operationFlags are those of every command that changes the cluster.
type operationFlags struct {
	serverFlags
	Wait    bool          `help:"Return when nothing is left to move."`
	Timeout time.Duration `help:"Fail after this long, such as 5m; default no limit. The operation continues in the cluster." placeholder:"TIME"`
}

func (f *operationFlags) operate(ctx context.Context, io streams, op node.Operation) error {
	ctx, cancel, err := f.limited(ctx)
	if err != nil {
		return err
	}
	defer cancel()
	server, err := f.connect(ctx, io)
	if err != nil {
		return err
	}
	message, err := server.Operate(ctx, op)
	if err != nil {
		return err
	}
	if fmt.Fprintln(io.out, message); !f.Wait {
		return nil
	}
	if _, err := f.awaitStatus(ctx, io, server.ClusterStatus, stillMoving); err != nil {
		return err
	}
	if done := doneMessage(op); done != "" {
		fmt.Fprintln(io.out, done)
	}
	return nil
}

// doneMessage ends an operation of which the server has said that it is under way.
func doneMessage(op node.Operation) string {
	switch op.Op {
	case "drain":
		return op.Node + " is drained: it holds no data"
	case "remove":
		return op.Node + " has left the cluster; stop it if it runs, and delete its data folder"
	case "move":
		return op.Group + " has moved to " + op.To
	}
	return ""
}

type adminInitCmd struct {
	operationFlags
	Voters int  `help:"Replication factor: 3 tolerates one failed node, and 5 tolerates two." default:"3"`
	Force  bool `help:"Proceed even if a --join node does not respond, or a cluster expects a member here. This can create two clusters."`
}

// Run makes the server the first node of a cluster. It gives one that was started just now some time.
func (c *adminInitCmd) Run(ctx context.Context, io streams) error {
	for began := time.Now(); ; time.Sleep(settlePoll) {
		err := c.operate(ctx, io, node.Operation{Op: "init", Voters: c.Voters, Force: c.Force})
		if waited := time.Since(began); !isStarting(err, waited) || waited > portWait || ctx.Err() != nil {
			return err
		}
	}
}

type adminClearCmd struct {
	operationFlags
	Node  string `arg:"" optional:"" help:"Name, id or peer address of the node whose alarms are cleared; default all."`
	Force bool   `help:"Also delete the replicas that are kept aside, and let a node that was rolled back vote before it has caught up."`
}

// Run clears the alarms that wait for an operator.
func (c *adminClearCmd) Run(ctx context.Context, io streams) error {
	return c.operate(ctx, io, node.Operation{Op: "clear", Node: c.Node, Force: c.Force})
}

// adminNodeCmd is join, drain and remove.
type adminNodeCmd struct {
	operationFlags
	Node string `arg:"" help:"Name, id or peer address of the node."`
}

// Run carries out the operation that has the command's name.
func (c *adminNodeCmd) Run(ctx context.Context, io streams, line *kong.Context) error {
	return c.operate(ctx, io, node.Operation{Op: line.Selected().Name, Node: c.Node})
}

type adminMoveCmd struct {
	operationFlags
	Group string `arg:"" help:"meta, or d00 to d15."`
	From  string `arg:"" help:"Source node."`
	To    string `arg:"" help:"Destination node."`
}

// Run moves one replica.
func (c *adminMoveCmd) Run(ctx context.Context, io streams) error {
	return c.operate(ctx, io, node.Operation{Op: "move", Group: c.Group, Node: c.From, To: c.To})
}

type adminTransferCmd struct {
	operationFlags
	Group string `arg:"" help:"meta, or d00 to d15."`
	Node  string `arg:"" help:"Voter that becomes the leader."`
}

// Run gives a group another leader.
func (c *adminTransferCmd) Run(ctx context.Context, io streams) error {
	return c.operate(ctx, io, node.Operation{Op: "transfer", Group: c.Group, Node: c.Node})
}

type adminFinalizeCmd struct{ operationFlags }

// Run raises the version of the cluster.
func (c *adminFinalizeCmd) Run(ctx context.Context, io streams) error {
	return c.operate(ctx, io, node.Operation{Op: "finalize"})
}

type adminRecoverCmd struct {
	Data string   `help:"Data folder of a stopped node, to convert to a standalone server." required:"" placeholder:"DIR"`
	From []string `help:"Data folders of other stopped nodes, or copies of them. The most advanced replica of each group is taken." placeholder:"DIR"`
	Yes  bool     `help:"Apply the changes. Without this, the command is a dry run."`
}

// Help is the warning that --help shows.
func (adminRecoverCmd) Help() string {
	return "Use it only if a majority of a group's voters is lost for good. Stop all nodes and copy the folder first."
}

// Run recovers the folder, or says what that would do.
func (c *adminRecoverCmd) Run(ctx context.Context, io streams) error {
	found, err := node.Recovery{Dir: c.Data, Others: c.From, Confirmed: c.Yes}.Run(ctx)
	for _, line := range found {
		fmt.Fprintln(io.out, line)
	}
	if err != nil {
		return err
	}
	fmt.Fprintln(io.out, "writes that only the other nodes had are lost, and writes that were never acknowledged may take effect")
	if !c.Yes {
		fmt.Fprintln(io.out, "nothing was changed; if the other nodes will never be started again, add --yes")
		return nil
	}
	fmt.Fprintln(io.out, "recovered: start the node without --join, run `muster admin init`, and join nodes with empty folders")
	return nil
}
