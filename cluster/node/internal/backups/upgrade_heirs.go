package backups

import (
	"bytes"
	"context"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
)

// findHeirsCall is made only by nodes of 0.3.0, for a warning of their online restores. It goes when catalog.FloorVersion is raised.
const findHeirsCall rpc.GroupCall[erasedQuery, [][]byte] = "find-heirs"

// findHeirsHere returns the owners of the wanted ids in the group's shard of a system base, unless they are wanted themselves.
func findHeirsHere(ctx context.Context, g fsm.Replica, q erasedQuery) (heirs [][]byte, _ error) {
	if err := g.ReadIndex(ctx); err != nil {
		return nil, err
	}
	shard := g.State.Shard(q.Base)
	if shard == nil {
		return nil, nil
	}
	wanted := q.wanted()
	isErased := func(id []byte) bool { return wanted[q.Salt.Hash(q.LedgerID, id)] }
	err := shard.Read(func(v *storage.View) error {
		var buf column.TextBuffer
		for row := range uint32(v.Rows()) {
			if !v.Alive(row) || !isErased(v.ID(row)) {
				continue
			}
			col, i := v.Cell(catalog.AnnexOwner, row)
			if col == nil {
				continue
			}
			if owner := col.TextIn(&buf, i); len(owner) > 0 && !isErased(owner) {
				heirs = append(heirs, bytes.Clone(owner))
			}
		}
		return nil
	})
	return heirs, err
}
