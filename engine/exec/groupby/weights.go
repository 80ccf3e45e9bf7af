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

// One shard's part of topGroups. A row weighs 1, or for a sum its value if that is greater. So a code has a weight if and only if
// it has rows.

// maxWeight is where weights stop growing, so that those of all shards add up in 64 bits. Such a weight is no bound any more.
const maxWeight = 1 << 57

// weigher is the first pass over a shard.
type weigher struct {
	top     *topGroups
	g       *grouper
	column  *eval.Column
	numbers codeNumbers
	weights []int64        // by number
	matches []matchingRows // by source

	matchBytes int64
}

// matchingRows is the rows of a source that satisfy the condition.
type matchingRows struct {
	rows []uint64 // nil if there are none
	// If bounded, none is null, and their codes are from least on. The ids of a block are mostly new, so these lie close together.
	least   uint32
	bounded bool
}

// weighShard weighs the rows of the grouper's shard, and leaves the evidence. It returns the rows to be grouped, whose codes are
// chosen later.
func (top *topGroups) weighShard(g *grouper) (*narrowedRows, error) {
	term := &g.prog.terms[top.term]
	w := &weigher{top: top, g: g, column: term.Stored, weights: g.weights[:0]}
	defer func() { g.weights = w.weights }()
	if term.function != nil {
		if input, isStored := term.function.input.Column(); isStored {
			w.column = &input
		}
	}
	hasFewTexts := term.coder != nil && g.prog.Dense() && term.coder.codes*rowsForValue <= g.prog.rows
	if w.column == nil || hasFewTexts {
		return nil, errAbandoned
	}
	if err := w.weighAll(); err != nil {
		return nil, err
	}
	rows := &narrowedRows{matches: w.matches, column: w.column, dict: w.numbers.dict, texts: w.numbers.texts, size: w.numbers.size}
	rows.codes = scan.NewCodeSet(rows.size)
	if err := g.speculation.keep(g, w.matchBytes+int64(rows.size/8)); err != nil {
		return nil, err
	}
	if !top.byHash {
		return rows, w.nameHeaviest()
	}
	var err error
	rows.hashes, err = w.listHashes()
	return rows, err
}

