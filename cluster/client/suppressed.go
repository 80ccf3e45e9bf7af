package client

import (
	"context"

	"github.com/musterdb/muster/cluster/protocol"
)

// FindSuppressed returns which rows of a block the base would refuse.
func (c *Client) FindSuppressed(ctx context.Context, base string, q protocol.SuppressionQuestion) (a protocol.SuppressionAnswer, err error) {
	err = c.decodePatiently(ctx, loadStep(base, "/loads/suppressed", q), &a)
	return a, err
}
