package groupby

import (
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// feed adds the values of rows whose slots are known to one total of the table.
type feed struct {
	*rowExpr
	total int
	idle  bool           // the total needs nothing added
	pairs *contactPairs  // of count(DISTINCT contact) over events
	local *localDistinct // of count(DISTINCT x) in a Speculation
	fn    plan.TotalFn

	vector *vector.Vector // of the source at hand; nil: row by row
	lines  eval.Timelines

	texts     codeCache           // of count(DISTINCT x) of TEXTs
	contacts  contactCache        // of min and max of the contact of events
	lastSlots vector.CodeTables   // of min and max of TEXTs: the slot that each code came to last
	quotients aggregate.Quotients // of sum and avg of quotients
	nearBest  []float64           // of min and max of quotients, by slot: about the best so far, negated for min
}

func (g *grouper) newFeeds() {
	q := g.prog.Query()
	g.feeds = make([]feed, len(q.Totals))
	for i := range g.feeds {
		g.feeds[i] = feed{rowExpr: &g.prog.totals[i], total: i, fn: q.Totals[i].Fn, idle: g.table.Follows(i)}
		if aggregate.ByContact(&q.Totals[i]) && q.From != 0 {
			g.feeds[i].pairs = &contactPairs{}
		}
	}
}

// begin reads the values of the rows (nil: all) of a source. end must follow, also after an error.
func (f *feed) begin(g *grouper, s *eval.Source, rows []uint64) (err error) {
	if f.Scalar == nil || f.idle {
		return nil
	}
	rows = rowsOr(g.w, s, rows)
	if f.values != nil {
		f.vector, err = f.values.Read(g.w, s, rows)
	}
	if f.vector == nil && err == nil {
		f.lines, err = g.w.AppendTimelines(nil, &f.Expr, s, rows)
	}
	return err
}

func (f *feed) end(g *grouper) {
	g.w.Free(f.lines)
	f.vector, f.lines = nil, nil
}

// flush hands over what is still held after the last source.
func (f *feed) flush(g *grouper) error {
	if f.pairs != nil {
		f.pairs.count(g.table, f.total)
	}
	if f.local != nil {
		return f.local.flush(g)
	}
	return f.quotients.Flush(g.table, f.total)
}

// add adds some of the rows that begin was given.
func (f *feed) add(g *grouper, s *eval.Source, rows selection, slots []int32) error {
	switch {
	case f.idle:
		return nil
	case f.pairs != nil:
		return f.pairs.add(g, f.total, s, rows.list, slots)
	case f.Scalar == nil:
		g.table.AddRows(f.total, slots, rows.list)
		return nil
	case f.vector == nil:
		return f.rowByRow(g, s, rows.list, slots)
	}
	defer g.w.Release(g.w.Mark())
	v := f.vector
	switch rows, _ = g.split(s.Len(), rows, v.Valid); {
	case len(rows.list) == 0:
		return nil
	case f.local != nil:
		return f.local.add(g, v, rows.list, slots)
	case f.fn == plan.TotalCount:
		g.table.AddRows(f.total, slots, rows.list)
		return nil
	case v.Kind == schema.KindText:
		return f.addTexts(g, s, v, rows.list, slots)
	case v.Kind == schema.KindFloat:
		return g.table.AddFloats(f.total, slots, g.w.Floats(v), rows.list, vector.Buffer[int64](&g.w.Scratch, s.Len()))
	case v.Den != nil:
		return f.addQuotients(g, v, rows, slots)
	}
	return g.table.AddWords(f.total, slots, g.w.Ints(v), rows.list)
}

func (f *feed) addTexts(g *grouper, s *eval.Source, v *vector.Vector, rows []uint32, slots []int32) error {
	switch {
	case g.table.CountsTexts(f.total):
		return f.addDistinctTexts(g, v, rows, slots)
	case f.fn == plan.TotalMin || f.fn == plan.TotalMax:
		return f.addExtremeTexts(g, s, v, rows, slots)
	}
	return f.addEachText(g, v, rows, slots)
}

func (f *feed) addEachText(g *grouper, v *vector.Vector, rows []uint32, slots []int32) error {
	var buf [column.FetchCodes]uint32
	for some := range slices.Chunk(rows, len(buf)) {
		for i, code := range v.TextCodes(&buf, some) {
			g.key = vector.AppendText(g.key[:0], v.Dict, int(code), &g.text)
			if err := g.table.AddText(f.total, slots[some[i]], g.key); err != nil {
				return err
			}
		}
	}
	return nil
}

func (f *feed) addDistinctTexts(g *grouper, v *vector.Vector, rows []uint32, slots []int32) error {
	numbers := scan.Sized(&g.texts, v.Len())
	numberBatch := func(numbers []int32, batch *aggregate.TextBatch) error {
		return g.table.NumberDistinct(f.total, numbers, batch)
	}
	err := f.texts.number(g, numbers, v, rows, func(rows []uint32) error { return g.numberTexts(numbers, v, rows, numberBatch) })
	if err != nil {
		return err
	}
	return g.table.AddDistinct(f.total, slots, numbers, rows)
}

func (f *feed) addQuotients(g *grouper, v *vector.Vector, rows selection, slots []int32) error {
	list := rows.list
	switch sums := f.fn == plan.TotalSum || f.fn == plan.TotalAvg; {
	case sums && v.Kind != schema.KindDuration:
		return f.quotients.Add(g.table, f.total, slots, g.w.Ints(v), g.w.Ints(v.Den), v.Scale, list)
	case sums: // which are of whole milliseconds
		if ms := g.w.Round(g.w.Restrict(v, rows.mask), 0); ms != nil {
			return g.table.AddWords(f.total, slots, g.w.Ints(ms), list)
		}
	case f.fn == plan.TotalMin || f.fn == plan.TotalMax:
		list = f.mayBeBest(g, v, list, slots)
	}
	for _, row := range list {
		if err := g.table.Add(f.total, slots[row], v.Value(int(row))); err != nil {
			return err
		}
	}
	return nil
}

// mayBeBest returns those of the rows whose quotients are not surely beaten by an earlier one of their slot, as FLOATs tell.
func (f *feed) mayBeBest(g *grouper, v *vector.Vector, rows []uint32, slots []int32) []uint32 {
	const doubt = 1e-12 // far above the error of three roundings
	for len(f.nearBest) < g.table.Len() {
		f.nearBest = append(f.nearBest, math.Inf(-1))
	}
	unit := math.Pow10(-int(v.Scale))
	if f.fn == plan.TotalMin {
		unit = -unit
	}
	nums, dens, kept := g.w.Ints(v), g.w.Ints(v.Den), vector.Buffer[uint32](&g.w.Scratch, len(rows))[:0]
	for _, row := range rows {
		if near, best := float64(nums[row])/float64(dens[row])*unit, &f.nearBest[slots[row]]; near+doubt*math.Abs(near) >= *best {
			kept, *best = append(kept, row), max(*best, near)
		}
	}
	return kept
}

func (f *feed) rowByRow(g *grouper, s *eval.Source, rows []uint32, slots []int32) error {
	r := g.w.Row(f.lines)
	for _, row := range rows {
		r.MoveTo(s, int(row))
		v, err := f.Scalar.Value(&r)
		if err != nil {
			return err
		}
		if err := g.table.Add(f.total, slots[row], v); err != nil {
			return err
		}
		if err := g.w.Check(); err != nil {
			return err
		}
	}
	return nil
}
