package operator

import (
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// How the groups of a range reach the table of a partial Aggregate, which knows them by their values.

// slotsByValues turns the numbers of keys into the slots of a partial table.
func (g *grouper) slotsByValues(b batch, numbers []int32, newRows []uint32) ([]int32, error) {
	e := g.e
	if err := makeRoom(g.held, &g.slotOf, len(newRows)); err != nil {
		return nil, err
	}
	for rows := range slices.Chunk(newRows, aggregate.ProbeBatch) {
		for i := range g.Terms {
			if err := g.numberTerm(i, e.take(b.columns[i], rows), len(rows)); err != nil {
				return nil, err
			}
		}
		g.slots = slices.Grow(g.slots[:0], len(rows))
		slots, err := g.table.Slots(g.slots[:len(rows)], g.termNumbers, allRows[:len(rows)])
		if err != nil {
			return nil, err
		}
		g.slotOf = append(g.slotOf, slots[:len(rows)]...)
	}
	if len(g.Terms) > 0 {
		kernel.Take(numbers, g.slotOf, numbers)
	}
	return numbers, nil
}

// numberTerm sets termNumbers to what the table calls the values of a term.
func (g *grouper) numberTerm(term int, v values, rows int) (err error) {
	e, t := g.e, g.Terms[term].X.Type()
	numbers := slices.Grow(g.termNumbers[term][:0], rows)[:rows]
	g.termNumbers[term] = numbers
	isVector := v.isWords(t) && (t.Kind == schema.KindText || hasOrderedWords(t))
	for row := 0; row < rows && err == nil; row++ {
		if !isVector || v.isNull(row) {
			e.key = aggregate.AppendValue(e.key[:0], e.valueAt(v, row), t)
			numbers[row], err = g.table.Intern(term, e.key)
		}
	}
	switch {
	case err != nil || !isVector:
		return err
	case t.Kind == schema.KindText:
		return g.numberTexts(v.vector, e.knownRows(v, rows), numbers, tableTexts{table: g.table, index: term})
	}
	return g.table.InternWords(term, numbers, e.scratch.Ints(v.vector), e.knownRows(v, rows))
}

// numberTexts has a term or a total of the table set the numbers of the texts of some rows.
func (g *grouper) numberTexts(v *vector.Vector, rows []uint32, numbers []int32, of tableTexts) error {
	e := g.e
	codes := e.rowList(len(rows))
	for _, row := range rows {
		codes = append(codes, uint32(v.Int(int(row))))
	}
	if g.shared[of] == nil {
		g.shared[of] = &sharedTexts{}
	}
	e.codes = slices.Grow(e.codes[:0], len(rows))[:len(rows)]
	err := g.shared[of].number(g.held, v.Dict, codes, e.codes, func(codes []uint32, own []int32) error { return g.internTexts(v.Dict, codes, own, of) })
	for i, row := range rows {
		numbers[row] = e.codes[i]
	}
	return err
}

// tableTexts names the texts of a term, or of a distinct count, in a partial table. An execution may get another table for each shard.
type tableTexts struct {
	table   *aggregate.Table
	index   int
	isTotal bool
}

func (g *grouper) internTexts(dict vector.Dictionary, codes []uint32, numbers []int32, of tableTexts) error {
	intern := of.table.InternTexts
	if of.isTotal {
		intern = of.table.InternDistinct
	}
	for from := 0; from < len(codes); from += g.texts.Len() {
		g.texts.Reset()
		for _, text := range g.e.texts.read(dict, codes[from:]) {
			if !g.texts.Full() {
				g.texts.Add(text)
			}
		}
		if err := intern(of.index, numbers[from:], &g.texts); err != nil {
			return err
		}
	}
	return nil
}
