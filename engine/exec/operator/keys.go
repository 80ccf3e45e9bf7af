package operator

import (
	"cmp"
	"math"
	"math/bits"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
)

// keyTable numbers the different combinations of some values from 0, in the order in which they first come. Values are equal as GROUP BY
// has it, so null is a value too. Groups, partitions, distinct counts and the indexes of joins all find their rows by it.
//
// Each value becomes one word: the integer of its vector, or the code of its text. The lowest words are set apart for null and for the
// values that have no integer.
type keyTable struct {
	e       *execution
	held    *holding
	columns []keyColumn
	len     int
	// mayHaveNulls is false only if no key has a null.
	mayHaveNulls bool

	// Each key is in one of these.
	direct directIndex
	hashed hashIndex

	numbers []int32 // of the batch at hand
}

type keyColumn struct {
	typ   plan.Type
	words []int64 // by the number of the key
	texts textCoder
	boxes internedTexts // the encoded values that have no word of their own
	batch []int64       // the words of the batch at hand
}

const (
	nullKey      = math.MinInt64
	firstBoxKey  = nullKey + 2 // the word before it is that of a value which was looked for and not found
	firstWordKey = nullKey + 1<<32
	// notFound is the number of a key that a table does not have.
	notFound = -1
)

func (e *execution) newKeyTable(types []plan.Type) *keyTable {
	t := &keyTable{e: e, held: e.newHolding(), columns: make([]keyColumn, len(types))}
	for i, typ := range types {
		t.columns[i] = keyColumn{typ: typ, texts: textCoder{held: e.newHolding()}}
	}
	return t
}

// reset forgets all keys.
func (t *keyTable) reset() {
	keeps := t.held.isWorthKeeping()
	for i := range t.columns {
		c := &t.columns[i]
		c.texts.reset()
		c.boxes = internedTexts{}
		c.words = c.words[:0]
		if !keeps {
			c.words = nil
		}
	}
	if !keeps {
		t.hashed = hashIndex{}
		t.direct = directIndex{}
		t.held.release()
	}
	t.hashed.clear()
	t.len = 0
	t.mayHaveNulls = false
}

// number returns the number of each row's key until the next call, and lists the rows whose keys are new.
func (t *keyTable) number(keys batch) (numbers []int32, newRows []uint32, _ error) {
	if err := t.readWords(keys, true); err != nil {
		return nil, nil, err
	}
	newRows, err := t.insert(keys.rows)
	return t.numbers, newRows, err
}

// find is number for a table that is complete. A key that it lacks gets notFound.
func (t *keyTable) find(keys batch) ([]int32, error) {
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
	heads, repeats := t.findRuns(keys.rows)
	t.findDirect(t.positions(), heads)
	others := t.rowsUpTo(inHashIndex, heads)
	hashes := t.hashes(others)
	candidates, err := t.hashed.candidates(t.held, hashes, others)
	for _, row := range others {
		numbers[row] = notFound
	}
	for _, row := range candidates {
		numbers[row] = numberOf(*t.probe(row, hashes[row]))
	}
	t.numberRepeats(repeats)
	return numbers, err
}

func (t *keyTable) numbersFor(rows int) []int32 {
	t.numbers = slices.Grow(t.numbers[:0], rows)[:rows]
	return t.numbers
}

// findRuns returns the rows of the batch at hand that must be looked up. The lines of an order are neighbours, so keys often come in runs.
// If they do, repeats has bit i set where row i + 1 has the key of row i. Otherwise it is nil.
func (t *keyTable) findRuns(rows int) (heads []uint32, repeats []uint64) {
	if rows < 64 || t.direct.isComplete {
		return allRows[:rows], nil
	}
	repeats = t.e.allBits(rows - 1)
	bits := t.e.allBits(rows - 1)
	for i := range t.columns {
		words := t.columns[i].batch
		kernel.Equal(bits, words[:rows-1], words[1:])
		kernel.And(repeats, bits)
		if kernel.Count(repeats) < rows/4 {
			return allRows[:rows], nil
		}
	}
	kernel.NotOf(bits, repeats, rows-1)
	return kernel.AppendRowsFrom(append(t.e.rowList(rows), 0), bits, 1), repeats
}

// numberRepeats gives the rows that findRuns has left out the number of the row before.
func (t *keyTable) numberRepeats(repeats []uint64) {
	number, rest := t.numbers[0], t.numbers[1:]
	for _, word := range repeats {
		some := rest[:min(len(rest), 64)]
		for i, own := range some {
			if word&1 == 0 {
				number = own
			}
			some[i] = number
			word >>= 1
		}
		rest = rest[len(some):]
	}
}

