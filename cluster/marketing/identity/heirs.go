package identity

import (
	"context"
	"slices"
)

// A person can be merged in one backup, and be erased after a rollback to an earlier one. The later backup then has their data in the
// target of that merge, their heir, so its restore erases the heir.
//
// But an id can be used again after a merge, and the erasure of its new holder must not reach the heir of the old one. The base knows the
// difference when it erases, because it has the record of every merge that no restore has undone. So an erasure notes for each id since
// when its merges are those of the erased person, and a restore follows only the first of these (replay_heirs.go in
// cluster/node/internal/backups).

// findOtherHolders returns the rows by which an id of the forgotten people has led to somebody else. The rows under their own ids must
// be retired already, and their contacts not yet deleted.
func (r Registry) findOtherHolders(ctx context.Context, f *Forgotten) ([]row, error) {
	ids := slices.Clone(f.contacts)
	for _, a := range f.aliases.rows {
		if a.isFormerID() {
			ids = append(ids, a.subject())
		}
	}
	found, err := r.idsWhere(ctx, f.system, distinct(ids), "alias")
	if err != nil || len(found) == 0 {
		return nil, err
	}
	rows, err := r.readRows(ctx, f.system, found)
	if err != nil {
		return nil, err
	}
	own := distinct(slices.Concat(f.contacts, f.unusedAliases()))
	others := slices.DeleteFunc(sortedRows(rows), func(a row) bool { return isAmong(own, a.owner) })
	return r.withoutDeletedPeople(ctx, others, distinct(f.contacts))
}

// withoutDeletedPeople leaves out the rows of those whom an erasure names by a former id, after their contact was deleted. No contact has
// either id then, so the erasure can only mean the person who was merged.
func (r Registry) withoutDeletedPeople(ctx context.Context, rows []row, named []string) (left []row, _ error) {
	var aliases, owners []string
	for _, a := range rows {
		aliases = append(aliases, a.alias)
		owners = append(owners, a.owner)
	}
	owners, err := r.Current(ctx, owners)
	if err != nil {
		return nil, err
	}
	exists, err := r.existing(ctx, distinct(slices.Concat(aliases, owners)))
	if err != nil {
		return nil, err
	}
	for i, a := range rows {
		if !a.isFormerID() || !isAmong(named, a.alias) || exists[a.alias] || exists[owners[i]] {
			left = append(left, a)
		}
	}
	return left, nil
}

func isAmong(sorted []string, id string) bool {
	_, found := slices.BinarySearch(sorted, id)
	return found
}

// heldSince returns node.Person.HeldSince, given the result of reusedAliases. It leaves out the devices and leads that were only linked
// to the people, since these may have been linked to others before.
func (f *Forgotten) heldSince(reusedUntil map[string]int64) map[string]int64 {
	since := map[string]int64{}
	for _, id := range f.contacts {
		since[id] = 0
	}
	for _, a := range f.aliases.rows {
		if a.isFormerID() {
			since[a.subject()] = 0
		}
	}
	for _, a := range f.otherHolders {
		mergedAt := mergeOf(a).At
		switch until, isReused := reusedUntil[a.alias]; {
		case IsAnonymous(a.alias): // a link has no time of its merge to compare with
			delete(since, a.alias)
		case !isReused || mergedAt < until:
			since[a.alias] = max(since[a.alias], mergedAt+1)
		}
	}
	return since
}
