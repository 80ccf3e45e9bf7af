package vector

import (
	"math"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/internal/stoppable"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// sorted computes an aggregate that needs the values of each contact together.
func (f *fold) sorted(a *plan.Agg) (*Vector, error) {
	g := f.beginGathering()
	defer g.end()
	err := f.each(func(rows []uint16, words []int64) error { return g.add(f, rows, words) })
	if err != nil {
		return nil, err
	}
	out, have := places[int64](f.Scratch, f.Contacts), f.emptyContactSet()
	ends, err := g.sortByContact(f, have)
	if err != nil {
		return nil, err
	}
	f.rankTexts(len(g.words))
	if a.Fn == plan.AggMode && !a.Strict && f.ranks != nil && len(f.ranks) <= 1<<modeCodeBits {
		f.modesOfCodes(out, have, g.byContact, ends)
		return f.values(out[:], have), nil
	}
	start := uint32(0)
	for r := range scan.RowsOf(have[:]) {
		word, known, err := f.ofContact(a, g.byContact[start:ends[r]])
		if err != nil {
			return nil, ErrGaveUp
		}
		out[r], start = word, ends[r]
		if !known {
			have[r>>6] &^= 1 << (r & 63)
		}
	}
	return f.values(out[:], have), nil
}

// ofContact returns the aggregate of the words of one contact, of which there is one at least. It may reorder them.
func (f *fold) ofContact(a *plan.Agg, words []int64) (word int64, known bool, err error) {
	n := len(words)
	switch {
	case a.Fn == plan.AggSum || a.Fn == plan.AggAvg:
		return floatAggregate(a, words)
	case a.N > uint64(n):
		return 0, false, nil
	case n == 1:
		return words[0], true, nil
	case a.Fn == plan.AggMode:
		word, tied := f.mode(words)
		return word, !tied || !a.Strict, nil
	case f.texts == nil:
		return nthWord(words, PlaceOf(a, n)), true, nil
	case a.Fn == plan.AggMax:
		return f.extremeText(words, 1), true, nil
	case a.Fn == plan.AggMin:
		return f.extremeText(words, -1), true, nil
	case !stoppable.Sort(f.Done, words, f.compareTexts):
		return 0, false, ErrGaveUp
	}
	return words[PlaceOf(a, n)], true, nil
}

// PlaceOf returns which of n values, in their order, an aggregate is.
func PlaceOf(a *plan.Agg, n int) int {
	switch a.Fn {
	case plan.AggMedian:
		return (n - 1) / 2
	case plan.AggMax, plan.AggLargest:
		return n - max(int(a.N), 1)
	}
	return max(int(a.N), 1) - 1
}

// fewWords are sorted faster than they are partitioned or hashed.
const fewWords = 12

// nthWord returns the word that a sort would put at a place, and reorders them. After too many poor pivots it sorts the rest.
func nthWord(words []int64, place int) int64 {
	for tries := 2 * bits.Len(uint(len(words))); len(words) > fewWords && tries > 0; tries-- {
		a, b, c := words[0], words[len(words)/2], words[len(words)-1]
		pivot := max(min(a, b), min(max(a, b), c))
		front := moveToFront(words, pivot)
		if front == 0 { // the pivot is the least, so its repeats go to the front
			if pivot == math.MaxInt64 {
				return pivot
			}
			front = moveToFront(words, pivot+1)
			if place < front {
				return pivot
			}
		}
		if place < front {
			words = words[:front]
		} else {
			words = words[front:]
			place -= front
		}
	}
	sortWords(words)
	return words[place]
}

// moveToFront puts the words below a limit first, without a branch, and returns their number.
func moveToFront(words []int64, limit int64) (front int) {
	for i, word := range words {
		words[i], words[front] = words[front], word
		front += int(kernel.Bit(word < limit))
	}
	return front
}

// sortWords sorts a contact's words. Most contacts have few, and these are sorted without unpredictable branches.
func sortWords(words []int64) {
	if len(words) > fewWords {
		slices.Sort(words)
		return
	}
	for i := 1; i < len(words); i++ {
		next := words[i]
		for k, word := range words[:i] {
			words[k], next = min(word, next), max(word, next)
		}
		words[i] = next
	}
}

// rankTexts sorts the dictionary, if there is one and it is small beside the words to be compared.
func (f *fold) rankTexts(words int) {
	if f.texts == nil || f.texts.Len() >= words/16 {
		return
	}
	codes := make([]int64, f.texts.Len())
	for i := range codes {
		codes[i] = int64(i)
	}
	if !stoppable.Sort(f.Done, codes, f.compareTexts) {
		return
	}
	f.ranks = make([]int32, len(codes))
	for rank, code := range codes {
		f.ranks[code] = int32(rank)
	}
}

func (f *fold) compareTexts(x, y int64) int {
	if f.ranks != nil {
		return int(f.ranks[x] - f.ranks[y])
	}
	if x == y {
		return 0
	}
	texts := f.texts.dictionary()
	return CompareText(texts, int(x), f.wholeText(texts, int(y)), &f.spare[1])
}

// extremeText returns the code of the greatest of some texts if sign is 1, and of the least if it is −1.
func (f *fold) extremeText(codes []int64, sign int) int64 {
	best := codes[0]
	if f.ranks != nil {
		for _, code := range codes[1:] {
			if sign*f.compareTexts(code, best) > 0 {
				best = code
			}
		}
		return best
	}
	texts := f.texts.dictionary()
	bestText := f.wholeText(texts, int(best))
	for _, code := range codes[1:] {
		if code != best && sign*CompareText(texts, int(code), bestText, &f.spare[1]) > 0 {
			best = code
			bestText = f.wholeText(texts, int(best))
		}
	}
	return best
}

// floatAggregate returns the sum or the mean of FLOATs, rounded once. Two float64 hold the exact sum of most contacts. The
// others go to engine/scalar.
func floatAggregate(a *plan.Agg, ranks []int64) (rank int64, known bool, err error) {
	high, low, lost := 0.0, 0.0, 0.0
	for _, rank := range ranks {
		var carry, rest float64
		high, carry = twoSum(high, exact.FloatOfRank(rank))
		low, rest = twoSum(low, carry)
		lost += math.Abs(rest)
	}
	if total, n := high+low, float64(len(ranks)); lost == 0 && math.Abs(total) < 1e300 { // not so after an infinity
		if a.Fn == plan.AggSum {
			return exact.RankFloat(total), true, nil
		}
		if mean, ok := nearestMean(high, low, n); ok {
			return exact.RankFloat(mean), true, nil
		}
	}
	v, err := new(scalar.Aggregator).Of(a, len(ranks), func(i int) schema.Value {
		return schema.Value{Kind: schema.KindFloat, F: exact.FloatOfRank(ranks[i])}
	})
	return exact.RankFloat(v.Num.Float64()), !v.Null(), err
}

// twoSum returns x + y rounded, and exactly what the rounding left out.
func twoSum(x, y float64) (sum, rest float64) {
	sum = x + y
	part := sum - x
	return sum, (x - (sum - part)) + (y - part)
}

// nearestMean returns the FLOAT nearest to (high + low) / n; false if that is not certain.
func nearestMean(high, low, n float64) (float64, bool) {
	high, low = twoSum(high, low)
	mean := high / n
	if low == 0 {
		return mean, true
	}
	if math.Abs(mean) < 1e-280 {
		return 0, false
	}
	if fraction, _ := math.Frexp(n); fraction == 0.5 { // dividing by a power of two rounds nothing
		return mean, true
	}
	mean += (math.FMA(-mean, n, high) + low) / n
	step := math.Abs(mean - math.Nextafter(mean, 0))
	return mean, math.Abs(math.FMA(-mean, n, high)+low) < 0.499*step*n
}
