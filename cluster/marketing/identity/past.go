package identity

import (
	"context"
	"maps"
	"slices"
	"unicode/utf8"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Past is what has become of the contacts that had an id. Messages and rows come late and again, and find their person by it.
type Past struct {
	Merges   []Merge // the newest first
	Deletion node.Deletion
	Exists   bool   // a contact has the id now
	Owner    string // of a visitor or a lead, who gets what is newer than the merge
	// Suppressed says that every write refuses the id. Only Pasts sets it, and then nothing else.
	Suppressed bool
}

// ListOf returns the ids of a part in the form that a Registry takes.
func ListOf(ids *change.Strings) []string { return ids.AppendTo(nil) }

// Merged returns the past of those ids that were merged away.
func (r Registry) Merged(ctx context.Context, ids []string) (map[string]Past, error) {
	system, err := r.systemBase(ctx)
	if err != nil || system == nil {
		return nil, err
	}
	rows, err := r.readRows(ctx, system, contactIDs(ids))
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	merged := slices.Collect(maps.Keys(rows))
	exists, err := r.existing(ctx, merged)
	if err != nil {
		return nil, err
	}
	deletions, err := r.node.Deletions(ctx, r.base, merged)
	if err != nil {
		return nil, err
	}
	targets := make([]string, len(merged))
	for i, id := range merged {
		targets[i] = mergeOf(rows[id]).Into
	}
	targets, err = r.Current(ctx, targets)
	if err != nil {
		return nil, err
	}
	pasts := make(map[string]Past, len(merged))
	for i, id := range merged {
		merges, err := r.mergesOf(ctx, system, rows[id])
		if err != nil {
			return nil, err
		}
		merges[0].Into = targets[i]
		past := Past{Merges: merges, Deletion: deletions[id], Exists: exists[id]}
		if IsAnonymous(id) {
			past.Owner = rows[id].owner
		}
		pasts[id] = past
	}
	return pasts, nil
}

// mergesOf returns the merge of a row, and the earlier ones of the same id as far as their targets have not been deleted.
func (r Registry) mergesOf(ctx context.Context, system *schema.Schema, newest row) ([]Merge, error) {
	merges := []Merge{mergeOf(newest)}
	for at := merges[0].Earlier; at != 0 && len(merges) < maxChain; at = merges[len(merges)-1].Earlier {
		id := earlierID(newest.id, at)
		rows, err := r.readRows(ctx, system, []string{id})
		if err != nil || len(rows) == 0 {
			return merges, err
		}
		merges = append(merges, mergeOf(rows[id]))
	}
	return merges, nil
}

// mergeAfter returns the merge of the person who had the id at a time, or of the last who had it before. It is nil if that is unknown.
func (p Past) mergeAfter(ms int64) *Merge {
	for i := range p.Merges {
		if m := &p.Merges[i]; m.Earlier == 0 || ms > m.Earlier {
			return m
		}
	}
	return nil
}

// RedirectOf returns the merge that a message follows, or nil if it stays with its id. earliest is as change.Messages.Earliest. A
// message from after the merge creates the id again, unless its sender is one that never learns of merges and no contact has the id.
func (p Past) RedirectOf(earliest int64, senderKeepsIDs bool) *Merge {
	m := p.mergeAfter(earliest)
	switch {
	case m == nil, p.Deletion.At != 0 && earliest <= p.Deletion.At: // the tombstone of the id drops it
		return nil
	case m.Redirects && earliest <= m.At, senderKeepsIDs && !p.Exists:
		return m
	}
	return nil
}

// Ref is the id of a contact, or the Tombstone of a key, in a message.
type Ref struct {
	ID       string
	Earliest int64 // as change.Messages.Earliest; 0 if it is not known
}

// WereErased says for each reference whether its id is suppressed, or was deleted after the message was made. Shards do this check for
// rows. It must be done here for whatever goes into the system base.
func (r Registry) WereErased(ctx context.Context, refs []Ref) ([]bool, error) {
	var ids []string
	for _, ref := range refs {
		if ref.ID != "" && len(ref.ID) <= schema.MaxIDBytes && utf8.ValidString(ref.ID) {
			ids = append(ids, ref.ID)
		}
	}
	deletions, err := r.node.Deletions(ctx, r.base, ids)
	if err != nil {
		return nil, err
	}
	suppressions := r.node.Catalog().Suppressions(r.base.Base)
	erased := make([]bool, len(refs))
	for i, ref := range refs {
		deletion, deleted := deletions[ref.ID]
		switch {
		case suppressions.Has("id", []byte(suppressedAs(ref.ID))):
			erased[i] = true
		case ref.Earliest == 0:
			// The time is unknown, so the message is taken to be old, unless the contact has been created again.
			erased[i] = deleted && !deletion.Returned
		default:
			erased[i] = deleted && ref.Earliest <= deletion.At
		}
	}
	return erased, nil
}
