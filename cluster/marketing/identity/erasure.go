package identity

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/node"
)

// Erase removes forgotten and deleted contacts from all disks, under all their ids, and from backups when these are restored. existed says
// that the contacts were there until this statement, which therefore repeats no erasure that was cut off.
func (r Registry) Erase(ctx context.Context, f Forgotten, existed bool) error {
	ids := slices.Concat(f.contacts, f.unusedAliases())
	person := node.Person{Reused: f.reusedAliases(r.node.Clock(r.base)), Tombstones: f.bare}
	person.HeldSince = f.heldSince(person.Reused)
	for _, id := range ids {
		person.IDs = append(person.IDs, []byte(Key(id).Tombstone()))
	}
	// Purging the system base rewrites all groups. Without sources, it has never had an id for which it has no row.
	unnamed := existed && len(f.aliases.rows) == 0 && !f.wereAliases && !r.node.Catalog().HadSource(r.base.Base)
	if f.system == nil || unnamed {
		return r.node.ErasePerson(ctx, r.base, person)
	}
	// The retired rows of other people go too, if they have one of these ids: an id that is erased needs no trace.
	retired, err := r.idsWhere(ctx, f.system, ids, "owner", "alias")
	if err != nil {
		return err
	}
	person.InSystemBase = true
	person.SystemRows = retired
	return r.node.ErasePerson(ctx, r.base, person)
}

// IDsInBackup returns the ids under which a backup that was taken at an instant may have the forgotten people. Both times are in ms.
func (f *Forgotten) IDsInBackup(taken, now int64) []string {
	ids := slices.Concat(f.contacts, f.unusedAliases())
	for id, heldUntil := range f.reusedAliases(now) {
		if taken <= heldUntil {
			ids = append(ids, id)
		}
	}
	return distinct(ids)
}

// reusedAliases returns the aliases that are somebody else's by now, each with until when it was the forgotten person's.
func (f *Forgotten) reusedAliases(now int64) map[string]int64 {
	until := map[string]int64{}
	for _, a := range f.aliases.rows {
		if f.aliases.reused[a.subject()] {
			id := Key(a.subject()).Tombstone()
			until[id] = max(until[id], a.heldUntil(now))
		}
	}
	return until
}
