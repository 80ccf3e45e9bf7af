package describe

import (
	"cmp"
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// NoCampaign is the error of a campaign that does not exist.
func NoCampaign(c *catalog.Catalog, sch *schema.Schema, n ast.Ident) error {
	var names []string
	for _, one := range c.Campaigns(sch.Base) {
		names = append(names, one.Name)
	}
	err := phrase.Unknown(n.At, "campaign", n.Name, names)
	err.Hint = cmp.Or(err.Hint, "SHOW CAMPAIGNS lists those there are")
	return err
}

// columnsOf returns columns of one type.
func columnsOf(typ arrow.DataType, names ...string) []column {
	all := make([]column, len(names))
	for i, name := range names {
		all[i] = column{name, typ}
	}
	return all
}

var (
	campaignColumns = slices.Concat(
		columnsOf(textColumn, "campaign", "state"),
		columnsOf(intColumn, "version", "recipients", "held_out", "waiting", "sent", "held_back", "failed", "fallback_sent"),
		columnsOf(timeColumn, "first_due", "last_due"), columnsOf(textColumn, "last_error"), columnsOf(timeColumn, "created_at", "sent_at"),
		columnsOf(textColumn, "audience"), columnsOf(textColumn, ast.CampaignOptions...), columnsOf(textColumn, "held_back_by"),
		columnsOf(arrow.FixedWidthTypes.Boolean, "retrying"), columnsOf(textColumn, "plain_error"),
	)
	campaignPreviewColumns = slices.Concat(
		columnsOf(textColumn, "variant", "channel"), columnsOf(intColumn, "recipients", "held_out", "duplicates", "unreachable"),
		columnsOf(timeColumn, "first_due", "last_due"), columnsOf(intColumn, "version"),
	)
)

// CampaignPreview answers the dry run of SEND CAMPAIGN.
func CampaignPreview(to Sink, groups []*campaign.Group, version uint64) error {
	rows := make([][]any, len(groups))
	for i, g := range groups {
		rows[i] = []any{orNil(g.Variant), g.Channel, g.Recipients, g.HeldOut, g.Duplicates, g.Unreachable, instantOrNil(g.FirstDue), instantOrNil(g.LastDue), int64(version)}
	}
	return (&Statement{To: to}).table(campaignPreviewColumns, rows...)
}

func (x *Statement) showCampaigns(ctx context.Context, stmt *ast.ShowCampaigns) error {
	sch, err := x.Schema()
	if err != nil {
		return err
	}
	defined, _ := x.Node.Catalog().Definitions(sch.Base)
	triggers := map[string][]*catalog.Trigger{}
	for _, t := range defined.Triggers {
		if t.Campaign != nil {
			triggers[t.Campaign.Name] = append(triggers[t.Campaign.Name], t)
		}
	}
	senders, err := x.Node.TriggerStatus(ctx, sch)
	if err != nil {
		return err
	}
	ledgers, err := x.Node.GuardSummaries(ctx, sch)
	if err != nil {
		x.Warn("a group has not answered, so what it has held back is counted as waiting")
	}
	var rows [][]any
	for _, c := range slices.Backward(defined.Campaigns) {
		if stmt.Name == nil || stmt.Name.Name == c.Name {
			status := campaign.StatusOf(c, triggers[c.Name], senders, ledgers, x.Node.Clock(sch))
			rows = append(rows, campaignRow(c, status, sch, x.Policy(sch).Mask))
		}
	}
	if stmt.Name != nil && rows == nil {
		return NoCampaign(x.Node.Catalog(), sch, *stmt.Name)
	}
	return x.table(campaignColumns, rows...)
}

// campaignRow leaves out a definition that the mask hides. The campaign is still listed, so that anybody can see and stop it.
func campaignRow(c *catalog.Campaign, s campaign.Status, sch *schema.Schema, mask *policy.Mask) []any {
	counts := []any{s.Recipients, s.HeldOut, s.Waiting, s.Sent, s.HeldBack, s.Failed, s.FallbackSent}
	if c.Plan == 0 || c.Plan == 1 && c.State == catalog.CampaignPlanning {
		clear(counts)
	}
	definition := []any{c.Audience}
	for _, option := range ast.CampaignOptions {
		definition = append(definition, orNil(c.Options[option]))
	}
	// What was renamed or dropped since the campaign ended may have been PERSONAL.
	if mask.CheckCampaign(&c.CampaignDefinition) != nil || mask != nil && c.Missing(sch) != "" {
		clear(definition)
	}
	// A receiver's answer may repeat an address.
	if mask != nil && s.Error != "" {
		s.Error = "the reason needs the role personal"
	}
	return slices.Concat([]any{c.Name, s.State, int64(c.Version)}, counts,
		[]any{instantOrNil(s.FirstDue), instantOrNil(s.LastDue), orNil(s.Error), instantOrNil(c.CreatedAt), instantOrNil(c.SentAt)}, definition, []any{orNil(s.HeldBackBy), s.IsFailing, plainOrNil(s.Error)})
}
