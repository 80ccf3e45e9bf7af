package groupby

import (
	"cmp"
	"context"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// The way of topGroups that adds weights up by hash. An entry of its hashList has a weight in its lowest bits, rounded up to a
// mantissa and an exponent.
const (
	mantissaBits = 14
	weightBits   = mantissaBits + 6
	weightedHash = ^uint64(1<<weightBits - 1)
)

// nullHash stands for a result that is null.
const nullHash = 0

func packWeight(weight int64) uint64 {
	shift := max(bits.Len64(uint64(weight))-(mantissaBits-1), 0)
	return uint64(shift)<<mantissaBits | uint64(weight+1<<shift-1)>>shift
}

func unpackWeight(entry uint64) int64 {
	return int64(entry&(1<<mantissaBits-1)) << (entry >> mantissaBits & 63)
}

// lessRounding returns a weight less what rounding it up in each shard and in each addition may have added.
func lessRounding(weight int64) int64 { return weight - weight>>7 }

// listHashes returns the hash of the term's value and the weight of each code that the shard's rows have.
func (w *weigher) listHashes() (*hashList, error) {
	numbers, weights := w.takeWeights()
	function := w.g.prog.terms[w.top.term].function
	if len(weights) > fewCodes && function == nil && w.top.limit > 0 && slices.Max(weights) == 1 {
		return nil, errAbandoned // texts that never repeat all tie
	}
	codes := w.numbers.codes(numbers)
	entries, err := w.hashValues(function, codes)
	if err != nil {
		return nil, err
	}
	for i, weight := range weights {
		entries[i] = entries[i]&weightedHash | packWeight(weight)
	}
	list := newHashList(entries, codes)
	if err := w.g.speculation.keep(w.g, list.bytes()); err != nil {
		return nil, err
	}
	// A function may have so few results that the first ones have most of the codes. One shard tells that.
	if function != nil && !w.top.tried.Swap(true) {
		if chosen, _, err := w.top.chooseHashes(w.g.ctx, []*hashList{list}, nil); chosen == nil {
			return nil, cmp.Or(err, errAbandoned)
		}
	}
	return list, nil
}

// hashValues returns the hashes of the term's values for some codes. function is nil if the term is the text itself.
func (w *weigher) hashValues(function *textFunction, codes []uint32) ([]uint64, error) {
	g := w.g
	if function == nil && len(g.speculation.shards) > 1 {
		return g.hashTexts(w.numbers.dict, codes)
	}
	hashes, err := g.roomForHashes(len(codes))
	if err != nil {
		return nil, err
	}
	if function == nil { // in one shard a code stands for its text
		for _, code := range codes {
			hashes = append(hashes, uint64(code)*0x9E3779B97F4A7C15)
		}
		return hashes, nil
	}
	for some := range slices.Chunk(codes, len(places)) {
		if hashes, err = w.appendResultHashes(hashes, function, some); err != nil {
			return nil, err
		}
	}
	return hashes, nil
}

// appendResultHashes appends the hashes of a function's results for some codes. That the function has a vector for them shows that
// none of their rows fails.
func (w *weigher) appendResultHashes(hashes []uint64, function *textFunction, codes []uint32) ([]uint64, error) {
	g := w.g
	defer g.w.Release(g.w.Mark())
	input := vector.OfCounts(&g.w.Scratch, codes, uint64(w.numbers.size))
	input.Kind, input.Dict = schema.KindText, w.numbers.texts
	results := function.evaluate(g, input, places[:len(codes)])
	if results == nil {
		return nil, cmp.Or(g.ctx.Err(), errAbandoned)
	}
	for i, code := range g.w.Ints(results) {
		hash := uint64(nullHash)
		if !results.Null(i) {
			hash = scalar.HashKey(results.Dict.Text(int(code), &g.text))
		}
		hashes = append(hashes, hash)
	}
	return hashes, g.w.Check()
}

// chooseHashes adds up the weights of some lists by hash. It returns the hashes to keep, the forced ones among them, and the
// greatest weight that another one may have. The filter is nil if so many codes pass it that little is gained.
func (top *topGroups) chooseHashes(ctx context.Context, lists []*hashList, forced []uint64) (chosen *hashFilter, bound int64, err error) {
	heaviest := greatest{n: top.groupsKept()}
	var heavy []uint64 // all entries that are kept, and some more
	hashes := 0
	add := func(earlier, entry uint64) uint64 {
		return entry&weightedHash | packWeight(min(unpackWeight(earlier)+unpackWeight(entry), maxWeight))
	}
	err = mergeEqual(ctx, lists, weightedHash, add, func(merged []uint64) {
		hashes += len(merged)
		for _, entry := range merged {
			if weight := unpackWeight(entry); weight >= max(top.floor, lessRounding(heaviest.bound)) {
				heavy = append(heavy, entry)
				if top.limit > 0 {
					heaviest.add([]int64{weight})
				}
			}
		}
	})
	if err != nil {
		return nil, 0, err
	}

	least := top.floor
	if top.limit > 0 {
		// Those that tie with the last one within the limit may all be in the answer, also if their weights were rounded apart.
		least = min(heaviest.nth(heaviest.n)+1, lessRounding(heaviest.nth(top.limit)))
	}
	heavy = slices.DeleteFunc(heavy, func(entry uint64) bool { return unpackWeight(entry) < least })
	chosen = newHashFilter(slices.Concat(heavy, forced))
	if len(heavy) < hashes {
		bound = least - 1
	}

	// One shard is a fair sample.
	passed := 0
	for _, entry := range lists[0].entries {
		passed += int(kernel.Bit(chosen.has(entry)))
	}
	if passed > max(len(lists[0].entries)/5*2, top.candidates()) {
		return nil, 0, nil
	}
	return chosen, bound, nil
}
