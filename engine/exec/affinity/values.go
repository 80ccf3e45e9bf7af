package affinity

import (
	"bytes"
	"encoding/binary"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// values numbers byte strings from 0 on, in the order in which they come. It allocates nothing for each.
type values struct {
	bytes []byte
	ends  []int
	slots []uint32 // open addressing: one more than a number, or 0; at most half are used
}

func (v *values) len() int { return len(v.ends) }

func (v *values) size() int64 { return int64(cap(v.bytes) + 8*cap(v.ends) + 4*cap(v.slots)) }

func (v *values) reset() {
	v.bytes, v.ends = v.bytes[:0], v.ends[:0]
	clear(v.slots)
}

func (v *values) at(n uint32) []byte {
	if n == 0 {
		return v.bytes[:v.ends[0]]
	}
	return v.bytes[v.ends[n-1]:v.ends[n]]
}

// slot returns the slot that has a value, or the free one where it belongs.
func (v *values) slot(value []byte) *uint32 {
	mask := uint64(len(v.slots) - 1)
	for i := xxh3.Hash(value); ; i++ {
		if s := &v.slots[i&mask]; *s == 0 || bytes.Equal(v.at(*s-1), value) {
			return s
		}
	}
}

// find returns the number of a value, if it has one.
func (v *values) find(value []byte) (uint32, bool) {
	if len(v.slots) == 0 {
		return 0, false
	}
	s := *v.slot(value)
	return s - 1, s > 0
}

// number returns the number of a value, which is given one if it has none.
func (v *values) number(value []byte) uint32 {
	if 2*len(v.ends) >= len(v.slots) {
		v.slots = make([]uint32, max(16, 2*len(v.slots)))
		for n := range uint32(len(v.ends)) {
			*v.slot(v.at(n)) = n + 1
		}
	}
	s := v.slot(value)
	if *s == 0 {
		v.bytes = append(v.bytes, value...)
		v.ends = append(v.ends, len(v.bytes))
		*s = uint32(len(v.ends))
	}
	return *s - 1
}

// signBit, once flipped, puts the big-endian bytes of integers into their order.
const signBit = 1 << 63

func intOf(value []byte) int64 { return int64(binary.BigEndian.Uint64(value) ^ signBit) }

// numbering gives numbers to the texts or integers of vectors. It looks each code of a lasting dictionary up once.
type numbering struct {
	values
	dict   vector.Dictionary // that byCode is of
	byCode []uint32          // one more than the number, or 0
	buf    column.TextBuffer
	word   [8]byte
}

func (n *numbering) size() int64 { return n.values.size() + int64(4*cap(n.byCode)) }

func (n *numbering) reset() {
	n.values.reset()
	n.dict, n.byCode = nil, n.byCode[:0]
}

// ofVector sets out[k] to the number of the row places[k] of a vector whose integers are words. None of these rows is null.
func (n *numbering) ofVector(out []int64, v *vector.Vector, words []int64, places []uint32) {
	if v.Kind != schema.KindText {
		for k, i := range places {
			out[k] = n.ofInt(words[i])
		}
		return
	}
	known := n.codesOf(v.Dict)
	for k, i := range places {
		code := int(words[i])
		switch {
		case code >= len(known):
			out[k] = int64(n.number(v.Dict.Text(code, &n.buf)))
			continue
		case known[code] == 0:
			known[code] = n.number(v.Dict.Text(code, &n.buf)) + 1
		}
		out[k] = int64(known[code] - 1)
	}
}

// codesOf returns what is known of the codes of a dictionary; nil if nothing is kept of them.
func (n *numbering) codesOf(d vector.Dictionary) []uint32 {
	if !d.Lasting() {
		return nil
	}
	if d != n.dict {
		n.dict, n.byCode = d, append(n.byCode[:0], make([]uint32, d.Len())...)
	}
	return n.byCode
}

func (n *numbering) ofInt(i int64) int64 {
	binary.BigEndian.PutUint64(n.word[:], uint64(i)^signBit)
	return int64(n.number(n.word[:]))
}

func (n *numbering) ofValue(v schema.Value) int64 {
	if v.Kind == schema.KindText {
		return int64(n.number([]byte(v.S)))
	}
	return n.ofInt(v.I)
}
