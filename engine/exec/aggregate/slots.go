package aggregate

import "slices"

// Slots finds or creates the group of each of some ascending rows, given ordinals[term][row]. It returns the slots by row, in slots or in one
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
	if t.defers() {
		return t.newSlots(slots, ordinals, rows)
	}
	before := t.keys.Len()
	if err := t.keys.Intern(t.memory(), slots, ordinals, rows, nil); err != nil {
		return nil, err
	}
	t.sample(len(rows), t.keys.Len()-before)
	return slots, t.growSlots()
}

// newSlots gives each row a new slot, in a table of two or more terms. Their keys go into no index, so they are not found again.
func (t *Table) newSlots(slots []int32, ordinals [][]int32, rows []uint32) ([]int32, error) {
	if err := t.keys.Append(t.memory(), slots, ordinals, rows); err != nil {
		return nil, err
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

// ordinalAt returns the ordinal of a term's value in a slot.
func (t *Table) ordinalAt(term int, slot int32) int32 {
	if len(t.terms) == 1 {
		return slot
	}
	return t.keys.Column(term)[slot]
}

// ordinalsAt is ordinalAt for many slots.
func (t *Table) ordinalsAt(term int, slots, ordinals []int32) {
	ordinals = ordinals[:len(slots)]
	if len(t.terms) == 1 {
		copy(ordinals, slots)
		return
	}
	bySlot := t.keys.Column(term)
	for i, slot := range slots {
		ordinals[i] = bySlot[slot]
	}
}

// unpack sets ordinals[term] to the ordinal of the value that each term has in a slot.
func (t *Table) unpack(ordinals []int32, slot int32) {
	for term := range ordinals {
		ordinals[term] = t.ordinalAt(term, slot)
	}
}
