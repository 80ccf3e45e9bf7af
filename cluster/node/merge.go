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
