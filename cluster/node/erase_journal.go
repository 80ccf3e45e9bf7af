package node

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/storage/schema"
)

// A condition no longer finds the contacts that it has deleted. So their ids are in the catalog from before the deletion until the last
// step of their erasure, which purges the catalog's log.

// journalIDsPerCommand keeps a command within its limit, even if JSON escapes every byte of the longest ids.
const journalIDsPerCommand = 128

// BeginErasure notes contacts that are about to be deleted and erased.
func (n *Node) BeginErasure(ctx context.Context, sch *schema.Schema, ids []string) error {
	return n.noteErasure(ctx, sch, ids, func(page []string) *catalog.ErasureChange { return &catalog.ErasureChange{Begun: page} })
}

// endErasure removes those of some contacts from the journal that are in it.
func (n *Node) endErasure(ctx context.Context, sch *schema.Schema, ids [][]byte) error {
	begun := n.cat.Erasing(sch.Base)
	var done []string
	for _, id := range ids {
		if i, found := slices.BinarySearch(begun, string(id)); found {
			done = append(done, begun[i])
		}
	}
	return n.noteErasure(ctx, sch, done, func(page []string) *catalog.ErasureChange { return &catalog.ErasureChange{Done: page} })
}

func (n *Node) noteErasure(ctx context.Context, sch *schema.Schema, ids []string, change func([]string) *catalog.ErasureChange) error {
	for page := range slices.Chunk(ids, journalIDsPerCommand) {
		if _, err := n.proposeCatalog(ctx, &catalogCommand{Op: catalog.OpNoteErasure, Base: sch.Base, Erasure: change(page)}); err != nil {
			return err
		}
	}
	return nil
}

// UnfinishedErasures returns the contacts that an erasure has deleted before it was cut off. It leaves out those that exist, which may
// have been created again on purpose.
func (n *Node) UnfinishedErasures(ctx context.Context, sch *schema.Schema) (deleted []string, _ error) {
	if err := n.SyncCatalog(ctx); err != nil {
		return nil, err
	}
	for page := range slices.Chunk(n.cat.Erasing(sch.Base), erasedIDsPerCommand) {
		exists, err := n.Known(ctx, sch, page)
		if err != nil {
			return nil, err
		}
		for i, id := range page {
			if !exists[i] {
				deleted = append(deleted, id)
			}
		}
	}
	return deleted, nil
}

// BasesWithErasures returns the bases whose journals are not empty. It returns none while a node is down, since no erasure can end then.
func (n *Node) BasesWithErasures() []*schema.Schema {
	bases := n.cat.ErasingBases()
	if len(bases) == 0 || len(n.member.NodesDown()) > 0 {
		return nil
	}
	return bases
}
