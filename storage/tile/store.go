package tile

import (
	"math"
	"slices"
	"sort"
	"sync/atomic"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// View is the events of a shard as a reader sees them: Store itself under the shard's read latch, or the
// stable copy that Store.Pin returns.
type View struct {
	types []eventType // ascending by id
	// released counts for each large dictionary the events that were removed since its unused texts were last looked for
	// (dictsweep.go). It is replaced, never changed.
	released map[*column.Dict]int
}

// eventType is one event type with its tiles.
type eventType struct {
	info  *typeInfo
	tiles []*Tile    // by chunk; nil where the type has no events
	dicts []dictLens // of a pinned view, by slot: the dictionaries grow on
}

// dictLens is how far a property's dictionaries are.
type dictLens struct{ texts, sets column.DictMark }

// lens returns how much of the dictionaries belongs to the view.
func (t *eventType) lens() []dictLens {
	if t.dicts != nil {
		return t.dicts
	}
	out := make([]dictLens, len(t.info.props))
	for i := range t.info.props {
		p := &t.info.props[i]
		if p.texts != nil && !p.dropped {
			out[i].texts = p.texts.Mark()
		}
		if p.sets != nil && !p.dropped {
			out[i].sets = p.sets.Mark()
		}
	}
	return out
}

// typeInfo is what is known of a type. It is never changed: a change of the schema makes a new one.
type typeInfo struct {
	id    schema.EventID
	hasID bool
	keep  int64      // retention in ms; 0 keeps for ever
	props []propInfo // by slot; a slot is never used again
	// object says that the type's events are objects, whose times are places (object.go).
	object bool
}

type propInfo struct {
	id      schema.PropID
	name    string // images do not have it: it is empty until SetSchema
	typ     schema.Type
	texts   *column.Dict // of TEXT and SET
	sets    *column.Dict // of SET: entries of whole sets
	shared  bool         // texts is open to other properties of the name, and may be theirs (dictshare.go)
	dropped bool
	checked int // sets that a reader of images has checked
}

// Store holds the events of all types of one shard. It has one writer; readers hold the shard's read
// latch, which Tx.Commit must be kept out of.
type Store struct {
	View
	arena  *slab.Arena
	tx     *Tx     // open, or nil
	doomed []*Tile // of dropped event types: freed by Maintain
	index  indexCache
	ids    map[tileKey]*idTable // of types with an ID
	scr    *scratch             // while a Tx is open or an image is read

	commits  uint64 // so far, in this process
	forgotAt uint64 // the last of them with a Forget, or 0

	outgrown []schema.EventID // types that have a dictionary to share
	sparse   bool             // a sweep has left a dictionary that may be due for renumbering

	indexed bool // index, which is the writer's alone, held something at the last Commit
}

// New returns a store without event types. All its memory comes from the arena.
func New(arena *slab.Arena) *Store { return &Store{arena: arena} }

// Free gives all memory back as soon as no pin needs it; the store must not be used afterwards.
func (s *Store) Free() {
	for i := range s.types {
		t := &s.types[i]
		for _, tile := range t.tiles {
			if tile != nil {
				s.doomed = append(s.doomed, &Tile{blocks: slices.Clone(tile.blocks), life: tile.life})
			}
		}
		for j := range t.info.props {
			if p := &t.info.props[j]; !p.dropped {
				p.free()
			}
		}
	}
	s.freeDoomed(math.MaxInt)
	for key := range s.ids {
		s.dropIDs(key)
	}
	s.View = View{}
}

// Tile returns the events of a type in a chunk, or nil if it has none there.
func (v *View) Tile(event schema.EventID, chunk int) *Tile {
	t := v.find(event)
	if t == nil || chunk >= len(t.tiles) {
		return nil
	}
	return t.tiles[chunk]
}

// Chunks returns how many chunks a type reaches: no tile lies at or beyond it.
func (v *View) Chunks(event schema.EventID) int {
	if t := v.find(event); t != nil {
		return len(t.tiles)
	}
	return 0
}

// Events returns the number of events of a type, those of deleted rows included until they are swept.
func (v *View) Events(event schema.EventID) int {
	if t := v.find(event); t != nil {
		return t.events()
	}
	return 0
}

func (t *eventType) events() int {
	n := 0
	for _, tile := range t.tiles {
		n += tile.Len()
	}
	return n
}

// Texts returns the dictionary of a TEXT property, or of the values of a SET one; nil if it has none. Properties for
// which it returns the same one have equal codes for equal texts. It may then hold many texts that the type has not.
func (v *View) Texts(event schema.EventID, prop schema.PropID) *column.Dict {
	t := v.find(event)
	if t == nil {
		return nil
	}
	if slot, ok := t.info.slot(prop); ok {
		return t.info.props[slot].texts
	}
	return nil
}

func (v *View) find(event schema.EventID) *eventType {
	i := sort.Search(len(v.types), func(i int) bool { return v.types[i].info.id >= event })
	if i == len(v.types) || v.types[i].info.id != event {
		return nil
	}
	return &v.types[i]
}

// Pin returns a copy of the view that stays as it is. It must be taken under the shard's latch, after
// slab.Arena.Pin, and used no longer than until that pin's release.
func (s *Store) Pin() *View {
	v := s.PinForReading()
	for i := range v.types {
		v.types[i].dicts = v.types[i].lens()
	}
	return v
}

// PinForReading is Pin for a caller that writes no image: it does not note how far each dictionary is.
func (s *Store) PinForReading() *View {
	v := &View{types: append([]eventType(nil), s.types...), released: s.released}
	all := 0
	for i := range v.types {
		all += len(v.types[i].tiles)
	}
	tiles := make([]*Tile, 0, all) // the short lists of all types share one allocation
	for i := range v.types {
		t := &v.types[i]
		tiles = append(tiles, t.tiles...)
		t.tiles = slices.Clip(tiles[len(tiles)-len(t.tiles):])
	}
	return v
}

// Narrow takes the events of all but some types out of a view that was pinned with an epoch of an arena.
func (v *View) Narrow(arena *slab.Arena, pin uint64, events []schema.EventID) {
	var owners []uint32
	for i := range v.types {
		if t := &v.types[i]; slices.Contains(events, t.info.id) {
			owners = append(owners, uint32(t.info.id))
		} else {
			t.tiles = nil
		}
	}
	arena.Narrow(pin, owners)
}

// Tile is the events of one type in one chunk: blocks in time order whose spans do not overlap. A tile
// holds at least one event.
type Tile struct {
	starts  []uint32 // of the blocks' spans, for searching
	blocks  []Block
	before  []uint32 // the events before each block, then all; modulo 2^32
	changed []uint32 // the low bits of the commit that last changed each block; 0 after Read
	life    *Life
	n       int
	todo    uint32 // span from which on Maintain has blocks to look at
	object  bool   // the blocks are of objects, whose spans are no times

	idBytes int64 // of the tile's idTable

	settledBy atomic.Pointer[settler] // a cache: the last one that found nothing to do
}

// noteBlocks sets t.before and t.changed, by comparing with the tile's previous state, if any. It does not read the headers that both
// have.
func (t *Tile) noteBlocks(previous *Tile, commit uint64) {
	n := len(t.blocks)
	both := make([]uint32, 2*n+1)
	t.changed, t.before = both[:n:n], both[n:]
	old := 0
	for i, b := range t.blocks {
		for previous != nil && old < len(previous.starts)-1 && previous.starts[old] < t.starts[i] {
			old++
		}
		if previous != nil && (previous.blocks[old] == b || previous.blocks[old].h.sameContent(b.h)) {
			t.before[i+1] = t.before[i] + previous.before[old+1] - previous.before[old]
			t.changed[i] = previous.changed[old]
		} else {
			t.before[i+1] = t.before[i] + b.h.n
			t.changed[i] = uint32(commit)
		}
	}
}

// sameContent says whether two headers differ only in their dictionaries' addresses. Published events are never overwritten, so
// equal memory has equal events as long as h's has not been freed.
func (h *header) sameContent(other *header) bool {
	same := *other
	same.info = h.info
	same.vectors = h.vectors
	return same == *h && slices.Equal(h.vectorList(), other.vectorList())
}

// Len returns the number of events.
func (t *Tile) Len() int {
	if t == nil {
		return 0
	}
	return t.n
}

// Blocks returns the blocks in time order; the slice is read only.
func (t *Tile) Blocks() []Block { return t.blocks }

// Life returns the lifetime columns of the tile's rows.
func (t *Tile) Life() *Life { return t.life }

// Start returns the first ms of the first block's span, 0 of objects.
func (t *Tile) Start() int64 {
	if t.object {
		return 0
	}
	return int64(t.starts[0]) << minK * 1000
}

// From returns the index of the first block that may hold events at or after ms.
func (t *Tile) From(ms int64) int {
	if t.object {
		if ms > 0 {
			return len(t.blocks)
		}
		return 0
	}
	i := t.begun(ms)
	if i > 0 && t.blocks[i-1].h.max >= ms {
		i--
	}
	return i
}

// About returns about how many events lie between two instants (ms), without looking at blocks, whose headers lie apart in
// memory.
func (t *Tile) About(from, to int64) int {
	if t.object {
		if from > 0 || to < 0 {
			return 0
		}
		return t.n
	}
	end := t.begun(to)
	first := min(max(t.begun(from)-1, 0), end)
	return int(t.before[end] - t.before[first])
}

// begun returns the number of blocks whose spans begin at or before ms.
func (t *Tile) begun(ms int64) int {
	n := len(t.starts)
	if int64(t.starts[n-1])<<minK*1000 <= ms { // most ask for what is recent
		return n
	}
	return sort.Search(n-1, func(i int) bool { return int64(t.starts[i])<<minK*1000 > ms })
}
