package vector

import (
	"math"
	"math/bits"
	"slices"
	"sync"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/internal/stoppable"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// gathered holds the events' words while a counting sort groups them by contact. It grows with the events, so it lives outside
// the Scratch.
type gathered struct {
	rows             []uint16
	words, byContact []int64
}

// gatheredBytes is what an event takes in gathered.
const gatheredBytes = 2 + 8 + 8

var gatherings = sync.Pool{New: func() any { return new(gathered) }}

// sorted computes an aggregate that needs the values of each contact together.
func (f *fold) sorted(a *plan.Agg) (*Vector, error) {
	g := gatherings.Get().(*gathered)
	defer func() {
		if cap(g.words)*gatheredBytes <= 4*keptBytes {
			gatherings.Put(g)
		}
	}()
	out, have := places[int64](f.Scratch, f.Contacts), f.emptyContactSet()
	var owners firstOwners
	if a.Fn == plan.AggDistinct {
		owners = f.firstOwners()
	}
	ends, err := f.gather(g, have, a.Fn == plan.AggDistinct, &owners)
	if err != nil {
		return nil, err
	}
	if f.texts != nil && a.Fn != plan.AggDistinct && f.texts.Len() < len(g.words)/16 {
		f.rankTexts()
	}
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
	if a.Fn == plan.AggDistinct {
		owners.addTo(out)
		return f.OfInts(schema.KindInt, out[:f.Contacts], nil, 0, int64(f.Most)), nil
	}
	return f.values(out[:], have), nil
}

// gather fills g, and sets have to the contacts with a word. It returns each contact's end offset in g.byContact. With distinct,
// it may omit a contact's duplicates, and always omits the words that owners counts.
func (f *fold) gather(g *gathered, have *[kernel.RowWords]uint64, distinct bool, owners *firstOwners) (*[kernel.Rows]uint32, error) {
	ends := places[uint32](f.Scratch, f.Contacts)
	f.filterUnwanted(1)
	g.rows, g.words = g.rows[:0], g.words[:0]
	var repeats repeatFilter
	if distinct {
		repeats.last = places[int64](f.Scratch, f.Contacts)
	}
	err := f.each(func(rows []uint16, words []int64) error {
		rows, words = owners.drop(f.Scratch, rows, words)
		rows, words = repeats.drop(f.Scratch, rows, words)
		if err := f.Reserve(int64(len(rows)) * gatheredBytes); err != nil {
			return err
		}
		kernel.Count32(ends, rows)
		g.rows = append(g.rows, rows...)
		g.words = append(g.words, words[:len(rows)]...)
		return nil
	})
	if err != nil {
		return nil, err
	}
	kernel.Range32(have[:], ends[:f.Contacts], 1, math.MaxUint32)
	total := uint32(0)
	for r, count := range ends[:f.Contacts] { // for now where they begin
		ends[r], total = total, total+count
	}
	g.byContact = slices.Grow(g.byContact[:0], len(g.words))[:len(g.words)]
	// Places and words have a loop each, so that no load waits for the address of a store that misses the cache.
	var at [512]uint32
	for from := 0; from < len(g.rows); from += len(at) {
		rows := g.rows[from:min(from+len(at), len(g.rows))]
		for i, r := range rows {
			at[i] = ends[r]
			ends[r]++
		}
		byContact := g.byContact
		for i, word := range g.words[from : from+len(rows)] {
			byContact[at[i]] = word
		}
	}
	return ends, nil
}

// repeatFilter drops events that have the same word as their contact's event before, as most events of a session have.
type repeatFilter struct {
	last          *[kernel.Rows]int64 // by contact: the word before, or 0 if there was none. nil: nothing is dropped
	seen, dropped int
}

// drop returns the contacts and words of the events that stay. The filter turns itself off where few words repeat.
func (r *repeatFilter) drop(s *Scratch, rows []uint16, words []int64) ([]uint16, []int64) {
	const sample = 1024 // events
	if r.last == nil || r.seen > sample && r.dropped < r.seen/3 {
		return rows, words
	}
	last, stay := r.last, zeros[uint64](s, kernel.Words(len(rows)))
	for k := range stay {
		some, bits := rows[k<<6:min(k<<6+64, len(rows))], uint64(0)
		for i, word := range words[k<<6:][:len(some)] {
			before := &last[some[i]]
			bits |= (kernel.Bit(word != *before) | kernel.Bit(word == 0)) << (i & 63) // 0 may be the first
			*before = word
		}
		stay[k] = bits
	}
	n := kernel.Count(stay)
	r.seen += len(rows)
	r.dropped += len(rows) - n
	someRows, someWords := Buffer[uint16](s, n)[:0], Buffer[int64](s, n)[:0]
	for i := range scan.RowsOf(stay) {
		someRows = append(someRows, rows[i])
		someWords = append(someWords, words[i])
	}
	return someRows, someWords
}

// ofContact returns the aggregate of the words of one contact, of which there is one at least. It may reorder them.
func (f *fold) ofContact(a *plan.Agg, words []int64) (word int64, known bool, err error) {
	n := len(words)
	switch {
	case a.Fn == plan.AggSum || a.Fn == plan.AggAvg:
		return floatAggregate(a, words)
	case a.N > uint64(n):
		return 0, false, nil
	case n == 1 && a.Fn != plan.AggDistinct:
		return words[0], true, nil
	case (a.Fn == plan.AggDistinct || a.Fn == plan.AggMode) && n > fewWords && n <= maxTallied:
		word, known = f.tally(a, words)
		return word, known, nil
	case a.Fn == plan.AggDistinct || a.Fn == plan.AggMode || f.texts == nil:
		sortWords(words)
	case a.Fn == plan.AggMax:
		return f.extremeText(words, 1), true, nil
	case a.Fn == plan.AggMin:
		return f.extremeText(words, -1), true, nil
	default:
		if !stoppable.Sort(f.Done, words, f.compareTexts) {
			return 0, false, ErrGaveUp
		}
	}
	switch a.Fn {
	case plan.AggDistinct:
		distinct := uint64(1)
		for i, word := range words[1:] {
			distinct += kernel.Bit(word != words[i])
		}
		return int64(distinct), true, nil
	case plan.AggMode:
		word, tied := f.mode(words)
		return word, !tied || !a.Strict, nil
	case plan.AggMedian:
		return words[(n-1)/2], true, nil
	case plan.AggLargest:
		return words[n-max(int(a.N), 1)], true, nil
	}
	return words[max(int(a.N), 1)-1], true, nil
}

// A contact with more than fewWords has them counted in a hash table, if that fits the CPU cache.
const (
	fewWords   = 12
	maxTallied = 1 << 13
)

// tally is ofContact of distinct and mode without a sort.
func (f *fold) tally(a *plan.Agg, words []int64) (word int64, known bool) {
	defer f.Release(f.Mark())
	counts := Buffer[uint32](f.Scratch, len(words))
	words = countWords(words, counts, zeros[uint16](f.Scratch, 4<<bits.Len(uint(len(words)))))
	if a.Fn == plan.AggDistinct {
		return int64(len(words)), true
	}
	most, ties := slices.Max(counts[:len(words)]), 0
	for i, other := range words {
		if counts[i] != most {
			continue
		}
		if ties == 0 || f.texts == nil && other < word || f.texts != nil && f.compareTexts(other, word) < 0 {
			word = other
		}
		ties++
	}
	return word, ties == 1 || !a.Strict
}

// countWords moves the different words to the front and returns them, with their frequencies in counts. slots is an empty hash table of
// their positions plus 1.
func countWords(words []int64, counts []uint32, slots []uint16) []int64 {
	n, mask := 0, uint64(len(slots)-1)
	for from, to := 0, 0; from < len(words); from = to {
		word := words[from]
		for to < len(words) && words[to] == word {
			to++
		}
		at := kernel.Mix(uint64(word)) & mask
		for slots[at] != 0 && words[slots[at]-1] != word {
			at = (at + 1) & mask
		}
		if slots[at] == 0 {
			words[n] = word
			counts[n] = 0
			n++
			slots[at] = uint16(n)
		}
		counts[slots[at]-1] += uint32(to - from)
	}
	return words[:n]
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

// rankTexts sorts the dictionary, which pays if it is small beside the events.
func (f *fold) rankTexts() {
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

// mode returns the most frequent of sorted words, the lowest value of those that tie.
func (f *fold) mode(words []int64) (best int64, tied bool) {
	most, run := 0, 0
	for i, word := range words {
		run = run&-int(kernel.Bit(i > 0 && word == words[i-1])) + 1
		most = max(most, run)
	}
	found := false
	for i, word := range words[:len(words)-most+1] {
		if word != words[i+most-1] {
			continue
		}
		if !found || f.texts != nil && f.compareTexts(word, best) < 0 {
			best = word
		}
		tied, found = found, true
	}
	return best, tied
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

// modeCodeBits bounds the codes of modesOfCodes, which packs a count, a rank and a code into a word.
const modeCodeBits = 15

// modesOfCodes finds the most frequent text of each contact by counting codes, without a sort. Of equally frequent ones it takes the
// lowest. The codes of contact r end at ends[r].
func (f *fold) modesOfCodes(out *[kernel.Rows]int64, have *[kernel.RowWords]uint64, codes []int64, ends *[kernel.Rows]uint32) {
	const mask = 1<<modeCodeBits - 1
	// A contact counts on from the place of its first code, which no count of an earlier one exceeds. So nothing is cleared in between.
	counts, ties := Buffer[uint32](f.Scratch, len(f.ranks)), Buffer[uint32](f.Scratch, len(f.ranks))
	clear(counts)
	for code, rank := range f.ranks {
		ties[code] = uint32(mask-rank)<<modeCodeBits | uint32(code)
	}
	start := uint32(0)
	for r := range scan.RowsOf(have[:]) {
		best := uint64(0)
		for _, code := range codes[start:ends[r]] {
			count := max(counts[code], start) + 1
			counts[code] = count
			best = max(best, uint64(count)<<32|uint64(ties[code]))
		}
		out[r] = int64(best & mask)
		start = ends[r]
	}
}
