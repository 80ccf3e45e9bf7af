package eventindex

import (
	"cmp"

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
	places      []uint32 // scratch
}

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
	const valueBytes, recentBytes = 160, 32
	if q == nil {
		return 0
	}
	return int64(len(q.byCanonical)*valueBytes + len(q.recent)*recentBytes + 4*cap(q.places))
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

func (q *quotients) at(word int64) exact.Number { return q.values.At(uint32(word)) }

func (q *quotients) compare(x, y int64) int {
	a, b := q.values.Estimate(uint32(x)), q.values.Estimate(uint32(y))
	if exact.SurelyLess(min(a, b), max(a, b)) {
		return cmp.Compare(a, b)
	}
	return exact.Cmp(q.at(x), q.at(y))
}

func (q *quotients) words(s *vector.Scratch, v *vector.Vector, rows []uint64) []int64 {
	if size := min(v.Len(), maxRecent); len(q.recent) < size {
		q.recent = make(exact.RecentWords, size)
	}
	words, values := vector.Buffer[int64](s, v.Len()), s.Fractions(v)
	for row := range scan.RowsOf(rows) {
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

func (q *quotients) sum(words []int64) exact.QuotientSum {
	q.places = q.places[:0]
	for _, word := range words {
		q.places = append(q.places, uint32(word))
	}
	var sums [1]exact.QuotientSum
	exact.AddFractions[int32](sums[:], nil, &q.values, q.places)
	return sums[0]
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
