package aggregate

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/internal/hashtable"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// termValues interns the distinct values of one GROUP BY term.
//
// A TEXT term takes its ordinals from textValues, and other types from words. A value without a 64-bit form, such as a SET
// or a very large number, is boxed: its encoding is interned in textValues, and that ordinal is stored as its word.
type termValues struct {
	typ        plan.Type
	null       int32     // the ordinal of null; -1 until a row has it
	textValues textTable // read it through texts
	words      hashtable.Table[int64]
	integers   []int64 // replaces textValues while all values are integer ids; otherwise nil

	boxed         []uint64 // a bitmap of the boxed ordinals; trailing zero words are omitted
	boxedOrdinals []int32  // maps an ordinal of textValues to one of words

	// Memoises a term that is a function of one column: the column's values, and for each the result's ordinal plus 1.
	inputs    hashtable.Table[int64]
	results   []int32
	nextInput int32 // the ordinal that follows the most recent input
}

func (v *termValues) isText() bool { return v.typ.Kind == schema.KindText }

func (v *termValues) len() int {
	if v.isText() {
		return v.textValues.len() + len(v.integers)
	}
	return v.words.Len()
}

func (v *termValues) word(ordinal int32) int64 { return v.words.Column(0)[ordinal] }

func (v *termValues) isBoxed(ordinal int32) bool {
	return int(ordinal>>6) < len(v.boxed) && v.boxed[ordinal>>6]>>(ordinal&63)&1 != 0
}

// wordTag returns the tag of the keys that are kept as words.
func (v *termValues) wordTag() byte { return wordTagOf(v.typ) }

// appendKey appends the key of a value.
func (v *termValues) appendKey(dst []byte, ordinal int32) []byte {
	switch {
	case ordinal == v.null:
		return AppendNull(dst)
	case v.isText():
		return AppendText(dst, v.texts().text(ordinal))
	case v.isBoxed(ordinal):
		return append(dst, v.texts().text(int32(v.word(ordinal)))...)
	}
	return binary.LittleEndian.AppendUint64(append(dst, v.wordTag()), uint64(v.word(ordinal)))
}

func (v *termValues) result(ordinal int32) (scalar.Value, error) {
	if v.isText() && ordinal != v.null {
		return scalar.Text(string(v.texts().text(ordinal))), nil
	}
	var buf [16]byte
	value, _, err := ReadValue(v.appendKey(buf[:0], ordinal), v.typ)
	return value, err
}

// A row finds its slot in two steps: the methods below intern each term's value, and Slots combines the ordinals. Ordinals
// are valid for all shards that add to the table, until Keep. With a single term the ordinal is the slot, so interning a
// value creates a group.

// InternWords sets ordinals[row] to the ordinal of words[row] for each row. Words are as in AddWords, or the bits of FLOATs.
func (t *Table) InternWords(term int, ordinals []int32, words []int64, rows []uint32) error {
	v := &t.terms[term]
	if v.typ.Kind != schema.KindFloat {
		return t.internAll(v, ordinals, words, rows)
	}
	var floats [ProbeBatch]int64
	var found [ProbeBatch]int32
	for batch := range slices.Chunk(rows, ProbeBatch) {
		for k, row := range batch {
			floats[k] = int64(math.Float64bits(math.Float64frombits(uint64(words[row])) + 0)) // -0 + 0 is 0
		}
		if err := t.internAll(v, found[:], floats[:], firstRows[:len(batch)]); err != nil {
			return err
		}
		for k, row := range batch {
			ordinals[row] = found[k]
		}
	}
	return nil
}

func (t *Table) internAll(v *termValues, ordinals []int32, words []int64, rows []uint32) error {
	if err := v.words.Intern(t.memory(), ordinals, [][]int64{words}, rows, nil); err != nil {
		return err
	}
	return t.growSlots()
}

