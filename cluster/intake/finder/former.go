package finder

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// FormerHolders returns who has had each of some folded addresses in an attribute, before a merge or a correction. A present holder
// wins over these.
func FormerHolders(ctx context.Context, n *node.Node, sch *schema.Schema, attr schema.Attribute, addresses []string) (map[string][]ingest.FormerHolder, error) {
	return holdersBefore(ctx, n, sch, attr, addresses, false)
}

// PossibleOwners is FormerHolders for [Repeats]. It adds those whose address was cleared: they get no new row, but still have their events.
func PossibleOwners(ctx context.Context, n *node.Node, sch *schema.Schema, attr schema.Attribute, addresses []string) (map[string][]ingest.FormerHolder, error) {
	return holdersBefore(ctx, n, sch, attr, addresses, true)
}

func holdersBefore(ctx context.Context, n *node.Node, sch *schema.Schema, attr schema.Attribute, addresses []string, withCleared bool) (map[string][]ingest.FormerHolder, error) {
	addresses = slices.DeleteFunc(slices.Clone(addresses), func(address string) bool { return !IsAddress(address) })
	if len(addresses) == 0 || attr.Type.Kind != schema.KindText || attr.ID == schema.AttrIDOf {
		return nil, nil
	}
	addresses = slices.Compact(slices.Sorted(slices.Values(addresses)))
	sought := slices.Clip(addresses)
	for i := 0; i < len(addresses) && withCleared; i++ {
		sought = append(sought, storage.ClearedAddress(addresses[i]))
	}
	found, err := n.FormerHolders(ctx, sch, attr.ID, sought)
	if err != nil || len(found) == 0 {
		return nil, err
	}
	registry := identity.Of(n, sch)
	mergedIDs := make([]string, len(found))
	for i := range found {
		mergedIDs[i] = found[i].MergedID
	}
	current, err := registry.Current(ctx, mergedIDs)
	if err != nil {
		return nil, err
	}
	byHash := map[string]string{}
	for i, hash := range sought[len(addresses):] {
		byHash[hash] = addresses[i]
	}
	holders := map[string][]ingest.FormerHolder{}
	for i, h := range found {
		if current[i] != h.ID { // somebody else has that id now
			h.MergedID = ""
		}
		address := cmp.Or(byHash[h.Address], Folded(h.Address))
		holders[address] = append(holders[address], ingest.FormerHolder{ID: h.ID, Until: h.Until, MergedID: h.MergedID})
	}
	// The rows of an erased person who had the address too must not be stored with anybody else.
	erased, err := registry.ErasuresOfAddresses(ctx, slices.Collect(maps.Keys(holders)))
	for address := range erased {
		delete(holders, address)
	}
	return holders, err
}

// Unheld returns those of some folded addresses that no contact has in an attribute.
func Unheld(ctx context.Context, n *node.Node, sch *schema.Schema, attr schema.Attribute, addresses []string) ([]string, error) {
	if len(addresses) == 0 {
		return nil, nil
	}
	isHeld := map[string]bool{}
	err := New(n).EachHolder(ctx, sch.Name, attr.Name, addresses, func(address, _ string) { isHeld[address] = true })
	return slices.DeleteFunc(addresses, func(address string) bool { return isHeld[address] }), err
}

// addFormerHolders fills Match.Former for the values that nobody has.
func (f *Finder) addFormerHolders(ctx context.Context, s *search, found []ingest.Match) error {
	var unknown []string
	for i := range found {
		if found[i].IsNobody() {
			unknown = append(unknown, Folded(s.Values[i]))
		}
	}
	holders, err := FormerHolders(ctx, f.node, s.sch, s.attr, unknown)
	for i := 0; i < len(found) && len(holders) > 0; i++ {
		found[i].Former = holders[Folded(s.Values[i])]
	}
	return err
}
