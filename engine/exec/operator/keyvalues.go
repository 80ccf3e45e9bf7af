package operator

import (
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// How the values of a key become the words of a keyCoder.

// readWords makes some keys the batch at hand.
func (t *keyCoder) readWords(keys batch, adds bool) error {
	err := t.failed
	for i := 0; i < len(t.columns) && err == nil; i++ {
		t.words[i], err = t.wordsOf(&t.columns[i], keys.columns[i], keys.rows, adds)
	}
	return err
}

func (t *keyCoder) wordsOf(c *keyColumn, v values, rows int, adds bool) ([]int64, error) {
	if v.boxed != nil && c.typ.Kind == schema.KindText {
		v = t.e.ofBoxedTexts(v.boxed)
	}
	if c.typ.IsFraction() && adds {
		return t.quotientWords(c, v, rows)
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

func (t *keyCoder) wordsByRow(c *keyColumn, v values, rows int, adds bool) ([]int64, error) {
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
		var err error
		words[row], err = t.wordOfValue(c, value, adds)
		if err != nil {
			return nil, err
		}
	}
	return words, nil
}

// wordOfValue returns the word of a value that is neither null nor a text of a column of texts.
func (t *keyCoder) wordOfValue(c *keyColumn, value scalar.Value, adds bool) (int64, error) {
	value.Num = value.Num.Compared()
	if word, fits := wordOf(&value, c.typ); fits && word >= firstWordKey {
		return word, nil
	}
	t.e.key = aggregate.AppendValue(t.e.key[:0], value, c.typ)
	var box [1]int32
	err := c.boxes.number(c.texts.held, [][]byte{t.e.key}, box[:], adds)
	return firstBoxKey + int64(box[0]), err
}

// quotientWords is wordsByRow for quotients that are added.
func (t *keyCoder) quotientWords(c *keyColumn, v values, rows int) ([]int64, error) {
	// The cache is as large as a batch, whose memory is bounded and not counted.
	if len(c.recent) < rows {
		c.recent = make(exact.RecentWords, rows)
	}
	words := vector.Fill(vector.Buffer[int64](&t.e.scratch, rows), nullKey)
	known := t.e.knownRows(v, rows)
	t.mayHaveNulls = t.mayHaveNulls || len(known) < rows
	quotients := fractionsOf(t.e, v)
	find := func(x exact.Number) (int64, error) { return t.wordOfValue(c, scalar.Number(x), true) }
	for _, row := range known {
		word, err := c.recent.Word(&quotients, row, find)
		if err != nil {
			return nil, err
		}
		words[row] = word
	}
	return words, nil
}

// codeTexts turns the codes of a dictionary into those of a column.
func (t *keyCoder) codeTexts(c *keyColumn, dict vector.Dictionary, codes []int64, adds bool) error {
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
		t.failed = t.ownCodes(c)
		if t.failed != nil {
			return t.failed
		}
	}
	return c.texts.translate(t.e, dict, codes, adds)
}

// ownCodes has a column intern its texts, which changes the words of the keys so far.
func (t *keyCoder) ownCodes(c *keyColumn) error {
	if err := c.texts.ownCodes(t.e, t.table.Column(c.place)); err != nil {
		return err
	}
	return t.table.Reindex(t.held.memory())
}
