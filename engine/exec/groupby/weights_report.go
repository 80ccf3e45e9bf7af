package groupby

import (
	"cmp"
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/nodecodes"
	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/kernel"
)

// This file turns the weights of one shard into sums by key.

// reportBatch is how many ordinals are looked at together.
const reportBatch = 2048

func (w *weigher) len() int { return len(w.counts) + len(w.weights) }

// atLeast returns a bit for each ordinal of a range that has a weight, on the worker's stack.
func (w *weigher) atLeast(weight int64, from, to int) []uint64 {
	found := w.g.w.Words(to - from)
	if w.isCounting {
		kernel.Range32(found, w.counts[from:to], uint32(min(weight, math.MaxUint32)), math.MaxUint32)
	} else {
		kernel.RangeI64(found, w.weights[from:to], weight, maxWeight)
	}
	return found
}

// occurring returns how many ordinals the rows have.
func (w *weigher) occurring() int {
	defer w.g.w.Release(w.g.w.Mark())
	return kernel.Count(w.atLeast(1, 0, w.len()))
}

// eachBatch calls f with codes and their weights, which it may overwrite. least returns the smallest weight of interest for the batch
// that begins with an ordinal.
func (w *weigher) eachBatch(least func(first int) int64, f func(codes []uint32, weights []int64) error) error {
	worker := w.g.w
	for from := 0; from < w.len(); from += reportBatch {
		mark := worker.Mark()
		found := w.atLeast(least(from), from, min(from+reportBatch, w.len()))
		codes := kernel.AppendRowsFrom(vector.Buffer[uint32](&worker.Scratch, reportBatch+64)[:0], found, uint32(from))
		weights := w.weightsOf(codes)
		for i := 0; w.ordinals.sparse != nil && i < len(codes); i++ {
			codes[i] = w.ordinals.code(int(codes[i]))
		}
		err := cmp.Or(f(codes, weights), worker.Check())
		worker.Release(mark)
		if err != nil {
			return err
		}
	}
	return nil
}

func anyWeight(int) int64 { return 1 }

func (w *weigher) weightsOf(ordinals []uint32) []int64 {
	weights := vector.Buffer[int64](&w.g.w.Scratch, len(ordinals))
	if !w.isCounting {
		kernel.Take(weights, w.weights, ordinals)
		return weights
	}
	counts := vector.Buffer[uint32](&w.g.w.Scratch, len(ordinals))
	kernel.Take(counts, w.counts, ordinals)
	kernel.Widen32(weights, counts, 0)
	return weights
}

// reportIntegers adds the weights, whose ordinals are their keys.
func (w *weigher) reportIntegers() error {
	if !w.top.isTried.Swap(true) && w.occurring() <= w.top.fewKeys() {
		return errAbandoned
	}
	return w.eachBatch(anyWeight, func(keys []uint32, weights []int64) error {
		w.top.sums.add(keys, weights)
		return nil
	})
}

// reportTexts adds the weights of the texts with node codes. Of the shard's own texts it notes those that may be among the heaviest.
func (w *weigher) reportTexts(nodeCodes *nodecodes.Map) error {
	top := w.top
	if w.len() == 0 { // the shard may have no dictionary, and so no map
		return nil
	}
	if err := top.sums.begin(w.g, nodeCodes.Len(), nil); err != nil {
		return err
	}
	heaviest := topN{n: top.keysKept()}
	leastOwn := max(top.floor, 1)
	least := func(first int) int64 {
		if first < nodeCodes.End() || w.ordinals.sparse != nil {
			return 1
		}
		return leastOwn
	}
	w.ownTexts = w.occurring()
	err := w.eachBatch(least, func(codes []uint32, weights []int64) error {
		// No key weighs less than it does here, so the heaviest of this shard bound those of all from below.
		if top.limit > 0 {
			heaviest.add(weights)
			leastOwn = max(heaviest.bound, 1)
		}
		shared := vector.Buffer[uint32](&w.g.w.Scratch, len(codes))
		nodeCodes.Codes(shared, codes)
		w.ownTexts -= len(shared) - countNone(w.g.w, shared)
		top.sums.addShared(shared, weights)
		return w.keepOwn(codes, shared, weights, leastOwn)
	})
	w.dropLighterThan(leastOwn)
	return err
}

