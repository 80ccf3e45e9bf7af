package backups

import (
	"bytes"
	"context"
	"fmt"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// A backup may have an erased id only as the former id of another contact, its heir. The erasure of a former id never erases the
// target, which may be somebody else. So a restore names the heirs.

// describeHeirs returns a warning, or "" if there are none. It must precede the replay, which erases former ids.
func (rs *Restorer) describeHeirs(ctx context.Context, sch *schema.Schema, salt backup.Salt, entries []backup.Erasure) (string, error) {
	system := rs.cat.Annex(sch.Base)
	if system == nil {
		return "", nil
	}
	q := queryOfErased(system.Base, salt, entries)
	if len(q.Hashes) == 0 {
		return "", nil
	}
	found, err := rs.callGroups(ctx, system, findHeirsCall, q)
	if err != nil || len(found) == 0 {
		return "", err
	}
	heirs := make([]string, len(found))
	for i, id := range found {
		heirs[i] = string(id)
	}
	return fmt.Sprintf("ids that were erased after the backup are merged into other contacts in it, which have their data (%s); "+
		"if these are the same people, erase them with DELETE CONTACT … NOW", describeContacts(heirs)), nil
}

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
