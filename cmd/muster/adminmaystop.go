package main

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/musterdb/muster/cluster/node"
)

type adminMayStopCmd struct {
	operationFlags
	Node string `arg:"" help:"Name, id or peer address of the node." env:"MUSTER_NAME"`
	JSON bool   `help:"Print the answer as JSON."`
}

// Help explains the exit codes.
func (adminMayStopCmd) Help() string {
	return "The exit code is 0 if all groups would go on without the node, 4 if not, and 5 if a group has no leader. With --wait the command returns when the answer is yes."
}

// Run judges the status itself, so that it can ask the release before, which an upgrade begins with.
func (c *adminMayStopCmd) Run(ctx context.Context, io streams) error {
	ctx, cancel, err := c.limited(ctx)
	if err != nil {
		return err
	}
	defer cancel()
	server, err := c.connect(ctx, io)
	if err != nil {
		return err
	}
	return c.ask(ctx, io, server.ClusterStatus)
}

func (c *adminMayStopCmd) ask(ctx context.Context, io streams, status statusSource) error {
	var answer node.StopAnswer
	var unknown error
	st, err := c.awaitStatus(ctx, io, status, func(st node.Status) string {
		answer, unknown = node.MayStop(st, c.Node)
		return answer.Reason
	})
	switch {
	case unknown != nil:
		return unknown
	case answer.Node == "":
		return err
	case c.JSON:
		if err := json.NewEncoder(io.out).Encode(answer); err != nil {
			return err
		}
	case answer.MayStop:
		fmt.Fprintln(io.out, answer.Node, "may stop")
	default:
		fmt.Fprintln(io.out, answer.Node, "may not stop:", answer.Reason)
	}
	if err == nil && !answer.MayStop {
		return &exitError{code: unwellCode(st)}
	}
	return err
}
