package groupby

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// This file is one shard's part of topGroups. A row weighs 1, or max(1, value) for a sum. So a code has a positive weight
// exactly if it occurs.

// maxWeight is where weights saturate, so that their sum over all shards fits 64 bits. A saturated weight is not an upper
// bound.
const maxWeight = 1 << 57

// weigher is the first pass over a shard.
type weigher struct {
	top      *topGroups
	g        *grouper
	column   *eval.Column
	ordinals codeOrdinals
	weights  []int64        // by ordinal
	matches  []matchingRows // by source

	matchBytes int64
}

// matchingRows is the rows of a source that satisfy the condition.
type matchingRows struct {
	rows []uint64 // nil if there are none
	// If bounded, no row is null and no code is below least. A block mostly has new ids, so its codes have a narrow range.
	least   uint32
	bounded bool
}

// weighShard weighs the shard's codes and reports its heaviest texts or its hashes. It returns the matching rows; the codes
// to keep are added later.
func (top *topGroups) weighShard(g *grouper) (*candidateRows, error) {
	term := &g.prog.terms[top.term]
	w := &weigher{top: top, g: g, column: term.Stored, weights: g.weights[:0]}
	defer func() { g.weights = w.weights }()
	if term.function != nil {
		if input, isStored := term.function.input.Column(); isStored {
			w.column = &input
		}
	}
	hasFewTexts := term.encoder != nil && g.prog.Dense() && term.encoder.codes*rowsPerValue <= g.prog.rows
	if w.column == nil || hasFewTexts {
		return nil, errAbandoned
	}
	if err := w.weighAll(); err != nil {
		return nil, err
	}
	rows := &candidateRows{
		matches: w.matches,
		column:  w.column,
		dict:    w.ordinals.dict,
		texts:   w.ordinals.texts,
		size:    w.ordinals.size,
	}
	rows.codes = scan.NewCodeSet(rows.size)
	if err := g.speculation.chargeRetained(g, w.matchBytes+int64(rows.size/8)); err != nil {
		return nil, err
	}
	if !top.byHash {
		return rows, w.reportHeaviest()
	}
	var err error
	rows.hashes, err = w.listHashes()
	return rows, err
}

