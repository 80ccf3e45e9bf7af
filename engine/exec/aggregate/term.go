package aggregate

import (
	"encoding/binary"
	"math"
	"slices"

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
	words      WordTable
	integers   []int64 // replaces textValues while all values are integer ids; otherwise nil

	boxed         []uint64 // a bitmap of the boxed ordinals; trailing zero words are omitted
	boxedOrdinals []int32  // maps an ordinal of textValues to one of words

	// Memoises a term that is a function of one column: the column's values, and for each the result's ordinal plus 1.
	inputs    WordTable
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
		return append(dst, v.texts().text(int32(v.words.words[ordinal]))...)
	}
	return binary.LittleEndian.AppendUint64(append(dst, v.wordTag()), uint64(v.words.words[ordinal]))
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
		return t.internAll(&v.words, ordinals, words, rows)
	}
	var floats [ProbeBatch]int64
	var found [ProbeBatch]int32
	for batch := range slices.Chunk(rows, ProbeBatch) {
		for k, row := range batch {
			floats[k] = int64(math.Float64bits(math.Float64frombits(uint64(words[row])) + 0)) // -0 + 0 is 0
		}
		if err := t.internAll(&v.words, found[:], floats[:], firstRows[:len(batch)]); err != nil {
			return err
		}
		for k, row := range batch {
			ordinals[row] = found[k]
		}
	}
	return nil
}

// internAll calls WordTable.Intern in batches, and charges the growth.
func (t *Table) internAll(table *WordTable, ordinals []int32, words []int64, rows []uint32) error {
	for batch := range slices.Chunk(rows, ProbeBatch) {
		if err := t.charge(table.Growth(len(batch))); err != nil {
			return err
		}
		table.Intern(ordinals, words, batch)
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
	ordinal, err := v.internOne(key)
	if err != nil {
		return 0, err
	}
	if err := t.charge(v.bytes() - before); err != nil {
		return 0, err
	}
	return ordinal, t.growSlots()
}

// bytes returns the memory of the values, excluding the memoised inputs.
func (v *termValues) bytes() int64 {
	return v.textValues.bytes() + v.words.Bytes() + 8*int64(cap(v.boxed)) + 4*int64(cap(v.boxedOrdinals))
}

// internOne finds or adds a well-formed encoded value.
func (v *termValues) internOne(key []byte) (int32, error) {
	switch {
	case key[0] == tagNull:
		return v.internNull(), nil
	case v.isText() && key[0] == tagText:
		ordinal, _ := v.texts().internOne(textOfKey(key))
		return ordinal, nil
	case v.isText():
		return 0, errCorruptValue
	case key[0] == v.wordTag():
		return v.words.internOne(wordOfKey(key)), nil
	}
	box, isNew := v.texts().internOne(key)
	if isNew {
		ordinal := v.words.appendUnindexed(int64(box))
		v.boxedOrdinals = append(v.boxedOrdinals, ordinal)
		v.boxed = extended(v.boxed, int(ordinal>>6)+1)
		v.boxed[ordinal>>6] |= 1 << (ordinal & 63)
	}
	return v.boxedOrdinals[box], nil
}

func (v *termValues) internNull() int32 {
	switch {
	case v.null >= 0:
	case v.isText():
		v.texts().grow(1)
		v.null = v.texts().store(nil)
	default:
		v.null = v.words.appendUnindexed(0)
	}
	return v.null
}

// InternMemoised returns the ordinal of a term that is a function of one column, for the column value input. It calls key to
// compute the term only if no shard has passed that input before.
func (t *Table) InternMemoised(term int, input int64, key func() ([]byte, error)) (int32, error) {
	v := &t.terms[term]
	const resultBytes = 2 * 4 // while the array doubles
	// Each shard asks for the same hours or days in the same order, so the input after the last one is tried before the hash index.
	at := v.nextInput
	if int(at) >= v.inputs.Len() || v.inputs.words[at] != input {
		before := v.inputs.Bytes()
		at = v.inputs.internOne(input)
		t.used += v.inputs.Bytes() - before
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
