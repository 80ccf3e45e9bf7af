package eventindex

import (
	"cmp"
	"math"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
)

// quotients numbers the different quotients that a Coder has met.
type quotients struct {
	values      exact.Fractions // by word
	byCanonical map[string]int64
	recent      exact.RecentWords
	areAddends  bool // see OnlyAdds

	// Scratch:
	terms  exact.Fractions
	places []uint32
	slots  []int32
	sums   []exact.QuotientSum
}

// OnlyAdds says that the values will only be added and counted, so that equal ones need no equal words. A quotient of small terms
// is then packed into its word, which spares reducing it and looking it up.
func (c *Coder) OnlyAdds() {
	if c.quotients != nil {
		c.quotients.areAddends = true
	}
}

// pack returns a negative word for a numerator of 32 bits and a positive denominator of 31.
func pack(num, den int64) int64 { return -den<<32 | int64(uint32(num)) }

func unpack(word int64) (num, den int64) { return int64(int32(word)), -(word >> 32) }

// maxRecent keeps the recent quotients in the processor's cache.
const maxRecent = 1 << 13

// CoderOf is NewCoder for a type that may be that of quotients.
func CoderOf(t plan.Type) *Coder {
	c := NewCoder(t.Type)
	if t.IsFraction() {
		c.quotients = &quotients{byCanonical: map[string]int64{}}
	}
	return c
}

// QuotientWord is Word for a coder of quotients.
func (c *Coder) QuotientWord(x exact.Number) int64 { return c.quotients.word(x) }

// Scalar is Value that also knows quotients.
func (c *Coder) Scalar(word int64) scalar.Value {
	if c.quotients != nil {
		return scalar.Number(c.quotients.at(word))
	}
	return scalar.Of(c.Value(word))
}

func (q *quotients) bytes() int64 {
	const valueBytes, recentBytes, termBytes = 160, 32, 24
	if q == nil {
		return 0
	}
	return int64(len(q.byCanonical)*valueBytes + len(q.recent)*recentBytes + cap(q.places)*termBytes + cap(q.sums)*exact.QuotientSumBytes)
}

func (q *quotients) word(x exact.Number) int64 {
	var room [40]byte
	key := x.AppendCanonical(room[:0])
	word, known := q.byCanonical[string(key)]
	if !known {
		word = int64(len(q.byCanonical))
		q.values.Append(x)
		q.byCanonical[string(key)] = word
	}
	return word
}

func (q *quotients) at(word int64) exact.Number {
	if word < 0 {
		num, den := unpack(word)
		return exact.Ratio64(num, den, 0)
	}
	return q.values.At(uint32(word))
}

func (q *quotients) compare(x, y int64) int {
	a, b := q.values.Estimate(uint32(x)), q.values.Estimate(uint32(y))
	if exact.SurelyLess(min(a, b), max(a, b)) {
		return cmp.Compare(a, b)
	}
	return exact.CmpAllDigits(q.at(x), q.at(y))
}

func (q *quotients) words(s *vector.Scratch, v *vector.Vector, rows []uint64) []int64 {
	if size := min(v.Len(), maxRecent); len(q.recent) < size {
		q.recent = make(exact.RecentWords, size)
	}
	words, values := vector.Buffer[int64](s, v.Len()), s.Fractions(v)
	unit := int64(math.Pow10(int(values.Scale)))
	maxDen := math.MaxInt32 / unit
	for row := range scan.RowsOf(rows) {
		if num, den := values.Nums[row], values.Dens[row]; q.areAddends && num == int64(int32(num)) && 0 < den && den <= maxDen {
			words[row] = pack(num, den*unit)
			continue
		}
		words[row], _ = q.recent.Word(&values, uint32(row), func(x exact.Number) (int64, error) { return q.word(x), nil })
	}
	return words
}

func (q *quotients) vector(s *vector.Scratch, words []int64, valid []uint64) *vector.Vector {
	out := s.NewQuotients(len(words))
	for row := range scan.RowsOf(valid) {
		out.Set(row, q.at(words[row]))
	}
	return out.Vector(s)
}

// decode puts the values of words into q.terms, and lists in q.places those that are not null. nulls is nil if none is.
func (q *quotients) decode(words []int64, nulls []uint8) {
	nums, dens := sized(q.terms.Nums, len(words)), sized(q.terms.Dens, len(words))
	places := sized(q.places, len(words))[:0]
	for i, word := range words {
		switch {
		case nulls != nil && nulls[i] != 0:
			continue
		case word < 0:
			nums[i], dens[i] = unpack(word)
		default:
			nums[i], dens[i] = q.values.Nums[word], q.values.Dens[word]
		}
		places = append(places, uint32(i))
	}
	q.terms = exact.Fractions{Nums: nums, Dens: dens, Wide: q.values.Wide}
	q.places = places
}

func (q *quotients) sum(words []int64) exact.QuotientSum {
	q.decode(words, nil)
	var sums [1]exact.QuotientSum
	exact.AddFractions[int32](sums[:], nil, &q.terms, q.places)
	return sums[0]
}

// setQuotientSums is SetAll for a sum or an average of quotients. It adds up all ranges in one pass.
func (out *Results) setQuotientSums(c *Column, a *plan.Agg, bounds []uint32) error {
	q, from, to := c.quotients, bounds[0], bounds[len(bounds)-1]
	q.decode(c.words[from:to], c.nulls[from:to])
	q.slots = sized(q.slots, int(to-from))
	q.sums = sized(q.sums, len(out.words))
	clear(q.sums)
	for i := range q.sums {
		for entry := bounds[i]; entry < bounds[i+1]; entry++ {
			q.slots[entry-from] = int32(i)
		}
	}
	exact.AddFractions(q.sums, q.slots, &q.terms, q.places)
	for i := range q.sums {
		if q.sums[i].Count() == 0 {
			continue
		}
		x, err := q.sums[i].Value(a.Fn == plan.AggAvg)
		if err != nil {
			return err
		}
		out.quotients.Set(i, x)
	}
	return nil
}

// runningSums returns the sum of the words before each, and of all.
func (q *quotients) runningSums(words []int64) []exact.QuotientSum {
	sums := make([]exact.QuotientSum, len(words)+1)
	for i, word := range words {
		sums[i+1] = sums[i]
		sums[i+1].Add(q.at(word))
	}
	return sums
}

func quotientTotal(a *plan.Agg, sum exact.QuotientSum) (Result, error) {
	x, err := sum.Value(a.Fn == plan.AggAvg)
	return Result{Known: true, quotient: &x}, err
}
