package campaign

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// Group is the contacts of a campaign that have one variant and one channel.
type Group struct {
	Variant, Channel string

	Recipients, HeldOut, Duplicates, Unreachable int64
	FirstDue, LastDue                            int64 // ms; 0 without recipients
}

// Preview returns what the plan would store, in at least one group.
func (p *Plan) Preview(ctx context.Context) ([]*Group, error) {
	if err := p.readZones(ctx); err != nil {
		return nil, err
	}
	due, err := p.due()
	if err != nil {
		return nil, err
	}
	census, err := p.Census(ctx)
	if err != nil {
		return nil, err
	}
	q, err := p.beforePlan(fmt.Sprintf("SELECT id, %s AS variant, %s AS channel, %s AS reachable, %s AS held, %s AS due FROM contacts WHERE %s",
		p.variant(), p.channel(), p.reachable(), p.held(), due, p.audience()))
	if err != nil {
		return nil, err
	}
	first := p.Campaign.Channels[0]
	groups := map[[2]string]*Group{}
	err = p.each(ctx, q, func(row []schema.Value) error {
		id, variant, channel, reachable, held, due := row[0].S, row[1].S, row[2].S, row[3].I != 0, row[4].I != 0, row[5].I
		drawn, isDuplicate := census.lotOfDuplicate([]byte(id))
		switch {
		case len(p.shares()) == 0:
		case drawn.share() > 0:
			variant = p.nameOfShare(drawn.share())
		case isDuplicate, row[1].Null(): // the address is in the rest
			return nil
		}
		if !reachable {
			channel = first
		}
		g := groups[[2]string{variant, channel}]
		if g == nil {
			if len(groups) == MaxVariants*len(p.Campaign.Channels) {
				return ErrManyVariants
			}
			g = &Group{Variant: strings.Clone(variant), Channel: strings.Clone(channel)}
			groups[[2]string{g.Variant, g.Channel}] = g
		}
		switch {
		case !reachable:
			g.Unreachable++
		case isDuplicate:
			g.Duplicates++
		case held:
			g.HeldOut++
		default:
			g.Recipients++
			g.FirstDue = min(cmp.Or(g.FirstDue, due), due)
			g.LastDue = max(g.LastDue, due)
		}
		return nil
	})
	if len(groups) == 0 {
		return []*Group{{Channel: first}}, err
	}
	return slices.SortedFunc(maps.Values(groups), func(a, b *Group) int {
		return cmp.Or(cmp.Compare(a.Variant, b.Variant), cmp.Compare(a.Channel, b.Channel))
	}), err
}

// ErrManyVariants refuses to list the variants of a campaign.
var ErrManyVariants = diag.New(diag.Limit, diag.Span{}, "at most %d variants of a campaign can be listed", MaxVariants).
	WithHint("send what differs from contact to contact among the fields")
