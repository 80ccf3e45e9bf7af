package node

import (
	"context"

	"github.com/musterdb/muster/engine"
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