// rowsUpTo lists those of some rows whose numbers are at most one.
func (t *keyTable) rowsUpTo(most int32, rows []uint32) []uint32 {
	kept, count := t.e.rowList(len(rows))[:len(rows)], uint64(0)
	numbers := t.numbers
	if len(rows) == len(numbers) { // as unsigned numbers, the negative ones are the greatest
		bits := t.e.allBits(len(rows))
		kernel.Range32(bits, arrow.GetData[uint32](arrow.GetBytes(numbers)), 1<<31, uint32(most))
		return kernel.AppendRowsFrom(kept[:0], bits, 0)
	}
	for _, row := range rows {
		kept[count] = row
		count += kernel.Bit(numbers[row] <= most)
	}
	return kept[:count]
}

// insert numbers the keys of the batch at hand, and returns the rows of the new ones.
func (t *keyTable) insert(rows int) (newRows []uint32, err error) {
	numbers := t.numbersFor(rows)
	if len(t.columns) == 0 {
		clear(numbers)
		newRows = t.e.rowsFrom(0, 1-t.len)
		t.len = 1
		return newRows, nil
	}
	if t.len == 0 {
		t.planDirect(rows)
	}
	heads, repeats := t.findRuns(rows)
	positions := t.positions()
	t.findDirect(positions, heads)
	if pending := t.rowsUpTo(notFound, heads); len(pending) > 0 {
		newRows, err = t.insertPending(pending, positions)
	}
	t.numberRepeats(repeats)
	return newRows, err
}

// insertPending is insert for the rows that findDirect has not found.
func (t *keyTable) insertPending(pending []uint32, positions []int64) (newRows []uint32, _ error) {
	if err := t.makeRoom(pending, positions); err != nil {
		return nil, err
	}
	hashedRows := t.rowsUpTo(inHashIndex, pending)
	hashes := t.hashes(hashedRows)
	t.hashed.prefetch(hashes, hashedRows)
	numbers, direct := t.numbers, t.direct.numbers
	newRows = t.e.rowList(len(pending))
	for i, row := range pending {
		if numbers[row] == notFound {
			place := &direct[positions[row]]
			isNew := *place == 0
			if isNew {
				*place = int32(t.append(row)) + 1
				newRows = append(newRows, row)
			}
			if isNew || t.direct.isComplete || t.hasKeyOf(uint32(*place-1), row) {
				numbers[row] = *place - 1
				continue
			}
			// Another key of this batch has taken the position.
			t.hash(hashes, pending[i:i+1])
		}
		entry := t.probe(row, hashes[row])
		if *entry == 0 {
			t.hashed.set(entry, hashes[row], t.append(row))
			newRows = append(newRows, row)
		}
		numbers[row] = numberOf(*entry)
	}
	return newRows, nil
}

// makeRoom makes room for the keys of some rows.
func (t *keyTable) makeRoom(rows []uint32, positions []int64) error {
	for i := range t.columns {
		if err := makeRoom(t.held, &t.columns[i].words, len(rows)); err != nil {
			return err
		}
	}
	last := int64(-1)
	for _, row := range rows {
		if uint64(positions[row]) < t.direct.limit {
			last = max(last, positions[row])
		}
	}
	return cmp.Or(extend(t.held, &t.direct.numbers, int(last)+1), t.hashed.makeRoom(t.held, len(rows)))
}

// append keeps the key of a row, and returns its number.
func (t *keyTable) append(row uint32) int {
	number := t.len
	for i := range t.columns {
		c := &t.columns[i]
		c.words = c.words[:number+1]
		c.words[number] = c.batch[row]
	}
	t.len++
	return number
}

// hashes returns the hashes of some rows of the batch at hand, by row.
func (t *keyTable) hashes(rows []uint32) []uint64 {
	hashes := vector.Buffer[uint64](&t.e.scratch, len(t.numbers))
	t.hash(hashes, rows)
	return hashes
}

func (t *keyTable) hash(hashes []uint64, rows []uint32) {
	const golden = 0x9E3779B97F4A7C15
	var soFar uint64 // a mask that leaves out what the buffer held before
	for i := range t.columns {
		words := t.columns[i].batch
		for _, row := range rows {
			hi, lo := bits.Mul64(hashes[row]&soFar^uint64(words[row]), golden)
			hashes[row] = (hi ^ lo) * golden
		}
		soFar = math.MaxUint64
	}
}

// probe returns the entry of a row's key, which is free if the key is new.
func (t *keyTable) probe(row uint32, hash uint64) *uint64 {
	entries := t.hashed.entries
	mask := uint64(len(entries) - 1)
	for at := hash >> 32 & mask; ; at = (at + 1) & mask {
		entry := &entries[at]
		if *entry == 0 || *entry>>32 == hash>>32 && t.hasKeyOf(uint32(*entry)-1, row) {
			return entry
		}
	}
}

func (t *keyTable) hasKeyOf(number, row uint32) bool {
	for i := range t.columns {
		if c := &t.columns[i]; c.words[number] != c.batch[row] {
			return false
		}
	}
	return true
}

// hasNull says whether one of the values of a key is null.
func (t *keyTable) hasNull(number int) bool {
	for i := range t.columns {
		if t.columns[i].words[number] == nullKey {
			return true
		}
	}
	return false
}
