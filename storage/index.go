package storage

import (
	"math/bits"
	"runtime"
	"slices"
	"unsafe"

	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/slab"
)

// keyIndex finds the row of an id. It is a directory of sub-tables by the top bits of the id's hash. A slot
// of a sub-table has 32 bits: the row in as many as rows need, and bits of the hash in the others. The ids
// themselves stay in their column. A sub-table grows by a third or a half up to maxSub slots, the first one by
// doubling, and then splits in two, so no insert moves more than maxSub entries (about half a millisecond). Loads lie between 7/12 and
// 7/8, which makes 4.6 to 6.9 bytes a contact.
type keyIndex struct {
	arena *slab.Arena
	dir   []*subTable // 2^depth, by the top bits of the hash
	depth uint
}

type subTable struct {
	slots   []uint32
	rowMask uint32 // the bits of a slot that hold row + 1; they are never all set
	depth   uint   // top bits that all its keys share
	used    int    // rows
	tombs   int    // slots of removed rows
}

const (
	emptySlot = 0
	tombSlot  = ^uint32(0) // a removed row
	minSub    = 16
	maxSub    = 8192
	maxDepth  = 22 // beyond, sub-tables grow instead: hashes that share so many bits are no accident
)

func newKeyIndex(a *slab.Arena) *keyIndex {
	x := &keyIndex{arena: a}
	x.dir = []*subTable{x.newSub(0, minSub)}
	return x
}

// makeFor gives an empty index the room that so many rows need, so that hardly any of them moves when others come.
func (x *keyIndex) makeFor(rows int) {
	x.free()
	for x.depth = 0; rows>>x.depth > maxSub/6*5; {
		x.depth++
	}
	size := slotsFor(rows>>x.depth + rows>>x.depth/32) // some get more than their share
	x.dir = make([]*subTable, 1<<x.depth)
	for i := range x.dir {
		x.dir[i] = x.newSub(x.depth, size)
	}
}

// slotsFor returns the least size of a sub-table, 2^k or 1.5 × 2^k, that has room for one more than so many rows.
func slotsFor(rows int) int {
	size := minSub
	for crowded(rows+1, size) {
		size += 1 << (bits.Len(uint(size)) - 2)
	}
	return size
}

func crowded(taken, size int) bool { return 8*taken > 7*size }

func (x *keyIndex) newSub(depth uint, size int) *subTable {
	return &subTable{depth: depth, slots: slab.Make[uint32](x.arena, size), rowMask: 1<<16 - 1}
}

func (x *keyIndex) sub(hash uint64) *subTable { return x.dir[hash>>(64-x.depth)] }

// home returns the slot at which the search for a hash begins. It depends on the lowest 26 bits, of which the lower ones
// hardly count; tags are taken from bits 26 to 41, and the directory takes those above.
func (s *subTable) home(hash uint64) int { return int(hash & (1<<26 - 1) * uint64(len(s.slots)) >> 26) }

func (s *subTable) next(at int) int {
	if at++; at == len(s.slots) {
		return 0
	}
	return at
}

// tagOf returns the bits of a hash that its slot holds beside the row.
func (s *subTable) tagOf(hash uint64) uint32 { return uint32(hash>>10) &^ s.rowMask }

// rowAt returns the row in a slot that has one.
func (s *subTable) rowAt(at int) uint32 { return s.slots[at]&s.rowMask - 1 }

// candidate returns the first slot from `at` on that is empty or may hold a hash.
func (s *subTable) candidate(hash uint64, at int) (_ int, taken bool) {
	for tag := s.tagOf(hash); ; at = s.next(at) {
		switch slot := s.slots[at]; {
		case slot == emptySlot:
			return at, false
		case slot&^s.rowMask == tag && slot != tombSlot:
			return at, true
		}
	}
}

// find returns the slot of the row for which same holds, or else the empty slot at which the search ends.
func (s *subTable) find(hash uint64, same func(row uint32) bool) (int, bool) {
	at, taken := s.candidate(hash, s.home(hash))
	for taken && !same(s.rowAt(at)) {
		at, taken = s.candidate(hash, s.next(at))
	}
	return at, taken
}

