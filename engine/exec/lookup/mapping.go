package lookup

import (
	"context"
	"math"
	"sync"
	"sync/atomic"
	"weak"

	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/storage/column"
)

// Mapping has the row for each code of a shard's dictionary that a statement has met. A dictionary never gives a code to another
// text, so the rows stay right for as long as the look-up has the same keys. Goroutines share it without a lock.
type Mapping []atomic.Uint32

// Unmapped is the row of a code that has not been met. An entry is its row plus 1, so that of a new Mapping means this.
const Unmapped = math.MaxUint32

// FindCodes sets rows[i] to the row of the code base + codes[i], and says whether none is Unmapped. Nulls have arbitrary codes, so
// one may lie outside of the mapping.
func FindCodes[W Word](m Mapping, rows []uint32, codes []W, base int64) (complete bool) {
	rows = rows[:len(codes)]
	all := uint32(0)
	for i, code := range codes {
		row := uint32(Unmapped)
		if at := uint64(int64(code) + base); at < uint64(len(m)) {
			row = m[at].Load() - 1
		}
		rows[i] = row
		all |= row
	}
	return all != Unmapped
}

// Set notes the row of a code, if the mapping has a place for it.
func (m Mapping) Set(code int, row uint32) {
	if code < len(m) {
		m[code].Store(row + 1)
	}
}

// The bound of all mappings of an index, in codes of 4 bytes. It leaves room for three dictionaries with all keys in each of 16 shards.
const (
	mappedCodesPerRow = 64
	leastMappedCodes  = 1 << 16
)

// mappings are those of one index. They do not keep their dictionaries alive.
type mappings struct {
	mu     sync.Mutex
	byDict map[weak.Pointer[column.Dict]]Mapping
	codes  int
}

// Mapping returns the mapping of a dictionary. If there is no room, it covers only some of the codes or none. The account of the
// context is asked before it grows.
func (x *Index) Mapping(ctx context.Context, d *column.Dict) Mapping {
	all, key, size := &x.mappings, weak.Make(d), d.Len()
	all.mu.Lock()
	defer all.mu.Unlock()
	old := all.byDict[key]
	if len(old) >= size {
		return old
	}
	all.dropUnused()
	size += size / 8 // the dictionary grows
	lease := reserve.Lease{Account: reserve.From(ctx)}
	defer lease.Release()
	if all.codes-len(old)+size > leastMappedCodes+mappedCodesPerRow*len(x.order) || lease.Cover(4*int64(size)) != nil {
		return old
	}
	grown := make(Mapping, size)
	for code := range old {
		grown[code].Store(old[code].Load())
	}
	if all.byDict == nil {
		all.byDict = map[weak.Pointer[column.Dict]]Mapping{}
	}
	all.byDict[key] = grown
	all.codes += size - len(old)
	return grown
}

// dropUnused forgets the mappings whose dictionaries are gone.
func (all *mappings) dropUnused() {
	for key, m := range all.byDict {
		if key.Value() == nil {
			all.codes -= len(m)
			delete(all.byDict, key)
		}
	}
}

func (all *mappings) bytes() int64 {
	all.mu.Lock()
	defer all.mu.Unlock()
	all.dropUnused()
	return 4 * int64(all.codes)
}
