package aggregate

import "slices"

// The key of a group is a chain of packed pairs. Table.pairs[0] numbers the pairs of the numbers of the first two terms, and
// Table.pairs[i] those of a number of pairs[i-1] and the number of term i+1. The numbers of the last table are the slots. A pair is
// one word, however many values its halves have.

func packPair(first, second int32) int64 { return int64(first)<<32 | int64(second) }

// Slots returns the slot of each of the rows, whose value of term i has the number numbers[i][row]. The result is slots, or one of
// numbers.
func (t *Table) Slots(slots []int32, numbers [][]int32, rows []uint32) ([]int32, error) {
	switch len(numbers) {
	case 0:
		clear(slots)
		t.seeded = true
		return slots, t.growSlots()
	case 1:
		return numbers[0], nil
	}
	var packed [ProbeBatch]int64
	var prefixes [ProbeBatch]int32
	for batch := range slices.Chunk(rows, ProbeBatch) {
		for i, second := range numbers[1:] {
			if first := numbers[0]; i == 0 {
				for k, row := range batch {
					packed[k] = packPair(first[row], second[row])
				}
			} else {
				for k, row := range batch {
					packed[k] = packPair(prefixes[k], second[row])
				}
			}
			if err := t.numberPairs(i, prefixes[:], packed[:len(batch)]); err != nil {
				return nil, err
			}
		}
		for k, row := range batch {
			slots[row] = prefixes[k]
		}
	}
	return slots, nil
}

// newSlots is Slots of at most ProbeBatch rows that are known to be new groups, in a table of two or more terms. Their keys go into
// no index, so they are not found again.
func (t *Table) newSlots(slots []int32, numbers [][]int32, rows []uint32) ([]int32, error) {
	prefixes := numbers[0]
	for i, second := range numbers[1:] {
		pairs := &t.pairs[i].WordTable
		first := pairs.Len()
		if err := t.reservePairs(i, first+len(rows)); err != nil {
			return nil, err
		}
		pairs.words = pairs.words[:first+len(rows)]
		for k, row := range rows {
			pairs.words[first+k] = packPair(prefixes[row], second[row])
			slots[row] = int32(first + k)
		}
		prefixes = slots
	}
	return slots, t.growSlots()
}

// Slot returns the slot of the group whose values were appended to key, in the order of Query.Group.
func (t *Table) Slot(key []byte) (int32, error) {
	t.byKeys = true
	slots, err := t.slotsOfKeys([][]byte{key})
	if err != nil {
		return 0, err
	}
	return slots[0], nil
}

// firstRows lists the rows of a batch.
var firstRows = func() (rows [ProbeBatch]uint32) {
	for i := range rows {
		rows[i] = uint32(i)
	}
	return rows
}()

// FirstRows lists the rows from 0 to n-1, for n up to ProbeBatch. It is read only.
func FirstRows(n int) []uint32 { return firstRows[:n] }

// keyScratch is the memory to find the slots of one batch of groups in, which come from a record or from another table.
type keyScratch struct {
	numbers [][]int32 // by term
	slots   []int32
	rows    []uint32
	words   []int64
	texts   TextBatch
}

// scratchFor returns the table's keyScratch for n groups, at most ProbeBatch.
func (t *Table) scratchFor(n int) *keyScratch {
	if t.scratch == nil {
		t.scratch = &keyScratch{numbers: make([][]int32, len(t.terms))}
	}
	s := t.scratch
	for term := range s.numbers {
		s.numbers[term] = withCapacity(s.numbers[term][:0], n)[:n]
	}
	s.slots = withCapacity(s.slots[:0], n)[:n]
	s.words = withCapacity(s.words[:0], n)[:n]
	return s
}

// slotsOfKeys returns the slots of at most ProbeBatch keys, until the next call. It uses the keys up.
func (t *Table) slotsOfKeys(keys [][]byte) ([]int32, error) {
	s := t.scratchFor(len(keys))
	for term := range t.terms {
		v := termBatch{table: t, term: term, numbers: s.numbers[term]}
		for i, key := range keys {
			value, rest, err := splitValue(key, t.terms[term].typ)
			if err != nil {
				return nil, err
			}
			keys[i] = rest
			if err := v.addKey(i, value); err != nil {
				return nil, err
			}
		}
		if err := v.flush(); err != nil {
			return nil, err
		}
	}
	if slices.ContainsFunc(keys, func(rest []byte) bool { return len(rest) > 0 }) {
		return nil, errValue
	}
	return t.Slots(s.slots, s.numbers, firstRows[:len(keys)])
}

// termBatch collects the values of one term in the table's keyScratch, and numbers them together.
type termBatch struct {
	table   *Table
	term    int
	numbers []int32 // by row; complete after flush
}

// addKey adds the value of a row by its key.
func (b *termBatch) addKey(row int, key []byte) (err error) {
	switch v := &b.table.terms[b.term]; {
	case v.isText() && key[0] == tagText:
		return b.addText(row, textOfKey(key))
	case !v.isText() && key[0] == v.wordTag():
		b.addWord(row, wordOfKey(key))
		return nil
	}
	b.numbers[row], err = b.table.Number(b.term, key)
	return err
}

func (b *termBatch) addWord(row int, w int64) {
	s := b.table.scratch
	s.words[row] = w
	s.rows = append(s.rows, uint32(row))
}

func (b *termBatch) addText(row int, text []byte) error {
	s := b.table.scratch
	s.texts.Add(text)
	s.rows = append(s.rows, uint32(row))
	if s.texts.Full() {
		return b.flush()
	}
	return nil
}

func (b *termBatch) flush() error {
	t, s := b.table, b.table.scratch
	rows := s.rows
	s.rows = s.rows[:0]
	if !t.terms[b.term].isText() {
		return t.NumberWords(b.term, b.numbers, s.words, rows)
	}
	var numbers [ProbeBatch]int32
	err := t.NumberTexts(b.term, numbers[:], &s.texts)
	s.texts.Reset()
	for i, row := range rows {
		b.numbers[row] = numbers[i]
	}
	return err
}

// numberAt returns the number of the value that a term has in a slot.
func (t *Table) numberAt(term int, slot int32) int32 {
	number := slot
	for i := len(t.pairs) - 1; i >= term; i-- {
		number = int32(t.pairs[i].words[number] >> 32)
	}
	if term > 0 {
		number = int32(t.pairs[term-1].words[number])
	}
	return number
}

// numbersAt sets numbers[i] to numberAt of slots[i].
func (t *Table) numbersAt(term int, slots, numbers []int32) {
	numbers = numbers[:len(slots)]
	from := slots
	for level := len(t.pairs) - 1; level >= term; level-- {
		pairs := t.pairs[level].words
		for i, number := range from {
			numbers[i] = int32(pairs[number] >> 32)
		}
		from = numbers
	}
	if term == 0 {
		copy(numbers, from)
		return
	}
	pairs := t.pairs[term-1].words
	for i, number := range from {
		numbers[i] = int32(pairs[number])
	}
}

// unpack sets numbers[term] to the number of the value that each term has in a slot.
func (t *Table) unpack(numbers []int32, slot int32) {
	number := slot
	for i := len(t.pairs) - 1; i >= 0; i-- {
		pair := t.pairs[i].words[number]
		numbers[i+1] = int32(pair)
		number = int32(pair >> 32)
	}
	if len(numbers) > 0 {
		numbers[0] = number
	}
}