// lookup returns the row of a key among the ids of v.
func (x *keyIndex) lookup(v *View, k *key) (uint32, bool) {
	s := x.sub(k.hash)
	at, ok := s.find(k.hash, func(row uint32) bool { return v.ids[row>>16].equal(int(row&0xffff), k) })
	if !ok {
		return 0, false
	}
	return s.rowAt(at), true
}

// together is how many keys are looked up side by side.
const together = 64

// lookupAll is lookup for at most `together` keys: it sets rows[i] and bit i of found for each that it finds. Each step is
// taken for all keys before the next, so that the processor waits for all of them at once and not for one after the other:
// in a large shard hardly anything of it is in a cache.
func (x *keyIndex) lookupAll(v *View, keys []key, rows *[together]uint32) (found uint64) {
	for i := range keys {
		s := x.sub(keys[i].hash)
		rows[i] = s.slots[s.home(keys[i].hash)] // stored so that the read is not left out
	}
	for i := range keys {
		s := x.sub(keys[i].hash)
		at, taken := s.candidate(keys[i].hash, s.home(keys[i].hash))
		rows[i], found = s.rowAt(at), found|kernel.Bit(taken)<<i
	}
	read := byte(0)
	for left := found; left != 0; left &= left - 1 {
		row := rows[bits.TrailingZeros64(left)]
		read += v.ids[row>>16].values.Warm(int(row & 0xffff))
	}
	runtime.KeepAlive(read)
	for left := found; left != 0; left &= left - 1 {
		i := bits.TrailingZeros64(left)
		if row := rows[i]; !v.ids[row>>16].equal(int(row&0xffff), &keys[i]) { // another id with the same tag
			var ok bool
			rows[i], ok = x.lookup(v, &keys[i])
			found &^= kernel.Bit(!ok) << i
		}
	}
	return found
}

// warmIDs reads where the ids of some rows are.
func warmIDs(v *View, rows []uint32) {
	read := byte(0)
	for _, row := range rows {
		read += v.ids[row>>16].values.Warm(int(row & 0xffff))
	}
	runtime.KeepAlive(read)
}

// hashedRow is a row with the hash of its id.
type hashedRow struct {
	hash uint64
	row  uint32
}

// addAll adds rows whose ids are in v already, sub-table by sub-table. If an id is in the index, or twice among them, it
// returns a row that has it. It sorts them in mem, which the next call uses again.
func (x *keyIndex) addAll(v *View, keys []hashedRow, mem *[]hashedRow) (row uint32, twice bool) {
	ends := make([]uint32, len(x.dir)+1)
	for i := range keys {
		ends[keys[i].hash>>(64-x.depth)+1]++
	}
	for i := range x.dir {
		ends[i+1] += ends[i]
	}
	sorted := slices.Grow((*mem)[:0], len(keys))[:len(keys)]
	*mem = sorted
	for _, k := range keys {
		at := &ends[k.hash>>(64-x.depth)]
		sorted[*at] = k
		*at++
	}
	for _, k := range sorted {
		if !x.subWithRoom(v, k.hash).putNew(v, k) {
			return k.row, true
		}
	}
	return 0, false
}

// insert adds a row whose key is not in the index. The row's id must be in v already.
func (x *keyIndex) insert(v *View, hash uint64, row uint32) {
	x.subWithRoom(v, hash).put(hash, row)
}

// subWithRoom returns the sub-table of a hash after it has got room for another row.
func (x *keyIndex) subWithRoom(v *View, hash uint64) *subTable {
	s := x.sub(hash)
	for crowded(s.used+s.tombs+1, len(s.slots)) {
		x.makeRoom(v, s)
		s = x.sub(hash)
	}
	return s
}

// putNew puts a row, whose id is in v already, unless there is one with the same id.
func (s *subTable) putNew(v *View, k hashedRow) bool {
	at, twice := s.find(k.hash, func(other uint32) bool {
		return v.ids[other>>16].same(int(other&0xffff), v.ids[k.row>>16], int(k.row&0xffff))
	})
	if !twice {
		s.putAt(at, k.hash, k.row)
	}
	return !twice
}

func (s *subTable) put(hash uint64, row uint32) {
	at := s.home(hash)
	for s.slots[at] != emptySlot {
		at = s.next(at)
	}
	s.putAt(at, hash, row)
}

