package groupby

import (
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// aggregateInput evaluates the argument of one aggregate, and adds it to the rows' slots in the table.
type aggregateInput struct {
	*rowExpr
	aggIndex int
	isShared bool           // another aggregate collects the same values
	pairs    *contactPairs  // of count(DISTINCT contact) over events
	local    *localDistinct // of count(DISTINCT x) in a Speculation
	fn       plan.TotalFn
	repeats  vector.Repeats

	vector    *vector.Vector // the values of the current source; nil if they are evaluated row by row
	timelines eval.Timelines

	texts     codeCache         // of count(DISTINCT x) of TEXTs
	contacts  contactCache      // of min and max of the contact of events
	lastSlots vector.CodeTables // of min and max of TEXTs: the slot that each code came to last
}

func (g *grouper) resetAggregateInputs() {
	q := g.prog.Query()
	g.aggInputs = make([]aggregateInput, len(q.Totals))
	for i := range g.aggInputs {
		g.aggInputs[i] = aggregateInput{rowExpr: &g.prog.aggregates[i], aggIndex: i, fn: q.Totals[i].Fn, isShared: g.table.SharesInput(i)}
		g.aggInputs[i].texts.of = ordinalsOf{aggregateValue, i}
		if aggregate.IsDistinctContacts(&q.Totals[i]) && q.From != 0 {
			g.aggInputs[i].pairs = &contactPairs{}
		}
	}
}

// begin reads the values of the rows (nil selects all) of a source. end must follow, even after an error.
func (f *aggregateInput) begin(g *grouper, s *eval.Source, rows []uint64) (err error) {
	if f.Scalar == nil || f.isShared {
		return nil
	}
	rows = rowsOrAll(g.w, s, rows)
	if f.values != nil {
		f.vector, err = f.values.Read(g.w, s, rows)
	}
	if f.vector == nil && err == nil {
		f.timelines, err = g.w.AppendTimelines(nil, &f.Expr, s, rows)
	}
	return err
}

func (f *aggregateInput) end(g *grouper) {
	g.w.Free(f.timelines)
	f.vector, f.timelines = nil, nil
}

// flush moves buffered state to the table after the last source.
func (f *aggregateInput) flush(g *grouper) error {
	if f.pairs != nil {
		f.pairs.count(g.table, f.aggIndex)
	}
	if f.local != nil {
		return f.local.flush(g)
	}
	return nil
}

// add adds some of the rows that begin was given.
func (f *aggregateInput) add(g *grouper, s *eval.Source, rows selection, slots []int32) error {
	switch {
	case f.isShared:
		return nil
	case f.pairs != nil:
		return f.pairs.add(g, f.aggIndex, s, rows.list, slots)
	case f.Scalar == nil:
		g.table.AddRows(f.aggIndex, slots, rows.list)
		return nil
	case f.vector == nil:
		return f.addRowByRow(g, s, rows.list, slots)
	}
	defer g.w.Release(g.w.Mark())
	v := f.vector
	rows, _ = g.splitNulls(s.Len(), rows, v.Valid)
	switch {
	case len(rows.list) == 0:
		return nil
	case f.local != nil:
		return f.local.add(g, v, rows.list, slots)
	case f.fn == plan.TotalCount:
		g.table.AddRows(f.aggIndex, slots, rows.list)
		return nil
	case v.Kind == schema.KindText:
		return f.addTexts(g, s, v, rows.list, slots)
	case v.Kind == schema.KindFloat:
		return g.table.AddFloats(f.aggIndex, slots, g.w.Floats(v), rows.list, vector.Buffer[int64](&g.w.Scratch, s.Len()))
	case v.Den != nil:
		return f.addQuotients(g, v, rows, slots)
	}
	return g.table.AddWords(f.aggIndex, slots, g.w.Ints(v), rows.list)
}

func (f *aggregateInput) addTexts(g *grouper, s *eval.Source, v *vector.Vector, rows []uint32, slots []int32) error {
	switch {
	case g.table.CountsTexts(f.aggIndex):
		return f.addDistinctTexts(g, v, rows, slots)
	case f.fn == plan.TotalMin || f.fn == plan.TotalMax:
		return f.addMinMaxTexts(g, s, v, rows, slots)
	}
	return f.addEachText(g, v, rows, slots)
}

func (f *aggregateInput) addEachText(g *grouper, v *vector.Vector, rows []uint32, slots []int32) error {
	var buf [column.FetchCodes]uint32
	for subset := range slices.Chunk(rows, len(buf)) {
		for i, code := range v.TextCodes(&buf, subset) {
			g.key = vector.AppendText(g.key[:0], v.Dict, int(code), &g.text)
			if err := g.table.AddText(f.aggIndex, slots[subset[i]], g.key); err != nil {
				return err
			}
		}
	}
	return nil
}

func (f *aggregateInput) addDistinctTexts(g *grouper, v *vector.Vector, rows []uint32, slots []int32) error {
	ordinals := scan.Sized(&g.texts, v.Len())
	internBatch := func(ordinals []int32, batch *aggregate.TextBatch) error {
		return g.table.InternDistinct(f.aggIndex, ordinals, batch)
	}
	err := f.texts.intern(g, ordinals, v, rows, func(rows []uint32) error { return g.internTexts(ordinals, v, rows, internBatch) })
	if err != nil {
		return err
	}
	return g.table.AddDistinct(f.aggIndex, slots, ordinals, rows)
}

func (f *aggregateInput) addQuotients(g *grouper, v *vector.Vector, rows selection, slots []int32) error {
	list := rows.list
	if v.Kind != schema.KindDuration || f.fn == plan.TotalMin || f.fn == plan.TotalMax {
		values := g.w.Fractions(v)
		return g.table.AddQuotients(f.aggIndex, slots, &values, list)
	}
	if f.fn == plan.TotalSum || f.fn == plan.TotalAvg { // durations are summed in whole milliseconds
		if ms := g.w.Round(g.w.Restrict(v, rows.mask), 0); ms != nil {
			return g.table.AddWords(f.aggIndex, slots, g.w.Ints(ms), list)
		}
	}
	for _, row := range list {
		if err := g.table.Add(f.aggIndex, slots[row], v.Value(int(row))); err != nil {
			return err
		}
	}
	return nil
}

func (f *aggregateInput) addRowByRow(g *grouper, s *eval.Source, rows []uint32, slots []int32) error {
	r := g.w.Row(f.timelines)
	for _, row := range rows {
		r.MoveTo(s, int(row))
		v, err := f.Scalar.Value(&r)
		if err != nil {
			return err
		}
		if err := g.table.Add(f.aggIndex, slots[row], v); err != nil {
			return err
		}
		if err := g.w.Check(); err != nil {
			return err
		}
	}
	return nil
}
