package column

import (
	"math/bits"
	"slices"
	"sync/atomic"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/slab"
)

// dictIndex is the hash table of a dictionary, with linear probing. A slot is 0, or has a code plus 1 in its low bits
// and bits of the text's hash in the rest, so that a lookup seldom decodes a text that is not the one. Slots are read and
// written atomically, and never change once they are filled.
//
// Codes are put in ascending order. Without the slots of later codes, the table is therefore as it was earlier.
type dictIndex struct {
	slots    []uint32
	codeMask uint32
}

// capacity returns how many codes a table of so many slots may hold. A small table stays half empty, which is faster.
func capacity(slots int) int {
	const small = 4096
	if slots <= small {
		return slots / 2
	}
	return slots / 8 * 7
}

// newIndex returns a table for so many entries and half as many again, whose next code is next.
func newIndex(a *slab.Arena, entries int, next uint32) *dictIndex {
	slots := 16
	for capacity(slots) < entries+entries/2 {
		slots = slab.Size(4*slots+1) / 4
	}
	lastCode := min(uint64(next)+uint64(capacity(slots)-entries), uint64(NoCode))
	return &dictIndex{slots: slab.Make[uint32](a, slots), codeMask: 1<<bits.Len64(lastCode) - 1}
}

// home returns the first slot at which a hash is looked for.
func (x *dictIndex) home(hash uint64) int { return int(hash >> 32 * uint64(len(x.slots)) >> 32) }

func (x *dictIndex) next(at int) int {
	if at+1 == len(x.slots) {
		return 0
	}
	return at + 1
}

// freeSlot returns the slot that the next code with a hash takes.
func (x *dictIndex) freeSlot(hash uint64) *uint32 {
	at := x.home(hash)
	for x.slots[at] != 0 {
		at = x.next(at)
	}
	return &x.slots[at]
}

func (x *dictIndex) entry(code uint32, hash uint64) uint32 {
	return uint32(hash)&^x.codeMask | (code + 1)
}

// together is how many texts are looked up side by side.
const together = 32

// prefetch has the slots of some hashes brought from memory at once. x may be nil.
func (x *dictIndex) prefetch(hashes []uint64) {
	const cached = 8 << 10 // slots that are likely in the processor's cache anyway
	if x == nil || len(x.slots) <= cached {
		return
	}
	for _, hash := range hashes {
		kernel.Fetch(x.slots[x.home(hash):][:1])
	}
}

// prefetch has the slots of up to `together` hashes brought from memory, and then the texts that they probably stand for. Each
// step is a short loop whose loads do not depend on each other, so that their waits overlap.
func (d *Dict) prefetch(hashes []uint64) {
	x := d.index.Load()
	if x == nil || len(x.slots) <= 2*PlainCodes {
		return
	}
	for _, hash := range hashes {
		kernel.Fetch(x.slots[x.home(hash):][:1])
	}
	var codes [together]uint32
	found := 0
	for _, hash := range hashes {
		if code, ok := x.candidate(hash); ok {
			codes[found] = code
			found++
		}
	}
	d.Fetch(codes[:found])
}

// candidate returns the first code whose slot has the bits of a hash.
func (x *dictIndex) candidate(hash uint64) (uint32, bool) {
	for at := x.home(hash); ; at = x.next(at) {
		slot := atomic.LoadUint32(&x.slots[at])
		if slot == 0 {
			return 0, false
		}
		if (slot^uint32(hash))&^x.codeMask == 0 {
			return slot&x.codeMask - 1, true
		}
	}
}

// find looks up a text that has a hash. r is the caller's scratch, or nil.
func (d *Dict) find(r *TextReader, text []byte, hash uint64) (uint32, bool) {
	x := d.index.Load()
	if x == nil {
		return 0, false
	}
	for at := x.home(hash); ; at = x.next(at) {
		slot := atomic.LoadUint32(&x.slots[at])
		if slot == 0 {
			return 0, false
		}
		if (slot^uint32(hash))&^x.codeMask != 0 {
			continue
		}
		if code := slot&x.codeMask - 1; d.isText(r, code, text) {
			return code, true
		}
	}
}

func (d *Dict) isText(r *TextReader, code uint32, text []byte) bool {
	switch {
	case code < d.headLen:
		return string(d.head.at(code)) == string(text)
	case r != nil:
		return string(r.Text(d, code)) == string(text)
	}
	var buf [decodeRoom]byte
	stored, _ := d.read(buf[:0], code)
	return string(stored) == string(text)
}

// Code returns the code of a text.
func (d *Dict) Code(text []byte) (uint32, bool) { return d.find(nil, text, xxh3.Hash(text)) }

// NoCode is what Codes says of a text that the dictionary does not hold.
const NoCode = ^uint32(0)

