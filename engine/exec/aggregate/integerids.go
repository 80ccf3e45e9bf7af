package aggregate

import (
	"slices"

	"github.com/musterdb/muster/engine/internal/digits"
)

// Most bases use integers as contact ids. GROUP BY contact keeps them as integers while all ids are integers and no caller
// needs their text. They are then merged and sorted as integers, and formatted only once, for the result.

// formattedIDBytes is reserved for each integer id. It covers the id's text, so that formatting it later cannot exceed the
// budget.
const formattedIDBytes = 20

// InternIntegerIDs is like InternTexts for at most ProbeBatch non-negative integer contact ids.
func (t *Table) InternIntegerIDs(term int, ordinals []int32, ids []int64) error {
	v := &t.terms[term]
	if term != t.contact || t.byKeys || v.textValues.len() > 0 {
		batch := TextBatch{Bytes: make([]byte, 0, len(ids)*formattedIDBytes)}
		batch.addIntegers(ids)
		return t.InternTexts(term, ordinals, &batch)
	}
	if err := t.charge(formattedIDBytes * int64(len(ids))); err != nil {
		return err
	}
	for i := range ids {
		ordinals[i] = int32(len(v.integers) + i)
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
	var ordinals [ProbeBatch]int32
	for batch := range slices.Chunk(slots, ProbeBatch) {
		t.ordinalsAt(term, batch, ordinals[:])
		for _, ordinal := range ordinals[:len(batch)] {
			dst = append(dst, integers[ordinal])
		}
	}
	return dst
}

// texts returns the term's texts. It converts integer ids to texts permanently.
func (v *termValues) texts() *textTable {
	if v.integers != nil {
		v.formatIDs()
	}
	return &v.textValues
}

func (v *termValues) formatIDs() {
	var ordinals [ProbeBatch]int32
	batch := new(TextBatch)
	for ids := range slices.Chunk(v.integers, ProbeBatch) {
		batch.Reset()
		batch.addIntegers(ids)
		v.textValues.storeAll(ordinals[:], batch)
	}
	v.integers = nil
}

func (b *TextBatch) addIntegers(ids []int64) {
	for _, id := range ids {
		b.Bytes = digits.AppendInt(b.Bytes, id)
		b.End()
	}
}
