package aggregate

import "slices"

// A multi-column key is interned as a chain of pairs, each packed into 64 bits. Table.pairs[0] interns the ordinals of the
// first two terms. Table.pairs[i] interns an ordinal of pairs[i-1] with the ordinal of term i+1. The ordinals of the last
// table are the slots.

func packPair(first, second int32) int64 { return int64(first)<<32 | int64(second) }

// Slots finds or creates the group of each row, given ordinals[term][row]. It returns the slots by row, in slots or in one
// of the input slices.
func (t *Table) Slots(slots []int32, ordinals [][]int32, rows []uint32) ([]int32, error) {
	switch len(ordinals) {
	case 0:
		clear(slots)
		t.seeded = true
		return slots, t.growSlots()
	case 1:
		return ordinals[0], nil
	}
	var buf [ProbeBatch]uint32
	for batch := range slices.Chunk(rows, ProbeBatch) {
		var starts runStarts
		heads := batch
		// If every term comes in runs, only the first row of each run is looked up.
		if !slices.ContainsFunc(ordinals, func(ofTerm []int32) bool { return !hasRuns(ofTerm, batch) }) {
			for _, ofTerm := range ordinals {
				markChanges(&starts, ofTerm, batch)
			}
			heads = starts.heads(&buf, batch)
		}
		if err := t.combine(slots, ordinals, heads); err != nil {
			return nil, err
		}
		if len(heads) < len(batch) {
			starts.broadcast(slots, heads, batch)
		}
	}
	return slots, nil
}

// combine is Slots of at most ProbeBatch rows, in a table of two or more terms.
func (t *Table) combine(slots []int32, ordinals [][]int32, rows []uint32) error {
	var packed [ProbeBatch]int64
	var prefixes [ProbeBatch]int32
	for i, second := range ordinals[1:] {
		if first := ordinals[0]; i == 0 {
			for k, row := range rows {
				packed[k] = packPair(first[row], second[row])
			}
		} else {
			for k, row := range rows {
				packed[k] = packPair(prefixes[k], second[row])
			}
		}
		if err := t.internPairs(i, prefixes[:], packed[:len(rows)]); err != nil {
			return err
		}
	}
	for k, row := range rows {
		slots[row] = prefixes[k]
	}
	return nil
}

// newSlots is Slots of at most ProbeBatch rows that are known to be new groups, in a table of two or more terms. Their keys go into
// no index, so they are not found again.
func (t *Table) newSlots(slots []int32, ordinals [][]int32, rows []uint32) ([]int32, error) {
	prefixes := ordinals[0]
	for i, second := range ordinals[1:] {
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

// keyScratch holds the buffers for looking up a batch of groups from a record or another table.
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

// slotsOfKeys returns the slots of at most ProbeBatch encoded keys. It consumes keys, and the result is valid until the next
// call.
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
		return nil, errCorruptValue
	}
	return t.Slots(s.slots, s.numbers, firstRows[:len(keys)])
}

// termBatch collects the values of one term in the table's keyScratch, and interns them together.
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
	b.numbers[row], err = b.table.Intern(b.term, key)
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
	t := b.table
	s := b.table.scratch
	rows := s.rows
	s.rows = s.rows[:0]
	if !t.terms[b.term].isText() {
		return t.InternWords(b.term, b.numbers, s.words, rows)
	}
	var ordinals [ProbeBatch]int32
	err := t.InternTexts(b.term, ordinals[:], &s.texts)
	s.texts.Reset()
	for i, row := range rows {
		b.numbers[row] = ordinals[i]
	}
	return err
}

// ordinalAt returns the ordinal of a term's value in a slot, by walking the chain of pairs backwards.
func (t *Table) ordinalAt(term int, slot int32) int32 {
	ordinal := slot
	for i := len(t.pairs) - 1; i >= term; i-- {
		ordinal = int32(t.pairs[i].words[ordinal] >> 32)
	}
	if term > 0 {
		ordinal = int32(t.pairs[term-1].words[ordinal])
	}
	return ordinal
}

// ordinalsAt is ordinalAt for many slots.
func (t *Table) ordinalsAt(term int, slots, ordinals []int32) {
	ordinals = ordinals[:len(slots)]
	from := slots
	for level := len(t.pairs) - 1; level >= term; level-- {
		pairs := t.pairs[level].words
		for i, ordinal := range from {
			ordinals[i] = int32(pairs[ordinal] >> 32)
		}
		from = ordinals
	}
	if term == 0 {
		copy(ordinals, from)
		return
	}
	pairs := t.pairs[term-1].words
	for i, ordinal := range from {
		ordinals[i] = int32(pairs[ordinal])
	}
}

// unpack sets ordinals[term] to the ordinal of the value that each term has in a slot.
func (t *Table) unpack(ordinals []int32, slot int32) {
	ordinal := slot
	for i := len(t.pairs) - 1; i >= 0; i-- {
		pair := t.pairs[i].words[ordinal]
		ordinals[i+1] = int32(pair)
		ordinal = int32(pair >> 32)
	}
	if len(ordinals) > 0 {
		ordinals[0] = ordinal
	}
}
