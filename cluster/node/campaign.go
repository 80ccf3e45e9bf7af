package node

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/fields"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// ChangeCampaign changes a campaign and its triggers, and returns when this node's catalog has the change.
func (n *Node) ChangeCampaign(ctx context.Context, sch *schema.Schema, ch *catalog.CampaignChange) error {
	_, err := n.proposeCatalog(ctx, &catalogCommand{Op: catalog.OpChangeCampaign, Name: sch.Name, Base: sch.Base, Campaign: ch})
	return err
}

// GoWhileLeadingCatalog is WhileLeadingCatalog in the background, until the node stops. The stop waits for run.
func (n *Node) GoWhileLeadingCatalog(run func(context.Context)) {
	n.maintenance.loops.Go(func() { n.WhileLeadingCatalog(n.running, run) })
}

// AwaitSenders returns when no request of a campaign can begin that its present state forbids.
func (n *Node) AwaitSenders(ctx context.Context, c *catalog.Campaign) error {
	return n.delivery.AwaitSenders(ctx, c)
}

// EachClaim calls use with the claims of a campaign on a channel: the addresses that it has mailed.
func EachClaim(ctx context.Context, n *Node, c *catalog.Campaign, channel string, use func(guard.Claim)) error {
	return n.delivery.Claims(ctx, c.Base, c.ClaimsOn(channel), use)
}

// RecordedUnanswered returns the keys of a rescheduled campaign's mails that a merge has recorded, and that are still to be repeated.
func RecordedUnanswered(ctx context.Context, n *Node, c *catalog.Campaign) ([]guard.Key, error) {
	return n.delivery.RecordedUnanswered(ctx, c)
}

// GiveUpUnanswered records the unanswered mails of a campaign's earlier plans that were not repeated.
func GiveUpUnanswered(ctx context.Context, n *Node, c *catalog.Campaign) error {
	return n.delivery.GiveUpUnanswered(ctx, c)
}

// SelectFresh implements delivery.Host.
func (h host) SelectFresh(ctx context.Context, base schema.BaseID, query func(*schema.Schema) (*plan.Query, error), emit func(arrow.Record) error) error {
	_, err := h.n.computeList(ctx, base, query, func(ctx context.Context, _ *schema.Schema, q *plan.Query, run fields.Select) ([]fields.Values, error) {
		return nil, run(ctx, q, emit)
	})
	return err
}
