package eventindex

import (
	"bytes"
	"cmp"
	"math"
	"math/bits"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Coder gives the values of one type, which is no SET, words: integers that are equal where the values are, and in their order
// unless they are texts or quotients.
type Coder struct {
	typ   schema.Type
	texts texts
	bufs  [2]column.TextBuffer

	quotients *quotients // nil for any other type
}

// IsOrdered says whether the words are in the order of their values.
func (c *Coder) IsOrdered() bool { return c.typ.Kind != schema.KindText && c.quotients == nil }

// NewCoder returns a coder of a type.
func NewCoder(t schema.Type) *Coder { return &Coder{typ: t} }

// KeptIn says that each word that the coder gives out will be in a list before it is asked again. It then need not note them.
func (c *Coder) KeptIn(words *[]int64) { c.texts.kept = words }

// Bytes returns the memory that it has taken for texts and quotients.
func (c *Coder) Bytes() int64 { return c.texts.size + c.texts.tables.Bytes() + c.quotients.bytes() }

// Words returns the words of a vector. Only those of some rows, none of them null, mean something. It returns false if the
// vector does not hold the values as their type does.
func (c *Coder) Words(s *vector.Scratch, v *vector.Vector, rows []uint64) ([]int64, bool) {
	if c.quotients != nil && v.Den != nil {
		return c.quotients.words(s, v, rows), true
	}
	if c.quotients != nil || v.Kind != c.typ.Kind || v.Scale != c.typ.Scale || v.Den != nil {
		return nil, false
	}
	switch v.Kind {
	case schema.KindText:
		return c.texts.words(s, v, rows), true
	case schema.KindFloat:
		words := vector.Buffer[int64](s, v.Len())
		for i, x := range s.Floats(v)[:len(words)] {
			words[i] = exact.RankFloat(x)
		}
		return words, true
	case schema.KindKey: // ordered as unsigned
		words := vector.Buffer[int64](s, v.Len())
		for i, x := range s.Ints(v)[:len(words)] {
			words[i] = x ^ math.MinInt64
		}
		return words, true
	}
	return s.Ints(v), true
}

// Word returns the word of a value that is not null.
func (c *Coder) Word(v schema.Value) int64 {
	switch c.typ.Kind {
	case schema.KindText:
		return c.texts.code(text.Bytes(v.S))
	case schema.KindFloat:
		return exact.RankFloat(v.F)
	case schema.KindKey:
		return v.I ^ math.MinInt64
	}
	return v.I
}

// Value is the inverse of Word.
func (c *Coder) Value(word int64) schema.Value {
	v := schema.Value{Kind: c.typ.Kind, Scale: c.typ.Scale}
	switch v.Kind {
	case schema.KindText:
		v.S = string(c.texts.Text(int(word), &c.bufs[0]))
	case schema.KindFloat:
		v.F = exact.FloatOfRank(word)
	case schema.KindKey:
		v.I = word ^ math.MinInt64
	default:
		v.I = word
	}
	return v
}

// Vector is the inverse of Words, for the rows that are valid. It overwrites the words.
func (c *Coder) Vector(s *vector.Scratch, words []int64, valid []uint64) *vector.Vector {
	if !kernel.Any(valid) {
		return s.Nulls(len(words))
	}
	if c.quotients != nil {
		return c.quotients.vector(s, words, valid)
	}
	switch c.typ.Kind {
	case schema.KindFloat:
		for i := range scan.RowsOf(valid) {
			words[i] = int64(math.Float64bits(exact.FloatOfRank(words[i])))
		}
	case schema.KindKey:
		for i := range words {
			words[i] ^= math.MinInt64
		}
	}
	lo, hi := vector.Bounds(words, valid)
	if c.typ.Kind == schema.KindBool {
		bits := vector.Buffer[uint64](s, len(valid))
		kernel.RangeI64(bits, words, 1, 1)
		return s.OfBits(len(words), bits, valid)
	}
	v := s.OfInts(c.typ.Kind, words, valid, lo, hi)
	if v.Scale = c.typ.Scale; c.typ.Kind == schema.KindText {
		v.Dict = c.texts.dictionary()
	}
	return v
}

// Compare orders two words as their values.
func (c *Coder) Compare(x, y int64) int {
	if c.IsOrdered() || x == y {
		return cmp.Compare(x, y)
	}
	if q := c.quotients; q != nil {
		return q.compare(x, y)
	}
	return bytes.Compare(c.texts.Text(int(x), &c.bufs[0]), c.texts.Text(int(y), &c.bufs[1]))
}

// texts gives equal texts equal codes, whichever dictionaries they come from. The first dictionary keeps its codes if it lasts,
// so one property of one type of events costs no look-up.
type texts struct {
	first  vector.Dictionary
	offset int      // codes below it are those of first
	met    []uint64 // the codes of first that were given out; nil once they are in slots, from when on all texts are looked up
	kept   *[]int64 // if not nil, these codes are in it, and not yet in met

	others []byte // the texts of the codes from offset on
	ends   []int  // of each of them
	slots  []slot // a hash table of all codes, with a power of two of places
	used   int    // of the slots
	tables vector.CodeTables
	size   int64 // bytes
	buf    [2]column.TextBuffer
}

// slot has the low bits of a text's hash and one more than its code. It is 0 where it is free.
type slot struct{ hash, code uint32 }

func (t *texts) words(s *vector.Scratch, v *vector.Vector, rows []uint64) []int64 {
	codes := s.Ints(v)
	if t.first == nil && t.slots == nil && v.Dict.Lasting() {
		t.first, t.offset = v.Dict, v.Dict.Len()
		t.met = make([]uint64, kernel.Words(t.offset)+1)
		t.size += int64(8 * len(t.met))
	}
	if t.met != nil && v.Dict == t.first && v.Hi < int64(t.offset) {
		if t.kept == nil {
			t.meet(codes, rows)
		}
		return codes
	}
	words, table := vector.Buffer[int64](s, len(codes)), t.tables.Of(v.Dict, kernel.Count(rows))
	for i := range scan.RowsOf(rows) {
		code := int(codes[i])
		if code < len(table) && table[code] > 0 {
			words[i] = int64(table[code] - 1)
			continue
		}
		if words[i] = t.code(v.Dict.Text(code, &t.buf[0])); code < len(table) {
			table[code] = uint32(words[i]) + 1
		}
	}
	return words
}

// fewCodes is the size of a dictionary whose codes a block or two bring.
const fewCodes = 1 << 12

// meet notes codes of the first dictionary.
func (t *texts) meet(codes []int64, rows []uint64) {
	if len(t.met) <= len(rows) && kernel.Count(t.met) == t.offset {
		return // a small dictionary is soon met whole
	}
	met := t.met
	// Of few codes most were met, and a store would hold up the next load. Of many that is unpredictable, and a test costs more.
	areMany := t.offset > fewCodes
	for k, some := range rows {
		for ; some != 0; some &= some - 1 {
			code := codes[k<<6+bits.TrailingZeros64(some)]
			if areMany || met[code>>6]>>(code&63)&1 == 0 {
				met[code>>6] |= 1 << (code & 63)
			}
		}
	}
}

// code returns the code of a text.
func (t *texts) code(s []byte) int64 {
	if t.slots == nil {
		t.slots = make([]slot, 64)
		if t.kept != nil {
			for _, code := range *t.kept {
				t.met[code>>6] |= 1 << (code & 63)
			}
		}
		for code := range scan.RowsOf(t.met) {
			t.insert(slot{uint32(scalar.HashKey(t.first.Text(code, &t.buf[1]))), uint32(code) + 1})
		}
		t.met = nil
	}
	hash, mask := uint32(scalar.HashKey(s)), uint32(len(t.slots)-1)
	for at := hash & mask; t.slots[at].code > 0; at = (at + 1) & mask {
		if found := t.slots[at]; found.hash == hash && bytes.Equal(s, t.Text(int(found.code-1), &t.buf[1])) {
			return int64(found.code - 1)
		}
	}
	t.others = append(t.others, s...)
	t.ends, t.size = append(t.ends, len(t.others)), t.size+int64(len(s))+8
	t.insert(slot{hash, uint32(t.Len())})
	return int64(t.Len() - 1)
}

func (t *texts) insert(s slot) {
	if t.used++; 2*t.used > len(t.slots) {
		old := t.slots
		t.slots, t.size = make([]slot, 2*len(old)), t.size+int64(8*len(old))
		for _, s := range old {
			if s.code > 0 {
				t.place(s)
			}
		}
	}
	t.place(s)
}

func (t *texts) place(s slot) {
	mask := uint32(len(t.slots) - 1)
	at := s.hash & mask
	for t.slots[at].code > 0 {
		at = (at + 1) & mask
	}
	t.slots[at] = s
}

// dictionary returns the dictionary of all codes that were given out.
func (t *texts) dictionary() vector.Dictionary {
	if len(t.ends) == 0 {
		return t.first
	}
	return t
}

// Len implements vector.Dictionary.
func (t *texts) Len() int { return t.offset + len(t.ends) }

// Lasting implements vector.Dictionary.
func (t *texts) Lasting() bool { return false }

// Text implements vector.Dictionary.
func (t *texts) Text(code int, buf *column.TextBuffer) []byte {
	switch i := code - t.offset; {
	case i < 0:
		return t.first.Text(code, buf)
	case i == 0:
		return t.others[:t.ends[0]]
	default:
		return t.others[t.ends[i-1]:t.ends[i]]
	}
}