func countNone(w *eval.Worker, shared []uint32) int {
	none := w.Words(len(shared))
	kernel.Range32(none, shared, nodecodes.None, nodecodes.None)
	return kernel.Count(none)
}

// keepOwn notes the texts without a node code that have the least weight.
func (w *weigher) keepOwn(codes, shared []uint32, weights []int64, least int64) error {
	before := cap(w.ownCodes)
	heavy := w.g.w.Words(len(weights))
	kernel.RangeI64(heavy, weights, least, maxWeight)
	for i := range scan.RowsOf(heavy) {
		if shared[i] == nodecodes.None {
			w.ownCodes = append(w.ownCodes, codes[i])
			w.ownWeights = append(w.ownWeights, weights[i])
		}
	}
	return w.g.speculation.chargeRetained(w.g, (4+8)*int64(cap(w.ownCodes)-before))
}

// reportResults adds the weight of each text to the key of its result.
func (w *weigher) reportResults(function *textFunction) error {
	top := w.top
	texts := w.occurring()
	nodeCodes := nodecodes.Of(w.ordinals.dict)
	nodecodes.NoteReads(w.ordinals.dict, texts)
	results := texts * len(top.shards) / 2
	if nodeCodes.Len() > w.size { // the shards have much the same texts
		results = 2 * texts
	}
	err := cmp.Or(top.sums.begin(w.g, hashKeysFor(w.g, results), nodeCodes), w.g.speculation.chargeRetained(w.g, 2*4*int64(texts)))
	if err != nil {
		return err
	}
	if nodeCodes != nil && nodeCodes.Space() != top.sums.space {
		nodeCodes = nil
	}
	w.inputs = recycle.Dirty[uint32](texts)[:0]
	w.resultKeys = recycle.Dirty[uint32](texts)
	err = w.eachBatch(anyWeight, func(codes []uint32, weights []int64) error {
		keys := w.resultKeys[len(w.inputs):][:len(codes)]
		w.inputs = append(w.inputs, codes...)
		if err := w.findResultKeys(keys, codes, function, nodeCodes); err != nil {
			return err
		}
		top.sums.add(keys, weights)
		return nil
	})
	if err != nil || top.isTried.Swap(true) {
		return err
	}
	if !top.prunesResults(w.weighedShard, top.sums.atLeast(top.threshold(top.heaviestSums()))) {
		return errAbandoned
	}
	return nil
}

// findResultKeys sets keys[i] to that of the function's result for codes[i]. It computes those that no shard has had.
func (w *weigher) findResultKeys(keys, codes []uint32, function *textFunction, nodeCodes *nodecodes.Map) error {
	worker := w.g.w
	shared := vector.Buffer[uint32](&worker.Scratch, len(codes))
	nodeCodes.Codes(shared, codes)
	missed := w.top.sums.recallResults(keys, shared, vector.Buffer[uint32](&worker.Scratch, len(codes)))
	inputs := worker.OfCodes(w.texts, codes)
	for some := range slices.Chunk(missed, slotBatch) {
		if err := w.hashResults(keys, function, inputs, some); err != nil {
			return err
		}
	}
	w.top.sums.recordResults(keys, shared, missed)
	return nil
}

// hashResults sets keys[row] for some rows of the inputs. That the function has a vector for them shows that none fails.
func (w *weigher) hashResults(keys []uint32, function *textFunction, inputs *vector.Vector, rows []uint32) error {
	g := w.g
	defer g.w.Release(g.w.Mark())
	results := function.evaluate(g, inputs, rows)
	if results == nil {
		return cmp.Or(g.ctx.Err(), errAbandoned)
	}
	for i, code := range g.w.Ints(results) {
		keys[rows[i]] = nullResultKey
		if !results.Null(i) {
			keys[rows[i]] = w.top.sums.keyOfHash(scalar.HashKey(results.Dict.Text(int(code), &g.text)))
		}
	}
	return g.w.Check()
}
