package groupby

import (
	"cmp"
	"context"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/kernel"
)

// When topGroups chooses by hash, the low bits of a hashList entry hold the weight, rounded up to a small mantissa and
// exponent.
const (
	mantissaBits = 14
	weightBits   = mantissaBits + 6
	weightedHash = ^uint64(1<<weightBits - 1)
)

// nullHash represents a result that is null.
const nullHash = 0

func packWeight(weight int64) uint64 {
	if weight < 1<<(mantissaBits-1) {
		return uint64(weight)
	}
	shift := bits.Len64(uint64(weight)) - (mantissaBits - 1)
	return uint64(shift)<<mantissaBits | uint64(weight+1<<shift-1)>>shift
}

func unpackWeight(entry uint64) int64 {
	return int64(entry&(1<<mantissaBits-1)) << (entry >> mantissaBits & 63)
}

// minusRoundingError returns a lower bound of a weight that was rounded up in each shard and each addition.
func minusRoundingError(weight int64) int64 { return weight - weight>>7 }

// listHashes returns the hash of the term's value and the weight of each code that the shard's rows have.
func (w *weigher) listHashes() (*hashList, error) {
	ordinals, weights := w.takeWeights()
	function := w.g.prog.terms[w.top.term].function
	if len(weights) > cheapCodes && function == nil && w.top.limit > 0 && !slices.ContainsFunc(weights, func(weight int64) bool { return weight > 1 }) {
		return nil, errAbandoned // texts that never repeat all tie
	}
	list, err := w.g.newHashList(w.ordinals.codes(ordinals))
	if err != nil {
		return nil, err
	}
	entries := list.entries
	if err := w.hashValues(entries, function, list.codes); err != nil {
		return nil, err
	}
	for i, weight := range weights {
		entries[i] = entries[i]&weightedHash | packWeight(weight)
	}
	// If a function has few distinct results, the top ones cover most codes and pruning gains nothing. Testing one shard is
	// enough.
	if function != nil && !w.top.tried.Swap(true) {
		if chosen, _, err := w.top.chooseHashes(w.g.ctx, []*hashList{list}, nil); chosen == nil {
			return nil, cmp.Or(err, errAbandoned)
		}
	}
	return list, nil
}

// hashValues sets the hashes of the term's values for the given codes. function is nil if the term is the text itself.
func (w *weigher) hashValues(hashes []uint64, function *textFunction, codes []uint32) error {
	switch {
	case function != nil:
		for from := 0; from < len(codes); from += len(batchRows) {
			if err := w.hashResults(hashes[from:], function, codes[from:min(from+len(batchRows), len(codes))]); err != nil {
				return err
			}
		}
	case len(w.g.speculation.shards) > 1:
		return w.g.hashTexts(hashes, w.ordinals.dict, codes)
	default: // in one shard a code represents its text
		for i, code := range codes {
			hashes[i] = kernel.Mix(uint64(code))
		}
	}
	return nil
}

// hashResults sets the hashes of a function's results for the given codes. That the function has a vector for them shows that none of
// their rows fails.
func (w *weigher) hashResults(hashes []uint64, function *textFunction, codes []uint32) error {
	g := w.g
	defer g.w.Release(g.w.Mark())
	results := function.evaluate(g, g.w.OfCodes(w.ordinals.texts, codes), batchRows[:len(codes)])
	if results == nil {
		return cmp.Or(g.ctx.Err(), errAbandoned)
	}
	for i, code := range g.w.Ints(results) {
		hashes[i] = nullHash
		if !results.Null(i) {
			hashes[i] = scalar.HashKey(results.Dict.Text(int(code), &g.text))
		}
	}
	return g.w.Check()
}

// chooseHashes sums the lists' weights by hash. It returns a filter of the hashes to keep, including forced, and an upper
// bound for the weight of any other. The filter is nil if it would prune too little.
func (top *topGroups) chooseHashes(ctx context.Context, lists []*hashList, forced []uint64) (chosen *hashFilter, bound int64, err error) {
	chosen, bound, err = top.chooseMerged(ctx, lists, forced)
	if err != nil {
		return nil, 0, err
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

// chooseMerged does the work of chooseHashes, without checking that the filter is selective.
func (top *topGroups) chooseMerged(ctx context.Context, lists []*hashList, forced []uint64) (chosen *hashFilter, bound int64, err error) {
	heaviest := topN{n: top.groupsKept()}
	var heavy []uint64 // all entries that are kept, and some more
	hashes := 0
	add := func(earlier, entry uint64) uint64 {
		return entry&weightedHash | packWeight(min(unpackWeight(earlier)+unpackWeight(entry), maxWeight))
	}
	err = mergeEqual(ctx, lists, weightedHash, add, func(merged []uint64) {
		hashes += len(merged)
		least := max(top.floor, minusRoundingError(heaviest.bound))
		for _, entry := range merged {
			weight := unpackWeight(entry)
			if weight < least {
				continue
			}
			heavy = append(heavy, entry)
			if top.limit > 0 {
				heaviest.add([]int64{weight})
				least = max(top.floor, minusRoundingError(heaviest.bound))
			}
		}
	})
	if err != nil {
		return nil, 0, err
	}

	least := top.floor
	if top.limit > 0 {
		// Those that tie with the last one within the limit may all be in the answer, even if their weights were rounded apart.
		least = min(heaviest.nth(heaviest.n)+1, minusRoundingError(heaviest.nth(top.limit)))
	}
	heavy = slices.DeleteFunc(heavy, func(entry uint64) bool { return unpackWeight(entry) < least })
	chosen = newHashFilter(slices.Concat(heavy, forced))
	if len(heavy) < hashes {
		bound = least - 1
	}
	return chosen, bound, nil
}
