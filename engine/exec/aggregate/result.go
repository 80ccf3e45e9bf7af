package aggregate

import (
	"bytes"
	"math/big"
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// Total returns total i of a slot; exact.ErrOverflow if it does not fit.
func (t *Table) Total(i int, slot int32) (scalar.Value, error) { return t.tallies[i].value(slot) }

// ExactTotal returns total i of a slot, a count or a sum, before it is rounded; nil if a term was infinite.
func (t *Table) ExactTotal(i int, slot int32) *big.Rat {
	switch y := t.tallies[i].(type) {
	case *count:
		return new(big.Rat).SetUint64(y.n[slot])
	case *sum:
		return y.all(slot).Rat()
	case *floatSum:
		if y.sums[slot] != nil {
			return y.sums[slot].Rat()
		}
	}
	return new(big.Rat)
}

// Value returns the value of a term of a slot.
func (t *Table) Value(term int, slot int32) (scalar.Value, error) {
	return t.terms[term].value(t.numberAt(term, slot))
}

// ValueText returns the value of a term of TEXT; false for null. It is read only.
func (t *Table) ValueText(term int, slot int32) ([]byte, bool) {
	v, number := &t.terms[term], t.numberAt(term, slot)
	return v.texts().text(number), number != v.null
}

// ValueTexts sets texts[i] to the value of a term of TEXT in slots[i], or to nil for null. It is ValueText for many slots, whose cache
// misses overlap.
func (t *Table) ValueTexts(term int, slots []int32, texts [][]byte) {
	v := &t.terms[term]
	var room [ProbeBatch]int32
	for batch := range slices.Chunk(slots, ProbeBatch) {
		numbers := room[:len(batch)]
		t.numbersAt(term, batch, numbers)
		v.textsOf(texts, numbers)
		texts = texts[len(batch):]
	}
}

// textsOf is textTable.textsOf with nil for null.
func (v *termValues) textsOf(texts [][]byte, numbers []int32) {
	v.texts().textsOf(texts, numbers)
	if v.null < 0 {
		return
	}
	for i, number := range numbers {
		if number == v.null {
			texts[i] = nil
		}
	}
}

// CommonPrefix returns how many bytes all values of a term of TEXT begin with alike, as ids and URLs do. It reads all of them, so it
// returns 0 if they are far more than the slots that the caller is about to read.
func (t *Table) CommonPrefix(term, slots int) int {
	v := &t.terms[term]
	if v.len() > 2*slots {
		return 0
	}
	var prefix []byte
	var numbers [ProbeBatch]int32
	var texts [ProbeBatch][]byte
	for first := 0; first < v.len(); first += ProbeBatch {
		n := min(ProbeBatch, v.len()-first)
		for i := range n {
			numbers[i] = int32(first + i)
		}
		v.textsOf(texts[:], numbers[:n])
		for _, text := range texts[:n] {
			if prefix == nil {
				prefix = text
			}
			if text != nil && !bytes.HasPrefix(text, prefix) {
				prefix = prefix[:sameBytes(text, prefix)]
			}
		}
		if prefix != nil && len(prefix) == 0 {
			break
		}
	}
	return len(prefix)
}

// sameBytes returns how many bytes two texts begin with alike.
func sameBytes(a, b []byte) int {
	same := 0
	for same < min(len(a), len(b)) && a[same] == b[same] {
		same++
	}
	return same
}

// fewValuesShare is how many slots there must be for each value of a term, for ValueRanks to pay.
const fewValuesShare = 8

func (v *termValues) areFewFor(slots int) bool {
	return v.len() <= min(slots/fewValuesShare, cachedEntries)
}

// HasRanks says whether IntegerIDs or ValueRanks answers for so many slots of a term of TEXT.
func (t *Table) HasRanks(term, slots int) bool {
	v := &t.terms[term]
	return v.integers != nil || v.areFewFor(slots)
}

// ValueRanks appends for each of the slots a number that is ordered as its value of a term of TEXT is, with −1 for null. It returns nil
// if the term has so many values that sorting them all takes longer than sorting the slots.
func (t *Table) ValueRanks(ranks []int64, term int, slots []int32) []int64 {
	v := &t.terms[term]
	if !v.areFewFor(len(slots)) {
		return nil
	}
	sorted := make([]int32, v.len())
	for i := range sorted {
		sorted[i] = int32(i)
	}
	slices.SortFunc(sorted, func(a, b int32) int { return bytes.Compare(v.texts().text(a), v.texts().text(b)) })
	rankOf := make([]int64, v.len())
	for rank, number := range sorted {
		rankOf[number] = int64(rank)
	}
	if v.null >= 0 {
		rankOf[v.null] = -1
	}
	var numbers [ProbeBatch]int32
	for batch := range slices.Chunk(slots, ProbeBatch) {
		t.numbersAt(term, batch, numbers[:])
		for _, number := range numbers[:len(batch)] {
			ranks = append(ranks, rankOf[number])
		}
	}
	return ranks
}

// Column is the values or totals of some slots as words, as AddWords takes them, or the bits of FLOATs.
type Column struct {
	Words []int64
	Nulls []uint32 // the places in Words that stand for null
	Dens  []int64  // of an avg: what each word is to be divided by, at least 1; else empty
	Scale uint8    // of a total: the decimals of the words
}

func (c *Column) reset() {
	c.Words = c.Words[:0]
	c.Nulls = c.Nulls[:0]
	c.Dens = c.Dens[:0]
	c.Scale = 0
}

func (c *Column) add(w int64, null bool) {
	if null {
		c.Nulls = append(c.Nulls, uint32(len(c.Words)))
	}
	c.Words = append(c.Words, w)
}

// ValueWords sets out to the values of a term of the slots; false if one of them is no word.
func (t *Table) ValueWords(term int, slots []int32, out *Column) bool {
	out.reset()
	v := &t.terms[term]
	if v.isText() {
		return false
	}
	for _, slot := range slots {
		number := t.numberAt(term, slot)
		if v.isBoxed(number) {
			return false
		}
		out.add(v.words.words[number], number == v.null)
	}
	return true
}

// TotalWords sets out to total i of the slots; false if one of them is not kept as a word.
func (t *Table) TotalWords(i int, slots []int32, out *Column) bool {
	out.reset()
	total := &t.query.Totals[i]
	switch y := t.tallies[i].(type) {
	case *count:
		out.setCounts(y.n, slots)
		return total.T.Kind == schema.KindInt
	case *distinct:
		out.setCounts(y.n, slots)
		return true
	case *textSets:
		out.setCounts(y.Counts(), slots)
		return true
	case *wordSets:
		for _, slot := range slots {
			out.add(int64(y.sets[slot].n), false)
		}
		return true
	case *sum:
		return y.words(slots, out)
	case *wordExtreme:
		out.Scale = y.of.Scale
		for _, slot := range slots {
			out.add(y.word(slot), !y.has(slot))
		}
		return len(y.wide) == 0 && inWords(total.T) && total.T.Scale == y.of.Scale
	}
	return false
}

func (c *Column) setCounts(counts []uint64, slots []int32) {
	c.Words = withCapacity(c.Words, len(slots))[:len(slots)]
	for i, slot := range slots {
		c.Words[i] = int64(counts[slot])
	}
}

// words is TotalWords of a sum or an avg.
func (s *sum) words(slots []int32, out *Column) bool {
	isMean := s.avg && s.typ.Quotient && s.typ.Kind == schema.KindDecimal && inWords(s.of)
	isSum := !s.avg && inWords(s.typ) && s.typ.Scale == s.of.Scale
	if !isMean && !isSum || len(s.more) > 0 {
		return false
	}
	out.Scale = s.of.Scale
	out.Words = withCapacity(out.Words, len(slots))[:len(slots)]
	for i, slot := range slots {
		out.Words[i] = s.states[slot].word
		if s.states[slot].n == 0 {
			out.Nulls = append(out.Nulls, uint32(i))
		}
	}
	for i := 0; i < len(slots) && isMean; i++ {
		out.Dens = append(out.Dens, max(1, int64(s.states[slots[i]].n)))
	}
	return len(s.wraps) == 0 || !slices.ContainsFunc(slots, func(slot int32) bool { return s.wrapsOf(slot) != 0 })
}
