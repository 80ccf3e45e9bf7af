package node

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Finding contacts by the value of an attribute, such as an e-mail address. A holder is a contact that has the value.

type holdersRequest struct {
	Attr   schema.AttrID
	Values []string
}

type holdersAnswer struct {
	Holders    []engine.Holder
	Incomplete bool
}

var holdersInspection = inspection[holdersRequest, holdersAnswer]{"holders", readHolders}

func readHolders(_ context.Context, in inspected, q holdersRequest) (a holdersAnswer, _ error) {
	for _, g := range in.groups {
		shard := g.sm.Shard(in.schema.Base)
		if shard == nil {
			continue
		}
		holders, complete, err := shard.Holders(q.Attr, q.Values)
		if err != nil {
			return a, err
		}
		a.Holders = append(a.Holders, holders...)
		a.Incomplete = a.Incomplete || !complete
	}
	return a, nil
}

// Holders is engine.Shard.Holders for a base. Each shard keeps an index of the attribute from then on.
func (n *Node) Holders(ctx context.Context, sch *schema.Schema, attr schema.AttrID, values []string) (holders []engine.Holder, complete bool, err error) {
	fragments, err := holdersInspection.read(ctx, n, groupsOfBase(sch), sch, holdersRequest{attr, values})
	complete = true
	for _, found := range fragments {
		holders = append(holders, found.Holders...)
		complete = complete && !found.Incomplete
	}
	return holders, complete, err
}

var formerHoldersInspection = inspection[holdersRequest, []engine.FormerHolder]{"former holders", readFormerHolders}

func readFormerHolders(_ context.Context, in inspected, q holdersRequest) (all []engine.FormerHolder, _ error) {
	for _, g := range in.groups {
		if shard := g.sm.Shard(in.schema.Base); shard != nil {
			holders, err := shard.FormerHolders(q.Attr, q.Values)
			if err != nil {
				return nil, err
			}
			all = append(all, holders...)
		}
	}
	return all, nil
}

// FormerHolders is engine.Shard.FormerHolders for a base.
func (n *Node) FormerHolders(ctx context.Context, sch *schema.Schema, attr schema.AttrID, addresses []string) ([]engine.FormerHolder, error) {
	if !n.NotesAddresses(sch) {
		return nil, nil
	}
	fragments, err := formerHoldersInspection.read(ctx, n, groupsOfBase(sch), sch, holdersRequest{attr, addresses})
	return slices.Concat(fragments...), err
}

// NotesAddresses says whether the shards of a base remember former addresses.
func (n *Node) NotesAddresses(sch *schema.Schema) bool {
	return n.cat.ClusterVersion() >= catalog.VersionOfSafeDefaults && !catalog.IsHidden(sch.Name)
}

// writesTexts says whether a part may replace an address.
func writesTexts(part change.Part) bool {
	contacts, isContacts := part.(*change.Upsert)
	return isContacts && slices.ContainsFunc(contacts.Cols, func(c change.Column) bool { return c.Type.Kind == schema.KindText })
}
