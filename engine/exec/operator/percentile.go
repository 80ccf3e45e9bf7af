package operator

import (
	"cmp"
	"math"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// percentile_cont and percentile_disc need two neighbouring ranks of a group at most. Where the values are words, these are found by
// radix selection, in linear time.

func isPercentile(op *relational.OrderedResult) bool {
	return op.Fn == plan.PercentileCont || op.Fn == plan.PercentileDisc
}

// hasSameValues says whether two aggregates are percentiles of one expression, as the quartiles are.
func (t *orderedTotal) hasSameValues(other *orderedTotal) bool {
	return isPercentile(t.OrderedResult) && isPercentile(other.OrderedResult) && t.X.Type() == other.X.Type() && plan.String(t.X) == plan.String(other.X)
}

// placeOfPercentile returns the place of the percentile among so many sorted values, from 0, and how far it lies towards the next.
func (t *orderedTotal) placeOfPercentile(count int) (place int, part float64) {
	constant, _ := plan.AsConst(t.Argument)
	fraction := constant.Value.F
	if t.Fn == plan.PercentileDisc {
		return max(1, int(math.Ceil(fraction*float64(count)))) - 1, 0
	}
	whole, part := math.Modf(fraction * float64(count-1))
	return int(whole), part
}

// interpolate returns the FLOAT or the DURATION that lies a part of the way from one to another. With no part, from may be of any type.
func interpolate(from, to scalar.Value, part float64) scalar.Value {
	if part == 0 {
		return from
	}
	if from.Kind == schema.KindDuration {
		ms := from.I + int64(math.Round(part*(float64(to.I)-float64(from.I))))
		return scalar.Of(schema.Value{Kind: schema.KindDuration, I: ms})
	}
	low, high := from.Num.Float64(), to.Num.Float64()
	// The conversion keeps the compiler from fusing the operations, which would round differently on some processors.
	return scalar.Of(schema.Value{Kind: schema.KindFloat, F: low + float64(part*(high-low))})
}

// negativeZero is the word of the FLOAT −0. It has the rank of 0, and only a stable sort can tell which of the two is at a place.
const negativeZero = math.MinInt64

// canSelect says whether the aggregate is a percentile of values that a rank in 64 bits stands for.
func (t *orderedTotal) canSelect() bool {
	c := &t.rows.columns[valueColumn]
	if !isPercentile(t.OrderedResult) {
		return false
	}
	hasRanks := c.isOrdered() || !c.isBoxed && c.typ.Kind == schema.KindFloat && !slices.Contains(c.words, negativeZero)
	return hasRanks && fastpath.On(fastpath.Selection)
}

// selectPercentiles computes the results of all groups from the owner's ranks.
func (t *orderedTotal) selectPercentiles() error {
	typ := t.rows.columns[valueColumn].typ
	valueOf := func(rank int64) scalar.Value {
		if typ.Kind == schema.KindFloat {
			rank = int64(math.Float64bits(exact.FloatOfRank(rank)))
		}
		return t.e.storedValue(&storedColumn{typ: typ, words: []int64{rank}}, 0)
	}
	ranks := t.owner.ranks
	var err error
	for slot := 0; slot < len(t.counts) && err == nil; slot++ {
		own := ranks[:t.counts[slot]]
		ranks = ranks[len(own):]
		if len(own) == 0 {
			continue
		}
		place, part := t.placeOfPercentile(len(own))
		var from, to int64
		switch {
		case !t.Order[0].Desc:
			from, to = selectNeighbours(own, place)
		case part == 0:
			from, _ = selectNeighbours(own, len(own)-1-place)
		default:
			to, from = selectNeighbours(own, len(own)-2-place)
		}
		if part == 0 {
			to = from
		}
		t.results[slot] = interpolate(valueOf(from), valueOf(to), part)
		err = t.e.ctx.Err()
	}
	return err
}

// rankValues sets ranks to a word for each value that has its order, one group after the other. It overwrites the stored rows.
func (t *orderedTotal) rankValues() error {
	c, slots := &t.rows.columns[valueColumn], t.rows.columns[slotColumn].words
	if c.typ.Kind == schema.KindFloat {
		for i, word := range c.words {
			c.words[i] = exact.RankFloat(math.Float64frombits(uint64(word)))
		}
	}
	if slices.IsSorted(slots) {
		t.ranks = c.words
		return nil
	}
	var ends []int64
	if err := cmp.Or(extend(t.held, &ends, len(t.counts)), extend(t.held, &t.ranks, len(c.words))); err != nil {
		return err
	}
	for slot := 1; slot < len(ends); slot++ {
		ends[slot] = ends[slot-1] + t.counts[slot-1]
	}
	for i, slot := range slots {
		t.ranks[ends[slot]] = c.words[i]
		ends[slot]++
	}
	return nil
}

// selectNeighbours returns the words that would be at a place and at the next one if they were sorted. After the last comes
// math.MaxInt64. It reorders the words.
func selectNeighbours(words []int64, place int) (at, next int64) {
	const fewWords, digitBits = 32, 8
	next = math.MaxInt64
	// Each round keeps the words that have the same first digit as the one at the place, so there are at most eight.
	for len(words) > fewWords {
		least, most := kernel.Bounds(words)
		if least == most {
			break
		}
		shift := uint(max(bits.Len64(uint64(most-least))-digitBits, 0)) & 63
		var counts [1 << digitBits]int
		for _, word := range words {
			counts[uint8(uint64(word-least)>>shift)]++
		}
		digit := uint8(0)
		for ; place >= counts[digit]; digit++ {
			place -= counts[digit]
		}
		// The next word has a greater digit only if the one at the place is the last with its own.
		if place == counts[digit]-1 {
			for _, word := range words {
				if uint8(uint64(word-least)>>shift) > digit {
					next = min(next, word)
				}
			}
		}
		kept := 0
		for i, word := range words {
			if uint8(uint64(word-least)>>shift) == digit {
				words[i], words[kept] = words[kept], word
				kept++
			}
		}
		words = words[:kept]
	}
	slices.Sort(words)
	if place+1 < len(words) {
		next = words[place+1]
	}
	return words[place], next
}
