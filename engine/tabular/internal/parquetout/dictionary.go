package parquetout

import (
	"bytes"
	"math/bits"
	"sync"
	"unsafe"

	"github.com/zeebo/xxh3"
)

const (
	// dictionaryBytes is the size at which a dictionary is full. The rest of its column chunk is plain, unless it is alwaysCoded.
	dictionaryBytes = 1 << 20
	// sampleValues is how many values a dictionary sees before it is judged.
	sampleValues = 4096

	keyBytes   = 16
	firstSlots = 256
)

// dictionary numbers the distinct values of a column chunk.
type dictionary struct {
	plain   []byte // the values by code, as their page has them
	entries []entry
	slots   []uint32 // a hash table of codes plus 1, at most a quarter full
	seen    int      // values
}

// entry is a value of a dictionary.
type entry struct {
	low, high uint64 // the value padded with zeros, or its hash if it is longer than keyBytes
	span             // in plain
}

var dictionaries = sync.Pool{New: func() any { return new(dictionary) }}

func newDictionary() *dictionary {
	d := dictionaries.Get().(*dictionary)
	*d = dictionary{plain: d.plain[:0], entries: d.entries[:0], slots: d.slots}
	d.rehash(firstSlots)
	return d
}

// indexBytes returns what the dictionary takes beside its values.
func (d *dictionary) indexBytes() int {
	return len(d.entries)*int(unsafe.Sizeof(entry{})) + 4*len(d.slots)
}

// keyMasks keeps so many bytes of two words.
var keyMasks = func() (masks [keyBytes + 1][2]uint64) {
	for n := range masks {
		masks[n] = [2]uint64{1<<(8*min(n, 8)) - 1, 1<<(8*max(n-8, 0)) - 1}
	}
	return masks
}()

func hashOf(low, high uint64) int {
	upper, lower := bits.Mul64(low^0x9e3779b97f4a7c15, high^0xc2b2ae3d27d4eb4f)
	return int((upper ^ lower) * 0x9e3779b97f4a7c15 >> 33)
}

// appendCodes appends the code of each value, and adds those that are new.
func (d *dictionary) appendCodes(dst []uint32, v values, l *layout) []uint32 {
	d.seen += len(v.spans)
	dst = extend(dst, len(v.spans))
	codes := dst[len(dst)-len(v.spans):]
	for i, s := range v.spans {
		var low, high uint64
		size := s.to - s.from
		if from := int(s.from); size <= keyBytes && from+keyBytes <= len(v.data) {
			key := v.data[from : from+keyBytes]
			low, high = le.Uint64(key)&keyMasks[size][0], le.Uint64(key[8:])&keyMasks[size][1]
		} else {
			low, high = keyOf(v.data[s.from:s.to])
		}
		for at := hashOf(low, high); ; at++ {
			slot := &d.slots[at&(len(d.slots)-1)]
			if *slot == 0 {
				codes[i] = uint32(len(d.entries))
				d.insert(slot, entry{low: low, high: high}, v.data[s.from:s.to], l)
				break
			}
			e := &d.entries[*slot-1]
			if e.low == low && e.high == high && e.to-e.from == size && (size <= keyBytes || bytes.Equal(d.plain[e.from:e.to], v.data[s.from:s.to])) {
				codes[i] = *slot - 1
				break
			}
		}
	}
	return dst
}

func keyOf(value []byte) (low, high uint64) {
	if len(value) > keyBytes {
		return xxh3.Hash(value), 0
	}
	var key [keyBytes]byte
	copy(key[:], value)
	return le.Uint64(key[:]), le.Uint64(key[8:])
}

func (d *dictionary) insert(slot *uint32, e entry, value []byte, l *layout) {
	if l.width == 0 {
		d.plain = le.AppendUint32(d.plain, uint32(len(value)))
	}
	e.span = span{uint32(len(d.plain)), uint32(len(d.plain) + len(value))}
	d.plain = extend(d.plain, len(value))
	copy(d.plain[e.from:], value)
	d.entries = extend(d.entries, 1)
	d.entries[len(d.entries)-1] = e
	*slot = uint32(len(d.entries))
	if 4*len(d.entries) > len(d.slots) {
		d.rehash(2 * len(d.slots))
	}
}

func (d *dictionary) rehash(slots int) {
	d.slots = extend(d.slots[:0], slots)
	clear(d.slots)
	for code, e := range d.entries {
		at := hashOf(e.low, e.high)
		for d.slots[at&(slots-1)] != 0 {
			at++
		}
		d.slots[at&(slots-1)] = uint32(code + 1)
	}
}

// valuesOf is the reverse of appendCodes.
func (d *dictionary) valuesOf(codes []uint32) values {
	v := values{d.plain, make([]span, len(codes))}
	for i, code := range codes {
		v.spans[i] = d.entries[code].span
	}
	return v
}

// codeBits returns the width of the codes so far.
func (d *dictionary) codeBits() int { return bits.Len(uint(max(len(d.entries)-1, 1))) }

// overflows says whether the dictionary is full, or is bound to be. Among n draws from k values about n²/2k repeat an earlier one,
// while n is far below k. So a sample with fewer repeats comes from more values than have room.
func (d *dictionary) overflows() bool {
	if len(d.plain) >= dictionaryBytes {
		return true
	}
	repeats := d.seen - len(d.entries)
	if d.seen < sampleValues || repeats > d.seen/4 {
		return false
	}
	room := dictionaryBytes * len(d.entries) / len(d.plain)
	return repeats < d.seen*d.seen/(2*room)
}

// pays says whether the dictionary and the codes of all that it has seen are smaller than these values.
func (d *dictionary) pays(plainBytes int) bool {
	return len(d.plain)+d.seen*d.codeBits()/8 < plainBytes
}
