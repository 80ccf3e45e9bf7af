package node

import (
	"context"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/storage/schema"
)

// ChangeMerge carries out one of the catalog's operations on the journal of a merge.
func (n *Node) ChangeMerge(ctx context.Context, base schema.BaseID, op catalog.Op, ch *catalog.MergeChange) (catalog.Merge, error) {
	res, err := n.proposeCatalog(ctx, &catalogCommand{Op: op, Base: base, Merge: ch})
	return res.Merge, err
}

// AddIdentities gives a base a system base that can hold the whole record of identities, and returns that.
func (n *Node) AddIdentities(ctx context.Context, sch *schema.Schema) (*schema.Schema, error) {
	res, err := n.proposeCatalog(ctx, &catalogCommand{Op: catalog.OpAddIdentities, Name: sch.Name, Base: sch.Base})
	return res.Schema, err
}