// Codes looks texts up, as Code does one by one, and stores the code of text i, which is bytes[off[i]:off[i+1]], in
// codes[i]. In a large dictionary hardly anything of it is in a cache, so the processor is to wait for many at once.
func (d *Dict) Codes(bytes []byte, off, codes []uint32) {
	var hashes [together]uint64
	for from := 0; from < len(codes); from += together {
		n := min(together, len(codes)-from)
		for i := range n {
			hashes[i] = xxh3.Hash(bytes[off[from+i]:off[from+i+1]])
		}
		d.index.Load().prefetch(hashes[:n])
		for i := range n {
			code, ok := d.find(nil, bytes[off[from+i]:off[from+i+1]], hashes[i])
			if !ok {
				code = NoCode
			}
			codes[from+i] = code
		}
	}
}

// insert puts the newest code, whose text is placed, into the hash table.
func (d *Dict) insert(code uint32, hash uint64) {
	x := d.index.Load()
	if x == nil || d.indexed >= capacity(len(x.slots)) || code >= x.codeMask {
		d.rehash(code + 1)
		return
	}
	atomic.StoreUint32(x.freeSlot(hash), x.entry(code, hash))
	d.indexed++
}

// enter puts a code into a table that has room, and no readers yet.
func (d *Dict) enter(x *dictIndex, code uint32) {
	hash := xxh3.Hash(d.reader.Text(d, code))
	*x.freeSlot(hash) = x.entry(code, hash)
}

// rehash builds a new table of the codes below n that are not gone. Readers may stay in the old one.
func (d *Dict) rehash(n uint32) {
	d.indexed = int(n) - popcount(d.gone)
	x := newIndex(d.alloc, d.indexed, n)
	var codes [together]uint32
	var hashes [together]uint64
	for code := uint32(0); code < n; {
		found := 0
		for ; code < n && found < together; code++ {
			if !marked(d.gone, code) {
				codes[found] = code
				found++
			}
		}
		d.reader.hashAll(hashes[:found], d, codes[:found])
		x.prefetch(hashes[:found])
		for i := range found {
			*x.freeSlot(hashes[i]) = x.entry(codes[i], hashes[i]) // no reader knows x yet
		}
	}
	d.setIndex(x)
}

// hashAll sets the hashes of the texts of at most `together` ascending codes. Those of a packed segment are decoded in one go.
func (r *TextReader) hashAll(hashes []uint64, d *Dict, codes []uint32) {
	const decodedBytes = 8 << 10
	var room [together]int32
	for len(codes) > 0 {
		texts, ends := d.AppendTexts(r.buf[:0], room[:0], codes, decodedBytes)
		r.buf = texts
		from := int32(0)
		for i, end := range ends {
			hashes[i] = xxh3.Hash(texts[from:end])
			from = end
		}
		hashes, codes = hashes[len(ends):], codes[len(ends):]
	}
}

// maxSlots is the size of the largest table that an image may have for so many texts. newIndex makes smaller ones.
func maxSlots(entries int) int { return 4*entries + 64 }

// inheritIndex gives d a copy of the table of the dictionary that it was made from, without the codes that are gone. It returns false
// if these are so many that rehash is better.
func (d *Dict) inheritIndex(old *Dict) bool {
	const hashesPerRemoval = 32 // in a table that is nearly full
	from := old.index.Load()
	d.indexed = old.Len() - popcount(d.gone)
	if (old.indexed-d.indexed)*hashesPerRemoval > d.indexed || len(from.slots) > maxSlots(d.indexed) {
		return false
	}
	x := &dictIndex{slots: slab.Clone(d.alloc, from.slots), codeMask: from.codeMask}
	for w, word := range d.gone {
		if w < len(old.gone) {
			word &^= old.gone[w]
		}
		for ; word != 0; word &= word - 1 {
			old.removeFrom(x, uint32(w<<6+bits.TrailingZeros64(word)))
		}
	}
	d.setIndex(x)
	return true
}

// removeFrom leaves a table without readers as if a code had never entered it. A tombstone would tell of the text's hash.
func (d *Dict) removeFrom(x *dictIndex, code uint32) {
	at := x.home(xxh3.Hash(d.reader.Text(d, code)))
	for x.slots[at]&x.codeMask != code+1 {
		at = x.next(at)
	}
	// Only later codes, up to the next empty slot, can have been pushed past it.
	var displaced []uint32
	for after := x.next(at); x.slots[after] != 0; after = x.next(after) {
		if other := x.slots[after]&x.codeMask - 1; other > code {
			displaced = append(displaced, other)
			x.slots[after] = 0
		}
	}
	x.slots[at] = 0
	slices.Sort(displaced)
	for _, other := range displaced {
		d.enter(x, other)
	}
}

func (d *Dict) setIndex(x *dictIndex) {
	d.mem.Add(4 * int64(cap(x.slots)))
	if old := d.index.Swap(x); old != nil {
		d.retire(slab.Bytes(old.slots))
	}
}
