package eval

import (
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
)

// scalarNode evaluates a condition row by row over the rows still alive. It is right for every condition, and used
// where there is no vector path, or that gives up.
type scalarNode struct {
	expr   *scalar.Expr
	events []timelineSpec
	want   scalar.Tri
}

func (c *compiler) rowByRow(x plan.Expr, negated bool) (node, error) {
	e, err := scalar.Compile(x, c.env)
	if err != nil {
		return nil, err
	}
	n := &scalarNode{expr: e, want: scalar.Truth(!negated)}
	n.events, err = c.timelineSpecs(dependenciesOf(x).events)
	return n, err
}

func (n *scalarNode) cost() int { return 5000 * (1 + len(n.events)) }

func (n *scalarNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	clear(out)
	if !kernel.Any(alive) {
		return nil
	}
	r := Row{w: w}
	timelines, err := w.gatherFor(n.expr, n.events, s, alive)
	if err != nil {
		return err
	}
	defer w.Free(timelines)
	r.timelines = timelines
	for i := range scan.RowsOf(alive) {
		r.MoveTo(s, i)
		t, err := n.expr.Test(&r)
		if err != nil {
			return err
		}
		if t == n.want {
			out[i>>6] |= 1 << (i & 63)
		}
		if err := w.Check(); err != nil {
			return err
		}
	}
	return nil
}

// gatherAll gathers the timelines for the contacts of the alive rows.
func (w *Worker) gatherAll(events []timelineSpec, s *Source, alive []uint64) ([]*timeline, error) {
	if len(events) == 0 {
		return nil, nil
	}
	contacts := alive
	if s.isBlock {
		defer w.Release(w.Mark())
		bits := w.RowBits()
		kernel.SetRowsSel(bits, s.block.Rows(), alive)
		contacts = bits[:kernel.Words(w.view.ChunkLen(s.chunk))]
	}
	timelines := make([]*timeline, 0, len(events))
	for i := range events {
		l, err := w.gather(&events[i], s.chunk, contacts)
		if err != nil {
			return nil, err
		}
		timelines = append(timelines, l)
	}
	return timelines, nil
}
