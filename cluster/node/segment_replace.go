package node

import (
	"context"

	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// CREATE OR REPLACE of a static segment fills a new segment beside the old one. A contact that is in both is staying, and must keep
// the instant at which it was first added. Members are stored as a hidden attribute whose value is that instant.

// replacement names the members of a static segment, and those of the one that is built to take its place.
type replacement struct{ Old, New schema.AttrID }

type stayingRequest struct {
	Of    replacement
	Chunk int
}

type stayingAnswer struct {
	Members *change.Upsert // nil if nobody stays
	Chunks  int            // of the shard
}

// stayingInspection reads one chunk of one group.
var stayingInspection = inspection[stayingRequest, stayingAnswer]{"staying members", func(_ context.Context, in inspected, q stayingRequest) (a stayingAnswer, _ error) {
	shard := in.groups[0].sm.Shard(in.schema.Base)
	if shard == nil {
		return a, nil
	}
	pin, err := shard.Pin()
	if err != nil {
		return a, err
	}
	defer pin.Release()
	return stayingAnswer{q.Of.staying(pin.View(), q.Chunk), pin.View().Chunks()}, nil
}}

// staying returns the change that gives the contacts of a chunk who are in both segments their old instants, or nil.
func (r replacement) staying(view *storage.View, chunk int) *change.Upsert {
	old := view.Members(r.Old, chunk)
	if old == nil {
		return nil
	}
	var ids change.Strings
	instants := change.Column{ID: uint32(r.New), Type: schema.MemberType}
	old.Each(func(place int, ms int64) {
		row := uint32(chunk*schema.ChunkRows + place)
		if _, stays := view.Joined(r.New, row); stays {
			ids.Append(view.ID(row))
			instants.Ints = append(instants.Ints, ms)
		}
	})
	if ids.Len() == 0 {
		return nil
	}
	return &change.Upsert{Existing: true, IDs: ids, Cols: []change.Column{instants}}
}

// KeepInstants gives the members of a static segment that is being built the instants at which they were added to the one that it is
// to replace. The arguments are the hidden attributes of the two.
func (n *Node) KeepInstants(ctx context.Context, sch *schema.Schema, old, built schema.AttrID) error {
	return forGroups(groupsOfBase(sch), func(_ int, id groupID) error {
		// One chunk at a time bounds the size of an answer. The first answer says how many chunks there are.
		for chunk, chunks := 0, 1; chunk < chunks; chunk++ {
			answers, err := stayingInspection.read(ctx, n, []groupID{id}, sch, stayingRequest{replacement{old, built}, chunk})
			if err != nil {
				return err
			}
			chunks = answers[0].Chunks
			if answers[0].Members == nil {
				continue
			}
			if err := n.writeStaying(ctx, id, sch, answers[0].Members); err != nil {
				return err
			}
		}
		return nil
	})
}

// writeStaying writes the members of a chunk in batches as large as those of Rewrite.
func (n *Node) writeStaying(ctx context.Context, id groupID, sch *schema.Schema, members *change.Upsert) error {
	batches := (members.IDs.Len() + rewriteRows - 1) / rewriteRows
	for _, batch := range change.Cut(&change.Change{Parts: []change.Part{members}}, batches) {
		if _, err := n.writeGroup(ctx, id, sch, batch, Batch{}); err != nil {
			return err
		}
	}
	return nil
}
