package aggregate

import (
	"slices"

	"github.com/musterdb/muster/engine/internal/digits"
)

// Most bases have integers for ids. Groups by contact keep them so, for as long as all ids are integers and nobody asks for their
// texts: they are then joined and sorted as words, and printed once, into the answer.

// spelledIDBytes is what is reserved for an integer id. It is about what its text takes, so that spelling it out cannot fail.
const spelledIDBytes = 20

// NumberIntegerIDs is NumberTexts of at most ProbeBatch contacts whose ids are integers, none of them negative.
func (t *Table) NumberIntegerIDs(term int, numbers []int32, ids []int64) error {
	v := &t.terms[term]
	if term != t.contact || t.byKeys || v.spelled.len() > 0 {
		batch := TextBatch{Bytes: make([]byte, 0, len(ids)*spelledIDBytes)}
		batch.addIntegers(ids)
		return t.NumberTexts(term, numbers, &batch)
	}
	if err := t.take(spelledIDBytes * int64(len(ids))); err != nil {
		return err
	}
	for i := range ids {
		numbers[i] = int32(len(v.integers) + i)
	}
	v.appendIntegers(ids)
	return t.growSlots()
}

func (v *termValues) appendIntegers(ids []int64) {
	enlarge(&v.integers, len(v.integers)+len(ids))
	v.integers = append(v.integers, ids...)
}

// IntegerIDs appends the values that a term has in some slots. It returns nil unless they are ids that are kept as integers.
func (t *Table) IntegerIDs(dst []int64, term int, slots []int32) []int64 {
	integers := t.terms[term].integers
	if integers == nil {
		return nil
	}
	dst = slices.Grow(dst, len(slots))
	var numbers [ProbeBatch]int32
	for batch := range slices.Chunk(slots, ProbeBatch) {
		t.numbersAt(term, batch, numbers[:])
		for _, number := range numbers[:len(batch)] {
			dst = append(dst, integers[number])
		}
	}
	return dst
}

// texts returns the texts of the term. Ids that are kept as integers become texts for good.
func (v *termValues) texts() *textTable {
	if v.integers != nil {
		v.spellOut()
	}
	return &v.spelled
}

func (v *termValues) spellOut() {
	var numbers [ProbeBatch]int32
	batch := new(TextBatch)
	for ids := range slices.Chunk(v.integers, ProbeBatch) {
		batch.Reset()
		batch.addIntegers(ids)
		v.spelled.storeAll(numbers[:], batch)
	}
	v.integers = nil
}

func (b *TextBatch) addIntegers(ids []int64) {
	for _, id := range ids {
		b.Bytes = digits.AppendInt(b.Bytes, id)
		b.End()
	}
}