// InternTexts sets ordinals[i] to the ordinal of text i of a batch. Contact ids are not looked up: each gets a new ordinal,
// so the caller must pass each only once.
func (t *Table) InternTexts(term int, ordinals []int32, batch *TextBatch) error {
	texts := t.terms[term].texts()
	if err := t.charge(texts.growth(batch.Len())); err != nil {
		return err
	}
	before := texts.pageBytes
	if term == t.contact && !t.byKeys {
		texts.storeAll(ordinals, batch)
	} else {
		texts.intern(ordinals, batch)
	}
	if err := t.charge(texts.pageBytes - before); err != nil {
		return err
	}
	return t.growSlots()
}

// Intern returns the ordinal of one encoded value. It is the slow path, for values that do not come in batches.
func (t *Table) Intern(term int, key []byte) (int32, error) {
	v := &t.terms[term]
	v.texts() // integer ids have reserved their texts already
	before := v.bytes()
	ordinal, err := v.internOne(t.memory(), key)
	if err != nil {
		return 0, err
	}
	if err := t.charge(v.bytes() - before); err != nil {
		return 0, err
	}
	return ordinal, t.growSlots()
}

// bytes returns the memory of the values, excluding the hash tables, which charge their own.
func (v *termValues) bytes() int64 {
	return v.textValues.bytes() + 8*int64(cap(v.boxed)) + 4*int64(cap(v.boxedOrdinals))
}

// internOne finds or adds a well-formed encoded value.
func (v *termValues) internOne(m hashtable.Memory, key []byte) (int32, error) {
	switch {
	case key[0] == tagNull:
		return v.internNull(m)
	case v.isText() && key[0] == tagText:
		ordinal, _ := v.texts().internOne(textOfKey(key))
		return ordinal, nil
	case v.isText():
		return 0, errCorruptValue
	case key[0] == v.wordTag():
		return v.words.InternOne(m, wordOfKey(key))
	}
	box, isNew := v.texts().internOne(key)
	if isNew {
		ordinal, err := v.appendUnindexed(m, int64(box))
		if err != nil {
			return 0, err
		}
		v.boxedOrdinals = append(v.boxedOrdinals, ordinal)
		v.boxed = extended(v.boxed, int(ordinal>>6)+1)
		v.boxed[ordinal>>6] |= 1 << (ordinal & 63)
	}
	return v.boxedOrdinals[box], nil
}

func (v *termValues) internNull(m hashtable.Memory) (_ int32, err error) {
	switch {
	case v.null >= 0:
	case v.isText():
		v.texts().grow(1)
		v.null = v.texts().store(nil)
	default:
		v.null, err = v.appendUnindexed(m, 0)
	}
	return v.null, err
}

// appendUnindexed assigns the next ordinal to a word that stands for no value of its own.
func (v *termValues) appendUnindexed(m hashtable.Memory, word int64) (int32, error) {
	var ordinal [1]int32
	err := v.words.Append(m, ordinal[:], [][]int64{{word}}, firstRows[:1])
	return ordinal[0], err
}

// InternMemoised returns the ordinal of a term that is a function of one column, for the column value input. It calls key to
// compute the term only if no shard has passed that input before.
func (t *Table) InternMemoised(term int, input int64, key func() ([]byte, error)) (int32, error) {
	v := &t.terms[term]
	const resultBytes = 2 * 4 // while the array doubles
	// Each shard asks for the same hours or days in the same order, so the input after the last one is tried before the hash index.
	at := v.nextInput
	if int(at) >= v.inputs.Len() || v.inputs.Column(0)[at] != input {
		var err error
		at, err = v.inputs.InternOne(t.memory(), input)
		if err != nil {
			return 0, err
		}
	}
	v.nextInput = at + 1
	if int(at) == len(v.results) {
		v.results = append(v.results, 0)
		t.used += resultBytes
	}
	if known := v.results[at]; known > 0 {
		return known - 1, nil
	}
	value, err := key()
	if err != nil {
		return 0, err
	}
	ordinal, err := t.Intern(term, value)
	if err != nil {
		return 0, err
	}
	v.results[at] = ordinal + 1
	return ordinal, nil
}
