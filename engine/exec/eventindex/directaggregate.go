package eventindex

import (
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/internal/pairtable"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
)

// directAggregate is an aggregate of each entry or bundle of a DirectGroups.
type directAggregate struct {
	*plan.Agg
	words []int64  // the sum, the extreme, or what markFirstValues says; empty of a count
	nulls []uint32 // how many values are null; empty while none is
}

// AddValues adds the values of the last batch to aggregate k. words and valid are indexed by the elements of its Events. It returns
// false if 64 bits may not suffice for a sum.
func (t *DirectGroups) AddValues(k int, b *Batch, words []int64, valid []uint64) bool {
	total := &t.totals[k]
	words = ofEvents(&t.spare64, words, b)
	if len(total.nulls) > 0 || kernel.Count(valid) < len(b.Events) {
		words = t.countNulls(total, b, words, valid)
	}
	if total.Fn == plan.AggCount || len(words) == 0 {
		return true
	}
	if formOf(total.Agg) >= asSum {
		limit := math.MaxInt64 / int64(t.events)
		if lo, hi := kernel.Bounds(words); lo < -limit || hi > limit {
			return false
		}
	}
	before := len(total.words)
	total.words = slices.Grow(total.words, t.events-before)[:t.Len()]
	t.foldRuns(total.Fn, total.words[before:], words)
	return true
}

// countNulls counts the nulls of each new entry. It returns the words with a neutral one for each null.
func (t *DirectGroups) countNulls(total *directAggregate, b *Batch, words []int64, valid []uint64) []int64 {
	neutral := int64(0)
	switch total.Fn {
	case plan.AggMin:
		neutral = math.MaxInt64
	case plan.AggMax:
		neutral = math.MinInt64
	}
	total.nulls = append(total.nulls, make([]uint32, t.Len()-len(total.nulls))...)
	t.spare64 = sized(t.spare64, len(words)) // the words may lie there already
	entry := t.Len() - 1
	for i, event := range slices.Backward(b.Events) {
		isNull := ^valid[event>>6] >> (event & 63) & 1
		total.nulls[entry] += uint32(isNull)
		t.spare64[i] = words[i] ^ (words[i]^neutral)&-int64(isNull)
		if len(t.runs) == 0 {
			entry--
		} else {
			entry -= int(t.bitmap[i>>6] >> (i & 63) & 1)
		}
	}
	return t.spare64
}

// foldRuns sets the words of the new entries from those of their events.
func (t *DirectGroups) foldRuns(fn plan.AggFn, entries, words []int64) {
	switch runs := t.runs; {
	case len(runs) == 0:
		copy(entries, words)
	case fn == plan.AggMin:
		for i := range entries {
			entries[i] = slices.Min(words[runs[i]:runs[i+1]])
		}
	case fn == plan.AggMax:
		for i := range entries {
			entries[i] = slices.Max(words[runs[i]:runs[i+1]])
		}
	default:
		t.spare64 = sized(t.spare64, len(words)) // the words may lie there already
		sumRuns(entries, t.spare64, words, runs[1:])
	}
}

// sumRuns takes differences of running sums, which needs no branch at the end of a run.
//
//go:noinline
func sumRuns(sums, running, words []int64, ends []uint32) {
	sum := int64(0)
	rest := running
	for ; len(words) > 4 && len(rest) > 4; words, rest = words[4:], rest[4:] {
		a := sum + words[0]
		b := a + words[1]
		c := b + words[2]
		sum = c + words[3]
		rest[0], rest[1], rest[2], rest[3] = a, b, c, sum
	}
	for i, word := range words {
		sum += word
		rest[i] = sum
	}
	before := int64(0)
	for i, end := range ends[:len(sums)] {
		sum = running[end-1]
		sums[i] = sum - before
		before = sum
	}
}

// markFirstValues replaces each value by 1 if it is new in its bundle, and else by 0. Their sum is the number of distinct ones.
func (t *DirectGroups) markFirstValues(total *directAggregate, chunkLen int) {
	const null = -1
	words := total.words
	for i, number := range t.numbersOf(words, chunkLen) {
		words[i] = int64(number)
	}
	for i, number := range t.numbersOf(t.Keys, chunkLen) {
		words[i] |= int64(number) << 32
	}
	for i, isNull := range total.nulls {
		words[i] |= null * int64(isNull)
	}
	t.pairs.Build(chunkLen, t.Contacts, words)
	for i, first := range t.pairs.Firsts[:len(words)] {
		words[i] = int64(kernel.Bit(int(first) == i) & kernel.Bit(words[i] != null))
	}
}

// numbersOf returns numbers below 2^31 that, within a contact, are equal where the words are. They last until the next call.
func (t *DirectGroups) numbersOf(words []int64, chunkLen int) []uint32 {
	lo, hi := kernel.Bounds(words)
	if uint64(hi-lo) > math.MaxInt32 {
		t.pairs.Build(chunkLen, t.Contacts, words)
		return t.pairs.Firsts
	}
	t.places = sized(t.places, len(words))
	numbers := t.places
	for i, word := range words {
		numbers[i] = uint32(word - lo)
	}
	return numbers
}

// fold gives the first entry of each bundle the aggregate of all.
func (a *directAggregate) fold(pairs *pairtable.Table) {
	if len(a.nulls) > 0 {
		pairtable.AddUp(pairs, a.nulls)
	}
	switch words := a.words; a.Fn {
	case plan.AggCount:
	case plan.AggMin:
		for i, first := range pairs.Firsts {
			words[first] = min(words[first], words[i])
		}
	case plan.AggMax:
		for i, first := range pairs.Firsts {
			words[first] = max(words[first], words[i])
		}
	default:
		pairtable.AddUp(pairs, words)
	}
}

// Results returns aggregate k of the bundles from one up to another.
func (t *DirectGroups) Results(s *vector.Scratch, k, from, to int) Results {
	total := &t.totals[k]
	out, counts := NewResults(s, total.Agg, to-from), t.sizes[from:to]
	if len(total.nulls) > 0 {
		counts = vector.Buffer[uint32](s, to-from)
		for i := range counts {
			counts[i] = t.sizes[from+i] - total.nulls[from+i]
		}
	}
	if total.Fn == plan.AggCount {
		kernel.Widen32(out.words, counts, 0)
	} else {
		copy(out.words, total.words[from:to])
	}
	if out.form == asCount {
		kernel.Fill(out.valid, len(counts))
		return out
	}
	kernel.Range32(out.valid, counts, 1, math.MaxUint32)
	if out.form == asMean {
		kernel.Widen32(out.counts, counts, 0)
	}
	return out
}
