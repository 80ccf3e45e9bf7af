package aggregate

import (
	"bytes"
	"math"
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/storage/schema"
)

// Result returns the final value of aggregate i for a slot, or exact.ErrOverflow.
func (t *Table) Result(i int, slot int32) (scalar.Value, error) { return t.aggregators[i].result(slot) }

// ExactResult sets a fraction to the unrounded value of aggregate i, a sum, for a slot. It is false if an input was infinite.
func (t *Table) ExactResult(i int, slot int32, into *exact.Unreduced) bool {
	if floats, ok := t.aggregators[i].(*floatSum); ok {
		return into.SetFloatSum(&floats.sums[slot])
	}
	s := t.aggregators[i].(*sum)
	if s.exactSums[slot] == nil {
		into.SetDecimal(s.sum128(slot), s.inputType.Scale)
	} else {
		into.SetRat(s.combined(slot).Rat())
	}
	return true
}

// Value returns the value of a term of a slot.
func (t *Table) Value(term int, slot int32) (scalar.Value, error) {
	return t.terms[term].result(t.ordinalAt(term, slot))
}

// ValueText returns the value of a term of TEXT; false for null. It is read only.
func (t *Table) ValueText(term int, slot int32) ([]byte, bool) {
	v := &t.terms[term]
	ordinal := t.ordinalAt(term, slot)
	return v.texts().text(ordinal), ordinal != v.null
}

// Values returns a number above each ordinal of a term.
func (t *Table) Values(term int) int { return t.terms[term].len() }

// Ordinals sets ordinals[i] to that of a term's value in slots[i]. It returns the ordinal of null, or −1.
func (t *Table) Ordinals(term int, slots, ordinals []int32) (null int32) {
	t.ordinalsAt(term, slots, ordinals)
	return t.terms[term].null
}

// TextOf returns the value of a term of TEXT that has an ordinal. It is read only.
func (t *Table) TextOf(term int, ordinal int32) []byte { return t.terms[term].texts().text(ordinal) }

// ValueTexts sets texts[i] to the value of a term of TEXT in slots[i], or to nil for null. It is ValueText for many slots, whose cache
// misses overlap.
func (t *Table) ValueTexts(term int, slots []int32, texts [][]byte) {
	v := &t.terms[term]
	var buf [ProbeBatch]int32
	for batch := range slices.Chunk(slots, ProbeBatch) {
		ordinals := buf[:len(batch)]
		t.ordinalsAt(term, batch, ordinals)
		v.textsOf(texts, ordinals)
		texts = texts[len(batch):]
	}
}

// textsOf is textTable.textsOf with nil for null.
func (v *termValues) textsOf(texts [][]byte, ordinals []int32) {
	v.texts().textsOf(texts, ordinals)
	if v.null < 0 {
		return
	}
	for i, ordinal := range ordinals {
		if ordinal == v.null {
			texts[i] = nil
		}
	}
}

// CommonPrefix returns the length of the prefix that all values of a TEXT term share, as ids and URLs do. It must read all
// values, so it returns 0 if they far outnumber the slots that the caller will read.
func (t *Table) CommonPrefix(term, slots int) int {
	v := &t.terms[term]
	if v.len() > 2*slots {
		return 0
	}
	var prefix []byte
	var ordinals [ProbeBatch]int32
	var texts [ProbeBatch][]byte
	for first := 0; first < v.len(); first += ProbeBatch {
		n := min(ProbeBatch, v.len()-first)
		for i := range n {
			ordinals[i] = int32(first + i)
		}
		v.textsOf(texts[:], ordinals[:n])
		for _, text := range texts[:n] {
			if prefix == nil {
				prefix = text
			}
			if text != nil && !bytes.HasPrefix(text, prefix) {
				prefix = prefix[:commonPrefixLen(text, prefix)]
			}
		}
		if prefix != nil && len(prefix) == 0 {
			break
		}
	}
	return len(prefix)
}

// commonPrefixLen returns the number of leading bytes that a and b share.
func commonPrefixLen(a, b []byte) int {
	same := 0
	for same < min(len(a), len(b)) && a[same] == b[same] {
		same++
	}
	return same
}

// minSlotsPerValue is the ratio of slots to distinct values at which ValueRanks is worthwhile.
const minSlotsPerValue = 8

func (v *termValues) worthRanking(slots int) bool {
	return v.len() <= min(slots/minSlotsPerValue, cachedEntries)
}

// HasRanks reports whether IntegerIDs or ValueRanks would return a result for that many slots of a TEXT term.
func (t *Table) HasRanks(term, slots int) bool {
	v := &t.terms[term]
	return v.integers != nil || v.worthRanking(slots)
}

