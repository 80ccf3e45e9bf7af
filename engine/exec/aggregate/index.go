package aggregate

import (
	"math"

	"github.com/musterdb/muster/storage/schema"
)

// Index finds the slots of many rows at once, without making or hashing a key for each. It gives the values of each term small
// numbers, and remembers the slot of each combination of them. With one term, the number of a value is its slot, so that only
// values of rows may be numbered. The numbers hold for every shard that adds to the table, until Renew says otherwise.
type Index struct {
	table *Table
	terms []numbering
	pairs []wordMap // pairs[i] numbers the combinations of the first i + 2 terms; the last has slots
	bytes int64
	key   []byte
	words []int64
}

// numbering is the values of one term.
type numbering struct {
	values keys    // unless it is the only term
	words  wordMap // by the value
	inputs wordMap // by the value of the one column that the term is a function of
}

// maxIndexBytes is the size beyond which an index begins anew. It is reserved, but not counted against the budget of the groups.
const maxIndexBytes = 48 << 20

// Index returns the table's index.
func (t *Table) Index() *Index {
	if t.index == nil {
		t.index = &Index{table: t}
		t.index.reset()
	}
	return t.index
}

func (x *Index) reset() {
	n := len(x.table.query.Group)
	x.terms, x.pairs, x.bytes = make([]numbering, n), make([]wordMap, max(0, n-1)), 0
}

// Renew forgets all numbers if they take too much memory, and says whether it did. Slots stay as they are.
func (x *Index) Renew() bool {
	if x.bytes <= min(maxIndexBytes, max(x.table.budget/4, 1<<20)) {
		return false
	}
	x.reset()
	return true
}

// Number returns the number of a value of a term, by its key.
func (x *Index) Number(term int, key []byte) (int32, error) {
	if len(x.terms) == 1 {
		return x.table.Slot(key)
	}
	n, fresh := x.terms[term].values.find(key)
	if !fresh {
		return n, nil
	}
	x.bytes += keyBytes + 2*int64(len(key))
	if x.bytes > x.table.budget+maxIndexBytes { // long texts, of one source
		x.table.used = max(x.table.used, x.bytes)
	}
	return n, x.table.check()
}

// NumberWords sets numbers[row] to the number of words[row] for each of the rows. A word is as AddWords takes it, or the bits of a FLOAT.
func (x *Index) NumberWords(term int, numbers []int32, words []int64, rows []uint32) error {
	float := x.table.query.Group[term].Type().Kind == schema.KindFloat
	return x.lookUp(&x.terms[term].words, numbers, words, rows, func(row uint32) (int32, error) {
		if float {
			x.key = AppendFloat(x.key[:0], math.Float64frombits(uint64(words[row])))
		} else {
			x.key = AppendWord(x.key[:0], words[row])
		}
		return x.Number(term, x.key)
	})
}

// NumberBy returns the number of the value of a term that is a function of one column, where that holds input. key is called for the
// term's value unless this shard or another has met the input before.
func (x *Index) NumberBy(term int, input int64, key func() ([]byte, error)) (int32, error) {
	inputs := &x.terms[term].inputs
	if n, ok := inputs.get(input); ok {
		return n, nil
	}
	value, err := key()
	if err != nil {
		return 0, err
	}
	n, err := x.Number(term, value)
	if err == nil {
		x.bytes += inputs.put(input, n)
	}
	return n, err
}

// Slots returns the slot of each of the rows, whose value of term i has the number numbers[i][row]. It is slots, or one of numbers.
func (x *Index) Slots(slots []int32, numbers [][]int32, rows []uint32) ([]int32, error) {
	switch len(numbers) {
	case 0: // there is the slot of Seed
		clear(slots)
		return slots, nil
	case 1:
		return numbers[0], nil
	}
	if len(x.words) < len(slots) {
		x.words = make([]int64, len(slots))
	}
	words, first := x.words, numbers[0]
	for i, second := range numbers[1:] {
		for _, row := range rows {
			words[row] = int64(first[row])<<32 | int64(second[row])
		}
		pairs := &x.pairs[i]
		fresh := func(uint32) (int32, error) { return int32(pairs.n), nil }
		if i == len(x.pairs)-1 {
			fresh = func(row uint32) (int32, error) { return x.slot(numbers, row) }
		}
		if err := x.lookUp(pairs, slots, words, rows, fresh); err != nil {
			return nil, err
		}
		first = slots
	}
	return slots, nil
}

// slot finds or makes the slot of a row by its key.
func (x *Index) slot(numbers [][]int32, row uint32) (int32, error) {
	x.key = x.key[:0]
	for term := range x.terms {
		x.key = append(x.key, x.terms[term].values.key(int(numbers[term][row]))...)
	}
	return x.table.Slot(x.key)
}

// lookUp sets out[row] to what a map has for words[row]. What it has not, fresh makes.
func (x *Index) lookUp(m *wordMap, out []int32, words []int64, rows []uint32, fresh func(row uint32) (int32, error)) error {
	for {
		if rows = rows[m.getAll(out, words, rows):]; len(rows) == 0 {
			return x.table.cover()
		}
		n, err := fresh(rows[0])
		if err != nil {
			return err
		}
		x.bytes += m.put(words[rows[0]], n)
	}
}

// wordMap maps words to numbers that are not negative: open addressing, at most half full.
type wordMap struct {
	entries []wordEntry // the length is a power of two
	n       int
}

type wordEntry struct {
	word   int64
	number int32
	used   bool
}

const wordEntryBytes = 16

func (m *wordMap) get(w int64) (int32, bool) {
	if m.n == 0 {
		return 0, false
	}
	e := place(m.entries, w)
	return e.number, e.used
}

// place returns the entry of a word, or the free one that it would take.
func place(entries []wordEntry, w int64) *wordEntry {
	for at := spread(uint64(w)); ; at++ {
		if e := &entries[at&uint64(len(entries)-1)]; e.word == w || !e.used {
			return e
		}
	}
}

// getAll sets out[row] to the number of words[row] for the rows up to the first whose word has none, and returns how many these are.
func (m *wordMap) getAll(out []int32, words []int64, rows []uint32) int {
	entries := m.entries
	if len(entries) == 0 {
		return 0
	}
	for i, row := range rows {
		e := place(entries, words[row])
		if !e.used {
			return i
		}
		out[row] = e.number
	}
	return len(rows)
}

// put adds a word that the map has not, and returns by how many bytes it grew. A small map is kept sparser, since there a second
// probe costs more than the memory does.
func (m *wordMap) put(w int64, number int32) (grew int64) {
	const small = 1 << 12
	if size := len(m.entries); 2*m.n >= size || size < small && 8*m.n >= size {
		old := m.entries
		m.entries = make([]wordEntry, max(64, 2*size))
		for _, e := range old {
			if e.used {
				*place(m.entries, e.word) = e
			}
		}
		grew = wordEntryBytes * int64(len(m.entries)-size)
	}
	*place(m.entries, w) = wordEntry{w, number, true}
	m.n++
	return grew
}
