package aggregate

import "slices"

// Join adds the groups of another table of the query, which must not be used afterwards.
func (t *Table) Join(other *Table) error {
	defer other.Release()
	defer other.Recycle()
	if err := t.Complete(); err != nil {
		return err
	}
	j, err := newJoin(t, other, nil)
	if err != nil {
		return err
	}
	if err := j.adoptContacts(); err != nil {
		return err
	}
	if other.direct != nil {
		if err := other.direct.moveTo(t, j.slotsOfCells); err != nil {
			return err
		}
	}
	var from [ProbeBatch]int32
	for first := 0; first < other.Len(); first += ProbeBatch {
		n := min(ProbeBatch, other.Len()-first)
		for i := range n {
			from[i] = int32(first + i)
		}
		if err := j.add(from[:n]); err != nil {
			return err
		}
	}
	return nil
}

// Decoder translates at most ProbeBatch codes that a chunk table has for a term. It sets numbers[i] to the number that the table
// which is joined into has for the value of codes[i].
type Decoder func(term int, numbers, codes []int32) error

// JoinSlots adds the groups of some slots of another table, each of which is named once. It may take their states apart. decode is
// needed only if the other is a chunk table.
func (t *Table) JoinSlots(other *Table, slots []int32, decode Decoder) error {
	j, err := newJoin(t, other, decode)
	if err != nil {
		return err
	}
	for batch := range slices.Chunk(slots, ProbeBatch) {
		if err := j.add(batch); err != nil {
			return err
		}
	}
	if other.coded != nil {
		t.noteChunk(other)
	}
	return nil
}

// Keep drops all groups but those of some slots, each of which is named once. All slots and numbers change.
func (t *Table) Keep(slots []int32) error {
	old := *t
	defer old.Release()
	defer old.Recycle()
	*t = *New(old.query, old.budget)
	t.ReserveFrom(old.lease.Account)
	return t.JoinSlots(&old, slots, nil)
}

// join copies groups from one table to another.
type join struct {
	to, from *Table
	decode   Decoder
	// translated has for each term and number of from the number in to, plus 1. With one term each number is met once, so that
	// none is kept.
	translated [][]int32
	// adopted says that to has all contacts of from, each with a number that is greater by firstContact.
	adopted      bool
	firstContact int32
	old          []int32 // the numbers that from has for one term of a batch of slots
}

func newJoin(to, from *Table, decode Decoder) (*join, error) {
	terms := len(from.terms)
	j := &join{to: to, from: from, decode: decode, translated: make([][]int32, terms), old: make([]int32, min(ProbeBatch, from.Len()))}
	for term := range terms {
		if terms > 1 {
			from.used += 4 * int64(from.terms[term].len())
		}
	}
	if err := from.lease.Cover(from.used); err != nil {
		return nil, err
	}
	for term := 0; term < terms && terms > 1; term++ {
		j.translated[term] = make([]int32, from.terms[term].len())
	}
	return j, nil
}

// adoptContacts moves the ids of all contacts at once, as integers or page by page. No contact is in both tables, unless groups have come by keys.
func (j *join) adoptContacts() error {
	t, term := j.to, j.to.contact
	if term < 0 || j.from.Len() == 0 || t.byKeys || !t.terms[term].isText() || j.from.terms[term].null >= 0 {
		return nil
	}
	v, other := &t.terms[term], &j.from.terms[term]
	if other.integers != nil && v.spelled.len() == 0 {
		if err := t.take(spelledIDBytes * int64(other.len())); err != nil {
			return err
		}
		j.firstContact, j.adopted = int32(v.len()), true
		v.appendIntegers(other.integers)
		return t.growSlots()
	}
	texts, others := v.texts(), other.texts()
	before := texts.bytes()
	j.firstContact, j.adopted = texts.adopt(others)
	if err := t.take(texts.bytes() - before); err != nil {
		return err
	}
	return t.growSlots()
}

// add copies the groups of at most ProbeBatch slots.
func (j *join) add(from []int32) error {
	t := j.to
	s := t.scratchFor(len(from))
	old := j.old[:len(from)]
	for term := range t.terms {
		j.from.numbersAt(term, from, old)
		translate := j.translate
		if !j.from.HasValues(term) {
			translate = j.decode
		}
		if err := translate(term, s.numbers[term], old); err != nil {
			return err
		}
	}
	findSlots := t.Slots
	if t.contact >= 0 && len(t.pairs) > 0 {
		// All rows of a contact are in one chunk of one shard. So these groups are new, and nobody will look for them again.
		findSlots = t.newSlots
	}
	slots, err := findSlots(s.slots, s.numbers, firstRows[:len(from)])
	if err != nil {
		return err
	}
	for i, y := range t.tallies {
		if err := t.added(i, y.join(slots, j.from.tallies[i], from)); err != nil {
			return err
		}
	}
	return nil
}

// slotsOfCells returns the slots in the new table of at most ProbeBatch cells of the other's Direct, until the next call.
func (j *join) slotsOfCells(cells []int32) ([]int32, error) {
	old, s := j.from.scratchFor(len(cells)).numbers, j.to.scratchFor(len(cells))
	j.from.direct.unpack(old, cells)
	for term := range old {
		if err := j.translate(term, s.numbers[term], old[term]); err != nil {
			return nil, err
		}
	}
	return j.to.Slots(s.slots, s.numbers, firstRows[:len(cells)])
}

// translate sets numbers[i] to the number in the new table of the value that has old[i] in the other.
func (j *join) translate(term int, numbers, old []int32) error {
	if j.adopted && term == j.to.contact {
		for i, number := range old {
			numbers[i] = j.firstContact + number
		}
		return nil
	}
	values, known := &j.from.terms[term], j.translated[term]
	if known != nil && translateKnown(numbers, old, known) {
		return nil
	}
	batch := termBatch{table: j.to, term: term, numbers: numbers}
	for i, number := range old {
		var err error
		switch {
		case known != nil && known[number] > 0:
			numbers[i] = known[number] - 1
		case number == values.null || values.isBoxed(number):
			err = batch.addKey(i, values.appendKey(nil, number))
		case values.isText():
			err = batch.addText(i, values.texts().text(number))
		default:
			batch.addWord(i, values.words.words[number])
		}
		if err != nil {
			return err
		}
	}
	if err := batch.flush(); err != nil {
		return err
	}
	for i := 0; i < len(old) && known != nil; i++ {
		known[old[i]] = numbers[i] + 1
	}
	return nil
}

// translateKnown sets numbers[i] to known[old[i]] - 1, and says whether none of these is negative.
func translateKnown(numbers, old, known []int32) bool {
	all := int32(0)
	numbers = numbers[:len(old)]
	for i, number := range old {
		numbers[i] = known[number] - 1
		all |= numbers[i]
	}
	return all >= 0
}
