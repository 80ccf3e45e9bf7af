package groupby

import (
	"cmp"
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// This file is the first pass of topGroups over one shard. A row weighs 1, or max(1, value) for a sum. So a value has a positive
// weight exactly if it occurs.

// maxWeight is where weights saturate, so that adding two cannot overflow. A key of that weight is always kept.
const maxWeight = 1 << 57

// weigher weighs the rows of a shard by the ordinal of their code, or by the key of their integer.
type weigher struct {
	*weighedShard
	top      *topGroups
	g        *grouper
	ordinals codeOrdinals

	// Only one of these is used. Counts are narrow, so that twice as many stay in the CPU cache.
	isCounting bool
	counts     []uint32
	weights    []int64
}

// weighShard adds the weights of a shard to the sums, and notes what the second pass needs.
func (top *topGroups) weighShard(g *grouper, shard int) error {
	term := &g.prog.terms[top.term]
	w := &weigher{weighedShard: &weighedShard{prog: g.prog, column: term.Stored}, top: top, g: g}
	defer recycle.Free(&w.counts)
	defer recycle.Free(&w.weights)
	top.shards[shard] = w.weighedShard
	w.isCounting = isCount(&g.prog.Query().Totals[top.aggIndex])
	if term.function != nil {
		if input, isStored := term.function.input.Column(); isStored {
			w.column = &input
		}
	}
	if w.column == nil || g.prog.rows > math.MaxInt32 {
		return errAbandoned
	}
	if top.keys == byIntegerHash {
		if err := top.sums.begin(g, hashKeysFor(g, g.prog.rows/2), nil); err != nil {
			return err
		}
	}
	if err := g.eachSource(w.weighMatches); err != nil {
		return err
	}
	w.texts = w.ordinals.texts
	w.size = w.ordinals.size
	switch top.keys {
	case byNodeCode:
		return w.reportTexts(top.codes[shard])
	case byResultHash:
		return w.reportResults(term.function)
	}
	return w.reportIntegers()
}

// eachSource calls f with a cursor at each source of the shard, and with its position among them.
func (g *grouper) eachSource(f func(c *eval.SourceCursor, position int) error) (err error) {
	position := -1
	for chunk := 0; chunk < g.prog.Chunks() && err == nil; chunk++ {
		err = g.eachSourceOf(chunk, func(c *eval.SourceCursor) error {
			position++
			return f(c, position)
		})
	}
	return err
}

// eachSourceOf calls f with a cursor at each source of a chunk.
func (g *grouper) eachSourceOf(chunk int, f func(c *eval.SourceCursor) error) error {
	err := g.w.Begin(g.ctx)
	for c := g.w.Sources(chunk); err == nil && c.Next(); {
		mark := g.w.Mark()
		err = f(c)
		g.w.Release(mark)
	}
	return err
}

// weighMatches weighs the rows of a source that satisfy the condition. It records them, so that this is evaluated once.
func (w *weigher) weighMatches(c *eval.SourceCursor, _ int) error {
	rows, err := c.Matching()
	if err != nil || !kernel.Any(rows) {
		w.matches = append(w.matches, nil)
		return err
	}
	if !w.top.isAnswer {
		if err := w.g.speculation.chargeRetained(w.g, 8*int64(len(rows))); err != nil {
			return err
		}
		w.matches = append(w.matches, slices.Clone(rows))
	}
	return w.weigh(c.Source(), rows)
}

// weigh adds the weights of the given rows of a source. The group of null needs none, since it is always kept.
func (w *weigher) weigh(s *eval.Source, matching []uint64) error {
	g := w.g
	summed, err := w.readAggregates(s, matching)
	if err != nil {
		return err
	}
	v := g.w.OfColumn(g.w.Column(s, w.column), s.Len())
	mask := g.w.Both(s.Len(), matching, v.Valid)
	n := kernel.Count(mask)
	w.nulls += kernel.Count(matching) - n
	if n == 0 {
		return nil
	}
	var rows []uint32
	if n < s.Len() {
		rows = g.selected(s, mask, &g.list).list
	}
	if w.top.keys == byIntegerHash {
		return addWeights(w, len(w.top.sums.byKey), w.top.sums.keysOfIntegers(g, v), rows, summed)
	}
	w.ordinals.begin(g, v)
	if w.ordinals.sparse == nil && v.Base() == 0 {
		switch v.Width() {
		case 2:
			return addWeights(w, w.ordinals.len(), v.U16(), rows, summed)
		case 4:
			return addWeights(w, w.ordinals.len(), v.U32(), rows, summed)
		}
	}
	ordinals, err := w.ordinals.intern(g, v, g.selected(s, mask, &g.list).list)
	if err != nil {
		return err
	}
	return addWeights(w, w.ordinals.len(), ordinals, rows, summed)
}

// addWeights adds the weight of each of the rows (nil selects all) to that of its ordinal, which is below size.
func addWeights[O kernel.Integer](w *weigher, size int, ordinals []O, rows []uint32, summed *vector.Vector) error {
	if w.isCounting {
		if err := growWeights(w.g, &w.counts, size); err != nil {
			return err
		}
		countOrdinals(w.counts, ordinals, rows)
		return nil
	}
	if err := growWeights(w.g, &w.weights, size); err != nil {
		return err
	}
	sumOrdinals(w.weights, ordinals, rows, w.g.intsOrZeros(summed, len(ordinals)))
	return nil
}

// intsOrZeros returns the integers of n rows, with 0 for null. v may be nil if all are null.
func (g *grouper) intsOrZeros(v *vector.Vector, n int) []int64 {
	if v != nil && v.Valid == nil {
		return g.w.Ints(v)[:n]
	}
	values := vector.Buffer[int64](&g.w.Scratch, n)
	if v == nil || v.Kind == schema.KindNull {
		clear(values)
		return values
	}
	for i, value := range g.w.Ints(v)[:n] {
		values[i] = value & -int64(v.Valid[i>>6]>>(i&63)&1)
	}
	return values
}

//go:noinline
func countOrdinals[O kernel.Integer](counts []uint32, ordinals []O, rows []uint32) {
	if rows != nil {
		for _, row := range rows {
			counts[ordinals[row]]++
		}
		return
	}
	// Four are read before one is counted, since a load may have to wait for the addresses of all stores before it.
	for ; len(ordinals) >= 4; ordinals = ordinals[4:] {
		a, b, c, d := ordinals[0], ordinals[1], ordinals[2], ordinals[3]
		counts[a]++
		counts[b]++
		counts[c]++
		counts[d]++
	}
	for _, ordinal := range ordinals {
		counts[ordinal]++
	}
}

//go:noinline
func sumOrdinals[O kernel.Integer](weights []int64, ordinals []O, rows []uint32, values []int64) {
	add := func(ordinal O, value int64) {
		weights[ordinal] = int64(min(uint64(weights[ordinal])+uint64(max(value, 1)), maxWeight))
	}
	if rows != nil {
		for _, row := range rows {
			add(ordinals[row], values[row])
		}
		return
	}
	for i, value := range values[:len(ordinals)] {
		add(ordinals[i], value)
	}
}

// growWeights gives each of size ordinals a weight.
func growWeights[W uint32 | int64](g *grouper, weights *[]W, size int) error {
	more := size - len(*weights)
	if err := g.chargeStep(2 * 8 * int64(more)); err != nil {
		return err
	}
	if *weights == nil {
		*weights = recycle.Make[W](size)
	} else {
		*weights = append(*weights, make([]W, more)...)
	}
	return nil
}

// readAggregates returns the values that rows are weighed by, or nil if there are none.
//
// It evaluates every computed argument, because an error in a dropped row must still fail the statement. Getting a vector
// proves that no row fails.
func (w *weigher) readAggregates(s *eval.Source, mask []uint64) (summed *vector.Vector, err error) {
	g := w.g
	for i := range g.prog.aggregates {
		x := &g.prog.aggregates[i]
		isSummed := i == w.top.aggIndex && !isCount(&g.prog.Query().Totals[i])
		if x.Scalar == nil || x.Stored != nil && !isSummed {
			continue
		}
		if x.values == nil {
			return nil, errAbandoned
		}
		v, err := x.values.Read(g.w, s, mask)
		if v == nil {
			return nil, cmp.Or(err, errAbandoned)
		}
		if isSummed && v.Kind != schema.KindNull {
			summed = v
		}
	}
	return summed, nil
}
