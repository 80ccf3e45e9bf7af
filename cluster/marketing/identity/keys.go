package identity

import (
	"cmp"
	"context"
	"errors"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Entry is what the record has under a key.
type Entry struct {
	Owner string // the id of a contact, which its writer may not have created yet; empty if the key is unknown
	Time  int64  // ms; of the message that named the owner
	Note  string // whatever else its writer must remember. It is deleted and erased with the owner
}

// Entries returns the entry of each key.
func (r Registry) Entries(ctx context.Context, keys []Key) ([]Entry, error) {
	system, err := r.systemBase(ctx)
	if err != nil {
		return nil, err
	}
	rows, err := r.readRows(ctx, system, rowIDs(keys))
	if err != nil {
		return nil, err
	}
	owners := make([]string, len(keys))
	for i, key := range keys {
		owners[i] = rows[string(key)].owner
	}
	owners, err = r.Current(ctx, owners)
	if err != nil {
		return nil, err
	}
	entries := make([]Entry, len(keys))
	for i, key := range keys {
		stored := rows[string(key)]
		entries[i] = Entry{Owner: owners[i], Time: stored.linked, Note: stored.detail}
	}
	return entries, nil
}

func rowIDs(keys []Key) (ids []string) {
	for _, key := range keys {
		if key != "" {
			ids = append(ids, string(key))
		}
	}
	return ids
}

// Claim gives each key that has no owner the contact of the same index, and returns the entries of all. Of concurrent claims, the first
// in the log wins.
func (r Registry) Claim(ctx context.Context, keys []Key, contacts []string) ([]Entry, error) {
	return r.Update(ctx, keys, func(i int, stored Entry) Entry {
		stored.Owner = cmp.Or(stored.Owner, contacts[i])
		return stored
	})
}

const (
	// maxUpdateRounds bounds how often Update tries. In each round, at least one of the requests that compete for a key succeeds.
	maxUpdateRounds = 32
	// swapBytesPerWrite keeps a write within one command of each group, so that no row is deleted without its replacement.
	swapBytesPerWrite = 128 << 10
)

// Update changes the entries of some keys by compare-and-swap, and returns them as they are afterwards. next gets the index of a key and
// its entry, and returns the entry that it wants; one without an owner is not stored. It is called again until it changes nothing, so it
// must be idempotent and must yield to the entries that other requests rightly prefer. A key may occur several times.
func (r Registry) Update(ctx context.Context, keys []Key, next func(i int, stored Entry) Entry) ([]Entry, error) {
	system, err := r.writableSystemBase(ctx)
	if err != nil {
		return nil, err
	}
	for range maxUpdateRounds {
		// The hashes are read first. A row that changes before its values are read then fails the swap.
		hashes, err := r.node.Hashes(ctx, system, rowIDs(keys))
		if err != nil {
			return nil, err
		}
		entries, err := r.Entries(ctx, keys)
		if err != nil {
			return nil, err
		}
		changed := changedRows(keys, entries, next)
		if len(changed) == 0 {
			return entries, nil
		}
		if err := r.swap(ctx, system, changed, hashes); err != nil {
			return nil, err
		}
	}
	return nil, diag.New(diag.Conflict, diag.Span{}, "other requests change the same customer or order all the time").WithHint("send it again")
}

// changedRows applies next to the stored entries, and returns the rows that differ in the end.
func changedRows(keys []Key, stored []Entry, next func(int, Entry) Entry) (changed []row) {
	wanted := make(map[Key]Entry, len(keys))
	for i, key := range keys {
		if key != "" {
			wanted[key] = next(i, cmp.Or(wanted[key], stored[i]))
		}
	}
	for i, key := range keys {
		if entry := wanted[key]; entry.Owner != "" && entry != stored[i] {
			changed = append(changed, row{id: string(key), owner: entry.Owner, linked: entry.Time, detail: entry.Note})
		}
		delete(wanted, key)
	}
	return changed
}

// swap stores the rows that still have their hashes, or still do not exist. It does not say which those were.
func (r Registry) swap(ctx context.Context, system *schema.Schema, rows []row, hashes map[string]uint64) error {
	const bytesPerRow = 128 // beside its texts
	for len(rows) > 0 {
		var parts []change.Part
		count := 0
		for bytes := 0; count < len(rows) && bytes < swapBytesPerWrite; count++ {
			a := &rows[count]
			bytes += bytesPerRow + 2*len(a.id) + len(a.owner) + len(a.detail)
			if hashes[a.id] != 0 {
				deletion := deletionOf(a.id)
				deletion.IfHash = hashes[a.id]
				parts = append(parts, deletion)
			}
		}
		insertion := upsertOf(rows[:count]...)
		insertion.OnlyNew = true
		err := r.write(ctx, system, node.Batch{Whole: true}, append(parts, insertion)...)
		if known, _ := errors.AsType[*diag.Error](err); err != nil && (known == nil || known.Code != diag.Conflict) {
			return err
		}
		rows = rows[count:]
	}
	return nil
}