// ValueRanks appends, for each slot, the sort rank of its value of a TEXT term, or -1 for null. It returns nil if ranking
// all distinct values would cost more than sorting the slots.
func (t *Table) ValueRanks(ranks []int64, term int, slots []int32) []int64 {
	v := &t.terms[term]
	if !v.worthRanking(len(slots)) {
		return nil
	}
	sorted := make([]int32, v.len())
	for i := range sorted {
		sorted[i] = int32(i)
	}
	slices.SortFunc(sorted, func(a, b int32) int { return bytes.Compare(v.texts().text(a), v.texts().text(b)) })
	rankOf := make([]int64, v.len())
	for rank, ordinal := range sorted {
		rankOf[ordinal] = int64(rank)
	}
	if v.null >= 0 {
		rankOf[v.null] = -1
	}
	var ordinals [ProbeBatch]int32
	for batch := range slices.Chunk(slots, ProbeBatch) {
		t.ordinalsAt(term, batch, ordinals[:])
		for _, ordinal := range ordinals[:len(batch)] {
			ranks = append(ranks, rankOf[ordinal])
		}
	}
	return ranks
}

// Column holds one term or aggregate of several slots as 64-bit words (see AddWords), or as the bits of FLOATs.
type Column struct {
	Words []int64
	Nulls []uint32       // the indexes in Words that are null
	Dens  []int64        // of quotients, as in exact.Fractions; otherwise empty
	Wide  []exact.Number // likewise; it is not reused
	Scale uint8          // of an aggregate: the decimals of the words
}

func (c *Column) reset() {
	c.Words = c.Words[:0]
	c.Nulls = c.Nulls[:0]
	c.Dens = c.Dens[:0]
	c.Wide = nil
	c.Scale = 0
}

func (c *Column) add(w int64, null bool) {
	if null {
		c.Nulls = append(c.Nulls, uint32(len(c.Words)))
	}
	c.Words = append(c.Words, w)
}

// ValueWords sets out to the values of a term of the slots. It returns false if one of them is not a word.
func (t *Table) ValueWords(term int, slots []int32, out *Column) bool {
	out.reset()
	v := &t.terms[term]
	if v.isText() {
		return false
	}
	for _, slot := range slots {
		ordinal := t.ordinalAt(term, slot)
		if v.isBoxed(ordinal) {
			return false
		}
		out.add(v.word(ordinal), ordinal == v.null)
	}
	return true
}

// ResultWords sets out to the results of aggregate i. It returns false if one of them has no 64-bit form.
func (t *Table) ResultWords(i int, slots []int32, out *Column) bool {
	out.reset()
	total := &t.query.Totals[i]
	switch y := t.aggregators[i].(type) {
	case *count:
		out.setCounts(y.n, slots)
		return total.T.Kind == schema.KindInt
	case *computedDistinct:
		out.setCounts(y.words.counts(), slots)
		for k, slot := range slots {
			out.Words[k] += int64(y.n[slot])
		}
		return true
	case *textDistinct:
		out.setCounts(y.Counts(), slots)
		return true
	case *wordDistinct:
		out.setCounts(y.counts(), slots)
		return true
	case *sum:
		return y.words(slots, out)
	case *floatSum:
		for _, slot := range slots {
			f, err := y.float(slot)
			if err != nil {
				return false
			}
			out.add(int64(math.Float64bits(f+0)), y.n[slot] == 0) // -0 + 0 is 0
		}
		return true
	case *quotientSum, *quotientMinMax:
		return total.T.IsFraction() && out.setQuotients(y, slots)
	case *wordMinMax:
		out.Scale = y.inputType.Scale
		for _, slot := range slots {
			out.add(y.word(slot), !y.has(slot))
		}
		return len(y.wide) == 0 && isWordType(total.T) && total.T.Scale == y.inputType.Scale
	}
	return false
}

func (c *Column) setCounts(counts []uint64, slots []int32) {
	c.Words = withCapacity(c.Words, len(slots))[:len(slots)]
	words := c.Words
	for i, slot := range slots {
		words[i] = int64(counts[slot])
	}
}

// words is ResultWords of a sum or an avg.
func (s *sum) words(slots []int32, out *Column) bool {
	isMean := s.avg && s.resultType.Quotient && s.resultType.Kind == schema.KindDecimal && isWordType(s.inputType)
	isSum := !s.avg && isWordType(s.resultType) && s.resultType.Scale == s.inputType.Scale
	if !isMean && !isSum || len(s.exactSums) > 0 {
		return false
	}
	out.Scale = s.inputType.Scale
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
	return len(s.carries) == 0 || !slices.ContainsFunc(slots, func(slot int32) bool { return s.carryOf(slot) != 0 })
}
