package parquetout

import (
	"bytes"
	"math"
	"math/bits"
	"sync"
	"unsafe"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/kernel"
)

const (
	// dictionaryBytes is the size at which a dictionary is full. The rest of its column chunk is plain, unless it is alwaysCoded.
	dictionaryBytes = 1 << 20
	// sampleValues is how many values a dictionary sees before it is judged.
	sampleValues = 4096

	keyBytes      = 16
	firstSlots    = 256
	guessedValues = 64 // the bits of a word
)

// dictionary numbers the distinct values of a column chunk.
type dictionary struct {
	plain   []byte // the values by code, as their page has them
	entries []entry
	slots   []uint32 // a hash table of codes plus 1, at most a quarter full
	seen    int      // values
}

// key is a value padded with zeros, or its hash if it is longer than keyBytes.
type key struct{ low, high uint64 }

// entry is a value of a dictionary.
type entry struct {
	key
	span // in plain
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

func (k key) hash() int {
	upper, lower := bits.Mul64(k.low^0x9e3779b97f4a7c15, k.high^0xc2b2ae3d27d4eb4f)
	return int((upper ^ lower) * 0x9e3779b97f4a7c15 >> 33)
}

// appendCodes appends the code of each value, and adds those that are new.
func (d *dictionary) appendCodes(dst []uint32, v values, l *layout) []uint32 {
	d.seen += len(v.spans)
	dst = extend(dst, len(v.spans))
	codes := dst[len(dst)-len(v.spans):]
	var keys [guessedValues]key
	for from := 0; from < len(codes); from += guessedValues {
		to := min(from+guessedValues, len(codes))
		some := values{v.data, v.spans[from:to]}
		for missed := d.guessCodes(codes[from:to], &keys, some); missed != 0; missed &= missed - 1 {
			i := bits.TrailingZeros64(missed)
			codes[from+i] = d.codeOf(keys[i], v.data[some.spans[i].from:some.spans[i].to], l)
		}
	}
	return dst
}

// guessCodes sets the keys of up to guessedValues values, and the codes that their first slots have. It returns a bit for each code
// that may be wrong. No branch depends on the table, so the processor waits for many of its entries at once.
func (d *dictionary) guessCodes(codes []uint32, keys *[guessedValues]key, v values) (missed uint64) {
	for i, s := range v.spans {
		k, size := &keys[i], s.to-s.from
		if from := int(s.from); size <= keyBytes && from+keyBytes <= len(v.data) {
			padded := v.data[from : from+keyBytes]
			*k = key{le.Uint64(padded) & keyMasks[size][0], le.Uint64(padded[8:]) & keyMasks[size][1]}
		} else {
			*k = keyOf(v.data[s.from:s.to])
		}
		codes[i] = max(d.slots[k.hash()&(len(d.slots)-1)], 1) - 1
	}
	if len(d.entries) == 0 {
		return math.MaxUint64 >> (64 - len(codes))
	}
	for i, s := range v.spans {
		e, k, size := &d.entries[codes[i]], &keys[i], s.to-s.from
		differs := e.low ^ k.low | (e.high ^ k.high) | uint64((e.to-e.from)^size)
		missed |= (kernel.Bit(differs != 0) | kernel.Bit(size > keyBytes)) << (i & 63)
	}
	return missed
}

// codeOf returns the code of a value, and adds it if it is new.
func (d *dictionary) codeOf(k key, value []byte, l *layout) uint32 {
	for at := k.hash(); ; at++ {
		slot := &d.slots[at&(len(d.slots)-1)]
		if *slot == 0 {
			d.insert(slot, entry{key: k}, value, l)
			return uint32(len(d.entries) - 1)
		}
		e := &d.entries[*slot-1]
		if e.key == k && int(e.to-e.from) == len(value) && (len(value) <= keyBytes || bytes.Equal(d.plain[e.from:e.to], value)) {
			return *slot - 1
		}
	}
}

func keyOf(value []byte) key {
	if len(value) > keyBytes {
		return key{low: xxh3.Hash(value)}
	}
	var padded [keyBytes]byte
	copy(padded[:], value)
	return key{le.Uint64(padded[:]), le.Uint64(padded[8:])}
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
		at := e.hash()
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
