package aggregate

import "slices"

// MergeTable adds the groups of another table of the same query, and consumes that table.
func (t *Table) MergeTable(other *Table) error {
	defer other.Release()
	defer other.Recycle()
	logs := other.detachLogs()
	if err := t.boundDeferral(other.used); err != nil {
		return err
	}
	j, err := newTableMerger(t, other, nil)
	if err != nil {
		return err
	}
	if err := j.adoptContacts(); err != nil {
		return err
	}
	var from [ProbeBatch]int32
	for first := 0; first < other.Len(); first += ProbeBatch {
		n := min(ProbeBatch, other.Len()-first)
		for i := range n {
			from[i] = int32(first + i)
		}
		slots, err := j.add(from[:n])
		if err != nil {
			return err
		}
		for _, log := range logs {
			copy(log.newSlots[first:], slots)
		}
	}
	return t.attachLogs(logs)
}

// Decoder translates at most ProbeBatch codes of a chunk table's term. It sets ordinals[i] to the destination table's
// ordinal for the value of codes[i].
type Decoder func(term int, ordinals, codes []int32) error

// MergeSlots adds the groups in the given distinct slots of another table, and may consume their states. decode is needed
// only for a chunk table.
func (t *Table) MergeSlots(other *Table, slots []int32, decode Decoder) error {
	j, err := newTableMerger(t, other, decode)
	if err != nil {
		return err
	}
	for batch := range slices.Chunk(slots, ProbeBatch) {
		if _, err := j.add(batch); err != nil {
			return err
		}
	}
	if other.coded != nil {
		t.recordChunkSize(other)
	}
	return nil
}

// Keep drops all groups except those in the given distinct slots. It invalidates all slots and ordinals.
func (t *Table) Keep(slots []int32) error {
	old := *t
	defer old.Release()
	defer old.Recycle()
	*t = *New(old.query, old.budget)
	t.ReserveFrom(old.lease.Account)
	return t.MergeSlots(&old, slots, nil)
}

// tableMerger copies groups from one table to another.
type tableMerger struct {
	to, from *Table
	decode   Decoder
	// translated maps, for each term, a source ordinal to its destination ordinal plus 1. It is unused with a single term,
	// where each ordinal occurs once.
	translated [][]int32
	// adopted is set if all source contacts were appended to the destination, with their ordinals shifted by firstContact.
	adopted      bool
	firstContact int32
	old          []int32 // scratch: the source ordinals of one term for a batch
}

func newTableMerger(to, from *Table, decode Decoder) (*tableMerger, error) {
	terms := len(from.terms)
	j := &tableMerger{
		to:         to,
		from:       from,
		decode:     decode,
		translated: make([][]int32, terms),
		old:        make([]int32, min(ProbeBatch, from.Len())),
	}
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

// adoptContacts moves all contact ids in bulk, without hashing them. That is valid because no contact is in both tables,
// unless groups were added by encoded keys.
func (j *tableMerger) adoptContacts() error {
	t := j.to
	term := j.to.contact
	if term < 0 || j.from.Len() == 0 || t.byKeys || !t.terms[term].isText() || j.from.terms[term].null >= 0 {
		return nil
	}
	v := &t.terms[term]
	other := &j.from.terms[term]
	if other.integers != nil && v.textValues.len() == 0 {
		if err := t.charge(formattedIDBytes * int64(other.len())); err != nil {
			return err
		}
		j.firstContact = int32(v.len())
		j.adopted = true
		v.appendIntegers(other.integers)
		return t.growSlots()
	}
	texts := v.texts()
	others := other.texts()
	before := texts.bytes()
	j.firstContact, j.adopted = texts.adopt(others)
	if err := t.charge(texts.bytes() - before); err != nil {
		return err
	}
	return t.growSlots()
}

// add copies the groups of at most ProbeBatch slots, and returns their new slots until the next call.
func (j *tableMerger) add(from []int32) ([]int32, error) {
	t := j.to
	s := t.scratchFor(len(from))
	old := j.old[:len(from)]
	for term := range t.terms {
		j.from.ordinalsAt(term, from, old)
		translate := j.translate
		if !j.from.HasValues(term) {
			translate = j.decode
		}
		if err := translate(term, s.numbers[term], old); err != nil {
			return nil, err
		}
	}
	findSlots := t.Slots
	if t.contact >= 0 && len(t.terms) > 1 {
		// All rows of a contact are in one chunk of one shard. So these groups are new, and nobody will look for them again.
		findSlots = t.newSlots
	}
	slots, err := findSlots(s.slots, s.numbers, firstRows[:len(from)])
	if err != nil {
		return nil, err
	}
	for i, agg := range t.aggregators {
		if err := t.chargeAggregate(i, agg.mergeFrom(slots, j.from.aggregators[i], from)); err != nil {
			return nil, err
		}
	}
	return slots, nil
}

// translate maps the source ordinals in old to destination ordinals, and interns the values that are new there.
func (j *tableMerger) translate(term int, ordinals, old []int32) error {
	// Adopted contacts were appended in order, so their ordinals only shift.
	if j.adopted && term == j.to.contact {
		for i, ordinal := range old {
			ordinals[i] = j.firstContact + ordinal
		}
		return nil
	}
	values := &j.from.terms[term]
	known := j.translated[term]
	if known != nil && translateKnown(ordinals, old, known) {
		return nil
	}

	// Intern the values that were not seen before, as one batch.
	batch := termBatch{table: j.to, term: term, numbers: ordinals}
	for i, ordinal := range old {
		var err error
		switch {
		case known != nil && known[ordinal] > 0:
			ordinals[i] = known[ordinal] - 1
		case ordinal == values.null || values.isBoxed(ordinal):
			err = batch.addKey(i, values.appendKey(nil, ordinal))
		case values.isText():
			err = batch.addText(i, values.texts().text(ordinal))
		default:
			batch.addWord(i, values.word(ordinal))
		}
		if err != nil {
			return err
		}
	}
	if err := batch.flush(); err != nil {
		return err
	}

	// Cache the translations, plus one, so that 0 means unknown.
	for i := 0; i < len(old) && known != nil; i++ {
		known[old[i]] = ordinals[i] + 1
	}
	return nil
}

// translateKnown sets ordinals[i] to known[old[i]] - 1, and reports whether none of these is negative.
func translateKnown(ordinals, old, known []int32) bool {
	all := int32(0)
	ordinals = ordinals[:len(old)]
	for i, ordinal := range old {
		ordinals[i] = known[ordinal] - 1
		all |= ordinals[i]
	}
	return all >= 0
}