// eachSource calls f with a cursor at each source of the shard, and with its place among them.
func (g *grouper) eachSource(f func(c *eval.SourceCursor, place int) error) error {
	place := 0
	for chunk := range g.prog.Chunks() {
		if err := g.w.Begin(g.ctx); err != nil {
			return err
		}
		for c := g.w.Sources(chunk); c.Next(); place++ {
			mark := g.w.Mark()
			err := f(c, place)
			g.w.Release(mark)
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// weighAll notes the rows that satisfy the condition, so that it is evaluated once, and weighs them.
func (w *weigher) weighAll() error {
	return w.g.eachSource(func(c *eval.SourceCursor, _ int) error {
		rows, err := c.Matching()
		if err != nil || !kernel.Any(rows) {
			w.matches = append(w.matches, matchingRows{})
			return err
		}
		w.matchBytes += 8 * int64(len(rows))
		if err := w.g.reserve(8 * int64(len(rows))); err != nil {
			return err
		}
		w.matches = append(w.matches, matchingRows{rows: slices.Clone(rows)})
		return w.weigh(c.Source(), rows)
	})
}

// weigh adds the weights of some rows of a source. The group of null needs none, since it is always kept.
func (w *weigher) weigh(s *eval.Source, mask []uint64) error {
	g := w.g
	summed, err := w.readTotals(s, mask)
	if err != nil {
		return err
	}
	texts := g.w.OfColumn(g.w.Column(s, w.column), s.Len())
	mask = g.w.Both(s.Len(), mask, texts.Valid)
	if !kernel.Any(mask) {
		return nil
	}
	w.numbers.begin(g, texts)
	if (summed == nil || summed.Valid == nil) && w.numbers.sparse == nil && texts.Width() >= 2 && kernel.Count(mask) == s.Len() {
		return w.weighEvery(texts, summed)
	}
	rows := g.selected(s, mask, &g.list).list
	numbers, err := w.numbers.number(g, texts, rows)
	if err != nil {
		return err
	}
	if err := w.grow(); err != nil {
		return err
	}
	weights := w.weights
	if summed == nil {
		for _, row := range rows {
			weights[numbers[row]]++
		}
		return nil
	}
	values := g.w.Ints(summed)
	for _, row := range rows {
		weight := int64(1)
		if !summed.Null(int(row)) {
			weight = min(max(values[row], 1), maxWeight)
		}
		weights[numbers[row]] = min(weights[numbers[row]]+weight, maxWeight)
	}
	return nil
}

// weighEvery is weigh of all rows of a source, whose codes are their numbers and none of whose values is null.
func (w *weigher) weighEvery(texts, summed *vector.Vector) error {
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

// weighWords adds the weights of rows, which are 1 if values is nil. It returns the least of the codes, of which there is one at least.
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

// grow gives each number a weight.
func (w *weigher) grow() error {
	more := w.numbers.len() - len(w.weights)
	if err := w.g.reserve(2 * 8 * int64(more)); err != nil {
		return err
	}
	w.weights = append(w.weights, make([]int64, more)...)
	return nil
}

// readTotals returns the values of the sum that rows are weighed by; nil if each weighs 1. It reads all totals that compute
// something, since a row that fails must fail the statement also if it is dropped. Their vectors show that none does.
func (w *weigher) readTotals(s *eval.Source, mask []uint64) (summed *vector.Vector, err error) {
	g := w.g
	for i := range g.prog.totals {
		x := &g.prog.totals[i]
		isSummed := i == w.top.total && !isCount(&g.prog.Query().Totals[i])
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

// takeWeights returns the numbers that have a weight, in ascending order, and these weights, until the grouper ends. Often they are
// few of the dictionary's codes.
func (w *weigher) takeWeights() (numbers []uint32, weights []int64) {
	g := w.g
	defer g.w.Release(g.w.Mark())
	used := g.w.Words(len(w.weights))
	kernel.RangeI64(used, w.weights, 1, maxWeight)
	g.list = kernel.AppendRowsFrom(g.list[:0], used, 0)
	for i, number := range g.list {
		w.weights[i] = w.weights[number]
	}
	return g.list, w.weights[:len(g.list)]
}

// nameHeaviest leaves the shard's heaviest texts as evidence.
func (w *weigher) nameHeaviest() error {
	const namedBytes = 96 // of a text in the map, without its bytes
	top, sp := w.top, w.g.speculation
	numbers, weights := w.takeWeights()
	first := greatest{n: top.limit}
	first.add(weights)
	atLimit := first.nth(top.limit)
	heaviest := greatest{n: top.candidates()}
	if top.isTight { // the order of the weights is that of the totals, so far lighter texts need no names
		heaviest.bound = atLimit / 4
	}
	heaviest.add(weights)
	others := max(heaviest.nth(heaviest.n), heaviest.bound)
	// Contacts are spread evenly, so what does not stand out in this shard will not in all together.
	if others >= maxWeight || atLimit < others+(others+1)/2 {
		return errAbandoned
	}
	bytes := int64(0)
	heavy := make([]namedText, 0, heaviest.n)
	for i, weight := range weights {
		if weight <= others {
			continue
		}
		w.g.key = w.numbers.dict.AppendText(w.g.key[:0], w.numbers.code(int(numbers[i])))
		if err := w.g.reserve(namedBytes + int64(len(w.g.key))); err != nil {
			return err
		}
		heavy = append(heavy, namedText{text: string(w.g.key), weight: weight, unnamed: others})
		bytes += namedBytes + int64(len(w.g.key))
	}
	if err := sp.keep(w.g, bytes); err != nil {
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

// narrowedRows is the rows of a shard that satisfy the condition, and in which a column is null or has one of some codes.
type narrowedRows struct {
	matches []matchingRows // as in weigher
	column  *eval.Column
	dict    *column.Dict      // of the column; nil if none of the rows has a text
	texts   vector.Dictionary // the same
	size    int               // the rows have codes below it
	codes   *scan.CodeSet
	hashes  *hashList // of a choice by hash
}

// keepTexts adds the codes of some different texts; false if one may have been missed.
func (n *narrowedRows) keepTexts(texts []*namedText) bool {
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

// keepHashes adds the codes whose hashes pass a filter, and has the term computed for them if it is a function.
func (n *narrowedRows) keepHashes(g *grouper, t *term, chosen *hashFilter) error {
	n.hashes.eachPassing(chosen, n.codes.Add)
	if t.function == nil || n.dict == nil {
		return nil
	}
	if err := g.reserve(4 * int64(n.codes.Passed)); err != nil {
		return err
	}
	g.list = n.codes.AppendTo(g.list[:0])
	return t.computeAhead(g, n.texts, g.list)
}

// each calls f with the rows of each source that has some.
func (n *narrowedRows) each(g *grouper, f func(s *eval.Source, rows []uint64) error) error {
	return g.eachSource(func(c *eval.SourceCursor, place int) error {
		s, matching := c.Source(), &n.matches[place]
		rows := matching.rows
		if rows == nil {
			return nil
		}
		if texts := g.w.Column(s, n.column); texts != nil && texts.Enc() != column.AllNull {
			if _, most, ok := texts.MinMax(); ok && matching.bounded && n.codes.LacksAll(matching.least, uint32(most)) {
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
