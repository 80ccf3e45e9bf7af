package order

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/bits"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/gather"
	"github.com/musterdb/muster/engine/scalar/exact"
)

// Term is a sort column and its direction. Nulls sort last in both directions.
type Term struct {
	Column int
	Desc   bool
}

// Then appends t unless terms already has its column. A repeated column breaks no ties, and only lengthens the keys.
func Then(terms []Term, t Term) []Term {
	if slices.ContainsFunc(terms, func(u Term) bool { return u.Column == t.Column }) {
		return terms
	}
	return append(terms, t)
}

// Key is a normalised sort key: the concatenated encodings of a row's terms. No key is a prefix of another of the same order.
//
//   - Null is the byte 0xff, with which no value begins.
//   - An integer is a tag for its sign and length, then its significant bytes, big-endian. DESC encodes the complement.
//   - A FLOAT is encoded as its integer rank.
//   - A text is the byte 1, its bytes with 0 and 1 escaped, and a 0. A set is the byte 1, its texts, and a 0.
//     DESC inverts all their bytes but the first.
type Key []byte

const (
	tagNull     = 0xff
	tagPositive = 0x80 // plus the length
	tagNegative = 0x7f // minus the length
	tagText     = 1
	endOfText   = 0
	escape      = 1 // 0 is written as 1 1, and 1 as 1 2
)

// keyEncoder makes the keys of the rows of one record.
type keyEncoder []termEncoder

type termEncoder struct {
	*gather.Array
	flip    int64 // all ones if the term descends
	escapes bool  // some text has a byte that must be escaped
}

func newKeyEncoder(arrays []gather.Array, terms []Term) keyEncoder {
	p := make(keyEncoder, len(terms))
	for i, t := range terms {
		a := &arrays[t.Column]
		p[i] = termEncoder{Array: a, escapes: bytes.IndexByte(a.Text, endOfText) >= 0 || bytes.IndexByte(a.Text, escape) >= 0}
		if t.Desc {
			p[i].flip = -1
		}
	}
	return p
}

// append appends the key of a row.
func (p keyEncoder) append(dst Key, row int) Key {
	for i := range p {
		dst = p[i].append(dst, row)
	}
	return dst
}

// append appends the cell of a row.
func (t *termEncoder) append(dst []byte, row int) []byte {
	if t.Null(row) {
		return append(dst, tagNull)
	}
	var v int64
	switch t.Type {
	case arrow.STRING, arrow.BINARY, arrow.LIST:
		return t.appendTexts(dst, row)
	case arrow.DECIMAL128:
		d := t.Decimals[row]
		v = int64(d.LowBits())
		if d.HighBits() != v>>63 { // the high half is more than the sign of the low one
			return appendWide(dst, d.HighBits()^t.flip, uint64(v^t.flip))
		}
	case arrow.BOOL:
		v = int64(t.Bits[row>>3] >> (row & 7) & 1)
	case arrow.DATE32:
		v = int64(t.Days[row])
	case arrow.FLOAT64:
		v = exact.RankFloat(t.Floats[row])
	case arrow.UINT64:
		v = t.Words[row] ^ math.MinInt64
	default:
		v = t.Words[row]
	}
	at := len(dst)
	dst = slices.Grow(dst, intBytes)
	return dst[:at+putInt((*[intBytes]byte)(dst[at:at+intBytes]), v^t.flip)]
}

// tagOf returns the first byte of an integer of so many bytes. sign is 0, or all ones if it is negative.
func tagOf(length int, sign int64) byte { return byte(tagPositive+length) ^ byte(sign) }

// intBytes is the most that an integer of 64 bits takes in a key.
const intBytes = 1 + 8

// putInt writes an integer, and returns how many bytes it takes.
func putInt(out *[intBytes]byte, v int64) int {
	length := (bits.Len64(uint64(v^v>>63)) + 7) >> 3
	out[0] = tagOf(length, v>>63)
	binary.BigEndian.PutUint64(out[1:], uint64(v)<<((64-8*length)&63))
	return 1 + length
}

// appendWide appends an integer that needs more than 64 bits. Its tag sorts outside the tags of all 64-bit integers.
func appendWide(dst []byte, hi int64, lo uint64) []byte {
	dst = append(dst, tagOf(16, hi>>63))
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(dst, uint64(hi)), lo)
}

// appendTexts appends a text or a set.
func (t *termEncoder) appendTexts(dst []byte, row int) []byte {
	dst = append(dst, tagText)
	first, from, to := len(dst), t.Offsets[row], t.Offsets[row+1]
	if t.Type == arrow.LIST {
		for e := from; e < to; e++ {
			dst = append(t.appendEscaped(append(dst, tagText), t.Text[t.Elems[e]:t.Elems[e+1]]), endOfText)
		}
	} else {
		dst = t.appendEscaped(dst, t.Text[from:to])
	}
	dst = append(dst, endOfText)
	if t.flip != 0 {
		for i := first; i < len(dst); i++ {
			dst[i] = ^dst[i]
		}
	}
	return dst
}

func (t *termEncoder) appendEscaped(dst, text []byte) []byte {
	if !t.escapes {
		return append(dst, text...)
	}
	for _, c := range text {
		if c <= escape {
			dst, c = append(dst, escape), c+1
		}
		dst = append(dst, c)
	}
	return dst
}

// Null says whether the first term of the key is null, and then returns the other terms.
func (k Key) Null() (rest Key, null bool) { return k[1:], k[0] == tagNull }

// Int returns the first term of the key, which is an integer or the rank of a FLOAT, and the other terms. ok is false if 64 bits do not
// hold it.
func (k Key) Int(desc bool) (v int64, rest Key, ok bool) {
	length := int(k[0]) - tagPositive
	if length < 0 {
		v, length = -1, tagNegative-int(k[0])
	}
	for _, c := range k[1 : 1+length] {
		v = v<<8 | int64(c)
	}
	if desc {
		v = ^v
	}
	return v, k[1+length:], length <= 8
}

// Text returns the first term of the key, which is a text, and the other terms.
func (k Key) Text(desc bool) (text []byte, rest Key) {
	flip := byte(0)
	if desc {
		flip = 0xff
	}
	for i := 1; ; i++ {
		switch c := k[i] ^ flip; c {
		case endOfText:
			return text, k[i+1:]
		case escape:
			i++
			text = append(text, (k[i]^flip)-1)
		default:
			text = append(text, c)
		}
	}
}

// word returns eight bytes of the key as a number, with zeros for those beyond its end.
func (k Key) word(from int) uint64 {
	left := len(k) - from
	switch {
	case left >= 8:
		return binary.BigEndian.Uint64(k[from:])
	case left <= 0:
		return 0
	case len(k) >= 8:
		return binary.BigEndian.Uint64(k[len(k)-8:]) << (64 - 8*left)
	}
	var padded [8]byte
	copy(padded[:], k[from:])
	return binary.BigEndian.Uint64(padded[:])
}
