package eventindex

import (
	"slices"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// LongRange is the number of entries above which Within does not look at each.
const LongRange = 64

// longRun answers for the ranges of a contact with many events, which may all overlap. A column has one aggregate, so a run
// has only the part that this needs.
type longRun struct {
	before []uint32 // of each entry and of the end: how many values that are not null come before
	words  []int64  // those values

	sums      []exact.Int128      // of the words before each, and of all
	quotients []exact.QuotientSum // likewise
	floats    [][]exact.FloatSum  // of floatFan words each, then of floatFan of those sums, and so on
	distinct  []int64             // the different words, in the order of their values
	numbers   wavelet             // of each word its place in distinct. For counting: where it stood last, from 1 on
	modes     map[Range]Result
}

const (
	floatFan = 32

	// longBytes bounds what a longRun takes for an entry.
	longBytes = 48
)

// LongBytes returns the memory that Within has taken.
func (c *Column) LongBytes() int64 { return c.longBytes }

// Within is Of for a range of a run, where many ranges of that run are asked for the same aggregate. All but mode take a time
// that grows with the logarithm of the run. A mode is computed once for each range.
func (c *Column) Within(a *plan.Agg, run, r Range) (Result, error) {
	if r.Len() <= LongRange || a.Fn == plan.AggFirst || a.Fn == plan.AggLast {
		return c.Of(a, r)
	}
	l := c.long[run.Lo]
	if l == nil {
		if c.long == nil {
			c.long = map[uint32]*longRun{}
			c.scanned = map[uint32]int{}
		}
		// Preparing a run costs more than reading it, so it waits until its ranges have come to more than that.
		c.scanned[run.Lo] += r.Len()
		if c.scanned[run.Lo] <= run.Len() {
			return c.Of(a, r)
		}
		l = c.newLongRun(a, run)
		c.long[run.Lo], c.longBytes = l, c.longBytes+int64(run.Len())*longBytes
		c.longBytes += int64(len(l.quotients)) * exact.QuotientSumBytes
	}
	lo, hi := l.before[r.Lo-run.Lo], l.before[r.Hi-run.Lo]
	switch n := int(hi - lo); {
	case a.Fn == plan.AggCount || n < 2 || a.N > uint64(n):
		return c.OfWords(a, l.words[lo:hi]) // which has nothing to reorder
	case a.Fn == plan.AggDistinct:
		return Count(l.numbers.below(lo, hi, lo+1)), nil
	case a.Fn == plan.AggMode:
		return l.mode(c, a, r)
	case l.floats != nil:
		return floatTotal(a, l.floatSum(lo, hi), n)
	case l.quotients != nil:
		return quotientTotal(a, l.quotients[hi].Without(l.quotients[lo]))
	case l.sums != nil:
		sum, _ := l.sums[hi].Sub(l.sums[lo])
		return Result{Known: true, Word: int64(n), sum: sum}, nil
	default:
		return Result{Known: true, Word: l.distinct[l.numbers.nth(lo, hi, uint32(vector.PlaceOf(a, n)))]}, nil
	}
}

func (c *Column) newLongRun(a *plan.Agg, run Range) *longRun {
	l := &longRun{before: make([]uint32, run.Len()+1), words: slices.Clone(c.Known(run))}
	for i, null := range c.nulls[run.Lo:run.Hi] {
		l.before[i+1] = l.before[i]
		if null == 0 {
			l.before[i+1]++
		}
	}
	switch summed := a.Fn == plan.AggSum || a.Fn == plan.AggAvg; {
	case a.Fn == plan.AggCount:
	case a.Fn == plan.AggMode:
		l.modes = map[Range]Result{}
	case a.Fn == plan.AggDistinct:
		l.findRepeats()
	case summed && c.typ.Kind == schema.KindFloat:
		l.addFloats()
	case summed && c.quotients != nil:
		l.quotients = c.quotients.runningSums(l.words)
	case summed:
		l.sums = make([]exact.Int128, len(l.words)+1)
		for i, word := range l.words {
			l.sums[i+1] = l.sums[i]
			l.sums[i+1].AddInt64(word)
		}
	default:
		l.rank(c.Coder)
	}
	return l
}

// findRepeats notes where each word stood last. Those that stood nowhere since a range began are its different ones.
func (l *longRun) findRepeats() {
	numbers, last := make([]uint32, len(l.words)), map[int64]uint32{}
	for i, word := range l.words {
		numbers[i], last[word] = last[word], uint32(i+1)
	}
	l.numbers = newWavelet(numbers, uint32(len(numbers)))
}

func (l *longRun) rank(c *Coder) {
	l.distinct = slices.Clone(l.words)
	c.sort(l.distinct)
	l.distinct = slices.Compact(l.distinct)
	numbers := make([]uint32, len(l.words))
	for i, word := range l.words {
		place, _ := slices.BinarySearchFunc(l.distinct, word, c.Compare)
		numbers[i] = uint32(place)
	}
	l.numbers = newWavelet(numbers, uint32(len(l.distinct)))
}

func (l *longRun) addFloats() {
	level := make([]exact.FloatSum, len(l.words)/floatFan)
	for i := range level {
		addFloats(&level[i], l.words[i*floatFan:][:floatFan])
	}
	for l.floats = append(l.floats, level); len(level) >= floatFan; l.floats = append(l.floats, level) {
		below := level
		level = make([]exact.FloatSum, len(below)/floatFan)
		for i := range len(level) * floatFan {
			level[i/floatFan].Merge(&below[i])
		}
	}
}

// floatSum adds what lies at the two ends of a range, and leaves what is between them to the next level.
func (l *longRun) floatSum(lo, hi uint32) *exact.FloatSum {
	sum := new(exact.FloatSum)
	add := func(from, to uint32) { addFloats(sum, l.words[from:to]) }
	for _, level := range l.floats {
		first, last := (lo+floatFan-1)/floatFan, hi/floatFan
		if first >= last {
			break
		}
		add(lo, first*floatFan)
		add(last*floatFan, hi)
		lo, hi, add = first, last, func(from, to uint32) {
			for i := from; i < to; i++ {
				sum.Merge(&level[i])
			}
		}
	}
	add(lo, hi)
	return sum
}

func (l *longRun) mode(c *Column, a *plan.Agg, r Range) (Result, error) {
	if found, ok := l.modes[r]; ok {
		return found, nil
	}
	if len(l.modes) >= len(l.before)/8 { // more than there are ranges that do not overlap
		clear(l.modes)
	}
	found, err := c.Of(a, r)
	l.modes[r] = found
	return found, err
}
