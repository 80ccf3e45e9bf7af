package grouped

import (
	"github.com/musterdb/muster/engine/eval"
	"github.com/musterdb/muster/engine/group"
	"github.com/musterdb/muster/engine/scan"
)

// feed adds the values of rows whose slots are known to one total of the table.
type feed struct {
	*rowExpr
	total  int
	idle   bool          // the total needs nothing added
	pairs  *contactPairs // of count(DISTINCT contact) over events
	values values
	slow   bool // the source at hand has no values, and is evaluated row by row
	lines  eval.Timelines
}

func (g *grouper) newFeeds() {
	q := g.prog.Query()
	g.feeds = make([]feed, len(q.Totals))
	for i := range g.feeds {
		g.feeds[i] = feed{rowExpr: &g.prog.totals[i], total: i, idle: g.table.Follows(i)}
		if group.ByContact(&q.Totals[i]) && q.From != 0 {
			g.feeds[i].pairs = &contactPairs{}
		}
	}
}

// begin reads the values of the rows (nil: all) of a source. end must follow, also after an error.
func (f *feed) begin(g *grouper, s *eval.Source, rows []uint64) error {
	if f.Scalar == nil || f.idle {
		return nil
	}
	ok, err := f.values.read(g.w, f.rowExpr, s)
	if f.slow = !ok; f.slow && err == nil && f.NeedsTimelines() {
		f.lines, err = g.w.AppendTimelines(nil, &f.Expr, s, rowsOr(g.w, s, rows))
	}
	return err
}

func (f *feed) end(g *grouper) {
	g.w.Free(f.lines)
	f.lines = nil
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
	case f.slow:
		return f.rowByRow(g, s, rows.list, slots)
	}
	defer g.w.Release(g.w.Mark())
	v := &f.values
	rows, _ = g.split(s, rows, v.valid)
	switch {
	case v.words != nil:
		return g.table.AddWords(f.total, slots, v.words, rows.list)
	case v.floats != nil:
		return g.table.AddFloats(f.total, slots, v.floats, rows.list, scan.Sized(&g.words, s.Len()))
	}
	for _, row := range rows.list {
		if err := g.table.AddText(f.total, slots[row], v.texts.TextIn(&v.text, int(row))); err != nil {
			return err
		}
	}
	return nil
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
