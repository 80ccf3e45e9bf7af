package operator

import (
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// How the values of a key become the words of a keyTable.

// readWords makes some keys the batch at hand.
func (t *keyTable) readWords(keys batch, adds bool) error {
	words := make([][]int64, 0, 8)
	for i := range t.columns {
		column, err := t.wordsOf(&t.columns[i], keys.columns[i], keys.rows, adds)
		if err != nil {
			return err
		}
		words = append(words, column)
	}
	// They are set last, because a change of codes uses these fields.
	for i := range t.columns {
		t.columns[i].batch = words[i]
	}
	return nil
}

func (t *keyTable) wordsOf(c *keyColumn, v values, rows int, adds bool) ([]int64, error) {
	if v.boxed != nil && c.typ.Kind == schema.KindText {
		v = t.e.ofBoxedTexts(v.boxed)
	}
	// The bits of a FLOAT differ for −0 and 0, and may lie among the words that are set apart.
	if !v.isWords(c.typ) || c.typ.Kind == schema.KindFloat {
		return t.wordsByRow(c, v, rows, adds)
	}
	words := t.e.scratch.Ints(v.vector)
	if v.vector.Lo < firstWordKey && c.typ.Kind != schema.KindText && slices.Min(words) < firstWordKey {
		return t.wordsByRow(c, v, rows, adds)
	}
	if v.vector.Valid == nil && (c.typ.Kind != schema.KindText || v.vector.Dict == c.texts.borrowed) {
		return words, nil
	}
	t.mayHaveNulls = t.mayHaveNulls || kernel.Any(t.e.nullBits(v, rows))
	if v.vector.Width() == 8 { // they are the vector's own
		words = append(vector.Buffer[int64](&t.e.scratch, rows)[:0], words...)
	}
	setNulls(words, v.vector.Valid, nullKey)
	if c.typ.Kind == schema.KindText {
		return words, t.codeTexts(c, v.vector.Dict, words, adds)
	}
	return words, nil
}

func (t *keyTable) wordsByRow(c *keyColumn, v values, rows int, adds bool) ([]int64, error) {
	words := vector.Buffer[int64](&t.e.scratch, rows)
	for row := range words {
		if v.isNull(row) {
			words[row] = nullKey
			t.mayHaveNulls = true
			continue
		}
		value := t.e.valueAt(v, row)
		if value.Kind == schema.KindText && c.typ.Kind == schema.KindText {
			words[row] = 0
			if err := t.codeTexts(c, &boxedTexts{[]scalar.Value{value}}, words[row:row+1], adds); err != nil {
				return nil, err
			}
			continue
		}
		word, fits := wordOf(&value, c.typ)
		if fits && word >= firstWordKey {
			words[row] = word
			continue
		}
		t.e.key = aggregate.AppendValue(t.e.key[:0], value, c.typ)
		var box [1]int32
		if err := c.boxes.number(c.texts.held, [][]byte{t.e.key}, box[:], adds); err != nil {
			return nil, err
		}
		words[row] = firstBoxKey + int64(box[0])
	}
	return words, nil
}

// codeTexts turns the codes of a dictionary into those of a column.
func (t *keyTable) codeTexts(c *keyColumn, dict vector.Dictionary, codes []int64, adds bool) error {
	if _, isSearchable := c.texts.borrowed.(*internedTexts); isSearchable && !adds && dict != c.texts.borrowed {
		return c.texts.translate(t.e, dict, codes, false)
	}
	if c.texts.interned == nil {
		// A table that is only searched borrows nothing: it may outlast the shard of the dictionary.
		if adds || c.texts.borrowed != nil {
			if asTheyAre, err := c.texts.takesCodesOf(dict); asTheyAre || err != nil {
				return err
			}
		}
		if err := c.texts.ownCodes(t.e, c.words); err != nil {
			return err
		}
		if err := t.reindex(); err != nil {
			return err
		}
	}
	return c.texts.translate(t.e, dict, codes, adds)
}

// reindex inserts all keys again after their words have changed. Each keeps its number, since all are different.
func (t *keyTable) reindex() error {
	keys := t.len
	t.hashed.clear()
	t.len = 0
	return t.e.inBatches(keys, maxBatchRows, func(from, rows int) error {
		for i := range t.columns {
			c := &t.columns[i]
			c.batch = c.words[from : from+rows]
			c.words = c.words[:from]
		}
		_, err := t.insert(rows)
		return err
	})
}
