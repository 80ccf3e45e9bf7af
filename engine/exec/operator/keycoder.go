package operator

import (
	"slices"

	"github.com/musterdb/muster/engine/exec/internal/hashtable"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// keyCoder numbers the different combinations of some values from 0, in the order in which they first come. Values are equal as GROUP BY
// has it, so null is a value too. Groups, partitions, distinct counts and the indexes of joins all find their rows by it.
//
// Each value becomes one word of a hashtable.Table: the integer of its vector, or the code of its text. The lowest words are set apart
// for null and for the values that have no integer.
type keyCoder struct {
	e       *execution
	held    *holding
	columns []keyColumn
	len     int
	// mayHaveNulls is false only if no key has a null.
	mayHaveNulls bool
	wereManyNew  bool // in the last batch, so that a search for the keys of the next would spare little

	table  hashtable.Table[int64]
	failed error // of the table, which is of no use then until reset

	// These are of the batch at hand.
	words   [][]int64 // by column
	numbers []int32
}

type keyColumn struct {
	place  int // among the columns
	typ    plan.Type
	texts  textCoder
	boxes  internedTexts // the encoded values that have no word of their own
	recent exact.RecentWords
}

const (
	nullKey      = hashtable.Null
	firstBoxKey  = nullKey + 2 // the word before it is that of a value which was looked for and not found
	firstWordKey = nullKey + 1<<32
	// notFound is the number of a key that a table does not have.
	notFound = hashtable.NotFound
)

func (e *execution) newKeyCoder(types []plan.Type) *keyCoder {
	t := &keyCoder{e: e, held: e.newHolding(), columns: make([]keyColumn, len(types)), words: make([][]int64, len(types))}
	for i, typ := range types {
		t.columns[i] = keyColumn{place: i, typ: typ, texts: textCoder{held: e.newHolding()}}
	}
	if e.shard != nil {
		e.shard.atClose = append(e.shard.atClose, t.table.Free)
	}
	return t
}

// reset forgets all keys.
func (t *keyCoder) reset() {
	for i := range t.columns {
		c := &t.columns[i]
		c.texts.reset()
		c.boxes = internedTexts{}
		clear(c.recent)
	}
	if t.failed == nil && t.held.isWorthKeeping() {
		t.table.Clear()
	} else {
		t.table.Free()
		t.held.release()
	}
	t.failed = nil
	t.len = 0
	t.mayHaveNulls = false
}

// number returns the number of each row's key until the next call, and lists the rows whose keys are new.
func (t *keyCoder) number(keys batch) (numbers []int32, newRows []uint32, err error) {
	rows := allRows[:keys.rows]
	if v := t.codesOf(keys); v != nil && !t.wereManyNew {
		if t.findCodes(v) {
			return t.numbers, nil, nil
		}
		missing := t.e.foundBits(t.numbers)
		kernel.NotOf(missing, missing, keys.rows)
		rows = kernel.AppendRowsFrom(t.e.rowList(keys.rows), missing, 0)
	}
	if err := t.readWords(keys, true); err != nil {
		return nil, nil, err
	}
	numbers = t.numbersFor(keys.rows)
	if len(t.columns) == 0 {
		clear(numbers)
		newRows = t.e.rowsFrom(0, 1-t.len)
		t.len = 1
		return numbers, newRows, nil
	}
	newRows = t.e.rowList(keys.rows)
	t.failed = t.table.Intern(t.held.memory(), numbers, t.words, rows, &newRows)
	t.wereManyNew = 8*len(newRows) > keys.rows
	t.len = t.table.Len()
	return numbers, newRows, t.failed
}

// codesOf returns the only column of some keys if the table can find its integers as they are, and else nil.
func (t *keyCoder) codesOf(keys batch) *vector.Vector {
	if len(t.columns) != 1 || t.len == 0 || t.failed != nil {
		return nil
	}
	c, v := &t.columns[0], keys.columns[0].vector
	if !keys.columns[0].isWords(c.typ) || v.Valid != nil || v.Width() == 0 || v.Len() != keys.rows {
		return nil
	}
	areWords := c.typ.Kind == schema.KindInt || c.typ.Kind == schema.KindText && v.Dict == c.texts.borrowed
	base := v.Base()
	if v.Width() == 8 {
		base = 0
	}
	if !areWords || !t.table.FindsCodes(base, v.Lo, v.Hi) {
		return nil
	}
	return v
}

// findCodes sets the numbers of a result of codesOf, and says whether all were found.
func (t *keyCoder) findCodes(v *vector.Vector) bool {
	numbers := t.numbersFor(v.Len())
	switch v.Width() {
	case 1:
		return hashtable.FindCodes(&t.table, numbers, v.U8(), v.Base())
	case 2:
		return hashtable.FindCodes(&t.table, numbers, v.U16(), v.Base())
	case 4:
		return hashtable.FindCodes(&t.table, numbers, v.U32(), v.Base())
	}
	return hashtable.FindCodes(&t.table, numbers, v.I64(), 0)
}

// find is number for a table that is complete. A key that it lacks gets notFound.
func (t *keyCoder) find(keys batch) ([]int32, error) {
	if v := t.codesOf(keys); v != nil {
		t.findCodes(v)
		return t.numbers, nil
	}
	if err := t.readWords(keys, false); err != nil {
		return nil, err
	}
	numbers := t.numbersFor(keys.rows)
	if t.len == 0 || len(t.columns) == 0 {
		for row := range numbers {
			numbers[row] = int32(t.len) - 1
		}
		return numbers, nil
	}
	t.failed = t.table.Find(t.held.memory(), numbers, t.words, allRows[:keys.rows])
	return numbers, t.failed
}

func (t *keyCoder) numbersFor(rows int) []int32 {
	t.numbers = slices.Grow(t.numbers[:0], rows)[:rows]
	return t.numbers
}

// hasNull says whether one of the values of a key is null.
func (t *keyCoder) hasNull(number int) bool {
	for i := range t.columns {
		if t.table.Column(i)[number] == nullKey {
			return true
		}
	}
	return false
}
