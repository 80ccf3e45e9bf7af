package identity

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/systembase"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// An export keeps the rows of people who have since been merged or erased here. These are the rules by which a COPY gives them to the right
// contact, or to none. A plain deletion does not count for files: deleting and loading again is how a mistake is undone.

// Pasts returns the past of those ids that were merged away or erased, without what only sources need.
func (r Registry) Pasts(ctx context.Context, ids []string) (map[string]Past, error) {
	merged, err := r.Merged(ctx, ids)
	if err != nil {
		return nil, err
	}
	erased, err := r.erasures(ctx, ids)
	if err != nil {
		return nil, err
	}
	pasts := make(map[string]Past, len(merged)+len(erased))
	for id, erasure := range erased {
		pasts[id] = Past{Deletion: erasure, Exists: erasure.Returned}
	}
	for id, past := range merged {
		past.Deletion = erased[id]
		for i := range past.Merges {
			past.Merges[i].Overruled = nil
		}
		pasts[id] = past
	}
	// Every write refuses a suppressed id, and says so.
	suppressions := r.node.Catalog().Suppressions(r.base.Base)
	maps.DeleteFunc(pasts, func(id string, _ Past) bool { return suppressions.Has("id", []byte(id)) })
	return pasts, nil
}

// erasures returns the tombstones of those ids that were erased, and not readmitted since.
func (r Registry) erasures(ctx context.Context, ids []string) (map[string]node.Deletion, error) {
	erased, err := r.node.Deletions(ctx, r.base, ids)
	if err != nil {
		return nil, err
	}
	maps.DeleteFunc(erased, func(_ string, d node.Deletion) bool { return !d.Lasting })
	var marks []string
	for id, erasure := range erased {
		marks = append(marks, readmissionID(id, erasure))
	}
	readmitted, err := r.node.Deletions(ctx, r.base, marks)
	maps.DeleteFunc(erased, func(id string, erasure node.Deletion) bool { return readmitted[readmissionID(id, erasure)].Lasting })
	return erased, err
}

// readmissionID returns the id whose tombstone says that one erasure of an id no longer counts for files.
func readmissionID(id string, erasure node.Deletion) string {
	return readmittedPrefix + digest("%d/%s", erasure.At, id)
}

// Readmit lets files bring an erased id back, until it is erased again.
func (r Registry) Readmit(ctx context.Context, id string) error {
	erased, err := r.erasures(ctx, []string{id})
	if err != nil || len(erased) == 0 {
		return err
	}
	return r.deleteContacts(ctx, []string{readmissionID(id, erased[id])}, change.LastingTombstone, nil)
}

// AsOf returns a past without what has happened after a time, in ms.
func (p Past) AsOf(ms int64) Past {
	for len(p.Merges) > 0 && p.Merges[0].At > ms {
		p.Merges = p.Merges[1:]
		p.Owner = ""
	}
	if p.Deletion.At > ms {
		p.Deletion = node.Deletion{}
	}
	return p
}

// ContactOfEvent returns who gets an event of the id at a time in ms, or "" if it is that of an erased person.
func (p Past) ContactOfEvent(id string, ms int64) string {
	if p.Deletion.Lasting && ms <= p.Deletion.At {
		return ""
	}
	if m := p.mergeAfter(ms); m != nil && ms <= max(m.At, m.LastEvent) {
		return m.Into
	}
	return cmp.Or(p.Owner, id)
}

// ContactOfRecord is ContactOfEvent for attributes or an object, which have no time. They count as old, unless the contact exists again
// or the row says that it was created later. createdAt is 0 if it does not say.
func (p Past) ContactOfRecord(id string, createdAt int64) string {
	switch {
	case p.Exists:
		return id
	case createdAt != 0:
		return p.ContactOfEvent(id, createdAt)
	case len(p.Merges) > 0:
		return cmp.Or(p.Owner, p.Merges[0].Into)
	case p.Deletion.Lasting:
		return ""
	}
	return id
}

// Filter spares a long load the question for the Pasts of most ids. It is a Bloom filter with one hash function.
type Filter struct {
	Bits []uint64 // nil if no id has a past, apart from visitors and leads
	// HashKeys are those under which ids were added. The shards of a base have the same one, unless its first erasures have raced.
	HashKeys []change.HashKey
}

// filterBits leaves one false hit in 40 ids at 100,000 merges and erasures.
const filterBits = 1 << 23

func (f *Filter) add(key uint64, under change.HashKey) {
	if !slices.Contains(f.HashKeys, under) {
		f.HashKeys = append(f.HashKeys, under)
	}
	if f.Bits == nil {
		f.Bits = make([]uint64, filterBits/64)
	}
	f.Bits[key%filterBits/64] |= 1 << (key % 64)
}

// MayHavePast is false only for ids that had none when the filter was made.
func (f *Filter) MayHavePast(id []byte) bool {
	// There may be more devices than contacts, and few files name any. So the filter leaves them out.
	if bytes.HasPrefix(id, []byte(catalog.VisitorPrefix)) || bytes.HasPrefix(id, []byte(leadPrefix)) {
		return true
	}
	if len(f.Bits) != filterBits/64 {
		return false
	}
	hash := change.TombstoneKey(id)
	return slices.ContainsFunc(f.HashKeys, func(under change.HashKey) bool {
		key := under.Apply(hash)
		return f.Bits[key%filterBits/64]>>(key%64)&1 != 0
	})
}

// Filter returns the filter of the base.
func (r Registry) Filter(ctx context.Context) (*Filter, error) {
	f := &Filter{}
	erased, err := r.node.ErasedKeys(ctx, r.base)
	if err != nil {
		return nil, err
	}
	for _, shard := range erased {
		for _, key := range shard.Keys {
			f.add(key, shard.HashKey)
		}
	}
	system, err := r.systemBase(ctx)
	if err != nil || system == nil {
		return f, err
	}
	const formerIDs = "SELECT id FROM contacts WHERE owner IS NOT NULL AND NOT id STARTS WITH $1 AND NOT id STARTS WITH $2"
	prefixes := []schema.Value{textValue(catalog.VisitorPrefix), textValue(reservedPrefix)}
	return f, systembase.QueryEach(ctx, r.node, system, formerIDs, prefixes, func(values []schema.Value) error {
		f.add(change.TombstoneKey([]byte(values[0].S)), change.HashKey{})
		return nil
	})
}