func (s *subTable) putAt(at int, hash uint64, row uint32) {
	if row+1 >= s.rowMask {
		s.widenRows(row)
	}
	s.slots[at] = s.tagOf(hash) | (row + 1)
	s.used++
}

// widenRows takes as many bits from the tags as a row needs.
func (s *subTable) widenRows(row uint32) {
	mask := ^uint32(0) >> bits.LeadingZeros32(row+2)
	for at, slot := range s.slots {
		if slot != tombSlot {
			s.slots[at] = slot &^ (mask ^ s.rowMask)
		}
	}
	s.rowMask = mask
}

// remove takes a row out; it must be in the index.
func (x *keyIndex) remove(hash uint64, row uint32) {
	s := x.sub(hash)
	at, ok := s.find(hash, func(r uint32) bool { return r == row })
	if !ok {
		panic("storage: a row to remove is not in the key index")
	}
	s.slots[at] = tombSlot
	s.used--
	s.tombs++
}

// makeRoom rids a full sub-table of its tombs, and lets it grow or splits it unless they were many.
func (x *keyIndex) makeRoom(v *View, s *subTable) {
	size := len(s.slots)
	switch {
	case 2*s.tombs > s.used:
		x.rebuild(v, s, size)
	case size < maxSub && s.depth == 0: // the only sub-table is small, and moving its rows costs more than its room
		x.rebuild(v, s, min(2*size, maxSub))
	case size < maxSub || s.depth >= maxDepth:
		x.rebuild(v, s, slotsFor(s.used+s.tombs))
	default:
		x.split(v, s)
	}
}

// rebuild moves a sub-table's rows into new slots.
func (x *keyIndex) rebuild(v *View, s *subTable, size int) {
	fresh := x.newSub(s.depth, size)
	s.each(v, fresh.put)
	slab.Release(x.arena, s.slots)
	*s = *fresh
}

// split gives the rows whose next hash bit is 1 to a new sub-table.
func (x *keyIndex) split(v *View, s *subTable) {
	if s.depth == x.depth {
		x.doubleDir()
	}
	bit, upper := 63-s.depth, 0
	all := make([]hashedRow, 0, s.used)
	s.each(v, func(hash uint64, row uint32) {
		all = append(all, hashedRow{hash, row})
		upper += int(hash >> bit & 1)
	})
	lower := len(all) - upper
	halves := [2]*subTable{x.newSub(s.depth+1, slotsFor(lower+lower/8)), x.newSub(s.depth+1, slotsFor(upper+upper/8))}
	for _, k := range all {
		halves[k.hash>>bit&1].put(k.hash, k.row)
	}
	// The directory's entries of s are neighbours: the lower half is for bit 0.
	n := 1 << (x.depth - s.depth)
	from := int(all[0].hash>>(64-x.depth)) &^ (n - 1)
	for i := range n / 2 {
		x.dir[from+i], x.dir[from+n/2+i] = halves[0], halves[1]
	}
	slab.Release(x.arena, s.slots)
}

func (x *keyIndex) doubleDir() {
	dir := make([]*subTable, 2*len(x.dir))
	for i, s := range x.dir {
		dir[2*i], dir[2*i+1] = s, s
	}
	x.dir = dir
	x.depth++
}

// each calls f for every row of a sub-table with the hash of its id.
func (s *subTable) each(v *View, f func(hash uint64, row uint32)) {
	var buf [together]uint32
	for some := range slices.Chunk(s.slots, together) {
		rows := buf[:0]
		for _, slot := range some {
			if slot != emptySlot && slot != tombSlot {
				rows = append(rows, slot&s.rowMask-1)
			}
		}
		warmIDs(v, rows)
		for _, row := range rows {
			f(v.ids[row>>16].hash(int(row&0xffff)), row)
		}
	}
}

func (x *keyIndex) free() {
	for i, s := range x.dir {
		if i > 0 && x.dir[i-1] == s {
			continue
		}
		slab.Release(x.arena, s.slots)
	}
	x.dir = nil
}

// bytes returns the memory that the index takes.
func (x *keyIndex) bytes() int64 {
	n := int64(len(x.dir)) * 8
	for i, s := range x.dir {
		if i == 0 || x.dir[i-1] != s {
			n += int64(cap(s.slots))*4 + int64(unsafe.Sizeof(*s))
		}
	}
	return n
}
