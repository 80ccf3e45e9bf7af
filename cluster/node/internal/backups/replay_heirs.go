package backups

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A backup may have an erased person merged into another contact, their heir. Their data cannot be told from the heir's own, so a restore
// erases the heir. An id may have been merged several times, by several people. Its erasure has noted which of these it means (heirs.go in
// cluster/marketing/identity).
//
// The heir has asked for no erasure, and the merge may have been a mistake. So it gets no tombstone and no entry in the ledger, and keeps
// its refusals: a load or another backup brings it back without the erased person's data.

// eraseHeirs returns a note for the operator, or "" if there are none. It must precede the replay, which erases the records of merges.
func (rs *Restorer) eraseHeirs(ctx context.Context, sch *schema.Schema, salt backup.Salt, entries []backup.Erasure) (string, error) {
	system := rs.cat.Annex(sch.Base)
	if system == nil {
		return "", nil
	}
	erased := queryOfErased(system.Base, salt, entries)
	heirs, err := rs.findHeirs(ctx, sch, system, erased, heldSinceByKey(salt, entries))
	if err != nil || len(heirs) == 0 {
		return "", err
	}
	q := erasedQuery{LedgerID: erased.LedgerID, Salt: salt}
	for _, id := range heirs {
		q.Hashes = append(q.Hashes, salt.Hash(q.LedgerID, []byte(id)))
	}
	// The system base comes last, because a replay that is begun again finds the heirs by its rows.
	for _, base := range []*schema.Schema{sch, system} {
		q.Base = base.Base
		if err := rs.replayIn(ctx, base, q, change.NoTombstone); err != nil {
			return "", fmt.Errorf("erase the contacts of base %s into which erased people were merged: %w", rs.cat.ShownName(sch), err)
		}
	}
	return fmt.Sprintf("contacts into which the backup has merged a person who was erased later are erased too (%s); "+
		"if one is somebody else, load it again, or take it from a backup from before the merge", describeContacts(heirs)), nil
}

// findHeirs leaves out those that are erased themselves.
func (rs *Restorer) findHeirs(ctx context.Context, sch, system *schema.Schema, erased erasedQuery, heldSince map[uint64]int64) ([]string, error) {
	if len(erased.Hashes) == 0 || len(heldSince) == 0 {
		return nil, nil
	}
	// The last merge of an id is the row under that id. Earlier ones have it as a value.
	last, err := rs.callGroups(ctx, system, findErasedCall, erased)
	if err != nil {
		return nil, err
	}
	earlier, err := rs.callGroups(ctx, system, findAliasesCall, erased)
	if err != nil || len(last)+len(earlier) == 0 {
		return nil, err
	}
	var rows []string
	for _, id := range slices.Concat(last, earlier) {
		rows = append(rows, string(id))
	}
	merges, err := rs.readMerges(ctx, system, rows)
	if err != nil {
		return nil, err
	}
	wanted := erased.wanted()
	isErased := func(id string) bool { return wanted[erased.Salt.Hash(erased.LedgerID, []byte(id))] }
	ofErased := map[string]recordedMerge{} // by source
	for _, m := range merges {
		since, isKnown := heldSince[change.TombstoneKey([]byte(m.source))]
		if !isKnown || !isErased(m.source) || m.at < since {
			continue
		}
		// Whoever had the id after the first merge was somebody else again.
		if first, isFound := ofErased[m.source]; !isFound || m.at < first.at {
			ofErased[m.source] = m
		}
	}
	heirs, err := rs.lastTargets(ctx, sch, system, slices.Collect(maps.Values(ofErased)))
	return slices.DeleteFunc(heirs, isErased), err
}

// heldSinceByKey returns the backup.Erasure.HeldSince of ids, by the keys of their tombstones. An erasure removes the records of all
// merges of its id, so a repeated one knows less than the first. Hence the latest time counts, and none does if one erasure has none.
func heldSinceByKey(salt backup.Salt, entries []backup.Erasure) map[uint64]int64 {
	heldSince := map[uint64]int64{}
	var unknown []uint64
	for _, e := range entries {
		if e.Kind() != backup.Tombstone {
			continue
		}
		key := salt.TombstoneKey(e)
		if since, isKnown := e.HeldSince(); isKnown {
			heldSince[key] = max(heldSince[key], since)
		} else {
			unknown = append(unknown, key)
		}
	}
	for _, key := range unknown {
		delete(heldSince, key)
	}
	return heldSince
}
