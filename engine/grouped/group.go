package grouped

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/answer"
	"github.com/musterdb/muster/engine/eval"
	"github.com/musterdb/muster/engine/group"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/scan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// Groups answers a grouped statement with the shard's groups in records of group.Schema. What emit keeps it
// must Retain; its error ends the evaluation and is returned.
func (p *Program) Groups(ctx context.Context, emit func(arrow.Record) error) error {
	w := p.Worker()
	defer w.Close()
	g := p.grouper(w, group.New(p.Query(), p.Budget()))
	g.alone = true
	if err := g.run(ctx); err != nil {
		return answer.Failure(err)
	}
	return answer.Failure(g.table.Send(emit))
}

// GroupInto adds the shard's groups of a grouped statement to a table of the same plan, where those of other
// shards may be. It saves what records cost where the shards of one process are asked one after the other.
func (p *Program) GroupInto(ctx context.Context, t *group.Table) error {
	w := p.Worker()
	defer w.Close()
	return answer.Failure(p.grouper(w, t).run(ctx))
}

func (p *Program) grouper(w *eval.Worker, t *group.Table) *grouper {
	g := &grouper{prog: p, w: w, table: t, once: make([]contactsOnce, len(p.Query().Totals))}
	if p.groups.coders != nil {
		g.dense = newDense(g, p.groups.coders)
	}
	return g
}

// grouper is one run of a grouped statement over a shard.
type grouper struct {
	prog  *Program
	w     *eval.Worker
	table *group.Table
	alone bool   // nobody adds to the table, or looks into it, before or after the run
	dense *dense // nil: row by row
	key   []byte
	text  []byte
	sets  *setSlots      // of a GROUP BY a SET
	set   int            // the number of the set at hand, of a GROUP BY sets
	once  []contactsOnce // of each total
}

func (g *grouper) run(ctx context.Context) error {
	g.table.ReserveFrom(reserve.From(ctx))
	if len(g.prog.Query().Group) == 0 {
		if err := g.table.Seed(); err != nil {
			return err
		}
	}
	err := g.w.EachSource(ctx, func(s *eval.Source, rows []uint64) (bool, error) {
		if g.dense != nil {
			if done, err := g.dense.add(s, rows); done || err != nil {
				return false, err
			}
		}
		return false, g.rowsOf(s, rows)
	})
	if err != nil || g.dense == nil {
		return err
	}
	return g.dense.flush()
}

// rowsOf adds the rows of a source one after the other, to each set that they are in if the statement groups by
// sets.
func (g *grouper) rowsOf(s *eval.Source, rows []uint64) error {
	sets := g.prog.groups.sets
	if sets == nil {
		return g.rowByRow(s, rows)
	}
	return sets.each(g.w, s, rows, func(set int, rows []uint64) error {
		g.set = set + 1
		return g.rowByRow(s, rows)
	})
}

// rowByRow adds the rows of a source one after the other, every expression by package scalar.
func (g *grouper) rowByRow(s *eval.Source, rows []uint64) error {
	w := g.w
	lines, err := g.lines(s, rows)
	if err != nil {
		return err
	}
	defer w.Free(lines)
	r := w.Row(lines)
	for i := range scan.RowsOf(rows) {
		r.MoveTo(s, i)
		slot, err := g.slot(&r)
		if err != nil {
			return err
		}
		if err := g.add(&r, slot); err != nil {
			return err
		}
		if err := w.Check(); err != nil {
			return err
		}
	}
	return nil
}

// lines gathers the events that the expressions need of the rows.
func (g *grouper) lines(s *eval.Source, rows []uint64) (lines eval.Timelines, err error) {
	for _, xs := range [][]rowExpr{g.prog.groups.keys, g.prog.groups.totals} {
		for i := range xs {
			if lines, err = g.w.AppendTimelines(lines, &xs[i].Expr, s, rows); err != nil {
				return nil, err
			}
		}
	}
	return lines, nil
}

func (g *grouper) slot(r *eval.Row) (int32, error) {
	keys := g.prog.groups.keys
	if len(keys) == 1 && keys[0].Type.Kind == schema.KindSet && keys[0].Stored != nil {
		if c := r.Column(keys[0].Stored); c != nil && r.Index() < c.Len() && !c.Null(r.Index()) {
			return g.setSlot(c, r)
		}
	}
	return g.keySlot(r)
}

// keySlot finds the slot of a row by the values of its terms.
func (g *grouper) keySlot(r *eval.Row) (int32, error) {
	keys := g.prog.groups.keys
	g.key = g.key[:0]
	for i := range keys {
		if keys[i].Scalar == nil { // sets
			g.key = group.AppendWord(g.key, int64(g.set))
			continue
		}
		if own := keys[i].Stored; own != nil && appendOwn(&g.key, r, own) {
			continue
		}
		v, err := keys[i].Scalar.Value(r)
		if err != nil {
			return 0, err
		}
		g.key = group.AppendValue(g.key, v, keys[i].Type)
	}
	return g.table.Slot(g.key)
}

// appendOwn appends the key of a column's value without making a value of it; false for a SET.
func appendOwn(key *[]byte, r *eval.Row, col *eval.Column) bool {
	c, i := r.Column(col), r.Index()
	switch {
	case c == nil || i >= c.Len() || c.Null(i):
		*key = group.AppendNull(*key)
	case col.Type.Kind == schema.KindText:
		var buf column.TextBuffer
		*key = group.AppendText(*key, c.TextIn(&buf, i))
	case col.Type.Kind == schema.KindFloat:
		*key = group.AppendFloat(*key, c.Float(i))
	case scan.Integral(col.Type.Kind):
		*key = group.AppendWord(*key, c.Int(i))
	default:
		return false
	}
	return true
}

func (g *grouper) add(r *eval.Row, slot int32) error {
	totals := g.prog.groups.totals
	for i := range totals {
		if totals[i].Scalar == nil {
			g.table.Rows(i, slot, 1)
			continue
		}
		if group.ByContact(&g.prog.Query().Totals[i]) {
			if chunk, row := r.Contact(); !r.IsEvent() || g.once[i].first(chunk, uint16(row), slot) {
				g.table.Rows(i, slot, 1)
			}
			continue
		}
		if err := g.addTotal(i, &totals[i], r, slot); err != nil {
			return err
		}
	}
	return nil
}

// addTotal adds the value of a row to a total that is not of rows or contacts.
func (g *grouper) addTotal(i int, x *rowExpr, r *eval.Row, slot int32) error {
	if x.Stored != nil && (x.asStored || x.ints != nil) {
		c := r.Column(x.Stored)
		switch {
		case c == nil || r.Index() >= c.Len() || c.Null(r.Index()):
			return nil
		case x.asStored:
			return g.addStored(i, slot, c, r.Index())
		}
		return g.table.AddWord(i, slot, c.Int(r.Index()))
	}
	v, err := x.Scalar.Value(r)
	if err != nil {
		return err
	}
	return g.table.Add(i, slot, v)
}
