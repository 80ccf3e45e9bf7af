package storage

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// IDs is the contact ids of a chunk: integers in their narrowest width while all are canonical decimal
// integers (digits only, no leading zero, at most 2^63-1), else texts. A row without a contact is null.
type IDs struct {
	values *column.Chunk // of KindInt, or plain KindText
}

func newIDs(a *slab.Arena) *IDs {
	return &IDs{column.New(a, schema.Type{Kind: schema.KindInt}, nil)}
}

// Chunk returns the ids as a column of INT, or of plain TEXT.
func (d *IDs) Chunk() *column.Chunk { return d.values }

// ID returns a copy of the id in row i of the chunk, or nil if it holds no contact.
func (d *IDs) ID(i int) []byte { return d.Append(nil, i) }

// Append appends the id in row i of the chunk to dst; nothing if it holds no contact.
func (d *IDs) Append(dst []byte, i int) []byte {
	switch {
	case i >= d.values.Len() || d.values.Null(i):
		return dst
	case d.numeric():
		return strconv.AppendInt(dst, d.values.Int(i), 10)
	}
	return append(dst, d.values.Text(i)...)
}

func (d *IDs) numeric() bool { return d.values.Type().Kind == schema.KindInt }

func (d *IDs) equal(i int, k *key) bool {
	if i >= d.values.Len() || d.values.Null(i) {
		return false
	}
	if d.numeric() {
		return k.isNum && d.values.Int(i) == k.num
	}
	return string(d.values.Text(i)) == string(k.id)
}

// hash returns the hash of the id in row i, which holds a contact.
func (d *IDs) hash(i int) uint64 {
	if d.numeric() {
		return hashOfNumber(d.values.Int(i))
	}
	return keyOf(d.values.Text(i)).hash
}

// hashOfNumber returns the hash of an id that is a canonical integer, be it kept as a number or as a text. Different
// numbers have different ones: each step can be undone. PartHashes depends on it.
func hashOfNumber(v int64) uint64 {
	h := uint64(v)
	for range 2 {
		h ^= h >> 32
		h *= 0xd6e8feb86659fd93
	}
	return h ^ h>>32
}

// misfit says why the id in row i, which holds a contact, is none; empty if it is one.
func (d *IDs) misfit(i int) string {
	if d.numeric() {
		if d.values.Int(i) < 0 {
			return "a negative id"
		}
		return ""
	}
	if n := len(d.values.Text(i)); n < 1 || n > schema.MaxIDBytes {
		return fmt.Sprintf("an id of %d bytes", n)
	}
	return ""
}

// same says whether rows of two chunks hold the same id.
func (d *IDs) same(i int, o *IDs, k int) bool {
	if d.numeric() && o.numeric() {
		return d.values.Int(i) == o.values.Int(k)
	}
	return string(d.ID(i)) == string(o.ID(k))
}

// writable returns ids that may be changed: d, or a copy if a pin can see d.
func (d *IDs) writable() *IDs {
	if w := d.values.Writable(); w != d.values {
		return &IDs{w}
	}
	return d
}

// setAll stores the ids of contacts in rows from i on. All ids become texts if one is no canonical integer; d must be
// writable and no pin may see it.
func (d *IDs) setAll(a *slab.Arena, i int, ids *change.Strings, list []created) {
	if d.numeric() && slices.ContainsFunc(list, func(c created) bool { return c.num < 0 }) {
		d.toTexts(a)
	}
	switch {
	case !d.numeric():
		for k := range list {
			d.values.SetText(i+k, ids.At(int(list[k].i)))
		}
	case len(list) == 1:
		d.values.SetInt(i, list[0].num)
	default:
		nums := make([]int64, len(list))
		for k := range list {
			nums[k] = list[k].num
		}
		d.values.ExtendNull(i)
		column.AppendRun(d.values, nums, nil)
	}
}

func (d *IDs) toTexts(a *slab.Arena) {
	texts := column.NewPlain(a)
	var buf [20]byte
	for i := range d.values.Len() {
		if d.values.Null(i) {
			texts.AppendNull()
		} else {
			texts.AppendText(strconv.AppendInt(buf[:0], d.values.Int(i), 10))
		}
	}
	d.values.Free()
	d.values = texts
}

// key is an id prepared for looking up. It is handed on by its address: copying it costs more than reading the id does.
type key struct {
	id    []byte
	hash  uint64
	num   int64
	isNum bool
	guess uint32 // in an IDList: the row to be tried first
}

func keyOf(id []byte) (k key) {
	k.read(id)
	return k
}

// read makes k the key of an id.
func (k *key) read(id []byte) {
	k.id = id
	if k.num, k.isNum = canonical(id); k.isNum {
		k.hash = hashOfNumber(k.num)
	} else {
		k.hash = xxh3.Hash(id)
	}
}

// canonical reads an id that is an integer in its only spelling.
func canonical(id []byte) (int64, bool) {
	if len(id) == 0 || len(id) > 19 || id[0] == '0' && len(id) > 1 {
		return 0, false
	}
	if n := len(id); n > 8 && n <= 16 {
		// The first eight bytes are moved up until only those before the last eight are left, and zeros fill the gap.
		gap := uint(16-n) * 8 & 63
		high, isHigh := eightDigits(binary.LittleEndian.Uint64(id)<<gap | zeroDigits&(1<<gap-1))
		low, isLow := eightDigits(binary.LittleEndian.Uint64(id[n-8:]))
		if !isHigh || !isLow {
			return 0, false
		}
		return int64(high*1e8 + low), true
	}
	var v uint64 // 19 digits fit
	for ; len(id) >= 8; id = id[8:] {
		eight, ok := eightDigits(binary.LittleEndian.Uint64(id))
		if !ok {
			return 0, false
		}
		v = v*1e8 + eight
	}
	for _, c := range id {
		if c < '0' || c > '9' {
			return 0, false
		}
		v = v*10 + uint64(c-'0')
	}
	return int64(v), v < 1<<63
}

const zeroDigits = 0x3030303030303030 // "00000000"

// eightDigits reads eight digits at once, of which the lowest byte is the first; false if one is none.
func eightDigits(w uint64) (uint64, bool) {
	const zeros, highs = zeroDigits, 0xf0f0f0f0f0f0f0f0
	if w&highs != zeros || (w+0x0606060606060606)&highs != zeros {
		return 0, false
	}
	w -= zeros
	w = w*10 + w>>8 // pairs, in the even bytes
	return (w&0x000000ff000000ff*(100+1e6<<32) + w>>16&0x000000ff000000ff*(1+1e4<<32)) >> 32, true
}
