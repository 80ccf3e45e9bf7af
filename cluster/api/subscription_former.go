package api

import (
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/intake/finder"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// addFormerHolders gives a dated refusal of an address that nobody has to the contact that had it then.
func (x *execution) addFormerHolders(ctx context.Context, batch *choiceBatch, s *write.BoundSubscription, sch *schema.Schema) error {
	if batch.common.IsLatest || batch.common.Kind == tables.Subscribe || batch.common.IsOfAddress() {
		return nil
	}
	var attributes []string
	for i := range sch.Channels {
		if ch := &sch.Channels[i]; (s.Channel == nil || ch.Name == s.Channel.Name) && !slices.Contains(attributes, ch.Address) {
			attributes = append(attributes, ch.Address)
		}
	}
	addresses := make([]string, len(s.Addresses))
	for i, address := range s.Addresses {
		addresses[i] = finder.Folded(address)
	}
	byKey := map[int64][]ingest.FormerHolder{}
	for _, name := range attributes {
		attr, _ := sch.Attr(name)
		holders, err := finder.FormerHolders(ctx, x.node, sch, attr, addresses)
		if err != nil {
			return err
		}
		free, err := finder.Unheld(ctx, x.node, sch, attr, slices.Collect(maps.Keys(holders)))
		if err != nil {
			return err
		}
		for _, address := range free {
			key := scalar.AddressOf([]byte(address)).Key
			byKey[key] = append(byKey[key], holders[address]...)
		}
	}
	for i := 0; i < len(batch.subjects) && len(byKey) > 0; i++ {
		subject := &batch.subjects[i]
		holder, _ := ingest.HolderAt(byKey[subject.address.Key], subject.time)
		subject.formerHolder = holder.ID
	}
	return nil
}