// eachSource calls f with a cursor at each source of the shard, and with its position among them.
func (g *grouper) eachSource(f func(c *eval.SourceCursor, position int) error) error {
	position := 0
	for chunk := range g.prog.Chunks() {
		if err := g.w.Begin(g.ctx); err != nil {
			return err
		}
		for c := g.w.Sources(chunk); c.Next(); position++ {
			mark := g.w.Mark()
			err := f(c, position)
			g.w.Release(mark)
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// weighAll records the rows that satisfy the condition, so that it is evaluated once, and weighs them.
func (w *weigher) weighAll() error {
	return w.g.eachSource(func(c *eval.SourceCursor, _ int) error {
		rows, err := c.Matching()
		if err != nil || !kernel.Any(rows) {
			w.matches = append(w.matches, matchingRows{})
			return err
		}
		w.matchBytes += 8 * int64(len(rows))
		if err := w.g.chargeStep(8 * int64(len(rows))); err != nil {
			return err
		}
		w.matches = append(w.matches, matchingRows{rows: slices.Clone(rows)})
		return w.weigh(c.Source(), rows)
	})
}

// weigh adds the weights of the given rows of a source. The group of null needs none, since it is always kept.
func (w *weigher) weigh(s *eval.Source, mask []uint64) error {
	g := w.g
	summed, err := w.readAggregates(s, mask)
	if err != nil {
		return err
	}
	texts := g.w.OfColumn(g.w.Column(s, w.column), s.Len())
	mask = g.w.Both(s.Len(), mask, texts.Valid)
	if !kernel.Any(mask) {
		return nil
	}
	w.ordinals.begin(g, texts)

	// If every row counts and nothing is null, no selection vector is needed.
	if (summed == nil || summed.Valid == nil) && w.ordinals.sparse == nil && texts.Width() >= 2 && kernel.Count(mask) == s.Len() {
		return w.weighAllRows(texts, summed)
	}
	rows := g.selected(s, mask, &g.list).list
	ordinals, err := w.ordinals.intern(g, texts, rows)
	if err != nil {
		return err
	}
	if err := w.grow(); err != nil {
		return err
	}
	weights := w.weights
	if summed == nil {
		for _, row := range rows {
			weights[ordinals[row]]++
		}
		return nil
	}

	// A weight is an upper bound, so a null or negative value still weighs 1.
	values := g.w.Ints(summed)
	for _, row := range rows {
		weight := int64(1)
		if !summed.Null(int(row)) {
			weight = min(max(values[row], 1), maxWeight)
		}
		weights[ordinals[row]] = min(weights[ordinals[row]]+weight, maxWeight)
	}
	return nil
}

// weighAllRows is the fast path of weigh: all rows are selected, none is null, and codes index the weights directly.
func (w *weigher) weighAllRows(texts, summed *vector.Vector) error {
	if err := w.grow(); err != nil {
		return err
	}
	var values []int64
	if summed != nil {
		values = w.g.w.Ints(summed)
	}
	var least int64
	switch texts.Width() {
	case 2:
		least = texts.Base() + weighWords(w.weights[texts.Base():], texts.U16(), values)
	case 4:
		least = texts.Base() + weighWords(w.weights[texts.Base():], texts.U32(), values)
	default:
		least = weighWords(w.weights, texts.I64(), values)
	}
	source := &w.matches[len(w.matches)-1]
	source.least = uint32(least)
	source.bounded = true
	return nil
}

// weighWords adds the rows' weights, which are 1 if values is nil. It returns the smallest code. codes must not be empty.
//
//go:noinline
func weighWords[C aggregate.Word](weights []int64, codes []C, values []int64) int64 {
	least := int64(codes[0])
	if values == nil {
		for _, code := range codes {
			weights[code]++
			least = min(least, int64(code))
		}
		return least
	}
	for i, value := range values[:len(codes)] {
		code := int64(codes[i])
		weights[code] = min(weights[code]+min(max(value, 1), maxWeight), maxWeight)
		least = min(least, code)
	}
	return least
}

// grow gives each ordinal a weight.
func (w *weigher) grow() error {
	more := w.ordinals.len() - len(w.weights)
	if err := w.g.chargeStep(2 * 8 * int64(more)); err != nil {
		return err
	}
	w.weights = append(w.weights, make([]int64, more)...)
	return nil
}

// readAggregates returns the values that rows are weighed by, or nil if each weighs 1.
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

// takeWeights compacts the weights in place. It returns the ascending ordinals that occur and their weights, valid until the
// grouper closes.
func (w *weigher) takeWeights() (ordinals []uint32, weights []int64) {
	g := w.g
	defer g.w.Release(g.w.Mark())
	used := g.w.Words(len(w.weights))
	kernel.RangeI64(used, w.weights, 1, maxWeight)
	g.list = kernel.AppendRowsFrom(g.list[:0], used, 0)
	for i, ordinal := range g.list {
		w.weights[i] = w.weights[ordinal]
	}
	return g.list, w.weights[:len(g.list)]
}

// reportHeaviest adds the shard's heaviest texts to the shared candidates.
func (w *weigher) reportHeaviest() error {
	const namedBytes = 96 // of a text in the map, without its bytes
	top := w.top
	sp := w.g.speculation
	ordinals, weights := w.takeWeights()
	first := topN{n: top.limit}
	first.add(weights)
	atLimit := first.nth(top.limit)
	heaviest := topN{n: top.candidates()}
	if top.isTight { // weights rank like the aggregates, so much lighter texts need not be reported
		heaviest.bound = atLimit / 4
	}
	heaviest.add(weights)
	others := max(heaviest.nth(heaviest.n), heaviest.bound)
	// Contacts are spread evenly, so a text that does not stand out in this shard will not stand out overall.
	if others >= maxWeight || atLimit < others+(others+1)/2 {
		return errAbandoned
	}
	bytes := int64(0)
	heavy := make([]namedText, 0, heaviest.n)
	for i, weight := range weights {
		if weight <= others {
			continue
		}
		w.g.key = w.ordinals.dict.AppendText(w.g.key[:0], w.ordinals.code(int(ordinals[i])))
		if err := w.g.chargeStep(namedBytes + int64(len(w.g.key))); err != nil {
			return err
		}
		heavy = append(heavy, namedText{text: string(w.g.key), weight: weight, unnamed: others})
		bytes += namedBytes + int64(len(w.g.key))
	}
	if err := sp.chargeRetained(w.g, bytes); err != nil {
		return err
	}

	sp.mu.Lock()
	defer sp.mu.Unlock()
	top.unnamed += others
	for i := range heavy {
		own := &heavy[i]
		t := top.named[own.text]
		if t == nil {
			top.named[own.text] = own
			continue
		}
		t.weight += own.weight
		t.unnamed += own.unnamed
	}
	return nil
}

// candidateRows selects the matching rows of a shard in which a column is null or has one of the chosen codes.
type candidateRows struct {
	matches []matchingRows // as in weigher
	column  *eval.Column
	dict    *column.Dict      // of the column; nil if none of the rows has a text
	texts   vector.Dictionary // dict as a vector.Dictionary
	size    int               // the rows have codes below it
	codes   *scan.CodeSet
	hashes  *hashList // of a choice by hash
}

// keepTexts adds the codes of some different texts. It returns false if one may have been missed.
func (n *candidateRows) keepTexts(texts []*namedText) bool {
	if n.dict == nil {
		return true
	}
	for _, t := range texts {
		code, ok := n.dict.Code(text.Bytes(t.text))
		if ok && int(code) < n.size {
			n.codes.Add(code)
		}
	}
	return !n.dict.HasForgotten()
}

// keepHashes adds the codes whose hashes pass the filter. If the term is a function, it precomputes it for them.
func (n *candidateRows) keepHashes(g *grouper, t *term, chosen *hashFilter) error {
	n.hashes.eachPassing(chosen, n.codes.Add)
	if t.function == nil || n.dict == nil {
		return nil
	}
	if err := g.chargeStep(4 * int64(n.codes.Passed)); err != nil {
		return err
	}
	g.list = n.codes.AppendTo(g.list[:0])
	return t.precompute(g, n.texts, g.list)
}

// each calls f with the rows of each source that has some.
func (n *candidateRows) each(g *grouper, f func(s *eval.Source, rows []uint64) error) error {
	return g.eachSource(func(c *eval.SourceCursor, position int) error {
		s := c.Source()
		matching := &n.matches[position]
		rows := matching.rows
		if rows == nil {
			return nil
		}
		if texts := g.w.Column(s, n.column); texts != nil && texts.Enc() != column.AllNull {
			_, limit, ok := texts.MinMax()
			if ok && matching.bounded && n.codes.LacksAll(matching.least, uint32(limit)) {
				return nil
			}
			dropped := g.w.Words(s.Len())
			scan.Settle(dropped, s.Len(), texts, scan.TestCodes(&g.w.Stack, dropped, texts, n.codes), true)
			kernel.AndNot(rows, dropped)
		}
		if !kernel.Any(rows) {
			return nil
		}
		return f(s, rows)
	})
}
