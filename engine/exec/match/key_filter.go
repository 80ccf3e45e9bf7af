package match

import (
	"math/bits"
	"slices"
	"sync/atomic"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// KeyFilters keep a long load from searching all events of a shard for each of its blocks. They are a cache: a filter may have keys
// that are gone, but never lacks one that is stored. The zero value is ready. Only ReleaseIdle may be called beside the goroutine
// that applies.
type KeyFilters struct {
	list    atomic.Pointer[[]*keyFilter]
	wasUsed atomic.Bool // since the last ReleaseIdle
}

// keyFilter is a blocked Bloom filter of the contacts and keys of one event type, under one schema.
type keyFilter struct {
	keys     *eventKeys
	searches int           // that were made without blocks
	blocks   []filterBlock // nil until building them pays
	added    int
}

type filterBlock [4]uint64

const (
	// searchesPerBuild is about how many searches of all events take as long as hashing them.
	searchesPerBuild = 12
	// keysPerBlock fill a filter, which then passes one absent key in 700. A new one is half full, at 4 bytes an event.
	keysPerBlock = 16
	leastBlocks  = 4096
	// manyRows take as long to search as the smallest filter takes to allocate.
	manyRows = 256
	// maxKeyFilters bounds the filters of a shard. A further one takes the place of the oldest.
	maxKeyFilters = 8
)

// ReleaseIdle frees the filters unless one was used since the last call.
func (f *KeyFilters) ReleaseIdle() {
	if !f.wasUsed.Swap(false) {
		f.Release()
	}
}

// Release frees the filters. It must be called when events are stored without Note.
func (f *KeyFilters) Release() { f.list.Store(nil) }

// of returns the filter for one search of so many rows.
func (f *KeyFilters) of(keys *eventKeys, rows int) *keyFilter {
	f.wasUsed.Store(true)
	var list []*keyFilter
	if known := f.list.Load(); known != nil {
		list = *known
	}
	i := slices.IndexFunc(list, func(filter *keyFilter) bool {
		return filter.keys.spec.Event == keys.spec.Event && filter.keys.check.HasKeyOf(keys.check)
	})
	if i < 0 {
		list = slices.Concat([]*keyFilter{{keys: keys}}, list[:min(len(list), maxKeyFilters-1)])
		f.list.Store(&list)
		i = 0
	}
	filter := list[i]
	if filter.blocks == nil {
		filter.searches++
		isCheap := filter.searches > 1 && rows >= manyRows && keys.View.Events.Events(keys.spec.Event) < rows*searchesPerBuild
		if isCheap || filter.searches > searchesPerBuild {
			filter.build()
		}
	}
	return filter
}

// Note must follow each commit of a change.
func (f *KeyFilters) Note(ch *change.Change) {
	list := f.list.Load()
	if list == nil {
		return
	}
	for _, part := range ch.Parts {
		switch part := part.(type) {
		case *change.Schema, *change.Forget:
			f.Release()
			return
		case *change.Track:
			for _, filter := range *list {
				filter.note(part)
			}
		}
	}
}

func (f *keyFilter) note(track *change.Track) {
	if f.blocks == nil || track.Event != f.keys.spec.Event {
		return
	}
	if !f.keys.hasTypesOf(track) {
		*f = keyFilter{keys: f.keys}
		return
	}
	f.addAll(f.keys.digests(track))
	if f.added > keysPerBlock*len(f.blocks) { // the next search builds a larger one
		f.blocks = nil
	}
}

func (f *keyFilter) build() {
	view, event := f.keys.View, f.keys.spec.Event
	f.blocks = make([]filterBlock, max(leastBlocks, 2*view.Events.Events(event)/keysPerBlock))
	f.added = 0
	reader := identifier{Shard: f.keys.Shard, spec: &f.keys.spec}
	var indexes []uint32
	for chunk := range view.Events.Chunks(event) {
		t := view.Tile(event, chunk)
		if t == nil {
			continue
		}
		contacts := hashesOfContacts(view, chunk)
		for _, block := range t.Blocks() {
			rows := block.Rows()
			for len(indexes) < len(rows) {
				indexes = append(indexes, uint32(len(indexes)))
			}
			digests := reader.of(block, indexes[:len(rows)])
			for i, row := range rows {
				digests[i] ^= contacts[row]
			}
			f.addAll(digests)
		}
	}
}

func hashesOfContacts(view *storage.View, chunk int) []uint64 {
	hashes := make([]uint64, view.ChunkLen(chunk))
	var id []byte
	for row := range hashes {
		id = view.AppendID(id[:0], uint32(chunk*schema.ChunkRows+row))
		hashes[row] = xxh3.Hash(id)
	}
	return hashes
}

// digests returns a hash of each row's contact and key. It takes the contact's id, since a new contact has no place in the shard yet.
func (k *eventKeys) digests(track *change.Track) []uint64 {
	digests := make([]uint64, track.Rows())
	for row, ms := range track.Times {
		digests[row] = k.spec.keySeed(ms)
	}
	for c, col := range k.spec.Columns {
		if !col.Key {
			continue
		}
		h := k.spec.hasher(col, k.Zone)
		prop := slices.IndexFunc(track.Props, func(prop change.Column) bool { return k.columnOf(prop.ID) == c })
		for row := range digests {
			cell := uint64(nullCell)
			if prop >= 0 {
				cell = h.ofRow(&track.Props[prop], row)
			}
			digests[row] = Fold(digests[row], cell)
		}
	}
	for row := range digests {
		digests[row] ^= xxh3.Hash(track.Contact(row))
	}
	return digests
}

func (f *keyFilter) blockOf(digest uint64) *filterBlock {
	i, _ := bits.Mul64(digest, uint64(len(f.blocks)))
	return &f.blocks[i]
}

// twoBits returns the bits that the lowest 12 of a hash choose.
func twoBits(hash uint64) uint64 { return 1<<(hash&63) | 1<<(hash>>6&63) }

func (f *keyFilter) addAll(digests []uint64) {
	for _, digest := range digests {
		b := f.blockOf(digest)
		b[0] |= twoBits(digest)
		b[1] |= twoBits(digest >> 12)
		b[2] |= twoBits(digest >> 24)
		b[3] |= twoBits(digest >> 36)
	}
	f.added += len(digests)
}

// matches returns the places of those digests that may be stored.
func (f *keyFilter) matches(digests []uint64) (places []uint32) {
	for i, digest := range digests {
		var lacking uint64
		if f.blocks != nil {
			b := f.blockOf(digest)
			lacking = twoBits(digest)&^b[0] | twoBits(digest>>12)&^b[1] | twoBits(digest>>24)&^b[2] | twoBits(digest>>36)&^b[3]
		}
		if lacking == 0 {
			places = append(places, uint32(i))
		}
	}
	return places
}
