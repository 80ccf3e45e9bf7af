package node

import (
	"context"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/storage/schema"
)

// PutChannel stores both parts of a channel in one command. define is called again if the schema changes meanwhile.
func (n *Node) PutChannel(ctx context.Context, base string, define func(*schema.Schema) (*schema.Segment, *catalog.Channel, error)) (*schema.Schema, error) {
	var change catalog.SegmentChange
	edit := func(now *schema.Schema) (_ *schema.Schema, err error) {
		change.Version = now.Version
		change.Segment, change.Channel, err = define(now)
		if err != nil {
			return nil, err
		}
		next := now.Clone()
		next.PutDefinition(change.Segment)
		return next, nil
	}
	return n.changeSchemaWith(ctx, base, n.keepingViews(ctx, edit), func(now, _ *schema.Schema) (*catalogCommand, error) {
		return &catalogCommand{Op: catalog.OpPutSegment, Base: now.Base, Name: now.Name, Change: &change}, nil
	})
}
