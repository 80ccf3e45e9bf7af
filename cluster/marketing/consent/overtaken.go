package consent

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/change"
)

// A shard orders a shop's yes by the time of its record, which may be long after the opt-in. A no from between the two that arrives late
// would be dropped as outdated. So it is written again, as the answer to that record.

// mayBeOvertaken returns the parts of a write that have messages, if a shop reports to the base.
func (r Record) mayBeOvertaken(parts []change.Part) (messages []*change.Upsert) {
	for _, part := range parts {
		if upsert, isUpsert := part.(*change.Upsert); isUpsert && upsert.Messages.Times != nil && !upsert.Messages.AreVersions {
			messages = append(messages, upsert)
		}
	}
	if messages == nil || !slices.ContainsFunc(r.node.Catalog().Sources(r.base.Base), func(src *catalog.Source) bool { return r.isShop(src.Name) }) {
		return nil
	}
	return messages
}

// repeatOvertakenNoes runs after the write of some messages.
func (r Record) repeatOvertakenNoes(ctx context.Context, messages *change.Upsert) error {
	channels, err := r.channels()
	if err != nil {
		return err
	}
	repeated := *messages
	repeated.Messages.Times = slices.Clone(messages.Messages.Times)
	overtaken := map[Cell]bool{}
	for _, ch := range channels {
		noes, err := cellsThatSay([]*channel{ch}, messages, no)
		if err != nil {
			return err
		}
		for cell := range noes {
			id, madeAt := string(change.ContactIDs(messages).At(cell.Row)), messages.Messages.Times[cell.Row]
			optIn := r.LatestLifter(ch.definition.Name, scalar.Recipient{Person: personKey(id), Address: scalar.Address{Medium: scalar.Email}})
			if !optIn.IsOptIn() || !r.isShop(optIn.Origin) || optIn.Time > madeAt {
				continue
			}
			stored, _, err := r.node.Contact(linearizable(ctx), r.schema(), id, r.node.Clock(r.base), 0)
			if err != nil {
				return err
			}
			position, written := stored.Positions[cell.Attr], stored.Written[cell.Attr]
			isByProvider := change.IsAuthorship(position) && !change.IsWithdrawn(position) && written <= change.AuthoredAt(position)
			if isByProvider && written > madeAt {
				overtaken[cell] = true
				repeated.Messages.Times[cell.Row] = max(repeated.Messages.Times[cell.Row], written+1)
			}
		}
	}
	if len(overtaken) == 0 {
		return nil
	}
	return r.writeCells(ctx, &repeated, overtaken)
}
