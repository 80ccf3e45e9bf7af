package groupby

import (
	"cmp"
	"iter"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// This file is the second pass of topGroups over one shard.

// weighedShard is what a shard keeps from the first pass.
type weighedShard struct {
	prog    *Program
	column  *eval.Column
	matches [][]uint64        // by source: the rows that satisfy the condition; nil if there are none
	nulls   int               // of these rows, how many have no value in the column
	texts   vector.Dictionary // of the column; nil if none of the rows has a text
	size    int               // the rows have codes below it

	// With keys byNodeCode, the texts that no other shard has: how many occur, and those that may be kept.
	ownTexts   int
	ownCodes   []uint32
	ownWeights []int64

	// With keys byResultHash, the codes that occur and the keys of their results.
	inputs, resultKeys []uint32
}

func (s *weighedShard) dropLighterThan(least int64) {
	kept := 0
	for i, weight := range s.ownWeights {
		s.ownCodes[kept] = s.ownCodes[i]
		s.ownWeights[kept] = weight
		kept += int(kernel.Bit(weight >= least))
	}
	s.ownCodes = s.ownCodes[:kept]
	s.ownWeights = s.ownWeights[:kept]
}

// inputsAmong returns a bit for each of inputs whose result has one of some keys.
func (s *weighedShard) inputsAmong(keys []uint64) []uint64 {
	found := make([]uint64, kernel.Words(len(s.inputs)))
	kernel.In32(found, s.resultKeys, keys)
	return found
}

// chosenShared yields the codes of a shard whose node codes are chosen, with these.
func (top *topGroups) chosenShared(shard int) iter.Seq2[uint32, uint32] {
	return func(yield func(code, shared uint32) bool) {
		nodeCodes, chosen := top.codes[shard], top.chosen
		// Heavy texts mostly have early codes, so the search often ends long before the dictionary does.
		left := kernel.Count(chosen)
		end := uint32(min(nodeCodes.End(), top.shards[shard].size))
		for code := uint32(0); code < end && left > 0; code++ {
			shared := nodeCodes.Code(code)
			if chosen[shared>>6]>>(shared&63)&1 == 0 {
				continue
			}
			if !yield(code, shared) {
				return
			}
			left--
		}
	}
}

// addWeights makes the groups of a shard where the weights are the answer. The first shard that has a text adds the weight of all.
func (top *topGroups) addWeights(g *grouper, shard int) error {
	s := top.shards[shard]
	if s.nulls > 0 {
		slot, err := g.table.Intern(top.term, aggregate.AppendNull(nil))
		if err != nil {
			return err
		}
		g.addRowCount(slot, uint64(s.nulls))
	}
	codes, weights := s.ownCodes, s.ownWeights
	for code, shared := range top.chosenShared(shard) {
		if top.unclaimed.Load() == 0 {
			break
		}
		if weight := top.sums.take(shared); weight > 0 {
			top.unclaimed.Add(-1)
			codes = append(codes, code)
			weights = append(weights, weight)
		}
	}
	for from := 0; from < len(codes); from += slotBatch {
		some := codes[from:min(from+slotBatch, len(codes))]
		mark := g.w.Mark()
		err := g.internTexts(g.found[:], g.w.OfCodes(s.texts, some), batchRows[:len(some)], g.terms[top.term].textInterner(g))
		g.w.Release(mark)
		if err := cmp.Or(err, g.ctx.Err()); err != nil {
			return err
		}
		for i, slot := range g.found[:len(some)] { // with a single term the ordinal is the slot
			g.addRowCount(slot, uint64(weights[from+i]))
		}
	}
	return nil
}

// addRowCount adds rows to a group whose aggregates are all count(*).
func (g *grouper) addRowCount(slot int32, rows uint64) {
	for i := range g.aggInputs {
		g.table.AddCount(i, slot, rows)
	}
}

// candidateRows selects the matching rows of a shard in which the column is null or has a chosen value.
type candidateRows struct {
	*weighedShard
	top   *topGroups
	codes *scan.CodeSet // nil for integers
}

// candidateRows finds the chosen codes of a shard. If the term is a function, it precomputes it for them.
func (top *topGroups) candidateRows(g *grouper, shard int) (*candidateRows, error) {
	c := &candidateRows{weighedShard: top.shards[shard], top: top}
	if top.keys == byIntegerHash {
		return c, nil
	}
	if err := g.chargeStep(int64(c.size/8 + 4*len(c.inputs))); err != nil {
		return nil, err
	}
	c.codes = scan.NewCodeSet(c.size)
	if top.keys == byResultHash {
		for i := range scan.RowsOf(c.inputsAmong(top.chosen)) {
			c.codes.Add(c.inputs[i])
		}
		g.list = c.codes.AppendTo(g.list[:0])
		return c, g.terms[top.term].precompute(g, c.texts, g.list)
	}
	for _, code := range c.ownCodes {
		c.codes.Add(code)
	}
	for code := range top.chosenShared(shard) {
		c.codes.Add(code)
	}
	return c, nil
}

// each calls f with the rows of each source that has some.
func (c *candidateRows) each(g *grouper, f func(s *eval.Source, rows []uint64) error) error {
	return g.eachSource(func(cursor *eval.SourceCursor, position int) error {
		rows := c.matches[position]
		if rows == nil {
			return nil
		}
		c.dropOthers(g, cursor.Source(), rows)
		if !kernel.Any(rows) {
			return nil
		}
		return f(cursor.Source(), rows)
	})
}

// dropOthers clears the rows that have a value which is not chosen.
func (c *candidateRows) dropOthers(g *grouper, s *eval.Source, rows []uint64) {
	values := g.w.Column(s, c.column)
	if values == nil || values.Enc() == column.AllNull {
		return
	}
	dropped := g.w.Words(s.Len())
	verdict := scan.AnyRow
	switch lo, hi, isBounded := values.MinMax(); {
	case c.codes == nil:
		kernel.In32(dropped, c.top.sums.keysOfIntegers(g, g.w.OfColumn(values, s.Len())), c.top.chosen)
	case isBounded && c.codes.LacksAll(uint32(lo), uint32(hi)): // a block mostly has new ids, so its codes have a narrow range
		verdict = scan.NoRow
	default:
		verdict = scan.TestCodes(&g.w.Stack, dropped, values, c.codes)
	}
	scan.Settle(dropped, s.Len(), values, verdict, true)
	kernel.AndNot(rows, dropped)
}
