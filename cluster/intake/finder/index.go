package finder

import (
	"cmp"
	"context"
	"errors"
	"hash/maphash"
	"slices"

	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// maxIndexBytes bounds one index, which keeps the offsets of its ids within 32 bits too.
const maxIndexBytes = 3 << 30

// The bytes that an index takes beside its ids.
const (
	entryBytes  = 12
	offsetBytes = 4
)

var errNoRoom = errors.New("no room for an index")

// index maps value hashes to contact ids, without storing the values. With a randomly seeded 64-bit hash, a load of a million rows
// against 50 million contacts has a false match with probability 3 in a million.
type index struct {
	base    schema.BaseID
	attr    schema.AttrID
	seed    maphash.Seed
	entries []entry // sorted by hash
	ids     change.Strings
	release func()
}

// entry splits its hash in two to avoid alignment padding.
type entry struct{ high, low, id uint32 }

func (e entry) hash() uint64 { return uint64(e.high)<<32 | uint64(e.low) }

// readIndex reads the attribute of all contacts. The memory counts against the node's and against the caller's limit.
func (f *Finder) readIndex(ctx context.Context, s *search) (*index, error) {
	account, release := f.node.NewAccount()
	x := &index{base: s.sch.Base, attr: s.attr.ID, seed: maphash.MakeSeed(), release: release}
	budget := reserve.Budget{Limit: min(cmp.Or(s.all.MaxBytes, maxIndexBytes), maxIndexBytes), Over: errNoRoom, Lease: reserve.Lease{Account: account}}
	full := false
	err := f.each(ctx, s, s.all, func(id string, v schema.Value) error {
		err := budget.Take(len(id) + offsetBytes + entryBytes*max(1, len(v.Set)))
		full = err != nil
		if !full {
			x.add(id, v)
		}
		return err
	})
	if full {
		err = errNoRoom
	}
	if err != nil {
		release()
		return nil, err
	}
	slices.SortFunc(x.entries, func(a, b entry) int { return cmp.Compare(a.hash(), b.hash()) })
	return x, nil
}

func (x *index) add(id string, v schema.Value) {
	Keys(v, func(key string) {
		if key != "" {
			h := maphash.String(x.seed, key)
			x.entries = append(x.entries, entry{uint32(h >> 32), uint32(h), uint32(x.ids.Len())})
		}
	})
	x.ids.AppendString(id)
}

// find looks up a folded value.
func (x *index) find(key string) ingest.Match {
	h := maphash.String(x.seed, key)
	first, ok := slices.BinarySearchFunc(x.entries, h, func(e entry, h uint64) int { return cmp.Compare(e.hash(), h) })
	if !ok {
		return ingest.Match{}
	}
	id := x.entries[first].id
	for i := first + 1; i < len(x.entries) && x.entries[i].hash() == h; i++ {
		if x.entries[i].id != id {
			return ingest.Match{Several: true}
		}
	}
	return ingest.Match{ID: string(x.ids.At(int(id)))}
}
