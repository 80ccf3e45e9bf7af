package client

import (
	"context"

	"github.com/musterdb/muster/cluster/protocol"
)

// ClusterStatus returns the nodes and groups as the server sees them.
func (c *Client) ClusterStatus(ctx context.Context) (st protocol.Status, err error) {
	err = c.decode(ctx, getRequest("/v1/cluster"), &st)
	return st, err
}

// Operate begins an operator's change of the cluster, and returns what the server says of it.
func (c *Client) Operate(ctx context.Context, op protocol.Operation) (string, error) {
	var answer struct{ Message string }
	err := c.post(ctx, "/v1/cluster", op, &answer)
	return answer.Message, err
}
