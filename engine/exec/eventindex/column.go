package eventindex

import (
	"errors"
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Column is a value of each entry of an index.
type Column struct {
	*Coder
	words []int64
	nulls []uint8 // 1 where the value is null

	hasNulls bool

	some      []int64             // scratch
	long      map[uint32]*longRun // by the beginning of the run
	scanned   map[uint32]int      // likewise: the entries of the long ranges that were read one by one
	longBytes int64
}

// Add appends the values of the events of a Batch. words and valid are indexed by the elements of its Events. None of the other
// events is valid.
func (c *Column) Add(b *Batch, words []int64, valid []uint64) {
	before := len(c.words)
	c.words = appendEvents(c.words, words, b)
	c.nulls = c.nulls[:len(c.words)]
	nulls := c.nulls[before:]
	if kernel.Count(valid) == len(b.Events) {
		clear(nulls)
		return
	}
	c.hasNulls = true
	for i, event := range b.Events {
		nulls[i] = uint8(^valid[event>>6] >> (event & 63) & 1)
	}
}

// At returns the value of an entry.
func (c *Column) At(place uint32) (word int64, null bool) { return c.words[place], c.nulls[place] != 0 }

// Result is an aggregate of some events.
type Result struct {
	Known bool
	Word  int64        // a value of the column, or a count. Of the exact average, the number of values
	sum   exact.Int128 // of an exact sum or average

	quotient *exact.Number // the sum or average of quotients
}

// Count returns the result that is a number of events or values.
func Count(n int) Result { return Result{Known: true, Word: int64(n)} }

// Of returns an aggregate of a range, by looking at each of its entries. It takes count, of the values that are not null, sum, avg,
// min, max, first, last, distinct, median, mode, largest and smallest. Its error is exact.ErrOverflow.
func (c *Column) Of(a *plan.Agg, r Range) (Result, error) {
	if a.Fn == plan.AggFirst || a.Fn == plan.AggLast {
		return c.atEnd(a.Fn == plan.AggLast, r), nil
	}
	return c.OfWords(a, c.Known(r))
}

func (c *Column) atEnd(last bool, r Range) Result {
	switch {
	case r.Len() == 0:
		return Result{}
	case last:
		r.Lo = r.Hi - 1
	}
	return Result{Known: c.nulls[r.Lo] == 0, Word: c.words[r.Lo]}
}

// Known returns the words of a range that are not null. They may be changed, and last until the next call.
func (c *Column) Known(r Range) []int64 {
	c.some = sized(c.some, r.Len())
	n, nulls := uint64(0), c.nulls[r.Lo:r.Hi]
	for i, word := range c.words[r.Lo:r.Hi] {
		c.some[n] = word
		n += kernel.Bit(nulls[i] == 0)
	}
	return c.some[:n]
}

// OfWords is Column.Of, but for first and last, of values that are not null. It may reorder them.
func (c *Coder) OfWords(a *plan.Agg, words []int64) (Result, error) {
	n := len(words)
	switch {
	case a.Fn == plan.AggCount, a.Fn == plan.AggDistinct && n < 2:
		return Count(n), nil
	case n == 0 || a.N > uint64(n):
		return Result{}, nil
	}
	switch a.Fn {
	case plan.AggSum, plan.AggAvg:
		return c.total(a, words)
	case plan.AggMin, plan.AggMax:
		return Result{Known: true, Word: c.extreme(a.Fn == plan.AggMax, words)}, nil
	case plan.AggDistinct:
		slices.Sort(words)
		return Count(len(slices.Compact(words))), nil
	case plan.AggMode:
		return c.mode(words, a.Strict), nil
	}
	c.sort(words)
	return Result{Known: true, Word: words[vector.PlaceOf(a, n)]}, nil
}

func (c *Coder) sort(words []int64) {
	if !c.IsOrdered() {
		slices.SortFunc(words, c.Compare)
	} else {
		slices.Sort(words)
	}
}

func (c *Coder) extreme(greatest bool, words []int64) int64 {
	switch {
	case !c.IsOrdered() && greatest:
		return slices.MaxFunc(words, c.Compare)
	case !c.IsOrdered():
		return slices.MinFunc(words, c.Compare)
	case greatest:
		return slices.Max(words)
	}
	return slices.Min(words)
}

func (c *Coder) mode(words []int64, strict bool) Result {
	slices.Sort(words)
	best, most, tied := int64(0), 0, false
	for len(words) > 0 {
		n := 1
		for n < len(words) && words[n] == words[0] {
			n++
		}
		if n >= most {
			if tied = n == most; !tied || c.Compare(words[0], best) < 0 {
				best, most = words[0], n
			}
		}
		words = words[n:]
	}
	return Result{Known: !strict || !tied, Word: best}
}

func (c *Coder) total(a *plan.Agg, words []int64) (Result, error) {
	if c.quotients != nil {
		return quotientTotal(a, c.quotients.sum(words))
	}
	if c.typ.Kind != schema.KindFloat {
		r := Count(len(words))
		for _, word := range words {
			r.sum.AddInt64(word) // 2^32 words fit
		}
		return r, nil
	}
	if len(words) == 1 {
		return Result{Known: true, Word: words[0]}, nil
	}
	var sum exact.FloatSum
	addFloats(&sum, words)
	return floatTotal(a, &sum, len(words))
}

func addFloats(sum *exact.FloatSum, words []int64) {
	for _, word := range words {
		sum.Add(exact.FloatOfRank(word))
	}
}

func floatTotal(a *plan.Agg, sum *exact.FloatSum, n int) (Result, error) {
	var f float64
	var err error
	if a.Fn == plan.AggAvg {
		f, err = sum.Mean(uint64(n))
	} else {
		f, err = sum.Float64()
	}
	if errors.Is(err, exact.ErrNaN) {
		return Result{}, nil
	}
	return Result{Known: true, Word: exact.RankFloat(f)}, err
}

// form is how the results of an aggregate are held.
type form uint8

const (
	asWord form = iota
	asCount
	asQuotient
	asSum
	asMean
)

func formOf(a *plan.Agg) form {
	switch {
	case a.Fn == plan.AggCount || a.Fn == plan.AggDistinct:
		return asCount
	case (a.Fn == plan.AggSum || a.Fn == plan.AggAvg) && a.Arg != nil && a.Arg.Type().IsFraction():
		return asQuotient
	case a.Fn == plan.AggSum && a.T.Kind != schema.KindFloat:
		return asSum
	case a.Fn == plan.AggAvg && a.T.Kind != schema.KindFloat:
		return asMean
	}
	return asWord
}

// Value returns a result as engine/scalar has it. c is the coder of the aggregate's values; a count needs none.
func (r Result) Value(a *plan.Agg, c *Coder) (scalar.Value, error) {
	switch f := formOf(a); {
	case !r.Known:
		return scalar.Value{}, nil
	case f == asWord:
		return c.Scalar(r.Word), nil
	case f == asQuotient:
		return scalar.Number(*r.quotient), nil
	case f == asCount:
		return scalar.Number(exact.FromInt(r.Word)), nil
	case f == asSum && a.T.Kind != schema.KindDuration:
		return scalar.Number(exact.Decimal(r.sum, c.typ.Scale)), nil
	case f == asSum:
		ms, fits := r.sum.Int64()
		if !fits {
			return scalar.Value{}, exact.ErrOverflow
		}
		return scalar.Of(c.Value(ms)), nil
	}
	mean, err := exact.Ratio(r.sum, exact.Int(r.Word), c.typ.Scale)
	if err == nil && a.T.Kind == schema.KindDuration {
		return scalar.Milliseconds(mean)
	}
	return scalar.Number(mean), err
}

// Results makes a vector of the results of an aggregate.
type Results struct {
	form          form
	words, counts []int64
	valid         []uint64
	tooLarge      bool
	quotients     vector.Quotients
}

// NewResults returns n results that are null, in scratch.
func NewResults(s *vector.Scratch, a *plan.Agg, n int) Results {
	out := Results{form: formOf(a), words: vector.Buffer[int64](s, n), valid: vector.Buffer[uint64](s, kernel.Words(n))}
	if out.form == asMean {
		out.counts = vector.Buffer[int64](s, n)
	}
	if out.form == asQuotient {
		out.quotients = s.NewQuotients(n)
	}
	clear(out.words)
	clear(out.counts)
	clear(out.valid)
	return out
}

// Set sets a result that is null so far.
func (out *Results) Set(i int, r Result) {
	if !r.Known {
		return
	}
	if out.form == asQuotient {
		out.quotients.Set(i, *r.quotient)
		return
	}
	out.valid[i>>6] |= 1 << (i & 63)
	if out.words[i] = r.Word; out.form < asSum {
		return
	}
	if out.form == asMean {
		out.counts[i] = r.Word
	}
	sum, fits := r.sum.Int64()
	out.words[i], out.tooLarge = sum, out.tooLarge || !fits
}

// SetEnds sets result rows[i] to the first value of ranges[i], or to the last one. It takes no branch for a range.
func (out *Results) SetEnds(c *Column, last bool, rows []uint32, ranges []Range) {
	if len(c.words) == 0 {
		return
	}
	words, nulls := c.words, c.nulls[:len(c.words)]
	for i, r := range ranges {
		place := r.Lo
		if last {
			place = r.Hi - 1
		}
		place = min(place, uint32(len(words)-1)) // that of an empty range may lie outside
		known := kernel.Bit(r.Lo < r.Hi)
		if c.hasNulls {
			known &^= uint64(nulls[place])
		}
		row := rows[i]
		out.words[row] = words[place] & -int64(known)
		out.valid[row>>6] |= known << (row & 63)
	}
}

// SetAll sets all results to the aggregates of ranges that follow each other, as Index.Bounds has them. Without a column it
// counts the entries.
func (out *Results) SetAll(s *vector.Scratch, c *Column, a *plan.Agg, bounds []uint32) error {
	if c == nil {
		for i := range out.words {
			out.words[i] = int64(bounds[i+1] - bounds[i])
		}
		kernel.Fill(out.valid, len(out.words))
		return nil
	}
	if out.form == asQuotient {
		return out.setQuotientSums(c, a, bounds)
	}
	if out.form >= asSum && out.setSums(s, c, bounds) {
		return nil
	}
	for i := range out.words {
		r, err := c.Of(a, Range{bounds[i], bounds[i+1]})
		if err != nil {
			return err
		}
		out.Set(i, r)
	}
	return nil
}

// setSums finds sums as differences of running sums, which takes no branch for each range. It returns false if 64 bits may not suffice.
func (out *Results) setSums(s *vector.Scratch, c *Column, bounds []uint32) bool {
	defer s.Release(s.Mark())
	from, to := bounds[0], bounds[len(bounds)-1]
	if to-from > kernel.Rows { // the scratch is for no more
		return false
	}
	words, nulls := c.words[from:to], c.nulls[from:to]
	sums, counts := vector.Buffer[int64](s, len(words)+1), vector.Buffer[uint32](s, len(words)+1)
	sum, count, magnitudes := int64(0), uint32(0), int64(0)
	for i, word := range words {
		known := int64(kernel.Bit(nulls[i] == 0))
		sums[i], counts[i], word = sum, count, word&-known
		sum, count, magnitudes = sum+word, count+uint32(known), magnitudes|(word^word>>63)
	}
	if sums[len(words)], counts[len(words)] = sum, count; magnitudes >= math.MaxInt64/kernel.Rows {
		return false
	}
	for i := range out.words {
		lo, hi := bounds[i]-from, bounds[i+1]-from
		n := counts[hi] - counts[lo]
		out.words[i] = sums[hi] - sums[lo]
		out.valid[i>>6] |= kernel.Bit(n > 0) << (i & 63)
		if out.form == asMean {
			out.counts[i] = int64(n)
		}
	}
	return true
}

var integers = NewCoder(schema.Type{Kind: schema.KindInt})

// Vector returns the results; nil if a sum does not fit 64 bits. c is as for Result.Value.
func (out *Results) Vector(s *vector.Scratch, c *Coder) *vector.Vector {
	switch {
	case out.tooLarge:
		return nil
	case out.form == asQuotient:
		return out.quotients.Vector(s)
	case out.form == asCount:
		c = integers
	}
	v := c.Vector(s, out.words, out.valid)
	if out.form == asMean && v.Kind != schema.KindNull {
		if v.Den = s.OfInts(schema.KindInt, out.counts, nil, 1, slices.Max(out.counts)); v.Kind == schema.KindInt {
			v.Kind = schema.KindDecimal
		}
	}
	return v
}
